/*
 * The part of a request for changes that stays the same along a stream:
 * selectors, filter and token. It may have a megabyte, so all pages of all
 * equal streams refer to one copy.
 */
#ifndef HTTPD_FEED_TOPIC_H
#define HTTPD_FEED_TOPIC_H

#include "common/base/idmap.h"
#include "common/model/change_types.h"

struct topic {
	struct idmap_node node; /* node.id: the hash of `request` */
	unsigned references;
	struct buf request; /* encoded, without a place */
};

/* The other part: where the stream stands. See CHANGES_REQUEST. */
struct topic_place {
	bool initial;
	bool has_index;
	uint64_t index;
	uint64_t past;
	struct buf cursor;
	struct buf history;
};

/* Returns a reference to the topic of a first request, and fills in *place. */
struct topic *topic_get(struct idmap *topics, uint64_t seed,
    const struct changes_request *, struct topic_place *place);
void topic_release(struct idmap *topics, struct topic *);
/* Append the encoded request for the changes after a place. */
void topic_put_request(const struct topic *, const struct topic_place *,
    struct duration wait, struct buf *out);

#endif
