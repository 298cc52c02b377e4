/*
 * Reads one service for view_topology.c, and sums up its instances.
 *
 * Ownership  results are in the arena of the view, and lent by the state
 * Tests      tests/system/mesh/topology_test.py
 */
#ifndef CATALOGD_CONNECT_NEIGHBOUR_H
#define CATALOGD_CONNECT_NEIGHBOUR_H

#include "catalogd/read/view.h"
#include "common/model/mesh/topology_types.h"

/* How the sidecars and the native instances of a service make calls. */
struct calling {
	struct slice name; /* as they spell it, and so as intentions must */
	struct {
		struct check_service_node *items;
		size_t count;
	} instances;
	size_t transparent_count;
	bool has_native;
	bool has_gateway; /* a terminating gateway leads to the service */
};

/* Returns whether the central defaults make sidecars without a mode
 * transparent. */
bool neighbour_is_transparent_by_default(struct view *, struct slice name);
/* Returns whether a service has a router, a splitter or a resolver. */
bool neighbour_has_routing(struct view *, struct slice name);

/* These two raise the index of the view, but watch nothing. The first reads all
 * instances, whatever the rights of the token. */
struct calling neighbour_calling(struct view *, struct slice name);
/* Sum up the instances that the token may read, with the checks of their
 * sidecars. Datacenter stays empty if there is neither. */
struct neighbour neighbour_read(struct view *, const struct calling *);

#endif
