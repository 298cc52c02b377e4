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
	    "How to print it: pretty or json.", .initial = "\"pretty\"")       \
	F(TEXT, run_dir, "run-dir", "directory", "",                           \
	    "Only the suite with this run directory. Without it every suite "  \
	    "that runs here.")                                                 \
	F(BOOL, is_summary, "summary", "", false,                              \
	    "Only the first screen: a row for each process, then the "         \
	    "differences. The default on a terminal.")                         \
	F(BOOL, is_long, "long", "", false,                                    \
	    "That screen, then every fact. The default if the output is no "   \
	    "terminal.")                                                       \
	F(BOOL, is_quiet, "quiet", "", false,                                  \
	    "Only what is not as declared.")                                   \
	F(BOOL, is_declared, "declared", "", false,                            \
	    "Only print what is declared: processes, secrets, edges and what " \
	    "they may carry, system calls. No agent has to run.")
OPTIONS(audit_options, AUDIT_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

/* --- One suite. --- */

static size_t
process_count(const struct audit_suite *suite, size_t subject)
{
	size_t count = 0;

	for (size_t i = 0; i < suite->count; i++)
		count += suite->processes[i].subject == subject;
	return (count);
}

/* All daemons must have the same flags: what is declared comes from the
 * configuration of the first one. */
static void
arguments_compare(struct audit_report *r, const struct audit_suite *suite,
    const struct audit_process *p)
{
	const char *first = suite->processes[0].arguments;

	if (p->subject >= DAEMON_COUNT)
		return;
	if (p->arguments == NULL || first == NULL)
		audit_add(r, AUDIT_UNSEEN, "arguments", "as the others",
		    "cannot be read, or not to the end", "");
	else if (strcmp(p->arguments, first) == 0)
		audit_add(r, AUDIT_SAME, "arguments", "as the others",
		    "as the others", "");
	else if (p == suite->token_reader)
		audit_add(r, AUDIT_NOTE, "arguments", "as the others",
		    p->arguments, "it has one more file, as for acl.tokens");
	else
		audit_add(r, AUDIT_DIFFERENT, "arguments",
		    audit_text(r->arena, "those of %s",
			audit_row(suite->processes[0].subject)->name),
		    *p->arguments != '\0' ? p->arguments : "none",
		    "each is to be started with the same");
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
	audit_add(r, AUDIT_NOTE, "processes", "confined", "starts or ends", "");
}

static void
process_compare(struct audit_report *r, const struct audit_suite *suite,
    const struct audit_process *p)
{
	const struct audit_declared *d = &suite->declared[p->subject];
	size_t count = process_count(suite, p->subject);

	audit_block_add(r, d->kind, d->row->name, p->pid)->brief =
	    audit_brief_of(suite, p);
	/* Facts of a process that ends while we look are incomplete. */
	r->is_changing = r->is_changing || !audit_is_running(p->pid);
	if (count == 1)
		audit_add(r, AUDIT_SAME, "processes", "one", "one", "");
	else if (count == PROBERS_MAX &&
		 p->subject == DAEMON_COUNT + HELPER_prober)
		audit_add(r, AUDIT_SAME, "processes", "one or two", "two", "");
	else if (count <= FINDERS_MAX && p->subject == AUDIT_FINDER)
		audit_add(
		    r, AUDIT_SAME, "processes", "one a line", "several", "");
	else
		audit_add(r, AUDIT_DIFFERENT, "processes", "one",
		    audit_text(r->arena, "%zu of this name", count),
		    "one of them is none of the suite's");
	arguments_compare(r, suite, p);
	audit_compare_process(r, p, d);
	audit_programs_of_process(r, suite, p);
	audit_compare_record(r, p, d);
	audit_compare_handles(r, p, d);
	if (p->subject == AUDIT_FINDER)
		finder_excuse(r, p);
}

static bool
has_ca(const struct audit_suite *suite)
{
	return (suite->config != NULL && config_has_ca(suite->config));
}

/* Report a process that is missing. The prober and the finder may be, since
 * they run only while they have work. */
static void
missing_report(
    struct audit_report *r, const struct audit_suite *suite, size_t subject)
{
	const struct audit_declared *d = &suite->declared[subject];
	struct audit_block *block =
	    audit_block_add(r, d->kind, d->row->name, 0);

	if (subject == DAEMON_COUNT + HELPER_prober ||
	    subject == AUDIT_FINDER) {
		audit_add(
		    r, AUDIT_SAME, "processes", "one, when needed", "none", "");
		audit_programs_of_idle(r, suite, subject);
	} else if (subject >= DAEMON_COUNT &&
		   d->row->daemon == DAEMON_catalogd && !has_ca(suite)) {
		audit_add(
		    r, AUDIT_SAME, "processes", "one, with a CA", "none", "");
	} else {
		block->brief = (struct audit_brief){ "-", "-", "-", "-", "-",
			NULL, false };
		r->is_changing = true;
		audit_add(r, AUDIT_DIFFERENT, "processes", "one", "missing",
		    "it does not run");
	}
}

/* All daemons have the same kernel, so the record of the first one tells what
 * it lacks. */
static void
landlock_report(const struct audit_suite *suite, struct audit_report *r)
{
	const struct audit_process *first = &suite->processes[0];

	if (first->record_err == ERR_OK &&
	    first->record.landlock_missing != NULL)
		audit_add(r, AUDIT_NOTE, "landlock", "all of it",
		    audit_text(r->arena, "missing: %s",
			first->record.landlock_missing),
		    "the kernel lacks it, or the container forbids it; the "
		    "rest holds");
}

/* Returns how many daemons run as the owner of their data. */
static size_t
volume_users_report(const struct audit_suite *suite, struct audit_report *r)
{
	size_t count = 0;

	for (size_t i = 0; i < DAEMON_COUNT; i++) {
		const struct audit_declared *d = &suite->declared[i];

		if (!d->has_volume_user)
			continue;
		count++;
		audit_add(r, AUDIT_NOTE,
		    audit_text(r->arena, "user of %s", d->row->name),
		    d->row->user,
		    audit_text(r->arena, "%u, the owner of its data", d->uid),
		    "the volume keeps its owners: only the sandbox keeps it "
		    "from that user's other files and sockets");
	}
	return (count);
}

static void
script_user_report(const struct audit_suite *suite, struct audit_report *r)
{
	const struct audit_declared *d =
	    &suite->declared[DAEMON_COUNT + HELPER_runner];

	if (d->script_user != NULL)
		audit_add(r, AUDIT_NOTE, "user of scripts", d->row->user,
		    d->script_user,
		    "set by script_user: an intruder in healthd can act as "
		    "that user");
	else if (d->is_shared && suite->config != NULL &&
		 suite->config->keys.script_user.size > 0)
		audit_add(r, AUDIT_NOTE, "user of scripts",
		    arena_text(r->arena, suite->config->keys.script_user),
		    audit_text(r->arena, "%u", d->uid),
		    "script_user has no effect without the right to change "
		    "users");
}

/* If whoever started the suite could not change users, all daemons are that
 * user. This may be intended, so it is a note. */
static void
users_report(const struct audit_suite *suite, struct audit_report *r)
{
	audit_block_add(r, "suite", suite->run_dir, 0);
	if (suite->declared[0].is_shared)
		audit_add(r, AUDIT_NOTE, "users", "one a daemon",
		    audit_text(r->arena, "%u for all", suite->run_uid),
		    "started without the right to change users: users keep "
		    "nothing apart, the rest does");
	else if (volume_users_report(suite, r) == 0)
		audit_add(
		    r, AUDIT_SAME, "users", "one a daemon", "one a daemon", "");
	script_user_report(suite, r);
	if (suite->config == NULL)
		audit_add(r, AUDIT_UNSEEN, "configuration", "can be read",
		    suite->config_why, "");
	else
		audit_add(r, AUDIT_SAME, "configuration", "can be read",
		    audit_text(r->arena, "node %s, %s",
			suite->config->node_name,
			suite->config->is_server ? "server" : "client"),
		    "");
	if (suite->is_reader_silent) {
		r->is_changing = true;
		audit_add(r, AUDIT_UNSEEN, "accepted copy", "the reader has it",
		    "it does not answer", "the files on disk are used instead");
	}
	if (suite->files_why != NULL)
		audit_add(r, AUDIT_NOTE, "files on disk", "can be read",
		    suite->files_why,
		    "the daemons run on the configuration that was accepted "
		    "last, but the agent would not start again");
}

static void
parents_compare(const struct audit_suite *suite, struct audit_report *r)
{
	for (size_t i = 0; i < suite->parent_count; i++) {
		const struct audit_parent *parent = &suite->parents[i];
		struct audit_block *block = audit_block_add(
		    r, "parent", parent->declared.name, parent->process.pid);
		const char *network = audit_compare_parent(r, suite, parent);

		block->brief = audit_brief_of_parent(r->arena, parent, network);
		audit_programs_of_parent(r, suite, &parent->process);
	}
	/* Only their sockets tie readers and keeper to the suite. */
	if (suite->parent_count > 0 || !suite->has_reader ||
	    !r->lacks_privilege)
		return;
	audit_block_add(r, "parent", suite->has_keeper ? "keeper" : "reader", 0)
	    ->brief =
	    (struct audit_brief){ "?", "?", "?", "?", "all", NULL, false };
	audit_add(
	    r, AUDIT_UNSEEN, "processes", "as the tables say", "hidden", "");
}

static void
missed_report(struct audit_report *r, const struct audit_suite *suite)
{
	audit_block_add(r, "suite", "other processes", 0);
	audit_add(r, AUDIT_UNSEEN, "processes",
	    audit_text(r->arena, "at most %d", AUDIT_PROCESSES_MAX),
	    audit_text(r->arena, "%zu more", suite->missed),
	    "they are called like its daemons, and are too many, or cannot "
	    "be read");
}

static void
suite_compare(const struct audit_suite *suite, struct audit_report *r)
{
	users_report(suite, r);
	landlock_report(suite, r);
	parents_compare(suite, r);
	for (size_t subject = 0; subject < AUDIT_SUBJECTS; subject++) {
		if (process_count(suite, subject) == 0)
			missing_report(r, suite, subject);
		for (size_t i = 0; i < suite->count; i++)
			if (suite->processes[i].subject == subject)
				process_compare(r, suite, &suite->processes[i]);
	}
	audit_compare_holders(r, suite);
	audit_secrets_add(r, suite);
	if (has_ca(suite))
		audit_compare_ca(r, suite);
	audit_enroll_add(r, suite);
	audit_places_look(r, suite);
}

/* The suite runs in a container, where its paths refer to different folders
 * than ours: print the command that looks at it from inside. */
static void
elsewhere_report(const struct audit_suite *suite, struct audit_report *r)
{
	audit_block_add(r, "suite", "in a container", 0);
	audit_add(r, AUDIT_UNSEEN, "root directory", "ours", "another one",
	    audit_text(r->arena,
		ADVICE("nsenter -a -t %d proconsul audit -run-dir=%s"),
		(int)audit_suite_container(suite),
		advice_word(r->arena, slice_of_text(suite->run_dir))));
}

static void
suite_report(struct audit_suite *suite, struct audit_report *r)
{
	*r = (struct audit_report){
		.arena = suite->arena,
		.run_dir = suite->run_dir,
		.data_dir = "",
	};
	if (*suite->root != '\0') {
		r->lacks_privilege = true;
		elsewhere_report(suite, r);
		return;
	}
	audit_suite_look(suite);
	if (suite->missed > 0)
		missed_report(r, suite);
	r->lacks_privilege = !suite->knows_holders || !suite->knows_peers;
	if (suite->count == 0) {
		r->is_changing = true; /* the suite has ended meanwhile */
		return;
	}
	audit_suite_declare(suite);
	audit_parents_find(suite);
	r->data_dir = suite->data_dir;
	suite_compare(suite, r);
	audit_suite_deinit(suite);
}

/* --- All suites. --- */

struct audit_result {
	struct arena arena; /* of the last look */
	struct audit_report
	    reports[AUDIT_SUITES_MAX + 1]; /* last: suites over the limit */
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

/* Report the processes of suites beyond AUDIT_SUITES_MAX. */
static void
others_report(struct arena *arena, size_t missed, struct audit_report *r)
{
	*r = (struct audit_report){
		.arena = arena,
		.run_dir = "others",
		.data_dir = "",
	};
	audit_block_add(r, "suite", "others", 0);
	audit_add(r, AUDIT_UNSEEN, "suites",
	    audit_text(arena, "at most %d", AUDIT_SUITES_MAX),
	    audit_text(arena, "%zu processes of others", missed),
	    "look at one of them with -run-dir");
}

static void
look(const struct audit_options *o, struct audit_result *result)
{
	const char *only = *o->run_dir != '\0' ? o->run_dir : NULL;
	struct arena *arena = &result->arena;
	struct audit_suite *suites;
	size_t missed;

	arena_deinit(arena);
	suites = arena_array(arena, AUDIT_SUITES_MAX, sizeof(*suites));
	result->count =
	    audit_suites_find(arena, only, suites, AUDIT_SUITES_MAX, &missed);
	for (size_t i = 0; i < result->count; i++)
		suite_report(&suites[i], &result->reports[i]);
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
	struct timespec pause = { 0 };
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
		return ("run it as root");
	for (size_t i = 0; i < result->count; i++)
		if (result->reports[i].lacks_privilege)
			return ("it takes CAP_SYS_PTRACE, CAP_SYS_ADMIN for "
				"network namespaces, and the same container");
	return ("the lines with a ? say why");
}

static int
status_report(const struct audit_result *result)
{
	if (result_count(result, AUDIT_UNSEEN) > 0) {
		fflush(stdout);
		say_error("Not all could be seen: %s", unseen_reason(result));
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
	struct buf json = { 0 };

	if (result->count == 0) {
		if (*o->run_dir != '\0')
			say_error("No suite with the run directory %s runs "
				  "here",
			    o->run_dir);
		else
			say_error("No suite runs here that %s may see",
			    geteuid() == 0 ? "root" : "this user");
		say_error(ADVICE("The declared privileges are printed by "
				 "proconsul audit -declared"));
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
	struct audit_result result = { 0 };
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
	.about = "Compares what is declared of the daemons that run on this "
		 "machine with what they are: users, capabilities, system "
		 "calls, files, sockets, edges and folders. Exits with 0 when "
		 "all is as declared, 1 on any difference, 2 when it cannot "
		 "tell. Run it as root.",
	.options = audit_options,
	.work = audit_work,
};
