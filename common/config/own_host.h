/*
 * Tells whether a host is the agent's own machine, as far as the configuration
 * shows. No name is resolved.
 *
 * Tests  tests/healthd/shareable_test.c
 */
#ifndef COMMON_OWN_HOST_H
#define COMMON_OWN_HOST_H

#include "config.h"

/* Returns true for loopback, for the agent's addresses, and for its node name
 * with any domain. */
bool own_host_is(const struct config *, struct slice host);

#endif
