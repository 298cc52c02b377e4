/*
 * Central configuration: proxies and gateways take what their definitions leave
 * open from proxy-defaults and service-defaults. central.c gets these defaults
 * from the servers.
 *
 * Source  docs/consul/connect.md 12
 */
#ifndef HEALTHD_DEFAULTS_H
#define HEALTHD_DEFAULTS_H

#include "common/model/mesh/chain_types.h"
#include "local.h"

/* The two sources from which a service's `proxy` is merged. They are kept so
 * that the merge can be repeated when the defaults change. */
struct merge {
	struct connect_proxy_config own; /* as it was registered */
	struct defaults defaults;
	struct arena arena; /* of the defaults and the result */
};

/* Returns whether a service, which may be NULL, takes defaults. */
bool defaults_apply(const struct local *, const struct local_service *);
/* Fill in the name, upstreams and token to ask the servers with. */
void defaults_request_fill(
    const struct local_service *, struct arena *, struct defaults_request *);
/* Merge the defaults into the service, in place of earlier ones. Returns false
 * if they are the same as those. */
bool defaults_set(
    struct local *, struct local_service *, const struct defaults *);
/* Append the names of the defaults that would change a service that has none,
 * as in "protocol, limits of db". */
void defaults_put_lacking(
    const struct local_service *, const struct defaults *, struct buf *);
/* Copy the defaults of the old registration to the new one, so that the proxy
 * does not lose them until the servers have answered again. */
void defaults_inherit(
    struct local *, struct local_service *, const struct local_service *old);

#endif
