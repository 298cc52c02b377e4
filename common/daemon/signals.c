/* Obeys or ignores a signal depending on its sender; see signals.h. */
#include <errno.h>
#include <signal.h>

#include "common/log/log.h"
#include "notify.h"
#include "signals.h"

/* Global, because a signal handler gets no argument of ours. */
static pid_t launcher_pid;
static int launcher_socket = -1;

static void
on_signal(int number, siginfo_t *info, void *context UNUSED)
{
	int error = errno;

	if (info->si_code == SI_QUEUE || info->si_pid == launcher_pid)
		ev_feed_signal(number);
	else if (number == SIGTERM)
		notify_send(launcher_socket, NOTIFY_RESTART);
	errno = error;
}

void
signals_init(pid_t launcher, int notify)
{
	launcher_pid = launcher;
	launcher_socket = notify;
}

void
signal_start(struct ev_loop *loop, ev_signal *w)
{
	struct sigaction action = { .sa_sigaction = on_signal,
		.sa_flags = SA_SIGINFO | SA_RESTART };

	ev_signal_start(loop, w);
	if (launcher_pid == 0)
		return;
	/* Replace libev's handler, which does not see the sender. */
	sigfillset(&action.sa_mask);
	if (sigaction(w->signum, &action, NULL) != 0)
		fatal("sigaction: %s", strerror(errno));
}
