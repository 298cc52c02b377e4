/*
 * The metrics of raftd: how long proposals take to reach the disk and a
 * majority, and how long other servers take to reply, or why they do not.
 *
 * All proposals of one turn are one write, so they are measured once.
 *
 * Source  docs/consul/config.md 7; hashicorp/raft, raft.go and replication.go
 */
#ifndef RAFTD_RAFT_METRICS_H
#define RAFTD_RAFT_METRICS_H

#include "common/base/clock.h"
#include "common/metrics/metrics.h"
#include "raftd/core/raft.h"

#define RAFT_METRICS_OPEN 64 /* uncommitted batches that are measured */

/* The last error of a request to a server, until one succeeds. */
struct peer_error {
	struct peer_error *next; /* owned */
	struct raft_name address;
	struct buf text;
};

struct raft_metrics {
	struct {
		uint64_t last_index;
		uint64_t write;
		size_t count;
		struct instant begun;
	} open[RAFT_METRICS_OPEN]; /* a ring */
	size_t first;
	size_t count;
	size_t written;	  /* how many of them are on disk */
	uint64_t storing; /* a follower's write that is measured; 0: none */
	struct instant stored_since;
	uint64_t applied;
	uint64_t last;
	struct peer_error *errors;  /* owned */
	struct instant reported_at; /* report.c */
	int64_t expiry_at; /* tls_status.c; seconds of the wall clock */
};

/* The last `count` entries of the log are proposals of this turn. */
void raft_metrics_proposed(struct raft_metrics *, const struct raft *,
    size_t count, struct instant begun);
/* A follower writes entries that the leader has sent. */
void raft_metrics_storing(
    struct raft_metrics *, const struct raft *, uint64_t write);
void raft_metrics_written(struct raft_metrics *, uint64_t write);
/* End a turn: measure the batches that were committed. `applied` is the last
 * entry that catalogd was sent. */
void raft_metrics_turn(
    struct raft_metrics *, const struct raft *, uint64_t applied);
/* On a leader, measure how long ago each follower has answered. */
void raft_metrics_contact(const struct raft *, struct instant now);

/* Count a failed request to a server, and keep its error. Returns false if that
 * is the same as before. */
bool raft_metrics_failed(
    struct raft_metrics *, const struct raft_name *address, struct slice error);
void raft_metrics_forget_error(
    struct raft_metrics *, const struct raft_name *address);
/* Returns an empty text if there is none. It is lent until it changes. */
struct slice raft_metrics_error(
    const struct raft_metrics *, const struct raft_name *address);

/* The metrics of one follower, each created at its first use. */
struct follower_metrics {
	struct metric *heartbeat; /* lent; likewise below */
	struct metric *append;
	struct metric *logs;
	struct metric *install;
};

void raft_metrics_replied(struct follower_metrics *, const struct raft *,
    const struct raft_name *address, enum message_kind request,
    const struct ticket *);

#endif
