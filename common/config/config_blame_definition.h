/*
 * Finds the faulty part of a service or check that an agent has refused.
 *
 * The refusal is only a text, perhaps of another release. So the definition is
 * checked again, and a fault gets its hint if its message is in the refusal.
 *
 * Tests  tests/common/config_blame_test.c,
 *        tests/system/agent/config_mistakes_test.py
 */
#ifndef COMMON_CONFIG_BLAME_DEFINITION_H
#define COMMON_CONFIG_BLAME_DEFINITION_H

#include "config_blame.h"

/* The hint for a service if none of its keys is to blame. */
#define SERVICE_IS_HERE "A service with the name in the error is defined here."

/* Adds the hints for the faults of a service, of its checks and of its sidecar.
 */
void config_blame_service(const struct config_place *);
/* Adds the hints for the services or checks that a refusal names. */
void config_blame_named(struct config_sources *, const char *refusal);

#endif
