/*
 * A rope is the body of a long answer, in strands that it shares with other
 * ropes. So the next version of a list needs new strands only where it has
 * changed, and is sent without being copied.
 *
 * Threads  any thread may make, hold and release both. Their bytes never change
 * Tests    tests/httpd/listing_test.c
 */
#ifndef HTTPD_ROPE_H
#define HTTPD_ROPE_H

#include <stdatomic.h>

#include "common/base/bytes.h"

struct strand {
	atomic_uint references;
	size_t size;
	uint8_t data[];
};

/* Returns a copy of these bytes. The caller owns a reference. */
struct strand *strand_new(struct slice);
void strand_release(struct strand *); /* NULL is fine */
struct slice strand_bytes(const struct strand *);
/* Returns the bytes of all strands that exist. */
size_t strands_size(void);

struct rope {
	atomic_uint references;
	unsigned cached_count; /* for the cache of answers */
	size_t size;	       /* of all its strands */
	size_t count;
	struct rope_link {
		struct strand *strand; /* a reference */
		size_t end;	       /* the offset of the next strand */
	} links[];
};

/* Returns an empty rope for at most so many strands, with one reference. */
struct rope *rope_new(size_t count_max);
void rope_append(struct rope *, struct strand *); /* takes a new reference */
struct rope *rope_hold(struct rope *);		  /* returns its argument */
void rope_release(struct rope *);		  /* NULL is fine */
/* Fill in the parts of the rope from an offset on. Returns their number, which
 * is at most `count_max`. */
size_t rope_parts(
    const struct rope *, size_t from, struct slice *parts, size_t count_max);

#endif
