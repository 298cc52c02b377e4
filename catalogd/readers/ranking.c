/* Merges, counts and orders readers; see ranking.h. */
#include <stdlib.h>

#include "common/base/ip.h"
#include "ranking.h"

static size_t
listed_count(const struct buf *rank)
{
	return (rank->size / sizeof(struct reader_shown));
}

static void
rank_add(struct ranking *t, const struct ranking_row *one)
{
	size_t rank =
	    (one->shown.row.is_watcher ? 0 : VERDICT_COUNT) + one->verdict;
	struct reader_shown copy;

	t->counts[rank]++;
	if (listed_count(&t->ranks[rank]) == RANKING_LISTED_MAX)
		return;
	type_copy(&reader_shown_type, &one->shown, &t->arena, &copy);
	copy.verdict = verdict_word(one->verdict);
	buf_put(&t->ranks[rank], &copy, sizeof(copy));
}

/* A caller on a server's own machine stays there, unless it is a proxy. */
static bool
may_wander(const struct ranking_row *one)
{
	const struct reader_row *row = &one->shown.row;

	return (one->server != NULL &&
		(row->claimed.size > 0 || !ip_is_loopback_host(row->address)));
}

void
ranking_add(struct ranking *t, const struct ranking_row *one)
{
	struct ranking_row copy = *one;

	if (!may_wander(one)) {
		rank_add(t, one);
		return;
	}
	type_copy(&reader_shown_type, &one->shown, &t->arena, &copy.shown);
	buf_put(&t->of_servers, &copy, sizeof(copy));
}

static int
callers_compare(const struct reader_row *x, const struct reader_row *y)
{
	const struct slice pairs[][2] = { { x->claimed, y->claimed },
		{ x->address, y->address }, { x->program, y->program },
		{ x->reads.name, y->reads.name },
		{ x->reads.kind, y->reads.kind } };
	int order = 0;

	for (size_t i = 0; i < COUNT_OF(pairs) && order == 0; i++)
		order = slice_compare(pairs[i][0], pairs[i][1]);
	return (order);
}

/* Of one caller, the rows that wait come first, and then the youngest. */
static int
by_caller(const void *a, const void *b)
{
	const struct reader_row *x =
	    &((const struct ranking_row *)a)->shown.row;
	const struct reader_row *y =
	    &((const struct ranking_row *)b)->shown.row;
	int order = callers_compare(x, y);

	if (order == 0)
		order = (y->waiting > 0) - (x->waiting > 0);
	if (order == 0)
		order = (x->age.ns > y->age.ns) - (x->age.ns < y->age.ns);
	return (order);
}

/* A caller that keeps its own connection to a server has not left it. Another
 * program with the same address has been at the other one. */
static bool
stays(const struct reader_row *row)
{
	return (row->waiting > 0 || (row->is_held && row->claimed.size == 0));
}

/* Add the sorted rows of one caller, but not those of the servers that it has
 * left. A read that does not block takes a watcher along, and does not end it.
 */
static void
caller_add(struct ranking *t, struct ranking_row *rows, size_t count)
{
	struct reader_row *latest = &rows[0].shown.row;
	bool is_decided = latest->is_watcher || latest->has_hung_up;
	bool has_moved = false;

	for (size_t i = 1; i < count; i++) {
		const struct reader_row *row = &rows[i].shown.row;

		has_moved |= rows[i].server != rows[0].server;
		if (!has_moved || stays(row))
			rank_add(t, &rows[i]);
		else if (!is_decided)
			latest->is_watcher = row->is_watcher;
		is_decided |= row->is_watcher || row->has_hung_up;
	}
	rank_add(t, &rows[0]);
}

static void
servers_merge(struct ranking *t)
{
	struct ranking_row *rows = (void *)t->of_servers.data;
	size_t count = t->of_servers.size / sizeof(*rows), first = 0;

	if (count > 0)
		qsort(rows, count, sizeof(*rows), by_caller);
	for (size_t end = 1; end <= count; end++)
		if (end == count || callers_compare(&rows[first].shown.row,
					&rows[end].shown.row) != 0) {
			caller_add(t, rows + first, end - first);
			first = end;
		}
}

static int
by_agent(const void *a, const void *b)
{
	const struct reader_shown *x = a, *y = b;
	int order = slice_compare(x->agent, y->agent);

	return (order != 0 ? order : callers_compare(&x->row, &y->row));
}

static struct readers_counts
counts_of(const uint64_t counts[VERDICT_COUNT])
{
	struct readers_counts out = { .newest = counts[VERDICT_NEWEST],
		.behind = counts[VERDICT_BEHIND],
		.unknown = counts[VERDICT_UNKNOWN] };

	out.total = out.newest + out.behind + out.unknown;
	return (out);
}

void
ranking_finish(struct ranking *t, struct readers_answer *answer)
{
	struct reader_shown *listed =
	    arena_array(&t->arena, RANKING_LISTED_MAX, sizeof(*listed));
	size_t count = 0;

	servers_merge(t);
	for (size_t rank = 0; rank < RANK_COUNT; rank++) {
		struct reader_shown *rows = (void *)t->ranks[rank].data;
		size_t size = listed_count(&t->ranks[rank]);

		if (size > 0)
			qsort(rows, size, sizeof(*rows), by_agent);
		for (size_t i = 0; i < size && count < RANKING_LISTED_MAX; i++)
			listed[count++] = rows[i];
	}
	answer->watchers = counts_of(t->counts);
	answer->others = counts_of(t->counts + VERDICT_COUNT);
	answer->readers.items = listed;
	answer->readers.count = count;
	answer->omitted = answer->watchers.total + answer->others.total - count;
}

void
ranking_deinit(struct ranking *t)
{
	for (size_t rank = 0; rank < RANK_COUNT; rank++)
		buf_deinit(&t->ranks[rank]);
	buf_deinit(&t->of_servers);
	arena_deinit(&t->arena);
}
