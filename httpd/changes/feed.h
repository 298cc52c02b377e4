/*
 * Fetches the text of streams of changes, once for all readers that want the
 * same.
 *
 * A page is one call of Changes.Read. Once answered, it has its text and points
 * to the next page. Readers with equal selectors, token, form and cursor meet
 * at one page, and follow one chain from there, each at its own pace.
 *
 * Memory  pages that slower readers have yet to pass are kept, up to
 *         FEED_KEPT_BYTES_MAX in all. Beyond that the oldest forgets its
 *         answer, and is asked for again if its readers come back
 * Errors  once a reader has begun, only a refusal stops it. Other errors are
 *         retried with the same cursor, which loses and repeats nothing
 * Tests   tests/system/kv/stream_test.py
 */
#ifndef HTTPD_FEED_H
#define HTTPD_FEED_H

#include <bsd/sys/queue.h>

#include "common/model/change_text.h"

struct conn;
struct feed;
struct httpd;

struct feed_reader {
	struct conn *conn;	 /* lent */
	struct change_form form; /* of its first page */
	/* The result of feed_read(), for conn_push(): a reference that the
	 * caller takes. NULL if the page was empty or has failed. */
	struct blob *text;
	/* With that text, all changes up to this index are told; 0 while the
	 * first state is incomplete. */
	uint64_t told;
	bool is_filtered; /* the token may not read all that is selected */
	/* private to feed.c */
	struct page *page; /* the next to read; a reference */
	TAILQ_ENTRY(feed_reader) link;
	bool is_waiting;
};

/* Must not call back into the feed. */
typedef void feed_fn(struct feed_reader *);

/* on_read() reports that feed_read() is done, and on_delay() each failure after
 * which the feed tries again. */
struct feed *feed_new(struct httpd *, feed_fn *on_read, feed_fn *on_delay);
/* Add a reader that has its connection and form. If it `has_begun` on an
 * earlier connection, its first page is retried too. */
void feed_join(struct feed *, struct feed_reader *,
    const struct changes_request *, bool has_begun);
void feed_leave(struct feed_reader *);
/* Read the next page. on_read() is called at once or later. */
void feed_read(struct feed_reader *);
/* Returns 0, or the HTTP status of the error that has stopped the reader. *why
 * is the last failure, also of a delay; it is lent for this turn, until
 * feed_leave(). */
int feed_error(const struct feed_reader *, struct slice *why);

#endif
