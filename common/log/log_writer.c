/* Writes lines without waiting for their destination; see log_writer.h. */
#include <signal.h>

#include "crash_report.h"
#include "log_writer.h"

#define FLUSH_MS     1000
#define PAUSE_MS_MIN 10 /* after a write that took nothing; it doubles */
#define PAUSE_MS_MAX 640
#define YIELD	     MILLISECONDS(50) /* in each second */
#define STACK_BYTES  ((size_t)256 * 1024)

static struct timespec
deadline_in(long ms)
{
	struct timespec at;

	clock_gettime(CLOCK_MONOTONIC, &at);
	at.tv_nsec += ms * 1000000;
	at.tv_sec += at.tv_nsec / 1000000000;
	at.tv_nsec %= 1000000000;
	return (at);
}

/* Returns false if the deadline has passed. The caller holds the lock. */
static bool
change_await(struct log_writer *w, struct timespec deadline)
{
	return (pthread_cond_clockwait(
		    &w->changed, &w->lock, CLOCK_MONOTONIC, &deadline) == 0);
}

/* The lock is freed first, or a thread that wakes at once would have to sleep
 * again until it gets the lock. */
static void
unlock_and_notify(struct log_writer *w)
{
	pthread_mutex_unlock(&w->lock);
	pthread_cond_broadcast(&w->changed);
}

/* Remove the bytes that were written. Returns false if there are none. */
static bool
advance(struct log_writer *w, size_t size)
{
	if (size == 0)
		return (false);
	backlog_take(&w->backlog, size);
	w->patience = deadline_in(FLUSH_MS);
	return (true);
}

/* Without a thread, write as much as the destination takes at once. */
static void
offer(struct log_writer *w)
{
	while (!w->has_thread && !backlog_is_empty(&w->backlog) &&
	       advance(w, w->write(w->arg, backlog_front(&w->backlog), false)))
		continue;
}

void
log_writer_init(struct log_writer *w, log_writer_fn *write,
    backlog_note_fn *note, void *arg)
{
	*w = (struct log_writer){
		.write = write,
		.note = note,
		.arg = arg,
		.lock = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP,
		.changed = PTHREAD_COND_INITIALIZER,
	};
	sem_init(&w->has_lines, 0, 0);
}

/* --- The thread. --- */

/* Write all lines. The lock is free during each write. */
static void
drain(struct log_writer *w)
{
	long pause_ms = PAUSE_MS_MIN;

	while (!backlog_is_empty(&w->backlog)) {
		struct slice line = backlog_front(&w->backlog);
		size_t size;

		pthread_mutex_unlock(&w->lock);
		size = w->write(w->arg, line, true);
		pthread_mutex_lock(&w->lock);
		if (advance(w, size)) {
			pause_ms = PAUSE_MS_MIN;
			continue;
		}
		(void)change_await(w, deadline_in(pause_ms));
		if (pause_ms < PAUSE_MS_MAX)
			pause_ms *= 2;
	}
}

static void *
work(void *arg)
{
	struct log_writer *w = arg;

	pthread_mutex_lock(&w->lock);
	w->has_thread = true;
	pthread_cond_broadcast(&w->changed);
	for (;;) {
		drain(w);
		unlock_and_notify(w);
		(void)sem_wait(&w->has_lines);
		pthread_mutex_lock(&w->lock);
	}
	return (NULL);
}

/* The thread takes no signals, except those that report its own faults. */
static bool
thread_start(struct log_writer *w)
{
	sigset_t blocked, before;
	pthread_attr_t attributes;
	pthread_t thread;
	int error;

	sigfillset(&blocked);
	sigdelset(&blocked, SIGSYS);
	crash_report_spare_faults(&blocked);
	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_BYTES);
	sigprocmask(SIG_SETMASK, &blocked, &before);
	error = pthread_create(&thread, &attributes, work, w);
	sigprocmask(SIG_SETMASK, &before, NULL);
	pthread_attr_destroy(&attributes);
	return (error == 0);
}

/* Waits until the thread runs, because its start makes calls that seccomp may
 * forbid afterwards. */
bool
log_writer_start(struct log_writer *w)
{
	bool is_started;

	pthread_mutex_lock(&w->lock);
	is_started = w->has_thread || thread_start(w);
	while (is_started && !w->has_thread)
		pthread_cond_wait(&w->changed, &w->lock);
	pthread_mutex_unlock(&w->lock);
	return (is_started);
}

/* --- Lines. --- */

/* Give the thread a moment to write the backlog. The time for that is renewed
 * only if the thread has caught up. */
static void
yield(struct log_writer *w, bool was_empty)
{
	struct instant begun = instant_now();
	struct timespec deadline;

	if (was_empty && instant_before(w->yield_renewal, begun)) {
		w->yield_renewal = instant_add(begun, SECONDS(1));
		w->yield_left = YIELD;
	}
	if (w->yield_left.ns <= 0)
		return;
	deadline = deadline_in((long)(w->yield_left.ns / MILLISECONDS(1).ns));
	while (!backlog_is_empty(&w->backlog) && change_await(w, deadline))
		continue;
	w->yield_left.ns -= instant_since(instant_now(), begun).ns;
}

/* The lock fails if a signal handler has interrupted its holder, here and in
 * log_writer_flush(). */
void
log_writer_put(struct log_writer *w, struct slice lines)
{
	bool was_empty, has_thread;

	if (pthread_mutex_lock(&w->lock) != 0)
		return;
	was_empty = backlog_is_empty(&w->backlog);
	if (was_empty)
		w->patience = deadline_in(FLUSH_MS);
	backlog_put(&w->backlog, lines, w->note, w->arg);
	offer(w);
	has_thread = w->has_thread;
	unlock_and_notify(w);
	if (has_thread && was_empty)
		sem_post(&w->has_lines);
	if (!has_thread || !w->yields)
		return;
	pthread_mutex_lock(&w->lock);
	yield(w, was_empty);
	pthread_mutex_unlock(&w->lock);
}

void
log_writer_flush(struct log_writer *w)
{
	struct timespec deadline;

	if (pthread_mutex_lock(&w->lock) != 0)
		return;
	deadline = w->patience;
	offer(w);
	while (!backlog_is_empty(&w->backlog) && change_await(w, deadline))
		continue;
	offer(w);
	pthread_mutex_unlock(&w->lock);
}
