/*
 * Links: which ingress and terminating gateways lead to which services.
 * The views also show those of API gateways (gateway_links.h).
 *
 * Consul keeps a table of links. We derive them from the configuration entries
 * at each read, so "*" costs a write nothing, and a service that an entry names
 * always keeps its own settings.
 *
 * Source  docs/consul/connect.md 10 and 18
 * Tests   tests/compat/gateways.py
 */
#ifndef CATALOGD_CONNECT_GATEWAY_H
#define CATALOGD_CONNECT_GATEWAY_H

#include "catalogd/read/view.h"

#define GATEWAY_WILDCARD SLICE("*")

/* Returns whether the link that a wildcard gives a service dates from this
 * instance, or would if the state had the instance. */
bool gateway_dates_from(
    const struct state *, struct arena *, const struct service_row *);
/* Returns whether a gateway has a link to the service. A wildcard raises the
 * index of the view to that of its link. As in Consul, protocols do not count
 * here. */
bool gateway_leads_to(
    struct view *, const struct config_entry *, struct slice service);

#endif
