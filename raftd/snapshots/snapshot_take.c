/*
 * Takes snapshots of this server's state: asks catalogd for one when it is due,
 * and writes what catalogd sends into a file. Then the log is trimmed.
 *
 * Source  hashicorp/raft, runSnapshots and takeSnapshot
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "raftd/raftd.h"

#define SNAPSHOT_PATIENCE SECONDS(600)
#define LOG_BYTES_HEAVY	  (64 * 1024 * 1024)
/* Replaying any entry takes about as long as loading this much of a snapshot.
 */
#define ENTRY_BYTES_MIN 1024

/* Consul counts only entries, and so rewrites a state of 1 GB for every 16,384
 * writes. Unless the operator has set that number, we also wait until the log
 * is a quarter of the last snapshot. Up to 64 MiB that is no longer. */
static bool
is_log_long(const struct raftd *d)
{
	const struct trail *trail = &d->raft.trail;
	uint64_t entries = trail->last_index - trail->snapshot_index;
	uint64_t quarter = d->newest.size / 4;

	return (entries >= d->snapshot_threshold &&
		(d->is_threshold_given || d->log_bytes >= quarter ||
		    entries >= quarter / ENTRY_BYTES_MIN));
}

static bool
is_due(const struct raftd *d)
{
	return (d->feed.is_on && !d->feed.is_restoring &&
		!d->taking.is_wanted &&
		d->feed.sent_index > d->raft.trail.snapshot_index &&
		is_log_long(d));
}

void
snapshot_take_stop(struct raftd *d, const char *why)
{
	snapshot_abandon(&d->snapshots, &d->taking.file);
	d->taking.is_wanted = false;
	snapshot_save_taken(d, why);
}

static void
give_up(struct raftd *d, const char *why)
{
	log_error(LOG_RAFT, "failed to take snapshot", "error=\"%s\"", why);
	snapshot_take_stop(d, why);
}

/* Give up for a cause that does not pass by itself. */
static void
fail(struct raftd *d, const char *why)
{
	disk_snapshot_failed(d, why);
	give_up(d, why);
}

static bool
is_overdue(const struct raftd *d)
{
	struct duration age = instant_since(instant_now(), d->taking.asked_at);

	return (age.ns > SNAPSHOT_PATIENCE.ns);
}

bool
snapshot_take_ask(struct raftd *d)
{
	/* In memory only one snapshot can be written at a time. */
	if (d->transfers.restore != NULL &&
	    snapshots_are_in_memory(&d->snapshots))
		return (false);
	d->log_bytes = 0;
	d->taking.asked_at = instant_now();
	d->taking.is_wanted = edge_notify(d->daemon->edges[DAEMON_catalogd],
				  METHOD_Raft_SnapshotWanted, &empty_type,
				  &(struct empty){}) == ERR_OK;
	return (d->taking.is_wanted);
}

void
snapshot_take_on_timer(struct ev_loop *loop, ev_timer *w, int events UNUSED)
{
	struct raftd *d = w->data;
	struct duration wait = d->snapshot_interval;

	/* Wait between one and two SnapshotIntervals, as hashicorp/raft does,
	 * so that servers do not all take snapshots at once. */
	wait.ns += (int64_t)((double)wait.ns * drand48());
	w->repeat = duration_seconds(wait);
	ev_timer_again(loop, w);
	if (d->taking.is_wanted && is_overdue(d))
		fail(d, "catalogd has not sent it");
	if (is_due(d))
		(void)snapshot_take_ask(d);
}

/*
 * Take a snapshot before the timer if the log grows fast, because the next
 * start has to read all of it. This happens only when the log has grown by the
 * size of the last snapshot, so at most twice as much is written in all.
 * (Consul has only the timer.)
 */
void
snapshot_take_on_write(struct raftd *d, size_t bytes)
{
	uint64_t limit = LOG_BYTES_HEAVY;

	d->log_bytes += bytes;
	if (limit < d->newest.size)
		limit = d->newest.size;
	if (d->log_bytes >= limit && is_due(d))
		(void)snapshot_take_ask(d);
}

/* Does our log have the last entry of this snapshot? */
static bool
is_of_our_log(const struct raftd *d, const struct snapshot_piece *piece)
{
	uint64_t term, newest = d->raft.trail.snapshot_index;

	return ((piece->index > newest ||
		    (piece->index == newest && d->disk.wants_snapshot)) &&
		piece->index <= d->raft.commit_index &&
		trail_term_of(&d->raft.trail, piece->index, &term) &&
		term == piece->term);
}

static bool
begin(struct raftd *d, const struct snapshot_piece *piece)
{
	char name[SNAPSHOT_NAME_MAX];
	struct wall now = wall_now();
	struct buf why = { 0 };
	enum err err;

	d->taking.index = piece->index;
	d->taking.term = piece->term;
	log_info(LOG_RAFT, "starting snapshot up to", "index=%" PRIu64,
	    piece->index);
	snprintf(name, sizeof(name), "%" PRIu64 "-%" PRIu64 "-%" PRId64,
	    piece->term, piece->index, now.seconds * 1000 + now.ns / 1000000);
	err = snapshot_create(&d->snapshots, name, &d->taking.file, &why);
	if (err != ERR_OK)
		fail(d, buf_text(&why));
	buf_deinit(&why);
	return (err == ERR_OK);
}

/* A damaged log may be unable to give back the entries that have arrived since
 * the snapshot was begun, so they go with it. */
static void
keep(struct raftd *d, const struct snapshot *snapshot)
{
	uint64_t last = d->raft.trail.last_index;

	if (d->disk.is_log_damaged && last > snapshot->index)
		store_renew(d->store, snapshot,
		    recent_copy(&d->recent, snapshot->index + 1,
			(size_t)(last - snapshot->index)),
		    d->raft.persisted_index);
	else
		store_keep_snapshot(d->store, snapshot, SNAPSHOT_OURS);
}

/* The snapshot is complete. It gets the committed configuration, which must not
 * be newer than the snapshot (hashicorp/raft, takeSnapshot). */
static void
end(struct raftd *d)
{
	struct snapshot_take *taking = &d->taking;
	struct snapshot *snapshot;

	if (d->raft.committed_index > taking->index) {
		give_up(d, "cannot take snapshot now, wait until the "
			   "configuration entry has been applied");
		return;
	}
	snapshot = xcalloc(1, sizeof(*snapshot));
	snprintf(
	    snapshot->name, sizeof(snapshot->name), "%s", taking->file.name);
	snapshot->index = taking->index;
	snapshot->term = taking->term;
	snapshot->membership = d->raft.committed;
	snapshot->membership_index = d->raft.committed_index;
	snapshot->size = taking->file.size;
	snapshot->crc = taking->file.crc;
	snapshot_close(&taking->file);
	keep(d, snapshot);
	free(snapshot);
}

void
snapshot_take_piece(struct raftd *d, const struct snapshot_piece *piece)
{
	struct snapshot_take *taking = &d->taking;
	struct buf why = { 0 };

	if (!taking->is_wanted)
		return;
	if (piece->offset == 0 && taking->file.fd < 0) {
		if (!is_of_our_log(d, piece)) {
			give_up(d, "it is not of this log");
			return;
		}
		if (!begin(d, piece))
			return;
	}
	if (taking->file.fd < 0)
		return; /* a later piece of a snapshot that has failed */
	if (piece->index != taking->index ||
	    piece->offset != taking->file.size) {
		give_up(d, "its pieces are out of order");
		return;
	}
	if (snapshot_put(&taking->file, piece->data, &why) != ERR_OK) {
		fail(d, buf_text(&why));
	} else {
		snapshot_save_written(d, piece);
		if (piece->is_last)
			end(d);
	}
	buf_deinit(&why);
}

void
snapshot_take_stored(struct raftd *d, const struct store_result *result)
{
	const struct snapshot *snapshot = result->snapshot;

	disk_snapshot_stored(d, result);
	if (result->kind == STORE_SNAPSHOT_FAILED) {
		snapshot_failed(&d->snapshots, result);
		fail(d, result->why);
		return;
	}
	d->taking.is_wanted = false;
	metrics_add_since(METRIC_raft_snapshot, d->taking.asked_at);
	d->newest = *snapshot;
	snapshots_promote(&d->snapshots);
	log_info(LOG_RAFT, "snapshot complete up to", "index=%" PRIu64,
	    snapshot->index);
	raftd_step(d, &(struct event){
			  .kind = RAFT_SNAPSHOT_SAVED,
			  .as.snapshot_saved = {
			      .index = snapshot->index,
			      .term = snapshot->term,
			      .is_renewal = result->renewal == RENEWAL_DONE,
			  },
		      });
	snapshot_save_taken(d, NULL);
}
