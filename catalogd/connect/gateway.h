/*
 * Links: which ingress and terminating gateways lead to which services.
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

/* Returns the entry of the gateway with this name, of either kind, or NULL. */
const struct config_entry *gateway_find(
    const struct state *, struct arena *, struct slice name);
/* Returns whether a gateway has a link to the service. A wildcard raises the
 * index of the view to that of its link. As in Consul, protocols do not count
 * here. */
bool gateway_leads_to(
    struct view *, const struct config_entry *, struct slice service);

#endif
