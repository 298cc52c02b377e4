/*
 * Builds a unit of Envoy's configuration from a registration and from facts:
 * replies of catalogd, and leaf certificates.
 *
 * A build reports which facts it lacks and which it has used. The caller
 * watches exactly these, and builds again when one changes. The result depends
 * only on the input; the last result may be given to save work.
 *
 * Version 3 of xDS has several units (enum build_unit), so that proxies share
 * them, a change rebuilds little, and a failure in clusters, routes or
 * listeners cannot delay a denial. Each build is divided into parts, such as
 * one upstream. If a part fails, Envoy keeps its old resources for that part,
 * and the other parts are updated.
 *
 * Threads  any
 * Source   docs/consul/connect.md 15
 */
#ifndef HTTPD_XDS_RESOURCES_BUILD_H
#define HTTPD_XDS_RESOURCES_BUILD_H

#include "common/model/errors.h"
#include "common/model/mesh/ca_types.h"
#include "common/model/mesh/chain_types.h"
#include "common/model/mesh/gateway_binding_types.h"
#include "common/model/mesh/gateway_types.h"
#include "common/model/mesh/inferred_types.h"
#include "common/model/mesh/intention_types.h"
#include "common/model/mesh/proxy_types.h"

/* clang-format off */

/* A row for each type of resource: its name, its message in schema.def, and its
 * full name in version 3. Version 2 has the first four types, and sends them in
 * this order. FILTERS are configurations of filters that can change while a
 * listener stays as it is. */
#define RESOURCES(X)                                                           \
	X(CLUSTERS,  cluster_Cluster,                "config.cluster.v3.Cluster") \
	X(ENDPOINTS, endpoint_ClusterLoadAssignment, "config.endpoint.v3.ClusterLoadAssignment") \
	X(ROUTES,    route_RouteConfiguration,       "config.route.v3.RouteConfiguration") \
	X(LISTENERS, listener_Listener,              "config.listener.v3.Listener") \
	X(SECRETS,   tls_Secret,                     "extensions.transport_sockets.tls.v3.Secret") \
	X(FILTERS,   core_TypedExtensionConfig,      "config.core.v3.TypedExtensionConfig")

/* A row for each kind of fact: its constant, its name in errors (which the
 * subject follows), the method that fetches it, and the types of request and
 * reply. */
#define FACTS(X)                                                               \
	X(ROOTS,       "the CA roots of the datacenter",             ConnectCA_Roots,            dc_specific_request,            indexed_ca_roots) \
	X(LEAF,        "the certificate for the service",            ConnectCA_Sign,             leaf_query,                     issued_cert) \
	X(INTENTIONS,  "the intentions for the service",             Intention_Match,            intention_query,                intention_matches) \
	X(CHAIN,       "the discovery chain for the service",        DiscoveryChain_Get,         chain_request,                  chain_response) \
	X(INSTANCES,   "the instances of the service",               Health_ServiceNodes,        service_specific_request,       indexed_check_service_nodes) \
	X(QUERY,       "the result of the prepared query",           PreparedQuery_Execute,      prepared_query_execute_request, prepared_query_execute_response) \
	X(GATEWAYS,    "the mesh gateways of the datacenter",        Internal_ServiceDump,       service_summary_request,        service_summaries) \
	X(DATACENTERS, "the list of datacenters for the gateway",    Catalog_ListDatacenters,    datacenters_request,            texts) \
	X(SERVICES,    "the list of services for the gateway",       Catalog_ServiceList,        dc_specific_request,            indexed_service_list) \
	X(LINKS,       "the services of the gateway",                Catalog_GatewayServices,    service_specific_request,       indexed_gateway_services) \
	X(ENTRIES,     "the config entries of the kind",             ConfigEntry_List,           config_entry_query,             indexed_config_entries) \
	X(INFERRED,    "the upstreams of the service",               Internal_InferredUpstreams, inferred_query,                 inferred_upstreams) \
	X(DEFAULTS,    "the service-defaults of the service",        ConfigEntry_Get,            config_entry_query,             config_entry_found) \
	X(API_GATEWAY, "the routes and certificates of the gateway", Internal_APIGateway,        api_gateway_query,              gateway_inputs)

#define LEAF_QUERY(F)                                                          \
	F(STR,  _, service, "Service", 0, 0)                                   \
	F(STRS, _, dns_names, "DNSSAN", 0, 0)                                  \
	F(STR,  _, datacenter, "Datacenter", 0, 0)

struct leaf_query { LEAF_QUERY(TYPE_MEMBER) };

#define X(name, ...) XDS_##name,
enum xds_resource { RESOURCES(X) XDS_RESOURCE_COUNT };
#undef X
#define X(name, ...) FACT_##name,
enum fact_kind { FACTS(X) FACT_KIND_COUNT };
#undef X
/* clang-format on */

#define XDS_V2_RESOURCE_COUNT (XDS_LISTENERS + 1)
#define XDS_VERSION_BYTES     32 /* of a resource: a hash in hexadecimal */
/* These field numbers mark special resources in a build_result, and never
 * appear in a response. A fallback is a reduced form of the resource before it,
 * and is sent if Envoy rejects that one. */
#define XDS_FALLBACK 15
/* A stand-in is a resource whose facts have not all come, such as an empty list
 * of endpoints. It is sent only to an Envoy that has none of that name yet. For
 * a secret, Envoy is told that it does not exist. */
#define XDS_STAND_IN 14
/* A reference is the index of the fact whose product has these endpoints. */
#define XDS_REFERENCE 13
/* The subject of UNIT_CLUSTER, for a cluster that a shared build leaves out. */
#define XDS_PRIVATE 12
/* A probe follows a cluster that takes its files for TLS from secrets. It is
 * the same cluster with the files themselves, so Envoy rejects it if one is
 * missing. */
#define XDS_PROBE 11

/* The first byte of a key that asks for a product of UNIT_ENDPOINTS. The key is
 * the subject of that build. */
#define KEY_OF_ENDPOINTS FACT_KIND_COUNT
/* The same for endpoints that depend on another datacenter. */
#define KEY_OF_REMOTE_ENDPOINTS (KEY_OF_ENDPOINTS + 1)

static inline bool
key_is_of_endpoints(struct slice key)
{
	return (key.data[0] >= KEY_OF_ENDPOINTS);
}

enum xds_api { XDS_V2, XDS_V3 };

/* The types of resources that a build makes. Version 2 has only the first
 * scope. */
enum build_scope {
	SCOPE_TRAFFIC,	/* clusters, endpoints, routes and listeners */
	SCOPE_SECURITY, /* secrets, and the filters with the rules */
};

static inline enum build_scope
scope_of(enum xds_resource r)
{
	return (r == XDS_SECRETS || r == XDS_FILTERS ? SCOPE_SECURITY
						     : SCOPE_TRAFFIC);
}

/* What one build makes. Version 2 has only the first unit. */
enum build_unit {
	UNIT_PROXY,	/* all that the other units leave, for one proxy */
	UNIT_UPSTREAMS, /* outbound clusters, routes and listeners of sidecars
			 */
	UNIT_SECURITY,	/* SCOPE_SECURITY, for one service */
	UNIT_ENDPOINTS, /* of one cluster; the other units refer to them */
	UNIT_CLUSTER,	/* one of the private_clusters of UNIT_UPSTREAMS */
};

#define STREAM_UNIT_COUNT UNIT_ENDPOINTS /* a stream has one of each */

static inline enum build_scope
scope_of_unit(enum build_unit unit)
{
	return (unit == UNIT_SECURITY ? SCOPE_SECURITY : SCOPE_TRAFFIC);
}

extern const struct fact_row {
	const char *name;
	const struct type *request, *reply;
} fact_rows[FACT_KIND_COUNT];

/* If both reply and error are empty, the fact has not come yet. If it has both,
 * the reply may be outdated. */
struct build_fact {
	struct slice key; /* from fact_key_put() */
	struct slice reply;
	struct slice error;
	struct product *product; /* in place of both, for endpoints */
	bool is_lasting;	 /* the error has come several times in a row */
	void *owner;		 /* for the caller */
	void *decoded;		 /* for the build */
	bool is_used;		 /* set by the build */
	/* The build of `last` has read the same of it, at this index. */
	bool is_unchanged;
	size_t last_index;
};

/* The input of a build. The caller lends all texts and facts. */
struct build_input {
	enum build_unit unit;
	struct slice subject; /* from division.h, or from another build */
	struct slice token;   /* for the listener of version 2 */
	bool has_safe_regex;  /* Envoy 1.11.2 or later */
	bool is_shared;	      /* streams with different tokens get the result */
	struct slice datacenter;
	struct slice domains[2]; /* of DNS; the second may be empty */
	struct slice agent_address, agent_wan_address;
	enum xds_api api;
	/* Unless it is 0, this number becomes part of the RBAC rules, so that
	 * they differ from those that Envoy has from an earlier stream. */
	uint32_t rules_salt;
	struct build_fact *facts; /* the build sorts them */
	size_t fact_count;
	/* The last result for an input that differed only in its facts, or
	 * NULL. Parts whose facts are unchanged are copied from it. */
	const struct build_result *last;
	bool allows_by_default; /* a source that no intention covers */
	/* A bit for each type of which Envoy has rejected a resource. The build
	 * adds fallbacks to these types. */
	unsigned rejected_types;
	/* Clusters that Envoy has, from aliases_candidates(). */
	struct slice_list clusters;
};

/* The outcomes of a build, from the best to the worst. */
enum build_outcome {
	BUILD_WHOLE,
	BUILD_PARTIAL, /* usable, but lacks parts whose facts have not come */
	BUILD_BLOCKED, /* waits for a fact */
	BUILD_UNAVAILABLE, /* a fact has failed */
	BUILD_INVALID,	   /* the registration is of no use */
};

struct build_result {
	struct arena arena; /* of the texts and `missing` */
	enum build_outcome outcome;
	struct slice error;
	enum error_kind cause; /* of the fact that has failed */
	struct buf warnings;   /* each ends with a NUL */
	struct buf omissions;  /* the warnings of build_warn() */
	struct buf failures;   /* the warnings of parts that have failed */
	/* The names of the listeners that Envoy is to keep, each with a NUL. An
	 * empty name stands for all. */
	struct buf kept_listeners;
	/* The names of the rules for tcp of those services that the listeners
	 * guard only as HTTP, each with a NUL. */
	struct buf retired_rules;
	struct buf tcp_clusters;   /* for aliases_candidates() */
	struct buf peers;	   /* of UNIT_ENDPOINTS; see endpoints.c */
	bool keeps_clusters;	   /* none is to be removed */
	bool has_own_certificates; /* not from the CA; see delta.h */
	struct slice_list missing; /* keys */
	/* The field `resources` of a response, sorted by name. A resource of
	 * the rejected_types is followed by its fallbacks, the best first. */
	struct buf resources[XDS_RESOURCE_COUNT];
	/* Fields XDS_PRIVATE, for the clusters that depend on another
	 * datacenter. A token may have other rights there, so each stream has
	 * these clusters and their endpoints built for its own token. */
	struct buf private_clusters;
	size_t private_count;
	struct buf
	    reusable; /* describes parts for the next build; see reuse.c */
};

/* Append a fact's key: its kind in one byte, and its encoded request. */
void fact_key_put(enum fact_kind, const void *request, struct buf *);
struct slice xds_type_url(enum xds_api, enum xds_resource);
/* Read one of the resources that a build has made for version 3. */
struct pair resource_name_and_version(struct slice resource);
/* Append a field XDS_STAND_IN that gives a cluster no endpoints. */
void resource_put_no_endpoints(struct slice cluster, struct buf *);

/* Of the sorted names of Envoy's clusters, return those that may be aliases of
 * this result's clusters (aliases.c). The result suits that Envoy if its input
 * had the same list. */
struct slice_list aliases_candidates(
    const struct build_result *, struct slice_list held, struct arena *);

/* Append the warnings that `all` lacks, up to the limit of one build. */
void build_warnings_merge(struct buf *all, const struct buf *more);

void build_run(const struct build_input *, struct build_result *);
void build_result_deinit(struct build_result *);

#endif
