/*
 * Asks other agents what a token may do: a client asks its servers, and a
 * server of a secondary datacenter asks the primary one. It reads the token,
 * then its roles, then the policies of both, each time with that same token.
 * Servers in legacy mode are asked for the merged rules (legacy_policy.h).
 *
 * Source  docs/consul/acl.md 7.1, 8
 * Tests   tests/system/acl/acl_cluster_test.py, acl_datacenters_test.py
 */
#ifndef CATALOGD_TOKEN_FETCH_H
#define CATALOGD_TOKEN_FETCH_H

#include "identity.h"

enum fetch_outcome {
	FETCH_FOUND,
	FETCH_REFUSED, /* the token is unknown or unusable */
	FETCH_DOWN,    /* no server could tell */
};

struct fetched {
	enum fetch_outcome outcome;
	struct identity *identity; /* lent; NULL unless it was found */
	struct duration ttl;	   /* the shortest one of its parts */
	struct slice error;	   /* lent */
};

typedef void token_fetch_fn(void *arg, const struct fetched *);

/* `done` is called exactly once, perhaps before this returns. */
void token_fetch_start(
    struct catalogd *, struct slice secret, token_fetch_fn *done, void *arg);

#endif
