/*
 * `deploy`: runs a command while this machine's instances of some services are
 * out of traffic. core/deployment.h has the states and the decisions.
 *
 *	command.c  the flags, the loop over the states, and the result
 *	ask.c      reads the agent's settings and the surveys
 *	marks.c    takes the turn under a lock, and sets and removes the marks
 *	drain.c    waits for the callers
 *	core/      the decisions
 *
 * A run has a session from its turn to its end. The session holds a key for each
 * service and machine (common/model/deploy_types.h), by which others tell its
 * marks from those that are left over.
 *
 * Errors  a function that returns false leaves the reason in run->why
 * Tests   tests/system/catalog/deploy_test.py, deploy_seeded_test.py,
 *         tests/today/deploy_load_test.py
 */
#ifndef PROCONSUL_DEPLOY_H
#define PROCONSUL_DEPLOY_H

#include "proconsul/deploy/core/deployment.h"
#include "proconsul/lock/lock.h"

#define DEPLOY_PATIENCE SECONDS(20) /* for an answer, also across an election */
#define DEPLOY_PAUSE	MILLISECONDS(500)

struct deploy {
	struct run *run; /* lent */
	struct deployment core;
	struct lock lock; /* has the session, and sends all requests */
	struct slice_list services; /* sorted, which is the order of locking */
	const struct json *self;    /* the agent's /v1/agent/self */
	bool lacks_traffic_marks;   /* maintenance mode is used instead */
	bool has_run;		    /* the command was started */
	/* The last surveys, one for each service, and what they point to. */
	struct survey *surveys;
	struct arena arena;
	size_t held_count;   /* keys in them that our session holds */
	uint64_t keys_index; /* of the first service's keys */
	struct buf late;     /* the callers that have not let go in time */
	struct buf told;     /* the last line of progress */
};

/* Visits the instances of all surveys. */
#define DEPLOY_EACH(x, one)                                      \
	for (const struct survey *s_ = (x)->surveys;             \
	    s_ < (x)->surveys + (x)->services.count; s_++)       \
		for (const struct instance *one = s_->instances; \
		    one < s_->instances + s_->count; one++)

/* --- command.c --- */

/* Print what is being waited for, unless that was the last line. */
void deploy_tell_wait(struct deploy *, const char *what);

/* --- ask.c --- */

/* Send a request whose arena is x->arena, and parse its answer unless `type` is
 * null. x->lock.status has the status. */
[[nodiscard]] bool deploy_ask(
    struct deploy *, struct request *, const struct type *, void *out);
/* Returns whether the last request was refused, so that it is useless to repeat
 * it. */
bool deploy_is_refused(const struct deploy *);
/* Replace the surveys. After a failure there are none. */
[[nodiscard]] bool deploy_survey(struct deploy *);
/* Wait a few seconds at most for another run to begin or end. */
void deploy_await_others(struct deploy *);
/* Returns the machines in the surveys that are the one on which we run. */
struct slice_list deploy_find_here(struct deploy *);
/* Returns the longest TTL that the agent's DNS may give to the services. */
struct duration deploy_dns_ttl(const struct deploy *);

/* --- marks.c --- */

/* In DEPLOY_MARKING: judge the turn again under the locks, and mark the
 * instances if it is still ours. */
[[nodiscard]] bool deploy_take_turn(struct deploy *);
/* Before the command: replace the surveys, with repeated tries. */
[[nodiscard]] bool deploy_recount(struct deploy *);
/* After the command: give new IDs the marks that operators set on the old ones. */
[[nodiscard]] bool deploy_copy_marks(struct deploy *);
/* Remove the marks of our instances, with repeated tries. With `only_new`, those
 * that were left out before stay out. */
[[nodiscard]] bool deploy_put_back(struct deploy *, bool only_new);
/* After a failure: mark the instances that the new version has registered. */
[[nodiscard]] bool deploy_keep_out(struct deploy *);

/* --- drain.c --- */

/* In DEPLOY_DRAINING: wait for the callers, and then for their requests. A signal
 * ends the wait. */
void deploy_drain(struct deploy *);

#endif
