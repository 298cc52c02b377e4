/*
 * Reports what is wrong with the disk, and has damage mended.
 *
 * A running server has its state in catalogd's memory. So whatever is damaged,
 * it takes a snapshot, which also renews the log (store/salvage.h), and keeps
 * its vote. It restarts only if an entry that it has not applied is damaged,
 * and salvages its files then. The only voter might refuse that start, and
 * therefore runs on for as long as it can.
 *
 * Tests  tests/system/raft/damage_test.py, repair_test.py
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/xmalloc.h"
#include "common/daemon/disk_queue.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "common/model/raft_receipt.h"
#include "raftd.h"
#include "raftd/store/salvage.h"

#define LOOK_EVERY     SECONDS(1)
#define EMPTY_PATIENCE SECONDS(3600)
#define PATH_BYTES     128
#define MIB	       ((uint64_t)1024 * 1024)
/* The disk is nearly full if the next snapshot would leave less than a tenth of
 * it, and less than this. */
#define ROOM_BYTES (512 * MIB)
/* It is also nearly full with fewer inodes than a few snapshots need. */
#define ROOM_INODES 16

/* --- The start and the end. --- */

/* A snapshot in memory has no name, so only its checksum tells which of the two
 * files the predecessor has written last. */
static enum err
newest_check(struct raftd *d, struct buf *why)
{
	enum err err = snapshot_check(&d->snapshots, &d->newest, why);

	if (err == ERR_OK || !snapshots_are_in_memory(&d->snapshots))
		return (err);
	buf_reset(why);
	snapshots_promote(&d->snapshots);
	return (snapshot_check(&d->snapshots, &d->newest, why));
}

static enum err
load(struct raftd *d, const struct store_options *options, struct buf *why)
{
	enum err err = store_open(options, &d->store, why);

	if (err == ERR_OK)
		err = store_load(d->store, &d->raft, &d->newest, why);
	if (err == ERR_OK && d->newest.index > 0)
		err = newest_check(d, why);
	return (err);
}

static enum err
mend(struct raftd *d, const struct store_options *options, struct buf *why)
{
	struct raft_options raft_options = d->raft.options;
	enum err err;

	store_close(d->store);
	d->store = NULL;
	raft_deinit(&d->raft);
	raft_init(&d->raft, &raft_options);
	err = salvage_run(options->folder, &raft_options.id, why);
	if (err != ERR_OK)
		return (err);
	condition_raise(FAULT_DISK_DAMAGED, "%s", buf_text(why));
	buf_reset(why);
	err = load(d, options, why);
	if (err == ERR_OK)
		log_warn(LOG_RAFT,
		    "moved the damaged Raft files aside, and kept the data "
		    "that was intact",
		    "term=%" PRIu64 " snapshot=%" PRIu64 " last_index=%" PRIu64,
		    d->raft.term, d->newest.index, d->raft.trail.last_index);
	return (err);
}

enum err
disk_open(struct raftd *d, const struct store_options *options, struct buf *why)
{
	struct disk_watch *disk = &d->disk;
	char path[PATH_BYTES];
	enum err err = load(d, options, why);

	snprintf(disk->folder, sizeof(disk->folder), "%s", options->folder);
	if (disk->folder[0] == '\0')
		return (err);
	if (err == ERR_CORRUPT)
		err = mend(d, options, why);
	if (err != ERR_OK)
		return (err);
	memcpy(disk->newest, d->newest.name, sizeof(disk->newest));
	/* The operator has agreed to this start, not to later ones. */
	snprintf(path, sizeof(path), "%s/" RAFT_SALVAGE_FILE, disk->folder);
	(void)unlink(path);
	return (ERR_OK);
}

/* The event loop has stopped, so the store and the core are left to this. */
static void
close_run(void *arg)
{
	struct raftd *d = arg;

	if (d->disk.is_diverged)
		store_empty(d->store, raft_debt_if_emptied(&d->raft));
	store_close(d->store);
}

/* The job follows the one that writes restore.erased. If the process ends
 * first, that is like a crash. A log that must be emptied is copied first,
 * which each start would begin anew, so that gets more time. */
void
disk_close(struct raftd *d)
{
	saved_commit_keep(d);
	disk_queue_add(d->daemon->disk, close_run, NULL, d);
	if (d->disk.is_diverged)
		(void)disk_queue_flush(d->daemon->disk, EMPTY_PATIENCE);
}

/* --- Damage that is found later. --- */

/* A job on damaged files. Of raftd, the thread reads only names of folders. */
struct damage_job {
	const struct raftd *d;	    /* lent */
	char text[STORE_WHY_BYTES]; /* a cause, or the name of a snapshot */
	int error;		    /* errno, or 0 */
};

static void
damage_job_add(struct raftd *d, void (*run)(void *), void (*done)(void *),
    const char *text)
{
	struct damage_job *job = xcalloc(1, sizeof(*job));

	job->d = d;
	snprintf(job->text, sizeof(job->text), "%s", text);
	disk_queue_add(d->daemon->disk, run, done, job);
}

static void
note_run(void *arg)
{
	const struct damage_job *job = arg;

	salvage_note(job->d->disk.folder, job->text);
}

static void
damage_note(struct raftd *d, const char *why)
{
	d->disk.note_count++;
	damage_job_add(d, note_run, free, why);
	condition_raise(FAULT_DISK_DAMAGED, "%s", why);
}

static void
aside_run(void *arg)
{
	struct damage_job *job = arg;

	job->error = snapshots_set_aside(&job->d->snapshots, job->text);
}

static void
aside_done(void *arg)
{
	struct damage_job *job = arg;

	if (job->error != 0)
		log_warn(LOG_SNAPSHOT,
		    "failed to move a damaged snapshot aside",
		    "id=%s error=\"%s\"", job->text, strerror(job->error));
	free(job);
}

static void
restart(struct raftd *d, const char *why)
{
	if (!d->disk.is_restarting)
		log_error(LOG_RAFT,
		    "restarting raftd to replace damaged Raft files",
		    "error=\"%s\"", why);
	d->disk.is_restarting = true;
	daemon_stop(d->daemon, EXIT_RESTART);
}

void
disk_unreadable(struct raftd *d, enum err err, const char *why)
{
	if (err != ERR_CORRUPT || d->disk.folder[0] == '\0')
		fatal("%s", why);
	restart(d, why);
}

void
disk_log_damaged(struct raftd *d, const char *why)
{
	if (d->disk.folder[0] == '\0')
		fatal("%s", why);
	d->disk.is_log_damaged = d->disk.wants_snapshot = true;
	d->disk.ask_at = instant_now();
	damage_note(d, why);
}

void
disk_entry_unsent(struct raftd *d, const char *why)
{
	if (!raft_is_taking_over(&d->raft))
		d->disk.blocked_reads = 0;
	else if (++d->disk.blocked_reads >= REPAIR_BLOCKED_READS_MAX)
		restart(d, why);
}

void
disk_snapshot_stored(struct raftd *d, const struct store_result *result)
{
	if (result->renewal == RENEWAL_HOPELESS &&
	    !raft_is_sole_voter(&d->raft))
		restart(d, result->why);
	if (result->renewal != RENEWAL_DONE)
		return;
	d->disk.is_log_damaged = false;
	d->disk.blocked_reads = 0;
	d->known.stored = 0; /* the new file has no commit mark */
	log_warn(LOG_RAFT,
	    "moved the damaged Raft log aside, and rebuilt it from memory",
	    "snapshot=%" PRIu64 " last_index=%" PRIu64, result->snapshot->index,
	    d->raft.trail.last_index);
}

/* Only the scrub waits to see whether an error passes. */
void
disk_snapshot_unreadable(struct raftd *d, const struct snapshot *snapshot,
    enum err err, const char *why)
{
	struct disk_watch *disk = &d->disk;

	if (disk->folder[0] == '\0' ||
	    strcmp(snapshot->name, disk->newest) != 0 ||
	    disk->is_snapshot_damaged)
		return;
	if (err == ERR_IO)
		scrub_pace_hurry(d);
	if (err != ERR_CORRUPT)
		return;
	damage_note(d, why);
	disk->is_snapshot_damaged = disk->wants_snapshot = true;
}

void
disk_diverged(struct raftd *d)
{
	d->disk.is_diverged = d->disk.is_restarting = true;
	daemon_stop(d->daemon, EXIT_RESTART);
}

void
disk_snapshot_failed(struct raftd *d, const char *why)
{
	if (d->disk.folder[0] == '\0')
		return;
	condition_raise(FAULT_SNAPSHOT_FAILS, "%s", why);
	d->disk.wants_snapshot = true;
	d->disk.ask_at = instant_add(instant_now(), d->snapshot_interval);
}

bool
disk_needs_snapshot(struct raftd *d)
{
	struct disk_watch *disk = &d->disk;
	struct instant now;

	if (strcmp(disk->newest, d->newest.name) != 0) {
		if (disk->is_snapshot_damaged)
			damage_job_add(d, aside_run, aside_done, disk->newest);
		memcpy(disk->newest, d->newest.name, sizeof(disk->newest));
		disk->is_snapshot_damaged = false;
		disk->wants_snapshot = disk->is_log_damaged;
		if (!disk->is_log_damaged)
			disk->ask_at = instant_now();
		condition_clear(FAULT_SNAPSHOT_FAILS);
	}
	if (!disk->wants_snapshot)
		return (false);
	now = instant_now();
	if (instant_before(now, disk->ask_at) || !d->feed.is_on ||
	    d->feed.is_restoring || d->taking.is_wanted ||
	    d->raft.installing.is_running || d->feed.sent_index == 0 ||
	    d->feed.sent_index < d->newest.index ||
	    d->feed.sent_index > d->raft.commit_index)
		return (false);
	disk->ask_at = instant_add(now, d->snapshot_interval);
	return (true);
}

/* --- Conditions. --- */

/* What the thread finds in the folder. One look is under way at most. */
struct look {
	struct raftd *d;     /* lent; the thread reads only the folder's name */
	uint64_t note_count; /* when the look was queued */
	bool has_note;
	struct buf note;
	uint64_t size, left; /* of the file system; a size of 0 is unknown */
	uint64_t inodes, inodes_left; /* likewise; btrfs has no number */
	bool has_log;
};

static void
look_run(void *arg)
{
	struct look *look = arg;
	const char *folder = look->d->disk.folder;
	char path[PATH_BYTES];
	struct statfs fs;

	snprintf(path, sizeof(path), "%s/" SALVAGE_NOTE_FILE, folder);
	look->has_note = file_read(path, 2 * STORE_WHY_BYTES, &look->note);
	if (statfs(folder, &fs) == 0) {
		look->size = (uint64_t)fs.f_frsize * fs.f_blocks;
		look->left = (uint64_t)fs.f_frsize * fs.f_bavail;
		look->inodes = fs.f_files;
		look->inodes_left = fs.f_ffree;
	}
	snprintf(path, sizeof(path), "%s/raft.db", folder);
	look->has_log = access(path, F_OK) == 0;
}

/* The condition lasts, across restarts, until the operator deletes the note. */
static void
note_judge(const struct disk_watch *disk, struct look *look)
{
	const char *cause = buf_text(&look->note);

	if (look->note_count != disk->note_count)
		return; /* a note is written after this look */
	if (look->has_note)
		condition_raise(FAULT_DISK_DAMAGED, "%.*s",
		    (int)strcspn(cause, "\n"), cause);
	else if (!disk->is_log_damaged && !disk->is_snapshot_damaged)
		condition_clear(FAULT_DISK_DAMAGED);
}

static void
room_judge(const struct raftd *d, const struct look *look)
{
	uint64_t size = look->size, left = look->left, inodes = ROOM_INODES;
	uint64_t needed =
	    d->newest.size + (size / 10 < ROOM_BYTES ? size / 10 : ROOM_BYTES);

	/* The margin keeps a disk at the limit from filling the log. */
	if (condition_is_raised(FAULT_DISK_FULL)) {
		needed += needed / 8;
		inodes *= 2;
	}
	if (left >= needed && look->inodes > 0 && look->inodes_left < inodes)
		condition_raise(FAULT_DISK_FULL,
		    "%" PRIu64 " of %" PRIu64 " inodes are free",
		    look->inodes_left, look->inodes);
	else if (left >= needed)
		condition_clear(FAULT_DISK_FULL);
	else
		condition_raise(FAULT_DISK_FULL,
		    "%" PRIu64 " of %" PRIu64
		    " MiB are free, but the Raft log and the next snapshot "
		    "need %" PRIu64 " MiB",
		    left / MIB, size / MIB, needed / MIB + 1);
}

static void
look_done(void *arg)
{
	struct look *look = arg;
	struct raftd *d = look->d;

	d->disk.is_looking = false;
	note_judge(&d->disk, look);
	if (look->size > 0)
		room_judge(d, look);
	/* An idle server would notice a deleted log only at its next write. */
	if (!look->has_log && !d->disk.is_log_damaged)
		scrub_pace_hurry(d);
	buf_deinit(&look->note);
	free(look);
}

void
disk_turn(struct raftd *d)
{
	struct instant now = instant_now();
	struct look *look;

	if (d->disk.folder[0] == '\0' || d->disk.is_looking ||
	    instant_before(now, d->disk.look_at))
		return;
	d->disk.look_at = instant_add(now, LOOK_EVERY);
	d->disk.is_looking = true;
	look = xcalloc(1, sizeof(*look));
	look->d = d;
	look->note_count = d->disk.note_count;
	disk_queue_add(d->daemon->disk, look_run, look_done, look);
}
