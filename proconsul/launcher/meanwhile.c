/* Runs a slow step beside the parent's loop; see meanwhile.h. */
#include <malloc.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "meanwhile.h"

#define SOON_MS 20

struct step {
	void (*run)(void *arg);
	void *arg;
	int ended; /* owned; an eventfd */
};

static meanwhile_turn_fn *turn;
static void *turn_arg;
static bool is_waiting;

void
meanwhile_set(meanwhile_turn_fn *function, void *arg)
{
	/* A heap of the thread's own would outlast it. */
	(void)mallopt(M_ARENA_MAX, 1);
	turn = function;
	turn_arg = arg;
}

static void *
thread_main(void *arg)
{
	const struct step *step = arg;

	step->run(step->arg);
	(void)eventfd_write(step->ended, 1);
	return (NULL);
}

static void
end_await(const struct step *step)
{
	struct pollfd ended = { .fd = step->ended, .events = POLLIN };

	is_waiting = true;
	for (int ms = SOON_MS; poll(&ended, 1, ms) != 1; ms = 0)
		turn(turn_arg, step->ended);
	is_waiting = false;
}

void
meanwhile_run(void (*run)(void *arg), void *arg)
{
	struct step step = { run, arg, -1 };
	pthread_t thread;

	if (turn != NULL && !is_waiting)
		step.ended = eventfd(0, EFD_CLOEXEC);
	if (step.ended >= 0 &&
	    pthread_create(&thread, NULL, thread_main, &step) == 0) {
		end_await(&step);
		pthread_join(thread, NULL);
	} else {
		run(arg);
	}
	if (step.ended >= 0)
		close(step.ended);
}

bool
meanwhile_is_waiting(void)
{
	return (is_waiting);
}
