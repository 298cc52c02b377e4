/*
 * Large lists as they were last rendered, row by row. When one of thousands of
 * instances changes, only that one is decoded and printed again. At a client
 * agent, the reply of a listing is also the base for catalogd's next delta.
 *
 * Valid    always: the JSON of a row is reused only for the same bytes and the
 *	    same view, so nothing has to tell a listing of changes
 * Bounds   bytes of all listings; the least recently used ones are dropped
 *	    first, and any that has not been used for LISTING_IDLE_S
 * Threads  `struct listings` belongs to the event loop; a listing that is taken
 *	    from it may be lent to a worker
 */
#ifndef HTTPD_LISTING_H
#define HTTPD_LISTING_H

#include "reply.h"

#define LISTINGS_BYTES_MAX ((size_t)16 * 1024 * 1024)
#define LISTING_IDLE_S	   600

struct listing;

struct listings {
	TAILQ_HEAD(, listing) all; /* owned; the least recently used first */
	size_t size;
	size_t size_max;
	struct slice datacenter; /* lent; ours, for translate_reply() */
};

void listings_init(struct listings *, struct slice datacenter, size_t size_max);
/* Remove the listing of a read, or make an empty one. The key is that of its
 * cached answer, which has the method and the view. NULL if a reply of this
 * size would not fit. */
struct listing *listings_take(
    struct listings *, struct slice key, size_t reply_size);
/* Put it back, with a reference to the reply that it has rendered. */
void listings_put(
    struct listings *, struct listing *, struct reply *, struct instant now);
/* Returns the reply that was rendered last for this key, or NULL. */
struct reply *listings_reply(const struct listings *, struct slice key);
void listings_expire(struct listings *, struct instant now);

/* Fill in *out as the view's renderer does from the whole reply, whose view has
 * VIEW_LIST. Returns false, with *out untouched, if the reply is malformed, has
 * no list, or has a failing instance that a floor may keep. Resets the arena.
 */
bool listing_render(struct listing *, const struct view *, enum method,
    struct slice reply, struct arena *, struct response *out);

#endif
