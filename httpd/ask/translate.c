/* Puts WAN addresses into replies; see translate.h. */
#include "common/model/tagged.h"
#include "translate.h"

#define WANTED (TAGGED_IPV4 | TAGGED_IPV6 | TAGGED_WAN)

static void
node_translate(struct node *n)
{
	if (n != NULL)
		n->address =
		    tagged_node(n->address, &n->tagged_addresses, WANTED);
}

static void
service_translate(struct node_service *s)
{
	struct service_address chosen = tagged_service(s, WANTED);

	s->address = chosen.address;
	s->port = chosen.port;
}

static void
instances_translate(struct check_service_node *items, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		node_translate(items[i].node);
		if (items[i].service != NULL)
			service_translate(items[i].service);
	}
}

static void
nodes_translate(struct indexed_nodes *reply)
{
	for (size_t i = 0; i < reply->nodes.count; i++)
		node_translate(&reply->nodes.items[i]);
}

static void
service_nodes_translate(struct indexed_service_nodes *reply)
{
	for (size_t i = 0; i < reply->service_nodes.count; i++) {
		struct service_node *n = &reply->service_nodes.items[i];
		struct node_service s = { .address = n->service_address,
			.port = n->service_port,
			.tagged_addresses = { n->service_tagged_addresses.items,
			    n->service_tagged_addresses.count } };

		service_translate(&s);
		n->service_address = s.address;
		n->service_port = s.port;
		n->address =
		    tagged_node(n->address, &n->tagged_addresses, WANTED);
	}
}

static void
service_map_translate(struct indexed_node_services *reply)
{
	struct node_services *all = reply->node_services;

	if (all == NULL)
		return;
	node_translate(all->node);
	for (size_t i = 0; i < all->services.count; i++)
		service_translate(&all->services.items[i].value);
}

static void
service_list_translate(struct indexed_node_service_list *reply)
{
	struct node_service_list *all = &reply->node_services;

	node_translate(all->node);
	for (size_t i = 0; i < all->services.count; i++)
		service_translate(&all->services.items[i]);
}

static void
health_translate(struct indexed_check_service_nodes *reply)
{
	instances_translate(reply->nodes.items, reply->nodes.count);
}

/* After a failover the reply is not from the datacenter that was asked. */
static void
query_translate(struct prepared_query_execute_response *reply, struct slice own)
{
	if (!slice_equal(reply->datacenter, own))
		instances_translate(reply->nodes.items, reply->nodes.count);
}

void
translate_reply(const struct view *view, struct slice own_datacenter,
    enum method method, void *reply)
{
	if (method == METHOD_PreparedQuery_Execute)
		query_translate(reply, own_datacenter);
	if (!(view->flags & VIEW_REMOTE))
		return;
	if (method == METHOD_Catalog_ListNodes)
		nodes_translate(reply);
	else if (method == METHOD_Catalog_ServiceNodes)
		service_nodes_translate(reply);
	else if (method == METHOD_Catalog_NodeServices)
		service_map_translate(reply);
	else if (method == METHOD_Catalog_NodeServiceList)
		service_list_translate(reply);
	else if (method == METHOD_Health_ServiceNodes)
		health_translate(reply);
}
