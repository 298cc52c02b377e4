/*
 * A printout is one version of a long list, as JSON. It is divided into chunks
 * of neighbouring rows, each with the encoded rows from which it was printed.
 * The next version shares all chunks whose bytes have not changed, so only the
 * rows near a change are decoded, printed and compressed again.
 *
 * Valid    always: the JSON of a chunk is reused only for the same bytes and
 *          the same view, so nothing has to tell a printout of changes
 * Threads  a printout never changes, so any thread may read or free it
 * Tests    tests/httpd/listing_test.c
 */
#ifndef HTTPD_PRINTOUT_H
#define HTTPD_PRINTOUT_H

#include "ask.h"

struct printout;

/* How to print. A printout may be the base of another only if both have the
 * same method and view, apart from the flags of consistency. */
struct print_job {
	const struct view *view; /* has VIEW_LIST */
	enum method method;
	struct slice datacenter; /* ours, for translate_reply() */
	bool keeps_rows;	 /* so that the printout can be a base */
	struct arena *arena;	 /* is reset for each row */
	struct gzip *gzip;	 /* for VIEW_GZIP */
};

/* Print a whole reply, with the chunks of `base` that it still has. `base` may
 * be NULL. Returns NULL if the reply is malformed, or has no rows. */
struct printout *printout_of_reply(
    const struct print_job *, const struct printout *base, struct slice reply);
/* The same for the reply to which a delta leads from `base`. This also returns
 * NULL if the delta does not keep chunks as rows. */
struct printout *printout_of_delta(
    const struct print_job *, const struct printout *base, struct slice delta);
void printout_free(struct printout *); /* NULL is fine */

/* Fill in *out as the view's renderer does from the whole reply. Returns false,
 * with *out untouched, if the rest of the reply is malformed, or if it has a
 * failing instance that a floor may keep. */
bool printout_respond(
    const struct print_job *, const struct printout *, struct response *out);
/* Returns whether that needs no work for each row. */
bool printout_is_ready(const struct printout *);
/* Fill in only the headers that do not depend on the rows. Returns false, with
 * *out untouched, if the rest of the reply is malformed. */
bool printout_respond_head(
    const struct print_job *, const struct printout *, struct response *out);
/* These two need a printout that has kept its rows. */
size_t printout_reply_size(const struct printout *);
void printout_put_reply(const struct printout *, struct buf *);

#endif
