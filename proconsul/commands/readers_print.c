/* Prints the answer of GET /v1/operator/readers for people. */
#include "readers.h"

#include <inttypes.h>

#include "common/model/readers_types.h"
#include "proconsul/lib/table.h"
#include "status.h"

#define GAP 2

/* clang-format off */
static const struct {
	const char *reason, *words;
} gap_words[] = {
	{ "failed",  "failed" },
	{ "older",   "running Consul or an older release" },
	{ "silent",  "that did not answer in time" },
	{ "off",     "with http_config.track_readers turned off" },
	{ "started", "that started too recently" },
	{ "full",    "that have too many blocking queries to track" },
};
/* clang-format on */

static const char *
plural(uint64_t count)
{
	return (count == 1 ? "" : "s");
}

static struct slice
caller_text(struct arena *arena, const struct reader_row *row)
{
	struct slice address =
	    row->address.size > 0 ? row->address : SLICE("socket");

	if (row->claimed.size == 0)
		return (address);
	return (arena_printf(arena, "%.*s via %.*s",
	    SLICE_ARGS(status_safe(arena, row->claimed)), SLICE_ARGS(address)));
}

/* A star marks a read of all names that begin with the text before it. */
static struct slice
reads_text(struct arena *arena, const struct reader_row *row)
{
	struct slice name = row->reads.name;
	bool is_prefix =
	    name.size == 0 || slice_is(row->reads.kind, READERS_FOLDER);

	if (name.size > 0)
		name = status_safe(arena, name);
	return (arena_printf(arena, "%.*s%s%s%s", SLICE_ARGS(name),
	    is_prefix ? "*" : "", row->is_stream ? " (stream)" : "",
	    row->is_partial ? " (in part)" : ""));
}

struct slice
readers_name_of(struct arena *arena, const struct reader_shown *one)
{
	struct slice program = status_safe(arena, one->row.program);
	struct slice agent = status_safe(arena, one->agent);

	return (arena_printf(arena, "%.*s (%.*s) at %.*s, reading %.*s",
	    SLICE_ARGS(caller_text(arena, &one->row)), SLICE_ARGS(program),
	    SLICE_ARGS(agent), SLICE_ARGS(reads_text(arena, &one->row))));
}

static struct slice
last_text(
    struct arena *arena, const struct reader_shown *one, struct wire_time now)
{
	int64_t seconds = now.seconds - one->last_read.seconds;

	if (one->row.waiting == 1)
		return (SLICE("waiting"));
	if (one->row.waiting > 1)
		return (arena_printf(
		    arena, "%" PRIu64 " waiting", one->row.waiting));
	return (arena_printf(arena, "%.*s ago",
	    SLICE_ARGS(
		status_age(arena, seconds > 0 ? (uint64_t)seconds : 0))));
}

static struct slice
sent_text(struct arena *arena, const struct reader_shown *one)
{
	if (slice_is(one->verdict, READER_NEWEST))
		return (SLICE("the newest"));
	if (one->is_unconfirmed)
		return (SLICE("the newest, unconfirmed"));
	if (slice_is(one->verdict, READER_BEHIND))
		return (arena_printf(arena, "index %" PRIu64, one->row.index));
	return (SLICE("unknown"));
}

/* Print the table of the watchers or that of the others, unless it is empty. */
static void
rows_print(struct arena *arena, const struct readers_answer *a, bool is_watcher)
{
	const char *heads[] = { is_watcher ? "WATCHER" : "OTHER READER",
		"AGENT", "READS", "LAST READ", "WAS SENT", "PROGRAM" };
	struct table t;

	table_init(&t, arena, COUNT_OF(heads));
	for (size_t i = 0; i < t.column_count; i++)
		table_add_text(&t, heads[i]);
	for (size_t i = 0; i < a->readers.count; i++) {
		const struct reader_shown *one = &a->readers.items[i];
		const struct slice cells[] = { caller_text(arena, &one->row),
			one->agent, reads_text(arena, &one->row),
			last_text(arena, one, a->now), sent_text(arena, one),
			one->row.program };

		if (one->row.is_watcher != is_watcher)
			continue;
		for (size_t n = 0; n < COUNT_OF(cells); n++)
			table_add(&t, status_safe(arena, cells[n]));
	}
	if (t.cell_count == t.column_count)
		return;
	table_print(&t, GAP, stdout);
	putchar('\n');
}

static void
counts_print(const char *whose, const struct readers_counts *c)
{
	if (c->total == 0) {
		printf("%s: none were seen.\n", whose);
		return;
	}
	printf("%s: %" PRIu64 " up to date, %" PRIu64 " behind, %" PRIu64
	       " unknown",
	    whose, c->newest, c->behind, c->unknown);
	if (c->unconfirmed > 0)
		printf(" (%" PRIu64 " unconfirmed)", c->unconfirmed);
	puts(".");
}

static void
texts_print(struct arena *arena, const struct slice_list *texts)
{
	for (size_t i = 0; i < texts->count; i++)
		printf("%s%.*s", i == 0 ? "" : ", ",
		    SLICE_ARGS(status_safe(arena, texts->items[i])));
}

const char *
readers_gap_words(struct arena *arena, const struct readers_gap *gap)
{
	for (size_t i = 0; i < COUNT_OF(gap_words); i++)
		if (slice_is(gap->reason, gap_words[i].reason))
			return (gap_words[i].words);
	return (arena_text(arena, status_safe(arena, gap->reason)));
}

static void
gap_print(struct arena *arena, const struct readers_gap *gap)
{
	printf("  %" PRIu64 " agent%s %s%s", gap->count, plural(gap->count),
	    readers_gap_words(arena, gap), gap->agents.count > 0 ? ": " : "");
	texts_print(arena, &gap->agents);
	if (gap->agents.count > 0 && gap->count > gap->agents.count)
		printf(" and %" PRIu64 " more", gap->count - gap->agents.count);
	putchar('\n');
}

static void
coverage_print(struct arena *arena, const struct readers_coverage *c)
{
	struct buf since = {};

	wall_print(
	    (struct wall){ c->since.seconds - WIRE_TIME_UNIX, 0 }, 0, &since);
	printf("This report covers %" PRIu64 " of %" PRIu64
	       " server%s and %" PRIu64 " of %" PRIu64
	       " client agent%s, since %.*s.\nNot covered:\n",
	    c->servers_covered, c->servers, plural(c->servers),
	    c->clients_covered, c->clients, plural(c->clients),
	    SLICE_ARGS(buf_slice(&since)));
	buf_deinit(&since);
	for (size_t i = 0; i < c->gaps.count; i++)
		gap_print(arena, &c->gaps.items[i]);
	if (c->dropped > 0)
		printf("  %" PRIu64
		       " recorded read%s (of any key or service), dropped "
		       "because the tracking table was full\n",
		    c->dropped, plural(c->dropped));
	fputs("  ", stdout);
	texts_print(arena, &c->never);
	putchar('\n');
}

void
readers_print(struct arena *arena, const struct readers_answer *a)
{
	rows_print(arena, a, true);
	rows_print(arena, a, false);
	if (a->omitted > 0)
		printf("Clients that are included in the counts below, but not "
		       "listed above: %" PRIu64 ".\n",
		    a->omitted);
	if (a->is_absent)
		printf("The %.*s is absent.\n",
		    SLICE_ARGS(status_safe(arena, a->about.kind)));
	counts_print("Watchers", &a->watchers);
	counts_print("Other readers", &a->others);
	coverage_print(arena, &a->coverage);
}
