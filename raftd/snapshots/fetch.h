/*
 * Reads a published snapshot piece by piece, for catalogd or a follower.
 *
 * The short worker does that, and writes nothing in the data directory. So a
 * snapshot can still be read while the volume is frozen.
 *
 * Memory  one piece
 * Tests   tests/system/raft/frozen_servers_test.py, tests/raftd/edge_test.c
 */
#ifndef RAFTD_FETCH_H
#define RAFTD_FETCH_H

#include "raftd/store/snapshot.h"

struct raftd;
struct fetch;

/* All of it is lent until fetch_next() is called, or the callback returns. */
struct fetched {
	enum err err; /* as of snapshot_open() and snapshot_get() */
	const char *why;
	uint64_t offset;
	struct slice data;
	bool is_last; /* and the checksum is right */
};

struct fetch_options {
	size_t piece_bytes;
	/* The whole file is checked before the first piece, and a read that
	 * fails is tried again. */
	bool is_careful;
	/* It is called in a later turn, and may free the fetch. */
	void (*on_piece)(void *arg, const struct fetched *);
	void *arg;
};

struct fetch *fetch_new(
    struct raftd *, const struct snapshot *, const struct fetch_options *);
/* Asks for the next piece, unless one is on its way. The fetch must be freed
 * after an error and after the last piece. */
void fetch_next(struct fetch *);
bool fetch_is_busy(const struct fetch *);
/* No callback follows. */
void fetch_free(struct fetch *);

/* Logs it if snapshot_open() has failed to lock the file, once. */
void fetch_warn_unlocked(struct snapshot_file *);

#endif
