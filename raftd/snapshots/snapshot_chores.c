/*
 * Slow disk work on snapshots, done by a worker so that writes to the log do
 * not wait for it: syncing a snapshot while it is written, which leaves little
 * for the last sync in the store's thread, and deleting old snapshots.
 *
 * Tests  tests/system/http/large_test.py, tests/e2e/snapshots.bats
 */
#include <stdio.h>

#include "raftd/raftd.h"

#define SYNC_EVERY_BYTES ((uint64_t)2 * 1024 * 1024)

static void
chores_run(void *arg)
{
	const struct raftd *d = arg;

	if (d->chores.unfinished[0] != '\0')
		snapshot_sync(d->snapshots.folder, d->chores.unfinished);
	else
		snapshots_prune(d->snapshots.folder, d->chores.pruned_at);
}

static void
chores_done(void *arg)
{
	struct raftd *d = arg;

	d->chores.is_running = false;
}

void
snapshot_chores_turn(struct raftd *d)
{
	struct snapshot_chores *chores = &d->chores;
	const char *name;

	if (chores->is_running || snapshots_are_in_memory(&d->snapshots))
		return;
	if (chores->pruned_at != d->newest.index) {
		chores->pruned_at = d->newest.index;
		chores->unfinished[0] = '\0';
	} else if ((name = drafts_take_grown(d, SYNC_EVERY_BYTES)) != NULL)
		snprintf(
		    chores->unfinished, sizeof(chores->unfinished), "%s", name);
	else
		return;
	chores->is_running = true;
	chores->job =
	    (struct job){ .run = chores_run, .done = chores_done, .arg = d };
	worker_add(d->daemon->workers[WORKER_LONG], &chores->job);
}
