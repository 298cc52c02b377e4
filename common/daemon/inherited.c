/* Resets timers, signals and standard descriptors; see inherited.h. */
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "common/base/bytes.h"
#include "inherited.h"

/* The next file would get the number of a closed descriptor, and with it the
 * log. /dev/null is opened for the wrong direction, so that using it still
 * fails. A root without /dev gets a socket that is not connected. */
static void
descriptors_fill(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
		int mode = fd == STDIN_FILENO ? O_WRONLY : O_RDONLY;

		if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", mode) < 0)
			/* cppcheck-suppress leakReturnValNotUsed */
			(void)socket(AF_UNIX, SOCK_STREAM, 0);
	}
}

/* If SIGCHLD is ignored, the kernel reaps children and reports nothing.
 * SIGALRM and SIGPROF enforce limits on time. */
static void
signals_reset(void)
{
	static const int needed[] = { SIGCHLD, SIGTERM, SIGALRM, SIGPROF };
	sigset_t none;

	for (size_t i = 0; i < COUNT_OF(needed); i++)
		signal(needed[i], SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

void
inherited_reset(void)
{
	static const struct itimerval stopped;

	setitimer(ITIMER_REAL, &stopped, NULL);
	setitimer(ITIMER_VIRTUAL, &stopped, NULL);
	setitimer(ITIMER_PROF, &stopped, NULL);
	signals_reset();
	descriptors_fill();
}
