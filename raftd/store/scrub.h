/*
 * Reads the newest snapshot and the log from the disk, a piece at a time, and
 * compares their checksums.
 *
 * Nothing else reads old data until a server is replaced, when the cluster has
 * no vote to spare. The scrub finds damage while all servers are well.
 *
 * Threads  that of the database
 * Tests    tests/raftd/damage_test.c, tests/system/raft/repair_test.py
 */
#ifndef RAFTD_SCRUB_H
#define RAFTD_SCRUB_H

#include "db.h"
#include "snapshot.h"

/* Starts as zeroes. */
struct scrub {
	enum {
		SCRUB_RESTING,
		SCRUB_SNAPSHOT,
		SCRUB_LOG,
	} stage;
	struct snapshot snapshot;
	struct snapshot_file file; /* open in the stage SCRUB_SNAPSHOT */
	uint64_t next_index, last_index;
};

/* Check the next piece, or begin a pass if the scrub rests. Returns false and
 * *why if scrub->snapshot is damaged. Damage to the log is noted in the
 * database, as by any read. Either ends the pass. */
bool scrub_step(
    struct scrub *, struct db *, struct snapshots *, struct buf *why);
void scrub_stop(struct scrub *);

#endif
