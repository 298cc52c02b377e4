/*
 * Remembers which members a server's LAN pool had in the last run. One that has
 * died since is not in the pool now, because a join brings no dead members.
 *
 * Memory  8 bytes for each member: a hash of its name
 * Tests   tests/system/gossip/rejoin_test.py
 */
#ifndef GOSSIPD_PAST_NAMES_H
#define GOSSIPD_PAST_NAMES_H

#include "gossipd/snapshot.h"

void past_names_keep(struct buf *, const struct snapshot_past *);
bool past_names_have(const struct buf *, struct slice name);

#endif
