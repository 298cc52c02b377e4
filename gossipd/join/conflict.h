/*
 * Decides which of two clients with the same name stays in the pool. Each asks
 * all members which address they know for the name, and the one without a
 * majority quits. Servers only log the conflict.
 *
 * Unlike in Serf, a client stays if nobody votes, or if its rival does not
 * answer: the rival may be a dead machine that this one replaces.
 *
 * Source  docs/consul/gossip.md 10.6; serf serf.go, resolveNodeConflict
 */
#ifndef GOSSIPD_CONFLICT_H
#define GOSSIPD_CONFLICT_H

#include "gossipd/pool.h"

/* Start a vote for a GOSSIP_NOTE_NAME_TAKEN, unless one is under way. */
void conflict_resolve(struct pool *, const struct gossip_note *);

#endif
