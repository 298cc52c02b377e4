/*
 * Carries the conditions of a server's daemons (condition.h) through catalogd
 * to raftd, which tells their kinds to every agent that asks for
 * Status.RaftStats, and their causes to servers. So they need no leader, and
 * those of raftd no catalogd.
 *
 * Each notice has the sender's whole list. A list is forgotten with its sender,
 * and sent again to a new peer. A daemon that raises nothing sends nothing.
 *
 * The conditions of proxies and refused registrations are not carried: they
 * name services, and one service must not make `status` fail at every agent.
 *
 * Tests  tests/cluster/conditions_test.py
 */
#ifndef COMMON_DAEMON_RELAY_H
#define COMMON_DAEMON_RELAY_H

#include "common/ipc/ipc.h"

struct status_fault;
struct status_raised;

call_fn on_conditions; /* Edge.Conditions */
/* Returns false for a condition that stays at its agent. */
bool relay_carries(const struct status_fault *);
/* Call this when the peer of an edge has come or gone. */
void relay_forget(enum daemon_id peer);
/* End a turn: pass on what has changed. */
void relay_turn(struct daemon *);
/* Get this daemon's conditions and those that it has heard; in the arena. */
void relay_gather(struct arena *, struct status_raised *out);

#endif
