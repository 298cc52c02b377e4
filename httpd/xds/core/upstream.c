/*
 * Resources for the traffic that a sidecar or an ingress gateway sends out.
 *
 * Tests  tests/cluster/xds_compare_test.py, tests/fuzz/xds_fuzz.c
 */
#include <stdlib.h>

#include "common/match/filter.h"
#include "common/model/spiffe.h"
#include "parts.h"

/* In percent. It is so high that one healthy instance prevents a failover. */
#define OVERPROVISIONING 100000
#define PRIORITY_MAX	 128 /* Envoy's */

/* --- Identities. Consul 1.8.7 lets Envoy accept any (CVE-2021-32574). --- */

static void
identity_add(struct build *b, struct buf *identities, struct slice datacenter,
    struct slice service)
{
	const struct spiffe_id id = { .kind = SPIFFE_SERVICE,
		.host = b->trust_domain,
		.datacenter = datacenter,
		.name = service };
	struct slice uri = spiffe_uri(&id, &b->arena);

	buf_put(identities, &uri, sizeof(uri));
}

/* Append the URIs of a service, as slices. The catalog ignores case and Envoy
 * does not, so the spellings of the instances count too. */
static void
identities_add(struct build *b, struct buf *identities, struct slice datacenter,
    struct slice service, struct instances instances)
{
	identity_add(b, identities, datacenter, service);
	EACH(it, instances) {
		const struct node_service *s = it->service;
		struct slice name;

		if (s == NULL)
			continue;
		name = slice_or(s->proxy.destination_service_name, s->service);
		if (slice_equal_fold(name, service) &&
		    !slice_equal(name, service))
			identity_add(b, identities, datacenter, name);
	}
}

/* --- Clusters. --- */

/* Returns the user's own cluster or listener, or NULL. */
static struct tree *
custom_of(
    struct build *b, const struct destination *d, enum xds_resource resource)
{
	const char *key = resource == XDS_CLUSTERS ? "envoy_cluster_json"
						   : "envoy_listener_json";

	if (d->chain == NULL || chain_is_default(d->chain))
		return (build_custom(b, resource, d->settings, key));
	if (setting(d->settings, key) != NULL)
		build_warn(b, FORMAT(b,
				  "%s is ignored: %.*s has a router, splitter "
				  "or resolver",
				  key, SLICE_ARGS(d->id)));
	return (NULL);
}

static struct tree *
cluster_make(struct build *b, const struct destination *d, struct slice usual,
    struct duration timeout)
{
	struct slice name =
	    d->chain != NULL ? aliases_apply(b, d->chain, usual) : usual;
	struct tree *t = cluster_new(b, name, timeout);
	struct slice protocol = d->protocol;

	cluster_put_discovery(b, t);
	cluster_put_limits(b, t, d->settings);
	if (d->chain != NULL) {
		protocol = slice_or(protocol, d->chain->protocol);
		tree_text(t, "alt_stat_name", usual);
		/* 0 %: unhealthy instances never get traffic. */
		tree_at(t, "common_lb_config.healthy_panic_threshold");
	}
	if (protocol_is_http2(protocol))
		cluster_put_http2(b, t);
	return (t);
}

/* Returns the cluster's name, which an alias or a user may have replaced. Frees
 * the identities. */
static struct slice
cluster_emit(struct build *b, const struct destination *d, struct slice name,
    struct slice sni, struct buf *identities, struct duration timeout,
    const struct balancer *balancer)
{
	struct tree *t = custom_of(b, d, XDS_CLUSTERS);
	struct slice_list uris = { (void *)identities->data,
		identities->size / sizeof(struct slice) };
	const struct tree *named;

	if (t == NULL) {
		t = cluster_make(b, d, name, timeout);
		balancer_put(b, t, balancer);
	}
	if ((named = tree_find(t, SLICE("name"))) != NULL)
		name = named->text;
	slices_sort_unique(uris.items, &uris.count);
	tls_put_client(b, t, sni, uris);
	buf_deinit(identities);
	build_emit(b, XDS_CLUSTERS, t);
	return (name);
}

/* --- Resolvers. --- */

/* A resolver's target, or one to which it fails over. */
struct choice {
	const struct chain_target *target;
	struct instances instances;
	struct instances gateways;
	bool has_gateways; /* traffic goes through mesh gateways */
	bool is_known;	   /* both lists have come */
};

struct choices {
	struct choice *items;
	size_t count;
};

/* Without its endpoints, Envoy would hold back all other clusters for a while.
 * So in version 3 a wrong filter empties its subset. */
static const struct indexed_check_service_nodes *
target_want(struct build *b, const struct chain_target *target,
    struct service_specific_request *request)
{
	static const struct indexed_check_service_nodes none;
	const struct indexed_check_service_nodes *reply = &none;
	const struct filter *filter;
	struct buf why = { 0 };

	if (!is_v3(b) || target->subset.filter.size == 0 ||
	    filter_read(target->subset.filter, &check_service_node_type,
		&b->arena, &filter, &why) == ERR_OK)
		reply = build_want(b, FACT_INSTANCES, target->id, request);
	else
		build_warn(b, FORMAT(b, "subset %.*s of %.*s is empty: %s",
				  SLICE_ARGS(target->service_subset),
				  SLICE_ARGS(target->service), buf_text(&why)));
	buf_deinit(&why);
	return (reply);
}

static struct choice
choice_read(struct build *b, const struct chain_target *target)
{
	struct service_specific_request request = { .connect = true,
		.datacenter = target->datacenter,
		.service_name = target->service,
		.options.filter = target->subset.filter };
	const struct indexed_check_service_nodes *reply =
	    target_want(b, target, &request);
	bool is_local = slice_is(target->mesh_gateway.mode, "local");
	struct choice c = { .target = target, .is_known = reply != NULL };

	if (reply != NULL)
		c.instances = INSTANCES(reply->nodes);
	c.instances.is_only_passing = target->subset.only_passing;
	/* A newer Consul gives a mode also to targets in our datacenter. */
	c.has_gateways =
	    !slice_equal(target->datacenter, b->input->datacenter) &&
	    (is_local || slice_is(target->mesh_gateway.mode, "remote"));
	if (c.has_gateways)
		c.is_known &= instances_of_gateways(b,
		    is_local ? b->input->datacenter : target->datacenter,
		    &c.gateways);
	return (c);
}

/* Returns whether the peer finds the service by the SNI. Version 2, as Consul
 * 1.8.7, knows that only of mesh gateways. */
static bool
needs_own_sni(const struct build *b, const struct choice *c)
{
	bool is_outside = c->target->is_external;

	EACH(it, c->instances)
		is_outside |= it->service != NULL && slice_is(it->service->kind,
							 "terminating-gateway");
	return (c->has_gateways || (is_v3(b) && is_outside));
}

/* Returns the choices that Envoy gets, the preferred one first. A gateway
 * routes by SNI, and a cluster has only one. So Envoy cannot fail over through
 * a gateway by itself, and gets just the first healthy choice. */
static struct choices
choices_read(
    struct build *b, const struct chain *c, const struct chain_resolver *r)
{
	size_t count =
	    1 + (r->failover != NULL ? r->failover->targets.count : 0);
	struct choices all = {
		arena_array(&b->arena, count, sizeof(*all.items)), count
	};
	bool has_gateways = false;

	all.items[0] = choice_read(b, chain_target(c, r->target));
	for (size_t i = 1; i < count; i++) {
		all.items[i] = choice_read(
		    b, chain_target(c, r->failover->targets.items[i - 1]));
		has_gateways |= needs_own_sni(b, &all.items[i]);
	}
	if (!has_gateways)
		return (all);
	EACH(it, all)
		if (instances_find_healthy(it->instances) != NULL)
			return ((struct choices){ it, 1 });
	return ((struct choices){ all.items, 1 });
}

static void
choices_emit(struct build *b, struct slice cluster, struct choices all)
{
	struct tree *t = tree_new(&b->trees), *group;
	int64_t priority = 0;

	tree_text(t, "cluster_name", cluster);
	EACH(it, all) {
		if (!it->is_known || !build_may_grow(b) ||
		    (is_v3(b) && priority > PRIORITY_MAX))
			continue;
		if (it->has_gateways)
			group =
			    endpoints_put(b, t, it->gateways, &it->instances);
		else
			group = endpoints_put(b, t, it->instances, NULL);
		tree_number(group, "priority", priority++);
	}
	if (priority > 1)
		tree_number(
		    t, "policy.overprovisioning_factor", OVERPROVISIONING);
	build_emit(b, XDS_ENDPOINTS, t);
}

void
destination_emit(struct build *b, const struct destination *d)
{
	EACH(node, d->chain->nodes) {
		const struct chain_resolver *r = node->value.resolver;
		struct buf identities = { 0 };
		struct choices all;
		struct slice name;

		if (r == NULL || !build_may_grow(b))
			continue;
		all = choices_read(b, d->chain, r);
		EACH(it, all)
			identities_add(b, &identities, it->target->datacenter,
			    it->target->service, it->instances);
		name = cluster_emit(b, d, chain_cluster(b, d->chain, r),
		    all.items[0].target->sni, &identities, r->connect_timeout,
		    node->value.balancer);
		if (all.items[0].is_known)
			choices_emit(b, name, all);
		else
			endpoints_emit_stand_in(b, name);
	}
}

/* --- Listeners. --- */

/* In version 2, as in Consul, a default chain has no routes, and its protocol
 * counts only if central configuration has copied it into the upstream's
 * settings. In version 3 a new router or splitter leaves the listener as it
 * is, so it also applies to open connections. */
static bool
has_routes(const struct build *b, const struct chain *c)
{
	return (c != NULL && (is_v3(b) || !chain_is_default(c)));
}

void
destination_put_forward(
    struct build *b, struct tree *chain, const struct destination *d)
{
	struct forward f = { d->protocol, "upstream_", d->id,
		d->query_cluster };
	const struct chain *c = d->chain;

	if (has_routes(b, c))
		f.protocol = slice_or(f.protocol, c->protocol);
	if (c != NULL && !(has_routes(b, c) && protocol_is_http(f.protocol))) {
		const struct chain_node *start = chain_node(c, c->start_node);

		f.balancer = start->balancer;
		if (start->resolver != NULL)
			f.cluster = aliases_apply(
			    b, c, chain_cluster(b, c, start->resolver));
		else
			(is_v3(b) ? build_warn : build_refuse)(
			    b, FORMAT(b,
				   "%.*s has a router or splitter, but its "
				   "protocol is %.*s",
				   SLICE_ARGS(d->id), SLICE_ARGS(f.protocol)));
		b->is_unfit |= start->resolver == NULL;
	}
	forward_put(b, chain, &f);
}

/* --- The upstreams of a sidecar. --- */

static int
instance_compare(const void *left, const void *right)
{
	const struct check_service_node *a = left, *b = right;
	int order;

	if (a->node == NULL || a->service == NULL || b->node == NULL ||
	    b->service == NULL)
		return (0);
	order = slice_compare(a->node->node, b->node->node);
	return (
	    order != 0 ? order : slice_compare(a->service->id, b->service->id));
}

/* The servers shuffle each result, which would look like a change. */
static void
query_emit(struct build *b, const struct upstream *u, struct destination *d)
{
	struct prepared_query_execute_request request = { .connect = true,
		.datacenter = slice_or(u->datacenter, b->input->datacenter),
		.query_id_or_name = u->destination_name };
	const struct prepared_query_execute_response *reply =
	    build_want(b, FACT_QUERY, u->destination_name, &request);
	struct buf identities = { 0 };
	struct slice name;

	if (is_v3(b) && reply != NULL && reply->nodes.count > 1)
		qsort(reply->nodes.items, reply->nodes.count,
		    sizeof(*reply->nodes.items), instance_compare);
	/* Only the reply tells the service. Until then an empty name, which no
	 * certificate has, keeps Envoy from accepting all. */
	if (reply == NULL)
		identity_add(b, &identities, request.datacenter, SLICE(""));
	else
		identities_add(b, &identities, reply->datacenter,
		    reply->service, INSTANCES(reply->nodes));
	d->query_cluster = FORMAT(b, "%.*s.default.%.*s.query.%.*s",
	    SLICE_ARGS(u->destination_name), SLICE_ARGS(request.datacenter),
	    SLICE_ARGS(b->trust_domain));
	d->query_cluster = build_name(b, d->query_cluster);
	name =
	    cluster_emit(b, d, d->query_cluster, d->query_cluster, &identities,
		setting_ms(b, setting(d->settings, "connect_timeout_ms"),
		    CONNECT_TIMEOUT_MS),
		NULL);
	if (reply != NULL)
		endpoints_emit(b, name, INSTANCES(reply->nodes));
	else
		endpoints_emit_stand_in(b, name);
}

const struct chain *
upstream_chain(
    struct build *b, const struct upstream *u, const struct json *settings)
{
	struct chain_request request = {
		.name = u->destination_name,
		.evaluate_in = u->datacenter,
		.namespace = u->destination_namespace,
		.overrides.protocol =
		    setting_word(b, setting(settings, "protocol")),
	};

	if (slice_is(u->destination_type, "prepared_query"))
		return (NULL);
	request.overrides.mesh_gateway.mode = slice_or(
	    u->mesh_gateway.mode, b->service->proxy->mesh_gateway.mode);
	request.overrides.connect_timeout =
	    setting_ms(b, setting(settings, "connect_timeout_ms"), 0);
	return (chain_need(b, &request));
}

static void
service_emit(struct build *b, const struct upstream *u, struct destination *d)
{
	struct tree *t;

	if ((d->chain = upstream_chain(b, u, d->settings)) == NULL)
		return;
	destination_emit(b, d);
	if (!has_routes(b, d->chain))
		return;
	t = route_table_new(b, d->id);
	tree_word(
	    route_table_put_host(b, t, d->id, d->chain), "domains[]", "*");
	build_emit(b, XDS_ROUTES, t);
}

static struct slice
id_of(struct build *b, const struct upstream *u, bool is_query)
{
	struct slice id = u->destination_name, space = u->destination_namespace;

	if (is_query)
		id = FORMAT(b, "prepared_query:%.*s", SLICE_ARGS(id));
	else if (space.size > 0 && !slice_is(space, "default"))
		id = FORMAT(b, "%.*s/%.*s", SLICE_ARGS(space), SLICE_ARGS(id));
	if (u->datacenter.size > 0)
		id = FORMAT(b, "%.*s?dc=%.*s", SLICE_ARGS(id),
		    SLICE_ARGS(u->datacenter));
	return (build_name(b, id));
}

/* Let our listener lead to the user's own cluster, whatever its name. */
static void
custom_cluster_follow(struct build *b, struct destination *d)
{
	const struct tree *t = custom_of(b, d, XDS_CLUSTERS);

	if (t == NULL)
		return;
	if (d->chain != NULL)
		d->protocol = slice_or(d->protocol, d->chain->protocol);
	d->chain = NULL;
	d->query_cluster = tree_find(t, SLICE("name"))->text;
}

static void
upstream_listener_emit(
    struct build *b, struct destination *d, struct service_address at)
{
	struct tree *t;

	if (is_v3(b))
		custom_cluster_follow(b, d);
	if ((t = custom_of(b, d, XDS_LISTENERS)) == NULL) {
		t = listener_new(b, d->id, at);
		listener_put_direction(b, t, false);
		listener_put_balance(
		    b, t, setting(d->settings, "balance_outbound_connections"));
		destination_put_forward(b, tree_at(t, "filter_chains[]"), d);
	}
	build_emit(b, XDS_LISTENERS, t);
}

void
upstream_emit(struct build *b, const struct upstream *u)
{
	bool is_query = slice_is(u->destination_type, "prepared_query");
	struct destination d = { .id = id_of(b, u, is_query) };
	const struct service_address at = { slice_or(u->local_bind_address,
						SLICE("127.0.0.1")),
		u->local_bind_port };
	struct slice subject = FORMAT(b, "the upstream %.*s", SLICE_ARGS(d.id));
	struct part part = part_begin(b);
	bool is_custom;

	d.settings = settings_read(b, &u->config);
	d.protocol = setting_word(b, setting(d.settings, "protocol"));
	is_custom = setting(d.settings, "envoy_listener_json") != NULL;
	if (is_query)
		query_emit(b, u, &d);
	else
		service_emit(b, u, &d);
	if (is_query || d.chain != NULL)
		upstream_listener_emit(b, &d, at);
	if (!part_end(b, &part, subject))
		part_keep_listener(b,
		    is_custom ? SLICE("") : build_listener_name(b, d.id, at));
}
