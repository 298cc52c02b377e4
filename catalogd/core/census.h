/*
 * Finds what holds the bytes of the state: tables, key prefixes and services.
 *
 * The trees know the size of any range of rows. So we look at rows that lie
 * evenly apart by size, and measure the prefixes or services that these belong
 * to. The time does not grow with the number of rows.
 *
 * Limits  a prefix or service is certain to be found if it has more than
 *         1/CENSUS_SAMPLES of its table. Its bytes leave out the 40 with which
 *         a row is listed as a lock or as a part of the mesh
 * Tests   tests/catalogd/census_test.c
 */
#ifndef CATALOGD_CENSUS_H
#define CATALOGD_CENSUS_H

#include "common/model/load_types.h"
#include "state.h"

#define CENSUS_SAMPLES 128
#define CENSUS_KEY     SLICE("key")
#define CENSUS_SERVICE SLICE("service")

/* Returns the first part of a key, with the second if that is a folder. It ends
 * before any part that is long enough to be a secret. */
struct slice census_prefix_of(struct slice key);
/* Returns both lists, the largest first. All memory is the arena's. */
struct stored_report census_take(const struct state *, struct arena *);

#endif
