/*
 * Shared.List: the shared instances, which each server adds to its own in the
 * answers of /v1/agent/. Each has the ID by which the caller reaches it.
 * Definitions of checks are never part of it.
 */
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/core/sharing/sharing.h"
#include "catalogd/core/store/index.h"
#include "catalogd/read/view.h"
#include "common/model/maintenance_id.h"

/* The most rows in the reply to Elsewhere. */
constexpr size_t ELSEWHERE_MAX = 3;

struct rooms {
	size_t services, checks;
};

static struct slice
check_id_shown(struct view *v, const struct shared_query *q,
    const struct row *row, struct slice service_id)
{
	const struct check_row *check = CHECK_OF(row);
	struct slice named;

	if (!maintenance_id_parse(check->id, &named))
		return (replicas_shown_id(v->state, v->arena, row, &q->caller));
	if (slice_equal(named, check->service_id))
		return (replicas_maintenance_id(v->arena, service_id));
	return (check->id);
}

static void
instance_add(struct view *v, const struct shared_query *q,
    const struct service_row *service, struct slice id, struct rooms *rooms)
{
	struct slice prefix = KEY(v->arena, service->node, service->id);
	struct shared_list *r = v->reply;
	struct health_check *check;
	struct row *row;

	r->services.items = view_grow(v, r->services.items, r->services.count,
	    &rooms->services, sizeof(*r->services.items));
	service_to_node_service(
	    service, v->arena, &r->services.items[r->services.count]);
	r->services.items[r->services.count++].id = id;
	if (!q->has_checks)
		return;
	STATE_EACH(v->state, ORDER_CHECKS_BY_SERVICE, prefix, row) {
		r->checks.items = view_grow(v, r->checks.items, r->checks.count,
		    &rooms->checks, sizeof(*r->checks.items));
		check = &r->checks.items[r->checks.count++];
		check_to_health_check(CHECK_OF(row), v->arena, check);
		check->check_id = check_id_shown(v, q, row, id);
		check->service_id = id;
	}
}

static bool
is_listed(struct view *v, const struct shared_query *q, const struct row *row)
{
	const struct shared_record *record =
	    sharing_record_of(v->state, v->arena, row);

	return (record != NULL &&
		(q->local_to.size == 0 ||
		    (record->is_caller_local &&
			slice_equal_fold(record->server, q->local_to))));
}

/* List a few rows that were registered with an ID, for the answer to a caller
 * who does not reach them by it. */
static void
elsewhere_add(struct view *v, const struct shared_query *q)
{
	struct row_list list = replicas_list(v->state, v->arena,
	    q->is_of_check ? TABLE_CHECKS : TABLE_SERVICES, q->id);
	struct shared_list *r = v->reply;
	struct rooms rooms = {};

	r->checks.items =
	    arena_array(v->arena, ELSEWHERE_MAX, sizeof(*r->checks.items));
	for (size_t i = 0; i < list.count &&
			   r->services.count + r->checks.count < ELSEWHERE_MAX;
	    i++) {
		const struct row *row = list.items[i];
		const struct service_row *service =
		    sharing_service_of(v->state, v->arena, row);
		struct slice id =
		    replicas_shown_id(v->state, v->arena, row, &q->caller);

		if (!q->is_of_check) {
			instance_add(
			    v, &(struct shared_query){}, service, id, &rooms);
			continue;
		}
		check_to_health_check(
		    CHECK_OF(row), v->arena, &r->checks.items[r->checks.count]);
		r->checks.items[r->checks.count++].check_id = id;
	}
}

/* Only a read by ID blocks, and only until the service itself changes. */
void
view_shared(struct view *v, const struct shared_query *q)
{
	bool is_by_name = q->name.size > 0;
	enum order order = is_by_name ? ORDER_SERVICES_BY_NAME : ORDER_SERVICES;
	struct slice prefix =
	    is_by_name ? sharing_name_prefix(v->arena, q->name) : SHARED_NODE;
	struct rooms rooms = {};
	struct row *row;

	v->index = index_of(v->state, INDEX_SERVICES);
	if (q->is_elsewhere) {
		elsewhere_add(v, q);
		view_watches(v, GEN_SERVICES_TABLE, SLICE(""));
	} else if (q->id.size == 0) {
		STATE_EACH(v->state, order, prefix, row)
			if (is_listed(v, q, row))
				instance_add(v, q, SERVICE_OF(row),
				    replicas_shown_id(
					v->state, v->arena, row, &q->caller),
				    &rooms);
		view_watches(v, GEN_SERVICES_TABLE, SLICE(""));
	} else if ((row = replicas_find(v->state, v->arena, TABLE_SERVICES,
			q->id, &q->caller)) != NULL) {
		instance_add(v, q, SERVICE_OF(row), q->id, &rooms);
		v->index = SERVICE_OF(row)->indexes.modify_index;
		view_watches(
		    v, GEN_SERVICE, view_name(v, SERVICE_OF(row)->name));
	} else {
		view_watches(v, GEN_SERVICES_TABLE, SLICE(""));
	}
}
