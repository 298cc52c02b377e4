/*
 * Structs of Internal.Topology, which lists the callers and the upstreams of a
 * service. Consul's Internal.ServiceTopology sends all their instances, so ours
 * has another name. The reply is rendered as it is, with the members of
 * Consul's /v1/internal/ui/service-topology. type.h explains the rows.
 */
#ifndef COMMON_TOPOLOGY_TYPES_H
#define COMMON_TOPOLOGY_TYPES_H

#include "common/model/local_types.h"

/* clang-format off */

#define TOPOLOGY_QUERY(F) \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) \
	F(STR, _, service, "ServiceName", NAME_BYTES_MAX, 0) \
	F(BOOL, _, is_ingress, "Ingress", 0, 0) \
	F(INC, query_options, options, "", 0, 0)

/* The two names are those of the intention that decides, if there is one and
 * the token may read it. Consul lacks them, and Default. */
#define TOPOLOGY_DECISION(F) \
	F(BOOL, _, is_allowed, "Allowed", 0, 0) \
	F(BOOL, _, has_permissions, "HasPermissions", 0, 0) \
	F(STR, _, external_source, "ExternalSource", 0, 0) \
	F(BOOL, _, is_exact, "HasExact", 0, 0) \
	F(BOOL, _, allows_by_default, "DefaultAllow", 0, 0) \
	F(BOOL, _, is_default, "Default", 0, 0) \
	F(STR, _, source_name, "SourceName", 0, JSON_OMITEMPTY) \
	F(STR, _, destination_name, "DestinationName", 0, JSON_OMITEMPTY)

/* Source says why the service is listed. InMesh says that a proxy, a native
 * instance, a gateway or a routing entry takes calls for it. Consul lacks
 * InMesh and PreparedQuery. */
#define NEIGHBOUR(F) \
	F(INC, service_summary, summary, "", 0, 0) \
	F(STR, _, datacenter, "Datacenter", 0, 0) \
	F(BOOL, _, is_transparent, "TransparentProxy", 0, 0) \
	F(BOOL, _, is_native, "ConnectNative", 0, 0) \
	F(STR, _, source, "Source", 0, 0) \
	F(PTR, topology_decision, decision, "Intention", 0, 0) \
	F(BOOL, _, is_in_mesh, "InMesh", 0, 0) \
	F(BOOL, _, is_query, "PreparedQuery", 0, JSON_OMITEMPTY)

/* Consul lacks the two lists of others. They have the prepared queries, the
 * services of other datacenters or without instances, and the callers whose
 * calls are all routed elsewhere. */
#define TOPOLOGY(F) \
	F(STR, _, protocol, "Protocol", 0, 0) \
	F(BOOL, _, is_transparent, "TransparentProxy", 0, 0) \
	F(LIST, neighbour, upstreams, "Upstreams", 0, JSON_EMPTY_LIST) \
	F(LIST, neighbour, callers, "Downstreams", 0, JSON_EMPTY_LIST) \
	F(BOOL, _, is_filtered, "FilteredByACLs", 0, 0) \
	F(LIST, neighbour, other_upstreams, "OtherUpstreams", 0, JSON_EMPTY_LIST) \
	F(LIST, neighbour, other_callers, "OtherDownstreams", 0, JSON_EMPTY_LIST)

#define INDEXED_TOPOLOGY(F) \
	F(STRUCT, topology, topology, "Topology", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define TOPOLOGY_TYPES(X) \
	X(topology_query, TOPOLOGY_QUERY, "TopologyQuery") \
	X(topology_decision, TOPOLOGY_DECISION, "TopologyDecision") \
	X(neighbour, NEIGHBOUR, "Neighbour") \
	X(topology, TOPOLOGY, "Topology") \
	X(indexed_topology, INDEXED_TOPOLOGY, "IndexedTopology")

/* clang-format on */

TOPOLOGY_TYPES(TYPE_DECLARE)

#endif
