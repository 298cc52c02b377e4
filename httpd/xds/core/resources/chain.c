/*
 * Reads discovery chains. A chain comes from a server, so chain_need() checks
 * every reference in it, and the other files follow them without checking.
 *
 * Tests  tests/system/mesh/xds_compare_test.py, tests/fuzz/xds_fuzz.c
 */
#include "parts.h"

const struct chain_node *
chain_node(const struct chain *c, struct slice id)
{
	const struct chain_node_entry *found = MAP_FIND(c->nodes, id);

	return (found != NULL ? &found->value : NULL);
}

const struct chain_target *
chain_target(const struct chain *c, struct slice id)
{
	const struct chain_target_entry *found = MAP_FIND(c->targets, id);

	return (found != NULL ? &found->value : NULL);
}

static bool
node_is_sound(const struct chain *c, const struct chain_node *node)
{
	const struct chain_node *next;

	EACH(it, node->routes)
		if (it->definition == NULL ||
		    chain_node(c, it->next_node) == NULL)
			return (false);
	EACH(it, node->splits)
		if ((next = chain_node(c, it->next_node)) == NULL ||
		    next->resolver == NULL)
			return (false);
	if (node->resolver == NULL)
		return (true);
	if (node->resolver->failover != NULL)
		EACH(id, node->resolver->failover->targets)
			if (chain_target(c, *id) == NULL)
				return (false);
	return (chain_target(c, node->resolver->target) != NULL);
}

const struct chain *
chain_need(struct build *b, struct chain_request *request)
{
	struct chain_response *reply;
	bool is_sound;

	request->evaluate_in =
	    slice_or(request->evaluate_in, b->input->datacenter);
	request->namespace = slice_or(request->namespace, SLICE("default"));
	if ((reply = build_need(b, FACT_CHAIN, request->name, request)) == NULL)
		return (NULL);
	MAP_SORT(reply->chain.nodes);
	MAP_SORT(reply->chain.targets);
	is_sound = chain_node(&reply->chain, reply->chain.start_node) != NULL;
	EACH(it, reply->chain.nodes)
		is_sound &= node_is_sound(&reply->chain, &it->value);
	EACH(it, reply->chain.targets)
		is_sound &= it->value.peer.size == 0;
	if (!is_v3(b) &&
	    type_find_newer(&chain_type, &reply->chain, WIRE_ENVOY).size > 0)
		build_warn(b, FORMAT(b,
				  "the config entries for the service %.*s "
				  "have settings that need xDS version 3, but "
				  "this Envoy uses version 2",
				  SLICE_ARGS(request->name)));
	if (is_sound)
		return (&reply->chain);
	build_refuse(
	    b, FORMAT(b,
		   "the discovery chain of the service %.*s is malformed, or "
		   "refers to a cluster peer, which is not supported; check "
		   "that service's config entries",
		   SLICE_ARGS(request->name)));
	return (NULL);
}

bool
chain_is_default(const struct chain *c)
{
	const struct chain_resolver *r = chain_node(c, c->start_node)->resolver;

	return (
	    r != NULL && r->is_default &&
	    slice_equal(chain_target(c, r->target)->service, c->service_name));
}

/* Upstreams that override different settings must not share a cluster. */
struct slice
chain_cluster(
    struct build *b, const struct chain *c, const struct chain_resolver *r)
{
	struct slice name = chain_target(c, r->target)->name;

	if (c->customization_hash.size == 0)
		return (build_name(b, name));
	return (FORMAT(b, "%.*s~%.*s", SLICE_ARGS(c->customization_hash),
	    SLICE_ARGS(name)));
}
