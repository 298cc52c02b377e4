/*
 * Entries with their data in one block of memory: the entries of one write.
 *
 * Ownership  reference-counted, because the store and struct recent both hold
 *            it
 * Threads    the store's thread reads entries; only the loop changes the count
 */
#ifndef RAFTD_BATCH_H
#define RAFTD_BATCH_H

#include "raftd/core/raft.h"

struct batch {
	size_t references;
	size_t bytes; /* size of the whole block */
	size_t count;
	struct entry entries[]; /* with consecutive indexes; `data` is set for
				 * all types, and membership is NULL */
};

/* Copy these entries; the caller holds the first reference. */
struct batch *batch_new(const struct entry *, size_t count);
struct batch *batch_hold(struct batch *);
void batch_drop(struct batch *); /* NULL is fine */

#endif
