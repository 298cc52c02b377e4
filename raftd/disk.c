/*
 * Reports what is wrong with the disk, and has damage mended.
 *
 * A damaged snapshot is replaced from catalogd's memory. A damaged log is
 * replaced at the start (store/salvage.h), so raftd restarts for that. The only
 * voter would refuse to start, and therefore runs on for as long as it can.
 *
 * Tests  tests/cluster/damage_test.py, tests/e2e/disk.bats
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

/* --- The start. --- */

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

static void
log_look(struct raftd *d)
{
	const char *why = store_damage(d->store);

	if (why == NULL || d->disk.is_log_damaged)
		return;
	d->disk.is_log_damaged = true;
	damage_note(d, why);
	/* A snapshot from memory lets the operator salvage all of the state. */
	if (raft_is_sole_voter(&d->raft))
		d->disk.wants_snapshot = true;
	else
		restart(d, why);
}

void
disk_snapshot_unreadable(struct raftd *d, const struct snapshot *snapshot,
    enum err err, const char *why)
{
	struct disk_watch *disk = &d->disk;

	if (err != ERR_CORRUPT || disk->folder[0] == '\0' ||
	    strcmp(snapshot->name, disk->newest) != 0)
		return;
	if (!disk->is_snapshot_damaged)
		damage_note(d, why);
	disk->is_snapshot_damaged = disk->wants_snapshot = true;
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
		disk->is_snapshot_damaged = disk->wants_snapshot = false;
		disk->ask_at = instant_now();
		condition_clear(FAULT_SNAPSHOT_FAILS);
	}
	if (!disk->wants_snapshot)
		return (false);
	now = instant_now();
	if (instant_before(now, disk->ask_at) || !d->feed.is_on ||
	    d->feed.is_restoring || d->taking.is_wanted ||
	    d->raft.installing.is_running || d->feed.sent_index == 0 ||
	    d->feed.sent_index < d->newest.index)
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

void
disk_turn(struct raftd *d)
{
	struct instant now = instant_now();

	if (d->disk.folder[0] == '\0')
		return;
	log_look(d);
	if (instant_before(now, d->disk.look_at))
		return;
	d->disk.look_at = instant_add(now, LOOK_EVERY);
	note_look(&d->disk);
	room_look(d);
}
