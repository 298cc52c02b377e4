/* A seeded random generator (splitmix64). */
#ifndef GOSSIPD_RANDOM_H
#define GOSSIPD_RANDOM_H

#include <stdint.h>

uint64_t random_next(uint64_t *state);
/* Returns a number from 0 to bound - 1. `bound` must not be 0. */
uint64_t random_below(uint64_t *state, uint64_t bound);
double random_real(uint64_t *state); /* 0 <= x < 1 */

#endif
