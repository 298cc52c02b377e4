/*
 * Encodes the reply to an ordinary read that has borrowed a view at a server
 * (feed.h).
 *
 * Tests  tests/cluster/views_tokens_test.py, views_random_test.py
 */
#ifndef CATALOGD_BORROWED_H
#define CATALOGD_BORROWED_H

#include "shared.h"

/* Append the reply, with the leader and the age that `meta` gives. `base` is
 * the read's MARK_BASE if its caller takes a delta (common/model/view_types.h),
 * and otherwise empty. A crowd gets deltas of a short list too. */
void borrowed_put(const struct shared_view *, struct slice base,
    bool is_of_crowd, const struct query_meta *meta, struct buf *);

#endif
