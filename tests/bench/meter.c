/*
 * Measures what a request costs some processes, in CPU time and system calls.
 * counts.py runs it in a machine whose clock counts instructions.
 *
 *	meter dns|http ADDRESS CALLERS ROUNDS WORDS COUNT [PID...] <request
 *
 * In a round, all callers send the request, and then all read their answers,
 * which must have WORDS exactly COUNT times. Each ### in the request becomes a
 * number that runs from 000 to 999. A first pass of ROUNDS fills the caches,
 * and without a PID it is the only one.
 *
 * Each further pass prints a line with "ns" or "calls", and the mean for a
 * request in each process. The calls have passes of their own, since counting
 * them takes time. That needs root and tracefs.
 */
#include <sys/syscall.h>

#include <err.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/perf_event.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "exchange.h"

#define TRACEPOINT    "/sys/kernel/tracing/events/raw_syscalls/sys_enter/id"
#define FIRST_PID     7 /* among the arguments */
#define CALLERS_MAX   128
#define PROCESSES_MAX 64
#define THREADS_MAX   64
#define PASSES	      3
#define REST_US	      2000 /* for the work that follows the last answer */

struct load {
	bool is_dns;
	int callers[CALLERS_MAX];
	size_t caller_count, rounds;
	const char *words; /* lent */
	size_t word_count;
	struct buf pattern, request, answer;
	unsigned sent;
};

struct process {
	pid_t pid;
	int counters[THREADS_MAX]; /* of system calls */
	size_t counter_count;
};

typedef uint64_t reading_fn(const struct process *);

/* --- The load. --- */

static struct slice
request_next(struct load *l)
{
	char number[4];
	void *at;

	snprintf(number, sizeof(number), "%03u", l->sent++ % 1000);
	buf_reset(&l->request);
	buf_put_slice(&l->request, buf_slice(&l->pattern));
	while (
	    (at = memmem(l->request.data, l->request.size, "###", 3)) != NULL)
		memcpy(at, number, 3);
	return (buf_slice(&l->request));
}

static void
pass_run(struct load *l)
{
	for (size_t round = 0; round < l->rounds; round++) {
		for (size_t i = 0; i < l->caller_count; i++)
			exchange_send(l->callers[i], request_next(l));
		for (size_t i = 0; i < l->caller_count; i++) {
			exchange_receive(l->callers[i], l->is_dns, &l->answer);
			exchange_check(buf_slice(&l->answer), l->is_dns,
			    l->words, l->word_count);
		}
	}
	usleep(REST_US);
}

/* --- Readings. --- */

static uint64_t
time_read(const struct process *p)
{
	struct timespec used;
	clockid_t id;

	if (clock_getcpuclockid(p->pid, &id) != 0 ||
	    clock_gettime(id, &used) < 0)
		errx(1, "process %d has ended", p->pid);
	return ((uint64_t)used.tv_sec * 1000000000 + (uint64_t)used.tv_nsec);
}

static uint64_t
tracepoint_id(void)
{
	char text[32] = "";
	int fd = open(TRACEPOINT, O_RDONLY);

	if (fd < 0 || read(fd, text, sizeof(text) - 1) <= 0)
		err(1, TRACEPOINT);
	close(fd);
	return (strtoull(text, NULL, 10));
}

static void
counters_open(struct process *p)
{
	struct perf_event_attr event = { .type = PERF_TYPE_TRACEPOINT,
		.size = sizeof(event),
		.config = tracepoint_id() };
	char pattern[64];
	glob_t threads;

	snprintf(pattern, sizeof(pattern), "/proc/%d/task/*", p->pid);
	if (glob(pattern, 0, NULL, &threads) != 0 ||
	    threads.gl_pathc > THREADS_MAX)
		errx(
		    1, "process %d has ended, or has too many threads", p->pid);
	for (size_t i = 0; i < threads.gl_pathc; i++) {
		long id = strtol(basename(threads.gl_pathv[i]), NULL, 10);
		long fd =
		    syscall(SYS_perf_event_open, &event, id, -1L, -1L, 0L);

		if (fd < 0)
			err(1, "perf_event_open");
		p->counters[p->counter_count++] = (int)fd;
	}
	globfree(&threads);
}

static uint64_t
calls_read(const struct process *p)
{
	uint64_t sum = 0, count;

	for (size_t i = 0; i < p->counter_count; i++) {
		if (read(p->counters[i], &count, sizeof(count)) < 0)
			err(1, "read");
		sum += count;
	}
	return (sum);
}

static void
pass_measure(struct load *l, const struct process *all, size_t count,
    const char *unit, reading_fn *reading)
{
	double requests = (double)(l->rounds * l->caller_count);
	uint64_t before[PROCESSES_MAX];

	for (size_t i = 0; i < count; i++)
		before[i] = reading(&all[i]);
	pass_run(l);
	printf("%s", unit);
	for (size_t i = 0; i < count; i++)
		printf(
		    " %.2f", (double)(reading(&all[i]) - before[i]) / requests);
	printf("\n");
}

static void
measure(struct load *l, char **pids, size_t count)
{
	static struct process all[PROCESSES_MAX];

	for (size_t i = 0; i < count; i++)
		all[i].pid = (pid_t)strtol(pids[i], NULL, 10);
	for (size_t pass = 0; pass < PASSES; pass++)
		pass_measure(l, all, count, "ns", time_read);
	for (size_t i = 0; i < count; i++)
		counters_open(&all[i]);
	for (size_t pass = 0; pass < PASSES; pass++)
		pass_measure(l, all, count, "calls", calls_read);
}

int
main(int argc, char **argv)
{
	static struct load l;

	if (argc < FIRST_PID || argc > FIRST_PID + PROCESSES_MAX)
		errx(2, "usage: meter dns|http ADDRESS CALLERS ROUNDS WORDS "
			"COUNT [PID...]");
	l.is_dns = strcmp(argv[1], "dns") == 0;
	l.caller_count = strtoul(argv[3], NULL, 10);
	l.rounds = strtoul(argv[4], NULL, 10);
	l.words = argv[5];
	l.word_count = strtoul(argv[6], NULL, 10);
	if (l.caller_count > CALLERS_MAX || l.words[0] == '\0')
		errx(2, "there are too many callers, or no words");
	while (exchange_read(STDIN_FILENO, &l.pattern))
		continue;
	for (size_t i = 0; i < l.caller_count; i++)
		l.callers[i] = exchange_dial(argv[2], l.is_dns);
	pass_run(&l);
	if (argc > FIRST_PID)
		measure(&l, argv + FIRST_PID, (size_t)argc - FIRST_PID);
	return (0);
}
