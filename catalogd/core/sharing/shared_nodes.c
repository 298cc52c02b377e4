/*
 * The nodes of shared instances; see shared_nodes.h.
 *
 * Tests  tests/catalogd/machine_nodes_test.c
 */
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "shared_nodes.h"

/* Every instance of the common node has an address of its own. */
#define COMMON_ADDRESS SLICE("0.0.0.0")

/* Returns whether a node is as node_store() has made it. */
static bool
is_ours(const struct state *s, struct arena *arena, struct slice name)
{
	const struct row *node = node_find(s, arena, name);
	struct row_list checks = sharing_checks_of(s, arena, name, SLICE(""));

	return (node != nullptr && NODE_OF(node)->id.size == 0 &&
		checks.count == 1 &&
		slice_equal(CHECK_OF(checks.items[0])->id, SHARED_NODE_CHECK) &&
		slice_equal(CHECK_OF(checks.items[0])->status, PASSING));
}

bool
shared_nodes_is_empty(
    const struct state *s, struct arena *arena, struct slice name)
{
	return (state_first(s, ORDER_SERVICES, KEY(arena, name)) == nullptr &&
		is_ours(s, arena, name));
}

/* --- Creating. --- */

static enum err
other_refuse(struct state *s, struct slice name)
{
	return (
	    state_refuse(s, "the catalog has another node with the name %.*s",
		SLICE_ARGS(name)));
}

/* A node has exactly one check, like that of an agent, since programs take the
 * second check of an instance for its first own. */
static enum err
node_store(struct state *s, const struct node *node)
{
	const struct health_check check = { .node = node->node,
		.check_id = SHARED_NODE_CHECK,
		.name = SLICE("Cluster Health Status"),
		.status = PASSING,
		.output =
		    SLICE("The servers check the instances of this node") };

	if (node_set(s, node) != ERR_OK || check_set(s, &check) != ERR_OK)
		return (ERR_REFUSED);
	return (ERR_OK);
}

enum err
shared_nodes_begin(struct state *s, struct slice datacenter, bool has_nodes)
{
	const struct node node = { .node = SHARED_NODE,
		.address = COMMON_ADDRESS,
		.datacenter = datacenter };
	struct row *row;

	if (node_find(s, &s->arena, SHARED_NODE) != nullptr &&
	    !is_ours(s, &s->arena, SHARED_NODE))
		return (other_refuse(s, SHARED_NODE));
	if (has_nodes)
		STATE_EACH(s, ORDER_NODES, SHARED_NODE_PREFIX, row)
			if (!is_ours(s, &s->arena, NODE_OF(row)->node))
				return (other_refuse(s, NODE_OF(row)->node));
	return (node_store(s, &node));
}

enum err
shared_nodes_provide(struct state *s, struct slice name, struct slice address)
{
	const struct row *common = node_find(s, &s->arena, SHARED_NODE);
	struct node node = { .node = name, .address = address };

	if (!shared_node_is_of_machine(name))
		return (ERR_OK);
	if (node_find(s, &s->arena, name) != nullptr)
		return (is_ours(s, &s->arena, name) ? ERR_OK
						    : other_refuse(s, name));
	if (common != nullptr)
		node.datacenter = NODE_OF(common)->datacenter;
	return (node_store(s, &node));
}

/* --- Following entries. --- */

/* Returns the name of a node if a row is that node, or a check of the node
 * itself. Returns an empty text for other rows, and for NULL. */
static struct slice
node_of_own_row(const struct row *row)
{
	if (row != nullptr && row->table == TABLE_NODES)
		return (NODE_OF(row)->node);
	if (row != nullptr && row->table == TABLE_CHECKS &&
	    CHECK_OF(row)->service_id.size == 0)
		return (CHECK_OF(row)->node);
	return (SLICE(""));
}

/* A machine's node may be removed as a whole, with its instances. */
static enum err
node_guard(struct state *s, struct slice name)
{
	if (!sharing_has_node(s, &s->arena, name) ||
	    is_ours(s, &s->arena, name))
		return (ERR_OK);
	if (!shared_node_is_of_machine(name))
		return (state_refuse(s,
		    "the node %.*s is reserved for shared services, so it "
		    "cannot be removed or be given a node ID or node checks",
		    SLICE_ARGS(SHARED_NODE)));
	if (node_find(s, &s->arena, name) == nullptr)
		return (ERR_OK);
	return (state_refuse(s,
	    "node names that begin with \"%.*s\" are reserved for shared "
	    "services, so such a node cannot be registered or be given a node "
	    "ID or node checks",
	    SLICE_ARGS(SHARED_NODE_PREFIX)));
}

/* Returns whether a row that an entry has written is a machine's node or a
 * service there, and does not belong to the address in the node's name. */
static bool
is_misplaced(struct state *s, const struct row *row)
{
	struct slice node, address;

	if (row == nullptr ||
	    (row->table != TABLE_NODES && row->table != TABLE_SERVICES))
		return (false);
	node = row->table == TABLE_NODES ? NODE_OF(row)->node
					 : SERVICE_OF(row)->node;
	if (!shared_node_is_of_machine(node) ||
	    !sharing_has_nodes(s, &s->arena) || state_find_same(s, row) != row)
		return (false);
	if (row->table == TABLE_SERVICES &&
	    sharing_record_of(s, &s->arena, row) == nullptr)
		return (true);
	address = row->table == TABLE_NODES ? NODE_OF(row)->address
					    : SERVICE_OF(row)->address;
	return (!slice_equal_fold(node, shared_node_of(&s->arena, address)));
}

enum err
shared_nodes_follow(struct state *s)
{
	size_t count = s->change_count;

	for (size_t i = 0; i < count; i++) {
		struct change c = s->changes[i];
		struct slice name =
		    slice_or(node_of_own_row(c.new), node_of_own_row(c.old));

		if (node_guard(s, name) != ERR_OK)
			return (ERR_REFUSED);
		if (is_misplaced(s, c.new))
			return (state_refuse(s,
			    "a node whose name begins with \"%.*s\" is "
			    "reserved for the shared instances with its "
			    "address, and keeps that address",
			    SLICE_ARGS(SHARED_NODE_PREFIX)));
		if (c.new == nullptr && c.old->table == TABLE_SERVICES)
			name = SERVICE_OF(c.old)->node;
		if (shared_node_is_of_machine(name) &&
		    sharing_has_nodes(s, &s->arena) &&
		    shared_nodes_is_empty(s, &s->arena, name))
			node_delete(s, name);
	}
	return (ERR_OK);
}
