/* `restart`: ends the daemons of this machine in turn, and waits until their
 * supervisor has started each again. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/called.h"
#include "common/daemon/configuration.h"
#include "common/daemon/folder_lock.h"
#include "common/daemon/keeper.h"
#include "common/daemon/starting.h"
#include "common/metrics/daemon_facts.h"
#include "common/model/errors.h"
#include "common/model/status_faults.h"
#include "proconsul/launcher/daemon_process.h"
#include "proconsul/audit/audit.h"
#include "proconsul/enroll/turn.h"
#include "proconsul/install/supervisor.h"
#include "restart.h"
#include "units.h"

#define LOOK_MS		 5
#define LOCAL_AGENTS_MAX 64
#define SKIPPED		 "%s: not running, skipped\n"
#define NOT_RESTARTED	 "Nothing was restarted"
#define OLD_PROGRAM                                                         \
	"has restarted, but still runs the old executable. The agent "      \
	"switches to a new executable only if that file and its parent "    \
	"folders are writable by nobody but root or the agent's user; see " \
	"the agent's log for the cause"

/* clang-format off */
#define RESTART_OPTIONS(F)                                                     \
	F(BOOL, takes_turn, "in-turn", "", false,                              \
	    "On a server, wait until the cluster can tolerate losing this "    \
	    "server before restarting it, and then wait until it has caught "  \
	    "up.")                                                             \
	F(TEXT, run_dir, "run-dir", "directory", "",                           \
	    "Run directory of the daemons. It is needed only if several "      \
	    "agents are running on this machine.")                             \
	F(DURATION, timeout, "timeout", "duration", SECONDS(60),               \
	    "How long to wait for each daemon to restart and, with -in-turn, " \
	    "until this server can restart safely. The default is 1m.")
OPTIONS(restart_options, RESTART_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

/* httpd and dnsd, which clients talk to, come last. */
static const enum daemon_id order[DAEMON_COUNT] = { DAEMON_raftd,
	DAEMON_catalogd, DAEMON_gossipd, DAEMON_healthd, DAEMON_httpd,
	DAEMON_dnsd };

/* The restart of one daemon. */
struct renewal {
	const char *run_dir;
	enum daemon_id id;
	struct instant begun, deadline;
	struct buf *why; /* lent */
};

static struct renewal
renewal_begin(const char *run_dir, enum daemon_id id, struct duration timeout,
    struct buf *why)
{
	struct instant now = instant_now();

	return ((struct renewal){
	    run_dir, id, now, instant_add(now, timeout), why });
}

static enum err
failure(const struct renewal *r, const char *what)
{
	buf_reset(r->why);
	return (FAIL(r->why, ERR_REFUSED, "%s: %s", daemon_name(r->id), what));
}

static bool
is_late(const struct renewal *r)
{
	return (!instant_before(instant_now(), r->deadline));
}

/* A process that exits loses its command line before its locks, and its pidfd
 * shows the end only after both. */
static bool
is_exiting(const struct daemon_process *p)
{
	struct buf text = {};
	char path[64];
	bool is_empty;

	snprintf(path, sizeof(path), "/proc/%ld/cmdline", (long)p->pid);
	is_empty = audit_file_read(path, &text) && text.size == 0;
	buf_deinit(&text);
	return (is_empty || daemon_process_wait(p, 0));
}

static enum err
ready_wait(const struct renewal *r, const struct daemon_process *p)
{
	while (starting_is_under_way(r->run_dir, r->id)) {
		if (is_late(r))
			return (failure(
			    r, "did not become ready before the timeout"));
		if (daemon_process_wait(p, LOOK_MS))
			break;
	}
	if (is_exiting(p))
		return (failure(
		    r, "exited during startup; see its log for the reason"));
	return (ERR_OK);
}

static enum err
end_wait(const struct renewal *r, const struct daemon_process *p)
{
	while (!daemon_process_wait(p, LOOK_MS))
		if (is_late(r))
			return (failure(r, "did not exit before the timeout"));
	return (ERR_OK);
}

static enum err
predecessor_end(const struct renewal *r)
{
	struct daemon_process p;
	enum err err = daemon_process_open(&p, r->run_dir, r->id, r->why);

	if (err == ERR_OK)
		err = ready_wait(r, &p);
	if (err == ERR_OK)
		err = daemon_process_signal(&p, SIGTERM, r->why);
	if (err == ERR_OK)
		err = end_wait(r, &p);
	daemon_process_close(&p);
	return (err);
}

static enum err
replacement_wait(const struct renewal *r, pid_t *pid)
{
	struct daemon_process p;
	enum err err;

	while (daemon_process_open(&p, r->run_dir, r->id, r->why) != ERR_OK) {
		buf_reset(r->why);
		if (is_late(r))
			return (failure(r,
			    "exited and was not started again before the "
			    "timeout; check its log and the service manager"));
		(void)poll(NULL, 0, LOOK_MS);
	}
	*pid = p.pid;
	err = ready_wait(r, &p);
	daemon_process_close(&p);
	return (err);
}

/* The launcher keeps to its own file if it must not execute the new one. */
static bool
runs_removed_program(pid_t pid)
{
	char path[64];
	struct stat st;

	snprintf(path, sizeof(path), "/proc/%ld/exe", (long)pid);
	return (stat(path, &st) == 0 && st.st_nlink == 0);
}

/* Wait for the daemon's new process, and print its line. */
static enum err
renewal_finish(const struct renewal *r)
{
	pid_t pid = 0;
	enum err err = replacement_wait(r, &pid);

	if (err == ERR_OK && runs_removed_program(pid))
		err = failure(r, OLD_PROGRAM);
	if (err == ERR_OK)
		printf("%s: restarted in %" PRId64 " ms, pid %ld\n",
		    daemon_name(r->id),
		    instant_since(instant_now(), r->begun).ns / 1000000,
		    (long)pid);
	return (err);
}

static enum err
renew(const char *run_dir, enum daemon_id id, struct duration timeout,
    struct buf *why)
{
	struct renewal r = renewal_begin(run_dir, id, timeout, why);
	enum err err = predecessor_end(&r);

	return (err == ERR_OK ? renewal_finish(&r) : err);
}

/* Returns the one agent that runs outside containers, or NULL and run->why. */
static const struct audit_local_agent *
local_agent_find(struct run *run, const char *only)
{
	struct audit_local_agent *local_agents =
	    arena_array(&run->arena, LOCAL_AGENTS_MAX, sizeof(*local_agents));
	size_t missed, own = 0;
	size_t count =
	    audit_local_agents_find(&run->arena, *only != '\0' ? only : NULL,
		local_agents, LOCAL_AGENTS_MAX, &missed);

	while (own < count && *local_agents[own].root == '\0')
		own++;
	if (own == 1)
		return (&local_agents[0]);
	if (own == 0 && *only != '\0')
		buf_printf(&run->why,
		    "no daemon is running with the run directory %s", only);
	else if (own == 0)
		buf_put_text(&run->why, "no daemon is running on this machine");
	else
		buf_put_text(&run->why,
		    "several agents are running on this machine; choose one:");
	for (size_t i = 0; i < own; i++)
		buf_printf(&run->why, "\n  -run-dir=%s",
		    run_word(run, local_agents[i].run_dir));
	return (NULL);
}

/* Returns a path to the run directory that outlasts the daemons, or NULL and
 * run->why. The descriptor behind it stays open until the command ends. */
static const char *
run_dir_hold(struct run *run, const struct audit_local_agent *local_agent)
{
	int fd;

	if (strcmp(local_agent->run_path, local_agent->run_dir) == 0) {
		if (geteuid() == 0 || access(local_agent->run_dir, F_OK) == 0)
			return (local_agent->run_dir);
		buf_printf(&run->why,
		    "%s: %s. If the agent's systemd unit sets PrivateTmp=, "
		    "only root can access this run directory",
		    local_agent->run_dir, strerror(errno));
		return (NULL);
	}
	if ((fd = open(
		 local_agent->run_path, O_PATH | O_DIRECTORY | O_CLOEXEC)) >= 0)
		return (run_printf(run, "/proc/self/fd/%d", fd));
	buf_printf(&run->why, "%s: %s", local_agent->run_path, strerror(errno));
	return (NULL);
}

/* Returns the daemon's process, or 0 if it does not run. */
static pid_t
local_agent_pid(const struct audit_local_agent *local_agent, enum daemon_id id)
{
	for (size_t i = 0; i < local_agent->count; i++)
		if (local_agent->processes[i].subject == id)
			return (local_agent->processes[i].pid);
	return (0);
}

unsigned
restart_awaited(struct run *run, const char *run_dir, struct buf *causes)
{
	unsigned daemons = 0;

	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		struct status_raised raised;

		if (!daemon_raised_read(run_dir, id, &run->arena, &raised))
			continue;
		for (size_t i = 0; i < raised.faults.count; i++) {
			const struct status_fault *f = &raised.faults.items[i];
			const char *cause = say_text(&run->arena, f->cause);

			if (status_fault_kind(f) != FAULT_RESTART_AWAITED)
				continue;
			daemons |= slice_starts_with(
				       f->cause, SLICE(RESTART_WHOLE_FOR))
				       ? RESTART_WHOLE_AGENT
				       : 1U << id;
			buf_printf(causes, "%s%s", causes->size > 0 ? "; " : "",
			    cause);
		}
	}
	return (daemons);
}

void
restart_awaited_warn(struct run *run, const char *run_dir)
{
	struct buf causes = {};

	fflush(stdout);
	if (restart_awaited(run, run_dir, &causes) != 0)
		say_error("Warning: some settings are not in use yet: %s",
		    run_keep(run, &causes));
}

int
restart_daemons(struct run *run, const char *run_dir, unsigned daemons,
    struct duration timeout)
{
	if (!units_check_reader(run, run_dir))
		return (run_fail(run, NOT_RESTARTED));
	for (size_t i = 0; i < DAEMON_COUNT; i++)
		if ((daemons & (1U << order[i])) != 0 &&
		    renew(run_dir, order[i], timeout, &run->why) != ERR_OK)
			return (run_fail(run, "Restart failed"));
	return (0);
}

/* The daemons that the command restarts. */
struct selection {
	const struct audit_local_agent *local_agent; /* lent */
	const char *run_dir;
	const enum daemon_id *ids; /* lent */
	int count;
	struct duration timeout;
};

/* Returns whether the daemons have a keeper, or have lost it. Its socket stays
 * after its end, also if systemd has taken over since. */
static bool
keeper_is_used(struct run *run, const char *run_dir)
{
	if (folder_lock_has_socket(run_dir, CONFIGURATION_SOCKET))
		return (folder_lock_has_socket(run_dir, KEEPER_SOCKET));
	return (
	    access(run_printf(run, "%s/" KEEPER_SOCKET, run_dir), F_OK) == 0);
}

/* A daemon that has just started has no page yet. A new keeper meets such a
 * daemon if it has waited for a keeper. */
static void
page_wait(const struct selection *s, enum daemon_id id)
{
	struct buf ignored = {};
	struct renewal r = renewal_begin(s->run_dir, id, s->timeout, &ignored);
	struct daemon_process seen, p;

	if (!daemon_process_watch(
		&seen, id, local_agent_pid(s->local_agent, id)))
		return;
	while (daemon_process_open(&p, s->run_dir, id, &ignored) != ERR_OK &&
	       !is_late(&r) && !daemon_process_wait(&seen, LOOK_MS))
		buf_reset(&ignored);
	daemon_process_close(&p);
	daemon_process_close(&seen);
	buf_deinit(&ignored);
}

static int
selection_restart(struct run *run, const struct selection *s)
{
	for (int i = 0; i < s->count; i++) {
		enum daemon_id id = s->ids[i];

		if (run->argc == 0 &&
		    local_agent_pid(s->local_agent, id) == 0) {
			printf(SKIPPED, daemon_name(id));
			continue;
		}
		if (keeper_is_used(run, s->run_dir))
			page_wait(s, id);
		if (renew(s->run_dir, id, s->timeout, &run->why) != ERR_OK)
			return (run_fail(run, "Restart failed"));
		fflush(stdout);
	}
	return (0);
}

/* --- With the keeper. --- */

/* Wait until the new keeper has replaced this process of a daemon. */
static enum err
successor_wait(const struct renewal *r, pid_t pid)
{
	struct daemon_process p;
	enum err err = ERR_OK;

	if (daemon_process_watch(&p, r->id, pid)) {
		err = end_wait(r, &p);
		daemon_process_close(&p);
	}
	return (err == ERR_OK ? renewal_finish(r) : err);
}

/* A keeper restarts all daemons when it starts. Their processes are noted while
 * no keeper runs, because the previous one may not have finished that work. */
static int
keeper_start(struct run *run, const struct selection *s,
    const struct supervisor *supervisor)
{
	const struct audit_local_agent *local_agent =
	    local_agent_find(run, s->local_agent->run_dir);
	struct instant begun = instant_now();

	buf_reset(&run->why);
	if (!supervisor_order_keeper(supervisor, SUPERVISOR_START)) {
		run_fail(run, "Restart failed");
		return (say_error("The process that starts the daemons "
				  "(`daemon keeper`) is not running, so no "
				  "daemon can restart. See " SUPERVISOR_KEEPER
				  ".log, and then run `%s`.",
		    supervisor_keeper_advice(supervisor)));
	}
	puts("keeper: restarted");
	puts("The keeper now replaces the daemons. Each time below counts from "
	     "its start, and is not how long that daemon was away.");
	for (int i = 0; i < s->count; i++) {
		struct renewal r =
		    renewal_begin(s->run_dir, s->ids[i], s->timeout, &run->why);
		pid_t pid = local_agent != NULL
				? local_agent_pid(local_agent, r.id)
				: 0;

		r.begun = begun;
		fflush(stdout);
		if (pid == 0)
			printf(SKIPPED, daemon_name(r.id));
		else if (successor_wait(&r, pid) != ERR_OK)
			return (run_fail(run, "Restart failed"));
	}
	return (0);
}

/* Once the keeper is stopped, no daemon is signalled from here, because its
 * successor would have nobody to start from. */
static int
keeper_restart(struct run *run, const struct selection *s)
{
	struct supervisor supervisor =
	    supervisor_of_run_dir(run, s->local_agent->run_dir);
	bool obeys = supervisor.kind == SUPERVISOR_PROGRAMS;

	if (obeys && !supervisor_order_keeper(&supervisor, SUPERVISOR_STOP))
		buf_reset(&run->why);
	if (obeys && !folder_lock_has_socket(s->run_dir, KEEPER_SOCKET))
		return (keeper_start(run, s, &supervisor));
	say_error(
	    "Warning: the process that starts the daemons was not restarted, "
	    "because supervisorctl cannot stop " SUPERVISOR_KEEPER
	    ". After an upgrade, restart that process yourself.");
	if (!units_check_reader(run, s->run_dir))
		return (run_fail(run, NOT_RESTARTED));
	return (selection_restart(run, s));
}

/* --- The command. --- */

static int
refusal_tell(const struct turn *turn, bool has_keeper)
{
	if (!turn->is_in_doubt)
		return (say_error("Nothing was restarted."));
	return (say_error("Nothing was restarted. To restart anyway, %s.",
	    has_keeper ? "run `supervisorctl restart " SUPERVISOR_KEEPER
			 "`, which restarts the daemons too"
		       : "leave out -in-turn"));
}

static int
selection_restart_in_turn(
    struct run *run, const struct selection *s, bool has_keeper)
{
	struct config *config = units_config_at(run, s->run_dir);
	struct turn turn = { run, config, s->run_dir, s->timeout };
	int status;

	if (config == NULL)
		return (run_fail(run, "Cannot read the agent's configuration"));
	if (!turn_take(&turn))
		status = refusal_tell(&turn, has_keeper);
	else
		status = (has_keeper ? keeper_restart(run, s)
				     : selection_restart(run, s)) ||
			 !turn_end(&turn);
	config_free(config);
	return (status);
}

/* Say which settings the daemons do not use even now. */
static void
settings_warn(struct run *run, const char *run_dir)
{
	enum units_files files;

	restart_awaited_warn(run, run_dir);
	files = units_compare_files(run, run_dir);
	if (files == UNITS_FILES_CHANGED)
		say_error(
		    ADVICE("Warning: the configuration files have changed, but "
			   "this command does not reload them. To apply them, "
			   "run `proconsul reload`, which also lists the "
			   "settings that need a restart."));
	else if (files == UNITS_READER_SILENT)
		say_error("Warning: cannot tell whether the configuration "
			  "files have changed: the check timed out after %d s.",
		    UNITS_ANSWER_S);
}

static int
restart_work(struct run *run, const void *options)
{
	const struct restart_options *o = options;
	int count = run->argc > 0 ? run->argc : DAEMON_COUNT;
	enum daemon_id *ids =
	    arena_array(&run->arena, (size_t)count, sizeof(*ids));
	struct selection s = {
		.ids = ids, .count = count, .timeout = o->timeout
	};
	bool replaces_keeper;
	int status;

	for (int i = 0; i < count; i++) {
		if (run->argc == 0)
			ids[i] = order[i];
		else if (!daemon_find(run->argv[i], &ids[i]))
			return (say_error(
			    "No daemon is called \"%s\"", run->argv[i]));
	}
	if (o->timeout.ns <= 0)
		return (say_error("-timeout must be positive"));
	if ((s.local_agent = local_agent_find(run, o->run_dir)) == NULL ||
	    (s.run_dir = run_dir_hold(run, s.local_agent)) == NULL)
		return (run_fail(run, "Cannot restart"));
	replaces_keeper =
	    o->takes_turn && run->argc == 0 && keeper_is_used(run, s.run_dir);
	if (!replaces_keeper && !units_check_reader(run, s.run_dir))
		return (run_fail(run, NOT_RESTARTED));
	status = o->takes_turn
		     ? selection_restart_in_turn(run, &s, replaces_keeper)
		     : selection_restart(run, &s);
	if (status == 0)
		settings_warn(run, s.run_dir);
	return (status);
}

const struct command_spec restart_spec = {
	.usage = "restart [options] [DAEMON...]",
	.about = "Restarts the named daemons on this machine, or all daemons "
		 "if none is named. They are restarted one at a time, each "
		 "after the previous one is ready. The agent stays in its "
		 "cluster, and requests wait during the restart. The command "
		 "stops at the first daemon that fails to start again.",
	.options = restart_options,
	.work = restart_work,
};
