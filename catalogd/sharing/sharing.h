/*
 * Shared services: instances that belong to the cluster instead of the server
 * at which they were registered. core/sharing/sharing.h has their part of the
 * state.
 *
 *	mode.c         turns sharing on and off
 *	on_shared.c    takes registrations, heartbeats and results
 *	reuse.c        warns of machines with one ID that are not kept apart
 *	view_shared.c  lists the instances for the endpoints of an agent
 *	runs.c         tells the leader's healthd which checks to run
 *	confirm.c      lets other servers repeat a check that has failed
 *
 * Source  docs/use/shared-services.md, docs/internals/architecture.md 3
 * Tests   tests/system/sharing/shared_api_test.py, shared_faults_test.py
 */
#ifndef CATALOGD_SHARING_H
#define CATALOGD_SHARING_H

#include <ev.h>

#include "catalogd/core/sharing/placement.h"
#include "catalogd/core/sharing/sharing.h"
#include "catalogd/core/store/tree.h"
#include "common/ipc/ipc.h"

#define SHARED_ENTRY_TYPE (FSM_SHARED | FSM_IGNORE_UNKNOWN)

struct catalogd;

/* What the leader's healthd does not know yet. */
struct shared_runs {
	/* The number of the round, or 0 if healthd is to run nothing. A round
	 * begins with each leadership, restore and start of healthd. */
	uint64_t round;
	uint64_t told_round;
	struct tree changed; /* keys of instances; owns its links */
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
	ev_timer reuse; /* ends the warning of reuse.c */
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
void sharing_runs_renew(
    struct catalogd *, const struct placement *, struct arena *);
/* Returns whether healthd knows of the last change or registration of an
 * instance. That is uncertain while a batch is under way. */
bool sharing_runs_are_current(
    const struct catalogd *, const struct row *, struct arena *);

/* --- reuse.c --- */
void sharing_reuse_init(struct catalogd *);
/* Warn if a registration is about to replace a healthy instance. */
void sharing_reuse_note(struct catalogd *, const struct shared_entry *,
    const struct placement *, struct arena *);

/* --- on_shared.c --- */
void on_shared_apply(
    struct daemon *, struct call *, const struct shared_request *);
void on_shared_update(
    struct daemon *, struct call *, const struct shared_update *);
void on_shared_report(
    struct daemon *, struct call *, const struct shared_report *);
void on_shared_reap(
    struct daemon *, struct call *, const struct shared_report *);
void on_shared_next_return(struct daemon *, struct call *, const struct text *);
void on_shared_release(
    struct daemon *, struct call *, const struct shared_request *);

/* --- confirm.c --- */
void on_shared_confirm(
    struct daemon *, struct call *, const struct shared_question *);
void on_shared_probe(
    struct daemon *, struct call *, const struct shared_question *);

#endif
