/*
 * Notifies catalogd when members of either pool join, change or leave, and
 * passes on user events.
 *
 * Source  docs/consul/gossip.md 13.5, 13.7
 */
#ifndef GOSSIPD_POOL_NOTIFY_H
#define GOSSIPD_POOL_NOTIFY_H

#include "pool.h"

void pool_notify_change(struct pool *, const struct member_change *);
void pool_notify_event(struct pool *, const struct user_event *);
/* Send all members to a catalogd that has just connected. */
void pool_notify_all(struct pool *);

#endif
