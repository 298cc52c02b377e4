/*
 * Enrollment: machines join a secured cluster with a join token, and their
 * certificates renew themselves.
 *
 *	core/verdict.c   decides who is admitted
 *	core/throttle.c  limits the rate of refusals
 *	signer.c         the CA of the agents
 *	on_machines.c    answers the calls of machines
 *	on_operators.c   answers the calls of operators
 *	upkeep.c         the leader logs changes, and deletes by age
 *	renew.c          keeps this agent's own certificate fresh
 *
 * catalogd/core/enrollment.h has the stored records.
 *
 * Source  proconsul-enrollment(7)
 * Tests   tests/cluster/enroll_test.py
 */
#ifndef CATALOGD_ENROLL_H
#define CATALOGD_ENROLL_H

#include <ev.h>

#include "catalogd/enroll/core/throttle.h"
#include "catalogd/read/view.h"
#include "common/ipc/ipc.h"

#define ENROLL_LOG "agent.enroll"

struct catalogd;
struct row;

struct enroll {
	struct signer *signer;	 /* owned; NULL unless this server has the CA */
	struct renewer *renewer; /* owned; NULL unless we are enrolled */
	struct throttle *throttle; /* owned; NULL until the first refusal */
	ev_timer upkeep;	   /* runs on the leader */
	struct instant cut_off_at; /* when it last saw no sign of the clients */
	struct buf next_token, next_machine; /* the keys at which it goes on */
};

/* --- renew.c --- */

/* Must come before privsep_drop(). fatal() if the CA's keys are unusable. */
void enroll_open(struct catalogd *);
void enroll_turn(struct catalogd *);
/* A call has failed with this error. If the server has refused our certificate,
 * an enrolled client asks for another. */
void enroll_call_failed(struct catalogd *, struct slice why);

/* --- on_machines.c --- */

/* Returns true, after failing the call, if it is an Enroll.Join that would be
 * refused, and its sender is beyond the limit of such calls. */
bool enroll_refuse_flood(struct catalogd *, struct call *, const void *request);
/* Returns false, after failing the call, if this server cannot enroll. */
bool enroll_is_on(const struct catalogd *, struct call *);
/* Returns the addresses of the servers that are alive, with their RPC port or
 * that of gossip. */
struct slice_list enroll_servers(
    struct catalogd *, bool wants_rpc, struct arena *);
call_fn on_enroll_join;
call_fn on_enroll_certify;

/* --- on_operators.c --- */

call_fn on_join_token_create;
call_fn on_join_token_revoke;
call_fn on_machine_add;
call_fn on_machine_remove;
view_fn view_join_tokens;
view_fn view_machines;

/* --- upkeep.c --- */

/* Start the upkeep, which stops when it has no work or we do not lead. */
void enroll_upkeep_wake(struct catalogd *);
/* An entry has changed a machine, and we lead. Either row may be NULL. */
void enroll_machine_changed(
    struct catalogd *, const struct row *old, const struct row *new);
/* Returns true, after appending why, if this server was removed. */
bool enroll_refuse_server(
    struct catalogd *, const struct serf_member *, struct buf *why);

#endif
