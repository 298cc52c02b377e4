/*
 * Limits the rate of refused calls for each address, in a fixed amount of
 * memory. Addresses whose hashes collide share a limit. That harms no machine
 * with a right secret, because only refusals are counted.
 *
 * Source  the generic cell rate algorithm of ITU-T I.371
 * Tests   tests/catalogd/enroll_test.c
 */
#ifndef CATALOGD_ENROLL_THROTTLE_H
#define CATALOGD_ENROLL_THROTTLE_H

#include "common/base/bytes.h"
#include "common/base/clock.h"

#define THROTTLE_BURST	 20
#define THROTTLE_SPACING SECONDS(1)

/* A struct of zeros is ready for use. */
struct throttle {
	uint64_t seed;
	/* When each group of addresses has its whole burst again. */
	struct instant rested_at[256];
};

/* Count a refusal. Returns false if it is beyond the limit. */
bool throttle_admits(
    struct throttle *, struct slice address, struct instant now);

#endif
