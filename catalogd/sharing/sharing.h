/*
 * Shared services: instances that belong to the cluster instead of the server
 * at which they were registered. core/sharing.h has their part of the state.
 *
 *	mode.c         turns sharing on and off, and expires tombstones
 *	on_shared.c    takes registrations, heartbeats and results
 *	view_shared.c  lists the instances for the endpoints of an agent
 *	runs.c         tells the leader's healthd which checks to run
 *	confirm.c      lets other servers repeat a check that has failed
 *
 * Source  docs/shared-services.md, docs/architecture.md 3
 * Tests   tests/cluster/shared_api_test.py, shared_faults_test.py
 */
#ifndef CATALOGD_SHARING_H
#define CATALOGD_SHARING_H

#include <ev.h>

#include "catalogd/core/sharing.h"
#include "catalogd/core/tree.h"
#include "common/ipc/ipc.h"

#define SHARED_ENTRY_TYPE (FSM_SHARED | FSM_IGNORE_UNKNOWN)

struct catalogd;

/* What the leader's healthd does not know yet. */
struct shared_runs {
	/* The number of the round, or 0 if healthd is to run nothing. A round
	 * begins with each leadership, restore and start of healthd. */
	uint64_t round;
	uint64_t told_round;
	struct tree changed; /* IDs of instances; owns its links */
	bool has_lost_server;
	uint64_t ask; /* the open batch, or 0 */
	/* The last applied entry when that batch was made, and when the last
	 * one that healthd has taken was. It knows no instance of a later
	 * entry. */
	uint64_t asked_index, known_index;
	ev_timer retry;
};

struct shared_services {
	enum sharing told; /* to healthd, if has_told */
	bool has_told;
	bool is_review_due;
	bool is_proposing;
	struct shared_runs runs;
	ev_timer reuse; /* ends the warning about an ID that is used twice */
	/* Tombstones from before the index `expiry` may be removed. */
	uint64_t expiry, next_expiry;
	ev_timer period; /* advances both */
};

/* --- mode.c --- */
void sharing_open(struct catalogd *);
void sharing_turn(struct catalogd *);
/* Let the leader decide again whether sharing is on. */
void sharing_review(struct catalogd *);
/* A server has joined or changed. */
void sharing_on_server(struct catalogd *, const struct serf_member *);
/* healthd has connected, and knows nothing. */
void sharing_healthd_up(struct catalogd *);
/* Returns whether we have shared_services, and know no server that lacks it. */
bool sharing_is_configured(const struct catalogd *);
/* Returns whether this is a server whose healthd may meet shared instances. */
bool sharing_is_possible(const struct catalogd *);

/* --- runs.c --- */
void sharing_runs_init(struct catalogd *);
void sharing_runs_turn(struct catalogd *);
/* Begin a new round, after our role, the whole state or healthd has changed. */
void sharing_runs_reset(struct catalogd *);
/* Note the instances that the last entry has changed. */
void sharing_runs_follow(struct catalogd *);
/* Note that an instance is registered again, even if nothing changes. */
void sharing_runs_renew(struct catalogd *, struct slice id);
/* Returns whether healthd knows of the last change of an instance. */
bool sharing_runs_are_current(const struct catalogd *, const struct row *);

/* --- on_shared.c --- */
call_fn on_shared_apply;
call_fn on_shared_update;
call_fn on_shared_report;
call_fn on_shared_reap;
call_fn on_shared_next_return;
call_fn on_shared_release;

/* --- confirm.c --- */
call_fn on_shared_confirm;
call_fn on_shared_probe;

#endif
