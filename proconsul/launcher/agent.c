/*
 * proconsul agent: reads the configuration, makes the directories that the
 * daemons need, starts all six, and restarts any that dies. It prints what
 * Consul prints and ends with Consul's exit status. It takes no part in what
 * the daemons tell each other. It learns that one has ended, and by a datagram
 * that one is up or alive, or has sockets to hold. It also answers their
 * requests for the configuration (configuration_server.h).
 *
 * Source  docs/architecture.md 6; docs/consul/cli.md 2
 */
#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "accepted.h"
#include "agent_banner.h"
#include "agent_log.h"
#include "agent_place.h"
#include "children.h"
#include "common/base/called.h"
#include "common/base/trim.h"
#include "common/config/config_blame.h"
#include "common/config/config_check.h"
#include "common/config/config_flags.h"
#include "common/daemon/daemon.h"
#include "common/daemon/notify.h"
#include "common/daemon/privsep_parents.h"
#include "common/daemon/script_account.h"
#include "common/log/log.h"
#include "common/log/log_output.h"
#include "common/metrics/metrics_read.h"
#include "common/model/restart.h"
#include "configuration_server.h"
#include "move.h"
#include "place.h"
#include "programs.h"
#include "proconsul/lib/command.h"
#include "tls_reader.h"

#define LOG_NAME      "agent"
#define LEAVE_TIMEOUT SECONDS(15)
#define STOP_TIMEOUT  SECONDS(10) /* of each stage; above DRAIN_MAX */

/* The agent stops in stages, because a daemon needs those of later stages to
 * finish its work. */
static const unsigned stop_stages[] = {
	FROM(httpd) | FROM(dnsd),
	FROM(healthd) | FROM(gossipd) | FROM(raftd),
	FROM(catalogd),
};
#define STOP_STAGE_COUNT COUNT_OF(stop_stages)

enum phase {
	STARTING, /* not all daemons have been up yet */
	RUNNING,
	LEAVING,  /* gossipd was asked to leave the cluster */
	STOPPING, /* the daemons are asked to end */
};

struct agent {
	struct children children;
	struct place place;
	struct agent_log log;
	struct configuration_server configuration;
	struct move move;
	enum phase phase;
	size_t stop_stage; /* index in stop_stages */
	int exit_status;
	struct instant deadline; /* of LEAVING and STOPPING */
	struct instant trim_at;	 /* when to release startup memory; trim.h */
	bool leaves_on_terminate;
	bool leaves_on_interrupt;
	bool is_server;
	bool was_signalled;
	struct buf listeners; /* owned; what agent_end() logs as stopped */
	int signals;	      /* owned; a signalfd */
	int notify; /* owned; to the service manager that started us */
	struct duration beat; /* between two WATCHDOG=1; 0: none */
	struct instant beat_at;
};

/* Signal the daemons of the present stage; returns whether any runs. */
static bool
stage_signal(const struct agent *a, int signal)
{
	bool is_running = false;

	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		pid_t pid = a->children.items[id].pid;

		if (pid == 0 ||
		    (stop_stages[a->stop_stage] & FROM_BIT(id)) == 0)
			continue;
		kill(pid, signal);
		is_running = true;
	}
	return (is_running);
}

static void
stop_advance(struct agent *a)
{
	while (!stage_signal(a, 0) && a->stop_stage + 1 < STOP_STAGE_COUNT) {
		a->stop_stage++;
		a->deadline = instant_add(instant_now(), STOP_TIMEOUT);
		(void)stage_signal(a, SIGTERM);
	}
}

static void
stop_begin(struct agent *a, int status)
{
	a->phase = STOPPING;
	a->exit_status = status;
	a->deadline = instant_add(instant_now(), STOP_TIMEOUT);
	notify_send(a->notify, "STOPPING=1");
	log_info(LOG_NAME, "Requesting shutdown", "");
	log_info(a->is_server ? "agent.server" : "agent.client",
	    a->is_server ? "shutting down server" : "shutting down client", "");
	children_release(&a->children);
	(void)stage_signal(a, SIGTERM);
	stop_advance(a);
}

/* --- Signals. --- */

/* Ask gossipd to leave the cluster. Before gossipd is up, the signal would kill
 * it, so on_ready() sends it later. */
static void
leave_ask(struct agent *a)
{
	const struct child *gossipd = &a->children.items[DAEMON_gossipd];

	if (gossipd->pid > 0 && gossipd->is_ready)
		kill(gossipd->pid, SIGUSR1);
}

static void
leave_begin(struct agent *a)
{
	log_info(LOG_NAME, "Gracefully shutting down agent...", "");
	a->phase = LEAVING;
	a->deadline = instant_add(instant_now(), LEAVE_TIMEOUT);
	leave_ask(a);
}

/* End without leaving, and have the cluster await our return. */
static void
restart_begin(struct agent *a)
{
	static const enum daemon_id ids[] = { DAEMON_gossipd, DAEMON_healthd };

	log_info(LOG_NAME, "Ending for a restart; services and locks stay", "");
	for (size_t i = 0; i < COUNT_OF(ids); i++) {
		const struct child *child = &a->children.items[ids[i]];

		if (child->pid > 0 && child->is_ready)
			kill(child->pid, RESTART_SIGNAL);
	}
	stop_begin(a, 0);
}

/* The daemons get SIGHUP after a refusal too, so that they show it. */
static void
reload(struct agent *a)
{
	struct buf why = { 0 };
	struct config *config;

	log_info(LOG_NAME, "Reloading configuration...", "");
	config = configuration_reload(a->children.argc, a->children.argv, &why);
	if (config == NULL) {
		log_error(LOG_NAME, "Failed to reload configs", "error=\"%s\"",
		    buf_text(&why));
	} else {
		log_set_level(config->log_level);
		agent_log_tap(&a->log, config->log_level);
	}
	children_signal(&a->children, SIGHUP);
	config_free(config);
	buf_deinit(&why);
	malloc_trim(0);
}

/* Print the metrics of all daemons to standard error. */
static void
dump(struct agent *a)
{
	struct buf why = { 0 };
	struct config *config =
	    accepted_load(NULL, a->children.argc, a->children.argv, &why);

	if (config != NULL)
		metrics_dump_all(a->place.run.path, config);
	else
		log_error(LOG_NAME, "Failed to read configuration",
		    "error=\"%s\"", buf_text(&why));
	config_free(config);
	buf_deinit(&why);
	malloc_trim(0);
}

static void
on_end_signal(struct agent *a, int signal)
{
	bool leaves =
	    signal == SIGINT ? a->leaves_on_interrupt : a->leaves_on_terminate;
	const char *name = signal == SIGINT    ? "interrupt"
			   : signal == SIGTERM ? "terminated"
					       : "restart";
	bool is_first = !a->was_signalled;

	a->was_signalled = true;
	/* After `consul leave` the agent ends anyway, and with 0. */
	if (is_first && a->children.items[DAEMON_gossipd].has_left) {
		log_info(LOG_NAME, "Caught", "signal=%s", name);
		if (a->phase != STOPPING)
			stop_begin(a, 0);
		return;
	}
	if (a->phase == LEAVING || a->phase == STOPPING) {
		log_info(LOG_NAME, "Caught second signal, Exiting", "signal=%s",
		    name);
		children_signal(&a->children, SIGKILL);
		a->exit_status = 1;
		a->phase = STOPPING;
		return;
	}
	log_info(LOG_NAME, "Caught", "signal=%s", name);
	if (signal == RESTART_SIGNAL ||
	    (signal == SIGTERM &&
		configuration_has_grace(a->children.argc, a->children.argv))) {
		restart_begin(a);
		return;
	}
	if (leaves) {
		leave_begin(a);
		return;
	}
	log_info(LOG_NAME, "Graceful shutdown disabled. Exiting", "");
	stop_begin(a, 1);
}

/* --- Deaths. --- */

static const char *
status_text(int status, char out[32])
{
	/* seccomp killed the daemon at a system call, and the kernel doesn't
	 * tell us at which one. */
	if (WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS)
		snprintf(out, 32, "system call not allowed");
	else if (WIFSIGNALED(status))
		snprintf(out, 32, "signal %d", WTERMSIG(status));
	else
		snprintf(out, 32, "exit status %d", WEXITSTATUS(status));
	return (out);
}

static void
on_death(struct agent *a, struct child *child, int status)
{
	struct instant now = instant_now();
	bool is_planned =
	    child->is_ready && WIFEXITED(status) && WEXITSTATUS(status) == 0;
	char text[32];

	if (is_planned)
		child_ended(child, now);
	else
		child_died(child, now);
	if (a->phase == STOPPING) {
		stop_advance(a);
		return;
	}
	if (is_planned) {
		log_info(LOG_NAME, "Daemon restarts as asked", "daemon=%s",
		    daemon_name(child->id));
		return;
	}
	if (child->id == DAEMON_gossipd && WIFEXITED(status) &&
	    WEXITSTATUS(status) == EXIT_HAS_LEFT) {
		if (a->phase == LEAVING)
			log_info(LOG_NAME, "Graceful exit completed", "");
		stop_begin(a, 0);
		return;
	}
	if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_GIVE_UP) {
		stop_begin(a, 1);
		return;
	}
	if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_RESTART) {
		log_info(LOG_NAME, "Daemon restarts at its own request",
		    "daemon=%s", daemon_name(child->id));
		return;
	}
	/* The daemon has logged why, and would fail again: a port in use, a
	 * file that it may not read. */
	if (!child->has_been_ready && WIFEXITED(status) &&
	    WEXITSTATUS(status) == 1) {
		log_error(LOG_NAME, "Error starting agent",
		    "error=\"%s could not start\"", daemon_name(child->id));
		stop_begin(a, 1);
		return;
	}
	log_error(LOG_NAME, "Daemon died, restarting",
	    "daemon=%s status=\"%s\" delay=%lldms", daemon_name(child->id),
	    status_text(status, text),
	    (long long)(instant_since(child->restart_at, now).ns / 1000000));
}

static void
reap(struct agent *a)
{
	struct child *child;
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		child = children_find(&a->children, pid);
		if (child != NULL)
			on_death(a, child, status);
	}
}

static void
on_signals(struct agent *a)
{
	struct signalfd_siginfo info;

	while (read(a->signals, &info, sizeof(info)) == sizeof(info)) {
		switch (info.ssi_signo) {
		case SIGCHLD:
			reap(a);
			break;
		case SIGHUP:
			log_info(LOG_NAME, "Caught", "signal=hangup");
			if (a->phase <= RUNNING)
				reload(a);
			break;
		case SIGUSR1:
			dump(a);
			break;
		default:
			on_end_signal(a, (int)info.ssi_signo);
		}
	}
}

/* --- Daemons that are up. --- */

static void
on_ready(struct agent *a, struct child *child)
{
	if (a->phase == LEAVING && child->id == DAEMON_gossipd)
		leave_ask(a);
	if (a->phase != STARTING || !children_are_ready(&a->children))
		return;
	a->phase = RUNNING;
	log_output_put(SLICE("==> Consul agent running!\n"));
	notify_send(a->notify, "READY=1");
}

static void
on_notify(struct agent *a, int socket)
{
	struct notify_message m;
	struct child *ready;

	for (unsigned i = 0; i < NOTIFY_TURN_MAX && notify_receive(socket, &m);
	     i++) {
		ready = children_hear(&a->children, &m, instant_now());
		notify_message_deinit(&m);
		if (ready != NULL)
			on_ready(a, ready);
	}
}

/* --- The loop. --- */

static void
on_deadline(struct agent *a)
{
	if (a->phase == LEAVING) {
		log_info(LOG_NAME, "Timeout on graceful leave. Exiting", "");
		stop_begin(a, 1);
	} else {
		(void)stage_signal(a, SIGKILL);
	}
	if (a->phase == STOPPING)
		a->deadline = instant_add(instant_now(), STOP_TIMEOUT);
}

/* Tell the service manager that watches us that our loop still turns. */
static void
beat(struct agent *a)
{
	struct instant now = instant_now();

	if (instant_before(now, a->beat_at))
		return;
	notify_send(a->notify, "WATCHDOG=1");
	a->beat_at = instant_add(now, a->beat);
}

static void
beat_start(struct agent *a)
{
	a->notify = notify_open();
	a->beat = NANOSECONDS((int64_t)(notify_watchdog_s() * 1e9));
	a->beat_at = INSTANT_NEVER;
	if (a->notify >= 0 && a->beat.ns > 0)
		a->beat_at = instant_now();
}

/* Do what is due for the daemons; returns when to call again. */
static struct instant
children_tend(struct agent *a)
{
	struct children *c = &a->children;
	struct instant now = instant_now(), next = children_expire(c, now);
	struct instant watch = children_watch(c, now);

	if (a->phase <= RUNNING && !c->items[DAEMON_gossipd].has_left)
		next = instant_min(next, move_tend(&a->move, now));
	if (a->phase != STOPPING && !a->move.is_lost)
		next = instant_min(next, children_restart(c, now));
	if (a->phase >= LEAVING)
		return (instant_min(next, a->deadline));
	return (instant_min(next, instant_min(watch, children_end(c, now))));
}

static void
loop(struct agent *a)
{
	struct pollfd fds[] = {
		{ .fd = a->signals, .events = POLLIN },
		{ .fd = a->place.run.notify, .events = POLLIN },
		/* -1, which poll skips, if there is no pipe. */
		{ .fd = a->log.input, .events = POLLIN },
		{ .fd = a->configuration.events, .events = POLLIN },
	};
	struct instant next;

	while (
	    a->phase != STOPPING || children_count_running(&a->children) > 0) {
		next = instant_min(
		    children_tend(a), instant_min(a->trim_at, a->beat_at));
		fds[1].fd = a->place.run.notify; /* a move replaces it */
		if (poll(fds, 4, wait_ms(next)) < 0 && errno != EINTR)
			fatal("poll: %s", strerror(errno));
		if (!instant_before(instant_now(), a->trim_at)) {
			a->trim_at = INSTANT_NEVER;
			trim_memory();
		}
		beat(a);
		/* Read notifications first: a daemon may have reported
		 * readiness and then died. */
		on_notify(a, a->place.run.notify);
		if (a->move.old_notify >= 0)
			on_notify(a, a->move.old_notify);
		on_signals(a);
		agent_log_read(&a->log);
		if (fds[3].revents != 0)
			configuration_serve(&a->configuration, &a->children);
		if (a->phase >= LEAVING &&
		    !instant_before(instant_now(), a->deadline))
			on_deadline(a);
	}
}

/* --- Start and end. --- */

static int
signals_open(void)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGUSR1);
	sigaddset(&set, RESTART_SIGNAL);
	sigprocmask(SIG_BLOCK, &set, NULL);
	/* A shell starts background jobs with SIGINT ignored. Consul obeys the
	 * signal there, too. */
	signal(SIGINT, SIG_DFL);
	fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (fd < 0)
		fatal("signalfd: %s", strerror(errno));
	return (fd);
}

static void
log_warnings(const struct config *config)
{
	size_t i;

	for (i = 0; i < config->warning_count; i++)
		log_warn(LOG_NAME, config->warnings[i], "");
}

static void
agent_end(struct agent *a)
{
	struct slice rest = buf_slice(&a->listeners);
	size_t size;

	place_remove(&a->place);
	log_info(LOG_NAME,
	    a->is_server ? "consul server down" : "consul client down", "");
	log_info(LOG_NAME, "shutdown complete", "");
	while ((size = slice_find(rest, '\n', 0)) != SIZE_MAX) {
		log_info(LOG_NAME, "Stopping server", "%.*s",
		    SLICE_ARGS(slice_head(rest, size)));
		rest = slice_tail(rest, size + 1);
	}
	log_info(LOG_NAME, "Waiting for endpoints to shut down", "");
	log_info(LOG_NAME, "Endpoints down", "");
	log_info(LOG_NAME, "Exit code", "code=%d", a->exit_status);
	buf_deinit(&a->listeners);
}

/* Log only the files that were taken over from another user, not those that
 * were created. */
static void
log_taken_over(char *report)
{
	char *line, *rest;

	for (line = strtok_r(report, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest)) {
		if (strncmp(line, PLACE_TOOK_OVER, strlen(PLACE_TOOK_OVER)) ==
		    0)
			log_info(LOG_NAME, line, "");
	}
}

/* Make the agent's directories. *report lists what was done; the caller frees
 * it. */
static enum err
agent_place(struct agent *a, const struct config *config, char **report,
    struct buf *why)
{
	size_t size = 0;
	FILE *stream = open_memstream(report, &size);
	enum err err;

	if (stream == NULL)
		fatal("open_memstream: %s", strerror(errno));
	err = place_make(&a->place, config, stream, why);
	fclose(stream);
	return (err);
}

static void
log_begin(struct agent *a, const struct config *config)
{
	agent_banner_print(config);
	log_set_level(config->log_level);
	log_set_json(config->log_json);
	agent_log_tap(&a->log, config->log_level);
	log_warnings(config);
}

/* Check what Consul checks after its banner. Nothing has been made by then. */
static bool
is_start_refused(struct agent *a, struct config *config)
{
	struct buf why = { 0 };
	enum err err = config_check_start(config, &why);

	if (err != ERR_OK) {
		config_blame_loaded(
		    config, a->children.argc, a->children.argv, NULL, &why);
		place_node_id(config, a->place.node_id);
		config->node_id = a->place.node_id;
		log_begin(a, config);
		log_error(LOG_NAME, "Error starting agent", "error=\"%s\"",
		    buf_text(&why));
		log_info(LOG_NAME, "Exit code", "code=1");
	}
	buf_deinit(&why);
	return (err != ERR_OK);
}

static bool
is_placed(struct agent *a, struct config *config)
{
	struct buf why = { 0 };
	char *report = NULL;
	enum err err = agent_place(a, config, &report, &why);

	if (err == ERR_OK) {
		err = configuration_listen(
		    &a->configuration, a->place.run.path, &why);
		if (err != ERR_OK)
			place_remove(&a->place);
	}
	if (err == ERR_OK) {
		config->node_id = a->place.node_id;
		log_begin(a, config);
		log_taken_over(report);
		place_warn(&a->place);
	} else
		fprintf(stderr, "==> %s\n", buf_text(&why));
	free(report);
	buf_deinit(&why);
	return (err == ERR_OK);
}

/* Each thread has capabilities of its own, so the threads start last. */
static void
daemons_start(struct children *c, bool has_root_scripts)
{
	privsep_narrow_launcher(has_root_scripts);
	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++)
		child_start(c, &c->items[id], instant_now());
	privsep_confine_parent(PARENT_launcher, has_root_scripts);
	log_output_start();
	agent_log_start();
}

/*
 * Start the agent, and free the configuration, which the running launcher does
 * not need.
 */
static int
agent_start(struct agent *a, struct config *config)
{
	bool has_root_scripts =
	    script_account_is_root(config->keys.script_user);

	if (is_start_refused(a, config) || !is_placed(a, config)) {
		config_free(config);
		return (1);
	}
	agent_listeners_put(config, &a->listeners);
	a->leaves_on_terminate = config->leave_on_terminate;
	a->leaves_on_interrupt = !config->skip_leave_on_interrupt;
	a->is_server = config->is_server;
	a->children.log = a->log.output;
	a->children.run_dir = a->place.run.path;
	a->children.node_id = a->place.node_id;
	move_init(&a->move, &a->place, &a->configuration, &a->children);
	config_free(config);
	malloc_trim(0);
	daemons_start(&a->children, has_root_scripts);
	return (0);
}

/* Errors in the flags are followed by the list of flags; other errors are
 * not. */
static struct config *
configuration_read(int argc, char **argv)
{
	struct config *config = NULL;
	struct config_flags flags;
	struct buf why = { 0 };
	struct arena arena;
	enum err err;

	/* A core file would have the tokens and keys. */
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
	arena_init(&arena);
	err = config_flags_read(argc, argv, &arena, &flags, &why);
	arena_deinit(&arena);
	if (err == ERR_OK)
		config = config_load(argc, argv, &why);
	if (config != NULL && tls_reader_check(config, &why) != ERR_OK) {
		config_blame_loaded(config, argc, argv, NULL, &why);
		config_free(config);
		config = NULL;
	}
	if (err == ERR_INVALID) {
		fprintf(stderr, "%s\n", buf_text(&why));
		flags_usage(stderr, config_flag_table);
		fprintf(
		    stderr, "==> error parsing flags: %s\n", buf_text(&why));
	} else if (config == NULL) {
		fprintf(stderr, "==> %s\n", buf_text(&why));
	}
	buf_deinit(&why);
	return (config);
}

/* Called before signals are blocked, as it may wait a minute for syslog. */
static bool
log_open(struct agent_log *log, const struct config *config)
{
	struct buf why = { 0 };
	enum err err = agent_log_open(log, config, &why);

	if (err != ERR_OK)
		fprintf(stderr, "==> %s\n", buf_text(&why));
	buf_deinit(&why);
	return (err == ERR_OK);
}

/* Refuse sockets of a socket unit: nobody would accept connections there. */
static bool
were_sockets_given(void)
{
	const char *count = getenv("LISTEN_FDS"), *pid = getenv("LISTEN_PID");

	if (count == NULL || pid == NULL || strtol(count, NULL, 10) <= 0 ||
	    strtol(pid, NULL, 10) != (long)getpid())
		return (false);
	fprintf(
	    stderr, ADVICE("==> LISTEN_FDS: `proconsul agent` takes no sockets "
			   "from a service manager: start the daemons as units "
			   "of their own (proconsul.target with "
			   "proconsul-httpd.socket and proconsul-dnsd.socket), "
			   "or the agent without a socket unit\n"));
	return (true);
}

static int
agent_main(int argc, char **argv)
{
	struct agent a = { .phase = STARTING, .deadline = INSTANT_NEVER };
	char home[PLACE_PATH_MAX];
	struct buf why = { 0 };
	struct config *config;

	if (argc == 1 && strcmp(argv[0], "-h") == 0) {
		printf("Usage: %s agent [options]\n\n"
		       "  Runs an agent, the part of Consul that every node "
		       "has, until it\n  is interrupted.\n",
		    program_invocation_short_name);
		flags_help(stdout, config_flag_table);
		return (0);
	}
	if (were_sockets_given())
		return (1);
	config = configuration_read(argc, argv);
	if (config == NULL)
		return (1);
	if (!programs_find_home(home, &why)) {
		fprintf(stderr, "==> %s\n", buf_text(&why));
		buf_deinit(&why);
		config_free(config);
		return (1);
	}
	if (!log_open(&a.log, config)) {
		config_free(config);
		return (1);
	}
	a.signals = signals_open();
	beat_start(&a);
	children_init(&a.children);
	children_read_watchdog(&a.children);
	a.children.home = home;
	a.children.argc = argc;
	a.children.argv = argv;
	if (agent_start(&a, config) != 0)
		return (1);
	a.trim_at = instant_add(instant_now(), SECONDS(TRIM_AFTER_S));
	loop(&a);
	agent_log_read(&a.log);
	agent_end(&a);
	agent_log_close(&a.log);
	return (a.exit_status);
}

static const struct flag *
agent_flags(void **options UNUSED)
{
	return (config_flag_table);
}

const struct command_spec agent_spec = {
	.usage = "agent [options]",
	.about = "Runs an agent, the part of Consul that every node has, until "
		 "it is interrupted.",
	.options = agent_flags,
	.main = agent_main,
};
