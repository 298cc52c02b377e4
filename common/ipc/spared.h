/*
 * Says which requests are spared, that is, exempt from limits. One table serves
 * all limits: those of `proconsul limit`, limits.request_limits,
 * limits.rpc_rate and limits.http_max_conns_per_client. Requests are spared
 * because a limit must not cost a caller its locks, take services out of the
 * catalog, hold back an intention, or lock the operator out.
 *
 * Some methods are spared only under a condition, which catalogd evaluates
 * (catalogd/forward/sparing.h). A stored limit may still delay an agent's
 * pushes and the registrations of shared instances
 * (catalogd/forward/limiter.h).
 *
 * Threads  call these functions only from the event loop's thread
 * Tests    tests/system/http/limit_test.py, limit_spared_test.py
 */
#ifndef COMMON_SPARED_H
#define COMMON_SPARED_H

#include "ipc.h"

enum spared_if {
	SPARED_NEVER,
	SPARED_ALWAYS,
	SPARED_IF_SECRET,   /* a token is read by its secret */
	SPARED_IF_SYNC,	    /* an agent keeps its node in the catalog */
	SPARED_IF_MESH,	    /* an agent reads for its proxies */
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
/* Returns whether the HTTP request with this path and query is served even on a
 * connection beyond the limit. A blocking read is never served there, because
 * it would keep the connection open. */
bool spared_target(struct slice target);

#endif
