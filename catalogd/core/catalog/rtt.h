/*
 * Round-trip times between nodes, estimated from their coordinates.
 *
 * Source  Serf's coordinate/coordinate.go (DistanceTo); Consul's lib/rtt.go
 *	   and agent/consul/rtt.go; docs/consul/semantics.md 11
 */
#ifndef CATALOGD_RTT_H
#define CATALOGD_RTT_H

#include "catalogd/core/store/state.h"

#define RTT_UNKNOWN INT64_MAX

/* In nanoseconds. RTT_UNKNOWN if a coordinate is missing, or if they differ in
 * their number of dimensions. */
int64_t rtt_between(const struct vivaldi_coord *, const struct vivaldi_coord *);

/* Returns the name of the node that an item belongs to. */
typedef struct slice rtt_node_fn(const void *item);

/*
 * Sort `count` items of `size` bytes by their distance from a node. Items with
 * an unknown distance come last, and equal ones keep their order. If the node
 * has no coordinate, nothing is sorted.
 */
void rtt_sort(const struct state *, struct arena *, struct slice from,
    void *items, size_t count, size_t size, rtt_node_fn *);

#endif
