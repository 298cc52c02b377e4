/* Prints an agent's status on one screen; see status.h. */
#include <inttypes.h>
#include <string.h>

#include "common/base/called.h"
#include "common/base/utf8.h"
#include "common/model/status_faults.h"
#include "proconsul/lib/table.h"
#include "status.h"

#define COLON ": " /* stands before a cause */

struct slice
status_safe(struct arena *arena, struct slice text)
{
	char *copy = arena_text(arena, text);

	utf8_hide_unsafe(copy, text.size, ' ');
	return (text.size > 0 ? slice(copy, text.size) : SLICE("-"));
}

static struct slice
number(struct arena *arena, uint64_t n)
{
	return (n > 0 ? arena_printf(arena, "%" PRIu64, n) : SLICE("-"));
}

struct slice
status_age(struct arena *arena, uint64_t s)
{
	static const struct {
		uint64_t seconds;
		char letter;
	} units[] = { { 86400, 'd' }, { 3600, 'h' }, { 60, 'm' }, { 1, 's' } };

	for (size_t i = 0; i < 3; i++)
		if (s >= units[i].seconds)
			return (
			    arena_printf(arena, "%" PRIu64 "%c%02" PRIu64 "%c",
				s / units[i].seconds, units[i].letter,
				s % units[i].seconds / units[i + 1].seconds,
				units[i + 1].letter));
	return (arena_printf(arena, "%" PRIu64 "s", s));
}

static void
table_begin(struct table *t, struct arena *arena, const char *const *heads)
{
	size_t count = 0;

	while (heads[count] != NULL)
		count++;
	table_init(t, arena, count);
	for (size_t i = 0; i < count; i++)
		table_add_text(t, heads[i]);
	putchar('\n');
}

static void
daemons_print(struct arena *arena, const struct agent_status *s)
{
	struct table t;

	table_begin(&t, arena,
	    (const char *const[]){ "Daemon", "State", "Release", "Age",
		"Restarts", "Memory", NULL });
	for (size_t i = 0; i < s->daemons.count; i++) {
		const struct status_daemon *d = &s->daemons.items[i];

		table_add(&t, status_safe(arena, d->name));
		table_add(&t, status_safe(arena, d->state));
		table_add(&t, status_safe(arena, d->release));
		table_add(
		    &t, d->pid > 0 ? status_age(arena, d->age) : SLICE("-"));
		table_add(&t, d->release.size > 0
				  ? arena_printf(arena, "%" PRIu64, d->restarts)
				  : SLICE("-"));
		table_add(&t, d->memory > 0 ? arena_printf(arena, "%.1f MiB",
						  (double)d->memory / (1 << 20))
					    : SLICE("-"));
	}
	table_print(&t, 2, stdout);
}

static void
servers_print(struct arena *arena, const struct agent_status *s)
{
	struct table t;

	table_begin(&t, arena,
	    (const char *const[]){ "Server", "Address", "Role", "Voter", "Term",
		"Index", "Release", "Last error", NULL });
	for (size_t i = 0; i < s->servers.count; i++) {
		const struct status_server *one = &s->servers.items[i];

		table_add(&t, status_safe(arena, one->name));
		table_add(&t, status_safe(arena, one->address));
		table_add(&t, status_safe(arena, one->role));
		table_add_text(&t, one->is_voter ? "yes" : "no");
		table_add(&t, number(arena, one->term));
		table_add(&t, number(arena, one->index));
		table_add(&t, status_safe(arena, one->release));
		table_add(&t, status_safe(arena, one->error));
	}
	table_print(&t, 2, stdout);
}

static void
streams_print(struct arena *arena, const struct agent_status *s)
{
	size_t shown = 0;

	for (size_t i = 0; i < s->servers.count; i++) {
		const struct status_server *one = &s->servers.items[i];

		if (one->streams > 0)
			printf("%s%" PRIu64 " at %.*s",
			    shown++ == 0 ? "Connected proxies: " : ", ",
			    one->streams,
			    SLICE_ARGS(status_safe(arena, one->name)));
	}
	if (shown > 0)
		putchar('\n');
}

/* Returns the end of a fault's text that gets a line of its own, because the
 * text would otherwise be a chain of colons. It is empty if there is none. The
 * name of a task stays on the first line, and so does a list of causes. */
static struct slice
cause_apart(const struct status_fault *fault)
{
	enum status_fault_kind kind = status_fault_kind(fault);
	struct slice cause = fault->cause;
	const uint8_t *colon;
	size_t at;

	if (cause.size == 0 || fault->text.size <= cause.size + strlen(COLON) ||
	    !slice_ends_with(fault->text, cause))
		return (SLICE(""));
	colon = memmem(cause.data, cause.size, COLON, strlen(COLON));
	if (colon == NULL)
		return (SLICE(""));
	at = (size_t)(colon - cause.data);
	if (kind == FAULT_TASK_FAILS || kind == FAULT_TASK_FALTERS)
		return (slice_tail(cause, at + strlen(COLON)));
	return (slice_find(cause, ';', 0) < at ? SLICE("") : cause);
}

static void
fault_print(struct arena *arena, char mark, const struct status_fault *fault)
{
	struct slice head = fault->text, cause = cause_apart(fault);

	if (cause.size > 0)
		head = slice_head(head, head.size - cause.size - strlen(COLON));
	printf("%c %.*s\n", mark, SLICE_ARGS(status_safe(arena, head)));
	if (cause.size > 0)
		printf(
		    "  Details: %.*s\n", SLICE_ARGS(status_safe(arena, cause)));
	printf("  %.*s\n", SLICE_ARGS(status_safe(
			       arena, called_reword(arena, fault->advice))));
}

static void
faults_print(struct arena *arena, char mark, const struct status_fault *faults,
    size_t count)
{
	for (size_t i = 0; i < count; i++)
		fault_print(arena, mark, &faults[i]);
}

static const char *
plural(uint64_t count)
{
	return (count == 1 ? "" : "s");
}

static void
warnings_print(size_t count)
{
	if (count > 0)
		printf(", %zu warning%s", count, plural(count));
}

/* A service that is down is no fault of the cluster, but the verdict must not
 * hide it. Scripts look for the first three words. */
static void
no_fault_print(const struct agent_status *s)
{
	uint64_t down = s->services != NULL ? s->services->down : 0;

	printf("No fault found%s", down > 0 ? " in the cluster itself" : "");
	warnings_print(s->warnings.count);
	if (down > 0)
		printf(", but %" PRIu64 " service%s down", down,
		    down == 1 ? " is" : "s are");
}

static void
verdict_print(const struct agent_status *s)
{
	size_t faults = s->faults.count;

	if (faults > 0) {
		printf("%zu fault%s", faults, plural(faults));
		warnings_print(s->warnings.count);
	} else if (s->unknown.count > 0) {
		fputs("Cannot tell whether the cluster is healthy", stdout);
		warnings_print(s->warnings.count);
	} else {
		no_fault_print(s);
	}
	putchar('.');
}

static void
services_print(struct arena *arena, const struct status_services *all)
{
	printf("%" PRIu64 " service%s%s (", all->count, plural(all->count),
	    all->is_judged ? " visible to this token" : "");
	if (all->down == 0)
		fputs("none down", stdout);
	else
		printf("%" PRIu64 " down", all->down);
	for (size_t i = 0; i < all->names.count; i++)
		printf("%s%.*s", i == 0 ? ": " : ", ",
		    SLICE_ARGS(status_safe(arena, all->names.items[i])));
	if (all->down > all->names.count)
		printf(" and %" PRIu64 " more", all->down - all->names.count);
	putchar(')');
}

static void
voters_print(const struct agent_status *s)
{
	size_t voters = 0;

	for (size_t i = 0; i < s->servers.count; i++)
		voters += s->servers.items[i].is_voter;
	printf("%s %zu server%s (%zu voter%s",
	    s->members == NULL && s->services == NULL ? " and" : ",",
	    s->servers.count, plural(s->servers.count), voters, plural(voters));
	if (s->older_servers > 0)
		printf("; %" PRIu64 " on a release too old to report disk, "
		       "clock and certificate status",
		    s->older_servers);
	putchar(')');
}

static void
coverage_print(struct arena *arena, const struct agent_status *s)
{
	bool knows_leader =
	    s->leader.size > 0 || status_count(s, FAULT_NO_LEADER) > 0;

	if (s->daemons.count + s->servers.count == 0 && !knows_leader) {
		fputs(" No part of the cluster could be checked.", stdout);
		return;
	}
	printf(" Checked %s", s->daemons.count > 0
				  ? "this agent"
				  : "only whether there is a leader");
	if (s->servers.count > 0)
		voters_print(s);
	if (s->members != NULL)
		printf("%s %" PRIu64 " client%s%s",
		    s->services == NULL ? " and" : ",", s->members->clients,
		    plural(s->members->clients),
		    s->members->is_judged ? " visible to this token" : "");
	if (s->services != NULL) {
		fputs(" and ", stdout);
		services_print(arena, s->services);
	}
	fputs(
	    s->services != NULL ? "." : ". Services were not counted.", stdout);
	if (s->has_older_leader)
		fputs(" Writes were not tested, because the leader runs "
		      "Consul.",
		    stdout);
}

static void
nodes_print(uint64_t count, const char *fate)
{
	if (count > 0)
		printf(" %" PRIu64 " node%s %s.", count,
		    count == 1 ? " has" : "s have", fate);
}

/* Print the last line: the verdict, what it rests on, and how to get what it
 * lacks. A fault has its own advice, which comes first. */
static void
summary_print(struct arena *arena, const struct agent_status *s)
{
	verdict_print(s);
	coverage_print(arena, s);
	if (s->members != NULL)
		nodes_print(s->members->left, "left");
	nodes_print(s->failed_nodes, "failed");
	if (s->unknown.count > 0 && s->faults.count == 0)
		printf(" %s", status_advice(&s->unknown));
	putchar('\n');
}

static void
lookup_print(struct arena *arena, const struct status_lookup *l)
{
	uint64_t now = (uint64_t)wall_now().seconds;

	printf("The last cloud auto-join look-up (provider %.*s, for the %.*s) "
	       "ran %.*s ago and ",
	    SLICE_ARGS(status_safe(arena, l->provider)),
	    SLICE_ARGS(status_safe(arena, l->pool)),
	    SLICE_ARGS(status_age(arena, now > l->time ? now - l->time : 0)));
	if (l->error.size > 0)
		printf(
		    "failed: %.*s\n", SLICE_ARGS(status_safe(arena, l->error)));
	else
		printf("found %" PRIu64 " address%s\n", l->addresses,
		    l->addresses == 1 ? "" : "es");
}

static void
failed_print(struct arena *arena, struct slice_list names)
{
	if (names.count == 0)
		return;
	fputs("Failed nodes", stdout);
	for (size_t i = 0; i < names.count; i++)
		printf("%s%.*s", i == 0 ? ": " : ", ",
		    SLICE_ARGS(status_safe(arena, names.items[i])));
	putchar('\n');
}

void
status_print(struct arena *arena, const struct agent_status *s)
{
	if (s->node.size > 0)
		printf("%.*s, a %s of %.*s\n",
		    SLICE_ARGS(status_safe(arena, s->node)),
		    s->is_server ? "server" : "client",
		    SLICE_ARGS(status_safe(arena, s->datacenter)));
	if (s->leader.size > 0)
		printf("The leader is %.*s\n",
		    SLICE_ARGS(status_safe(arena, s->leader)));
	if (s->backup != NULL && s->backup->time > 0)
		printf("The last good backup is %.*s old\n",
		    SLICE_ARGS(status_age(arena, s->backup->age)));
	else if (s->backup != NULL)
		puts("No backup is recorded");
	for (size_t i = 0; i < s->lookups.count; i++)
		lookup_print(arena, &s->lookups.items[i]);
	streams_print(arena, s);
	failed_print(arena, s->failed_names);
	if (s->daemons.count > 0)
		daemons_print(arena, s);
	if (s->servers.count > 0)
		servers_print(arena, s);
	putchar('\n');
	faults_print(arena, '!', s->faults.items, s->faults.count);
	faults_print(arena, '*', s->warnings.items, s->warnings.count);
	for (size_t i = 0; i < s->unknown.count; i++)
		printf("? %.*s\n",
		    SLICE_ARGS(status_safe(arena, s->unknown.items[i])));
	summary_print(arena, s);
}
