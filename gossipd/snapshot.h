/*
 * Serf's snapshot: the known members and the Lamport clocks, for the next
 * start. It is a text file that is appended to, and rewritten when it gets
 * long. The log ID of a client's cluster, and whether it knows of a second one,
 * are in comments, which Serf skips.
 *
 * Source   docs/consul/gossip.md 12; serf snapshot.go
 * Threads  after snapshot_open(), only the thread for the disk uses the file
 * Errors   a failed write is logged once. The file is then rewritten as soon as
 *          that works, and the pool goes on meanwhile
 * Tests    tests/gossipd/snapshot_test.c,
 *          tests/system/gossip/frozen_gossip_test.py
 */
#ifndef GOSSIPD_SNAPSHOT_H
#define GOSSIPD_SNAPSHOT_H

#include <ev.h>

#include "common/base/arena.h"
#include "gossipd/core/gossip.h"

struct disk_queue;
struct snapshot;

struct snapshot_clocks {
	uint64_t member, event, query;
};

struct snapshot_node {
	struct slice name;
	struct endpoint address;
};

/* The state of the last run; all zero if there was none. */
struct snapshot_past {
	struct snapshot_clocks clocks;
	struct snapshot_node *nodes; /* in the arena */
	size_t count;
	struct slice home; /* of a client (core/home.h); in the arena */
	bool knows_second; /* likewise */
};

/* Read the file, and open it for appending. `keeps_after_leave`:
 * rejoin_after_leave. */
struct snapshot *snapshot_open(const char *path, bool keeps_after_leave,
    const char *log_name, struct arena *, struct snapshot_past *);

/* Call this before the functions below. A rewrite takes the members that are
 * alive from the core. All arguments are lent for good. */
void snapshot_start(struct snapshot *, struct ev_loop *, struct disk_queue *,
    const struct gossip *);

/* These add lines, which are written half a second later. */
void snapshot_change(struct snapshot *, const struct member_change *);
void snapshot_tick(struct snapshot *, const struct snapshot_clocks *);
void snapshot_home(struct snapshot *, struct slice log_id, bool knows_second);
void snapshot_leave(struct snapshot *);
/* Queue the last lines, after the event loop has stopped. */
void snapshot_stop(struct snapshot *);

#endif
