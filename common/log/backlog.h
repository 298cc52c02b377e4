/*
 * Lines of the log that wait for a slow reader.
 *
 * If too many wait, new lines are dropped whole. A note with their number then
 * stands in their place.
 *
 * Memory   about twice BACKLOG_BYTES_MAX at most; only backlog_put() allocates
 *          or frees. All zeros is an empty backlog
 * Threads  the caller locks. backlog_put() does not touch the bytes that
 *          backlog_front() has returned, so they can be written without a lock
 * Tests    tests/common/backlog_test.c
 */
#ifndef COMMON_BACKLOG_H
#define COMMON_BACKLOG_H

#include "common/base/bytes.h"

#define BACKLOG_BYTES_MAX (1024 * 1024)

struct backlog {
	struct buf front;  /* the older lines, which are being written */
	size_t front_used; /* bytes */
	struct buf back;   /* the newer lines */
	uint64_t dropped;  /* lines, at the end of `back` */
	size_t note_at;	   /* where their note begins in `back` */
};

/* Append the line which says that `count` lines were dropped. */
typedef void backlog_note_fn(void *arg, uint64_t count, struct buf *out);

/* Add lines, which end in newlines, or count them as dropped. */
void backlog_put(
    struct backlog *, struct slice lines, backlog_note_fn *, void *arg);
/* Returns the oldest line, or what remains of it; empty if there is none. */
struct slice backlog_front(struct backlog *);
/* Remove the first `size` bytes of what backlog_front() has returned. */
void backlog_take(struct backlog *, size_t size);
bool backlog_is_empty(const struct backlog *);
/* Drop all lines without a note. The backlog is empty afterwards. */
void backlog_deinit(struct backlog *);

#endif
