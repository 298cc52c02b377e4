/*
 * The one table of what all limits spare: those of `proconsul limit`, and
 * limits.request_limits, limits.rpc_rate and limits.http_max_conns_per_client.
 * A limit must not cost a caller its locks, take services out of the catalog,
 * hold back an intention, or lock the operator out.
 *
 * catalogd judges the conditions (catalogd/forward/sparing.h).
 *
 * Threads  only that of the event loop
 * Tests    tests/cluster/limit_test.py, limit_spared_test.py
 */
#ifndef COMMON_SPARED_H
#define COMMON_SPARED_H

#include "ipc.h"

enum spared_if {
	SPARED_NEVER,
	SPARED_ALWAYS,
	SPARED_IF_SECRET,   /* a token is read by its secret */
	SPARED_IF_SYNC,	    /* an agent keeps its node in the catalog */
	SPARED_IF_MESH,	    /* an agent follows it for its proxies */
	SPARED_IF_ENFORCED, /* the same, for the intentions of a service */
	SPARED_IF_RELEASE,  /* a lock that is held is released */
	SPARED_IF_LOCKED,   /* a locked key is read consistently */
	SPARED_IF_END,	    /* a session that exists is destroyed */
};
#define SPARED_KIND_COUNT (SPARED_IF_END + 1)

enum spared_if spared_method(enum method);
/* Returns whether a method is spared when an agent calls it, but not when a
 * user does. httpd must then mark the calls of users with MARK_CLIENT. */
bool spared_needs_client(enum method);
/* Returns whether the request with this path and query is served on a
 * connection beyond the limit. A blocking read is not, since it would stay. */
bool spared_target(struct slice target);

#endif
