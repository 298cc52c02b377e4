/*
 * Distances between datacenters, from the coordinates of the WAN pool.
 *
 * Source  docs/consul/datacenters.md 3
 */
#ifndef CATALOGD_DISTANCE_H
#define CATALOGD_DISTANCE_H

#include "common/ipc/ipc.h"

struct catalogd;

typedef void distance_fn(void *arg, struct slice_list datacenters);

/* List all datacenters in the arena: ours, then the others by the median round
 * trip to their servers, then by name. `done` may be called at once. */
void distance_sort(
    struct catalogd *, struct arena *, distance_fn *done, void *arg);
/* Returns the coordinate of a member, or NULL. */
struct vivaldi_coord *distance_coordinate(
    const struct coordinates *, struct slice name);

#endif
