/* Merges, counts and orders readers; see ranking.h. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/base/ip.h"
#include "common/hash/hash.h"
#include "ranking.h"

/* Servers do not measure their ages at quite the same moment. */
#define AGE_ERROR MILLISECONDS(250)
/* The most rows that are tried as the successors of one. */
#define SEARCH_MAX 64

static size_t
listed_count(const struct buf *rank)
{
	return (rank->size / sizeof(struct reader_shown));
}

/* A caller on a server's own machine stays there, unless it is a proxy. */
static bool
may_wander(const struct ranking_row *one)
{
	const struct reader_row *row = &one->shown.row;

	return (one->server != NULL &&
		(row->claimed.size > 0 || !ip_is_loopback_host(row->address)));
}

/* Returns a text that stands for the row's caller and name, and for its agent
 * unless it may wander. */
static struct slice
id_of(const struct ranking_row *one, struct arena *arena)
{
	const struct reader_row *row = &one->shown.row;
	const struct slice texts[] = { row->claimed, row->address, row->program,
		row->reads.name, row->reads.kind };
	uint64_t hash = (may_wander(one) ? 0 : one->origin) + row->is_stream;

	for (size_t i = 0; i < COUNT_OF(texts); i++)
		hash = hash_bytes(hash, texts[i]);
	return (arena_printf(arena, "%016" PRIx64, hash));
}

static void
rank_add(struct ranking *t, const struct ranking_row *one)
{
	const struct reader_row *row = &one->shown.row;
	bool is_aside = one->standing == STANDING_ASIDE;
	enum verdict verdict = is_aside ? VERDICT_UNKNOWN : one->verdict;
	bool is_awaited = row->is_watcher && !is_aside;
	bool is_watcher = is_awaited && (one->standing == STANDING_COUNTS ||
					    verdict != VERDICT_NEWEST);
	size_t rank = (is_watcher ? 0 : VERDICT_COUNT) + verdict;
	struct reader_shown copy;

	t->counts[rank] += row->count;
	if (is_watcher && row->is_stream && verdict == VERDICT_NEWEST)
		t->stream_count += row->count;
	if (listed_count(&t->ranks[rank]) == RANKING_LISTED_MAX)
		return;
	type_copy(&reader_shown_type, &one->shown, &t->arena, &copy);
	copy.row.is_watcher = is_watcher;
	copy.verdict = verdict_word(verdict);
	copy.is_unconfirmed = verdict == VERDICT_UNCONFIRMED;
	if (is_awaited)
		copy.id = id_of(one, &t->arena);
	buf_put(&t->ranks[rank], &copy, sizeof(copy));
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
	copy.unmatched = one->shown.row.count;
	buf_put(&t->of_servers, &copy, sizeof(copy));
}

static int
callers_compare(const struct reader_row *x, const struct reader_row *y)
{
	const struct slice pairs[][2] = { { x->claimed, y->claimed },
		{ x->address, y->address }, { x->program, y->program },
		{ x->reads.name, y->reads.name },
		{ x->reads.kind, y->reads.kind } };
	int order = x->is_stream - y->is_stream;

	for (size_t i = 0; i < COUNT_OF(pairs) && order == 0; i++)
		order = slice_compare(pairs[i][0], pairs[i][1]);
	return (order);
}

/* Returns the age of the middle of a row's stay. Two answers can follow each other
 * within AGE_ERROR, as when a retry fails at once, and so can two arrivals. */
static int64_t
middle_of(const struct reader_row *row)
{
	return (row->age.ns / 2 + row->stay.ns / 2);
}

/* Of one caller, the rows that wait come first, and then the latest. */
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
		order = (y->index > x->index) - (y->index < x->index);
	if (order == 0)
		order = (middle_of(x) > middle_of(y)) -
			(middle_of(x) < middle_of(y));
	return (order);
}

/* A caller that keeps its own connection to a server has not left it. Another
 * program with the same address has been at the other one. */
static bool
may_have_left(const struct reader_row *row)
{
	return (row->is_watcher && row->waiting == 0 &&
		(!row->is_held || row->claimed.size > 0));
}

/* Returns whether the watcher that got the answer of `left` may have made the
 * request of `next`. Spring keeps its earlier index after a 404. */
static bool
may_follow(const struct reader_row *next, const struct reader_row *left)
{
	uint64_t asked =
	    next->receipt.index > 0 ? next->receipt.index : next->index;

	return ((next->is_watcher || next->has_hung_up) &&
		next->stay.ns - AGE_ERROR.ns <= left->age.ns &&
		(asked >= left->index || left->is_absent));
}

/* Take as many watchers from a row as have gone on to `next`. The server that
 * they have left knows what the index is worth with which they ask. */
static void
watchers_move(struct ranking_row *left, struct ranking_row *next)
{
	struct reader_row *row = &left->shown.row;
	uint64_t count = MIN(row->count, next->unmatched);

	if (count == 0 || !may_follow(&next->shown.row, row))
		return;
	row->count -= count;
	next->unmatched -= count;
	if (next->shown.row.receipt.index != row->index ||
	    next->shown.row.receipt.is_sent || row->is_refused)
		return;
	next->verdict = next->verdict_if_sent;
	if (next->shown.row.waiting > 0)
		next->standing = MAX(next->standing, left->standing);
}

/* Remove the watchers from the servers that they have left. Each request follows
 * only one answer, so that a program does not hide its frozen twin. */
static void
trails_remove(struct ranking_row *rows, size_t count)
{
	size_t first = 0;

	for (size_t i = 1; i < count; i++) {
		if (!may_have_left(&rows[i].shown.row))
			continue;
		while (first < i && rows[first].unmatched == 0)
			first++;
		for (size_t n = first; n < MIN(i, first + SEARCH_MAX); n++)
			watchers_move(&rows[i], &rows[n]);
	}
}

/* Add the sorted rows of one caller. Those that do not watch count only at the
 * server where it watches, or else where it has read last. */
static void
caller_add(struct ranking *t, struct ranking_row *rows, size_t count)
{
	const struct ranking_row *latest = rows;
	bool has_moved = false;

	for (size_t i = 1; i < count; i++)
		has_moved |= rows[i].server != rows[0].server;
	if (has_moved)
		trails_remove(rows, count);
	for (size_t i = 1; i < count && !latest->shown.row.is_watcher; i++) {
		const struct reader_row *row = &rows[i].shown.row;

		if (row->count > 0 &&
		    (row->is_watcher || row->age.ns < latest->shown.row.age.ns))
			latest = &rows[i];
	}
	for (size_t i = 0; i < count; i++)
		if (rows[i].shown.row.is_watcher
			? rows[i].shown.row.count > 0
			: rows[i].server == latest->server)
			rank_add(t, &rows[i]);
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
		.unknown =
		    counts[VERDICT_UNKNOWN] + counts[VERDICT_UNCONFIRMED],
		.unconfirmed = counts[VERDICT_UNCONFIRMED] };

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
	answer->watchers.streams = t->stream_count;
	answer->others = counts_of(t->counts + VERDICT_COUNT);
	answer->readers.items = listed;
	answer->readers.count = count;
	answer->omitted = answer->watchers.total + answer->others.total;
	for (size_t i = 0; i < count; i++)
		answer->omitted -= listed[i].row.count;
}

void
ranking_deinit(struct ranking *t)
{
	for (size_t rank = 0; rank < RANK_COUNT; rank++)
		buf_deinit(&t->ranks[rank]);
	buf_deinit(&t->of_servers);
	arena_deinit(&t->arena);
}
