/*
 * New and spare subreapers; see subreapers.h.
 *
 * Tests  tests/healthd/runner_test.c
 */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "healthd/helper.h"
#include "subreaper.h"
#include "subreapers.h"

#define SPARE_TIME SECONDS(3)

static int
subreaper_fork(const struct subreapers *all, struct subreaper_end *end)
{
	int line[2], size = 2 * HELPER_MESSAGE_MAX, error;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, line) != 0)
		return (errno);
	(void)setsockopt(line[0], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	pid = fork();
	if (pid == 0)
		subreaper_main(line[1], &all->limits);
	error = pid < 0 ? errno : 0;
	close(line[1]);
	if (error != 0)
		close(line[0]);
	else
		*end = (struct subreaper_end){ pid, line[0] };
	return (error);
}

/* The subreaper ends when its socket does. */
static void
spare_drop(struct subreapers *all, size_t i)
{
	close(all->spares[i].end.line);
	all->spare_count--;
	memmove(&all->spares[i], &all->spares[i + 1],
	    (all->spare_count - i) * sizeof(*all->spares));
}

/* Scripts can send signals to a spare, so it may be stopped or dead. */
int
subreapers_launch(struct subreapers *all, const struct launch *launch,
    struct subreaper_end *out)
{
	struct subreaper_end end = { .line = -1 };
	int error;

	while (all->spare_count > 0) {
		const struct spare *last = &all->spares[all->spare_count - 1];

		(void)kill(last->end.pid, SIGCONT);
		if (launch_send(last->end.line, launch) == 0) {
			*out = last->end;
			all->spare_count--;
			return (0);
		}
		spare_drop(all, all->spare_count - 1);
	}
	if ((error = subreaper_fork(all, &end)) != 0)
		return (error);
	if ((error = launch_send(end.line, launch)) != 0)
		close(end.line);
	else
		*out = end;
	return (error);
}

bool
subreapers_spare(struct subreapers *all, struct subreaper_end end)
{
	if (all->spare_count == SPARES_MAX)
		return (false);
	all->spares[all->spare_count++] =
	    (struct spare){ end, instant_add(instant_now(), SPARE_TIME) };
	return (true);
}

void
subreapers_ended(struct subreapers *all, pid_t pid)
{
	for (size_t i = all->spare_count; i > 0; i--)
		if (all->spares[i - 1].end.pid == pid)
			spare_drop(all, i - 1);
}

struct instant
subreapers_due(const struct subreapers *all)
{
	return (all->spare_count > 0 ? all->spares[0].until : INSTANT_NEVER);
}

void
subreapers_expire(struct subreapers *all, struct instant now)
{
	while (!instant_before(now, subreapers_due(all))) {
		(void)kill(all->spares[0].end.pid, SIGCONT);
		spare_drop(all, 0);
	}
}
