/*
 * Structs of Internal.ProxyConfig, which reads a proxy from the catalog.
 * type.h explains the rows.
 */
#ifndef COMMON_PROXY_TYPES_H
#define COMMON_PROXY_TYPES_H

#include "common/model/local_types.h"

/* The bits of ProxyRights: what a token may read besides acting as the proxy.
 */
enum proxy_right {
	PROXY_READS_CATALOG = 1,    /* all services and nodes */
	PROXY_READS_INTENTIONS = 2, /* those of the proxy's service */
};

/* clang-format off */

/* Node or NodeID names the node. With ForProxy the token must be able to act as
 * the proxy; otherwise it needs service:read on the proxy's own name. */
#define PROXY_QUERY(F)                                                         \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0)           \
	F(STR, _, node, "Node", NAME_BYTES_MAX, 0)                             \
	F(STR, _, node_id, "NodeID", NAME_BYTES_MAX, 0)                        \
	F(STR, _, id, "ID", NAME_BYTES_MAX, 0)                                 \
	F(BOOL, _, is_for_proxy, "ForProxy", 0, 0)                             \
	F(INC, query_options, options, "", 0, 0)

/* Services has the proxy with its central defaults. If the node or the ID is
 * unknown, it is empty and Node is NULL. A reply of Agent.ServicesAfter also
 * decodes as this struct, without a Node. Dropped names the settings that a row
 * of the catalog may not make; see catalogd/connect/envoy_json.h. */
#define PROXY_FOUND(F)                                                         \
	F(LIST, agent_service, services, "Services", 0, 0)                     \
	F(PTR, node, node, "Node", 0, 0)                                       \
	F(U64, _, proxy_rights, "ProxyRights", 0, 0)                           \
	F(STRS, _, dropped, "Dropped", 0, 0)                                   \
	F(INC, query_meta, meta, "", 0, 0)

#define PROXY_TYPES(X)                                                         \
	X(proxy_query, PROXY_QUERY, "ProxyQuery")                              \
	X(proxy_found, PROXY_FOUND, "ProxyFound")

/* clang-format on */

PROXY_TYPES(TYPE_DECLARE)

#endif
