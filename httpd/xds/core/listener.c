/*
 * Parts of listeners.
 *
 * Tests  tests/cluster/xds_compare_test.py, tests/fuzz/xds_fuzz.c
 */
#include "parts.h"

#define BINDS_MAX 256 /* addresses of one gateway */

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

struct tree *
listener_new(struct build *b, struct slice name, struct service_address at)
{
	struct tree *t = tree_new(&b->trees);

	tree_text(t, "name",
	    FORMAT(b, "%.*s:%.*s:%lld", SLICE_ARGS(name),
		SLICE_ARGS(at.address), (long long)at.port));
	address_put(t, at);
	logs_put_unmatched(b, t);
	return (t);
}

void
listener_put_balance(struct build *b, struct tree *t, const struct json *j)
{
	struct slice word = setting_word(b, setting_newer(b, j));

	if (slice_is(word, "exact_balance"))
		tree_at(t, "connection_balance_config.exact_balance");
	else if (word.size > 0)
		build_warn(
		    b, FORMAT(b, "%.*s is ignored: it must be exact_balance",
			   SLICE_ARGS(j->key)));
}

/* --- Filters. --- */

/* In statsd's lines, a colon would end the name. */
static void
stat_prefix_put(struct build *b, struct tree *config, const struct forward *f,
    const char *protocol)
{
	char *name = arena_text(&b->arena, f->name);

	for (char *c = name; *c != '\0'; c++)
		if (*c == ':')
			*c = '_';
	tree_text(config, "stat_prefix",
	    FORMAT(b, "%s%s_%s", f->stat_prefix, name, protocol));
}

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

static void
http_put(struct build *b, struct tree *config, const struct forward *f)
{
	bool is_grpc = slice_is(f->protocol, "grpc");
	int64_t headers_kb = setting_newer_number(
	    b, setting(b->settings, "max_request_headers_kb"), HEADERS_KB_MAX);

	stat_prefix_put(b, config, f, is_grpc ? "grpc" : "http");
	logs_put(b, config);
	if (headers_kb > 0)
		tree_number(config, "max_request_headers_kb", headers_kb);
	if (f->cluster.size > 0)
		single_route_put(tree_at(config, "route_config"), f);
	else {
		tree_text(config, "rds.route_config_name",
		    text_or(f->routes, f->name));
		source_put_agent(b, tree_at(config, "rds.config_source"));
	}
	if (is_grpc)
		extension_begin(b, tree_at(config, "http_filters[]"),
		    EXTENSION_GRPC_BRIDGE);
	extension_put(b, tree_at(config, "http_filters[]"), EXTENSION_ROUTER);
	if (protocol_is_http2(f->protocol))
		tree_at(config, "http2_protocol_options");
	/* 0 %: only requests that ask for it are traced. */
	tree_at(config, "tracing.random_sampling");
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
	stat_prefix_put(b, config, f, "tcp");
	logs_put(b, config);
	tree_text(config, "cluster", f->cluster);
}

/* The cluster local_agent comes from the bootstrap of `connect envoy`. */
void
guard_put(struct build *b, struct tree *chain, const struct issued_cert *leaf)
{
	struct tree *config =
	    extension_begin(b, tree_prepend(chain, "filters"), EXTENSION_AUTHZ);
	struct tree *header =
	    tree_at(config, "grpc_service.initial_metadata[]");

	tree_word(config, "stat_prefix", "connect_authz");
	tree_word(
	    config, "grpc_service.envoy_grpc.cluster_name", "local_agent");
	tree_word(header, "key", "x-consul-token");
	if (b->input->token.size > 0)
		tree_text(header, "value", b->input->token);
	if (is_v3(b))
		tree_word(config, "transport_api_version", "V3");
	tls_put_server(b, chain, leaf, true);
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
		    b, FORMAT(b, "a gateway binds at most %d addresses",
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
	const struct service_address own = {
		text_or(s->address, SLICE("0.0.0.0")), s->port
	};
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
