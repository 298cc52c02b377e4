/*
 * Words the lines of a report for people; see audit.h. The lines themselves
 * have short values, which JSON keeps because programs compare them.
 */
#include <string.h>

#include "audit.h"

#define EDGE	   "edge "
#define CONNECTION "connection of "

struct wording {
	const char *what; /* NULL: in every line */
	const char *value, *shown;
};

static const struct wording names[] = {
	{ NULL, "threads", "threads checked" },
	{ NULL, "Unix connect", "may connect to" },
	{ NULL, "record", "sandbox rules" },
	{ NULL, "listens", "listener" },
	{ NULL, "ends", "connected" },
	{ NULL, "stream", "standard stream" },
	{ NULL, "accepted copy", "last valid config" },
	{ NULL, "parser's filter", "CSR parser seccomp" },
	{ NULL, "parser's socket", "CSR parser socket" },
	{ NULL, "passed through", "forwarded by" },
};

static const struct wording values[] = {
	{ "threads", "all of them", "every thread" },
	{ NULL, "all of them", "all can be inspected" },
	{ NULL, "hidden", "hidden from this command" },
	{ NULL, "reads names", "for host name lookups" },
	{ NULL, "reads page", "reads catalogd's memory" },
	{ NULL, "reads metrics", "to report metrics" },
	{ NULL, "reads host", "for /v1/agent/host" },
	{ NULL, "reads ui", "for the files of ui_dir" },
	{ NULL, "reads system", "for /etc and system CAs" },
	{ NULL, "its metrics", "for its own metrics" },
	{ NULL, "the generation page", "to announce data changes" },
	{ NULL, "the ledger's page", "to list recent changes" },
	{ NULL, "in memory, with -dev", "data of a -dev agent" },
	{ NULL, "runs helpers", "to its helper process" },
	{ NULL, "for its daemon", "to its parent daemon" },
	{ NULL, "runs anything", "script input or output" },
	{ NULL, "the forker's", "only the filter that it inherited" },
	{ NULL, "in force", "enabled" },
	{ NULL, "left out", "not enabled" },
	{ "read by", "the parent", "the parent process" },
	{ "environment", "the agent's", "passed on by the agent" },
	{ NULL, "no other user writes it", "not writable by other users" },
	{ "open file", "events", "for the event loop" },
	{ "open file", "for events", "kernel event descriptor" },
	{ "record", "RUN/powers", "recorded at startup" },
	{ "role", "parent or keeper", "the daemons' supervisor" },
	{ "role", "parent", "the parent process of the daemons" },
	{ "role", "keeper", "the process that keeps the daemons' ports open" },
	{ "role", "neither", "an unrelated process" },
	{ "root directory", "ours", "same as this command's" },
	{ "root directory", "another one", "that of a container" },
	{ "Unix connect", "any socket", "any Unix socket" },
	{ "Unix connect", "no rules on this kernel", "no limit (old kernel)" },
};

/* What is wrong if a fact differs from the value that is declared. */
static const struct wording problems[] = {
	{ NULL, "not declared", "this release does not declare it" },
	{ "seccomp", "filter", "the process may use every system call" },
	{ "no new privileges", "yes",
	    "the process can gain privileges by running a setuid program" },
	{ "dumpable", "no",
	    "other processes of the same user can read this process's memory" },
	{ "code in memory", "not writable",
	    "the process has memory that is both writable and executable" },
	{ "environment", "empty",
	    "the process has not cleared its environment variables" },
	{ "permitted set", "none", "the process has kept capabilities" },
	{ "effective set", "none", "the process has kept capabilities" },
	{ "inheritable set", "none", "the process can pass capabilities on" },
	{ "ambient set", "none", "the process can pass capabilities on" },
	{ "bounding set", "none",
	    "the process has not cleared its capability bounding set" },
	{ "listens", "catalogd", "catalogd does not listen on this socket" },
	{ "holds", "listening sockets",
	    "this process has access to a connection of a daemon" },
	{ "waits for input on", "none",
	    "this process can take requests that are meant for the daemon" },
	{ "has accepted from", "none",
	    "this process has taken a connection that was meant for the "
	    "daemon" },
};

static const char *
wording_find(const struct wording *table, size_t count, const char *what,
    const char *value, const char *otherwise)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(table[i].value, value) == 0 &&
		    (table[i].what == NULL || strcmp(table[i].what, what) == 0))
			return (table[i].shown);
	return (otherwise);
}

static bool
begins_with(const char *text, const char *start)
{
	return (slice_starts_with(slice_of_text(text), slice_of_text(start)));
}

const char *
audit_problem_text(const struct audit_line *line)
{
	if (line->verdict != AUDIT_DIFFERENT)
		return ("");
	if (begins_with(line->what, "limit ") &&
	    begins_with(line->declared, "at most "))
		return ("the resource limit is too high");
	if (begins_with(line->hint, "chown ") &&
	    strstr(line->hint, " && chmod ") != NULL)
		return ("the owner, group or mode is wrong");
	return (wording_find(
	    problems, COUNT_OF(problems), line->what, line->declared, ""));
}

struct audit_line
audit_line_reword(struct arena *arena, const struct audit_line *line)
{
	const char *what = line->what;
	struct audit_line shown = *line;

	shown.what = wording_find(names, COUNT_OF(names), what, what, what);
	shown.declared = wording_find(
	    values, COUNT_OF(values), what, line->declared, line->declared);
	shown.found = wording_find(
	    values, COUNT_OF(values), what, line->found, line->found);
	if (begins_with(line->declared, EDGE))
		shown.declared = audit_text(
		    arena, "connection to %s", line->declared + strlen(EDGE));
	if (begins_with(line->declared, CONNECTION))
		shown.declared = audit_text(arena, "%s to catalogd",
		    line->declared + strlen(CONNECTION));
	if ((strcmp(what, "user") == 0 || strcmp(what, "group") == 0) &&
	    begins_with(line->found, "real "))
		shown.found = audit_text(arena,
		    "the process has several %s IDs (%s)", what, line->found);
	if (begins_with(line->hint, "nsenter "))
		shown.hint = audit_text(arena,
		    "to audit the agent inside its container, run: %s",
		    line->hint);
	if (*line->hint == '\0')
		shown.hint = audit_problem_text(line);
	return (shown);
}
