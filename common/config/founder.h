/*
 * A founder is a server that begins a cluster alone if it finds none: one with
 * `bootstrap`, or with -dev. Unless it is certain to join nobody, it first
 * looks for a cluster (gossipd/join/search.h, catalogd/leader/bootstrap.h).
 *
 * Tests  tests/system/gossip/dev_join_test.py, rejoin_test.py
 */
#ifndef COMMON_FOUNDER_H
#define COMMON_FOUNDER_H

#include "config.h"

/* A server with -dev that looks for a cluster has this gossip tag. The tag
 * `bootstrap` would not do, since Consul adds only one server that has it. */
#define FOUNDER_DEV_TAG "dev"

/* Returns whether this is a server with -dev that was told whom to join. */
static inline bool
founder_is_joining_dev(const struct config *c)
{
	return (c->is_dev && c->is_server && !c->is_bootstrap);
}

/* Returns whether this server begins a cluster once its search has found none.
 */
static inline bool
founder_searches(const struct config *c)
{
	return (c->has_bootstrap || founder_is_joining_dev(c));
}

#endif
