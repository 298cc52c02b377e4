/*
 * Shared.List: the shared instances, which each server adds to its own in the
 * answers of /v1/agent/. Definitions of checks are never part of it.
 */
#include "catalogd/core/check.h"
#include "catalogd/core/index.h"
#include "catalogd/core/service.h"
#include "catalogd/core/sharing.h"
#include "catalogd/read/view.h"

struct rooms {
	size_t services, checks;
};

static void
instance_add(struct view *v, const struct shared_query *q,
    const struct service_row *service, struct rooms *rooms)
{
	struct slice prefix = KEY(v->arena, SHARED_NODE, service->id);
	struct shared_list *r = v->reply;
	struct row *row;

	if (sharing_find(v->state, v->arena, SHARED_OF_SERVICE, service->id) ==
	    NULL)
		return;
	r->services.items = view_grow(v, r->services.items, r->services.count,
	    &rooms->services, sizeof(*r->services.items));
	service_to_node_service(
	    service, v->arena, &r->services.items[r->services.count++]);
	if (!q->has_checks)
		return;
	STATE_EACH(v->state, ORDER_CHECKS_BY_SERVICE, prefix, row) {
		r->checks.items = view_grow(v, r->checks.items, r->checks.count,
		    &rooms->checks, sizeof(*r->checks.items));
		check_to_health_check(CHECK_OF(row), v->arena,
		    &r->checks.items[r->checks.count++]);
	}
}

/* Only a read by ID blocks, and only until the service itself changes. */
void
view_shared(struct view *v, const void *request)
{
	const struct shared_query *q = request;
	bool is_by_name = q->name.size > 0;
	enum order order = is_by_name ? ORDER_SERVICES_BY_NAME : ORDER_SERVICES;
	struct slice prefix = is_by_name ? KEY(v->arena, q->name, SHARED_NODE)
					 : KEY(v->arena, SHARED_NODE);
	struct rooms rooms = { 0 };
	struct row *row;

	v->index = index_of(v->state, INDEX_SERVICES);
	if (q->id.size == 0) {
		STATE_EACH(v->state, order, prefix, row)
			instance_add(v, q, SERVICE_OF(row), &rooms);
		view_watches(v, GEN_SERVICES_TABLE, SLICE(""));
	} else if ((row = sharing_service_find(v->state, v->arena, q->id)) !=
		   NULL) {
		instance_add(v, q, SERVICE_OF(row), &rooms);
		v->index = SERVICE_OF(row)->indexes.modify_index;
		view_watches(
		    v, GEN_SERVICE, view_name(v, SERVICE_OF(row)->name));
	} else {
		view_watches(v, GEN_SERVICES_TABLE, SLICE(""));
	}
}
