/* `daemon leave`: makes gossipd leave the cluster before the daemons of this
 * machine are stopped. */
#include <signal.h>
#include <unistd.h>

#include "common/model/restart.h"
#include "invocation.h"
#include "proconsul/lib/command.h"
#include "proconsul/launcher/daemon_process.h"
#include "units.h"

#define LEAVE_MS 15000 /* as long as the launcher waits */

/* clang-format off */
#define LEAVE_OPTIONS(F)                                                       \
	F(BOOL, is_as_configured, "as-configured", "", false,                  \
	    "Do what the agent would do on SIGTERM, according to the "         \
	    "running configuration. If restart_grace is set, tell the other "  \
	    "members that this agent is only restarting. Otherwise leave "     \
	    "the cluster only if leave_on_terminate is true.")                 \
	F(TEXT, run_dir, "run-dir", "string", "",                              \
	    "Run directory of the daemons.")
OPTIONS(leave_options, LEAVE_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

/* Leave if leave_on_terminate is true in the agent's configuration, or if no
 * agent flags were given to find the configuration by. */
static enum err
is_wanted(struct run *run, const struct leave_options *o, bool *wanted)
{
	struct config *config;

	*wanted = true;
	if (run->agent_argc == 0)
		return (ERR_OK);
	config = invocation_accepted(
	    o->run_dir, run->agent_argc, run->agent_argv, &run->why);
	if (config == NULL)
		return (ERR_INVALID);
	*wanted = config->leave_on_terminate;
	config_free(config);
	return (ERR_OK);
}

static int
gossipd_leave(struct run *run, const char *run_dir)
{
	struct daemon_process p;
	bool is_over;

	if (daemon_process_open(&p, run_dir, DAEMON_gossipd, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Cannot leave the cluster"));
	if (daemon_process_signal(&p, SIGUSR1, &run->why) != ERR_OK) {
		daemon_process_close(&p);
		return (run_fail(run, "Cannot leave the cluster"));
	}
	is_over = daemon_process_wait(&p, LEAVE_MS);
	daemon_process_close(&p);
	return (is_over ? 0 : say_error("Timeout on graceful leave"));
}

/* Tell a daemon that the coming stop is for a restart; see restart.h. */
static int
restart_announce(struct run *run, const char *run_dir, enum daemon_id id)
{
	struct daemon_process p;
	enum err err = daemon_process_open(&p, run_dir, id, &run->why);

	if (err == ERR_OK)
		err = daemon_process_signal(&p, RESTART_SIGNAL, &run->why);
	daemon_process_close(&p);
	return (
	    err == ERR_OK
		? 0
		: run_fail(run, "Cannot announce the restart to the cluster"));
}

/* Returns whether gossipd has run with this run directory, and has exited. */
static bool
gossipd_has_exited(struct run *run, const char *run_dir)
{
	const char *page = run_printf(run, "%s/" METRICS_FOLDER "/%s", run_dir,
	    daemon_name(DAEMON_gossipd));
	struct daemon_process p;
	bool is_running = daemon_process_open(
			      &p, run_dir, DAEMON_gossipd, &run->why) == ERR_OK;

	daemon_process_close(&p);
	buf_reset(&run->why);
	return (!is_running && access(page, R_OK) == 0);
}

/* Do what the launcher does at SIGTERM. The flags are those of the running
 * gossipd, because a copy that lacked -server would make a server leave. */
static int
leave_as_configured(struct run *run, const char *run_dir)
{
	struct config *config;
	int status = 0;

	if (gossipd_has_exited(run, run_dir)) {
		puts("Nothing to do: gossipd has stopped already, as it does "
		     "when the agent leaves its cluster");
		return (0);
	}
	if ((config = units_config_of(run, run_dir, DAEMON_gossipd)) == NULL)
		return (run_fail(run, "Cannot leave the cluster"));
	if (config->keys.restart_grace.ns > 0) {
		status = restart_announce(run, run_dir, DAEMON_gossipd);
		status |= restart_announce(run, run_dir, DAEMON_healthd);
	} else if (config->leave_on_terminate) {
		status = gossipd_leave(run, run_dir);
	}
	config_free(config);
	return (status);
}

static int
leave_work(struct run *run, const void *options)
{
	const struct leave_options *o = options;
	bool wanted = false;

	if (*o->run_dir == '\0')
		return (say_error("Must specify -run-dir"));
	if (o->is_as_configured && run->agent_argc > 0)
		return (say_error(
		    "-as-configured cannot be combined with agent options"));
	if (o->is_as_configured)
		return (leave_as_configured(run, o->run_dir));
	if (is_wanted(run, o, &wanted) != ERR_OK)
		return (run_fail(run, "Config validation failed"));
	return (wanted ? gossipd_leave(run, o->run_dir) : 0);
}

const struct command_spec daemon_leave_spec = {
	.usage = "daemon leave [options] [AGENT_OPTION...]",
	.about = "Tells gossipd to leave the cluster and exit. Run this "
		 "command before stopping the other daemons on this machine. "
		 "If agent options are given, gossipd leaves only if those "
		 "options set leave_on_terminate to true. Waits up to 15 "
		 "seconds for gossipd to finish.",
	.options = leave_options,
	.takes_agent_flags = true,
	.work = leave_work,
};
