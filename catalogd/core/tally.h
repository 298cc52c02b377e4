/*
 * Sums the load of the last minute for the heaviest of any number of names, in
 * a table of fixed size.
 *
 * A name hashes to one set of TALLY_WAYS rows. If it has no row there, it takes
 * over the lightest, and inherits its weight but not its sums. So light names
 * push out each other, while a steady heavy one soon outweighs them.
 *
 * Limits  sums are never too high, and exact since the name got its row. A name
 *         whose sums weigh more than 1/TALLY_WAYS of its set keeps that row
 * Time    the minute is TALLY_SPANS spans, of which the newest is incomplete
 * Source  Metwally, Agrawal and El Abbadi, "Efficient Computation of Frequent
 *         and Top-k Elements in Data Streams" (Space-Saving)
 */
#ifndef CATALOGD_TALLY_H
#define CATALOGD_TALLY_H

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

/* All zero but for a random seed at the start. Hashes and weights lie apart
 * from the rows, so that a search touches little memory. */
struct tally {
	uint64_t seed;
	int64_t span; /* the number of the newest */
	struct tally_sum totals[TALLY_SPANS];
	uint32_t hashes[TALLY_ROWS];
	uint64_t weights[TALLY_ROWS]; /* of all spans; 0 if the row is free */
	struct tally_row rows[TALLY_ROWS];
};

/* The name has at most TALLY_NAME_MAX bytes. `now` never goes back. */
void tally_add(struct tally *, struct instant now, uint32_t tag,
    struct slice name, const struct tally_sum *);
/* Forget what is older than a minute, before the table is read. */
void tally_advance(struct tally *, struct instant now);
/* Returns the sum of the TALLY_SPANS spans of a row, or of the totals. */
struct tally_sum tally_sum_of(const struct tally_sum *spans);

#endif
