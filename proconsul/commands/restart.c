/* `restart`: ends the daemons of this machine in turn, and waits until their
 * supervisor has started each again. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/daemon/starting.h"
#include "common/metrics/daemon_facts.h"
#include "common/model/errors.h"
#include "common/model/status_faults.h"
#include "proconsul/launcher/daemon_process.h"
#include "proconsul/audit/audit.h"
#include "proconsul/enroll/turn.h"
#include "restart.h"
#include "units.h"

#define LOOK_MS	   5
#define SUITES_MAX 64
#define OLD_PROGRAM                                                       \
	"is back, but runs the old program. The new one and its folders " \
	"must be writable only by root or the agent's user; the agent's " \
	"log names the cause"

/* clang-format off */
#define RESTART_OPTIONS(F)                                                     \
	F(BOOL, takes_turn, "in-turn", "", false,                              \
	    "At a server, first wait until the cluster can spare it, and "     \
	    "afterwards until it has caught up.")                              \
	F(TEXT, run_dir, "run-dir", "directory", "",                           \
	    "Run directory of the daemons; needed only if several agents "     \
	    "run here.")                                                       \
	F(DURATION, timeout, "timeout", "duration", SECONDS(60),               \
	    "How long to wait for each daemon or turn; 1m by default.")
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
	struct instant deadline;
	struct buf *why; /* lent */
};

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
	struct buf text = { 0 };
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
			return (failure(r, "is not ready in time"));
		if (daemon_process_wait(p, LOOK_MS))
			break;
	}
	if (is_exiting(p))
		return (failure(r, "ended while it started; its log says why"));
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
	while (err == ERR_OK && !daemon_process_wait(&p, LOOK_MS))
		if (is_late(r))
			err = failure(r, "does not end in time");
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
			return (failure(r, "has ended and is not back in time; "
					   "see its log and its supervisor"));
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

static enum err
renew(const char *run_dir, enum daemon_id id, struct duration timeout,
    struct buf *why)
{
	struct instant begun = instant_now();
	struct renewal r = { run_dir, id, instant_add(begun, timeout), why };
	enum err err = predecessor_end(&r);
	pid_t pid = 0;

	if (err == ERR_OK)
		err = replacement_wait(&r, &pid);
	if (err == ERR_OK && runs_removed_program(pid))
		err = failure(&r, OLD_PROGRAM);
	if (err == ERR_OK)
		printf("%s: restarted in %" PRId64 " ms, pid %ld\n",
		    daemon_name(id),
		    instant_since(instant_now(), begun).ns / 1000000,
		    (long)pid);
	return (err);
}

/* Returns the one agent that runs outside containers, or NULL and run->why. */
static const struct audit_suite *
suite_find(struct run *run, const char *only)
{
	struct audit_suite *suites =
	    arena_array(&run->arena, SUITES_MAX, sizeof(*suites));
	size_t missed, own = 0;
	size_t count = audit_suites_find(&run->arena,
	    *only != '\0' ? only : NULL, suites, SUITES_MAX, &missed);

	while (own < count && *suites[own].root == '\0')
		own++;
	if (own == 1)
		return (&suites[0]);
	if (own == 0 && *only != '\0')
		buf_printf(&run->why,
		    "no daemon runs with the run directory %s", only);
	else if (own == 0)
		buf_put_text(&run->why, "no daemon runs here");
	else
		buf_put_text(&run->why, "several agents run here; choose one:");
	for (size_t i = 0; i < own; i++)
		buf_printf(&run->why, "\n  -run-dir=%s",
		    run_word(run, suites[i].run_dir));
	return (NULL);
}

/* Returns a path to the run directory that outlasts the daemons, or NULL and
 * run->why. The descriptor behind it stays open until the command ends. */
static const char *
run_dir_hold(struct run *run, const struct audit_suite *suite)
{
	int fd;

	if (strcmp(suite->run_path, suite->run_dir) == 0) {
		if (geteuid() == 0 || access(suite->run_dir, F_OK) == 0)
			return (suite->run_dir);
		buf_printf(&run->why,
		    "%s: %s. If the agent's unit has PrivateTmp=, only root "
		    "reaches that folder",
		    suite->run_dir, strerror(errno));
		return (NULL);
	}
	if ((fd = open(suite->run_path, O_PATH | O_DIRECTORY | O_CLOEXEC)) >= 0)
		return (run_printf(run, "/proc/self/fd/%d", fd));
	buf_printf(&run->why, "%s: %s", suite->run_path, strerror(errno));
	return (NULL);
}

static bool
suite_has(const struct audit_suite *suite, enum daemon_id id)
{
	for (size_t i = 0; i < suite->count; i++)
		if (suite->processes[i].subject == id)
			return (true);
	return (false);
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

int
restart_daemons(struct run *run, const char *run_dir, unsigned daemons,
    struct duration timeout)
{
	for (size_t i = 0; i < DAEMON_COUNT; i++)
		if ((daemons & (1U << order[i])) != 0 &&
		    renew(run_dir, order[i], timeout, &run->why) != ERR_OK)
			return (run_fail(run, "Restart failed"));
	return (0);
}

/* The daemons that the command restarts. */
struct selection {
	const struct audit_suite *suite; /* lent */
	const char *run_dir;
	const enum daemon_id *ids; /* lent */
	int count;
	struct duration timeout;
};

static int
selection_restart(struct run *run, const struct selection *s)
{
	struct buf causes = { 0 };

	for (int i = 0; i < s->count; i++) {
		if (run->argc == 0 && !suite_has(s->suite, s->ids[i]))
			printf("%s: does not run, skipped\n",
			    daemon_name(s->ids[i]));
		else if (renew(s->run_dir, s->ids[i], s->timeout, &run->why) !=
			 ERR_OK)
			return (run_fail(run, "Restart failed"));
		fflush(stdout);
	}
	if (restart_awaited(run, s->run_dir, &causes) != 0)
		say_error("Warning: some settings are not in use yet: %s",
		    run_keep(run, &causes));
	return (0);
}

static int
selection_restart_in_turn(struct run *run, const struct selection *s)
{
	struct config *config = units_config_at(run, s->run_dir);
	struct turn turn = { run, config, s->timeout };
	int status;

	if (config == NULL)
		return (run_fail(run, "Cannot read the agent's configuration"));
	if (turn_take(&turn))
		status = selection_restart(run, s) || !turn_end(&turn);
	else
		status = say_error("Nothing was restarted.");
	config_free(config);
	return (status);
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

	for (int i = 0; i < count; i++) {
		if (run->argc == 0)
			ids[i] = order[i];
		else if (!daemon_find(run->argv[i], &ids[i]))
			return (say_error(
			    "No daemon is called \"%s\"", run->argv[i]));
	}
	if (o->timeout.ns <= 0)
		return (say_error("-timeout must be positive"));
	if ((s.suite = suite_find(run, o->run_dir)) == NULL ||
	    (s.run_dir = run_dir_hold(run, s.suite)) == NULL)
		return (run_fail(run, "Cannot restart"));
	return (o->takes_turn ? selection_restart_in_turn(run, &s)
			      : selection_restart(run, &s));
}

const struct command_spec restart_spec = {
	.usage = "restart [options] [DAEMON...]",
	.about = "Restarts daemons of this machine, all unless some are named, "
		 "each when the one before is ready. The agent stays in its "
		 "cluster, and requests wait meanwhile. Stops at the first "
		 "daemon that does not come back.",
	.options = restart_options,
	.work = restart_work,
};
