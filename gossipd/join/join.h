/*
 * Joins a pool through the addresses and names that users configure, one after
 * the other, as memberlist does.
 *
 * Form    "host", "host:port", "[v6]:port", "v6", each may have "name/" before
 *         it; the default port is our own
 * Source  memberlist memberlist.go, Join and resolveAddr
 */
#ifndef GOSSIPD_JOIN_H
#define GOSSIPD_JOIN_H

#include "gossipd/pool.h"

#define JOIN_TEXT_MAX 512

/* `joined` counts the addresses that worked (a name may have several). If none
 * did, `why` is Consul's text: "1 error occurred:\n\t* Failed to join
 * ...\n\n". */
typedef void join_fn(void *arg, size_t joined, struct slice why);

/* The addresses are copied; `done` is called once, never before this returns.
 * A failure raises a condition as long as the pool has no other server. */
void join_start(struct pool *, const struct slice *addresses, size_t count,
    join_fn *done, void *arg);
/* The same without the condition, for a server of our own datacenter. */
void join_flood(struct pool *, struct slice address, join_fn *done, void *arg);
/* Join all these addresses at the same time, and report no result. */
void join_at_once(struct pool *, const struct slice_list *addresses);
/* Log the start and the result of a join that a user has asked for. */
void join_log_start(const struct pool *, const struct slice_list *addresses);
void join_log_end(const struct pool *, size_t joined, struct slice why);

#endif
