/*
 * Writes lines of the log to one destination, without waiting for it.
 *
 * Lines wait in a backlog (backlog.h), and a thread writes them. Until the
 * thread is started, each new line makes the caller write as much as the
 * destination takes at once.
 *
 * A writer for a regular file lets its callers yield to the thread, so that a
 * line is normally in the file before the process goes on, and outlasts a kill.
 * They spend at most 50 ms in a second on that, and at most 50 ms in all while
 * the file takes nothing.
 *
 * Ownership  a writer and its `arg` must last until the process ends, because
 *            a thread that is stuck in write() cannot be stopped
 * Threads    any thread may add lines, but no forked child
 * Tests      tests/system/agent/unread_log_test.py, frozen_log_test.py
 */
#ifndef COMMON_LOG_WRITER_H
#define COMMON_LOG_WRITER_H

#include <pthread.h>
#include <semaphore.h>
#include <time.h>

#include "backlog.h"
#include "common/base/clock.h"

/* Write a line, or the rest of one. Returns the number of bytes that are done
 * with; after 0 the call is repeated later. */
typedef size_t log_writer_fn(void *arg, struct slice line, bool may_wait);

struct log_writer {
	log_writer_fn *write;
	backlog_note_fn *note;
	void *arg;   /* lent; for both functions */
	bool yields; /* may be set before the first line */
	/* Wakes the thread, with one system call less than `changed` needs. */
	sem_t has_lines;
	pthread_mutex_t lock;	/* of what follows */
	pthread_cond_t changed; /* likewise */
	bool has_thread;
	struct backlog backlog;
	struct timespec patience; /* when a flush gives up on the oldest line */
	struct duration yield_left; /* until `yield_renewal` */
	struct instant yield_renewal;
};

void log_writer_init(
    struct log_writer *, log_writer_fn *, backlog_note_fn *, void *arg);
/* Start the thread. It has the capabilities and the Landlock rules that the
 * caller has now. Returns false if there can be no thread. */
bool log_writer_start(struct log_writer *);
/* Add lines, which end in newlines. */
void log_writer_put(struct log_writer *, struct slice lines);
/* Wait until all lines are written, but at most a second, and not at all if the
 * destination has been stuck for that long. */
void log_writer_flush(struct log_writer *);

#endif
