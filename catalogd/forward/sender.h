/*
 * Finds the token and the agent behind a call that has reached a server, for
 * counting load and for limiting it.
 *
 * Trust  the agent is the peer of the connection. Only a server of this
 *        datacenter is believed if it names another, whose call it forwards.
 *        Consul and our releases before 17.0.0 name none
 * Tests  tests/cluster/top_test.py
 */
#ifndef CATALOGD_SENDER_H
#define CATALOGD_SENDER_H

#include "common/ipc/ipc.h"

#define SENDER_UNKNOWN SLICE("unknown") /* the accessor of unknown tokens */

struct catalogd;

/* The addresses of the servers, since the members are too many to search for
 * each call. */
struct senders {
	struct arena arena;
	struct slice servers[RAFT_SERVERS_MAX];
	size_t count;
	struct instant valid_until;
};

/* Returns the IP address of the agent, which lasts as long as the call. */
struct slice sender_agent(struct catalogd *, struct call *);
/* Returns the accessor of the token, lent until the state changes. It is empty
 * if the call has no token and needs none. Until the token is resolved, only
 * those of our own state are known. */
struct slice sender_accessor(
    struct catalogd *, const struct call *, const void *request);
/* Returns the request to forward to the leader, which names the agent if the
 * call is another's. It may be in `storage`. */
struct slice sender_mark(struct catalogd *, struct call *, struct buf *storage);

#endif
