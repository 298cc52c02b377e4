/*
 * Threads for work that would stall a daemon's event loop.
 *
 * A daemon has two workers, so that a job of milliseconds does not wait behind
 * one of seconds. httpd has a third with several threads, its pool. They start
 * before seccomp forbids new threads, and are confined like the rest of the
 * process.
 *
 * Order    a worker begins its jobs in the order of worker_add(). With one
 *          thread, it runs them one at a time
 * Threads  `run` must not log, count metrics, or use anything that the event
 *          loop changes meanwhile
 */
#ifndef COMMON_WORKER_H
#define COMMON_WORKER_H

#include <ev.h>
#include <stddef.h>
#include <sys/queue.h>

enum worker_id { WORKER_SHORT, WORKER_LONG, WORKER_COUNT };

struct worker;

struct job {
	STAILQ_ENTRY(job) entry;
	void (*run)(void *arg);	 /* in the worker's thread */
	void (*done)(void *arg); /* afterwards, in the event loop */
	void *arg;
};

/* Start a thread, which lives as long as the process. */
struct worker *worker_new(struct ev_loop *);
/* The same with `count` threads on one queue. If the host refuses one, this is
 * logged, and the worker has fewer. Returns NULL if it would have none. */
struct worker *worker_new_pool(struct ev_loop *, size_t count);
/* Queue a job. It cannot be cancelled, and is lent until `done` is called. */
void worker_add(struct worker *, struct job *);
/* Call `run` once for each index below `count`, in this thread and in the idle
 * workers, and return when all these calls have finished. A busy worker is not
 * waited for. */
void worker_share(struct worker *const[WORKER_COUNT],
    void (*run)(void *arg, size_t index), void *arg, size_t count);

#endif
