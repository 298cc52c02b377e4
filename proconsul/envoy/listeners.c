/*
 * Listeners that offer one path of Envoy's admin port to the network, without
 * the rest of it; see envoy.h.
 */
#include "envoy.h"

#define ADMIN_CLUSTER "self_admin"
#define LOOPBACK      "127.0.0.1"

struct offer {
	const char *name;
	const char *match; /* "path" or "prefix" */
	const char *outside, *inside;
	const char *tls;  /* NULL for none */
	int backend_port; /* instead of the admin port, unless 0 */
};

/* clang-format off */
static const struct offer stats =
	{ "envoy_metrics", "prefix", "/stats", "/stats", NULL, 0 };
static const struct offer ready =
	{ "envoy_ready", "path", "/ready", "/ready", NULL, 0 };
static const struct offer probe =
	{ "envoy_probe", "path", "/ready", "/ready", NULL, 0 };

static const char routes_format[] = JSON({
	"name": "self_admin_route",
	"virtual_hosts": [{"name": "self_admin", "domains": ["*"], "routes": [
		{"match": {"$1": "$2"},
		 "route": {"cluster": "$3", "prefix_rewrite": "$4"}},
		{"match": {"prefix": "/"}, "direct_response": {"status": 404}}
	]}]
});
/* clang-format on */

/* Envoy refuses two clusters of one name, and users may bring their own. */
static bool
cluster_add_once(
    struct run *run, struct bootstrap *b, const char *name, struct host_port at)
{
	const struct json *clusters =
	    run_parse(run, arena_printf(&run->arena, "[%s]", b->clusters));

	if (clusters == NULL)
		return (run_explain(run, "failed to parse static clusters"));
	if (doc_find(clusters, "name", name) == NULL)
		b->clusters = text_join(run, b->clusters,
		    FILL(run, b->formats->cluster, name,
			text_of_socket(run, at)));
	return (true);
}

/* Returns the address at which Envoy reaches its own admin port. */
static struct host_port
admin_address(const struct bootstrap *b)
{
	struct host_port at = b->admin;

	if (!is_v3(b) || strcmp(at.host, "0.0.0.0") == 0)
		at.host = LOOPBACK;
	else if (strcmp(at.host, "::") == 0)
		at.host = "::1";
	return (at);
}

static bool
listener_add(struct run *run, struct bootstrap *b, const struct offer *offer,
    struct host_port at)
{
	struct host_port backend = { LOOPBACK, offer->backend_port };
	const char *cluster =
	    backend.port != 0 ? "prometheus_backend" : ADMIN_CLUSTER;
	const char *routes = FILL(run, routes_format, offer->match,
	    text_escape(run, offer->outside), cluster, offer->inside);
	const char *listener = FILL(run, b->formats->listener, offer->name,
	    text_of_socket(run, at), routes,
	    offer->tls != NULL ? offer->tls : "");

	b->listeners = text_join(run, b->listeners, listener);
	return (cluster_add_once(
	    run, b, cluster, backend.port != 0 ? backend : admin_address(b)));
}

static bool
listener_add_if_set(struct run *run, struct bootstrap *b,
    const struct offer *offer, const char *address)
{
	struct host_port at;
	const char *port;

	if (*address == '\0')
		return (true);
	if (!host_split(run, address, &at.host, &port) ||
	    !host_port_parse(run, port, &at.port))
		return (
		    run_explain(run, "invalid %s bind address", offer->name));
	return (listener_add(run, b, offer, at));
}

bool
listeners_make(struct run *run, struct bootstrap *b)
{
	const struct settings *s = &b->settings;
	const struct prometheus *p = &b->prometheus;
	const struct offer prometheus = { "envoy_prometheus_metrics", "path",
		p->path, "/stats/prometheus", tls_of_prometheus(run, p),
		p->backend_port };
	bool needs_probe = b->probe.port != 0 &&
			   (b->probe.port != b->ready.port ||
			       strcmp(b->probe.host, b->ready.host) != 0);

	b->clusters = s->clusters;
	b->listeners = s->listeners;
	return (
	    listener_add_if_set(run, b, &prometheus, s->prometheus_address) &&
	    listener_add_if_set(run, b, &stats, s->stats_address) &&
	    (*b->ready.host == '\0' ||
		listener_add(run, b, &ready, b->ready)) &&
	    (!needs_probe || listener_add(run, b, &probe, b->probe)));
}
