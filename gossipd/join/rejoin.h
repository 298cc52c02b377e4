/*
 * Joins the members of the last run again, which the snapshot lists.
 *
 * Serf stops at the first member that answers. But servers that restart
 * together may then find only each other, and their clients, whose pings are
 * answered again, see no reason to join them. So in its LAN pool a server goes
 * on until it knows or has tried every member. The snapshot may be lost, so for
 * the first minutes it also joins an unknown member that pings it by name.
 *
 * Source  serf serf.go, handleRejoin
 * Tests   tests/system/gossip/rejoin_test.py, changed_addresses_test.py
 */
#ifndef GOSSIPD_REJOIN_H
#define GOSSIPD_REJOIN_H

#include "gossipd/pool.h"

struct rejoin {
	struct pool *pool; /* lent; NULL before the start */
	size_t next;	   /* the index in pool->past of the next member */
	size_t open_count; /* attempts that are under way */
	bool has_joined;
	ev_timer pace; /* adds attempts while earlier ones hang */
	/* Pings lead to a join only between these two times. */
	struct instant pings_from, pings_until;
};

/* pool->past is forgotten when the last attempt has ended. */
void rejoin_start(struct rejoin *, struct pool *);
/* Join pool->stranger, if it is time. Call this before pool_turn(). */
void rejoin_turn(struct rejoin *, struct pool *);

#endif
