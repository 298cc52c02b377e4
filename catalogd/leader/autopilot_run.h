/*
 * Runs autopilot on the leader: asks all servers for their state, and carries
 * out what autopilot.h decides. The timer runs only if there are other servers.
 */
#ifndef CATALOGD_AUTOPILOT_RUN_H
#define CATALOGD_AUTOPILOT_RUN_H

#include <ev.h>

#include "catalogd/core/servers/autopilot.h"

struct catalogd;
struct call;
struct autopilot_round;

#define AUTOPILOT_WAITING_MAX 64

struct autopilot {
	struct arena arena; /* of `servers` */
	struct autopilot_servers servers;
	struct instant judged_at;
	struct instant removal_at;     /* of dead servers */
	struct autopilot_round *round; /* owned; or NULL */
	/* Calls that wait for the round to end. */
	struct call *waiting[AUTOPILOT_WAITING_MAX];
	size_t waiting_count;
	ev_timer timer;
};

void autopilot_open(struct catalogd *);
/* On gaining leadership: write the configuration if there is none, and start
 * the timer. */
void autopilot_start(struct catalogd *);
void autopilot_stop(struct catalogd *);
/* A server has joined: start a round now, which also removes the dead server
 * that it may replace. */
void autopilot_joined(struct catalogd *);
/* Start the timer if there are other servers now. */
void autopilot_wake(struct catalogd *);
/* Answer the call with the health of all servers, after a new round if the last
 * one is too old. */
void autopilot_answer(struct catalogd *, struct call *);

/* --- Only for autopilot_ask.c and autopilot_run.c. --- */

/* autopilot_ask.c: start a round, unless one is running. It ends with
 * autopilot_act(). */
void autopilot_ask(struct catalogd *);
void autopilot_answer_waiting(struct catalogd *);
/* autopilot_run.c */
struct autopilot_config autopilot_config_now(const struct catalogd *);
void autopilot_act(struct catalogd *);

#endif
