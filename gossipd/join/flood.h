/*
 * Flooding: the servers of a datacenter pull each other into the WAN pool, so
 * one `join -wan` connects all of them.
 *
 * The same comparison of the two pools reveals a foreign cluster that has our
 * datacenter's name, which is logged.
 *
 * Source  docs/consul/datacenters.md 1, 14
 */
#ifndef GOSSIPD_FLOOD_H
#define GOSSIPD_FLOOD_H

#include "gossipd/pool.h"

struct flood {
	ev_timer join;
	ev_timer strangers;
};

void flood_init(struct daemon *);
/* A member of either pool has changed. */
void flood_change(struct pool *, const struct gossip_member *);

#endif
