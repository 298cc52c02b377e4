/*
 * A stand-in for a starved CPU. Preloaded into an agent, this library delays a
 * child that checks input for the launcher, once that has set its alarm. With
 * TEST_CHECKER=FILE, the first such child after FILE was made removes it and
 * sleeps. With TEST_CHECKER=busy, each one computes for ever.
 */
#include <sys/time.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DELAY_S 11 /* longer than a running daemon waits for the reader */

unsigned
alarm(unsigned seconds)
{
	const struct itimerval timer = { .it_value.tv_sec = seconds };
	const char *plan = getenv("TEST_CHECKER");

	setitimer(ITIMER_REAL, &timer, NULL);
	if (plan == NULL ||
	    strcmp(program_invocation_short_name, "proconsul") != 0)
		return (0);
	if (strcmp(plan, "busy") == 0) {
		const struct itimerval soon = { .it_value.tv_usec = 100000 };
		struct itimerval cpu;

		/* Shorten a limit of the CPU time, to spare the machine. */
		getitimer(ITIMER_PROF, &cpu);
		if (cpu.it_value.tv_sec > 0)
			setitimer(ITIMER_PROF, &soon, NULL);
		for (;;)
			continue;
	}
	if (unlink(plan) == 0)
		sleep(DELAY_S);
	return (0);
}
