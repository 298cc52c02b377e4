/*
 * Compares the rules of Landlock and the calls of seccomp, which the kernel
 * does not show. A daemon recorded them when it gave up its privileges; the
 * record is compared with the one that it would write now, by the tables and
 * the configuration; see audit.h. Pure: reads no file or process.
 */
#include <linux/seccomp.h>
#include <stdio.h>
#include <string.h>

#include "audit.h"
#include "common/daemon/run_prefix.h"

#define CHANGED                                                          \
	"the configuration or the program has changed since the daemon " \
	"started: restart the daemon"

/* --- Landlock. --- */

bool
audit_has_file_rules(const struct powers_record *record)
{
	return (record->landlock_abi > 0 &&
		powers_without_cause(record, POWERS_WITHOUT_FILES) == NULL);
}

static const struct audit_path *
path_find(const struct audit_declared *d, const struct powers_path *p)
{
	for (size_t i = 0; i < d->path_count; i++)
		if (d->paths[i].is_rule && d->paths[i].access == p->access &&
		    strcmp(d->paths[i].path, p->path) == 0)
			return (&d->paths[i]);
	return (NULL);
}

static bool
record_has(const struct powers_record *record, const struct audit_path *path)
{
	for (size_t i = 0; i < record->path_count; i++)
		if (record->paths[i].access == path->access &&
		    strcmp(record->paths[i].path, path->path) == 0)
			return (true);
	return (false);
}

static const char *
rule_text(struct arena *arena, unsigned access, const char *path)
{
	return (audit_text(arena, "%s %s", powers_access_text(access), path));
}

static void
rules_compare(struct audit_report *r, const struct powers_record *record,
    const struct audit_declared *d)
{
	const struct audit_path *path;
	const char *text;

	for (size_t i = 0; i < record->path_count; i++) {
		text = rule_text(
		    r->arena, record->paths[i].access, record->paths[i].path);
		path = path_find(d, &record->paths[i]);
		if (path != NULL)
			audit_add_self_reported(
			    r, AUDIT_SAME, "landlock", path->why, text, "");
		else
			audit_add_self_reported(r, AUDIT_DIFFERENT, "landlock",
			    "not declared", text, CHANGED);
	}
	for (size_t i = 0; i < d->path_count; i++) {
		path = &d->paths[i];
		if (!path->is_rule || record_has(record, path))
			continue;
		text = rule_text(r->arena, path->access, path->path);
		audit_add_self_reported(r, AUDIT_NOTE, "landlock",
		    audit_text(r->arena, "%s: %s", path->why, text),
		    "not allowed",
		    "this path did not exist or was not configured when the "
		    "daemon started: restart the daemon to give it access");
	}
}

static const char *
ports_text(struct arena *arena, const uint32_t *ports, size_t count)
{
	const char *text = "";

	for (size_t i = 0; i < count; i++) {
		const char *comma = i > 0 ? ", " : "";

		if (ports[i] == POWERS_PORT_ANY)
			text = audit_text(arena, "%s%sany port", text, comma);
		else if (ports[i] == 0)
			text =
			    audit_text(arena, "%s%sany free port", text, comma);
		else
			text = audit_text(
			    arena, "%s%sport %u", text, comma, ports[i]);
	}
	return (count == 0 ? "no port" : text);
}

static void
ports_compare(struct audit_report *r, const char *what, const char *declared,
    const char *found)
{
	bool is_same = strcmp(declared, found) == 0;

	audit_add_self_reported(r, is_same ? AUDIT_SAME : AUDIT_DIFFERENT, what,
	    declared, found, is_same ? "" : CHANGED);
}

/* The daemon must use the kernel's version of Landlock. What the kernel lacks
 * is noted once for the agent. */
static void
abi_compare(struct audit_report *r, const struct powers_record *record,
    const struct audit_declared *d)
{
	struct arena *arena = r->arena;
	const char *declared =
	    audit_text(arena, "ABI %u", d->record.landlock_abi);
	const char *found = audit_text(arena, "ABI %u", record->landlock_abi);

	audit_add_self_reported(r,
	    strcmp(declared, found) == 0 ? AUDIT_SAME : AUDIT_DIFFERENT,
	    "landlock", declared, found, "");
	if (record->landlock_abi < 4)
		return;
	ports_compare(r, "TCP bind",
	    ports_text(arena, d->record.binds, d->record.bind_count),
	    ports_text(arena, record->binds, record->bind_count));
	ports_compare(r, "TCP connect",
	    ports_text(arena, d->record.connects, d->record.connect_count),
	    ports_text(arena, record->connects, record->connect_count));
}

/* Returns the reason for which a process may reach the Unix sockets below a
 * path, or NULL. */
static const char *
unix_reason(struct arena *arena, const struct powers_record *record,
    const struct audit_declared *d, const char *path)
{
	struct slice name = slice_of_text(strrchr(d->run_dir, '/') + 1);

	if (strcmp(path, POWERS_UNIX_ANY) == 0) {
		if (record->landlock_abi < POWERS_UNIX_ABI)
			return ("no rules on this kernel");
		return ((d->row->reads & (READ_NAMES | READ_SYSTEM)) != 0
			    ? "reads names"
			    : NULL);
	}
	if (strcmp(path, d->run_dir) == 0)
		return ("the run directory");
	if (slice_starts_with(name, SLICE(RUN_PREFIX)) &&
	    strcmp(path, audit_folder_of(arena, d->run_dir)) == 0)
		return ("run directory's parent");
	return (NULL);
}

static void
unix_compare(struct audit_report *r, const struct powers_record *record,
    const struct audit_declared *d)
{
	const char *what = "Unix connect";

	for (size_t i = 0; i < record->unix_count; i++) {
		const char *path = record->unix_paths[i];
		const char *reason = unix_reason(r->arena, record, d, path);
		const char *found =
		    *path == '/'
			? audit_text(r->arena, "any socket below %s", path)
			: "any socket";

		if (reason != NULL)
			audit_add_self_reported(
			    r, AUDIT_SAME, what, reason, found, "");
		else
			audit_add_self_reported(r, AUDIT_DIFFERENT, what,
			    "not declared", found, CHANGED);
	}
	if (record->notify_path != NULL)
		audit_add_self_reported(r, AUDIT_SAME, what,
		    "its service manager", record->notify_path, "");
}

/* --- seccomp. --- */

bool
audit_is_seccomp_refused(const struct audit_process *p)
{
	return (p->record_err == ERR_OK && p->record.seccomp_missing != NULL &&
		p->threads[0].seccomp == SECCOMP_MODE_FILTER);
}

static bool
has_call(const struct powers_record *record, const struct powers_call *call)
{
	for (size_t i = 0; i < record->call_count; i++)
		if (strcmp(record->calls[i].name, call->name) == 0 &&
		    strcmp(record->calls[i].condition, call->condition) == 0)
			return (true);
	return (false);
}

/* Returns the calls that `one` has and `other` lacks, like " +ptrace". */
static const char *
calls_beyond(struct arena *arena, const struct powers_record *one,
    const struct powers_record *other, const char *sign)
{
	const char *text = "";

	for (size_t i = 0; i < one->call_count; i++)
		if (!has_call(other, &one->calls[i]))
			text = audit_text(arena, "%s %s%s%s%s", text, sign,
			    one->calls[i].name,
			    *one->calls[i].condition != '\0' ? ":" : "",
			    one->calls[i].condition);
	return (text);
}

/* A call has a line for each of its conditions, and the lines are sorted. */
static size_t
names_count(const struct powers_record *record)
{
	size_t count = 0;

	for (size_t i = 0; i < record->call_count; i++)
		count += i == 0 || strcmp(record->calls[i].name,
				       record->calls[i - 1].name) != 0;
	return (count);
}

/* If the program was replaced since its start, a different list of calls is not
 * reported: another line already asks for a restart. */
static void
calls_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	const struct powers_record *record = &p->record;
	const char *more = calls_beyond(r->arena, record, &d->record, "+");
	const char *less = calls_beyond(r->arena, &d->record, record, "-");
	const char *declared =
	    audit_text(r->arena, "%zu calls", names_count(&d->record));
	const char *found =
	    audit_text(r->arena, "%zu calls%s%s%s", names_count(record),
		*more != '\0' || *less != '\0' ? ":" : "", more, less);

	if (*more == '\0' && *less == '\0')
		audit_add_self_reported(
		    r, AUDIT_SAME, "seccomp allows", declared, found, "");
	else if (p->program_was_replaced)
		audit_add_self_reported(r, AUDIT_NOTE, "seccomp allows",
		    declared, found,
		    "the process still runs the previous version of the "
		    "program, so it still has that version's seccomp filter");
	else
		audit_add_self_reported(r, AUDIT_DIFFERENT, "seccomp allows",
		    declared, found, CHANGED);
	if (record->seccomp_missing != NULL)
		audit_add_self_reported(r, AUDIT_NOTE, "seccomp", "filter",
		    audit_text(
			r->arena, "missing: %s", record->seccomp_missing),
		    "");
}

/* --- The record. --- */

static const char *
limit_text(struct arena *arena, uint64_t soft, uint64_t hard)
{
	if (soft == POWERS_UNLIMITED || hard == POWERS_UNLIMITED)
		return ("unlimited");
	return (audit_text(arena, "%llu to %llu", (unsigned long long)soft,
	    (unsigned long long)hard));
}

/* Compare the limits that the daemon has set with those that it has now. */
static void
record_limits_compare(struct audit_report *r,
    const struct powers_record *record, const struct audit_process *p)
{
	for (size_t i = 0; i < record->limit_count; i++) {
		const struct powers_limit *limit = &record->limits[i];

		for (size_t k = 0; k < p->limit_count; k++) {
			const struct audit_limit *now = &p->limits[k];

			if (strcmp(now->name, limit->name) != 0 ||
			    (now->soft == limit->soft &&
				now->hard == limit->hard))
				continue;
			audit_add(r, AUDIT_DIFFERENT,
			    audit_text(r->arena, "limit %s", limit->name),
			    audit_text(r->arena, "%s, as set at startup",
				limit_text(r->arena, limit->soft, limit->hard)),
			    limit_text(r->arena, now->soft, now->hard),
			    "the limit was changed after the process started");
		}
	}
}

void
audit_compare_record(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	const struct powers_record *record = &p->record;

	if (p->record_err == ERR_IO) {
		audit_add(
		    r, AUDIT_UNSEEN, "record", "RUN/powers", p->record_why, "");
		return;
	}
	if (p->record_err != ERR_OK) {
		audit_add(r, AUDIT_DIFFERENT, "record", "RUN/powers",
		    p->record_why,
		    "the audit found no usable record of the daemon's sandbox "
		    "rules: restart the daemon, so that it writes a new "
		    "record");
		return;
	}
	if (record->uid != p->threads[0].uids[1]) {
		audit_add_self_reported(r, AUDIT_DIFFERENT, "record",
		    audit_text(r->arena, "of user %u", p->threads[0].uids[1]),
		    audit_text(r->arena, "of user %u", record->uid),
		    "the file that lists the daemon's sandbox rules belongs to "
		    "another process");
		return;
	}
	for (size_t i = 0; i < record->without_count; i++)
		audit_add_self_reported(r, AUDIT_NOTE,
		    record->withouts[i].defence, "in force", "left out",
		    record->withouts[i].cause);
	if (!d->is_confined) {
		audit_add_self_reported(r, AUDIT_SAME, "landlock", "none",
		    record->path_count == 0 ? "none" : "some", "");
		return;
	}
	if (!d->has_record) {
		audit_add(r, AUDIT_UNSEEN, "record",
		    "depends on the configuration",
		    "the configuration cannot be read", "");
		return;
	}
	if (powers_without_cause(record, POWERS_WITHOUT_LANDLOCK) == NULL)
		abi_compare(r, record, d);
	if (audit_has_file_rules(record))
		rules_compare(r, record, d);
	unix_compare(r, record, d);
	if (!audit_is_seccomp_refused(p))
		calls_compare(r, p, d);
	/* gossipd writes the finder's record, but is not its parent. */
	if (d->subject != AUDIT_FINDER)
		record_limits_compare(r, record, p);
}
