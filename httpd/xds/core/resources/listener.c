/*
 * Writes the parts of listeners that all kinds of proxies share.
 *
 * Tests  tests/system/mesh/xds_compare_test.py, tests/fuzz/xds_fuzz.c
 */
#include <string.h>

#include "common/base/ip.h"
#include "parts.h"

#define TRACING_KEY "envoy_listener_tracing_json"
#define BINDS_MAX   256 /* addresses of one gateway */

bool
protocol_is_http2(struct slice protocol)
{
	return (slice_is(protocol, "http2") || slice_is(protocol, "grpc"));
}

bool
protocol_is_http(struct slice protocol)
{
	return (slice_is(protocol, "http") || protocol_is_http2(protocol));
}

/* Callers dial an address of the proxy's node, and the sidecar's check that of
 * the local service. Without IPv6 among these, the machine may have none. */
struct slice
listener_address(const struct build *b)
{
	bool uses_ipv6 = is_ipv6(b->node_address) ||
			 is_ipv6(b->node_wan_address) ||
			 is_ipv6(b->service->proxy->local_service_address);

	return (slice_or(b->service->address,
	    is_v3(b) && uses_ipv6 ? SLICE("::") : SLICE("0.0.0.0")));
}

/* Envoy takes one listener for an address. A repeated name is the same one. */
static bool
is_first(struct build *b, struct slice name, struct service_address at)
{
	int family = is_ipv6(at.address) ? AF_INET6 : AF_INET;
	int64_t key[4] = { family, at.port };
	struct ip ip = ip_parse(at.address);

	memcpy(&key[2], ip.bytes, sizeof(ip.bytes));
	if (build_claim(b, slice(key, sizeof(key))))
		return (build_claim(b, name));
	if (build_claim(b, name))
		build_warn(b, FORMAT(b,
				  "the listener %.*s is omitted, because its "
				  "port is already in use",
				  SLICE_ARGS(name)));
	return (false);
}

/* As for the agent and the built-in proxy, :: stands for both families. */
struct tree *
listener_new(struct build *b, struct slice name, struct service_address at)
{
	struct tree *t = tree_new(&b->trees);
	struct slice whole = build_listener_name(b, name, at);

	tree_text(t, "name", whole);
	b->is_unfit = !address_fit(b, &at, SLICE(""), name) ||
		      (is_v3(b) && !is_first(b, whole, at));
	address_put(t, at);
	if (is_v3(b) && slice_is(at.address, "::"))
		tree_bool(t, "address.socket_address.ipv4_compat", true);
	logs_put_unmatched(b, t);
	return (t);
}

/* Traces tell clients from servers by this, and so does an Envoy that is asked
 * to drain only its inbound listeners. */
void
listener_put_direction(struct build *b, struct tree *t, bool is_inbound)
{
	if (is_v3(b))
		tree_word(t, "traffic_direction",
		    is_inbound ? "INBOUND" : "OUTBOUND");
}

void
listener_put_balance(struct build *b, struct tree *t, const struct json *j)
{
	struct slice word = setting_word(b, setting_newer(b, j));

	if (slice_is(word, "exact_balance"))
		tree_at(t, "connection_balance_config.exact_balance");
	else if (word.size > 0)
		build_warn(b, FORMAT(b,
				  "%.*s is ignored: its only valid value is "
				  "exact_balance",
				  SLICE_ARGS(j->key)));
}

/* --- Filters. --- */

struct tree *
single_route_put(struct tree *routes, const struct forward *f)
{
	struct tree *host = tree_at(routes, "virtual_hosts[]");
	struct tree *route = tree_at(host, "routes[]");

	tree_text(routes, "name", f->name);
	tree_text(host, "name", f->name);
	tree_word(host, "domains[]", "*");
	if (f->path.size > 0)
		tree_text(route, "match.path", f->path);
	else
		tree_word(route, "match.prefix", "/");
	tree_text(route, "route.cluster", f->cluster);
	return (route);
}

/* The user's JSON may have a @type, as in Consul, which is left out. */
static void
tracing_put(struct build *b, struct tree *t)
{
	struct slice text = setting_text(
	    b, setting_newer(b, setting(b->settings, TRACING_KEY)));
	char why[JSON_WHY_MAX];
	struct json *json;

	if (text.size == 0) {
		/* 0 %: only requests that ask for it are traced. */
		tree_at(t, "random_sampling");
		return;
	}
	if (json_parse_all(text, &b->trees, &json, why) != ERR_OK) {
		build_refuse(b, FORMAT(b, TRACING_KEY ": %s", why));
		return;
	}
	if (json->kind != JSON_OBJECT)
		build_refuse(b, SLICE(TRACING_KEY ": must be an object"));
	for (const struct json *j = json->first; j != NULL; j = j->next)
		if (!slice_is(j->key, "@type"))
			tree_append_json(t, j);
}

/*
 * A WebSocket's handshake passes the same filters as other requests. Over
 * HTTP/2 it is an extended CONNECT (RFC 8441), which filters see as a GET.
 *
 * Envoy answers other upgrades with 403. Apache HttpClient 5.4 offers one to
 * TLS (RFC 2817) unasked, so that offer is dropped. Envoys before 1.34 skip
 * that field, as they do all that they do not know.
 */
static void
upgrades_put(struct tree *config, struct slice protocol)
{
	struct tree *ignored =
	    tree_at(config, "http_protocol_options.ignore_http_11_upgrade[]");

	tree_word(ignored, "prefix", "TLS/");
	tree_bool(ignored, "ignore_case", true);
	tree_word(config, "upgrade_configs[].upgrade_type", "websocket");
	if (protocol_is_http2(protocol))
		tree_bool(config, "http2_protocol_options.allow_connect", true);
}

static void
http_put(struct build *b, struct tree *config, const struct forward *f)
{
	int64_t headers_kb = setting_newer_number(
	    b, setting(b->settings, "max_request_headers_kb"), HEADERS_KB_MAX);

	if (f->headers_kb > 0)
		headers_kb = f->headers_kb;
	statistics_put_prefix(b, config, f);
	logs_put(b, config);
	if (headers_kb > 0)
		tree_number(config, "max_request_headers_kb", headers_kb);
	if (f->cluster.size > 0)
		single_route_put(tree_at(config, "route_config"), f);
	else {
		tree_text(config, "rds.route_config_name",
		    slice_or(f->routes, f->name));
		source_put_timed(b, tree_at(config, "rds.config_source"));
	}
	if (slice_is(f->protocol, "grpc")) {
		statistics_put_grpc(b, config);
		extension_begin(b, tree_at(config, "http_filters[]"),
		    EXTENSION_GRPC_BRIDGE);
	}
	extension_put(b, tree_at(config, "http_filters[]"), EXTENSION_ROUTER);
	if (protocol_is_http2(f->protocol))
		tree_at(config, "http2_protocol_options");
	if (is_v3(b))
		upgrades_put(config, f->protocol);
	tracing_put(b, tree_at(config, "tracing"));
	if (!f->is_inbound && !is_v3(b))
		tree_word(config, "tracing.operation_name", "EGRESS");
}

void
forward_put(struct build *b, struct tree *chain, const struct forward *f)
{
	struct tree *filter = tree_at(chain, "filters[]"), *config;

	if (protocol_is_http(f->protocol)) {
		http_put(b, extension_begin(b, filter, EXTENSION_HTTP), f);
		return;
	}
	config = extension_begin(b, filter, EXTENSION_TCP);
	statistics_put_prefix(b, config, f);
	logs_put(b, config);
	tree_text(config, "cluster", f->cluster);
	balancer_put_source(b, config, f->balancer);
}

/* --- The addresses of a gateway. --- */

struct binds {
	struct service_address_entry *items;
	size_t count;
};

/* Each of these settings has an older name too. */
static const struct json *
bind_setting(struct build *b, const char *name)
{
	const struct json *found = setting(b->settings,
	    arena_text(&b->arena, FORMAT(b, "envoy_gateway_%s", name)));

	if (found != NULL)
		return (found);
	return (setting(b->settings,
	    arena_text(&b->arena, FORMAT(b, "envoy_mesh_gateway_%s", name))));
}

static void
bind_add(struct build *b, struct binds *all, struct slice name,
    struct service_address at)
{
	EACH(it, *all)
		if (it->value.port == at.port &&
		    slice_equal(it->value.address, at.address))
			return;
	if (all->count < BINDS_MAX)
		all->items[all->count++] =
		    (struct service_address_entry){ name, at };
	else
		build_refuse(
		    b, FORMAT(b, "a gateway can bind to at most %d addresses",
			   BINDS_MAX));
}

/* In HCL, each address may stand in a block of its own. */
static void
binds_add_named(struct build *b, struct binds *all, const struct json *map)
{
	for (const struct json *j = map->first; j != NULL; j = j->next) {
		struct service_address at;

		if (map->kind == JSON_ARRAY) {
			binds_add_named(b, all, j);
			continue;
		}
		at.address = setting_text(b, setting(j, "address"));
		at.port = setting_number(b, setting(j, "port"), 0);
		bind_add(b, all, j->key, at);
	}
}

void
binds_each(struct build *b, bind_fn *emit, const void *arg)
{
	const struct agent_service *s = b->service;
	const struct json *named = bind_setting(b, "bind_addresses");
	const struct service_address own = { listener_address(b), s->port };
	struct binds all = { arena_array(
	    &b->arena, BINDS_MAX, sizeof(*all.items)) };

	if (!setting_flag(b, bind_setting(b, "no_default_bind")))
		bind_add(b, &all, SLICE("default"), own);
	if (setting_flag(b, bind_setting(b, "bind_tagged_addresses")))
		EACH(it, s->tagged_addresses)
			bind_add(b, &all, it->key, it->value);
	if (named != NULL)
		binds_add_named(b, &all, named);
	EACH(it, all)
		if (build_may_grow(b))
			emit(b, it->key, it->value, arg);
}
