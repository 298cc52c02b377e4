/*
 * Listeners that offer one path of Envoy's admin port to the network, without
 * the rest of it; see envoy.h.
 */
#include "envoy.h"

struct admin_path {
	const char *name;
	const char *match; /* "path" or "prefix" */
	const char *outside, *inside;
};

/* clang-format off */
static const struct admin_path prometheus =
	{ "envoy_prometheus_metrics", "path", "/metrics", "/stats/prometheus" };
static const struct admin_path stats =
	{ "envoy_metrics", "prefix", "/stats", "/stats" };
static const struct admin_path ready =
	{ "envoy_ready", "path", "/ready", "/ready" };

static const char cluster_format[] = JSON({
	"name": "self_admin", "connect_timeout": "5s", "type": "STATIC",
	"http_protocol_options": {}, "hosts": [%s]
});

static const char routes_format[] = JSON({
	"name": "self_admin_route",
	"virtual_hosts": [{"name": "self_admin", "domains": ["*"], "routes": [
		{"match": {"%s": "%s"},
		 "route": {"cluster": "self_admin", "prefix_rewrite": "%s"}},
		{"match": {"prefix": "/"}, "direct_response": {"status": 404}}
	]}]
});

static const char listener_format[] = JSON({
	"name": "%s_listener", "address": %s,
	"filter_chains": [{"filters": [{
		"name": "envoy.http_connection_manager",
		"config": {
			"stat_prefix": "%s", "codec_type": "HTTP1",
			"route_config": %s,
			"http_filters": [{"name": "envoy.router"}]
		}
	}]}]
});
/* clang-format on */

/* Envoy refuses two clusters of one name, and users may bring their own. */
static bool
cluster_add_once(struct run *run, struct bootstrap *b)
{
	struct host_port admin = { "127.0.0.1", b->admin.port };
	const struct json *clusters =
	    run_parse(run, arena_printf(&run->arena, "[%s]", b->clusters));

	if (clusters == NULL)
		return (run_explain(run, "failed to parse static clusters"));
	if (doc_find(clusters, "name", "self_admin") == NULL)
		b->clusters = text_join(run, b->clusters,
		    run_printf(
			run, cluster_format, text_of_socket(run, admin)));
	return (true);
}

static bool
listener_add(struct run *run, struct bootstrap *b,
    const struct admin_path *path, struct host_port at)
{
	const char *routes = run_printf(
	    run, routes_format, path->match, path->outside, path->inside);
	const char *listener = run_printf(run, listener_format, path->name,
	    text_of_socket(run, at), path->name, routes);

	b->listeners = text_join(run, b->listeners, listener);
	return (cluster_add_once(run, b));
}

static bool
listener_add_if_set(struct run *run, struct bootstrap *b,
    const struct admin_path *path, const char *address)
{
	struct host_port at;
	const char *port;

	if (*address == '\0')
		return (true);
	if (!host_split(run, address, &at.host, &port) ||
	    !host_port_parse(run, port, &at.port))
		return (
		    run_explain(run, "invalid %s bind address", path->name));
	return (listener_add(run, b, path, at));
}

bool
listeners_make(struct run *run, struct bootstrap *b)
{
	const struct settings *s = &b->settings;

	b->clusters = s->clusters;
	b->listeners = s->listeners;
	return (
	    listener_add_if_set(run, b, &prometheus, s->prometheus_address) &&
	    listener_add_if_set(run, b, &stats, s->stats_address) &&
	    (*b->ready.host == '\0' || listener_add(run, b, &ready, b->ready)));
}
