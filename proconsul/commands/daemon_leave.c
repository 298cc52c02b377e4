/* `daemon leave`: makes gossipd leave the cluster before the daemons of this
 * machine are stopped. */
#include <signal.h>

#include "invocation.h"
#include "proconsul/lib/command.h"
#include "proconsul/launcher/daemon_process.h"

#define LEAVE_MS 15000 /* as long as the launcher waits */

/* clang-format off */
#define LEAVE_OPTIONS(F)                                                       \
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
leave_work(struct run *run, const void *options)
{
	const struct leave_options *o = options;
	struct daemon_process p;
	bool wanted = false, is_over;

	if (*o->run_dir == '\0')
		return (say_error("Must specify -run-dir"));
	if (is_wanted(run, o, &wanted) != ERR_OK)
		return (run_fail(run, "Config validation failed"));
	if (!wanted)
		return (0);
	if (daemon_process_open(&p, o->run_dir, DAEMON_gossipd, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Cannot leave"));
	if (daemon_process_signal(&p, SIGUSR1, &run->why) != ERR_OK) {
		daemon_process_close(&p);
		return (run_fail(run, "Cannot leave"));
	}
	is_over = daemon_process_wait(&p, LEAVE_MS);
	daemon_process_close(&p);
	return (is_over ? 0 : say_error("Timeout on graceful leave"));
}

const struct command_spec daemon_leave_spec = {
	.usage = "daemon leave [options] [AGENT_OPTION...]",
	.about = "Makes gossipd leave the cluster and end, before the other "
		 "daemons of this machine are stopped; given the options of "
		 "the agent, only if leave_on_terminate is true there. Waits "
		 "until it is done, 15 seconds at most.",
	.options = leave_options,
	.takes_agent_flags = true,
	.work = leave_work,
};
