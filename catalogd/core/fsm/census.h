/*
 * Reports which tables, key prefixes and services use the most memory in the
 * state.
 *
 * The B+ trees can sum the size of any range of rows quickly. The census
 * samples rows at equal distances in bytes, and then measures the prefix or the
 * service that each sample belongs to. So its time does not grow with the
 * number of rows.
 *
 * Limits  A prefix or service is certain to be found if it takes more than
 *         1/CENSUS_SAMPLES of its table. Its size omits the 40 bytes that a
 *         locked key or an instance in the mesh takes in a further order.
 *         A service includes the definitions of its shared checks. If it has
 *         more than CENSUS_DEFINITIONS_MAX, their size is an estimate.
 * Tests   tests/catalogd/census_test.c
 */
#ifndef CATALOGD_CENSUS_H
#define CATALOGD_CENSUS_H

#include "catalogd/core/store/state.h"
#include "common/model/load_types.h"

#define CENSUS_SAMPLES	       128
#define CENSUS_DEFINITIONS_MAX 32
#define CENSUS_KEY	       SLICE("key")
#define CENSUS_SERVICE	       SLICE("service")

/* Returns the prefix under which a key is reported: its first path segment, and
 * the second too if that is a folder. The prefix ends before any segment that
 * is long enough to be a secret. */
struct slice census_prefix_of(struct slice key);
/* Returns the sizes of the tables, and those of the largest prefixes and
 * services. Both lists are in the arena, and sorted with the largest first. */
struct stored_report census_take(const struct state *, struct arena *);

#endif
