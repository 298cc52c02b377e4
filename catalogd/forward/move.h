/*
 * Two sets of servers in one pool, each with its own Raft log: the old ones and
 * their successors. The rest of catalogd hears of only one set.
 * core/mover.h decides which one that is for a client. This module gives it the
 * members and the keys, and carries out its effects.
 *
 * Tests  tests/system/upgrade/move_test.py, migrate_test.py
 */
#ifndef CATALOGD_MOVE_H
#define CATALOGD_MOVE_H

#include "catalogd/catalogd.h"

void move_open(struct catalogd *);
void move_turn(struct catalogd *);
/* Pass a member on to the rest of catalogd, unless it is of the other set. */
void move_member(struct catalogd *, const struct serf_member *);

#endif
