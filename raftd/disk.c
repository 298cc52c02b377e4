/*
 * Reports what is wrong with the disk, and has damage mended.
 *
 * A running server has its state in catalogd's memory. So whatever is damaged,
 * it takes a snapshot, which also renews the log (store/salvage.h), and keeps
 * its vote. It restarts only if an entry that it has not applied is damaged,
 * and salvages its files then. The only voter might refuse that start, and
 * therefore runs on for as long as it can.
 *
 * Tests  tests/cluster/damage_test.py, tests/cluster/repair_test.py
 */
#include <stdio.h>
#include <string.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "common/model/raft_receipt.h"
#include "raftd.h"
#include "raftd/store/salvage.h"

#define LOOK_EVERY SECONDS(1)
#define PATH_BYTES 128
#define MIB	   ((uint64_t)1024 * 1024)
/* The disk is nearly full if the next snapshot would leave less than a tenth of
 * it, and less than this. */
#define ROOM_BYTES (512 * MIB)

/* --- The start and the end. --- */

static enum err
load(struct raftd *d, const struct store_options *options, struct buf *why)
{
	enum err err = store_open(options, &d->store, why);

	if (err == ERR_OK)
		err = store_load(d->store, &d->raft, &d->newest, why);
	if (err == ERR_OK && d->newest.index > 0)
		err = snapshot_check(&d->snapshots, &d->newest, why);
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
		    "set the damaged files aside, and kept what was intact",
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

void
disk_close(struct raftd *d)
{
	saved_commit_keep(d);
	if (d->disk.is_diverged)
		store_empty(d->store, raft_debt_if_emptied(&d->raft));
	store_close(d->store);
}

/* --- Damage that is found later. --- */

static void
damage_note(struct raftd *d, const char *why)
{
	salvage_note(d->disk.folder, why);
	condition_raise(FAULT_DISK_DAMAGED, "%s", why);
}

static void
restart(struct raftd *d, const char *why)
{
	if (!d->disk.is_restarting)
		log_error(LOG_RAFT, "restarting to replace damaged files",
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
	    "set the damaged log aside, and renewed it from memory",
	    "snapshot=%" PRIu64 " last_index=%" PRIu64, result->snapshot->index,
	    d->raft.trail.last_index);
}

/* The event loop cannot wait to see whether an error passes. The scrub can. */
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
			snapshots_set_aside(&d->snapshots, disk->newest);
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

/* The condition lasts, across restarts, until the operator deletes the note. */
static void
note_look(const struct disk_watch *disk)
{
	char path[PATH_BYTES];
	struct buf cause = { 0 };

	snprintf(path, sizeof(path), "%s/" SALVAGE_NOTE_FILE, disk->folder);
	if (file_read(path, 2 * STORE_WHY_BYTES, &cause))
		condition_raise(FAULT_DISK_DAMAGED, "%.*s",
		    (int)strcspn(buf_text(&cause), "\n"), buf_text(&cause));
	else if (!disk->is_log_damaged && !disk->is_snapshot_damaged)
		condition_clear(FAULT_DISK_DAMAGED);
	buf_deinit(&cause);
}

static void
room_look(const struct raftd *d)
{
	uint64_t size, left, needed;
	struct statfs fs;

	if (statfs(d->disk.folder, &fs) != 0 || fs.f_blocks == 0)
		return;
	size = (uint64_t)fs.f_frsize * fs.f_blocks;
	left = (uint64_t)fs.f_frsize * fs.f_bavail;
	needed =
	    d->newest.size + (size / 10 < ROOM_BYTES ? size / 10 : ROOM_BYTES);
	/* The margin keeps a disk at the limit from filling the log. */
	if (condition_is_raised(FAULT_DISK_FULL))
		needed += needed / 8;
	if (left >= needed)
		condition_clear(FAULT_DISK_FULL);
	else
		condition_raise(FAULT_DISK_FULL,
		    "%" PRIu64 " of %" PRIu64 " MiB are free, and the log and "
		    "the next snapshot should have %" PRIu64,
		    left / MIB, size / MIB, needed / MIB + 1);
}

/* An idle server would notice only at its next write. */
static void
deletion_look(struct raftd *d)
{
	char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%s/raft.db", d->disk.folder);
	if (!d->disk.is_log_damaged && access(path, F_OK) != 0)
		scrub_pace_hurry(d);
}

void
disk_turn(struct raftd *d)
{
	struct instant now = instant_now();

	if (d->disk.folder[0] == '\0' || instant_before(now, d->disk.look_at))
		return;
	d->disk.look_at = instant_add(now, LOOK_EVERY);
	note_look(&d->disk);
	room_look(d);
	deletion_look(d);
}
