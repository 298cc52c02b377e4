/*
 * A seeded random generator; see random.h.
 *
 * Tests  tests/sim/gossip_sim.c
 */
#include "random.h"

#include <assert.h>

uint64_t
random_next(uint64_t *state)
{
	uint64_t mixed = *state += 0x9e3779b97f4a7c15;

	mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9;
	mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111eb;
	return (mixed ^ (mixed >> 31));
}

uint64_t
random_below(uint64_t *state, uint64_t bound)
{
	assert(bound > 0);
	/* `bound` is tiny next to 2^64, so the bias does not matter. */
	return (random_next(state) % bound);
}

double
random_real(uint64_t *state)
{
	return ((double)(random_next(state) >> 11) * 0x1p-53);
}
