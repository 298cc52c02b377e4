/*
 * Compares a process with its declaration: its users, and the privileges that
 * each of its threads has given up; see audit.h. Pure: reads no file or
 * process.
 */
#include <linux/capability.h>
#include <stdio.h>
#include <string.h>

#include "audit.h"

#define CAPABILITY_COUNT 64

/* From capability.h. Newer capabilities are printed as numbers. */
static const char *const capability_names[] = { "chown", "dac_override",
	"dac_read_search", "fowner", "fsetid", "kill", "setgid", "setuid",
	"setpcap", "linux_immutable", "net_bind_service", "net_broadcast",
	"net_admin", "net_raw", "ipc_lock", "ipc_owner", "sys_module",
	"sys_rawio", "sys_chroot", "sys_ptrace", "sys_pacct", "sys_admin",
	"sys_boot", "sys_nice", "sys_resource", "sys_time", "sys_tty_config",
	"mknod", "lease", "audit_write", "audit_control", "setfcap",
	"mac_override", "mac_admin", "syslog", "wake_alarm", "block_suspend",
	"audit_read", "perfmon", "bpf", "checkpoint_restore" };

#define CAPABILITY_NAMES (COUNT_OF(capability_names))

static const char *
names_text(struct arena *arena, uint64_t set)
{
	const char *text = "";

	for (size_t i = 0; i < CAPABILITY_COUNT; i++) {
		const char *comma = *text != '\0' ? "," : "";

		if ((set & (1ULL << i)) == 0)
			continue;
		text = i < CAPABILITY_NAMES
			   ? audit_text(arena, "%s%s%s", text, comma,
				 capability_names[i])
			   : audit_text(arena, "%s%s%zu", text, comma, i);
	}
	return (text);
}

const char *
audit_set_text(struct arena *arena, uint64_t set)
{
	uint64_t all = (1ULL << CAPABILITY_NAMES) - 1;

	if (set == 0)
		return ("none");
	if ((set & all) == all)
		return ("all");
	if (__builtin_popcountll(set & all) > (int)CAPABILITY_NAMES / 2)
		return (audit_text(
		    arena, "all but %s", names_text(arena, all & ~set)));
	return (names_text(arena, set));
}

uint64_t
audit_set_of(const struct audit_process *p, enum audit_set set)
{
	uint64_t any = 0;

	for (size_t i = 0; i < p->thread_count; i++)
		any |= p->threads[i].capabilities[set];
	return (any);
}

/* Returns the four ids as text, or one number if all are the same, as they
 * should be. */
static const char *
ids_text(struct arena *arena, const uint32_t ids[4])
{
	if (ids[0] == ids[1] && ids[1] == ids[2] && ids[2] == ids[3])
		return (audit_text(arena, "%u", ids[0]));
	return (
	    audit_text(arena, "real %u, effective %u, saved %u, file system %u",
		ids[0], ids[1], ids[2], ids[3]));
}

static const char *const seccomp_texts[] = { "none", "strict", "filter" };

/* --- Facts of a thread. --- */

typedef const char *fact_fn(struct arena *, const struct audit_thread *);

#define SET_FACT(name, set)                                                \
	static const char *name(                                           \
	    struct arena *arena, const struct audit_thread *thread)        \
	{                                                                  \
		return (audit_set_text(arena, thread->capabilities[set])); \
	}

SET_FACT(inheritable_text, AUDIT_INHERITABLE)
SET_FACT(permitted_text, AUDIT_PERMITTED)
SET_FACT(effective_text, AUDIT_EFFECTIVE)
SET_FACT(bounding_text, AUDIT_BOUNDING)
SET_FACT(ambient_text, AUDIT_AMBIENT)

static const char *
user_text(struct arena *arena, const struct audit_thread *thread)
{
	return (ids_text(arena, thread->uids));
}

static const char *
group_text(struct arena *arena, const struct audit_thread *thread)
{
	return (ids_text(arena, thread->gids));
}

static const char *
groups_text(struct arena *, const struct audit_thread *thread)
{
	return (thread->groups);
}

static const char *
privileges_text(struct arena *, const struct audit_thread *thread)
{
	return (thread->no_new_privs == 1 ? "yes" : "no");
}

static const char *
seccomp_text(struct arena *arena, const struct audit_thread *thread)
{
	if (thread->seccomp < 0 || thread->seccomp > 2)
		return (audit_text(arena, "mode %d", thread->seccomp));
	return (seccomp_texts[thread->seccomp]);
}

/* Returns the text of the fact. Threads with a different value are listed after
 * it. */
static const char *
threads_text(struct arena *arena, const struct audit_process *p, fact_fn *fact)
{
	const char *first = fact(arena, &p->threads[0]), *other = "";
	const char *text;

	for (size_t i = 1; i < p->thread_count; i++) {
		text = fact(arena, &p->threads[i]);
		if (strcmp(text, first) != 0)
			other = audit_text(arena, "%s; %s on thread %d", other,
			    text, (int)p->threads[i].id);
	}
	return (
	    *other != '\0' ? audit_text(arena, "%s%s", first, other) : first);
}

/* `shown` is printed instead of `declared`; it also explains the value. */
static void
fact_compare_shown(struct audit_report *r, const struct audit_process *p,
    const char *what, fact_fn *fact, const char *declared, const char *shown,
    const char *hint)
{
	const char *found = threads_text(r->arena, p, fact);

	if (strcmp(found, declared) == 0)
		audit_add(r, AUDIT_SAME, what, shown, found, "");
	else
		audit_add(r, AUDIT_DIFFERENT, what, shown, found, hint);
}

static void
fact_compare(struct audit_report *r, const struct audit_process *p,
    const char *what, fact_fn *fact, const char *declared, const char *hint)
{
	fact_compare_shown(r, p, what, fact, declared, declared, hint);
}

/* Compare a user or group id, and show it with its name in the tables. */
static void
id_compare(struct audit_report *r, const struct audit_process *p,
    const char *what, fact_fn *fact, uint32_t id, const char *name,
    const char *hint)
{
	const char *declared = audit_text(r->arena, "%u", id);

	fact_compare_shown(r, p, what, fact, declared,
	    *name != '\0' ? audit_text(r->arena, "%u (%s)", id, name)
			  : declared,
	    hint);
}

/* A process that needs no filter may have one all the same, from the program
 * that started it. */
static void
seccomp_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	if (d->is_confined && audit_is_seccomp_refused(p))
		audit_add_self_reported(r, AUDIT_NOTE, "seccomp", "filter",
		    "only an inherited filter",
		    "the inherited seccomp filter prevents the process from "
		    "installing its own filter; the other protections still "
		    "apply");
	else if (d->is_confined && d->record.seccomp_missing != NULL)
		audit_add(r, AUDIT_NOTE, "seccomp", "filter",
		    threads_text(r->arena, p, seccomp_text),
		    "the kernel does not support seccomp filters; the other "
		    "protections still apply");
	else if (d->is_confined)
		fact_compare(r, p, "seccomp", seccomp_text, "filter", "");
	else
		audit_add(r, AUDIT_SAME, "seccomp", "none needed",
		    threads_text(r->arena, p, seccomp_text), "");
}

bool
audit_privileges_are_hidden(
    struct audit_report *r, const struct audit_process *p)
{
	if (p->threads[0].no_new_privs >= 0)
		return (false);
	audit_add(r, AUDIT_UNSEEN, "no new privileges", "yes", "unknown",
	    "the kernel does not report this setting");
	return (true);
}

/* Where the kernel hides the flag, its own line says so. */
static bool
all_without_new_privileges(const struct audit_process *p)
{
	for (size_t i = 0; i < p->thread_count; i++)
		if (p->threads[i].no_new_privs == 0)
			return (false);
	return (true);
}

/* Emptying the bounding set takes CAP_SETPCAP, which daemons surely have if
 * their launcher has it. In other cases a non-empty set is only noted,
 * because no_new_privs makes it harmless. The runner keeps the set for scripts,
 * and the prober inherits it. */
static void
bounding_compare(struct audit_report *r, const struct audit_process *p)
{
	const char *found = threads_text(r->arena, p, bounding_text);
	bool is_kept = p->subject == DAEMON_COUNT + HELPER_runner ||
		       p->subject == DAEMON_COUNT + HELPER_prober;

	if (is_kept && all_without_new_privileges(p))
		audit_add(r, AUDIT_SAME, "bounding set", "as when it started",
		    found, "");
	else if (strcmp(found, "none") == 0)
		audit_add(r, AUDIT_SAME, "bounding set", "none", found, "");
	else if (!p->could_bound && all_without_new_privileges(p))
		audit_add(r, AUDIT_NOTE, "bounding set", "none", found,
		    "the process inherited this capability bounding set, and "
		    "is not permitted to reduce it; this is harmless, because "
		    "the process cannot gain new privileges");
	else
		audit_add(
		    r, AUDIT_DIFFERENT, "bounding set", "none", found, "");
}

static void
users_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	const char *name = d->is_shared ? "" : d->row->user;
	const char *hint =
	    d->is_shared ? ""
	    : d->has_page_group || d->subject == AUDIT_FINDER
		? "start the daemon as root, or as the declared user"
		: "healthd is not permitted to change users: start it as root, "
		  "or with CAP_SETUID and CAP_SETGID";

	id_compare(r, p, "user", user_text, d->uid,
	    d->has_volume_user ? "" : name, hint);
	id_compare(r, p, "group", group_text, d->gid, name, hint);
	if (d->is_shared)
		audit_add(r, AUDIT_SAME, "groups", "the groups of its user",
		    threads_text(r->arena, p, groups_text), "");
	else if (d->has_page_group)
		id_compare(r, p, "groups", groups_text, d->page_gid,
		    "_proconsul", hint);
	else if (d->script_groups != NULL)
		fact_compare(r, p, "groups", groups_text, d->script_groups,
		    "to apply a change of the user's groups, restart healthd "
		    "with the privilege to change users");
	else
		fact_compare(r, p, "groups", groups_text, "none", hint);
}

static void
script_user_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	const char *hint = "to apply script_user, restart healthd with the "
			   "privilege to change users";

	id_compare(r, p, "user", user_text, d->uid, d->script_user, hint);
	id_compare(r, p, "group", group_text, d->gid, "", hint);
	if (d->lacks_config)
		audit_add(r, AUDIT_UNSEEN, "groups",
		    "the groups of script_user",
		    threads_text(r->arena, p, groups_text), "");
	else
		fact_compare(
		    r, p, "groups", groups_text, d->script_groups, hint);
}

static void
capabilities_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	if (d->script_user != NULL && d->uid == 0) {
		audit_add(r, AUDIT_NOTE, "permitted set",
		    "as when healthd started",
		    threads_text(r->arena, p, permitted_text),
		    "script_user is root");
		return;
	}
	fact_compare(r, p, "inheritable set", inheritable_text, "none", "");
	fact_compare(r, p, "permitted set", permitted_text, "none", "");
	fact_compare(r, p, "effective set", effective_text, "none", "");
	bounding_compare(r, p);
	fact_compare(r, p, "ambient set", ambient_text, "none", "");
}

/* --- Facts of the process. --- */

static void
yes_compare(struct audit_report *r, const char *what, bool is_yes,
    const char *good, const char *bad, const char *hint)
{
	audit_add(r, is_yes ? AUDIT_SAME : AUDIT_DIFFERENT, what, good,
	    is_yes ? good : bad, is_yes ? "" : hint);
}

/* audit_compare_record() notes such a defence, with the cause. */
static bool
is_left_out(const struct audit_process *p, const char *defence)
{
	return (p->record_err == ERR_OK &&
		powers_without_cause(&p->record, defence) != NULL);
}

/* Check that the process is not dumpable: then its files in /proc belong to
 * root. The test says nothing about a process that runs as root. */
static void
dumpable_compare(struct audit_report *r, const struct audit_process *p)
{
	if (p->threads[0].uids[1] == 0)
		audit_add(r, AUDIT_NOTE, "dumpable", "no", "unknown",
		    "this setting cannot be checked, because the process runs "
		    "as root");
	else
		yes_compare(r, "dumpable", p->proc_uid != p->threads[0].uids[1],
		    "no", "yes", "");
}

const char *
audit_program_name(size_t subject)
{
	if (subject == DAEMON_COUNT + HELPER_prober)
		return ("healthd-prober");
	if (subject == AUDIT_FINDER)
		return (FINDER_NAME);
	return (daemon_name(audit_row(subject)->daemon));
}

static bool
is_called(const char *path, const char *name)
{
	const char *slash = strrchr(path, '/');

	return (slash != NULL && strcmp(slash + 1, name) == 0);
}

static bool
serves_other_daemon(
    const struct audit_local_agent *local_agent, const struct audit_process *p)
{
	for (size_t i = 0; i < local_agent->count; i++) {
		const struct audit_process *other = &local_agent->processes[i];

		if (other->subject < DAEMON_COUNT &&
		    other->subject != audit_row(p->subject)->daemon &&
		    strcmp(other->program, p->program) == 0)
			return (true);
	}
	return (false);
}

/* The single file may have any name but that of a daemon, and during an upgrade
 * the processes run two such files. */
void
audit_single_file_mark(struct audit_local_agent *local_agent, const char *own)
{
	for (size_t i = 0; i < local_agent->count; i++) {
		struct audit_process *p = &local_agent->processes[i];

		p->program_is_single =
		    audit_subject_of(p->program) == SIZE_MAX &&
		    (is_called(p->program, "consul") ||
			is_called(p->program, "proconsul") ||
			strcmp(p->program, own) == 0 ||
			serves_other_daemon(local_agent, p));
	}
}

static void
program_compare(struct audit_report *r, const struct audit_process *p)
{
	if (!p->is_open)
		return; /* audit_programs_of_process() says so */
	if (!p->program_is_single &&
	    !is_called(p->program, audit_program_name(p->subject)))
		audit_add(r, AUDIT_DIFFERENT, "program",
		    audit_program_name(p->subject), p->program,
		    "the process uses this name, but runs a different program");
	if (p->program_was_replaced)
		audit_add(r, AUDIT_NOTE, "program", "the program file on disk",
		    audit_text(r->arena, "%s (deleted)", p->program),
		    "the program file was replaced after the process started: "
		    "restart the process to run the new version");
	if (p->replaced_code != NULL && *p->replaced_code != '\0')
		audit_add(r, AUDIT_NOTE, "libraries", "those on disk",
		    p->replaced_code,
		    "these libraries were replaced after the process started: "
		    "restart the process to load the new versions");
	if (p->writable_code == NULL) {
		audit_add(r, AUDIT_UNSEEN, "code in memory", "not writable",
		    "could not be read completely", "");
		return;
	}
	yes_compare(r, "code in memory", *p->writable_code == '\0',
	    "not writable",
	    audit_text(r->arena, "writable: %s", p->writable_code), "");
}

/* Daemons empty their environment once they have read it. healthd's helpers
 * get the agent's: scripts need it, and so do probes through a proxy. */
static void
environment_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	const char *found = p->environment == NULL
				? "could not be read completely"
			    : *p->environment != '\0' ? p->environment
						      : "empty";

	if (p->environment == NULL)
		audit_add(r, AUDIT_UNSEEN, "environment", "empty", found, "");
	else if (!p->is_open)
		audit_add(
		    r, AUDIT_UNSEEN, "environment", "empty", "hidden", "");
	else if (d->subject >= DAEMON_COUNT && d->row->daemon == DAEMON_healthd)
		audit_add(
		    r, AUDIT_SAME, "environment", "the agent's", found, "");
	else
		yes_compare(r, "environment", *p->environment == '\0', "empty",
		    found, "");
}

/* --- Limits. --- */

static const char *
limit_text(struct arena *arena, uint64_t soft, uint64_t hard)
{
	uint64_t values[2] = { soft, hard };
	const char *texts[2];

	for (int i = 0; i < 2; i++)
		texts[i] = values[i] == POWERS_UNLIMITED
			       ? "unlimited"
			       : audit_text(arena, "%llu",
				     (unsigned long long)values[i]);
	return (soft == hard
		    ? texts[0]
		    : audit_text(arena, "%s, at most %s", texts[0], texts[1]));
}

static const struct audit_limit *
limit_find(const struct audit_process *p, const char *name)
{
	for (size_t i = 0; i < p->limit_count; i++)
		if (strcmp(p->limits[i].name, name) == 0)
			return (&p->limits[i]);
	return (NULL);
}

/* Whether the log is a file. A limit on the size of files would stop it. */
static bool
logs_to_file(const struct audit_process *p)
{
	for (size_t i = 0; i < p->handle_count; i++)
		if ((p->handles[i].number == 1 || p->handles[i].number == 2) &&
		    p->handles[i].target[0] == '/' && p->handles[i].writes)
			return (true);
	return (false);
}

/* Declared limits are upper bounds: the daemon may have been started with lower
 * ones. */
static void
limits_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	for (size_t i = 0; i < d->record.limit_count; i++) {
		const struct powers_limit *most = &d->record.limits[i];
		const struct audit_limit *limit = limit_find(p, most->name);
		const char *what = audit_text(r->arena, "limit %s", most->name);
		const char *declared = audit_text(r->arena, "at most %s",
		    limit_text(r->arena, most->soft, most->hard));
		const char *found =
		    limit == NULL
			? "unknown"
			: limit_text(r->arena, limit->soft, limit->hard);

		if (limit != NULL && limit->soft <= most->soft &&
		    limit->hard <= most->hard)
			audit_add(r, AUDIT_SAME, what, declared, found, "");
		else if (is_left_out(p, what))
			continue;
		else if (strcmp(most->name, "fsize") == 0 && !p->is_open)
			audit_add(r, AUDIT_UNSEEN, what, declared, found,
			    "this file size limit is correct only for a "
			    "process that logs to a file, and the audit could "
			    "not check where the process logs");
		else if (strcmp(most->name, "fsize") == 0 && logs_to_file(p))
			audit_add(r, AUDIT_NOTE, what, declared, found,
			    "the usual file size limit does not apply, because "
			    "the process logs to a file and the limit would "
			    "stop the log from growing");
		else
			audit_add(
			    r, AUDIT_DIFFERENT, what, declared, found, "");
	}
}

void
audit_compare_process(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	if (d->script_user != NULL)
		script_user_compare(r, p, d);
	else
		users_compare(r, p, d);
	capabilities_compare(r, p, d);
	if (!audit_privileges_are_hidden(r, p))
		fact_compare(
		    r, p, "no new privileges", privileges_text, "yes", "");
	seccomp_compare(r, p, d);
	if (p->threads_why != NULL)
		audit_add(r, AUDIT_UNSEEN, "threads", "all of them",
		    p->threads_why, "");
	else
		audit_add(r, AUDIT_SAME, "threads", "all of them",
		    audit_text(r->arena, "%zu", p->thread_count), "");
	if (!is_left_out(p, POWERS_WITHOUT_TRACING))
		dumpable_compare(r, p);
	program_compare(r, p);
	environment_compare(r, p, d);
	limits_compare(r, p, d);
}
