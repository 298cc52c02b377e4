/* Prints a report; see why.h. */
#include "proconsul/commands/status.h"
#include "proconsul/lib/format.h"
#include "why.h"

#define SHOWN_MAX	 5 /* findings of one cause */
#define OUTPUT_SHOWN_MAX 240

constexpr size_t INSTANCES_SHOWN_MAX = 6; /* in the timeline */
constexpr size_t EVENTS_SHOWN_MAX = 8;	  /* of one instance */

/* clang-format off */
TYPE_DEFINE(finding, FINDING, "Finding")
TYPE_DEFINE(happening, HAPPENING, "Event")
TYPE_DEFINE(report, REPORT, "Report")
/* clang-format on */

void
why_print_json(const struct report *r)
{
	format_print_type(&report_type, r);
}

static void
counts_print(const struct report *r)
{
	const char *verb = slice_is(r->verdict, VERDICT_UNKNOWN) ? "may be"
			   : r->given == 1			 ? "is"
								 : "are";

	if (r->given == 0 && r->instances == 1)
		printf(": the service has 1 instance, but DNS leaves it out");
	else if (r->given == 0)
		printf(": the service has %" PRIu64
		       " instances, but DNS leaves them out",
		    r->instances);
	else if (r->instances == 1)
		printf(": the service's only instance %s in DNS", verb);
	else
		printf(": %" PRIu64 " of %" PRIu64 " instances %s in DNS",
		    r->given, r->instances, verb);
}

static void
head_print(struct arena *arena, const struct report *r)
{
	struct slice name = status_safe(arena, r->name);

	if (slice_is(r->verdict, VERDICT_UNKNOWN))
		printf("Cannot tell whether %.*s is found in DNS",
		    SLICE_ARGS(name));
	else
		printf("%.*s is %s", SLICE_ARGS(name),
		    slice_is(r->verdict, VERDICT_FOUND) ? "found"
							: "not found");
	if (r->instances > 0 && !r->counts_nodes &&
	    (r->given > 0 || !slice_is(r->verdict, VERDICT_FOUND)))
		counts_print(r);
	puts(".");
}

static void
call_head_print(struct arena *arena, const struct report *r)
{
	bool is_known = !slice_is(r->verdict, VERDICT_UNKNOWN);

	printf("%s call from %.*s to %.*s",
	    is_known ? "A" : "Cannot tell what happens to a",
	    SLICE_ARGS(status_safe(arena, r->caller)),
	    SLICE_ARGS(status_safe(arena, r->name)));
	if (r->service.size > 0 && !slice_starts_with(r->name, r->service))
		printf(" (%.*s)", SLICE_ARGS(status_safe(arena, r->service)));
	if (slice_is(r->verdict, VERDICT_PASSED))
		fputs(" is passed through, outside the mesh", stdout);
	else if (is_known)
		printf(" is %.*s", SLICE_ARGS(r->verdict));
	puts(".");
}

/* Print how many proxies each server configures. */
static void
servers_print(struct arena *arena, const struct report *r)
{
	struct slice_list all = {};

	for (size_t i = 0; i < r->proxies.count; i++)
		if (r->proxies.items[i].is_connected)
			names_add(&all, arena, r->proxies.items[i].server);
	if (all.count == 0)
		return;
	slices_sort(all.items, all.count);
	fputs("Proxies without an agent are configured by ", stdout);
	for (size_t first = 0, end = 1; end <= all.count; end++) {
		if (end < all.count &&
		    slice_equal(all.items[end], all.items[first]))
			continue;
		printf("%.*s (%zu)%s",
		    SLICE_ARGS(status_safe(arena, all.items[first])),
		    end - first, end < all.count ? ", " : ".\n");
		first = end;
	}
}

static void
output_print(struct arena *arena, const char *indent, struct slice output)
{
	bool is_cut = output.size > OUTPUT_SHOWN_MAX;

	if (is_cut)
		output = slice_head(output, OUTPUT_SHOWN_MAX);
	if (output.size > 0)
		printf("%s| %.*s%s\n", indent,
		    SLICE_ARGS(status_safe(arena, output)),
		    is_cut ? "..." : "");
}

static void
finding_print(struct arena *arena, const struct finding *f)
{
	printf("%c %.*s", f->keeps_out ? '!' : '-',
	    SLICE_ARGS(status_safe(arena, f->text)));
	if (f->since.size > 0)
		printf(
		    ", since %.*s", SLICE_ARGS(status_safe(arena, f->since)));
	else if (finding_has_beginning(f))
		printf("; the start time is not known");
	putchar('\n');
	output_print(arena, "  ", f->output);
}

/* Print the first findings of one cause. An advice follows the last of those
 * that share it. */
static void
cause_print(struct arena *arena, const struct finding *all, size_t count)
{
	size_t shown = count < SHOWN_MAX ? count : SHOWN_MAX;

	putchar('\n');
	for (size_t i = 0; i < shown; i++) {
		finding_print(arena, &all[i]);
		if (i + 1 == shown ||
		    !slice_equal(all[i].advice, all[i + 1].advice))
			printf("  %.*s\n",
			    SLICE_ARGS(status_safe(arena, all[i].advice)));
	}
	if (shown < count)
		printf("  And %zu more of this kind; -format=json lists them "
		       "all.\n",
		    count - shown);
}

/* Print the latest events of one instance. */
static void
instance_print(struct arena *arena, const struct happening *all, size_t count)
{
	size_t first = count > EVENTS_SHOWN_MAX ? count - EVENTS_SHOWN_MAX : 0;

	printf("  %.*s on %.*s",
	    SLICE_ARGS(status_safe(arena, all->service_id)),
	    SLICE_ARGS(status_safe(arena, all->node)));
	if (first > 0)
		printf(" (the last %zu of %zu events)", count - first, count);
	putchar('\n');
	for (const struct happening *e = all + first; e < all + count; e++) {
		printf("    %.*s  %.*s",
		    SLICE_ARGS(status_safe(arena, e->time)),
		    SLICE_ARGS(status_safe(arena, e->text)));
		if (e->writer.size > 0)
			printf(
			    " %.*s", SLICE_ARGS(status_safe(arena, e->writer)));
		putchar('\n');
		output_print(arena, "      ", e->output);
	}
}

static void
timeline_print(struct arena *arena, const struct report *r)
{
	const struct happening *all = r->timeline.items;
	size_t instances = 0;

	if (r->timeline.count == 0 && r->timeline_gap.size == 0)
		return;
	puts("\nIn the last hour:");
	for (size_t first = 0, end = 1; end <= r->timeline.count; end++) {
		if (end < r->timeline.count &&
		    slice_equal(all[end].node, all[first].node) &&
		    slice_equal(all[end].service_id, all[first].service_id))
			continue;
		if (instances++ < INSTANCES_SHOWN_MAX)
			instance_print(arena, &all[first], end - first);
		first = end;
	}
	if (instances > INSTANCES_SHOWN_MAX)
		printf("  Instances with earlier events: %zu; -format=json "
		       "lists them all.\n",
		    instances - INSTANCES_SHOWN_MAX);
	if (r->timeline_gap.size > 0)
		printf("  %.*s\n",
		    SLICE_ARGS(status_safe(arena, r->timeline_gap)));
}

void
why_print(struct arena *arena, const struct report *r)
{
	const struct finding *all = r->findings.items;

	if (r->caller.size > 0)
		call_head_print(arena, r);
	else
		head_print(arena, r);
	servers_print(arena, r);
	for (size_t first = 0, end = 1; end <= r->findings.count; end++) {
		if (end < r->findings.count &&
		    slice_equal(all[end].cause, all[first].cause))
			continue;
		cause_print(arena, &all[first], end - first);
		first = end;
	}
	for (size_t i = 0; i < r->near.count; i++)
		printf("%s%.*s%s", i == 0 ? "\nDid you mean " : " or ",
		    SLICE_ARGS(status_safe(arena, r->near.items[i])),
		    i + 1 == r->near.count ? "?\n" : "");
	for (size_t i = 0; i < r->unknown.count; i++)
		printf("%s? %.*s\n", i == 0 ? "\n" : "",
		    SLICE_ARGS(status_safe(arena, r->unknown.items[i])));
	if (slice_is(r->verdict, VERDICT_FOUND) && r->findings.count == 0 &&
	    r->unknown.count == 0)
		puts("No fault found.");
	timeline_print(arena, r);
}
