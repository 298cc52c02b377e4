/*
 * The ways from a client agent to the leader and to other datacenters. All lead
 * through the first server of servers.h, until that loses a contest
 * (core/contest.h). On the way to the leader, the winner becomes the first
 * server. On the way to another datacenter it becomes a detour for only those
 * calls, so the client's views stay where they are.
 *
 * In all functions, an empty `datacenter` means the way to our own leader.
 *
 * Tests  tests/system/raft/forwarding_failure_test.py
 */
#ifndef CATALOGD_WAYS_H
#define CATALOGD_WAYS_H

#include "common/ipc/ipc.h"

/* An answer that is due at once raises a doubt after this time. */
#define WAYS_DOUBT_S 1

struct catalogd;
struct ways;

/* Called when the server at `address` has lost a contest. */
typedef void ways_left_fn(struct catalogd *, struct slice address);

struct ways *ways_new(struct catalogd *, ways_left_fn *);
/* Returns the address of the server for the next call, or an empty text. It is
 * lent as that of servers_first() is. */
struct slice ways_server(const struct ways *, struct slice datacenter);
/* Returns whether a contest may soon change that server. */
bool ways_is_contested(const struct ways *, struct slice datacenter);
/* A call through this server is late. */
void ways_doubt(struct ways *, struct slice datacenter, struct slice address);
/* A call through this server has gone the whole way. */
void ways_arrived(struct ways *, struct slice datacenter, struct slice address);
/* A call through this server has failed. */
void ways_failed(struct ways *, struct slice datacenter, struct slice address,
    const struct answer *);

#endif
