/*
 * Controls the large answers of an edge, for a daemon that must bound them. An
 * answer above IPC_FRAME_BYTES_MAX stays with its sender as an offer, until the
 * receiver fetches it.
 *
 * Tests  tests/common/ipc_large_test.c
 */
#ifndef COMMON_IPC_LARGE_H
#define COMMON_IPC_LARGE_H

#include "ipc.h"

/* A reader that has not taken its reply after this time is slow. */
#define IPC_SLOW_MS 1000

/* Returns whether to fetch an offered answer now. After false it is asked again
 * at the end of each turn. `arg` is that of the request's answer_fn. */
typedef bool edge_gate_fn(void *arg, size_t size);

/* Sets the gate of an open request. */
void edge_gate(struct edge *, uint64_t id, edge_gate_fn *);

/* The bytes of offers that the peer has yet to fetch. */
struct offered {
	size_t all;
	size_t recent;	/* without those of slow readers */
	size_t own;	/* for the same reader as a given call */
	size_t largest; /* of one offer */
};

/* Sums up the offers of at most `size_max` bytes. A reader is the peer, or
 * behind raftd another agent. The call may be NULL. */
struct offered edge_offers(
    const struct edge *, const struct call *, size_t size_max);
/* While all offers have fewer bytes than this, edge_offered_bytes() leaves out
 * those of slow readers. */
void edge_set_reserve(struct edge *, size_t bytes);
/* Returns the size of the last answer above IPC_HUGE_BYTES, from when the peer
 * begins to fetch it until its backlog has room for the next. Otherwise returns
 * 0. */
size_t edge_lent_bytes(const struct edge *);
/* Returns whether a backlog of this size keeps an offered answer waiting, or
 * lets the peer hold back others because of edge_lent_bytes(). */
bool edge_is_held_up(const struct edge *, size_t backlog);

#endif
