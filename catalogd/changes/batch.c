/* The lines of one reply to a reader of changes; see batch.h. */
#include "batch.h"
#include "catalogd/access/judge.h"
#include "catalogd/access/token_name.h"
#include "catalogd/core/catalog/kv.h"
#include "catalogd/core/changelog/changelog.h"
#include "catalogd/core/changelog/changelog_secrets.h"
#include "common/model/change_types.h"
#include "common/model/forwarded_for.h"
#include "common/model/history_types.h"
#include "line.h"

#define BATCH_BYTES (64 * 1024)
#define BATCH_COST  4096 /* in rows, like the budget of state.h */
#define LIVE_LAG_S  3600 /* a stream that is further behind is not live */

void
batch_deinit(struct batch *b)
{
	buf_deinit(&b->lines);
	buf_deinit(&b->json);
}

static bool
is_full(const struct batch *b)
{
	return (b->size >= BATCH_BYTES || b->cost >= BATCH_COST);
}

static void
line_add(struct batch *b, const struct line *l)
{
	struct change_line added = { .index = l->index,
		.kind = slice_of_text(l->kind->name),
		.has_more = l->has_more };

	buf_reset(&b->json);
	line_print(l, &b->json);
	added.json = arena_copy(b->selection.arena, buf_slice(&b->json));
	buf_put(&b->lines, &added, sizeof(added));
	b->size += added.json.size;
}

/* --- The reader's view. --- */

/* One version of a thing. */
struct sight {
	struct names names;
	enum selector by;
	void *object; /* NULL unless it is selected and readable */
	bool is_in_view;
};

/* Returns whether the reader may learn of a thing by the way it was selected.
 */
static bool
may_find(const struct batch *b, const struct sight *s, bool is_for_instance)
{
	if (is_for_instance)
		return (s->by == BY_SERVICE &&
			judge_allows(b->call, RESOURCE_SERVICE,
			    s->names.service, ACCESS_READ));
	if (s->by == BY_KIND && s->names.key.size > 0 && b->needs_list_right)
		return (judge_allows(
		    b->call, RESOURCE_KEY, s->names.key, ACCESS_LIST));
	return (s->by != SELECTOR_COUNT);
}

/* Look at a row, which may be NULL. With the id and name of an `instance`, the
 * row is a check of its node and counts as a check of the instance. */
static struct sight
sight_of(struct batch *b, size_t kind, const struct row *row,
    const struct pair *instance)
{
	const struct change_kind *k = &change_kinds[kind];
	const struct selection *selection = &b->selection;
	struct sight s = { .by = SELECTOR_COUNT };

	if (row == NULL)
		return (s);
	b->cost++;
	s.names = k->names(row);
	if (instance != NULL) {
		s.names.service_id = instance->key;
		s.names.service = instance->value;
	}
	s.by = selection_find(selection, kind, &s.names);
	if (!may_find(b, &s, instance != NULL))
		return (s);
	b->cost += (size_t)selection->filter_cost * (row_size(row) / 1024 + 1);
	s.object = arena_alloc(selection->arena, k->type->size);
	if (k->show(b->call, row, selection->arena, s.object))
		s.is_in_view = filter_holds(selection->filters[kind], s.object);
	else
		s.object = NULL;
	return (s);
}

/* --- Past values of keys. --- */

/* Returns NULL if the reader gets the past versions of a row, or else why not.
 * Those of other things than keys go to all of their readers. */
static const char *
why_withheld(const struct batch *b, const struct row *row)
{
	if (row->table != TABLE_KV)
		return (NULL);
	return (past_why_withheld(
	    b->call, b->past, (struct key_range){ KV_OF(row)->key, false }));
}

/* Returns whether a change was made while the stream was open. An agent could
 * forge a cursor, so the token's age and the clock also limit that. */
static bool
is_live(const struct batch *b, const struct cursor *c,
    const struct change_row *change)
{
	const struct identity *caller = judge_caller(b->call);

	if (caller != NULL && caller->is_of_state &&
	    change->index < caller->token.indexes.create_index)
		return (false);
	return (change->index > c->opened &&
		change->stamp.time.seconds > b->now.seconds - LIVE_LAG_S);
}

/* Returns why the reader does not get the value that a change has replaced, or
 * NULL. The change may be NULL. */
static const char *
why_old_withheld(const struct batch *b, const struct cursor *c,
    const struct change_row *change)
{
	if (change == NULL || change->old == NULL || is_live(b, c, change))
		return (NULL);
	return (why_withheld(b, change->old));
}

/* --- The state, as one range of rows for each kind and selected name. --- */

struct walk {
	struct batch *batch;
	const struct state *state;
	struct cursor *cursor;
	uint64_t range; /* the first one of this kind and selector */
	size_t kind;
	enum selector by;
};

/* A thing that lies in several ranges is told in that of its first selector. */
static void
thing_add(struct walk *w, const struct row *row, const struct pair *instance)
{
	size_t kind = change_kind_of(row->table);
	struct sight s = sight_of(w->batch, kind, row, instance);
	const struct line line = { .kind = &change_kinds[kind],
		.index = w->cursor->index,
		.time = w->batch->now,
		.names = s.names,
		.new = s.object,
		.is_initial = true };

	if (s.is_in_view && s.by == w->by)
		line_add(w->batch, &line);
}

static bool
finds_node_checks(const struct walk *w)
{
	return (change_kinds[w->kind].table == TABLE_SERVICES &&
		w->by == BY_SERVICE &&
		selection_uses(&w->batch->selection,
		    change_kind_of(TABLE_CHECKS), BY_SERVICE));
}

static void
node_checks_add(struct walk *w, const struct service_row *service)
{
	const struct pair instance = { service->id, service->name };
	struct slice prefix =
	    KEY(w->batch->selection.arena, service->node, SLICE(""));
	const struct row *row;

	STATE_EACH(w->state, ORDER_CHECKS_BY_SERVICE, prefix, row)
		thing_add(w, row, &instance);
}

/* A copy of the state may be older than the stream (moments.h), and so have
 * past values. A reader that does not get those is told the present row. */
static void
row_add(struct walk *w, const struct row *row)
{
	if (w->cursor->index < w->cursor->opened &&
	    why_withheld(w->batch, row) != NULL) {
		w->batch->cost++;
		row = kv_find(w->batch->present, KV_OF(row)->key);
	}
	if (row != NULL)
		thing_add(w, row, NULL);
}

/* This and the next function return false if the batch is full before the end.
 */
static bool
range_add(struct walk *w, enum order order, struct slice prefix)
{
	struct slice from = w->cursor->key;
	struct btree_cursor rows;

	if (w->by == BY_SERVICE || w->by == BY_NODE)
		prefix = KEY(w->batch->selection.arena, prefix);
	if (from.size == 0 || !slice_starts_with(from, prefix))
		from = prefix;
	for (const struct row *row =
		 btree_first(&w->state->orders[order], prefix, from, &rows);
	    row != NULL; row = btree_next(&rows)) {
		w->cursor->key = state_key_of(order, row);
		if (w->by == BY_KEY && w->cursor->key.size > prefix.size)
			break;
		if (is_full(w->batch))
			return (false);
		row_add(w, row);
		if (finds_node_checks(w))
			node_checks_add(w, SERVICE_OF(row));
	}
	w->cursor->key = SLICE("");
	return (true);
}

static bool
ranges_add(struct walk *w)
{
	const struct selection *s = &w->batch->selection;
	const struct slice_list *names = &s->names[w->by];
	enum order order = change_kinds[w->kind].orders[w->by];
	struct cursor *c = w->cursor;

	if (order == ORDER_COUNT ||
	    !(selection_uses(s, w->kind, w->by) || finds_node_checks(w)))
		return (true);
	for (; c->range < w->range + names->count; c->range++)
		if (!range_add(w, order, names->items[c->range - w->range]))
			return (false);
	w->range += names->count;
	return (true);
}

void
batch_add_state(struct batch *b, const struct state *state, struct cursor *c)
{
	struct walk w = { .batch = b, .state = state, .cursor = c };

	assert(c->phase == PHASE_STATE);
	for (w.kind = 0; w.kind < CHANGE_KIND_COUNT; w.kind++)
		for (w.by = 0; w.by < SELECTOR_COUNT; w.by++)
			if (!ranges_add(&w))
				return;
	c->phase = PHASE_BEHIND;
	c->range = 0;
}

/*
 * --- The log, in steps: one for a change, or one for each of its services. ---
 *
 * A line says whether its write has another. So it is held back until the next
 * line or the end of the write is found, which may be batches later.
 */

#define STEP(sequence, service) (((uint64_t)(sequence) << 32) + (service) + 1)
#define STEP_SEQUENCE(step)	((uint32_t)((step) >> 32))
#define STEP_SERVICE(step)	((uint32_t)((step) - 1))

/*
 * Returns false, and leaves the line alone, if there is nothing to tell.
 *
 * A change to a value that is erased or withheld is left out, since a reader
 * would take the value for an empty one. The change that replaced the value is
 * later in the log, and its old row is in view just as this new one is, so it
 * is told.
 */
static bool
line_of(struct batch *b, const struct cursor *c,
    const struct change_row *change, size_t service, struct line *line)
{
	const struct pair *instance = service < change->services.count
					  ? &change->services.items[service]
					  : NULL;
	size_t kind = change_kind_of(change_subject(change)->table);
	struct sight before = sight_of(b, kind, change->old, instance);
	struct sight after =
	    sight_of(b, kind, changelog_new_row(b->present, change), instance);

	if (!before.is_in_view && !after.is_in_view)
		return (false);
	if (after.is_in_view &&
	    (change->lacks_new ||
		why_old_withheld(b, c, change->chain.later) != NULL))
		return (false);
	*line = (struct line){ .kind = &change_kinds[kind],
		.index = change->index,
		.time = change->stamp.time,
		.names = after.is_in_view ? after.names : before.names,
		.lacks_old = change->lacks_old,
		.old = before.object,
		.new = after.is_in_view ? after.object : NULL };
	if (before.object != NULL && !change->lacks_old)
		line->old_withheld = why_old_withheld(b, c, change);
	/* A filter cannot test bytes, so it has revealed nothing of this. */
	if (line->old_withheld != NULL)
		((struct dir_entry *)before.object)->value = (struct slice){};
	if (b->wants_writers) {
		line->accessor = change->stamp.accessor;
		line->address = change->stamp.address;
		line->claimed = forwarded_for_take(&line->address);
	}
	if (b->wants_names && change->stamp.token_name.size > 0 &&
	    token_name_is_shown(judge_caller(b->call), line->names.key)) {
		line->accessor = change->stamp.accessor;
		line->token_name = change->stamp.token_name;
	}
	return (true);
}

/* Make the line again that the last batch held back. */
static void
held_restore(struct batch *b, struct cursor *c, struct line *held)
{
	struct changelog_cursor log;
	const struct change_row *change;

	changelog_seek(&log, b->present, b->selection.tracks, c->index + 1,
	    STEP_SEQUENCE(c->held));
	change = changelog_next(&log);
	if (change == NULL ||
	    !line_of(b, c, change, STEP_SERVICE(c->held), held))
		c->held = 0;
	b->cost = 0; /* every batch must take a new step */
}

static void
held_add(struct batch *b, struct cursor *c, struct line *held, bool has_more)
{
	held->has_more = has_more;
	if (c->held != 0)
		line_add(b, held);
	c->held = 0;
}

static void
writes_end(struct batch *b, struct cursor *c, struct line *held, uint64_t index)
{
	held_add(b, c, held, false);
	c->index = index;
	c->step = 0;
}

/* Returns false if the batch is full before the change's last step. */
static bool
change_add(struct batch *b, struct cursor *c, struct line *held,
    const struct change_row *change)
{
	size_t count = change->services.count > 0 ? change->services.count : 1;
	size_t first =
	    c->step > STEP(change->sequence, 0) ? STEP_SERVICE(c->step) : 0;
	struct line line;

	for (size_t i = first; i < count; i++) {
		if (is_full(b))
			return (false);
		if (line_of(b, c, change, i, &line)) {
			held_add(b, c, held, true);
			*held = line;
			c->held = STEP(change->sequence, i);
		}
		c->step = STEP(change->sequence, i + 1);
	}
	return (true);
}

void
batch_add_changes(struct batch *b, struct cursor *c)
{
	const struct state *state = b->present;
	const struct change_row *change;
	struct changelog_cursor log;
	struct line held = {};

	assert(c->index >= changelog_start(state, b->selection.tracks));
	if (c->held != 0)
		held_restore(b, c, &held);
	changelog_seek(&log, state, b->selection.tracks, c->index + 1,
	    STEP_SEQUENCE(c->step));
	while ((change = changelog_next(&log)) != NULL) {
		if (change->index > c->index + 1)
			writes_end(b, c, &held, change->index - 1);
		if (!change_add(b, c, &held, change))
			return;
	}
	writes_end(b, c, &held, changelog_end(state));
}
