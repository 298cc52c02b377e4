/* Writes unfinished snapshots without waiting for the disk; see draft.h. */
#include "draft.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/daemon/disk_queue.h"
#include "raftd/raftd.h"

/* This much may gather while the thread writes the bytes before it. */
#define FULL_BYTES (512 * 1024)

/* The work of one job, in the order in which it is done. */
struct draft_work {
	bool creates;
	struct buf bytes;
	uint64_t look_from;
	size_t look_bytes;
	bool closes;
	bool deletes;
};

struct draft {
	TAILQ_ENTRY(draft) entry;
	struct raftd *d; /* lent */
	char name[SNAPSHOT_NAME_MAX];
	struct draft_work next;
	uint64_t size, written, reported; /* the last by drafts_take_grown() */
	bool is_running;
	bool is_ending; /* draft_close() was called */
	bool is_abandoned;
	const char *error; /* in `why`; NULL unless a job has failed */

	/* While a job runs, only the thread uses the rest. */
	struct draft_work work;
	struct snapshots snapshots;
	struct snapshot_file file;
	struct buf seen;
	struct buf why;
	enum err err;
};

static bool
has_work(const struct draft_work *work)
{
	return (work->creates || work->bytes.size > 0 || work->look_bytes > 0 ||
		work->closes || work->deletes);
}

static void
work_clear(struct draft_work *work)
{
	buf_reset(&work->bytes);
	*work = (struct draft_work){ .bytes = work->bytes };
}

static void
draft_free(struct draft *draft)
{
	TAILQ_REMOVE(&draft->d->drafts, draft, entry);
	buf_deinit(&draft->next.bytes);
	buf_deinit(&draft->work.bytes);
	buf_deinit(&draft->seen);
	buf_deinit(&draft->why);
	free(draft);
}

/* --- Jobs. --- */

static enum err
work_do(struct draft *draft)
{
	const struct draft_work *work = &draft->work;
	struct snapshot_file *file = &draft->file;
	struct buf *why = &draft->why;
	enum err err = ERR_OK;

	if (work->creates)
		err =
		    snapshot_create(&draft->snapshots, draft->name, file, why);
	if (err == ERR_OK && work->bytes.size > 0)
		err = snapshot_put(file, buf_slice(&work->bytes), why);
	if (err == ERR_OK && work->look_bytes > 0) {
		buf_reset(&draft->seen);
		err = snapshot_look(
		    file, work->look_from, work->look_bytes, &draft->seen, why);
	}
	if (err == ERR_OK && work->closes)
		err = snapshot_end(file, why);
	return (err);
}

static void
work_run(void *arg)
{
	struct draft *draft = arg;

	if (draft->work.deletes)
		snapshot_abandon(&draft->snapshots, &draft->file);
	else
		draft->err = work_do(draft);
}

static void
work_done(void *arg)
{
	struct draft *draft = arg;

	draft->d->alarms.snapshot_steps++;
	if (draft->work.deletes) {
		draft_free(draft);
		return;
	}
	draft->is_running = false;
	draft->written = draft->file.size;
	if (draft->err != ERR_OK)
		draft->error = buf_text(&draft->why);
	work_clear(&draft->work);
	if (draft->error != NULL && !draft->is_abandoned)
		work_clear(&draft->next);
}

static void
work_begin(struct draft *draft)
{
	const struct draft_work empty = draft->work;

	draft->work = draft->next;
	draft->next = empty;
	if (draft->work.creates)
		draft->snapshots = draft->d->snapshots;
	draft->is_running = true;
	disk_queue_add(draft->d->daemon->disk, work_run, work_done, draft);
	/* The owner may have paused its source, and there is room again. */
	if (draft->work.bytes.size >= FULL_BYTES)
		daemon_turn_again(draft->d->daemon);
}

void
drafts_turn(struct raftd *d)
{
	bool may_create = true;
	struct draft *draft;

	TAILQ_FOREACH(draft, &d->drafts, entry)
		may_create &= !draft->is_abandoned;
	TAILQ_FOREACH(draft, &d->drafts, entry)
		if (!draft->is_running && has_work(&draft->next) &&
		    (may_create || !draft->next.creates))
			work_begin(draft);
}

const char *
drafts_take_grown(struct raftd *d, uint64_t bytes)
{
	struct draft *draft;

	TAILQ_FOREACH(draft, &d->drafts, entry)
		if (!draft->is_abandoned &&
		    draft->written - draft->reported >= bytes) {
			draft->reported = draft->written;
			return (draft->name);
		}
	return (NULL);
}

/* --- The owner's calls. --- */

struct draft *
draft_new(struct raftd *d, const char *name)
{
	struct draft *draft = xcalloc(1, sizeof(*draft));

	draft->d = d;
	snprintf(draft->name, sizeof(draft->name), "%s", name);
	snapshot_file_init(&draft->file);
	draft->next.creates = true;
	TAILQ_INSERT_TAIL(&d->drafts, draft, entry);
	return (draft);
}

void
draft_put(struct draft *draft, struct slice bytes)
{
	assert(!draft->is_ending);
	draft->size += bytes.size;
	if (draft->error == NULL)
		buf_put_slice(&draft->next.bytes, bytes);
}

void
draft_look(struct draft *draft, uint64_t from, size_t bytes)
{
	assert(!draft->is_ending);
	assert(from < draft->size);
	draft->next.look_from = from;
	draft->next.look_bytes = draft->error != NULL ? 0 : bytes;
}

void
draft_close(struct draft *draft)
{
	draft->is_ending = true;
	draft->next.closes = draft->error == NULL;
}

void
draft_finish(struct draft **held, struct snapshot *out)
{
	struct draft *draft = *held;

	assert(draft_is_closed(draft));
	assert(draft->file.size == draft->size);
	snprintf(out->name, sizeof(out->name), "%s", draft->name);
	out->size = draft->file.size;
	out->crc = draft->file.crc;
	draft_free(draft);
	*held = NULL;
}

void
draft_abandon(struct draft **held)
{
	struct draft *draft = *held;

	*held = NULL;
	if (draft == NULL)
		return;
	if (draft->next.creates) {
		draft_free(draft);
		return;
	}
	buf_deinit(&draft->next.bytes);
	draft->next = (struct draft_work){ .deletes = true };
	draft->is_abandoned = true;
	daemon_turn_again(draft->d->daemon);
}

uint64_t
draft_size(const struct draft *draft)
{
	return (draft->size);
}

struct slice
draft_seen(const struct draft *draft)
{
	assert(!draft_is_busy(draft));
	return (buf_slice(&draft->seen));
}

const char *
draft_error(const struct draft *draft)
{
	return (draft->error);
}

bool
draft_is_full(const struct draft *draft)
{
	return (draft->next.bytes.size >= FULL_BYTES);
}

bool
draft_is_busy(const struct draft *draft)
{
	return (draft->is_running || has_work(&draft->next));
}

bool
draft_is_ending(const struct draft *draft)
{
	return (draft->is_ending);
}

bool
draft_is_closed(const struct draft *draft)
{
	return (
	    draft->is_ending && draft->error == NULL && !draft_is_busy(draft));
}

/* --- Drafts that the store has failed to keep. --- */

struct discarding {
	struct snapshots snapshots;
	struct snapshot snapshot;
};

static void
discard_run(void *arg)
{
	struct discarding *job = arg;

	snapshot_discard(&job->snapshots, job->snapshot.name);
	if (job->snapshot.draft[0] != '\0')
		snapshot_discard(&job->snapshots, job->snapshot.draft);
}

void
drafts_discard(struct raftd *d, const struct store_result *result)
{
	struct discarding *job;

	assert(result->kind == STORE_SNAPSHOT_FAILED);
	if (result->is_unsure)
		return;
	job = xmalloc(sizeof(*job));
	job->snapshots = d->snapshots;
	job->snapshot = *result->snapshot;
	disk_queue_add(d->daemon->disk, discard_run, free, job);
}
