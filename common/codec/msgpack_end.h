/*
 * Finds the end of a msgpack object in a stream, and whether it has arrived.
 *
 * Go's RPC and Raft's transport send objects one after the other without
 * lengths (docs/consul/rpc.md 3, docs/consul/raft.md 1), so the end is found by
 * walking over the object. The walk resumes where it stopped, so an object that
 * arrives in many pieces costs no more than one that arrives at once.
 */
#ifndef COMMON_MSGPACK_END_H
#define COMMON_MSGPACK_END_H

#include "common/base/bytes.h"
#include "common/base/limits.h"

enum msgpack_end_state {
	MSGPACK_MORE, /* the end has not arrived yet */
	MSGPACK_DONE, /* the object is the first `at` bytes */
	MSGPACK_BAD,  /* not msgpack as Consul writes it, or nested too deep */
};

struct msgpack_end {
	size_t at;			  /* bytes walked over */
	size_t depth;			  /* how many containers are open */
	uint64_t left[MSGPACK_DEPTH_MAX]; /* missing objects of each */
	bool has_begun;
};

void msgpack_end_init(struct msgpack_end *);
/* `bytes` is the stream from the start of the object; it grows from call to
 * call. */
enum msgpack_end_state msgpack_end_walk(
    struct msgpack_end *, struct slice bytes);

#endif
