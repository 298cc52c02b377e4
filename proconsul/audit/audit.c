/*
 * `audit`: compares the processes, folders and sockets of each agent that runs
 * here with what wiring.h and the configuration allow it. Consul has no such
 * command.
 */
#include <time.h>
#include <unistd.h>

#include "audit.h"
#include "common/base/advice.h"
#include "common/base/called.h"
#include "common/config/cloud_line.h"
#include "common/daemon/drain.h"
#include "proconsul/lib/command.h"

#define LOOKS_STEADY  5	  /* in a row, until a difference is believed */
#define PAUSE_STEP_MS 100 /* pauses between looks grow by this */
#define PAUSE_MAX_MS  700
#define START_MAX     SECONDS(2) /* after the drain of a restart */
#define EXIT_UNKNOWN  2
#define PROBERS_MAX   2 /* the second repeats checks after a crash */
#define FINDERS_MAX   (2 * CLOUD_LINES_MAX) /* one a line, for LAN and WAN */

/* clang-format off */
#define AUDIT_OPTIONS(F)                                                       \
	F(TEXT, format, "format", "string", "pretty",                          \
	    "Output format: pretty or json.", .initial = "\"pretty\"")       \
	F(TEXT, run_dir, "run-dir", "directory", "",                           \
	    "Audit only the agent that uses this run directory. By default, every agent on this machine is audited.")                                                 \
	F(BOOL, is_summary, "summary", "", false,                              \
	    "Print only a summary: one row for each process, then the differences from the declared privileges. This is the default on a terminal.")                         \
	F(BOOL, is_long, "long", "", false,                                    \
	    "Print the summary, then the result of every check. This is the default if the output is not a terminal.")                                                       \
	F(BOOL, is_quiet, "quiet", "", false,                                  \
	    "Print only differences from the declared privileges, notes, and checks that could not be done.")                                   \
	F(BOOL, is_declared, "declared", "", false,                            \
	    "Print the declared privileges instead of checking them: processes, secrets, the messages allowed between daemons, and system calls. No agent has to be running.")
OPTIONS(audit_options, AUDIT_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

/* --- One agent. --- */

static size_t
process_count(const struct audit_local_agent *local_agent, size_t subject)
{
	size_t count = 0;

	for (size_t i = 0; i < local_agent->count; i++)
		count += local_agent->processes[i].subject == subject;
	return (count);
}

/* All daemons must have the same flags: what is declared comes from the
 * configuration of the first one. */
static void
arguments_compare(struct audit_report *r,
    const struct audit_local_agent *local_agent, const struct audit_process *p)
{
	const char *first = local_agent->processes[0].arguments;

	if (p->subject >= DAEMON_COUNT)
		return;
	if (p->arguments == NULL || first == NULL)
		audit_add(r, AUDIT_UNSEEN, "arguments", "same for all daemons",
		    "could not be read completely", "");
	else if (strcmp(p->arguments, first) == 0)
		audit_add(r, AUDIT_SAME, "arguments", "same for all daemons",
		    "same for all daemons", "");
	else if (p == local_agent->token_reader)
		audit_add(r, AUDIT_NOTE, "arguments", "same for all daemons",
		    p->arguments,
		    "this daemon was given one additional configuration file, "
		    "for example for acl.tokens");
	else
		audit_add(r, AUDIT_DIFFERENT, "arguments",
		    audit_text(r->arena, "those of %s",
			audit_row(local_agent->processes[0].subject)->name),
		    *p->arguments != '\0' ? p->arguments : "none",
		    "start all daemons with the same arguments");
}

/* A finder confines itself only after it has read its credentials. Withdraw the
 * findings about one that starts or ends, and look again. */
static void
finder_excuse(struct audit_report *r, const struct audit_process *p)
{
	struct audit_block *block = &r->blocks[r->count - 1];

	if (audit_block_count(block, AUDIT_DIFFERENT) == 0 ||
	    (!p->is_young && audit_is_running(p->pid)))
		return;
	r->is_changing = true;
	block->count = 0;
	block->brief.user = NULL;
	audit_add(r, AUDIT_NOTE, "processes", "confined",
	    "the process is starting or exiting", "");
}

static void
process_compare(struct audit_report *r,
    const struct audit_local_agent *local_agent, const struct audit_process *p)
{
	const struct audit_declared *d = &local_agent->declared[p->subject];
	size_t count = process_count(local_agent, p->subject);

	audit_block_add(r, d->kind, d->row->name, p->pid)->brief =
	    audit_brief_of(local_agent, p);
	/* Facts of a process that ends while we look are incomplete. */
	r->is_changing = r->is_changing || !audit_is_running(p->pid);
	if (count == 1)
		audit_add(r, AUDIT_SAME, "processes", "one", "one", "");
	else if (count == PROBERS_MAX &&
		 p->subject == DAEMON_COUNT + HELPER_prober)
		audit_add(r, AUDIT_SAME, "processes", "one or two", "two", "");
	else if (count <= FINDERS_MAX && p->subject == AUDIT_FINDER)
		audit_add(r, AUDIT_SAME, "processes",
		    "one per cloud auto-join entry", "several", "");
	else
		audit_add(r, AUDIT_DIFFERENT, "processes", "one",
		    audit_text(r->arena, "%zu with this name", count),
		    "the agent starts only one process with this name, so the "
		    "others belong to another program");
	arguments_compare(r, local_agent, p);
	audit_compare_process(r, p, d);
	audit_programs_of_process(r, local_agent, p);
	audit_compare_record(r, p, d);
	audit_compare_handles(r, p, d);
	if (p->subject == AUDIT_FINDER)
		finder_excuse(r, p);
}

static bool
has_ca(const struct audit_local_agent *local_agent)
{
	return (
	    local_agent->config != NULL && config_has_ca(local_agent->config));
}

/* Report a process that is missing. The prober and the finder may be, since
 * they run only while they have work. */
static void
missing_report(struct audit_report *r,
    const struct audit_local_agent *local_agent, size_t subject)
{
	const struct audit_declared *d = &local_agent->declared[subject];
	struct audit_block *block =
	    audit_block_add(r, d->kind, d->row->name, 0);

	if (subject == DAEMON_COUNT + HELPER_prober ||
	    subject == AUDIT_FINDER) {
		audit_add(r, AUDIT_SAME, "processes",
		    "one process, started on demand", "none", "");
		audit_programs_of_idle(r, local_agent, subject);
	} else if (subject >= DAEMON_COUNT &&
		   d->row->daemon == DAEMON_catalogd && !has_ca(local_agent)) {
		audit_add(r, AUDIT_SAME, "processes",
		    "one process, if there is a CA", "none", "");
	} else {
		block->brief = (struct audit_brief){ "-", "-", "-", "-", "-",
			NULL, false };
		r->is_changing = true;
		audit_add(r, AUDIT_DIFFERENT, "processes", "one", "missing",
		    "the process is not running");
	}
}

/* All daemons have the same kernel, so the record of the first one tells what
 * it lacks. */
static void
landlock_report(
    const struct audit_local_agent *local_agent, struct audit_report *r)
{
	const struct audit_process *first = &local_agent->processes[0];

	if (first->record_err == ERR_OK &&
	    first->record.landlock_missing != NULL)
		audit_add_self_reported(r, AUDIT_NOTE, "landlock", "all of it",
		    audit_text(r->arena, "missing: %s",
			first->record.landlock_missing),
		    "the kernel does not support this part of Landlock, or the "
		    "container blocks it; the other protections still apply");
}

/* Returns how many daemons run as the owner of their data. */
static size_t
volume_users_report(
    const struct audit_local_agent *local_agent, struct audit_report *r)
{
	size_t count = 0;

	for (size_t i = 0; i < DAEMON_COUNT; i++) {
		const struct audit_declared *d = &local_agent->declared[i];

		if (!d->has_volume_user)
			continue;
		count++;
		audit_add(r, AUDIT_NOTE,
		    audit_text(r->arena, "user of %s", d->row->name),
		    d->row->user,
		    audit_text(r->arena, "%u, the owner of its data", d->uid),
		    "the owner of the data volume cannot be changed, so the "
		    "daemon runs as that user; only the daemon's sandbox "
		    "prevents access to that user's other files and sockets");
	}
	return (count);
}

static void
script_user_report(
    const struct audit_local_agent *local_agent, struct audit_report *r)
{
	const struct audit_declared *d =
	    &local_agent->declared[DAEMON_COUNT + HELPER_runner];

	if (d->script_user != NULL)
		audit_add(r, AUDIT_NOTE, "user of scripts", d->row->user,
		    d->script_user,
		    "this user is configured as script_user; an attacker who "
		    "takes over healthd can act as this user");
	else if (d->is_shared && local_agent->config != NULL &&
		 local_agent->config->keys.script_user.size > 0)
		audit_add(r, AUDIT_NOTE, "user of scripts",
		    arena_text(r->arena, local_agent->config->keys.script_user),
		    audit_text(r->arena, "%u", d->uid),
		    "script_user has no effect, because the agent was started "
		    "without the privilege to change users");
}

/* If whoever started the agent could not change users, all daemons are that
 * user. This may be intended, so it is a note. */
static void
users_report(
    const struct audit_local_agent *local_agent, struct audit_report *r)
{
	audit_block_add(r, "suite", local_agent->run_dir, 0);
	if (local_agent->declared[0].is_shared)
		audit_add(r, AUDIT_NOTE, "users", "one per daemon",
		    audit_text(r->arena, "%u for all", local_agent->run_uid),
		    "the agent was started without the privilege to change "
		    "users, so all daemons run as one user; the other "
		    "protections still apply");
	else if (volume_users_report(local_agent, r) == 0)
		audit_add(r, AUDIT_SAME, "users", "one per daemon",
		    "one per daemon", "");
	script_user_report(local_agent, r);
	if (local_agent->config == NULL)
		audit_add(r, AUDIT_UNSEEN, "configuration", "can be read",
		    local_agent->config_why, "");
	else
		audit_add(r, AUDIT_SAME, "configuration", "can be read",
		    audit_text(r->arena, "node %s, %s",
			local_agent->config->node_name,
			local_agent->config->is_server ? "server" : "client"),
		    "");
	if (local_agent->is_reader_silent) {
		r->is_changing = true;
		audit_add(r, AUDIT_UNSEEN, "accepted copy",
		    "kept by the parent process",
		    "the process that reads the configuration for the daemons "
		    "does not respond",
		    "the audit uses the configuration files on disk instead of "
		    "the configuration that the daemons have loaded");
	}
	if (local_agent->files_why != NULL)
		audit_add(r, AUDIT_NOTE, "files on disk", "can be read",
		    local_agent->files_why,
		    "the daemons still use the last valid configuration, but "
		    "the agent would fail to start with the current files");
}

static void
parents_compare(
    const struct audit_local_agent *local_agent, struct audit_report *r)
{
	for (size_t i = 0; i < local_agent->parent_count; i++) {
		const struct audit_parent *parent = &local_agent->parents[i];
		struct audit_block *block = audit_block_add(
		    r, "parent", parent->declared.name, parent->process.pid);
		const char *network =
		    audit_compare_parent(r, local_agent, parent);

		block->brief = audit_brief_of_parent(r->arena, parent, network);
		audit_programs_of_parent(r, local_agent, &parent->process);
	}
	/* Only their sockets tie readers and keeper to the agent. */
	if (local_agent->parent_count > 0 || !local_agent->has_reader ||
	    !r->lacks_privilege)
		return;
	audit_block_add(
	    r, "parent", local_agent->has_keeper ? "keeper" : "reader", 0)
	    ->brief =
	    (struct audit_brief){ "?", "?", "?", "?", "all", NULL, false };
	audit_add(
	    r, AUDIT_UNSEEN, "processes", "the declared ones", "hidden", "");
}

static void
missed_report(
    struct audit_report *r, const struct audit_local_agent *local_agent)
{
	audit_block_add(r, "suite", "other processes", 0);
	audit_add(r, AUDIT_UNSEEN, "processes",
	    audit_text(r->arena, "at most %d", AUDIT_PROCESSES_MAX),
	    audit_text(r->arena, "%zu more", local_agent->missed),
	    "these processes have the names of the agent's daemons, but were "
	    "not checked because there are too many or they cannot be read");
}

static void
local_agent_compare(
    const struct audit_local_agent *local_agent, struct audit_report *r)
{
	users_report(local_agent, r);
	landlock_report(local_agent, r);
	parents_compare(local_agent, r);
	for (size_t subject = 0; subject < AUDIT_SUBJECTS; subject++) {
		if (process_count(local_agent, subject) == 0)
			missing_report(r, local_agent, subject);
		for (size_t i = 0; i < local_agent->count; i++)
			if (local_agent->processes[i].subject == subject)
				process_compare(
				    r, local_agent, &local_agent->processes[i]);
	}
	audit_compare_holders(r, local_agent);
	audit_secrets_add(r, local_agent);
	if (has_ca(local_agent))
		audit_compare_ca(r, local_agent);
	audit_enroll_add(r, local_agent);
	audit_places_look(r, local_agent);
}

/* The agent runs in a container, where its paths refer to different folders
 * than ours: print the command that looks at it from inside. */
static void
elsewhere_report(
    const struct audit_local_agent *local_agent, struct audit_report *r)
{
	audit_block_add(r, "suite", "in a container", 0);
	audit_add(r, AUDIT_UNSEEN, "root directory", "ours", "another one",
	    audit_text(r->arena,
		ADVICE("nsenter -a -t %d proconsul audit -run-dir=%s"),
		(int)audit_local_agent_container(local_agent),
		advice_word(r->arena, slice_of_text(local_agent->run_dir))));
}

static void
local_agent_report(
    struct audit_local_agent *local_agent, struct audit_report *r)
{
	*r = (struct audit_report){
		.arena = local_agent->arena,
		.run_dir = local_agent->run_dir,
		.data_dir = "",
	};
	if (*local_agent->root != '\0') {
		r->lacks_privilege = true;
		elsewhere_report(local_agent, r);
		return;
	}
	audit_local_agent_look(local_agent);
	if (local_agent->missed > 0)
		missed_report(r, local_agent);
	r->lacks_privilege =
	    !local_agent->knows_holders || !local_agent->knows_peers;
	if (local_agent->count == 0) {
		r->is_changing = true; /* the agent has ended meanwhile */
		return;
	}
	audit_local_agent_declare(local_agent);
	audit_parents_find(local_agent);
	r->data_dir = local_agent->data_dir;
	local_agent_compare(local_agent, r);
	audit_local_agent_deinit(local_agent);
}

/* --- All agents. --- */

struct audit_result {
	struct arena arena; /* of the last look */
	/* The last report is about the agents over the limit. */
	struct audit_report reports[AUDIT_LOCAL_AGENTS_MAX + 1];
	size_t count;
};

static size_t
result_count(const struct audit_result *result, enum audit_verdict verdict)
{
	size_t count = 0;

	for (size_t i = 0; i < result->count; i++)
		count += audit_count(&result->reports[i], verdict);
	return (count);
}

/* Report the processes of agents beyond AUDIT_LOCAL_AGENTS_MAX. */
static void
others_report(struct arena *arena, size_t missed, struct audit_report *r)
{
	*r = (struct audit_report){
		.arena = arena,
		.run_dir = "others",
		.data_dir = "",
	};
	audit_block_add(r, "suite", "others", 0);
	audit_add(r, AUDIT_UNSEEN, "agents",
	    audit_text(arena, "at most %d", AUDIT_LOCAL_AGENTS_MAX),
	    audit_text(arena, "%zu processes of other agents", missed),
	    "use -run-dir to audit one of these agents");
}

static void
look(const struct audit_options *o, struct audit_result *result)
{
	const char *only = *o->run_dir != '\0' ? o->run_dir : NULL;
	struct arena *arena = &result->arena;
	struct audit_local_agent *local_agents;
	size_t missed;

	arena_deinit(arena);
	local_agents =
	    arena_array(arena, AUDIT_LOCAL_AGENTS_MAX, sizeof(*local_agents));
	result->count = audit_local_agents_find(
	    arena, only, local_agents, AUDIT_LOCAL_AGENTS_MAX, &missed);
	for (size_t i = 0; i < result->count; i++)
		local_agent_report(&local_agents[i], &result->reports[i]);
	if (missed > 0)
		others_report(arena, missed, &result->reports[result->count++]);
}

/* Returns a number that changes when a process comes or goes. */
static uint64_t
processes_sum(const struct audit_result *result)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < result->count; i++)
		for (size_t k = 0; k < result->reports[i].count; k++)
			sum += (uint64_t)result->reports[i].blocks[k].pid;
	return (sum);
}

/* Repeat the audit, because a daemon that restarts shows false differences.
 * Stop when no difference is left, when LOOKS_STEADY looks in a row have seen
 * the same processes, or when the time that a restart may take is over. */
static void
look_until_sure(const struct audit_options *o, struct audit_result *result)
{
	struct timespec pause = {};
	struct instant end =
	    instant_add(instant_add(instant_now(), DRAIN_MAX), START_MAX);
	int steady = 0;

	for (int looks = 1;; looks++) {
		uint64_t before = processes_sum(result);
		bool is_changing = false;

		look(o, result);
		for (size_t i = 0; i < result->count; i++)
			is_changing |= result->reports[i].is_changing;
		if (!is_changing && result_count(result, AUDIT_DIFFERENT) == 0)
			return;
		if (is_changing || processes_sum(result) != before)
			steady = 0;
		steady += !is_changing;
		if (steady == LOOKS_STEADY ||
		    (looks >= LOOKS_STEADY &&
			instant_before(end, instant_now())))
			return;
		if (pause.tv_nsec < MILLISECONDS(PAUSE_MAX_MS).ns)
			pause.tv_nsec += MILLISECONDS(PAUSE_STEP_MS).ns;
		nanosleep(&pause, NULL);
	}
}

static const char *
unseen_reason(const struct audit_result *result)
{
	if (geteuid() != 0)
		return ("run this command as root");
	for (size_t i = 0; i < result->count; i++)
		if (result->reports[i].lacks_privilege)
			return ("this command needs CAP_SYS_PTRACE and, to "
				"inspect network namespaces, CAP_SYS_ADMIN. It "
				"must also run in the agent's container");
	return ("for the reasons, see the output lines that begin with a "
		"question mark");
}

static int
status_report(const struct audit_result *result)
{
	if (result_count(result, AUDIT_UNSEEN) > 0) {
		fflush(stdout);
		say_error(
		    "Some checks could not be done: %s", unseen_reason(result));
	}
	if (result_count(result, AUDIT_DIFFERENT) > 0)
		return (1);
	return (result_count(result, AUDIT_UNSEEN) > 0 ? EXIT_UNKNOWN : 0);
}

static int
audit_show(const struct audit_result *result, const struct audit_options *o,
    bool is_json)
{
	bool is_summary = o->is_summary || (!o->is_long && !o->is_quiet &&
					       isatty(STDOUT_FILENO));
	struct buf json = {};

	if (result->count == 0) {
		if (*o->run_dir != '\0')
			say_error("No agent with the run directory %s is "
				  "running on this machine",
			    o->run_dir);
		else
			say_error("No running agent was found among the "
				  "processes that %s can see",
			    geteuid() == 0 ? "root" : "this user");
		say_error(
		    ADVICE("To print the privileges that the daemons are meant "
			   "to have, run `proconsul audit -declared`"));
		return (EXIT_UNKNOWN);
	}
	if (is_json) {
		audit_print_json(result->reports, result->count, &json);
		fwrite(json.data, 1, json.size, stdout);
		buf_deinit(&json);
	}
	for (size_t i = 0; !is_json && i < result->count; i++) {
		if (i > 0)
			putchar('\n');
		if (is_summary)
			audit_print_summary(&result->reports[i]);
		else
			audit_print(&result->reports[i], o->is_quiet);
	}
	return (status_report(result));
}

static int
audit_work(struct run *run, const void *options)
{
	const struct audit_options *o = options;
	bool is_json = strcmp(o->format, "json") == 0;
	struct audit_result result = {};
	int status;

	if (run_check_count(run, 0) != 0)
		return (EXIT_UNKNOWN);
	if (!is_json && strcmp(o->format, "pretty") != 0) {
		say_error("Unknown format: %s", o->format);
		return (EXIT_UNKNOWN);
	}
	if (o->is_summary + o->is_long + o->is_quiet > 1) {
		say_error(
		    "Only one of -summary, -long and -quiet may be given");
		return (EXIT_UNKNOWN);
	}
	if (o->is_declared) {
		audit_print_tables(&run->arena);
		return (0);
	}
	look_until_sure(o, &result);
	status = audit_show(&result, o, is_json);
	arena_deinit(&result.arena);
	return (status);
}

const struct command_spec audit_spec = {
	.usage = "audit [options]",
	.about = "Checks that the daemons on this machine have only the "
		 "privileges that this release declares for them. It checks "
		 "users, capabilities, system calls, files, sockets, "
		 "connections between daemons, and directories. The kernel "
		 "does not show Landlock rules or the allowed system calls, so "
		 "each daemon records its own, and the output marks them as "
		 "self-reported. Exits with 0 if everything matches, 1 if "
		 "anything differs, and 2 if some checks could not be done. "
		 "Run it as root.",
	.options = audit_options,
	.work = audit_work,
};
