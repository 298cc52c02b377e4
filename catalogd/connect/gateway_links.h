/*
 * The links of an API gateway (gateway.h): one for each port and each service
 * that a route on that port names. As at an ingress gateway, they show what is
 * configured, even if a rule is invalid or a certificate is missing.
 *
 * Ownership  results are in the arena of the view, and lent by the state
 * Tests      tests/system/mesh/api_status_test.py
 */
#ifndef CATALOGD_GATEWAY_LINKS_H
#define CATALOGD_GATEWAY_LINKS_H

#include "catalogd/read/view.h"
#include "common/model/mesh/gateway_types.h"

struct gateway_links {
	struct gateway_service *items;
	size_t count;
	size_t room;
};

/* Returns the links, sorted by service and port. This watches the gateway and
 * its routes, and raises the index of the view. Only a caller that may read a
 * route learns its hostnames. */
struct gateway_links gateway_links_find(struct view *, struct slice gateway);
/* Returns the gateways that may have a link to a service, some maybe twice. */
struct slice_list gateway_links_gateways(struct view *, struct slice service);

#endif
