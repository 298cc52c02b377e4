/*
 * Read requests: answer at once, or block until there is something new.
 *
 * Source  docs/consul/rpc.md 6, docs/consul/semantics.md 2 and 9
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/hide.h"
#include "catalogd/catalogd.h"
#include "catalogd/handlers.h"
#include "catalogd/measure.h"
#include "catalogd/methods.h"
#include "common/base/xmalloc.h"
#include "common/metrics/metrics.h"
#include "filtered.h"
#include "view.h"

#define WAIT_DEFAULT SECONDS(300) /* default_query_time */
#define WAIT_MAX     SECONDS(600) /* max_query_time */
#define JITTER	     16		  /* a wait is up to 1/16 longer */

/* A request that is being answered; in the arena of its call. */
struct reading {
	struct scan scan;
	const struct read_row *row;
	const void *request;
	const struct query_options *options;
	struct slice datacenter; /* ours; a copy, which outlasts a reload */
	struct view view;	 /* of the last read */
	struct stamp stamps[VIEW_BUCKETS_MAX];
	size_t stamp_count;
	bool earns_pass;
	bool has_instances; /* for the metrics */
	/* Blocking: */
	uint64_t min_index; /* only a higher index is an answer */
	struct instant until;
	struct watch *watch;  /* owned; NULL once it has fired */
	struct watch *review; /* owned; of the caller's rights, or NULL */
	bool is_scanning;
	bool is_over; /* the next scan answers in any case */
};

/* --- Blocking. --- */

struct duration
read_wait_of(const struct query_options *options)
{
	struct duration wait = options->max_query_time;
	int64_t jitter_ms;

	if (wait.ns <= 0)
		wait = WAIT_DEFAULT;
	if (wait.ns > WAIT_MAX.ns)
		wait = WAIT_MAX;
	jitter_ms = wait.ns / JITTER / MILLISECONDS(1).ns;
	wait.ns += MILLISECONDS(arc4random_uniform((uint32_t)jitter_ms + 1)).ns;
	return (wait);
}

/* Other rights show other rows, so they end the wait like a change. */
static void
on_judged(struct daemon *d, struct call *call, const void *request)
{
	struct reading *r = call->keeper;

	(void)d;
	(void)request;
	if (judge_has_changed(call))
		r->min_index = 0;
	r->is_scanning = true;
	scan_start(&r->scan);
}

static void
watches_free(struct reading *r)
{
	watch_free(r->watch);
	watch_free(r->review);
	r->watch = r->review = NULL;
}

/* Read again after a change. A request that needs the leader is forwarded if we
 * no longer lead. */
static void
read_again(struct reading *r)
{
	struct catalogd *c = r->scan.owner;
	struct duration left = instant_since(r->until, instant_now());

	watches_free(r);
	r->scan.call->on_cancel = NULL;
	if (!r->options->allow_stale && !role_is_fresh(c)) {
		forward_resume(c, r->scan.call, r->request, left);
		return;
	}
	if (r->is_over || left.ns <= 0)
		r->min_index = 0;
	dispatch_again(c->daemon, r->scan.call, r->request, on_judged);
}

static void
on_wake(void *arg, bool is_over)
{
	struct reading *r = arg;

	r->watch = NULL;
	r->is_over |= is_over;
	if (!r->is_scanning)
		read_again(r);
}

static watch_fn on_review;

/* Watch the caller's rights apart from the rows, so that a change to another
 * token costs no scan. */
static void
review_start(struct reading *r)
{
	const struct thing rights = thing_of(WATCH_RIGHTS, SLICE(""));

	if (judge_caller(r->scan.call) != NULL)
		r->review = watch_new(r->scan.owner, &rights, 1,
		    judge_due(r->scan.call), on_review, r);
}

static void
on_review(void *arg, bool is_due)
{
	struct reading *r = arg;

	(void)is_due;
	r->review = NULL;
	if (judge_confirm(r->scan.call))
		review_start(r);
	else
		read_again(r);
}

static void
on_cancel(struct call *call)
{
	watches_free(call->keeper);
}

/* --- The steps of the scan. --- */

static const void *
reading_read(struct scan *scan, struct state *state, struct arena *arena)
{
	struct reading *r = (struct reading *)scan;
	struct view *v = &r->view;
	struct query_meta *meta;

	*v = (struct view){
		.state = state,
		.call = scan->call,
		.arena = arena,
		.datacenter = r->datacenter,
		.reply = arena_alloc(arena, r->row->reply_size),
	};
	/* Every reply says whether there is a leader. */
	view_shows(v, GEN_LEADER, SLICE(""));
	/* The filter is parsed for each scan, so that a waiting request does
	 * not keep it: short patterns can take megabytes. */
	if (filtered_read(scan->call->method, r->options->filter, arena,
		&v->filter, &v->why) != ERR_OK)
		scan->refusal =
		    arena_copy(&scan->call->arena, buf_slice(&v->why));
	else
		r->row->look(v, r->request);
	if (v->refusal != NULL)
		scan->refusal =
		    arena_copy(&scan->call->arena, slice_of_text(v->refusal));
	buf_deinit(&v->why);
	meta = (void *)((char *)v->reply + r->row->meta);
	*meta = scan->meta;
	/* With an index of 0 clients would not block, but spin; see
	 * blockingQuery in Consul. */
	meta->index = v->index > 0 ? v->index : 1;
	if (scan->refusal.size > 0 || state_is_over_budget(state) ||
	    meta->index <= r->min_index)
		return (NULL);
	r->earns_pass = hide_is_needless(scan->call, r->request, v->reply);
	if (!r->earns_pass)
		hide_rows(scan->call, v->reply);
	filtered_apply(scan->call->method, v->filter, v->reply);
	r->has_instances = measure_has_instances(scan->call->method, v->reply);
	return (v->reply);
}

/* Stamps and the watch date from the moment that the reply shows, so a change
 * that comes while a worker reads is not missed. */
static void
reading_mark(struct scan *scan)
{
	struct reading *r = (struct reading *)scan;
	const struct view *v = &r->view;

	for (size_t i = 0; i < v->bucket_count; i++)
		r->stamps[i] = (struct stamp){ v->buckets[i],
			genpage_generation(scan->owner->page, v->buckets[i]) };
	r->stamp_count = v->bucket_count;
	watch_free(r->watch);
	r->watch = NULL;
	if (r->min_index > 0 && !r->is_over && !scan_has_answer(scan))
		r->watch = watch_new(scan->owner, v->things, v->thing_count,
		    r->until, on_wake, r);
}

static void
reading_end(struct scan *scan)
{
	struct reading *r = (struct reading *)scan;
	struct call *call = scan->call;

	r->is_scanning = false;
	if (scan_has_answer(scan)) {
		watch_free(r->watch);
		if (r->stamp_count > 0 && !judge_stamp(call, r->earns_pass))
			r->stamp_count = 0;
		for (size_t i = 0; i < r->stamp_count; i++)
			call_stamp(
			    call, r->stamps[i].bucket, r->stamps[i].generation);
		if (scan->refusal.size == 0)
			measure_read(
			    call->method, r->request, r->has_instances);
		scan_answer(scan);
	} else if (r->watch == NULL) {
		read_again(r);
	} else {
		call->on_cancel = on_cancel;
		review_start(r);
	}
}

/* --- Requests. --- */

void
on_read(struct daemon *d, struct call *call, const void *request)
{
	static const struct scan_steps steps = { reading_read, reading_mark,
		reading_end };
	struct catalogd *c = catalogd_of(d);
	const struct read_row *row = &c->methods->reads[call->method];
	struct reading *r = arena_alloc(&call->arena, sizeof(*r));

	assert(row->look != NULL);
	metrics_add(METRIC_rpc_query, 1);
	r->scan = (struct scan){ .owner = c, .call = call, .steps = &steps };
	call->keeper = r;
	r->row = row;
	r->request = request;
	r->options = (const void *)((const char *)request + row->options);
	r->scan.extra_cost = filtered_cost(r->options->filter);
	r->datacenter =
	    arena_copy(&call->arena, slice_of_text(d->config->datacenter));
	r->min_index = r->options->min_query_index;
	if (r->min_index > 0)
		r->until = instant_add(instant_now(),
		    watch_limit(c, r->min_index, read_wait_of(r->options)));
	r->is_scanning = true;
	scan_start(&r->scan);
}

void
read_moved(struct catalogd *c)
{
	watch_fire_all(c);
}
