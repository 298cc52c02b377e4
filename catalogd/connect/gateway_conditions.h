/*
 * The conditions in the Status of an API gateway and of a route. They follow
 * from the rules by which gateway_binding_make() binds.
 *
 * A message names only what the entry itself names, because its reader may have
 * no right to any other entry.
 *
 * Ownership  results are in the arena, and point into the entries
 * Source     config_entry_status.go in Consul's Go client
 * Tests      tests/catalogd/gateway_binding_test.c
 */
#ifndef CATALOGD_GATEWAY_CONDITIONS_H
#define CATALOGD_GATEWAY_CONDITIONS_H

#include "common/model/mesh/gateway_routes.h"

/* What one of a route's Parents refers to. */
struct gateway_parent {
	const struct config_entry *gateway; /* NULL if it does not exist */
	const struct gateway_owner *owners; /* only needed for a tcp-route */
};

/* Returns Accepted, and then ResolvedRefs and Conflicted for each listener.
 * Neither http-routes nor services are needed among the inputs. */
struct gateway_status api_gateway_conditions(
    const struct gateway_inputs *, struct arena *);
/* Returns Accepted, and then Bound for each of the route's Parents, for which
 * `parents` has an element each. Of the inputs, only the services are read. */
struct gateway_status gateway_route_conditions(const struct gateway_inputs *,
    const struct config_entry *route, const struct gateway_parent *parents,
    struct arena *);

#endif
