/*
 * Decides whether this machine may deploy now; see deployment.h.
 *
 * Tests  tests/proconsul/deploy_test.c
 */
#include <inttypes.h>

#include "common/base/advice.h"
#include "common/base/called.h"
#include "deployment.h"

/* If all machines repeat a deployment at once, the one that is left out needs
 * this time to begin. A run that is just ending can look left out, too. */
#define REPAIR_WAIT SECONDS(5)

/* From the mildest to the gravest. */
enum obstacle {
	OBSTACLE_NONE,
	OBSTACLE_PASSING, /* it may go away */
	OBSTACLE_LEFT_OUT,
	OBSTACLE_LASTING,
	OBSTACLE_NO_CHECK,
};

struct census {
	bool needs_turn;
	const struct instance *unchecked; /* one of ours */
	const struct instance *left_out;  /* one of the others */
	uint64_t serving;		  /* the others that are in traffic */
	uint64_t possible;		  /* and those that may return to it */
};

/* The leader runs all checks of a shared instance. An agent has no results for
 * alias checks, or for those that only the catalog knows. */
static bool
can_show_recovery(const struct survey *s, const struct instance *one)
{
	const struct check_results *own = &s->results[false];

	if (!s->has_results || one->is_shared)
		return (s->has_results && one->own_check_count > 0);
	for (size_t i = 0; i < one->own_check_count; i++)
		for (size_t k = 0; k < own->results.count; k++)
			if (instance_has_result(
				one, one->checks[i], &own->results.items[k]))
				return (true);
	return (false);
}

static struct census
census_of(const struct deployment *d, const struct survey *s)
{
	struct census n = {};

	for (size_t i = 0; i < s->count; i++) {
		const struct instance *one = &s->instances[i];

		if (deployment_owns(d, one)) {
			n.needs_turn |= one->gets_traffic;
			if (!s->has_results || (one->mark != MARK_DEPLOYMENT &&
						   !can_show_recovery(s, one)))
				n.unchecked = one;
			continue;
		}
		n.serving += one->serves;
		n.possible += one->mark != MARK_OPERATOR;
		if (one->mark == MARK_DEPLOYMENT &&
		    !slices_have_fold(&s->deploying, one->machine))
			n.left_out = one;
	}
	return (n);
}

static enum obstacle
unchecked_tell(struct buf *why, const struct survey *s, const struct census *n)
{
	if (s->has_results)
		buf_printf(why, "The instance %.*s has no check of its own",
		    SLICE_ARGS(n->unchecked->name));
	else
		buf_put_text(why, "The agent or the leader runs Consul or an "
				  "older release, and does not tell when a "
				  "check last ran");
	buf_put_text(why, ", so nothing shows when the new version works. Give "
			  "-fixed-wait with the time that it needs to start");
	return (OBSTACLE_NO_CHECK);
}

void
turn_put_cure(struct buf *out, const struct instance *one)
{
	struct arena arena = {};

	buf_printf(out,
	    ADVICE("Deploy a working version on its machine, or put it back%s "
		   "with: proconsul maint -disable%s%s -service=%s"),
	    one->is_in_maintenance ? " there" : "",
	    one->is_in_maintenance ? "" : " -node=",
	    one->is_in_maintenance ? "" : advice_word(&arena, one->node),
	    advice_word(&arena, one->id));
	arena_deinit(&arena);
}

static enum obstacle
left_out_tell(struct buf *why, const struct instance *one)
{
	buf_printf(why,
	    "A deployment has left the instance %.*s on %.*s out of traffic. ",
	    SLICE_ARGS(one->name), SLICE_ARGS(one->machine));
	turn_put_cure(why, one);
	return (OBSTACLE_LEFT_OUT);
}

static enum obstacle
shortage_tell(struct buf *why, const struct deployment *d,
    const struct survey *s, const struct census *n)
{
	buf_printf(why,
	    "The service %.*s would have %" PRIu64
	    " instance%s in traffic, and "
	    "-min-instances is %" PRIu64,
	    SLICE_ARGS(s->service), n->serving, n->serving == 1 ? "" : "s",
	    d->plan.min_instances);
	if (s->deploying.count > 0 || n->possible >= d->plan.min_instances)
		return (OBSTACLE_PASSING);
	buf_put_text(why, ". Add an instance, or lower that flag");
	return (OBSTACLE_LASTING);
}

static enum obstacle
obstacle_of(const struct deployment *d, const struct survey *s, struct buf *why)
{
	const struct census n = census_of(d, s);

	if (n.unchecked != nullptr && !d->plan.has_fixed_wait)
		return (unchecked_tell(why, s, &n));
	for (size_t i = 0; i < s->deploying.count; i++)
		if (slices_have_fold(&d->machines, s->deploying.items[i]))
			return (FAIL(why, OBSTACLE_PASSING,
			    "Another run is deploying %.*s on this machine",
			    SLICE_ARGS(s->service)));
	if (!n.needs_turn)
		return (OBSTACLE_NONE);
	if (n.left_out != nullptr)
		return (left_out_tell(why, n.left_out));
	if (s->deploying.count >= d->plan.parallel)
		return (FAIL(why, OBSTACLE_PASSING,
		    "The service %.*s is being deployed on %.*s%s",
		    SLICE_ARGS(s->service), SLICE_ARGS(s->deploying.items[0]),
		    s->deploying.count > 1 ? " and other machines" : ""));
	if (n.serving < d->plan.min_instances)
		return (shortage_tell(why, d, s, &n));
	return (OBSTACLE_NONE);
}

/* Returns the gravest obstacle of all services, and makes it the news. */
static enum obstacle
obstacles_tell(struct deployment *d, const struct survey *surveys)
{
	enum obstacle gravest = OBSTACLE_NONE;

	for (size_t i = 0; i < d->plan.service_count; i++) {
		struct buf why = {};
		enum obstacle one = obstacle_of(d, &surveys[i], &why);

		if (one > gravest) {
			gravest = one;
			buf_printf(deployment_news(d), "%s", buf_text(&why));
		}
		buf_deinit(&why);
	}
	return (gravest);
}

/* The wait begins again whenever another machine begins or ends, so that its
 * limit does not depend on the number of machines. */
static void
progress_note(
    struct deployment *d, const struct survey *surveys, struct instant now)
{
	uint64_t hash = 0;

	for (size_t n = 0; n < d->plan.service_count; n++)
		for (size_t i = 0; i < surveys[n].deploying.count; i++)
			hash += slice_hash(surveys[n].deploying.items[i]);
	if (hash != d->deploying_hash)
		d->since = now;
	d->deploying_hash = hash;
}

void
turn_judge(
    struct deployment *d, const struct survey *surveys, struct instant now)
{
	enum obstacle obstacle = obstacles_tell(d, surveys);
	bool is_late;

	progress_note(d, surveys, now);
	is_late = !instant_before(now, instant_add(d->since, d->plan.wait));
	d->left_out_since = obstacle == OBSTACLE_LEFT_OUT
				? instant_min(d->left_out_since, now)
				: INSTANT_NEVER;
	if (obstacle == OBSTACLE_NONE)
		d->state = DEPLOY_MARKING;
	else if (obstacle == OBSTACLE_NO_CHECK)
		deployment_end(d, RESULT_ERROR);
	else if (obstacle == OBSTACLE_LEFT_OUT &&
		 (is_late || !instant_before(now,
				 instant_add(d->left_out_since, REPAIR_WAIT))))
		deployment_end(d, RESULT_BLOCKED);
	else if (obstacle == OBSTACLE_LASTING || is_late)
		deployment_end(d, RESULT_NO_TURN);
}

/* Returns whether this run has taken an instance of the service out of traffic. */
static bool
has_taken_traffic(const struct deployment *d, const struct survey *s)
{
	for (size_t i = 0; i < d->earlier_count; i++)
		if (d->earlier[i].is_chosen && d->earlier[i].had_traffic &&
		    slice_equal(d->earlier[i].service, s->service))
			return (true);
	return (false);
}

/* Parallel runs may all yield. They then count one after the other under the
 * lock, so only as many go on as can. The time limit is for instances that keep
 * failing and recovering. */
void
turn_confirm(
    struct deployment *d, const struct survey *surveys, struct instant now)
{
	for (size_t i = 0; i < d->plan.service_count; i++) {
		const struct census n = census_of(d, &surveys[i]);

		if (n.serving >= d->plan.min_instances ||
		    !has_taken_traffic(d, &surveys[i]))
			continue;
		d->first_yield = instant_min(d->first_yield, now);
		deployment_enter(d, DEPLOY_WAITING, now);
		(void)shortage_tell(&d->news, d, &surveys[i], &n);
		if (!instant_before(
			now, instant_add(d->first_yield, d->plan.wait)))
			deployment_end(d, RESULT_NO_TURN);
		return;
	}
	deployment_enter(d, DEPLOY_RUNNING, now);
}
