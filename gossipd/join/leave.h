/*
 * A graceful leave: the WAN and the LAN pool at the same time; then a delay in
 * which late requests are still answered; then the process ends.
 *
 * Source  docs/consul/gossip.md 13.6; consul server.go and client.go, Leave
 */
#ifndef GOSSIPD_LEAVE_H
#define GOSSIPD_LEAVE_H

#include "gossipd/pool.h"

#define LEAVE_CALLS_MAX 64

struct leave {
	unsigned pool_count; /* pools that we are still leaving */
	bool is_begun;
	bool has_others; /* other members were alive at the start */
	ev_timer gone;	 /* ends the delay, then the process */
	struct call *calls[LEAVE_CALLS_MAX]; /* to be answered at the end */
	size_t call_count;
};

/* `call` is NULL if a signal requests the leave. */
void leave_begin(struct daemon *, struct call *);
/* Call this when a pool has been left. */
void leave_pool_left(struct pool *);

#endif
