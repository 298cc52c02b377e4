/*
 * Changes the files of saved services and checks in the daemon's thread for the
 * data directory. persist.c decides what the files contain.
 *
 * A job whose caller goes on without it is merged with the next one for the
 * same file, as long as earlier jobs keep the thread busy. So a disk that hangs
 * costs about one job for each file, however often the file changes.
 *
 * Order  jobs for one file take effect in the order in which they were made
 * Tests  tests/healthd/persist_test.c,
 *        tests/system/catalog/frozen_checks_test.py
 */
#ifndef HEALTHD_SAVED_PERSIST_JOB_H
#define HEALTHD_SAVED_PERSIST_JOB_H

#include "persist.h"

struct job_file {
	struct row row; /* must be first; points to `id` */
	enum saved_kind kind;
	struct buf id;
	struct buf json;
	/* The event loop has left out a change of this file, because this job
	 * replaces it. */
	bool has_skipped_change;
	/* Only the thread uses these two. */
	struct persist_name name;
	struct row by_name;
};

/* Logs that the file of an ID could not be changed. */
typedef void failure_log_fn(struct slice id, const char *why);

TAILQ_HEAD(persist_waits, persist_wait);

struct persist_job {
	struct row row;		 /* must be first; the ID of its first file */
	struct persist *persist; /* lent */
	struct job_file *files;	 /* owned */
	size_t count;
	/* A job may remove its first file, and may then save all of them. */
	bool removes, saves;
	bool syncs_removal;
	bool is_drop; /* it is kept in `undropped` if its removal fails */
	failure_log_fn *log; /* or NULL */
	struct persist_waits waits;
	/* The thread sets these to the errno of each step, or 0. */
	int removal_error, save_error;
	enum saved_kind failed_kind; /* of the file that was not saved */
};

/* Returns a job that does nothing yet, with room for `capacity` files. */
struct persist_job *persist_job_new(struct persist *, size_t capacity);
/* Returns the next of these files. */
struct job_file *persist_job_add_file(
    struct persist_job *, enum saved_kind, struct slice id);
/* Passes a job to the thread, after all earlier ones, and frees it when it has
 * ended. */
void persist_job_start(struct persist_job *);
/* Returns the job for one file that later changes are merged into. The caller
 * sets what it does, and persist_flush() starts it. */
struct persist_job *persist_job_merged(
    struct persist *, enum saved_kind, struct slice id);
void persist_job_free(struct persist_job *);
/* Tries to write a file in the folder that is failing. */
void persist_job_test(struct persist *);
/* Calls the function of the wait when the job has ended. */
void persist_job_await(struct persist_job *, struct persist_wait *);

#endif
