/* Runs a child that checks input; see checker.h. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "checker.h"
#include "common/base/file.h"

#define CPU_S		  8
#define STUCK_S		  300 /* ends a child that waits, and so uses no CPU */
#define VERDICT_BYTES_MAX 65536

/* Both timers survive exec. RLIMIT_CPU would do too, but a unit may forbid
 * setrlimit(). */
static void
timers_start(void)
{
	const struct itimerval cpu = { .it_value.tv_sec = CPU_S };

	(void)setitimer(ITIMER_PROF, &cpu, NULL);
	alarm(STUCK_S);
}

static void
cause_put(int status, struct buf *why)
{
	if (!WIFSIGNALED(status))
		buf_printf(why, "exit status %d", WEXITSTATUS(status));
	else if (WTERMSIG(status) == SIGPROF)
		buf_printf(why, "it has used up its %d s of CPU time", CPU_S);
	else if (WTERMSIG(status) == SIGALRM)
		buf_printf(why, "it has not finished in %d s", STUCK_S);
	else
		buf_printf(why, "signal: %s", strsignal(WTERMSIG(status)));
}

bool
checker_run(const char *name, checker_fn *check, const void *input,
    struct buf *verdict, struct buf *why)
{
	int ends[2], status = 0, error;
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return (FAIL(why, false, "%s has failed: pipe: %s", name,
		    strerror(errno)));
	pid = fork();
	error = errno;
	if (pid == 0) {
		timers_start();
		check(input, ends[1]);
		_exit(1);
	}
	close(ends[1]);
	(void)file_read_open(ends[0], VERDICT_BYTES_MAX, verdict);
	close(ends[0]);
	if (pid < 0)
		return (FAIL(why, false, "%s has failed: fork: %s", name,
		    strerror(error)));
	waitpid(pid, &status, 0);
	if (verdict->size > 0)
		return (true);
	buf_printf(why, "%s has failed: ", name);
	cause_put(status, why);
	return (false);
}
