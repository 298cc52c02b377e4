/*
 * The newest entries, cached in memory, so that entries are not read back from
 * disk when they are committed.
 *
 * Memory  above RECENT_BYTES_MAX the oldest are dropped, except those that
 *         catalogd has not been sent yet; these are bounded by
 *         RAFT_BACKLOG_BYTES_MAX
 */
#ifndef RAFTD_RECENT_H
#define RAFTD_RECENT_H

#include "batch.h"

#define RECENT_BYTES_MAX (1024 * 1024)

struct recent_node {
	struct batch *batch; /* held */
	size_t count;	     /* entries in use; later ones were replaced */
};

struct recent {
	struct recent_node *nodes; /* owned; nodes[first..last) are in use */
	size_t first, last;
	size_t capacity;
	size_t bytes;
};

void recent_init(struct recent *);
void recent_deinit(struct recent *);
/* Add entries; the first one replaces the entry of its index and all later
 * ones. */
void recent_put(struct recent *, struct batch *);
/* Drop old entries while there are too many, but none after `keep_behind`. */
void recent_shrink(struct recent *, uint64_t keep_behind);
/* Returns the index of the oldest cached entry, or UINT64_MAX if none is. */
uint64_t recent_first_index(const struct recent *);
/* Find the entry `index`. Returns how many consecutive entries *entries points
 * to, 0 if it is not cached. They are lent until the next put or shrink. */
size_t recent_find(
    const struct recent *, uint64_t index, struct entry **entries);
/* Returns a new batch of these entries, or NULL if one is not cached. */
struct batch *recent_copy(
    const struct recent *, uint64_t first_index, size_t count);
/* Returns a new batch of the entries that this write stores, or NULL if there
 * are none. They are cached from then on. */
struct batch *recent_take_write(struct recent *, const struct write *);

#endif
