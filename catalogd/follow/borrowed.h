/*
 * Encodes the reply to an ordinary read from a view that the server already
 * has.
 *
 * A view is the encoded reply to one request, which a server keeps up to date
 * for the client agents that subscribe to it (shared.h). An ordinary read of a
 * long list may borrow a view, that is, take its reply from there instead of
 * scanning all rows (feed.h).
 *
 * The base is an earlier reply that the caller still has, and names by its
 * digest. A delta has only what has changed since the base. A crowd is several
 * blocking reads that wait at one httpd for the same list.
 *
 * Tests  tests/system/cache/views_tokens_test.py, views_random_test.py
 */
#ifndef CATALOGD_BORROWED_H
#define CATALOGD_BORROWED_H

#include "shared.h"

/* Append the reply, with the leader and the age that `meta` gives. `base` is
 * the read's MARK_BASE if its caller takes a delta (common/model/view_types.h),
 * and otherwise empty. Only a long list is sent as a delta. For a crowd a short
 * one is too, because all of its reads share the saving. */
void borrowed_put(const struct shared_view *, struct slice base,
    bool is_of_crowd, const struct query_meta *meta, struct buf *);

#endif
