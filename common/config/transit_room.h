/*
 * The bounds on large replies in progress, in catalogd and in raftd.
 *
 * Each stage of a reply's way begins another one only while it holds less than
 * its share of the budget (cache_room.h). So one reply always passes, and the
 * others wait their turn.
 *
 * Sizes   small replies, which fit into a frame of an edge, never wait for a
 *	   larger one. Medium replies wait only for each other
 * Slow    a reply that has waited for its reader for IPC_SLOW_MS moves from the
 *	   share into a reserve, so that other readers get their turns
 * Tests   tests/common/cache_room_test.c,
 *         tests/system/http/large_reads_test.py
 */
#ifndef COMMON_TRANSIT_ROOM_H
#define COMMON_TRANSIT_ROOM_H

#include "config.h"

struct transit_room {
	uint64_t memory; /* that this process may use */
	size_t share;
	size_t reserve; /* includes the share */
	size_t medium;	/* the size of the largest medium reply */
};

struct transit_room transit_room(const struct config *, uint64_t memory);
/* Returns the memory that is left for replies beside a state of this size. */
uint64_t transit_room_left(const struct transit_room *, size_t state_size);
/* Returns the memory that a reply takes on its way to an HTTP caller. */
uint64_t transit_room_cost(size_t reply_size);
/* Returns the size of the largest reply that fits into the memory. */
size_t transit_room_reply_max(const struct transit_room *, size_t state_size);
/* Append the error for a larger reply. `precision` stands before the size: "",
 * "about " or "more than ". */
void transit_room_refuse(const struct transit_room *, const char *precision,
    uint64_t size, size_t reply_max, struct buf *why);

#endif
