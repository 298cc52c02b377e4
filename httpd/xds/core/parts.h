/* What the files behind build.h share. */
#ifndef HTTPD_XDS_PARTS_H
#define HTTPD_XDS_PARTS_H

#include "build.h"
#include "common/base/idmap.h"
#include "common/model/entry_traffic.h"
#include "tree.h"

#define CONNECT_TIMEOUT_MS 5000 /* the default of all such settings */
/* The routes from a sidecar to its service. */
#define LOCAL_ROUTES SLICE("?local_app")

struct build {
	const struct build_input *input;
	struct build_result *result;
	struct arena arena; /* of decoded facts, and names */
	struct buf arenas;  /* struct arena: those of finished parts */
	size_t other_bytes; /* in these, and in those of the enclosing parts */
	struct arena trees; /* of the one resource that is being made */
	struct buf scratch;
	struct buf forms;   /* of that resource: the first, and its fallbacks */
	bool is_unfit;	    /* that resource is left out */
	bool is_stand_in;   /* that resource goes as XDS_STAND_IN */
	struct buf missing; /* struct slice */
	struct idmap claims; /* its nodes are in the arena of the result */
	struct buf emitted[XDS_RESOURCE_COUNT]; /* struct pair: name, bytes */
	const struct agent_service *service;	/* the proxy or gateway */
	const struct json *settings;		/* its Proxy.Config */
	struct slice trust_domain;
	struct slice roots;	 /* as PEM */
	struct issued_cert leaf; /* of a sidecar or an ingress gateway */
};

/* Formats a text that lasts as long as the build. */
#define FORMAT(b, ...) arena_printf(&(b)->arena, __VA_ARGS__)
/* Loops over a list of type.h. */
#define EACH(it, list)                                     \
	for (__typeof__(*(list).items) *it = (list).items; \
	     (list).count > 0 && it < (list).items + (list).count; it++)
/* Sorts a map of type.h, and finds an entry in a sorted one. */
#define MAP_SORT(map) keys_sort((map).items, (map).count, sizeof(*(map).items))
#define MAP_FIND(map, key) \
	keys_find((map).items, (map).count, sizeof(*(map).items), key)

static inline bool
is_v3(const struct build *b)
{
	return (b->input->api == XDS_V3);
}

static inline bool
is_ipv6(struct slice address)
{
	return (slice_find(address, ':', 0) != SIZE_MAX);
}

/* Envoy rejects the longest durations, so they end at about 68 years. */
static inline struct duration
duration_for_envoy(struct duration d)
{
	return (d.ns < SECONDS(INT32_MAX).ns ? d : SECONDS(INT32_MAX));
}

/* --- needs.c --- */

/* For arrays of structs that begin with a struct slice. */
void keys_sort(void *items, size_t count, size_t size);
void *keys_find(void *items, size_t count, size_t size, struct slice key);

/* Return a fact's reply, or NULL. Without a needed fact, nothing is sent. Both
 * put the token into the request, and our datacenter if it has none. `subject`
 * is for errors. */
void *build_need(
    struct build *, enum fact_kind, struct slice subject, void *request);
void *build_want(
    struct build *, enum fact_kind, struct slice subject, void *request);
/* Follow a fact without waiting for it, so that others find it at hand. Returns
 * NULL if it has not come. */
void *build_keep(
    struct build *, enum fact_kind, struct slice subject, void *request);
/* Only the worst outcome counts, with its first reason. */
void build_worsen(struct build *, enum build_outcome, struct slice why);
/* Say what is left out or ignored, and why. The text is logged, and is the
 * condition proxy-omits; `why` shows it for the services that it names. */
void build_warn(struct build *, struct slice text);
/* Only log: it may pass by itself, or nothing is left out. */
void build_remark(struct build *, struct slice text);
void build_refuse(struct build *, struct slice why);
/* Say what Envoy does not get, although it needs it. The text is logged, and is
 * a fault. */
void build_report(struct build *, struct slice text);
/* Returns false if the build has failed, or fails now for its size. Loops that
 * multiply their input ask this. */
bool build_may_grow(struct build *);
/* Returns true only the first time for a key: Envoy takes some things once. */
bool build_claim(struct build *, struct slice key);
/* Returns the name that listener_new() gives. */
struct slice build_listener_name(
    struct build *, struct slice name, struct service_address);
/* Returns a resource's name, changed if it is a URI or a wildcard to Envoy, or
 * is LOCAL_ROUTES. */
struct slice build_name(struct build *, struct slice);

/* --- isolation.c --- */

/* The state of a build before one of its parts. */
struct part {
	enum build_outcome outcome;
	struct slice error;
	struct arena arena;
	size_t emitted[XDS_RESOURCE_COUNT];
};

/* In version 3, what goes wrong between these two calls harms only that part.
 * If it has failed or must wait, part_end() drops what it has emitted and what
 * it has allocated, and returns false. `subject` must be older than the part.
 */
struct part part_begin(struct build *);
bool part_end(struct build *, const struct part *, struct slice subject);
/* Let Envoy keep the listener of a part that has failed. An empty name keeps
 * all, for a part that does not know the names. */
void part_keep_listener(struct build *, struct slice name);
void parts_deinit(struct build *);

/* --- resources.c --- */

/* Add a resource to the result, and free all trees. */
void build_emit(struct build *, enum xds_resource, struct tree *);
/* If Envoy rejects a resource of this type, keep the tree as it is now and
 * return true. The caller then reduces the tree to a fallback, and emits it. */
bool build_offer(struct build *, enum xds_resource, const struct tree *);
/* Returns the resource that a user has written as JSON in this setting. NULL if
 * there is none, or if it is refused. In version 3 it has a name. */
struct tree *build_custom(struct build *, enum xds_resource,
    const struct json *settings, const char *key);
/* Put what was emitted into the result. */
void resources_finish(struct build *, enum xds_resource);

/* --- settings.c: a wrong setting gets a warning, and counts as missing. --- */

const struct json *settings_read(struct build *, const struct pair_list *);
/* Returns NULL if the key is missing, or `settings` is NULL. */
const struct json *setting(const struct json *settings, const char *key);
struct slice setting_text(struct build *, const struct json *);
struct slice setting_word(struct build *, const struct json *); /* lower case */
int64_t setting_number(struct build *, const struct json *, int64_t fallback);
bool setting_flag(struct build *, const struct json *);
struct duration setting_ms(
    struct build *, const struct json *, int64_t fallback);
struct duration setting_duration(struct build *, const struct json *);
/* Returns -1 if the key is missing, or the proxy has version 2. That gets a
 * warning. */
int64_t setting_newer_number(struct build *, const struct json *, int64_t most);
/* Returns the setting, or NULL after a warning if the proxy has version 2. */
const struct json *setting_newer(struct build *, const struct json *);
/* Warn of the proxy's settings that no Envoy gets from us. */
void settings_warn(struct build *);

/* --- cluster.c --- */

struct instances {
	const struct check_service_node *items;
	size_t count;
	bool is_only_passing; /* a warning makes an instance unhealthy */
	bool are_named; /* they have hostnames, for a cluster that uses DNS */
};

#define INSTANCES(list) ((struct instances){ (list).items, (list).count })

struct service_address instance_address(
    const struct build *, const struct check_service_node *);
/* Returns the first healthy instance, or NULL. */
const struct check_service_node *instances_find_healthy(struct instances);
/* Returns false if the gateways are not known yet. */
bool instances_of_gateways(
    struct build *, struct slice datacenter, struct instances *);
/* Returns false, after a warning, if an Envoy with version 3 would reject the
 * address. `localhost` becomes an IP address. */
bool address_fit(struct build *, struct service_address *, struct slice what,
    struct slice of);
void address_put(struct tree *, struct service_address);
/* Append a group of endpoints to a ClusterLoadAssignment, and return the group.
 * If `behind` is not NULL, its health stands for that of each endpoint. */
struct tree *endpoints_put(struct build *, struct tree *, struct instances,
    const struct instances *behind);
void endpoints_emit(struct build *, struct slice cluster, struct instances);
/* For a cluster whose instances are not known. Envoy would wait 15 s for them,
 * and hold back all other clusters meanwhile. */
void endpoints_emit_stand_in(struct build *, struct slice cluster);
struct tree *cluster_new(
    struct build *, struct slice name, struct duration connect_timeout);
/* Let a cluster get its endpoints from the agent. */
void cluster_put_discovery(struct build *, struct tree *);
/* Let a cluster speak HTTP/2. */
void cluster_put_http2(struct build *, struct tree *);
/* Apply `limits` and `passive_health_check` of an upstream's settings. */
void cluster_put_limits(struct build *, struct tree *, const struct json *);

/* --- balancer.c: NULL and wrong balancers put nothing, nor does version 2. */

void balancer_put(
    struct build *, struct tree *cluster, const struct balancer *);
/* Say what is hashed: in the action of a route, and in a TCP proxy. */
void balancer_put_hashes(
    struct build *, struct tree *, const struct balancer *);
void balancer_put_source(
    struct build *, struct tree *, const struct balancer *);

/* --- tls.c --- */

/* Fill in b->leaf. */
void build_need_leaf(
    struct build *, struct slice service, struct slice_list dns_names);
/* In version 3, leaves and roots are resources of their own. So new ones change
 * no cluster and drain no listener. */
void leaf_emit(struct build *, struct slice service,
    struct slice_list dns_names, bool is_needed);
void roots_emit(struct build *);
/* Returns the mesh entry, or an empty one. NULL if it has not come, or if some
 * servers are too old for its kind. */
const struct config_entry *mesh_need(struct build *);
/* Replace the TLS of a filter chain, for callers within the mesh. */
void tls_put_server(
    struct build *, struct tree *chain, const struct issued_cert *);
/* The same for an ingress gateway, whose callers show no certificate. */
void tls_put_ingress(struct build *, struct tree *chain, struct tls_limits);
/* Replace the TLS of a cluster. It accepts only peers with one of these URIs.
 */
void tls_put_client(struct build *, struct tree *cluster, struct slice sni,
    struct slice_list uris);
/* Let a gateway speak TLS to a service, with files on its own host. */
void tls_put_files(
    struct build *, struct tree *cluster, const struct gateway_service *);

/* --- extensions.c --- */

/* clang-format off */
/* Name in version 2, name in version 3, type of the configuration there. */
#define EXTENSIONS(X)                                                          \
	X(AUTHZ,         "ext_authz",                   "",                                        "") \
	X(FILE_LOG,      "",                            "access_loggers.file",                     "access_loggers.file.v3.FileAccessLog") \
	X(GRPC_BRIDGE,   "grpc_http1_bridge",           "filters.http.grpc_http1_bridge",          "filters.http.grpc_http1_bridge.v3.Config") \
	X(HTTP,          "http_connection_manager",     "filters.network.http_connection_manager", "filters.network.http_connection_manager.v3.HttpConnectionManager") \
	X(RBAC_HTTP,     "",                            "filters.http.rbac",                       "filters.http.rbac.v3.RBAC") \
	X(RBAC_TCP,      "",                            "filters.network.rbac",                    "filters.network.rbac.v3.RBAC") \
	X(ROUTER,        "router",                      "filters.http.router",                     "filters.http.router.v3.Router") \
	X(SNI_CLUSTER,   "filters.network.sni_cluster", "filters.network.sni_cluster",             "filters.network.sni_cluster.v3.SniCluster") \
	X(STDERR_LOG,    "",                            "access_loggers.stderr",                   "access_loggers.stream.v3.StderrAccessLog") \
	X(STDOUT_LOG,    "",                            "access_loggers.stdout",                   "access_loggers.stream.v3.StdoutAccessLog") \
	X(TCP,           "tcp_proxy",                   "filters.network.tcp_proxy",               "filters.network.tcp_proxy.v3.TcpProxy") \
	X(TLS_CLIENT,    "",                            "transport_sockets.tls",                   "transport_sockets.tls.v3.UpstreamTlsContext") \
	X(TLS_INSPECTOR, "listener.tls_inspector",      "filters.listener.tls_inspector",          "filters.listener.tls_inspector.v3.TlsInspector") \
	X(TLS_SERVER,    "",                            "transport_sockets.tls",                   "transport_sockets.tls.v3.DownstreamTlsContext")

#define X(id, ...) EXTENSION_##id,
enum extension { EXTENSIONS(X) };
#undef X
/* clang-format on */

/* Name a filter or another extension, and return its configuration. */
struct tree *extension_begin(struct build *, struct tree *, enum extension);
/* The same for one that needs no settings. */
void extension_put(struct build *, struct tree *, enum extension);
struct slice extension_url(enum extension); /* of its configuration */
/* Add the type to each of these extensions that a user has only named, as
 * Consul's manual does. Envoy finds an extension only by its type. */
void extensions_complete(struct build *, struct tree *);
/* Let a ConfigSource point to the agent. */
void source_put_agent(struct build *, struct tree *);

/* --- logs.c: these do nothing unless access logs are on. --- */

/* Let the configuration of a filter log each request or connection. */
void logs_put(struct build *, struct tree *config);
/* Let a listener log the connections that match none of its chains. */
void logs_put_unmatched(struct build *, struct tree *listener);
/* Take all logs out of a listener. Returns whether it had any. */
bool logs_strip(const struct build *, struct tree *);

/* --- listener.c --- */

/* The last filter of a chain, which passes traffic on. */
struct forward {
	struct slice protocol;
	const char *stat_prefix;
	struct slice name;
	struct slice
	    cluster;	   /* if empty, HTTP takes the routes called `name` */
	struct slice path; /* the only one that passes, or empty */
	bool is_inbound;
	struct slice routes;		 /* their name, if it is not `name` */
	const struct balancer *balancer; /* of `cluster`, or NULL */
};

bool protocol_is_http(struct slice);
bool protocol_is_http2(struct slice);
/* Returns where a proxy listens for its callers, unless a setting says so. */
struct slice listener_address(const struct build *);
struct tree *listener_new(
    struct build *, struct slice name, struct service_address);
void listener_put_direction(struct build *, struct tree *, bool is_inbound);
/* Let a listener spread its connections evenly over Envoy's threads, if this
 * setting asks for it. */
void listener_put_balance(struct build *, struct tree *, const struct json *);
/* Fill a table with one route to the cluster, and return that route. */
struct tree *single_route_put(struct tree *routes, const struct forward *);
void forward_put(struct build *, struct tree *chain, const struct forward *);
/* Call `emit` for each address on which a gateway listens. */
typedef void bind_fn(
    struct build *, struct slice name, struct service_address, const void *arg);
void binds_each(struct build *, bind_fn *emit, const void *arg);

/* --- guard.c --- */

/* Emit the rules for guard_put(). */
void intentions_emit(struct build *, struct slice service, bool is_needed);
/* Returns whether there are such rules, so that a listener may refer to them.
 */
bool intentions_have_come(struct build *, struct slice service, bool is_needed);
/* Offer HTTP/2 in the TLS of a filter chain, if its filters speak it. */
void alpn_put(struct build *, struct tree *chain);
/* Let a filter chain take only clients that have a certificate and are allowed
 * by the intentions of the leaf's service. The chain must have its filters: if
 * it ends in HTTP, each request is judged. */
void guard_put(struct build *, struct tree *chain, const struct issued_cert *);

/* --- chain.c --- */

/* Returns NULL if the chain has not come, or is refused. */
const struct chain *chain_need(struct build *, struct chain_request *);
const struct chain_node *chain_node(const struct chain *, struct slice id);
const struct chain_target *chain_target(const struct chain *, struct slice id);
/* Returns whether no entry routes, splits or resolves the service. */
bool chain_is_default(const struct chain *);
struct slice chain_cluster(
    struct build *, const struct chain *, const struct chain_resolver *);

/* --- routes.c --- */

/* Let a virtual host, a route or a split change headers. */
void header_changes_put(
    struct build *, struct tree *, const struct both_headers *);
struct tree *route_table_new(struct build *, struct slice name);
/* Append a virtual host without domains, and return it. */
struct tree *route_table_put_host(
    struct build *, struct tree *, struct slice name, const struct chain *);

/* --- route_fallbacks.c --- */

/* Add the fallbacks of a table to its forms, if Envoy rejects any routes. */
void route_table_offer(struct build *, struct tree *);

/* --- upstream.c --- */

/* A service or prepared query to which the proxy sends traffic. */
struct destination {
	struct slice id;
	struct slice protocol;	     /* may be empty */
	const struct json *settings; /* may be NULL */
	const struct chain *chain;   /* NULL for a query */
	struct slice query_cluster;  /* or the user's own, in version 3 */
};

/* Emit the clusters and endpoints of a destination's chain. */
void destination_emit(struct build *, const struct destination *);
void destination_put_forward(
    struct build *, struct tree *chain, const struct destination *);
void upstream_emit(struct build *, const struct upstream *);

/* --- ingress_service.c --- */

/* Returns the service of this name, else the wildcard, else an empty one. */
const struct ingress_service *ingress_service_find(
    const struct ingress_listener *, struct slice name);
/* Returns its limits and passive check, or the entry's defaults, as the
 * settings of an upstream. */
const struct json *ingress_service_settings(struct build *,
    const struct config_entry *, const struct ingress_service *);

/* --- sidecar.c, gateway.c, ingress.c: a function for each kind and scope. ---
 */

void sidecar_build(struct build *);
void mesh_gateway_build(struct build *);
void terminating_gateway_build(struct build *);
void ingress_gateway_build(struct build *);
void sidecar_secure(struct build *);
void terminating_gateway_secure(struct build *);
void ingress_gateway_secure(struct build *);

#endif
