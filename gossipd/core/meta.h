/*
 * Reads the tags in a member's encoded meta: the byte ff and a msgpack map of
 * strings. If the first byte is another, the whole meta is the value of the tag
 * `role` (docs/consul/gossip.md 9.5).
 */
#ifndef GOSSIPD_META_H
#define GOSSIPD_META_H

#include "common/base/bytes.h"

struct meta_tags {
	struct reader rest;
	size_t count; /* still to come */
	bool is_map;
	struct slice role; /* the whole meta, if it is no map */
};

/* Begins to read the tags. `meta` must stay valid while they are read. */
struct meta_tags meta_tags(struct slice meta);
/* Get the next tag. Returns false at the end, and if the meta is malformed. */
bool meta_next(struct meta_tags *, struct slice *key, struct slice *value);

#endif
