/*
 * Serf's snapshot: the known members and the Lamport clocks, for the next
 * start. It is a text file that is appended to, and rewritten when it gets
 * long.
 *
 * Source  docs/consul/gossip.md 12; serf snapshot.go
 * Errors  a failed write is logged once; the pool goes on without the file
 * Tests   tests/cluster/serf_file_test.py
 */
#ifndef GOSSIPD_SNAPSHOT_H
#define GOSSIPD_SNAPSHOT_H

#include "common/base/arena.h"
#include "gossipd/core/gossip.h"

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
};

/* Read the file, and open it for appending. `keeps_after_leave`:
 * rejoin_after_leave. */
struct snapshot *snapshot_open(const char *path, bool keeps_after_leave,
    const char *log_name, struct arena *, struct snapshot_past *);

/* These add lines for the next snapshot_flush(). */
void snapshot_change(struct snapshot *, const struct member_change *);
void snapshot_tick(struct snapshot *, const struct snapshot_clocks *);
void snapshot_leave(struct snapshot *);
bool snapshot_is_dirty(const struct snapshot *);
/* Write the lines. If the file gets too long, it is rewritten with the members
 * that are alive. */
void snapshot_flush(struct snapshot *, const struct gossip *);

#endif
