/*
 * Mode, TransparentProxy and MutualTLSMode, which registrations of proxies share
 * with proxy-defaults and service-defaults.
 *
 * Tests  tests/system/mesh/proxy_modes_test.py
 */
#ifndef COMMON_PROXY_MODE_H
#define COMMON_PROXY_MODE_H

#include "common/model/rpc_types.h"

#define OUTBOUND_PORT_DEFAULT 15001

bool mode_is_transparent(struct slice mode);
/* Returns whether a MutualTLSMode admits callers without mutual TLS. */
bool mode_is_permissive(struct slice mutual_tls_mode);
/* Returns what is wrong with the two settings, or NULL. */
const char *mode_mistake(struct slice mode, const struct transparency *);
/* Returns the port to which a service's outgoing connections are redirected. */
int64_t proxy_outbound_port(const struct connect_proxy_config *);
/* Returns NULL for a block that sets nothing, and otherwise the block. */
struct transparency *transparency_or_null(struct transparency *);
/* Returns the settings of `own`, completed from `fallback`, or NULL if there
 * are none. Both may be NULL. The result is `own` if that lacks nothing. */
struct transparency *transparency_merge(struct transparency *own,
    const struct transparency *fallback, struct arena *);

#endif
