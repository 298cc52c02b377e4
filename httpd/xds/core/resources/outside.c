/*
 * Destinations outside the catalog; see outside.h.
 *
 * Tests  tests/system/mesh/destinations_test.py,
 *        tests/envoy/destinations_test.py
 */
#include <ctype.h>
#include <stdlib.h>

#include "common/base/ip.h"
#include "common/model/mesh/virtual_ip.h"
#include "outside.h"

#define ONLY_GATEWAYS SLICE("Service.Kind == \"terminating-gateway\"")

/* --- Names. --- */

static bool
is_host_name(struct slice name)
{
	for (size_t i = 0; i < name.size; i++) {
		uint8_t c = name.data[i];

		if (!isalnum(c) && c != '-' && c != '_' && (c != '.' || i == 0))
			return (false);
	}
	return (name.size > 0);
}

static void
address_omit(struct build *b, struct slice service, struct slice address,
    const char *reason)
{
	build_warn(b, FORMAT(b,
			  "the address %.*s of the destination %.*s is "
			  "omitted, because %s",
			  SLICE_ARGS(address), SLICE_ARGS(service), reason));
}

/* The form is Consul's, so that its sidecars and gateways work with ours. */
static struct slice
name_format(struct build *b, struct slice service, struct slice label)
{
	char *dashed = arena_text(&b->arena, label);

	for (char *c = dashed; *c != '\0'; c++)
		if (*c == '.' || *c == ':')
			*c = '-';
	return (arena_lower(&b->arena,
	    FORMAT(b, "destination.%s.%.*s.default.%.*s.internal.%.*s", dashed,
		SLICE_ARGS(service), SLICE_ARGS(b->input->datacenter),
		SLICE_ARGS(b->trust_domain))));
}

struct slice
outside_cluster_name(
    struct build *b, struct slice service, struct slice address)
{
	struct slice name = name_format(b, service, address);
	const char *reason = NULL;

	if (!ip_is_valid(address) && !is_host_name(address))
		reason = "it is neither an IP address nor a host name";
	else if (name.size > SNI_BYTES_MAX || !text_is_line(name) ||
		 slice_find(name, '*', 0) != SIZE_MAX)
		reason = "it does not form a valid TLS server name (SNI); use "
			 "a shorter address without a wildcard";
	else if (!build_claim(b, FORMAT(b, "outside %.*s", SLICE_ARGS(name))))
		reason =
		    "it differs from an earlier address only in dots, dashes "
		    "or letter case, so both addresses would have the same SNI";
	if (reason == NULL)
		return (name);
	address_omit(b, service, address, reason);
	return (SLICE(""));
}

/* Returns the name of the routes that tell the hosts of a port apart. */
static struct slice
routes_name(struct build *b, const struct outside_port *port)
{
	return (name_format(
	    b, SLICE("~http"), FORMAT(b, "%lld", (long long)port->number)));
}

/* --- Choosing the hosts. --- */

static struct outside_host
host_of(
    struct build *b, const struct inferred_destination *d, struct slice address)
{
	struct outside_host host = { d,
		.cluster = outside_cluster_name(b, d->name, address) };
	struct ip ip = ip_parse(address);

	if (ip.size > 0) {
		host.address = ip_text(ip_unmap(ip), &b->arena);
		host.match = MATCH_IP;
	} else {
		host.address = arena_lower(&b->arena, address);
		host.match =
		    protocol_is_http(d->protocol) ? MATCH_HOST : MATCH_TLS_NAME;
	}
	return (host);
}

/* Envoy would reject a listener or routes that have one match twice. */
static bool
host_claim(struct build *b, const struct outside_host *host, int reserved_bits)
{
	const char *reason = NULL;

	if (host->cluster.size == 0)
		return (false);
	if (host->match == MATCH_IP &&
	    virtual_ip_is_reserved(host->address, reserved_bits))
		reason = "it is in the range that is reserved for virtual IP "
			 "addresses";
	else if (!build_claim(b,
		     FORMAT(b, "outside %d %lld %.*s", host->match,
			 (long long)host->of->port, SLICE_ARGS(host->address))))
		reason =
		    "an older destination already uses that address and port";
	if (reason != NULL)
		address_omit(b, host->of->name, host->address, reason);
	return (reason == NULL);
}

/* Returns false, after a warning, if the destination's port finds no room. */
static bool
port_claim(struct build *b, const struct inferred_destination *d,
    struct outside_ports *all, size_t ports_max)
{
	EACH(it, *all)
		if (it->number == d->port)
			return (true);
	if (all->count < ports_max && d->port > 0 && d->port <= UINT16_MAX) {
		all->items[all->count++].number = d->port;
		return (true);
	}
	build_warn(
	    b, FORMAT(b,
		   "the destination %.*s is omitted, because the outbound "
		   "listener cannot add port %lld; check that the port is "
		   "valid, and use fewer different ports for destinations",
		   SLICE_ARGS(d->name), (long long)d->port));
	return (false);
}

static int
host_compare(const void *left, const void *right)
{
	const struct outside_host *a = left, *b = right;

	if (a->of->port != b->of->port)
		return (a->of->port < b->of->port ? -1 : 1);
	return (slice_compare(a->cluster, b->cluster));
}

/* Replace the ports by those of these hosts. */
static void
hosts_group(struct outside_host *hosts, size_t count, struct outside_ports *all)
{
	all->count = 0;
	if (count > 1)
		qsort(hosts, count, sizeof(*hosts), host_compare);
	for (size_t i = 0; i < count; i++) {
		if (i == 0 || hosts[i].of->port != hosts[i - 1].of->port)
			all->items[all->count++] =
			    (struct outside_port){ hosts[i].of->port,
				    { &hosts[i] } };
		all->items[all->count - 1].hosts.count++;
	}
}

struct outside_ports
outside_choose(
    struct build *b, const struct inferred_upstreams *reply, size_t ports_max)
{
	int reserved_bits = virtual_ip_block_of_reply(reply->reserved_bits);
	struct outside_ports all = { arena_array(
	    &b->arena, reply->destinations.count, sizeof(*all.items)) };
	struct outside_host *hosts;
	size_t room = 0, count = 0;

	EACH(d, reply->destinations)
		room += d->addresses.count;
	hosts = arena_array(&b->arena, room, sizeof(*hosts));
	EACH(d, reply->destinations) {
		if (!build_may_grow(b) || !port_claim(b, d, &all, ports_max))
			continue;
		EACH(it, d->addresses) {
			hosts[count] = host_of(b, d, *it);
			count += host_claim(b, &hosts[count], reserved_bits);
		}
	}
	hosts_group(hosts, count, &all);
	return (all);
}

bool
outside_has_match(const struct outside_port *port, enum outside_match match)
{
	EACH(it, port->hosts)
		if (it->match == match)
			return (true);
	return (false);
}

/* --- Clusters and routes. --- */

/* The endpoints are the gateways, which show the destination's certificate. */
static void
cluster_emit(struct build *b, const struct outside_host *host)
{
	struct chain_target target = {
		.id = host->of->name,
		.service = host->of->name,
		.datacenter = b->input->datacenter,
		.subset.filter = ONLY_GATEWAYS,
		.sni = host->cluster,
	};
	struct peers peers = target_emit(b, host->cluster, &target);
	struct tree *t =
	    cluster_new(b, host->cluster, MILLISECONDS(CONNECT_TIMEOUT_MS));

	cluster_put_discovery(b, t);
	tree_at(t, "outlier_detection");
	/* 0 %: unhealthy gateways never get traffic. */
	tree_at(t, "common_lb_config.healthy_panic_threshold");
	if (protocol_is_http2(host->of->protocol))
		cluster_put_http2(b, t);
	tls_put_client(b, t, host->cluster, peers_uris(&peers));
	buf_deinit(&peers.identities);
	build_emit(b, XDS_CLUSTERS, t);
}

/* Returns false if the host has failed. An IP address has a filter chain of its
 * own, whose routes ignore the Host header. */
static bool
host_emit(struct build *b, const struct outside_host *host)
{
	struct slice subject =
	    FORMAT(b, "the destination %.*s", SLICE_ARGS(host->of->name));
	struct part part = part_begin(b);

	cluster_emit(b, host);
	if (host->match == MATCH_IP && protocol_is_http(host->of->protocol)) {
		struct tree *t = route_table_new(b, host->cluster);

		single_route_put(t, &(struct forward){ .name = host->cluster,
					.cluster = host->cluster });
		build_emit(b, XDS_ROUTES, t);
	}
	return (part_end(b, &part, subject));
}

/* Copy the host from the last build, or else emit it. */
static bool
host_reuse(
    struct build *b, const struct reuse *reuse, const struct outside_host *host)
{
	const struct reuse_mark mark = reuse_mark(b);
	struct slice key = reuse_key(
	    b, FORMAT(b, "%.*s %d %.*s %.*s", SLICE_ARGS(host->cluster),
		   host->match, SLICE_ARGS(host->of->protocol),
		   SLICE_ARGS(host->of->name)));
	struct reused found = reuse_find(reuse, key);

	if (found.record.size > 0)
		reuse_emit(b, reuse, found);
	else if (!host_emit(b, host))
		return (false);
	reuse_remember(b, &mark, key, SLICE(""));
	return (true);
}

/* Returns the one route of a new virtual host, which has no action yet. */
static struct tree *
virtual_host_add(struct build *b, struct tree *routes, struct slice name,
    struct slice domain, int64_t port)
{
	struct tree *t = tree_at(routes, "virtual_hosts[]");

	tree_text(t, "name", name);
	tree_text(t, "domains[]", domain);
	if (port != 0)
		tree_text(t, "domains[]",
		    FORMAT(
			b, "%.*s:%lld", SLICE_ARGS(domain), (long long)port));
	t = tree_at(t, "routes[]");
	tree_word(t, "match.prefix", "/");
	return (t);
}

/* Consul knows a Host only without its port, and answers all others with 404.
 */
static void
routes_emit(
    struct build *b, const struct outside_port *port, struct slice others)
{
	struct tree *t = route_table_new(b, routes_name(b, port)), *route;

	EACH(it, port->hosts) {
		if (it->match != MATCH_HOST || !build_may_grow(b))
			continue;
		route = virtual_host_add(
		    b, t, it->cluster, it->address, port->number);
		if (it->is_served)
			tree_text(route, "route.cluster", it->cluster);
		else
			tree_number(route, "direct_response.status", 503);
	}
	if (others.size > 0) {
		route = virtual_host_add(b, t, others, SLICE("*"), 0);
		tree_text(route, "route.cluster", others);
		tree_duration(route, "route.timeout", SECONDS(0));
	}
	build_emit(b, XDS_ROUTES, t);
}

void
outside_emit(struct build *b, const struct reuse *reuse,
    struct outside_ports all, struct slice others)
{
	EACH(port, all) {
		EACH(it, port->hosts)
			it->is_served = reuse != NULL ? host_reuse(b, reuse, it)
						      : host_emit(b, it);
		if (outside_has_match(port, MATCH_HOST))
			routes_emit(b, port, others);
	}
}

/* --- The listener. --- */

static bool
has_names(const struct outside_port *port)
{
	return (outside_has_match(port, MATCH_TLS_NAME) ||
		outside_has_match(port, MATCH_HOST));
}

/* The inspector waits for the caller's first bytes. Consul has it on all ports,
 * which breaks each protocol in which the server speaks first. */
void
outside_put_inspector(
    struct build *b, struct tree *listener, struct outside_ports all)
{
	struct tree *filter, *on, *range;
	size_t count = 0;

	EACH(it, all)
		count += has_names(it);
	if (count == 0)
		return;
	filter = tree_at(listener, "listener_filters[]");
	extension_put(b, filter, EXTENSION_TLS_INSPECTOR);
	tree_bool(listener, "continue_on_listener_filters_timeout", true);
	on = tree_at(filter, "filter_disabled.not_match");
	EACH(it, all) {
		if (!has_names(it))
			continue;
		/* A set of rules must have at least two. */
		range = count > 1 ? tree_at(on, "or_match.rules[]") : on;
		range = tree_at(range, "destination_port_range");
		tree_number(range, "start", it->number);
		tree_number(range, "end", it->number + 1);
	}
}

void
outside_put_forward(
    struct build *b, struct tree *chain, const struct outside_host *host)
{
	struct forward f = { host->of->protocol, { STAT_UPSTREAM },
		host->cluster };

	if (!protocol_is_http(f.protocol))
		f.cluster = host->cluster;
	if (host->is_served)
		forward_put(b, chain, &f);
}

static struct tree *
chain_add(struct tree *listener, const struct outside_port *port)
{
	struct tree *chain = tree_at(listener, "filter_chains[]");

	tree_number(chain, "filter_chain_match.destination_port", port->number);
	return (chain);
}

/* All hosts for HTTP share a chain, with the settings of the protocol that has
 * the most. That chain leaves TLS on the same port alone. */
void
outside_put_names(
    struct build *b, struct tree *listener, const struct outside_port *port)
{
	struct forward http = { .stats = { STAT_UPSTREAM } };
	struct tree *chain;

	EACH(it, port->hosts) {
		if (it->match == MATCH_HOST &&
		    (!protocol_is_http2(http.protocol) ||
			slice_is(it->of->protocol, "grpc")))
			http.protocol = it->of->protocol;
		if (it->match != MATCH_TLS_NAME || !build_may_grow(b))
			continue;
		chain = chain_add(listener, port);
		tree_text(
		    chain, "filter_chain_match.server_names[]", it->address);
		outside_put_forward(b, chain, it);
	}
	if (http.protocol.size == 0)
		return;
	chain = chain_add(listener, port);
	tree_word(chain, "filter_chain_match.transport_protocol", "raw_buffer");
	http.name = routes_name(b, port);
	forward_put(b, chain, &http);
}
