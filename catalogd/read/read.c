/*
 * Read requests: answer at once, or block until there is something new.
 *
 * Source  docs/consul/rpc.md 6, docs/consul/semantics.md 2 and 9
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "catalogd/acl/judge.h"
#include "catalogd/catalogd.h"
#include "catalogd/handlers.h"
#include "catalogd/measure.h"
#include "common/metrics/metrics.h"
#include "viewing.h"

/* A request that is being answered; in the arena of its call. */
struct query {
	struct viewing viewing;
	struct stamp stamps[VIEW_BUCKETS_MAX];
	size_t stamp_count;
	bool wants_vector;
	/* Blocking: */
	struct instant until;
	struct watch *watch;  /* owned; NULL once it has fired */
	struct watch *review; /* owned; of the caller's rights, or NULL */
	bool is_scanning;
	bool is_over; /* the next scan answers in any case */
};

/* --- Blocking. --- */

/* Other rights show other rows, so they end the wait like a change. */
static void
on_judged(
    struct daemon *d UNUSED, struct call *call, const void *request UNUSED)
{
	struct query *q = call->user_data;

	if (judge_has_changed(call))
		q->viewing.min_index = 0;
	q->is_scanning = true;
	scan_start(&q->viewing.scan);
}

static void
watches_free(struct query *q)
{
	watch_free(q->watch);
	watch_free(q->review);
	q->watch = q->review = NULL;
}

/* Read again after a change. A request that needs the leader is forwarded if we
 * no longer lead. */
static void
read_again(struct query *q)
{
	struct catalogd *c = q->viewing.scan.owner;
	struct duration left = instant_since(q->until, instant_now());

	watches_free(q);
	q->viewing.scan.call->on_cancel = NULL;
	if (q->viewing.options->allow_stale ? c->raft.lag == LAG_OUTDATED
					    : !role_is_fresh(c)) {
		forward_resume(
		    c, q->viewing.scan.call, q->viewing.request, left);
		return;
	}
	if (q->is_over || left.ns <= 0)
		q->viewing.min_index = 0;
	dispatch_again(
	    c->daemon, q->viewing.scan.call, q->viewing.request, on_judged);
}

static void
on_wake(void *arg, bool is_over)
{
	struct query *q = arg;

	q->watch = NULL;
	q->is_over |= is_over;
	if (!q->is_scanning)
		read_again(q);
}

static watch_fn on_review;

/* Watch the caller's rights apart from the rows, so that a change to the
 * policy of others costs no scan. */
static void
review_start(struct query *q)
{
	const struct call *call = q->viewing.scan.call;
	struct thing rights[2];

	if (judge_caller(call) == NULL)
		return;
	rights[0] = thing_of(WATCH_RIGHTS, SLICE(""));
	rights[1] = judge_token_thing(call);
	q->review = watch_new(
	    q->viewing.scan.owner, rights, 2, judge_due(call), on_review, q);
}

static void
on_review(void *arg, bool is_due UNUSED)
{
	struct query *q = arg;

	q->review = NULL;
	if (judge_confirm(q->viewing.scan.call))
		review_start(q);
	else
		read_again(q);
}

/* Shorten the wait if the reply shows that a restore took back the caller's
 * index. */
static void
deadline_check(struct query *q)
{
	const struct viewing *r = &q->viewing;
	struct instant until = watch_deadline(
	    r->scan.owner, r->min_index, MAX(r->view.index, 1), q->until);

	if (instant_before(until, q->until)) {
		q->until = until;
		watch_set_until(q->watch, until);
	}
}

static void
on_cancel(struct call *call)
{
	watches_free(call->user_data);
}

/* --- The steps of the scan. --- */

/* The call of another agent gets a version vector in place of stamps. */
static void
vector_prepare(struct query *q)
{
	struct scan *scan = &q->viewing.scan;
	const struct view *v = &q->viewing.view;
	struct version_vector vector;
	struct buf front = { 0 };

	ledger_vector(scan->owner, v->buckets, v->bucket_count,
	    &scan->owner->scratch, &vector);
	vector.is_lasting = v->bucket_count > 0 && judge_lasts(scan->call) &&
			    !limiters_bar_cache(scan->owner, scan->call);
	vector_put(&vector, &front);
	scan->front = arena_take(&scan->call->arena, &front);
}

/* Stamps and the watch date from the moment that the reply shows, so a change
 * that comes while a worker reads is not missed. */
static void
query_mark(struct scan *scan)
{
	struct query *q = (struct query *)scan;
	const struct view *v = &q->viewing.view;

	for (size_t i = 0; i < v->bucket_count; i++)
		q->stamps[i] = (struct stamp){ v->buckets[i],
			genpage_generation(scan->owner->page, v->buckets[i]) };
	q->stamp_count = v->bucket_count;
	if (q->wants_vector && (scan->is_deferred || scan_has_answer(scan)))
		vector_prepare(q);
	watch_free(q->watch);
	q->watch = NULL;
	if (q->viewing.min_index > 0 && !q->is_over && !scan_has_answer(scan)) {
		size_t count;
		const struct thing *things = view_things(v, &count);

		q->watch =
		    watch_new(scan->owner, things, count, q->until, on_wake, q);
	}
}

static void
query_end(struct scan *scan)
{
	struct query *q = (struct query *)scan;
	struct call *call = scan->call;

	q->is_scanning = false;
	if (scan_has_answer(scan)) {
		watch_free(q->watch);
		if (q->stamp_count > 0 &&
		    (limiters_bar_cache(scan->owner, call) ||
			!judge_stamp(call, q->viewing.earns_pass)))
			q->stamp_count = 0;
		for (size_t i = 0; i < q->stamp_count; i++)
			call_stamp(
			    call, q->stamps[i].bucket, q->stamps[i].generation);
		if (scan->refusal.size == 0)
			measure_read(call->method, q->viewing.request,
			    q->viewing.has_instances);
		scan_answer(scan);
	} else if (q->watch == NULL) {
		read_again(q);
	} else {
		call->on_cancel = on_cancel;
		deadline_check(q);
		review_start(q);
	}
}

/* --- Requests. --- */

void
on_read(struct daemon *d, struct call *call, const void *request)
{
	static const struct scan_steps steps = { viewing_read, query_mark,
		query_end };
	struct catalogd *c = catalogd_of(d);
	struct view_options options;
	bool has_options = followed_realm(call->method) != REALM_COUNT &&
			   view_options_take(call, &options);
	struct query *q;
	struct viewing *r;

	metrics_add(METRIC_rpc_query, 1);
	if (has_options && options.follows) {
		feed_call(c, call, request, &options);
		return;
	}
	call->user_data = q = arena_alloc(&call->arena, sizeof(*q));
	q->wants_vector = has_options;
	r = &q->viewing;
	viewing_init(r, c, call, request, &steps);
	r->min_index = r->options->min_query_index;
	if (r->min_index > 0)
		q->until = instant_add(instant_now(),
		    watch_limit(c, r->min_index, watch_wait_of(r->options)));
	q->is_scanning = true;
	scan_start(&r->scan);
}

void
read_moved(struct catalogd *c)
{
	watch_fire_all(c);
}
