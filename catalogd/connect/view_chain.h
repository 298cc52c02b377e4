/* Lets views of the catalog show proxies with their central defaults. */
#ifndef CATALOGD_CONNECT_VIEW_CHAIN_H
#define CATALOGD_CONNECT_VIEW_CHAIN_H

#include "catalogd/read/view.h"
#include "common/model/mesh/chain_types.h"

struct upstream_configs;

/* Give an upstream the protocol of proxy-defaults if it has service-defaults
 * without one, which its discovery chain takes for tcp. Watches nothing. */
void view_take_hidden_protocol(struct view *, struct upstream_defaults *);
/* Add to the settings of one upstream what its caller's UpstreamConfig has for
 * it. `own` is the mode of the caller's proxy. Both may be NULL. */
void view_take_upstream_config(struct view *, struct upstream_defaults *,
    const struct upstream_configs *, const struct mesh_gateway_config *own);
/* Call this before a walk whose rows get defaults. It must visit all rows,
 * since they name the entries to watch. */
void view_expect_defaults(struct view *);
/* Merge the defaults into a reply's copy of an instance, if that is a proxy or
 * a gateway, and watch their entries. Clients cannot follow such a view. */
void view_merge_defaults(struct view *, struct slice kind, struct slice service,
    struct connect_proxy_config *);
/* Raise the index to that of the entries. Call this after the last lookup. */
void view_depends_on_entries(struct view *);

#endif
