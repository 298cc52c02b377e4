/*
 * Two small tables: the network coordinates of nodes, and autopilot's
 * configuration.
 *
 * Source  Consul's state/coordinate.go and state/autopilot.go
 */
#ifndef CATALOGD_COORDINATE_H
#define CATALOGD_COORDINATE_H

#include "catalogd/core/store/state.h"

/* Store a coordinate; it is ignored if the node is not in the catalog. */
void coordinate_update(struct state *, const struct coordinate *);
/* The same without looking for the node, to load a snapshot. */
void coordinate_load(struct state *, const struct coordinate *);
/* Convert a row to Consul's struct. */
void coordinate_of_row(
    const struct coordinate_row *, struct arena *, struct coordinate *);
/* Delete all coordinates of a node. */
void coordinates_delete(struct state *, struct slice node);

/* Returns autopilot's configuration, or NULL until a leader has written one. */
const struct autopilot_config *autopilot_config_of(const struct state *);
void autopilot_set(struct state *, const struct autopilot_config *);
/* Writes only if the stored configuration has this ModifyIndex. Returns false
 * if there is none. */
bool autopilot_set_cas(struct state *, const struct autopilot_config *);
void autopilot_load(struct state *, const struct autopilot_config *);

#endif
