/*
 * Decides which members a pool accepts, as Consul's merge delegates for LAN and
 * WAN do (docs/consul/gossip.md 13.3). A LAN pool also keeps out the servers of
 * other clusters, since its clients would send them requests.
 */
#include "core.h"
#include "meta.h"

#define CANNOT_MERGE \
	"servers that began as separate clusters cannot be merged. "
/* Clients list a server as alive for some seconds after it has died. */
#define IF_GONE                                                             \
	"if that member is gone for good, try again once the other agents " \
	"have seen it fail. Otherwise it belongs to another cluster, and "

struct judging {
	const struct gossip *g;
	struct arena *arena;
	struct slice *why;
};

static struct slice
tag(const struct push_node *node, const char *name)
{
	struct slice value;

	(void)gossip_meta_tag(node->meta, name, &value);
	return (value);
}

static bool
is_number(struct slice text)
{
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] < '0' || text.data[i] > '9')
			return (false);
	return (text.size > 0);
}

static bool
is_number_or_none(const struct push_node *node, const char *name)
{
	struct slice value;

	return (!gossip_meta_tag(node->meta, name, &value) || is_number(value));
}

static size_t
digits_at(struct slice text, size_t at)
{
	size_t count = 0;

	while (at + count < text.size && text.data[at + count] >= '0' &&
	       text.data[at + count] <= '9')
		count++;
	return (count);
}

/* Does the tag `build` contain a version like 1.8.7? */
static bool
has_version(struct slice build)
{
	for (size_t start = 0; start < build.size; start++) {
		size_t at = start;
		unsigned parts = 0;

		while (digits_at(build, at) > 0) {
			at += digits_at(build, at);
			parts++;
			if (parts == 3)
				return (true);
			if (at >= build.size || build.data[at] != '.')
				break;
			at++;
		}
	}
	return (false);
}

static bool
has_good_features(const struct push_node *node)
{
	struct meta_tags tags = meta_tags(node->meta);
	struct slice key, value;

	while (meta_next(&tags, &key, &value))
		if (slice_starts_with(key, SLICE("ft_")) && !is_number(value))
			return (false);
	return (true);
}

/* agent/metadata, IsConsulServer (docs/consul/gossip.md 13.1). */
static bool
is_server(const struct push_node *node)
{
	return (slice_is(tag(node, "role"), "consul") &&
		is_number(tag(node, "port")) && is_number(tag(node, "vsn")) &&
		has_version(tag(node, "build")) &&
		is_number_or_none(node, "expect") &&
		is_number_or_none(node, "raft_vsn") &&
		is_number_or_none(node, "wan_join_port") &&
		has_good_features(node));
}

struct slice
rule_own_id_refusal(
    const struct gossip *g, struct slice name, struct arena *arena)
{
	return (arena_printf(arena,
	    "Member '%.*s' has conflicting node ID '%.*s' with this agent's ID",
	    SLICE_ARGS(name), SLICE_ARGS(g->options.node_id)));
}

static bool
has_other_id(struct judging *j, const struct push_node *node)
{
	const struct gossip_options *o = &j->g->options;
	struct slice id = tag(node, "id");

	if (id.size == 0 || node->state == SWIM_LEFT ||
	    !slice_equal(id, o->node_id) || slice_equal(node->name, o->name))
		return (true);
	*j->why = rule_own_id_refusal(j->g, node->name, j->arena);
	return (false);
}

static bool
is_in_datacenter(struct judging *j, const struct push_node *node)
{
	struct slice dc = tag(node, "dc");

	if (!slice_is(tag(node, "role"), "node") && !is_server(node))
		return (true); /* not a Consul agent */
	if (slice_equal(dc, j->g->options.datacenter))
		return (true);
	*j->why = arena_printf(j->arena,
	    "Member '%.*s' part of wrong datacenter '%.*s'",
	    SLICE_ARGS(node->name), SLICE_ARGS(dc));
	return (false);
}

static bool
is_in_segment(struct judging *j, const struct push_node *node)
{
	struct slice ours = j->g->options.segment;
	struct slice theirs = tag(node, "segment");

	if (slice_equal(ours, theirs))
		return (true);
	*j->why = arena_printf(j->arena,
	    "Member '%.*s' part of wrong segment '%.*s' (expected '%.*s')",
	    SLICE_ARGS(node->name), SLICE_ARGS(theirs), SLICE_ARGS(ours));
	return (false);
}

static struct slice
log_id_of(const struct member *member)
{
	struct slice id;

	(void)gossip_meta_tag(buf_slice(&member->meta), "log_id", &id);
	return (id);
}

/* Returns our own log ID, or else that of a live server other than `node`. So
 * clients take new servers once all old ones have failed or been emptied,
 * unless they hold on to their home (home.h). */
static struct slice
pool_log_id(const struct gossip *g, const struct push_node *node)
{
	struct slice id = log_id_of(g->self);

	for (size_t i = 0; i < g->node_count && id.size == 0; i++)
		if (g->nodes[i]->state == SWIM_ALIVE &&
		    !slice_equal(member_name(g->nodes[i]), node->name))
			id = log_id_of(g->nodes[i]);
	if (id.size == 0 && (g->home.is_held || g->home.is_checking))
		return (gossip_home(g));
	return (id);
}

/* Does the node's log ID count? That of our own past life does not. */
static bool
has_log_id(const struct gossip *g, const struct push_node *node)
{
	return (node->state == SWIM_ALIVE && tag(node, "log_id").size > 0 &&
		!slice_equal(node->name, g->options.name));
}

bool
rule_is_foreign(const struct gossip *g, const struct push_node *node)
{
	struct slice ours;

	if (!has_log_id(g, node))
		return (false);
	ours = pool_log_id(g, node);
	return (ours.size > 0 && !slice_equal(ours, tag(node, "log_id")));
}

/* Only a server without other members is told how to give up its data. */
static struct slice
other_log_advice(const struct gossip *g, struct arena *arena)
{
	if (g->home.is_client)
		return (SLICE(
		    CANNOT_MERGE "This client stays in its current cluster. If "
				 "the servers were rebuilt, add one of the new "
				 "servers to its retry_join"));
	if (g->node_count > 1)
		return (SLICE(IF_GONE CANNOT_MERGE
		    "This server stays in its current cluster. Check the join "
		    "addresses of the agents that connect the two clusters"));
	return (arena_printf(
	    arena, IF_GONE "%.*s", SLICE_ARGS(g->options.other_log_advice)));
}

/* Refuse members if all their servers are foreign. An agent of Consul may list
 * both kinds; the foreign ones are then refused one by one. */
static bool
is_our_cluster(struct judging *j, const struct push_node *nodes, size_t count)
{
	const struct push_node *foreign = NULL;
	struct slice theirs, ours, advice;

	for (size_t i = 0; i < count; i++) {
		if (rule_is_foreign(j->g, &nodes[i]))
			foreign = &nodes[i];
		else if (has_log_id(j->g, &nodes[i]))
			return (true);
	}
	if (foreign == NULL)
		return (true);
	theirs = tag(foreign, "log_id");
	ours = pool_log_id(j->g, foreign);
	advice = other_log_advice(j->g, j->arena);
	*j->why = arena_printf(j->arena,
	    "Member '%.*s' has log ID '%.*s' (expected '%.*s'): %.*s",
	    SLICE_ARGS(foreign->name), SLICE_ARGS(theirs), SLICE_ARGS(ours),
	    SLICE_ARGS(advice));
	return (false);
}

/* Consul also refuses a whole pool in which two members have one ID, so that
 * one clone locks all new agents out. Here clone.c deals with those. */
static bool
lan_allows(struct judging *j, const struct push_node *nodes, size_t count)
{
	if (count == 1 && !has_other_id(j, nodes))
		return (false);
	for (size_t i = 0; i < count; i++)
		if (!is_in_datacenter(j, &nodes[i]) ||
		    !is_in_segment(j, &nodes[i]))
			return (false);
	return (is_our_cluster(j, nodes, count));
}

/* Clients and the tag wan_join_port exist only in LAN pools. Consul lets a LAN
 * pool of servers into the WAN pool (docs/consul/datacenters.md 14); a WAN pool
 * to which that has happened must remain joinable, so all nodes are checked. */
static bool
is_lan_pool(const struct push_node *nodes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (tag(&nodes[i], "wan_join_port").size == 0 &&
		    !slice_is(tag(&nodes[i], "role"), "node"))
			return (false);
	return (count > 0);
}

static bool
wan_allows(struct judging *j, const struct push_node *nodes, size_t count)
{
	if (is_lan_pool(nodes, count)) {
		*j->why = arena_printf(j->arena,
		    "Member '%.*s' is part of the LAN pool of datacenter "
		    "'%.*s': "
		    "join the WAN port of a server instead",
		    SLICE_ARGS(nodes[0].name),
		    SLICE_ARGS(tag(&nodes[0], "dc")));
		return (false);
	}
	for (size_t i = 0; i < count; i++) {
		if (is_server(&nodes[i]))
			continue;
		*j->why = arena_printf(j->arena,
		    "Member '%.*s' is not a server", SLICE_ARGS(nodes[i].name));
		return (false);
	}
	return (true);
}

bool
rule_allows(const struct gossip *g, const struct push_node *nodes, size_t count,
    struct arena *arena, struct slice *why)
{
	struct judging j = { .g = g, .arena = arena, .why = why };

	switch (g->options.rule) {
	case RULE_CONSUL_LAN:
		return (lan_allows(&j, nodes, count));
	case RULE_CONSUL_WAN:
		return (wan_allows(&j, nodes, count));
	case RULE_ANY:
		break;
	}
	return (true);
}
