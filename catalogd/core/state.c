/*
 * Tables, their orders and the journal; see state.h.
 *
 * Tests  tests/catalogd/txn_test.c, model_test.c
 */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "state.h"
#include "common/base/xmalloc.h"
#include "derived.h"

/* What a row takes on average beside row_size(): in malloc(), and in each tree.
 */
#define ALLOCATION_BYTES 24
#define PLACE_BYTES	 40

static const enum order first_orders[TABLE_COUNT] = {
	[TABLE_NODES] = ORDER_NODES,
	[TABLE_SERVICES] = ORDER_SERVICES,
	[TABLE_CHECKS] = ORDER_CHECKS,
	[TABLE_KV] = ORDER_KV,
	[TABLE_TOMBSTONES] = ORDER_TOMBSTONES,
	[TABLE_SESSIONS] = ORDER_SESSIONS,
	[TABLE_COORDINATES] = ORDER_COORDINATES,
	[TABLE_INTENTIONS] = ORDER_INTENTIONS,
	[TABLE_CA] = ORDER_CA,
	[TABLE_QUERIES] = ORDER_QUERIES,
	[TABLE_ENTRIES] = ORDER_ENTRIES,
	[TABLE_WITHDRAWALS] = ORDER_WITHDRAWALS,
	[TABLE_SAFEGUARDS] = ORDER_SAFEGUARDS,
	[TABLE_AUTOPILOT] = ORDER_AUTOPILOT,
	[TABLE_ACL_TOKENS] = ORDER_TOKENS,
	[TABLE_ACL_POLICIES] = ORDER_POLICIES,
	[TABLE_ACL_ROLES] = ORDER_ROLES,
	[TABLE_ACL_BINDING_RULES] = ORDER_BINDING_RULES,
	[TABLE_ACL_AUTH_METHODS] = ORDER_AUTH_METHODS,
	[TABLE_INDEXES] = ORDER_INDEXES,
	[TABLE_KEPT] = ORDER_KEPT,
};

/* The position in row->keys that each order uses. */
static const uint8_t order_keys[ORDER_COUNT] = {
	[ORDER_NODES_BY_ID] = 1,
	[ORDER_SERVICES_BY_NAME] = 1,
	[ORDER_SERVICES_IN_MESH] = 2,
	[ORDER_CHECKS_BY_SERVICE] = 1,
	[ORDER_CHECKS_BY_NAME] = 2,
	[ORDER_CHECKS_BY_SESSION] = 3,
	[ORDER_KV_BY_SESSION] = 1,
	[ORDER_SESSIONS_BY_NODE] = 1,
	[ORDER_INTENTIONS_FROM] = 1,
	[ORDER_INTENTIONS_TO] = 2,
	[ORDER_QUERIES_BY_NAME] = 1,
	[ORDER_QUERIES_BY_PREFIX] = 2,
	[ORDER_QUERIES_BY_SESSION] = 3,
	[ORDER_TOKENS_BY_ID] = 1,
	[ORDER_TOKENS_BY_DIGEST] = 2,
	[ORDER_TOKENS_BY_EXPIRY] = 3,
	[ORDER_POLICIES_BY_NAME] = 1,
	[ORDER_ROLES_BY_NAME] = 1,
};

void
state_init(struct state *s)
{
	memset(s, 0, sizeof(*s));
	arena_init(&s->arena);
	buf_init(&s->why);
}

void
state_init_copy(struct state *s, const struct state *of)
{
	state_init(s);
	for (size_t i = 0; i < ORDER_COUNT; i++)
		s->orders[i] = btree_copy(&of->orders[i]);
	s->index = of->index;
	s->log = of->log;
	s->retargeted = of->retargeted;
}

/* Returns a row's key in the i-th order of its table. The key has no data if
 * the row is NULL or not in that order. */
static struct slice
key_in(const struct row *row, size_t i)
{
	return (
	    row != NULL && i < row->key_count ? row->keys[i] : slice(NULL, 0));
}

/* Put `new` in the place of `old` in all orders of their table. One of them may
 * be NULL. */
static void
orders_change(struct state *s, const struct row *old, struct row *new)
{
	const struct row *either = old != NULL ? old : new;
	struct btree *orders;

	assert(either != NULL);
	orders = &s->orders[first_orders[either->table]];
	for (size_t i = 0; i < ROW_KEYS_MAX; i++) {
		struct slice from = key_in(old, i), to = key_in(new, i);

		if (from.data != NULL && !slice_equal(from, to))
			btree_remove(&orders[i], from);
		if (to.data != NULL)
			btree_put(&orders[i], to, new);
	}
	derived_change(s, old, new);
}

static void
changes_forget(struct state *s)
{
	for (size_t i = 0; i < s->change_count; i++) {
		row_drop(s->changes[i].old);
		row_drop(s->changes[i].new);
	}
	s->change_count = 0;
	btree_deinit(&s->cut.before);
}

void
state_deinit(struct state *s)
{
	changes_forget(s);
	pieces_deinit(&s->pieces);
	for (size_t i = 0; i < ORDER_COUNT; i++)
		btree_deinit(&s->orders[i]);
	free(s->changes);
	arena_deinit(&s->arena);
	buf_deinit(&s->why);
}

/* --- The journal. --- */

static void
change_note(struct state *s, struct row *old, struct row *new)
{
	assert(old != NULL || new != NULL);
	assert(old == NULL || new == NULL || old->table == new->table);
	if (s->change_count == s->change_room) {
		s->change_room = s->change_room * 2 + 16;
		s->changes = xreallocarray(
		    s->changes, s->change_room, sizeof(*s->changes));
	}
	s->changes[s->change_count++] = (struct change){ old, new };
}

void
state_begin(struct state *s, uint64_t index)
{
	changes_forget(s);
	arena_reset(&s->arena);
	buf_reset(&s->why);
	s->index = index;
}

/* Revert all but the first `count` changes. */
static void
changes_undo(struct state *s, size_t count)
{
	while (s->change_count > count) {
		struct change *change = &s->changes[--s->change_count];

		assert(change->old != change->new);
		orders_change(s, change->new, change->old);
		row_drop(change->new);
		row_drop(change->old);
	}
}

void
state_undo(struct state *s)
{
	if (s->cut.before.root != NULL) {
		changes_undo(s, s->cut.change_count);
		btree_deinit(&s->orders[ORDER_KV]);
		s->orders[ORDER_KV] = s->cut.before;
		s->cut.before.root = NULL;
	}
	changes_undo(s, 0);
}

void
state_put(struct state *s, struct row *row)
{
	struct row *old = state_find_same(s, row);

	assert(row->references == 1); /* new, so in no table yet */
	change_note(s, old == NULL ? NULL : row_keep(old), row);
	orders_change(s, old, row);
	assert(row->references > 1);
}

void
state_remove(struct state *s, struct row *row)
{
	size_t count = state_count(s, row->table);

	change_note(s, row_keep(row), NULL);
	orders_change(s, row, NULL);
	assert(state_count(s, row->table) == count - 1);
}

void
state_mention(struct state *s, struct row *row)
{
	change_note(s, NULL, row);
}

void
state_cut_keys(struct state *s, struct slice prefix)
{
	struct cut_prefix *noted = arena_alloc(&s->arena, sizeof(*noted));

	if (s->cut.before.root == NULL)
		s->cut = (struct cut){ btree_copy(&s->orders[ORDER_KV]),
			s->change_count, NULL };
	*noted = (struct cut_prefix){ arena_copy(&s->arena, prefix),
		s->cut.prefixes };
	s->cut.prefixes = noted;
	btree_remove_prefix(&s->orders[ORDER_KV], prefix);
	assert(state_first(s, ORDER_KV, prefix) == NULL);
}

/* --- Refusals. --- */

enum err
state_refuse(struct state *s, const char *format, ...)
{
	char *text;
	va_list args;

	va_start(args, format);
	if (vasprintf(&text, format, args) < 0)
		abort();
	va_end(args);
	buf_reset(&s->why);
	buf_put_text(&s->why, text);
	free(text);
	assert(s->why.size > 0);
	return (ERR_REFUSED);
}

enum err
state_refuse_in(struct state *s, const char *format, ...)
{
	struct slice inner = arena_copy(&s->arena, buf_slice(&s->why));
	char *text;
	va_list args;

	assert(inner.size > 0);
	va_start(args, format);
	if (vasprintf(&text, format, args) < 0)
		abort();
	va_end(args);
	buf_reset(&s->why);
	buf_put_text(&s->why, text);
	buf_put_slice(&s->why, inner);
	free(text);
	return (ERR_REFUSED);
}

/* --- Reading. --- */

size_t
state_count(const struct state *s, enum table table)
{
	if (table != TABLE_NODES && first_orders[table] == ORDER_NODES)
		return (0); /* its rows are only in the change log */
	return (btree_count(&s->orders[first_orders[table]]));
}

size_t
state_size(const struct state *s)
{
	size_t size = 0;

	for (enum order order = 0; order < ORDER_DERIVED; order++) {
		const struct btree *tree = &s->orders[order];
		size_t count;

		if (tree->root == NULL)
			continue;
		count = btree_count(tree);
		size += count * PLACE_BYTES;
		if (order_keys[order] == 0)
			size += btree_size(tree) + count * ALLOCATION_BYTES;
	}
	return (size);
}

size_t
state_size_of_table(const struct state *s, enum table table)
{
	enum order order = first_orders[table];
	size_t size = btree_size(&s->orders[order]) +
		      btree_count(&s->orders[order]) * state_overhead(1);

	assert(table == TABLE_NODES || order != ORDER_NODES);
	while (order_keys[++order] != 0)
		size += btree_count(&s->orders[order]) * PLACE_BYTES;
	return (size);
}

size_t
state_overhead(size_t order_count)
{
	return (ALLOCATION_BYTES + order_count * PLACE_BYTES);
}

size_t
state_size_of(const struct row *row)
{
	size_t size;

	if (row == NULL)
		return (0);
	size = row_size(row) + ALLOCATION_BYTES;
	for (size_t i = 0; i < row->key_count; i++)
		if (row->keys[i].data != NULL)
			size += PLACE_BYTES;
	return (size);
}

bool
state_is_over_budget(const struct state *s)
{
	return (s->budget != NULL && *s->budget == 0);
}

void
state_spend(const struct state *s, size_t cost)
{
	if (s->budget != NULL)
		*s->budget -= cost < *s->budget ? cost : *s->budget;
}

struct row *
state_charge(const struct state *s, struct row *row)
{
	state_spend(s, row == NULL ? 0 : row_size(row) / 1024 + 1);
	return (row);
}

struct row *
state_find(const struct state *s, enum order order, struct slice key)
{
	return (state_charge(s, btree_find(&s->orders[order], key)));
}

struct row *
state_find_same(const struct state *s, const struct row *row)
{
	return (state_find(s, first_orders[row->table], row->keys[0]));
}

struct slice
state_key_of(enum order order, const struct row *row)
{
	return (row->keys[order_keys[order]]);
}

struct row *
state_first(const struct state *s, enum order order, struct slice prefix)
{
	struct btree_cursor cursor;

	return (btree_first(&s->orders[order], prefix, prefix, &cursor));
}

struct row *
state_next(const struct state *s, enum order order, struct slice prefix,
    struct row *row)
{
	struct btree_cursor cursor;
	const struct row *found = btree_first(
	    &s->orders[order], prefix, state_key_of(order, row), &cursor);

	assert(found == row);
	return (btree_next(&cursor));
}

struct row *
state_step(const struct state *s, enum order order, struct slice prefix,
    struct btree_cursor *cursor)
{
	if (cursor->depth == 0)
		return (state_charge(
		    s, btree_first(&s->orders[order], prefix, prefix, cursor)));
	return (state_is_over_budget(s) ? NULL
					: state_charge(s, btree_next(cursor)));
}

/* Compare two rows by their keys in the order that `by` points to. */
static int
row_compare(const void *a, const void *b, void *by)
{
	enum order order = *(enum order *)by;

	return (slice_compare(state_key_of(order, *(struct row *const *)a),
	    state_key_of(order, *(struct row *const *)b)));
}

struct row_list
state_linked(const struct state *s, struct arena *arena, enum order order,
    struct slice subject, enum order by)
{
	uint64_t hash = slice_hash(subject);
	struct slice prefix = slice(&hash, sizeof(hash));
	size_t room = btree_sum(&s->orders[order], prefix).count;
	struct row_list found = { 0 };
	struct row *link;

	if (room == 0)
		return (found);
	found.items = arena_array(arena, room, sizeof(struct row *));
	STATE_EACH(s, order, prefix, link)
		found.items[found.count++] =
		    link->table == TABLE_LINKS
			? state_charge(s, LINK_OF(link)->target)
			: link;
	qsort_r(
	    found.items, found.count, sizeof(struct row *), row_compare, &by);
	return (found);
}
