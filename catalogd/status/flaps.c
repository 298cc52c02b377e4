/* Finds flapping checks; see flaps.h. */
#include <stdlib.h>

#include "catalogd/core/store/state.h"
#include "common/acl/rights.h"
#include "common/model/instance_health.h"
#include "common/model/status_faults.h"
#include "flaps.h"

struct search {
	const struct state *state; /* lent */
	struct arena arena;
	struct buf falls;   /* const struct change_row * */
	struct buf returns; /* the same, for the ends of maintenance */
};

static const struct btree *
log_of(const struct state *state)
{
	return (&state->orders[ORDER_CHANGES + TRACK_CATALOG]);
}

/* Returns the position of the first change within the window. The leader has
 * stamped the changes in their order. */
static size_t
window_start(const struct btree *log, struct wall now)
{
	size_t low = 0, high = btree_count(log);

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (CHANGE_OF(btree_at(log, middle))->stamp.time.seconds <
		    now.seconds - FLAP_WINDOW_S)
			low = middle + 1;
		else
			high = middle;
	}
	return (low);
}

size_t
flaps_cost(const struct state *state, struct wall now)
{
	return (btree_count(log_of(state)) - window_start(log_of(state), now));
}

static enum instance_health
health_of(const struct row *check)
{
	return (instance_health_of_check(
	    CHECK_OF(check)->id, CHECK_OF(check)->status));
}

/* A change with `services` only repeats that of a node's check. */
static void
change_take(struct search *s, const struct change_row *change)
{
	if (change->old == nullptr || change->old->table != TABLE_CHECKS ||
	    change->services.count > 0 ||
	    slice_is(CHECK_OF(change->old)->id, "serfHealth"))
		return;
	if (instance_check_is_maintenance(CHECK_OF(change->old)->id))
		buf_put(&s->returns, &change, sizeof(change));
	else if (change->new != nullptr &&
		 health_of(change->new) > health_of(change->old))
		buf_put(&s->falls, &change, sizeof(change));
}

/* Puts the falls of one check together. */
static int
fall_compare(const void *left, const void *right)
{
	const struct change_row *const *a = left, *const *b = right;

	return (slice_compare((*a)->new->keys[0], (*b)->new->keys[0]));
}

/* Returns whether a maintenance is that of a check's instance or node. */
static bool
covers(const struct check_row *maintenance, const struct check_row *check)
{
	return (
	    slice_equal_fold(maintenance->node, check->node) &&
	    (maintenance->service_id.size == 0 ||
		slice_equal_fold(maintenance->service_id, check->service_id)));
}

/* Returns the index after which the falls of a check count. */
static uint64_t
counted_after(struct search *s, const struct check_row *check)
{
	const struct change_row **returns = (void *)s->returns.data;
	struct slice node = KEY(&s->arena, check->node);
	uint64_t index = 0;
	struct row *row;

	STATE_EACH(s->state, ORDER_CHECKS_CRITICAL, node, row)
		if (instance_check_is_maintenance(CHECK_OF(row)->id) &&
		    covers(CHECK_OF(row), check))
			return (UINT64_MAX);
	for (size_t i = 0; i < s->returns.size / sizeof(*returns); i++)
		if (covers(CHECK_OF(returns[i]->old), check))
			index = returns[i]->index;
	return (index);
}

static bool
sees(const struct rights *rights, const struct check_row *check)
{
	return (
	    rights == nullptr ||
	    (rights_allow(rights, RESOURCE_NODE, check->node, ACCESS_READ) &&
		(check->service_id.size == 0 ||
		    rights_allow(rights, RESOURCE_SERVICE, check->service_name,
			ACCESS_READ))));
}

/* Returns the cause if these falls of one check make it flap, or else an empty
 * text. A check that is gone flaps no more. */
static struct slice
cause_of(struct search *s, const struct rights *rights,
    const struct change_row **falls, size_t count)
{
	const struct row *row = state_find_same(s->state, falls[0]->new);
	const struct check_row *check;
	size_t counted = 0;
	uint64_t after;

	if (row == nullptr || !sees(rights, CHECK_OF(row)))
		return (SLICE(""));
	check = CHECK_OF(row);
	after = counted_after(s, check);
	for (size_t i = 0; i < count; i++)
		counted += falls[i]->index > after &&
			   falls[i]->index > check->indexes.create_index;
	if (counted < FLAP_FALLS_MIN)
		return (SLICE(""));
	return (arena_printf(&s->arena,
	    "check \"%.*s\"%s%.*s on %.*s has failed %zu times in the last "
	    "%d minutes",
	    SLICE_ARGS(check->id),
	    check->service_id.size > 0 ? " of the service " : "",
	    SLICE_ARGS(check->service_name), SLICE_ARGS(check->node), counted,
	    (int)(FLAP_WINDOW_S / 60)));
}

size_t
flaps_find(const struct state *state, const struct rights *rights,
    struct wall now, struct arena *arena,
    struct status_fault out[FLAPS_NAMED_MAX])
{
	const struct btree *log = log_of(state);
	struct search s = { .state = state };
	const struct change_row **falls;
	size_t count, found = 0;

	for (size_t i = window_start(log, now); i < btree_count(log); i++)
		change_take(&s, CHANGE_OF(btree_at(log, i)));
	falls = (void *)s.falls.data;
	count = s.falls.size / sizeof(*falls);
	if (count > 0)
		qsort(falls, count, sizeof(*falls), fall_compare);
	for (size_t first = 0, end = 1; end <= count && found < FLAPS_NAMED_MAX;
	    end++) {
		struct slice cause = {};

		if (end < count &&
		    fall_compare(&falls[first], &falls[end]) == 0)
			continue;
		if (end - first >= FLAP_FALLS_MIN)
			cause =
			    cause_of(&s, rights, &falls[first], end - first);
		if (cause.size > 0)
			out[found++] = status_fault_of(FAULT_CHECK_FLAPS,
			    SLICE(""), arena_copy(arena, cause));
		first = end;
	}
	buf_deinit(&s.falls);
	buf_deinit(&s.returns);
	arena_deinit(&s.arena);
	return (found);
}
