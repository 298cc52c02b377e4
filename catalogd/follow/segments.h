/*
 * The encoded reply of a view at a server, maintained incrementally.
 *
 * A list (catalogd/read/walk.h) is divided by its keys into segments of at most
 * WALK_RANGE_MAX rows. The reply is a head, the encoded rows of each segment,
 * and a tail. A write marks the segments of the rows that it affects, and the
 * next scan reads only those. It runs the ordinary read on each such range, so
 * the rules of order, filters and access exist once. Any other kind of reply is
 * all head, and is read whole.
 *
 * A scan calls prepare and read, perhaps several times, and then commit or
 * discard.
 *
 * Memory   the rows of a segment and the frame are in a pool, so replies that
 *	    differ in a few rows, or in none, share the others
 * Digest   depends only on the bytes of the reply, so all servers agree on it.
 *	    That of a large list is the hash of head, tail and the sum of the
 *	    hashes of its rows
 * Threads  segments_read() may run in a worker. Meanwhile the event loop may
 *	    read `now` and the rows, and may invalidate
 * Tests    tests/catalogd/segments_test.c, tests/system/cache/views_test.py
 */
#ifndef CATALOGD_SEGMENTS_H
#define CATALOGD_SEGMENTS_H

#include "catalogd/core/store/tree.h"
#include "catalogd/read/viewing.h"
#include "common/model/view_types.h"
#include "pool.h"

struct audience;
struct segment;

struct segment_list {
	struct segment *items; /* owned; in the order of their keys */
	size_t count;
};

struct version {
	struct content frame; /* the head, then the tail */
	size_t head_size;
	size_t size; /* of the whole reply; 0 if there is none */
	uint8_t digest[VIEW_DIGEST_BYTES];
	uint64_t index;
};

/* All replies that are kept in segments. A zeroed struct has none. */
struct segmented {
	struct tree by_prefix[LIST_KIND_COUNT]; /* of audiences */
	struct pool pool; /* the bytes of all their present versions */
};

/* A zeroed struct has no reply yet. */
struct segments {
	LIST_ENTRY(segments) entry;
	struct audience *audience; /* lent; NULL until segments_subscribe() */
	struct version now;
	struct segment_list all;
	size_t size_max; /* of the rows of one scan; 0: no limit */
	/* During a scan: */
	bool is_cut_off; /* by that limit */
	struct version next;
	struct segment_list fresh; /* replace the stale ones of `all` */
};

/* Note which segments the next read must cover. Call this in the event loop, at
 * the moment that the read will show. */
void segments_prepare(struct segments *);
/* Make `next`. Returns false if the viewing has refused, has run out of
 * budget, or is cut off. The viewing earns a pass, which lets other tokens
 * share the reply, only if each segment that was read does. */
bool segments_read(
    struct segments *, struct viewing *, struct state *, struct arena *);
/* After a read in the event loop, even one that was cut short: let
 * segments_invalidate() find this reply, if the viewing has read a range. */
void segments_subscribe(
    struct segments *, const struct viewing *, struct segmented *);
/* Returns whether `next` differs from `now`. */
bool segments_differ(const struct segments *);
/* Append the delta from `now` to `next`. */
void segments_put_delta(const struct segments *, struct buf *);
/* Returns about how many bytes the pool would gain by the commit. */
size_t segments_growth(const struct segments *, const struct pool *);
/* Let `next` become `now`. Returns how many rows were read for it. */
size_t segments_commit(struct segments *, struct pool *);
void segments_discard(struct segments *);

/* Append the reply of `now`. */
void segments_put(const struct segments *, struct buf *);
/* Returns the memory that is not in the pool. */
size_t segments_memory(const struct segments *);
void segments_deinit(struct segments *);

/* Mark the segments that show a row of the state's journal. */
void segments_invalidate(
    struct segmented *, const struct state *, struct arena *);
/* Mark all segments, since the state was replaced. */
void segments_invalidate_all(struct segmented *);

#endif
