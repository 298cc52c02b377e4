/* Reads snapshots without waiting for the disk; see fetch.h. */
#include "fetch.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "raftd/raftd.h"

#define CHECK_PIECES 8 /* in one job: a few milliseconds */

struct fetch {
	struct raftd *d; /* lent */
	struct fetch_options options;
	struct job job;
	bool is_begun;
	bool is_running;
	bool is_freed;

	/* While a job runs, only the worker uses the rest. */
	struct snapshots snapshots;
	struct snapshot snapshot;
	struct snapshot_file file;
	bool is_checking;
	struct buf piece, why;
	enum err err;
};

static void
job_begin(struct fetch *fetch, void (*run)(void *), void (*done)(void *))
{
	fetch->is_begun = fetch->is_running = true;
	fetch->job = (struct job){ .run = run, .done = done, .arg = fetch };
	worker_add(fetch->d->daemon->workers[WORKER_SHORT], &fetch->job);
}

static void
close_run(void *arg)
{
	struct fetch *fetch = arg;

	snapshot_close(&fetch->file);
}

static void
close_done(void *arg)
{
	struct fetch *fetch = arg;

	buf_deinit(&fetch->piece);
	buf_deinit(&fetch->why);
	free(fetch);
}

static bool
piece_read(struct fetch *fetch)
{
	buf_reset(&fetch->piece);
	fetch->err = snapshot_get(&fetch->file, &fetch->snapshot,
	    fetch->options.piece_bytes, &fetch->piece, &fetch->why);
	return (fetch->err == ERR_OK);
}

static void
read_run(void *arg)
{
	struct fetch *fetch = arg;
	struct snapshot_file *file = &fetch->file;

	if (file->fd < 0)
		fetch->err = snapshot_open(
		    &fetch->snapshots, &fetch->snapshot, file, &fetch->why);
	if (fetch->err != ERR_OK)
		return;
	file->is_patient = fetch->options.is_careful;
	for (unsigned i = 0; i < CHECK_PIECES && fetch->is_checking; i++) {
		if (!piece_read(fetch))
			return;
		fetch->is_checking = file->size < fetch->snapshot.size;
		if (!fetch->is_checking)
			file->size = file->crc = 0;
	}
	if (!fetch->is_checking)
		(void)piece_read(fetch);
}

static void
read_done(void *arg)
{
	struct fetch *fetch = arg;
	const struct fetched fetched = {
		.err = fetch->err,
		.why = buf_text(&fetch->why),
		.offset = fetch->file.size - fetch->piece.size,
		.data = buf_slice(&fetch->piece),
		.is_last = fetch->file.size == fetch->snapshot.size,
	};

	fetch->is_running = false;
	fetch->d->alarms.snapshot_reads--;
	fetch->d->alarms.snapshot_steps++;
	fetch_warn_unlocked(&fetch->file);
	if (fetch->is_freed)
		job_begin(fetch, close_run, close_done);
	else if (fetch->is_checking && fetch->err == ERR_OK)
		fetch_next(fetch);
	else
		fetch->options.on_piece(fetch->options.arg, &fetched);
}

struct fetch *
fetch_new(struct raftd *d, const struct snapshot *snapshot,
    const struct fetch_options *options)
{
	struct fetch *fetch = xcalloc(1, sizeof(*fetch));

	fetch->d = d;
	fetch->options = *options;
	fetch->snapshots = d->snapshots;
	fetch->snapshot = *snapshot;
	fetch->is_checking = options->is_careful;
	snapshot_file_init(&fetch->file);
	return (fetch);
}

void
fetch_next(struct fetch *fetch)
{
	if (fetch->is_running)
		return;
	fetch->d->alarms.snapshot_reads++;
	job_begin(fetch, read_run, read_done);
}

bool
fetch_is_busy(const struct fetch *fetch)
{
	return (fetch->is_running);
}

void
fetch_free(struct fetch *fetch)
{
	if (fetch == NULL)
		return;
	fetch->is_freed = true;
	if (fetch->is_running)
		return;
	if (fetch->is_begun)
		job_begin(fetch, close_run, close_done);
	else
		free(fetch);
}

void
fetch_warn_unlocked(struct snapshot_file *file)
{
	if (file->lock_error != 0)
		log_warn(LOG_SNAPSHOT,
		    "failed to lock a snapshot, reading it without the lock",
		    "id=%s error=\"%s\"", file->name,
		    strerror(file->lock_error));
	file->lock_error = 0;
}
