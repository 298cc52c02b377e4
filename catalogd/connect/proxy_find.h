/* Finds the rows that a request of Internal.ProxyConfig names. */
#ifndef CATALOGD_CONNECT_PROXY_FIND_H
#define CATALOGD_CONNECT_PROXY_FIND_H

#include "catalogd/core/store/state.h"
#include "common/model/mesh/proxy_types.h"

/* Returns the node, which the state lends, or NULL. */
const struct node *proxy_find_node(
    const struct state *, struct arena *, const struct proxy_query *);
/* Returns a copy of the instance, whose texts the state lends, or NULL. */
struct node_service *proxy_find(
    const struct state *, struct arena *, const struct proxy_query *);

#endif
