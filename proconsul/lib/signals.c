/* Signals as a descriptor to read; see signals.h. */
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "common/log/log.h"
#include "signals.h"

/*
 * Returns whether we were started with this signal ignored, as nohup does with
 * SIGHUP.
 */
static bool
is_ignored(int signal)
{
	struct sigaction action;

	return (sigaction(signal, NULL, &action) == 0 &&
		action.sa_handler == SIG_IGN);
}

int
signals_open(void)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGCHLD);
	if (!is_ignored(SIGHUP))
		sigaddset(&set, SIGHUP);
	if (sigprocmask(SIG_BLOCK, &set, NULL) != 0)
		fatal("sigprocmask: %m");
	/* A shell starts background jobs with SIGINT ignored. Consul obeys the
	 * signal there, too. */
	signal(SIGINT, SIG_DFL);
	if ((fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC)) == -1)
		fatal("signalfd: %m");
	return (fd);
}

bool
signals_came(int fd)
{
	struct signalfd_siginfo info;
	bool has_come = false;

	while (read(fd, &info, sizeof(info)) == (ssize_t)sizeof(info))
		has_come |= info.ssi_signo != SIGCHLD;
	return (has_come);
}
