/*
 * Requests and replies about gateways. type.h explains the rows.
 *
 * Source  docs/consul/connect.md 10, docs/consul/datacenters.md 15
 */
#ifndef COMMON_GATEWAY_TYPES_H
#define COMMON_GATEWAY_TYPES_H

#include "common/model/rpc_types.h"

/* The ServiceKind of a link to a destination outside the catalog. */
#define LINK_TO_DESTINATION SLICE("destination")

struct check_service_node_list_entry {
	struct slice key;
	TYPE_MEMBER_LIST(check_service_node, value)
};

/* clang-format off */

/* A link: a gateway leads to a service. Consul also gives ServiceKind the value
 * "service", which we leave out. */
#define GATEWAY_SERVICE(F) \
	F(STRUCT, service_name, gateway, "Gateway", 0, 0) \
	F(STRUCT, service_name, service, "Service", 0, 0) \
	F(STR, _, kind, "GatewayKind", 0, 0) \
	F(INT, _, port, "Port", 0, JSON_OMITEMPTY) \
	F(STR, _, protocol, "Protocol", 0, JSON_OMITEMPTY) \
	F(STRS, _, hosts, "Hosts", 0, JSON_OMITEMPTY) \
	F(STR, _, ca_file, "CAFile", 0, JSON_OMITEMPTY) \
	F(STR, _, cert_file, "CertFile", 0, JSON_OMITEMPTY) \
	F(STR, _, key_file, "KeyFile", 0, JSON_OMITEMPTY) \
	F(STR, _, sni, "SNI", 0, JSON_OMITEMPTY) \
	F(BOOL, _, keeps_host, "DisableAutoHostRewrite", 0, JSON_SKIP | WIRE_OMITEMPTY) \
	F(BOOL, _, is_from_wildcard, "FromWildcard", 0, JSON_OMITEMPTY) \
	F(STR, _, service_kind, "ServiceKind", 0, JSON_OMITEMPTY | WIRE_OMITEMPTY) \
	F(INC, raft_index, indexes, "", 0, 0)

#define INDEXED_GATEWAY_SERVICES(F) \
	F(LIST, gateway_service, services, "Services", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

/* The instance is empty if the service has none. */
#define SERVICE_INFO(F) \
	F(INC, check_service_node, instance, "", 0, 0) \
	F(STRUCT, gateway_service, link, "GatewayService", 0, 0)

#define INDEXED_SERVICE_DUMP(F) \
	F(LIST, service_info, dump, "Dump", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

/* Asks the datacenter `target` for the state of `subject`. */
#define FEDERATION_STATE_QUERY(F) \
	F(STR, _, subject, "Datacenter", 0, 0) \
	F(STR, _, target, "TargetDatacenter", DATACENTER_BYTES_MAX, 0) \
	F(INC, query_options, options, "", 0, 0)

#define FEDERATION_STATE_RESPONSE(F) \
	F(PTR, federation_state, state, "State", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define INDEXED_MESH_GATEWAYS(F) \
	F(MAP_LIST, check_service_node, datacenters, "DatacenterNodes", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define GATEWAY_TYPES(X) \
	X(gateway_service, GATEWAY_SERVICE, "GatewayService") \
	X(indexed_gateway_services, INDEXED_GATEWAY_SERVICES, "IndexedGatewayServices") \
	X(service_info, SERVICE_INFO, "ServiceInfo") \
	X(indexed_service_dump, INDEXED_SERVICE_DUMP, "IndexedServiceDump") \
	X(federation_state_query, FEDERATION_STATE_QUERY, "FederationStateQuery") \
	X(federation_state_response, FEDERATION_STATE_RESPONSE, "FederationStateResponse") \
	X(indexed_mesh_gateways, INDEXED_MESH_GATEWAYS, "DatacenterIndexedCheckServiceNodes")

/* clang-format on */

GATEWAY_TYPES(TYPE_DECLARE)

#endif
