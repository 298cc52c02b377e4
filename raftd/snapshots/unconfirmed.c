/*
 * Remembers that the newest snapshot is a user's restore which no quorum has
 * confirmed. The user has got no success for it, so no acknowledged write is
 * lost if a later leader has it erased.
 *
 * A file keeps that knowledge across restarts. If the file is lost, the restore
 * counts as committed, which errs on the side of the graver condition.
 *
 * Tests  tests/cluster/repair_test.py, tests/cluster/emptied_test.py
 */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/metrics/condition.h"
#include "raftd/raftd.h"

#define OPEN_FILE   "restore.unconfirmed"
#define ERASED_FILE "restore.erased" /* for the process that follows */
#define PATH_BYTES  1024
#define MARK_BYTES  48
#define WARNING_FOR SECONDS(15 * 60)

static const char *
path_of(const struct raftd *d, const char *name, char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%s/%s", d->disk.folder, name);
	return (path);
}

/* Returns the text that identifies the newest snapshot. */
static struct slice
mark_of(const struct raftd *d, char mark[MARK_BYTES])
{
	snprintf(mark, MARK_BYTES, "%" PRIu64 "-%" PRIu64 "\n",
	    d->raft.trail.snapshot_term, d->raft.trail.snapshot_index);
	return (slice_of_text(mark));
}

static void
mark_write(const struct raftd *d, const char *name)
{
	char path[PATH_BYTES], mark[MARK_BYTES];
	struct file_update update = {
		.folder = AT_FDCWD,
		.path = path_of(d, name, path),
		.kind = DRAFT_REUSED,
		.mode = 0600,
		.is_volatile = true,
	};

	if (!file_replace(&update, mark_of(d, mark)))
		file_discard(&update);
}

/* Returns whether the file was there. No power cut may bring it back. */
static bool
mark_remove(const struct raftd *d, const char *name)
{
	char path[PATH_BYTES];

	return (unlink(path_of(d, name, path)) == 0 && folder_sync_above(path));
}

void
unconfirmed_start(struct raftd *d)
{
	char path[PATH_BYTES], mark[MARK_BYTES];
	struct buf saved = { 0 };

	if (file_read(path_of(d, OPEN_FILE, path), MARK_BYTES, &saved) &&
	    slice_equal(buf_slice(&saved), mark_of(d, mark)))
		d->unconfirmed.index = d->raft.trail.snapshot_index;
	else
		(void)mark_remove(d, OPEN_FILE);
	buf_deinit(&saved);
	if (!mark_remove(d, ERASED_FILE))
		return;
	d->unconfirmed.warns_until = instant_add(instant_now(), WARNING_FOR);
	condition_raise(FAULT_RESTORE_ERASED,
	    "the cluster has kept the data that it had before; this warning "
	    "ends after 15 minutes");
}

static bool
has_restored(const struct effects *fx)
{
	for (size_t i = 0; i < fx->note_count; i++)
		if (fx->notes[i].kind == NOTE_SNAPSHOT_RESTORED)
			return (true);
	return (false);
}

/* The user gets a success only after an entry that follows the snapshot has
 * been committed, so the file is gone by then. */
void
unconfirmed_step(struct raftd *d)
{
	struct unconfirmed *u = &d->unconfirmed;

	if (has_restored(&d->fx) && !snapshots_are_in_memory(&d->snapshots)) {
		u->index = d->raft.trail.snapshot_index;
		mark_write(d, OPEN_FILE);
	}
	if (u->index != 0 && saved_commit_index(d) > u->index) {
		u->index = 0;
		(void)mark_remove(d, OPEN_FILE);
	}
}

bool
unconfirmed_erase(struct raftd *d)
{
	if (d->unconfirmed.index == 0)
		return (false);
	mark_write(d, ERASED_FILE);
	return (true);
}

void
unconfirmed_turn(struct raftd *d)
{
	struct instant *until = &d->unconfirmed.warns_until;

	if (until->ns == 0 || instant_before(instant_now(), *until))
		return;
	until->ns = 0;
	condition_clear(FAULT_RESTORE_ERASED);
}
