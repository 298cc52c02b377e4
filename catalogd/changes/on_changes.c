/*
 * Changes.Read: answers with the next batch of a stream, or waits for one.
 *
 * A waiting request is woken only by the things that it selects, and then skips
 * the log up to the entry that woke it. So other writes cost it nothing, and
 * cannot push it out of the log.
 *
 * Tests  tests/system/kv/selection_test.py
 */
#include <inttypes.h>

#include "batch.h"
#include "catalogd/access/judge.h"
#include "catalogd/calls/retention.h"
#include "catalogd/catalogd.h"
#include "catalogd/core/changelog/changelog.h"
#include "catalogd/dispatch.h"
#include "catalogd/handlers.h"
#include "common/model/change_types.h"
#include "moments.h"

/* A request that is being answered; in the arena of its call. */
struct reading {
	struct catalogd *owner; /* lent */
	struct call *call;
	const struct changes_request *request;
	struct cursor cursor;
	struct instant until;
	struct watch *watch; /* owned while the request waits */
	uint64_t woken_by;   /* see watch_note_entry() */
};

static call_fn on_judged;

/* --- Where to begin. --- */

static uint64_t
rights_of(const struct reading *r)
{
	const struct identity *caller = judge_caller(r->call);

	return (caller != NULL ? caller->digest : 0);
}

/* An index, unlike a cursor, does not say under which rights it was reached. */
static bool
has_other_rights(const struct reading *r)
{
	const struct identity *caller = judge_caller(r->call);

	if (r->request->cursor.size > 0)
		return (r->cursor.rights != rights_of(r));
	return (caller != NULL && caller->is_of_state &&
		caller->edit_index > r->cursor.index);
}

/* Returns an empty text if the history has no identity yet. */
static struct slice
history_of(struct catalogd *c)
{
	uint64_t identity = changelog_identity(c->state);

	return (identity != 0
		    ? arena_printf(&c->scratch, "%016" PRIx64, identity)
		    : SLICE(""));
}

static bool
has_other_history(const struct reading *r)
{
	struct slice own = history_of(r->owner), theirs = r->request->history;

	return (own.size > 0 && theirs.size > 0 && !slice_equal(own, theirs));
}

/* Returns true if the reader may know entries that this server lacks. */
static bool
may_be_ahead(const struct reading *r)
{
	return (cursor_reach(&r->cursor) > changelog_end(r->owner->state) ||
		has_other_history(r));
}

/* Returns why the stream cannot go on from the cursor, or an empty text. */
static struct slice
reset_reason(const struct reading *r, uint64_t start)
{
	const struct cursor *at = &r->cursor;

	if (has_other_history(r))
		return (
		    SLICE("the index is no longer valid, because the cluster "
			  "was rebuilt or restored from a snapshot"));
	if (at->index > changelog_end(r->owner->state))
		return (SLICE("the index is higher than the latest index of "
			      "this cluster"));
	if (at->index < start || at->index == 0)
		return (
		    SLICE("the changes after the index are no longer kept"));
	if (has_other_rights(r))
		return (SLICE("the permissions of the token have changed"));
	if (at->phase == PHASE_STATE &&
	    moment_find(r->owner, at->index) == NULL)
		return (SLICE("the initial listing could not be continued, "
			      "so it starts again from the beginning"));
	return (SLICE(""));
}

/* Go to the beginning of the state, at no index before the cursor's. */
static void
start_over(struct reading *r, uint64_t start)
{
	uint64_t seen = cursor_reach(&r->cursor);

	r->cursor = (struct cursor){ .phase = PHASE_STATE,
		.index = moment_choose(r->owner, seen > start ? seen : start),
		.rights = rights_of(r),
		.opened = changelog_end(r->owner->state) };
}

/* Go back in the log. A cursor at 0 would ask for a reset, and the first entry
 * of a cluster is never a change. */
static void
start_back(struct reading *r, unsigned tracks)
{
	uint64_t index =
	    changelog_back(r->owner->state, tracks, r->request->past);

	if (!retention_has_history(r->owner))
		index = changelog_end(r->owner->state);
	r->cursor.index = index > 0 ? index : 1;
}

/* --- Waiting. --- */

static void
pass_to_leader(struct reading *r)
{
	struct changes_request q = *r->request;

	q.options.allow_stale = false;
	if (q.cursor.size > 0)
		q.cursor = cursor_encode(&r->cursor, &r->call->arena);
	forward_resume(
	    r->owner, r->call, &q, instant_since(r->until, instant_now()));
}

/* Returns true if a stale stream is better served by the leader. A state that
 * is being sent must be finished here. */
static bool
is_left_behind(const struct reading *r)
{
	return (r->request->options.allow_stale &&
		r->owner->raft.lag >= LAG_BEHIND &&
		r->cursor.phase != PHASE_STATE);
}

static void
on_wake(void *arg, bool)
{
	struct reading *r = arg;
	struct catalogd *c = r->owner;

	r->call->on_cancel = NULL;
	if (r->woken_by == UINT64_MAX)
		r->cursor.index = changelog_end(c->state);
	else if (r->woken_by > r->cursor.index)
		r->cursor.index = r->woken_by - 1;
	if (r->request->options.allow_stale || role_is_fresh(c))
		dispatch_again(c->daemon, r->call, r->request, on_judged);
	else
		pass_to_leader(r);
}

static void
on_cancel(struct call *call)
{
	struct reading *r = call->user_data;

	watch_free(r->watch);
}

static void
wait_for(struct reading *r, const struct selection *selection)
{
	const struct thing rights[] = { thing_of(WATCH_RIGHTS, SLICE("")),
		judge_token_thing(r->call) };
	struct instant due =
	    judge_caller(r->call) != NULL ? judge_due(r->call) : INSTANT_NEVER;
	struct buf things = {};

	selection_things(selection, &things);
	buf_put(&things, rights, sizeof(rights));
	r->watch = watch_new(r->owner, (const void *)things.data,
	    things.size / sizeof(*rights),
	    instant_before(due, r->until) ? due : r->until, on_wake, r);
	watch_note_entry(r->watch, &r->woken_by);
	r->call->on_cancel = on_cancel;
	buf_deinit(&things);
}

/* --- Answering. --- */

static void
batch_fill(struct reading *r, struct batch *b, struct changes_reply *reply)
{
	struct catalogd *c = r->owner;
	struct cursor *at = &r->cursor;
	uint64_t start = changelog_start(c->state, b->selection.tracks);
	bool wants_state = r->request->initial && r->request->cursor.size == 0;

	if (r->request->past > 0 && r->request->cursor.size == 0)
		start_back(r, b->selection.tracks);
	else if (!wants_state)
		reply->reset = reset_reason(r, start);
	if (wants_state || reply->reset.size > 0)
		start_over(r, start);
	reply->is_initial = at->phase == PHASE_STATE;
	if (reply->is_initial)
		batch_add_state(b, moment_find(c, at->index), at);
	else
		batch_add_changes(b, at);
	if (at->phase == PHASE_STATE)
		moment_keep(c, at->index);
	else if (at->index == changelog_end(c->state))
		at->phase = PHASE_CURRENT;
	else
		at->phase = PHASE_BEHIND;
}

/* Returns whether a request that has no name of a kind selects all of it. */
static bool
selects_all(const struct changes_request *q, struct slice kind)
{
	size_t count = q->keys.count + q->prefixes.count + q->services.count +
		       q->nodes.count;

	return (q->kinds.count > 0 ? slices_have(&q->kinds, kind) : count == 0);
}

/* Returns whether the caller may not read all keys and services that it selects,
 * which httpd notes in its table of readers. This depends on no row, so even the
 * anonymous token may be told. */
static bool
may_be_filtered(const struct reading *r)
{
	const struct identity *caller = judge_caller(r->call);
	const struct changes_request *q = r->request;
	const struct rights *rights;
	bool sees_all = true;

	if (caller == NULL)
		return (false);
	rights = caller->rights;
	for (size_t i = 0; i < q->keys.count; i++)
		sees_all &= rights_allow(
		    rights, RESOURCE_KEY, q->keys.items[i], ACCESS_READ);
	for (size_t i = 0; i < q->prefixes.count; i++)
		sees_all &= rights_allow_prefix(
		    rights, RESOURCE_KEY, q->prefixes.items[i], ACCESS_READ);
	for (size_t i = 0; i < q->services.count; i++)
		sees_all &=
		    rights_allow(rights, RESOURCE_SERVICE, q->services.items[i],
			ACCESS_READ) &&
		    rights_allow_all(rights, RESOURCE_NODE, ACCESS_READ);
	if (q->keys.count + q->prefixes.count == 0 &&
	    selects_all(q, SLICE("kv")))
		sees_all &= rights_allow_all(rights, RESOURCE_KEY, ACCESS_READ);
	if (q->services.count == 0 && (selects_all(q, SLICE("service")) ||
					  selects_all(q, SLICE("check"))))
		sees_all &=
		    rights_allow_all(rights, RESOURCE_SERVICE, ACCESS_READ) &&
		    rights_allow_all(rights, RESOURCE_NODE, ACCESS_READ);
	return (!sees_all);
}

/* Returns the time from which the log has all changes of these tracks. It is
 * empty if none was ever dropped, or if the log has none to tell the time by. */
static struct slice
since_of(struct catalogd *c, unsigned tracks)
{
	struct changelog_cursor log;
	const struct change_row *oldest;
	struct wall since = wall_now();
	struct buf text = {};

	if (retention_has_history(c)) {
		changelog_seek(&log, c->state, tracks, 0, 0);
		oldest = changelog_next(&log);
		if (oldest == nullptr || changelog_start(c->state, tracks) == 0)
			return (SLICE(""));
		since = oldest->stamp.time;
	}
	wall_print(since, 3, &text);
	return (arena_take(&c->scratch, &text));
}

static void
answer_or_wait(struct reading *r, struct batch *b)
{
	const struct cursor *at = &r->cursor;
	bool was_current = at->phase == PHASE_CURRENT, is_idle;
	struct changes_reply reply = {};

	batch_fill(r, b, &reply);
	reply.is_current = at->phase == PHASE_CURRENT;
	is_idle = was_current && reply.is_current && !reply.is_initial &&
		  b->lines.size == 0;
	/* A server that lags cannot say that nothing has changed. Without a
	 * leader the call fails, so a client tries its next server. */
	if (is_idle && r->request->options.allow_stale &&
	    r->owner->raft.lag != LAG_NONE) {
		pass_to_leader(r);
		return;
	}
	if (is_idle && instant_before(instant_now(), r->until)) {
		wait_for(r, &b->selection);
		return;
	}
	reply.lines.items = (void *)b->lines.data;
	reply.lines.count = b->lines.size / sizeof(*reply.lines.items);
	reply.cursor = cursor_encode(at, b->selection.arena);
	reply.history = history_of(r->owner);
	if (reply.is_current && !was_current)
		reply.since = since_of(r->owner, b->selection.tracks);
	reply.is_partial = at->phase == PHASE_STATE || at->step != 0;
	reply.meta.index = cursor_reach(at);
	role_meta(r->owner, &reply.meta);
	reply.meta.is_filtered = may_be_filtered(r);
	call_answer(r->call, &changes_reply_type, &reply);
}

/* The selection is made anew each time, so that a waiting request is small. */
static void
on_judged(struct daemon *d, struct call *call, const void *request)
{
	struct reading *r = call->user_data;
	struct catalogd *c = r->owner;
	struct batch b = { .call = call,
		.present = c->state,
		.now = wall_now(),
		.past = past_scope_of(c, call, r->request->is_at_server),
		.wants_names = r->request->wants_names,
		.wants_writers = r->request->wants_writers,
		.needs_list_right =
		    d->config->keys.acl.enable_key_list_policy };
	struct buf why = {};

	arena_reset(&c->scratch);
	if (selection_read(request, &c->scratch, &b.selection, &why) != ERR_OK)
		call_fail(call, CHANGES_INVALID "%s", buf_text(&why));
	else if (is_left_behind(r) || (!role_can_read(c) && may_be_ahead(r)))
		pass_to_leader(r);
	else
		answer_or_wait(r, &b);
	batch_deinit(&b);
	buf_deinit(&why);
}

void
on_changes_read(
    struct daemon *d, struct call *call, const struct changes_request *q)
{
	struct reading *r = arena_alloc(&call->arena, sizeof(*r));

	*r = (struct reading){ .owner = catalogd_of(d),
		.call = call,
		.request = q,
		.until =
		    instant_add(instant_now(), watch_wait_of(&q->options)) };
	r->cursor = (struct cursor){ .phase = PHASE_BEHIND,
		.rights = rights_of(r),
		.opened = changelog_end(r->owner->state) };
	if (!q->initial)
		r->cursor.index =
		    q->has_index ? q->index : changelog_end(r->owner->state);
	call->user_data = r;
	if (q->cursor.size > 0 && !cursor_decode(q->cursor, &r->cursor))
		call_fail(call, CHANGES_INVALID "malformed cursor");
	else
		on_judged(d, call, q);
}
