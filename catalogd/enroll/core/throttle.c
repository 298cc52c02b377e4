/*
 * The limit of refused calls; see throttle.h.
 *
 * Tests  tests/catalogd/enroll_test.c
 */
#include "common/hash/hash.h"
#include "throttle.h"

bool
throttle_admits(struct throttle *t, struct slice address, struct instant now)
{
	struct instant *rested_at = &t->rested_at[hash_bytes(t->seed, address) %
						  COUNT_OF(t->rested_at)];

	if (instant_before(*rested_at, now))
		*rested_at = now;
	if (instant_since(*rested_at, now).ns >
	    (THROTTLE_BURST - 1) * THROTTLE_SPACING.ns)
		return (false);
	*rested_at = instant_add(*rested_at, THROTTLE_SPACING);
	return (true);
}
