/* Finds a proxy in the catalog; see proxy_find.h. */
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/service.h"
#include "proxy_find.h"

const struct node *
proxy_find_node(
    const struct state *state, struct arena *arena, const struct proxy_query *q)
{
	struct row *row = q->node.size > 0 ? node_find(state, arena, q->node)
					   : node_find_id(state, q->node_id);

	return (row != NULL ? NODE_OF(row) : NULL);
}

struct node_service *
proxy_find(
    const struct state *state, struct arena *arena, const struct proxy_query *q)
{
	const struct node *node = proxy_find_node(state, arena, q);
	struct node_service *copy;
	struct row *row;

	if (node == NULL ||
	    (row = service_find(state, arena, node->node, q->id)) == NULL)
		return (NULL);
	copy = arena_alloc(arena, sizeof(*copy));
	service_to_node_service(SERVICE_OF(row), arena, copy);
	return (copy);
}
