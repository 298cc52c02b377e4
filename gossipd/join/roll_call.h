/*
 * Finds the members of a server's last run that were replaced while it was
 * down. Gossip never fails these, because they are not in the pool.
 *
 * The roll call begins when a client with a new name joins. That shows that
 * clients have started, and can reach us. Each member that is still unknown is
 * then joined at its last address. If that does not bring it back, the notice
 * Serf.Absent names it. The notice is repeated, since only a leader acts on it.
 *
 * Time   ends after three minutes, when the leader spares no node any more
 * Tests  tests/system/gossip/rejoin_test.py
 */
#ifndef GOSSIPD_ROLL_CALL_H
#define GOSSIPD_ROLL_CALL_H

#include "gossipd/pool.h"

/* Copies pool->past, and frees the copy at the end. */
void roll_call_start(struct pool *);

#endif
