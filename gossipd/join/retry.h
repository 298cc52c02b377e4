/*
 * Joins a pool at the start: through start_join (a single attempt), retry_join
 * (until one succeeds), and the members of the last run (rejoin.h).
 *
 * Two rules are our own addition. If nobody answers, there are a few extra
 * attempts within the first seconds, which are not counted, and logged only
 * if they are slow: so servers that start together find each other at once, not
 * after retry_interval. And if no server is left in the pool, the names are
 * looked up and joined again, because servers may come back with other
 * addresses.
 *
 * The plain addresses of retry_join are tried together, and each line that
 * names a provider apart, so that a slow cloud holds up nothing else.
 *
 * Source  consul retry_join.go
 */
#ifndef GOSSIPD_RETRY_H
#define GOSSIPD_RETRY_H

#include "cloud.h"
#include "rejoin.h"

/* The plain addresses of retry_join, or one line that names a provider. */
struct retry_source {
	struct retry *retry;	     /* lent */
	struct cloud *cloud;	     /* NULL for the plain addresses */
	struct slice_list addresses; /* of a cloud: lent by its last look-up */
	int64_t attempts;
	unsigned knocks;  /* extra attempts so far */
	bool is_knocking; /* the next attempt is an extra one */
	bool is_due;	  /* no join has succeeded since an address was added */
	bool is_joining;  /* an attempt is under way */
	bool is_outdated; /* that attempt lacks an address of the last reload */
	bool was_tried;	  /* an attempt has ended */
	struct instant begun; /* the last attempt */
	ev_timer timer;
};

struct retry {
	struct pool *pool; /* lent */
	struct retry_source *sources;
	size_t source_count;
	struct slice_list at_start; /* start_join; lent */
	struct arena arena;	    /* of the sources */
	struct retry_source *plain; /* among the sources, or NULL */
	struct arena plain_arena;   /* of its addresses */
	struct duration interval;
	int64_t attempts_max; /* 0: no limit */
	bool has_joined;
	bool has_started; /* start_join has succeeded */
	ev_timer hold;	  /* see retry_release() */
	struct rejoin rejoin;
};

void retry_start(struct retry *, struct pool *);
/* Use the plain addresses of a reloaded configuration. If one of them is new,
 * join them as at the start, even if the pool has servers. */
void retry_reload(struct retry *);
/* Let a server join its LAN pool, and be joined. It waits for this call, for
 * two seconds at most, so that it meets nobody before it knows its log ID. */
void retry_release(struct retry *);
/* Has each way to join been tried once? */
bool retry_has_tried_all(const struct retry *);

#endif
