/* Walks over lists, whole or in ranges; see walk.h. */
#include <string.h>

#include "walk.h"

/* clang-format off */
const struct list_row list_rows[LIST_KIND_COUNT] = {
	[LIST_INSTANCES]         = { TABLE_SERVICES, ORDER_SERVICES_BY_NAME, ORDER_SERVICES, .shows_nodes = true, .shows_checks = true },
	[LIST_MESH]              = { TABLE_SERVICES, ORDER_SERVICES_IN_MESH, ORDER_SERVICES, .shows_nodes = true, .shows_checks = true, .shows_neighbors = true, .has_tail = true },
	[LIST_NAMES]             = { TABLE_SERVICES, ORDER_SERVICES_BY_NAME },
	[LIST_NAMES_OF_MATCHES]  = { TABLE_SERVICES, ORDER_SERVICES_BY_NAME, ORDER_SERVICES, .shows_nodes = true, .reads_groups = true },
	[LIST_NODES]             = { TABLE_NODES,    ORDER_NODES },
	[LIST_CHECKS]            = { TABLE_CHECKS,   ORDER_CHECKS,           ORDER_CHECKS,   .shows_nodes = true },
	[LIST_CHECKS_OF_SERVICE] = { TABLE_CHECKS,   ORDER_CHECKS_BY_NAME,   ORDER_CHECKS,   .shows_nodes = true },
	[LIST_KEYS]              = { TABLE_KV,       ORDER_KV },
};
/* clang-format on */

/* Returns the prefix of all keys in the group of the current row, or an empty
 * text if that row is alone. */
static struct slice
shared_prefix(const struct walk *w)
{
	struct slice key = btree_key(&w->cursor);
	const uint8_t *at;

	if (w->separator.size == 0)
		return (SLICE(""));
	at = memmem(key.data + w->prefix.size, key.size - w->prefix.size,
	    w->separator.data, w->separator.size);
	if (at == NULL)
		return (SLICE(""));
	return (slice_head(key, (size_t)(at - key.data) + w->separator.size));
}

struct slice
walk_group(const struct walk *w)
{
	struct slice shared = shared_prefix(w);

	return (shared.size > 0 ? shared : btree_key(&w->cursor));
}

/* Returns the row that the cursor has moved to, unless it is beyond the range.
 */
static struct row *
within(const struct walk *w, struct row *row)
{
	if (row != NULL && w->until.size > 0 &&
	    slice_compare(btree_key(&w->cursor), w->until) >= 0)
		return (NULL);
	return (row);
}

static struct row *
group_leave(struct walk *w)
{
	struct slice shared = shared_prefix(w);

	return (within(w, shared.size > 0 ? btree_skip(&w->cursor, shared)
					  : btree_next(&w->cursor)));
}

/* Count the range, with a copy of the walk that is at its first row. If it is
 * too long, only half the limit is taken, so that it has room to grow. */
static void
range_measure(struct walk w, struct walk_range *r)
{
	const struct list_row *list = &list_rows[w.kind];
	const struct btree *tree = &w.state->orders[list->order];
	struct slice middle = SLICE("");
	size_t before_middle = 0;

	do {
		if (r->count >= WALK_RANGE_MAX / 2 && middle.size == 0) {
			middle = walk_group(&w);
			before_middle = r->count;
		}
		if (r->count >= WALK_RANGE_MAX) {
			r->rest = middle;
			r->count = before_middle;
			return;
		}
		r->count += list->reads_groups
				? btree_sum(tree, walk_group(&w)).count
				: 1;
	} while (group_leave(&w) != NULL);
}

static bool
is_long(const struct walk *w, const struct walk_range *r)
{
	struct btree_sum sum =
	    btree_sum(&w->state->orders[w->order], w->prefix);

	return (sum.count >= (r->skips_any ? 1 : WALK_LONG_COUNT) ||
		sum.size >= WALK_LONG_BYTES);
}

struct row *
walk_first(struct walk *w, const struct state *state, struct walk_range *r)
{
	struct row *row;

	w->state = state;
	w->until = r->until;
	r->has_skipped = r->skips_long && is_long(w, r);
	if (r->has_skipped)
		return (NULL);
	row =
	    within(w, btree_first(&state->orders[w->order], w->prefix,
			  r->from.size > 0 ? r->from : w->prefix, &w->cursor));
	if (!r->is_set)
		return (state_charge(state, row));
	r->kind = w->kind;
	r->prefix = w->prefix;
	if (row != NULL)
		range_measure(*w, r);
	if (r->rest.size > 0)
		w->until = r->rest;
	return (state_charge(state, row));
}

struct row *
walk_next(struct walk *w)
{
	if (state_is_over_budget(w->state))
		return (NULL);
	return (state_charge(w->state, within(w, btree_next(&w->cursor))));
}

struct row *
walk_next_group(struct walk *w)
{
	if (state_is_over_budget(w->state))
		return (NULL);
	return (state_charge(w->state, group_leave(w)));
}
