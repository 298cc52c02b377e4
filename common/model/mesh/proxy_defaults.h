/*
 * Proxies and gateways take what their registrations leave open from
 * proxy-defaults and service-defaults. healthd merges these into the agent's
 * own services, and catalogd into rows of the catalog.
 *
 * Source  docs/consul/connect.md 12
 * Tests   tests/healthd/defaults_test.c, tests/compat/central.py
 */
#ifndef COMMON_PROXY_DEFAULTS_H
#define COMMON_PROXY_DEFAULTS_H

#include "chain_types.h"

/* Returns the name whose service-defaults apply to an instance. It is empty if
 * the instance is neither a proxy nor a gateway. */
struct slice proxy_defaults_name(struct slice kind, struct slice service,
    const struct connect_proxy_config *);
/* List in the request those upstreams of the proxy that can have defaults. */
void proxy_defaults_name_upstreams(const struct connect_proxy_config *,
    struct arena *, struct defaults_request *);
/* Returns the merged settings. They borrow from both sources, and neither is
 * changed. */
struct connect_proxy_config proxy_defaults_merge(
    const struct connect_proxy_config *own, const struct defaults *,
    struct arena *);
/* Returns one upstream of the proxy, merged in the same way. */
struct upstream proxy_defaults_merge_upstream(struct upstream,
    const struct connect_proxy_config *own, const struct defaults *,
    struct arena *);

#endif
