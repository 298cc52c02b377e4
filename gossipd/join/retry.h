/*
 * Joins a pool at the start: through start_join (a single attempt), retry_join
 * (until one succeeds), and the members known from the last run.
 *
 * Two rules are our own addition. If nobody answers, there are a few extra
 * attempts within the first seconds, which are neither logged nor counted: so
 * servers that start together find each other at once, not after
 * retry_interval. And if no server is left in the pool, the names are looked up
 * and joined again, because servers may come back with other addresses.
 *
 * Source  consul retry_join.go; serf serf.go, handleRejoin
 */
#ifndef GOSSIPD_RETRY_H
#define GOSSIPD_RETRY_H

#include "gossipd/pool.h"

struct retry {
	struct pool *pool;	     /* lent */
	struct slice_list addresses; /* retry_join */
	struct slice_list at_start;  /* start_join */
	struct arena arena;	     /* of these two, which outlast a reload */
	struct duration interval;
	int64_t attempts_max; /* 0: no limit */
	int64_t attempts;
	unsigned knocks; /* extra attempts so far */
	bool has_joined;
	ev_timer hold; /* see retry_release() */
	ev_timer timer;
	/* Index of the next member of the last run to try. */
	size_t next_past;
};

void retry_start(struct retry *, struct pool *);
/* Let a server join its LAN pool, and be joined. It waits for this call, for
 * two seconds at most, so that it meets nobody before it knows its log ID. */
void retry_release(struct retry *);

#endif
