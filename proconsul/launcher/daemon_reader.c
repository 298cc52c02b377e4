/* `daemon reader`: reads the configuration's files for one daemon that has no
 * launcher; see common/daemon/configuration.h. */
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "accepted.h"
#include "common/base/called.h"
#include "common/daemon/privsep.h"
#include "common/daemon/privsep_parents.h"
#include "configuration_server.h"
#include "finder_start.h"
#include "proconsul/lib/command.h"

/* Wait for the daemon's next request. Returns false if that fails. */
static bool
request_await(int ended)
{
	struct pollfd fds[] = { { STDIN_FILENO, POLLIN, 0 },
		{ ended, POLLIN, 0 } };

	while (poll(fds, 2, -1) > 0) {
		finders_reap(ended);
		if (fds[0].revents != 0)
			return (true);
	}
	return (false);
}

static int
reader_work(struct run *run, const void *options UNUSED)
{
	enum daemon_id id = configuration_daemon_at(STDIN_FILENO);
	int ended = finders_watch(), type = 0;
	socklen_t size = sizeof(type);

	if (getsockopt(STDIN_FILENO, SOL_SOCKET, SO_TYPE, &type, &size) != 0 ||
	    type != SOCK_SEQPACKET)
		return (
		    say_error(ADVICE("Standard input must be the connection of "
				     "a daemon: see proconsul-daemon(8)")));
	/* Its unit lets no reader change users. One that may do so has another
	 * service manager, and starts the finders itself, as a keeper does. */
	privsep_confine_parent(
	    privsep_may_change_users() ? PARENT_keeper : PARENT_reader, false);
	if (geteuid() == 0 && !privsep_may_change_users())
		privsep_hide_sockets(STDIN_FILENO, id == DAEMON_gossipd);
	/* Without their folder the readers share nothing, and must keep
	 * nothing. */
	while (request_await(ended) && configuration_answer(STDIN_FILENO, id,
					   run->agent_argc, run->agent_argv))
		accepted_forget_own();
	return (0);
}

const struct command_spec daemon_reader_spec = {
	.usage = "daemon reader [AGENT_OPTION...]",
	.about = "Sends copies of the configuration files that the options "
		 "name to the daemon that is connected to standard input, at "
		 "its start and at each reload. Ends when that daemon ends.",
	.takes_agent_flags = true,
	.work = reader_work,
};
