/*
 * Keeps equal bytes once. Tokens with different rights have different views at
 * a server, but mostly see the same rows.
 *
 * Threads  only the event loop may share or free a content. Its bytes never
 *	    change once it is shared, so a worker may read them
 * Tests    tests/catalogd/segments_test.c
 */
#ifndef CATALOGD_POOL_H
#define CATALOGD_POOL_H

#include "common/base/bytes.h"
#include "common/base/idmap.h"

struct pooled;

/* A zeroed struct is empty. */
struct pool {
	struct idmap by_hash;
	size_t bytes;
};

/* Bytes that are first made in `own`, and then shared. A zeroed struct has
 * none. */
struct content {
	struct buf own;
	struct pooled *shared; /* a reference, or NULL */
};

struct slice content_bytes(const struct content *);
/* Move the bytes to the pool, or replace them by equal ones that are there.
 * Equal bytes must be given the same hash. */
void content_share(struct content *, struct pool *, uint64_t hash);
/* Returns by how many bytes content_share() would let the pool grow. */
size_t content_cost(const struct content *, const struct pool *, uint64_t hash);
void content_deinit(struct content *);

#endif
