/*
 * Exposed checks. If a proxy has Expose.Checks, the HTTP and gRPC checks of its
 * destination go to the proxy instead, each to a port of its own.
 *
 * Source  docs/consul/connect.md 9.2
 * Tests   tests/compat/gateways.py
 */
#ifndef HEALTHD_EXPOSE_H
#define HEALTHD_EXPOSE_H

#include "local.h"

/* Give a port to each exposed check that has none, and release the ports of
 * checks that are no longer exposed. If no port is free, the check keeps
 * connecting to its service directly. */
void expose_refresh(struct local *);
/* Returns the definition with which the check is to run. If it is exposed, its
 * address is that of the proxy, and points into `text`. */
struct check_type expose_route(
    const struct local *, const struct local_check *, struct buf *text);
/* Returns a copy of a proxy whose paths include those of its exposed checks. */
struct connect_proxy_config *expose_paths(
    const struct local *, const struct connect_proxy_config *, struct arena *);

#endif
