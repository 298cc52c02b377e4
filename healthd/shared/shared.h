/*
 * A server's part in shared services, whose instances belong to the cluster.
 *
 *	shared_calls.c     passes the API's changes to them on to the leader
 *	shared_register.c  decides whether a new instance is shared
 *	shared_read.c      adds them to the API's lists
 *	shared_move.c      moves instances between this server and the cluster
 *	unshared.c         reports those that stay with this server
 *	shared_runs.c      runs their checks while this server leads
 *	shared_probes.c    passes those runs to the prober as it has room
 *	shared_confirm.c   asks other servers before a failure counts
 *	shared_change.c    a change on its way to the leader or the local table
 *	shared_hint.c      names the instances that an unknown ID may mean
 *	shared_caller.c    tells who makes a call, and what it is about
 *	locate.c           finds out whether a host is this machine
 *	parked.c           lists of calls that wait
 *
 * Source  docs/use/shared-services.md, docs/internals/architecture.md 3
 * Tests   tests/system/sharing/shared_api_test.py, shared_faults_test.py
 */
#ifndef HEALTHD_SHARED_H
#define HEALTHD_SHARED_H

#include <ev.h>

#include "common/ipc/ipc.h"
#include "healthd/change_queue.h"
#include "healthd/core/shared_checks.h"
#include "healthd/health_types.h"
#include "parked.h"

struct healthd;

/* How a move depends on the disk at present. */
enum move_wait {
	MOVE_WAIT_NONE,
	MOVE_WAIT_TURN,	 /* the next instance is chosen after earlier changes */
	MOVE_WAIT_FILES, /* the files of `id` are to be saved or deleted */
	MOVE_WAIT_LATE,	 /* that takes long, so heartbeats go to the leader */
};

/* Instances move one at a time, in passes over all of them. */
struct shared_move {
	bool is_in_pass;
	bool holds_pushes; /* from the start until a pass finds nothing to do */
	bool is_open;	   /* a call about `id` is under way */
	bool has_arrived;  /* this pass has added `id` to the agent */
	struct buf id;	   /* of the last instance */
	struct buf key;	   /* of the last one that was to be taken back */
	size_t at;	   /* the next of the agent's own services */
	size_t stuck;	   /* instances that could not move in this pass */
	bool has_copies;   /* shared copies are left for a later pass */
	uint64_t changes;  /* of the services, when the pass began */
	bool is_due;	   /* another pass is to begin */
	ev_timer again;	   /* makes it due */
	struct parked_calls parked; /* calls about `id` */
	uint64_t
	    departures; /* counts the services that the cluster has taken */
	enum move_wait wait;
	struct queued_change queued;
	ev_timer patience; /* with the files */
	/* The instance that is being taken back, until its copy is saved. */
	struct shared_instance returning; /* in the arena */
	struct arena arena;
	struct arrivals copy;
	bool is_copy_stale; /* the cluster may have newer statuses */
};

struct shared {
	enum sharing mode; /* by the key, until catalogd tells it */
	bool is_told;
	struct shared_move move;
	struct shared_checks checks;
	struct shared_report report; /* the one under way; in its arena */
	struct arena report_arena;
	uint64_t report_ask;
	struct parked_calls heartbeats; /* wait for their report */
};

/* --- shared_calls.c --- */
/* Takes a change of a service, a check or maintenance mode. It goes to the
 * cluster if it belongs there, and otherwise to own_change.h. */
call_fn on_change;

/* --- shared_read.c --- */
/* The shared instances in the answer to a request, and what they leave of the
 * agent's own table. No ID is shown twice. */
struct listing {
	const struct agent_services_request *request; /* lent */
	struct shared_list shared;
	uint64_t generation; /* of an answer about one shared instance */
	bool omits_remote;   /* the services of remote callers are not shown */
	bool omits_local;    /* omit the services of files and local callers */
	/* The agent's rows whose IDs mean shared ones to this caller. */
	struct table covered_services, covered_checks;
};
bool listing_shows_service(
    const struct listing *, const struct local_service *);
bool listing_shows_check(
    const struct listing *, const struct local *, const struct health_check *);
/* Gets the listing for a call, and answers it. */
typedef void listing_fn(
    struct healthd *, struct call *, const struct listing *);
/* Read the shared instances that a request asks for. There are none if it
 * cannot concern any. If they cannot be read, the call fails. */
void shared_read(struct healthd *, struct call *,
    const struct agent_services_request *, listing_fn *);

/* --- shared_move.c --- */
void shared_move_init(struct healthd *);
void shared_move_turn(struct healthd *);
/* Returns true if a change concerns the instance that is moving. The handler
 * then gets the call again after the move. */
bool shared_move_parks(
    struct healthd *, struct call *, const void *request, call_fn *);
/* Returns whether a call is a heartbeat that must go to the leader, because the
 * move of its instance waits for the disk. */
bool shared_move_diverts(
    const struct healthd *, struct call *, const void *request);
/* Remove a service from the agent's table, because the cluster has it now. */
void shared_move_depart(struct healthd *, struct local_service *);
/* Edge.Sharing. */
void on_sharing(struct daemon *, struct call *, const struct shared_mode *);

/* --- shared_runs.c --- */
void shared_runs_turn(struct healthd *, struct instant now);
/* Returns when shared_runs_turn() has work next, or INSTANT_NEVER. */
struct instant shared_runs_due(const struct healthd *);
/* Run no checks until catalogd begins a new round. */
void shared_runs_stop(struct healthd *);
void on_shared_run(struct daemon *, struct call *, const struct shared_batch *);
void on_shared_update(
    struct daemon *, struct call *, const struct shared_update *);
void on_shared_probe(
    struct daemon *, struct call *, const struct shared_check *);

/* --- shared_confirm.c --- */
/* Take the result of a run that has SHARED_RUN_BIT. */
void shared_confirm_result(struct healthd *, const struct probe_result *);

#endif
