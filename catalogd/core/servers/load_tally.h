/*
 * Sums the load of the last minute by name, in a table of fixed size. There may
 * be any number of names, and the table keeps those with the most load.
 *
 * A name hashes to a set of TALLY_WAYS rows. Each row has a weight, which
 * combines its calls, bytes and processor time. If the name has no row in its
 * set, it takes over the row with the least weight. It inherits that weight,
 * but starts its sums at zero. So names with little load replace each other,
 * while one with a steady high load soon outweighs them and stays.
 *
 * Limits  Sums are never too high, and are exact from when the name got its
 *         row. A name keeps its row while its sums weigh more than 1/TALLY_WAYS
 *         of its set.
 * Time    the minute is TALLY_SPANS spans, of which the newest is incomplete
 * Source  Metwally, Agrawal and El Abbadi, "Efficient Computation of Frequent
 *         and Top-k Elements in Data Streams" (Space-Saving)
 */
#ifndef CATALOGD_LOAD_TALLY_H
#define CATALOGD_LOAD_TALLY_H

#include "common/base/bytes.h"
#include "common/base/clock.h"

#define TALLY_ROWS     256
#define TALLY_WAYS     8
#define TALLY_SPANS    6
#define TALLY_SPAN     SECONDS(10)
#define TALLY_NAME_MAX 96

struct tally_sum {
	uint64_t calls, refused, bytes;
	struct duration work;
};

struct tally_row {
	uint32_t tag; /* the caller's; a part of the name */
	uint32_t name_size;
	uint8_t name[TALLY_NAME_MAX];
	struct tally_sum sums[TALLY_SPANS];
	uint64_t weights[TALLY_SPANS];
};

/* Start with a zeroed struct and a random seed. Hashes and weights are kept
 * apart from the rows, so that a search touches little memory. */
struct tally {
	uint64_t seed;
	int64_t span; /* the number of the newest */
	struct tally_sum totals[TALLY_SPANS];
	uint32_t hashes[TALLY_ROWS];
	uint64_t weights[TALLY_ROWS]; /* of all spans; 0 if the row is free */
	struct tally_row rows[TALLY_ROWS];
};

/* The name has at most TALLY_NAME_MAX bytes. `now` never goes back. */
void load_tally_add(struct tally *, struct instant now, uint32_t tag,
    struct slice name, const struct tally_sum *);
/* Forget what is older than a minute, before the table is read. */
void load_tally_advance(struct tally *, struct instant now);
/* Returns the sum of the TALLY_SPANS spans of a row, or of the totals. */
struct tally_sum load_tally_sum_of(const struct tally_sum *spans);

#endif
