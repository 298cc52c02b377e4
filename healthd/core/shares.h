/*
 * Divides the prober's room among the services whose shared checks it runs, so
 * that the hanging checks of one service delay no other.
 *
 * The room is three quarters of the prober's descriptors; the rest is for the
 * agent's own checks. The more of it a service holds, the more must be free
 * before its next run may start: each doubling takes one step more, and all
 * steps together are half of the room. So one service gets about half of it,
 * and a service that holds nothing is served first.
 *
 * A service has two shares: one for checks that have succeeded lately, and one
 * for the others. The latter leave the last two steps free. So not even
 * thousands of service names with hanging checks delay a healthy check.
 *
 * Ownership  runs are lent by the caller, from shares_add() to shares_remove()
 * Order      the runs of one share start in the order in which they were added
 * Tests      tests/healthd/shares_test.c,
 *            tests/system/sharing/shared_prober_test.py
 */
#ifndef HEALTHD_SHARES_H
#define HEALTHD_SHARES_H

#include <sys/queue.h>

#include "common/base/clock.h"
#include "common/model/rpc_types.h"
#include "table.h"

/* Limits of open files are taken as at least and at most these. */
#define SHARES_FILES_MIN 16
#define SHARES_FILES_MAX (1 << 20)
#define SHARES_STEPS	 24 /* enough for SHARES_FILES_MAX */
/* A lookup holds a pair of sockets, and one for each name server it tries. */
#define SHARES_NAME_COST 4

struct share;

struct share_run {
	TAILQ_ENTRY(share_run) in_share, in_all; /* while it waits */
	struct share *share;
	struct instant since; /* when it was added */
	size_t cost;	      /* in descriptors */
	bool is_waiting;
};

TAILQ_HEAD(share_runs, share_run);

struct shares {
	struct table shares; /* owned; those that have runs */
	/* The shares that wait, by the number of steps that must be free. */
	TAILQ_HEAD(, share) queues[SHARES_STEPS];
	struct share_runs waiting; /* the oldest first */
	size_t room, held;	   /* in descriptors */
};

void shares_init(struct shares *, uint64_t files_max);
void shares_deinit(struct shares *); /* it must have no runs */
/* Take the prober's limit of open files. */
void shares_resize(struct shares *, uint64_t files_max);

/* Let a run of this check wait for room. */
void shares_add(struct shares *, struct share_run *,
    const struct health_check *, const struct check_type *, struct instant now);
/* Returns a run that may start, which holds its room from now on, or NULL. */
struct share_run *shares_next(struct shares *);
/* Remove a run, whether it waits or has started. */
void shares_remove(struct shares *, struct share_run *);
/* Returns how long the oldest run has waited, which is 0 if none waits, and
 * sets *service to the name of its service. */
struct duration shares_longest_wait(
    const struct shares *, struct instant now, struct slice *service);

#endif
