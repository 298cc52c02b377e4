/* Instances that are dialed directly; see direct.h. */
#include "catalogd/catalogd.h"
#include "catalogd/core/entries.h"
#include "catalogd/core/index.h"
#include "catalogd/core/ip_owners.h"
#include "catalogd/core/node.h"
#include "common/model/entry.h"
#include "common/model/virtual_ip.h"
#include "direct.h"

typedef void instance_fn(void *arg, const struct row *instance);

static bool
entry_has_it(const struct config_entry *e)
{
	return (e != NULL && e->transparency != NULL &&
		e->transparency->is_dialed_directly);
}

/* Returns whether the defaults set DialedDirectly for a service's sidecars. */
static bool
is_central(const struct state *s, struct arena *arena, struct slice service)
{
	return (entry_has_it(
		    entries_find(s, arena, ENTRY_SERVICE_DEFAULTS, service)) ||
		entry_has_it(entries_find(
		    s, arena, ENTRY_PROXY_DEFAULTS, ENTRY_GLOBAL)));
}

/* Returns whether any sidecar of a service may be dialed directly. */
static bool
is_used(const struct state *s, struct arena *arena, struct slice service)
{
	return (
	    state_find(s, ORDER_DIALED_DIRECTLY, KEY(arena, service)) != NULL ||
	    is_central(s, arena, service));
}

static struct slice
address_of(const struct state *s, struct arena *arena, const struct row *row)
{
	const struct row *node;

	if (SERVICE_OF(row)->address.size > 0)
		return (SERVICE_OF(row)->address);
	node = node_find(s, arena, SERVICE_OF(row)->node);
	return (node != NULL ? NODE_OF(node)->address : SLICE(""));
}

/* Visit the instances in the mesh that have the address of this node. */
static void
each_on_node(
    const struct state *s, const struct row *node, instance_fn *fn, void *arg)
{
	const struct row *row;

	STATE_EACH(s, ORDER_SERVICES, node->keys[0], row)
		if (derived_mesh_key(row).size > 0 &&
		    SERVICE_OF(row)->address.size == 0)
			fn(arg, row);
}

/* Visit the instances in the mesh that have this address, spelled so. */
static void
each_at(const struct state *s, struct arena *arena, struct slice address,
    instance_fn *fn, void *arg)
{
	uint8_t ip[16];
	struct row_list instances =
	    state_linked(s, arena, ORDER_SERVICES_AT, address, ORDER_SERVICES);
	struct row_list nodes = state_linked(s, arena, ORDER_NODES_AT,
	    derived_node_subject(address, ip), ORDER_NODES);

	for (size_t i = 0; i < instances.count; i++) {
		const struct row *row = instances.items[i];

		if (derived_mesh_key(row).size > 0 &&
		    slice_equal(SERVICE_OF(row)->address, address))
			fn(arg, row);
	}
	for (size_t i = 0; i < nodes.count; i++)
		if (slice_equal(NODE_OF(nodes.items[i])->address, address))
			each_on_node(s, nodes.items[i], fn, arg);
}

/* --- Reading. --- */

static bool
is_newer(const struct row *row, const struct row *other)
{
	const struct raft_index *a = &SERVICE_OF(row)->indexes;
	const struct raft_index *b = &SERVICE_OF(other)->indexes;

	if (a->modify_index != b->modify_index)
		return (a->modify_index > b->modify_index);
	if (a->create_index != b->create_index)
		return (a->create_index > b->create_index);
	return (slice_compare(row->keys[0], other->keys[0]) < 0);
}

static void
newest_keep(void *arg, const struct row *row)
{
	const struct row **newest = arg;

	if (is_newer(row, *newest))
		*newest = row;
}

/* Instances are found by the text of their address, so only the canonical
 * spelling counts. Two spellings would both win, and Envoy refuses a listener
 * that has an address twice. */
static bool
owns(const struct state *s, const struct row *row, struct slice address)
{
	struct arena arena = { 0 };
	const struct row *newest = NULL;

	if (address.size > 0 &&
	    slice_equal(address, virtual_ip_claimable(address, &arena)) &&
	    ip_owners_find(s, &arena, address).size == 0) {
		newest = row;
		each_at(s, &arena, address, newest_keep, &newest);
	}
	arena_deinit(&arena);
	return (newest == row);
}

void
direct_each(
    struct view *v, struct slice service, derived_text_fn *fn, void *arg)
{
	struct slice key;
	const struct row *row;
	bool is_for_all;

	if (!is_used(v->state, v->arena, service))
		return;
	key = KEY(v->arena, service);
	is_for_all = is_central(v->state, v->arena, service);
	view_watches_named(v, WATCH_VIRTUAL_IPS, key);
	view_raise(v, index_of_catalog(v->state, false));
	STATE_EACH(v->state, ORDER_SERVICES_IN_MESH, key, row) {
		struct slice address = address_of(v->state, v->arena, row);

		if (slice_is(SERVICE_OF(row)->kind, "connect-proxy") &&
		    (is_for_all || derived_is_dialed_directly(row)) &&
		    owns(v->state, row, address))
			fn(arg, address);
	}
}

/* --- Waking. --- */

static void
notify_service(void *arg, const struct row *instance)
{
	struct catalogd *c = arg;

	if (!is_used(c->state, &c->scratch, derived_mesh_name(instance)))
		return;
	watch_fire(c, thing_of(WATCH_VIRTUAL_IPS, derived_mesh_key(instance)),
	    SLICE(""));
	watch_fire(c, thing_of(WATCH_VIRTUAL_IPS, SLICE("")), SLICE(""));
}

/* A row that comes or goes also concerns the other instances at its address. */
static void
notify_row(struct catalogd *c, const struct row *row)
{
	struct slice address;

	if (row == NULL)
		return;
	if (row->table == TABLE_NODES) {
		address = NODE_OF(row)->address;
		each_on_node(c->state, row, notify_service, c);
	} else if (row->table == TABLE_SERVICES &&
		   derived_mesh_key(row).size > 0) {
		address = address_of(c->state, &c->scratch, row);
		notify_service(c, row);
	} else {
		return;
	}
	each_at(c->state, &c->scratch, address, notify_service, c);
}

void
direct_notify(struct catalogd *c)
{
	for (size_t i = 0; i < c->state->change_count; i++) {
		notify_row(c, c->state->changes[i].old);
		notify_row(c, c->state->changes[i].new);
	}
}
