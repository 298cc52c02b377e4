/*
 * Finds the host and port that a check aims at.
 *
 * Tests  tests/healthd/absence_test.c, shareable_test.c
 */
#ifndef HEALTHD_TARGET_H
#define HEALTHD_TARGET_H

#include "common/base/host_port.h"
#include "common/model/rpc_types.h"

/* Returns empty parts if the text has no port. */
struct host_and_port target_of_address(struct slice);
/* Returns empty parts if the check does not use the network. */
struct host_and_port target_of_check(const struct check_type *);

#endif
