/*
 * The memory of the feed (feed.h). Its budget pays for the shared views and for
 * the open calls, which are about half of what a small view costs. Idle views
 * end early if others need their room.
 *
 * Tests  tests/system/cache/views_once_test.py, cache_full_test.py
 */
#ifndef CATALOGD_FEED_ROOM_H
#define CATALOGD_FEED_ROOM_H

#include "feed.h"

/* An open call with its subscription, here and in raftd. */
#define FEED_CALL_BYTES 2560

/* Publish the number of calls and the bytes in use. */
void feed_room_measure(const struct feed *);
/* Count a view with this size from now on. */
void feed_room_count(struct shared_view *, size_t size);
/* Take a view off the list of idle ones, if it is there. */
void feed_room_keep(struct shared_view *);
/* End a view that has no users. */
void feed_room_free(struct shared_view *);
/* End idle views until the feed can grow by so many bytes. Returns false if it
 * cannot. What is new must leave some room for the growth of the rest. */
bool feed_room_make(struct catalogd *, size_t growth, bool is_for_new);

/* These two are for struct shared_use. */
bool feed_room_may_grow(struct shared_view *, size_t growth);
void feed_room_on_lack(struct shared_view *);

#endif
