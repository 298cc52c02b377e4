/*
 * The rules for nodes, services and checks; see rule.h.
 *
 * A write needs the right to what it replaces as well as to what it names.
 * Consul leaves some of that out, so that a token for one service can overwrite
 * any check there, and a token for one node can delete any other.
 */
#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/safeguard.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/sharing/placement.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/core/sharing/shared_marks.h"
#include "catalogd/core/sharing/shared_names.h"
#include "common/ipc/mark.h"
#include "common/model/deploy_types.h"
#include "common/model/errors.h"
#include "common/model/maintenance_id.h"
#include "common/model/readers_types.h"
#include "rule.h"

/* A rule grants one spelling, and the catalog ignores case. So the stored name
 * counts too. */
static bool
needs_node(struct catalogd *c, struct call *call, struct slice name,
    enum access access)
{
	const struct row *row = node_find(c->state, &call->arena, name);

	return (judge_needs(call, RESOURCE_NODE, name, access) &&
		(row == NULL || judge_needs_stored(call, RESOURCE_NODE,
				    NODE_OF(row)->node, access)));
}

static bool
needs_service(struct call *call, struct slice name)
{
	return (judge_needs(call, RESOURCE_SERVICE, name, ACCESS_WRITE));
}

static bool
needs_stored_service(struct call *call, struct slice name)
{
	return (judge_needs_stored(call, RESOURCE_SERVICE, name, ACCESS_WRITE));
}

/* Taking the id of another node deletes that node. An agent that comes back
 * under a new name needs no right to the old one: the leader renames it. */
static bool
may_set_node(
    struct catalogd *c, struct call *call, struct slice name, struct slice id)
{
	const struct row *holder = node_find_id(c->state, id);

	return (needs_node(c, call, name, ACCESS_WRITE) &&
		(holder == NULL || judge_needs_stored(call, RESOURCE_NODE,
				       NODE_OF(holder)->node, ACCESS_WRITE)));
}

static struct slice
id_of_service(const struct node_service *service)
{
	return (service->id.size > 0 ? service->id : service->service);
}

static bool
may_set_service(struct catalogd *c, struct call *call, struct slice node,
    const struct node_service *service)
{
	const struct row *old =
	    service_find(c->state, &call->arena, node, id_of_service(service));

	return (
	    needs_service(call, service->service) &&
	    (old == NULL ||
		needs_stored_service(call, SERVICE_OF(old)->name)) &&
	    (!slice_is(service->kind, "connect-proxy") ||
		needs_service(call, service->proxy.destination_service_name)));
}

/* A check may be removed by the owner of its service, or of its node. */
static bool
may_remove_check(
    struct catalogd *c, struct call *call, const struct check_row *check)
{
	return ((check->service_id.size > 0 &&
		    needs_stored_service(call, check->service_name)) ||
		needs_node(c, call, check->node, ACCESS_WRITE));
}

static struct slice
id_of_check(const struct health_check *check)
{
	return (check->check_id.size > 0 ? check->check_id : check->name);
}

static bool
may_replace_check(struct catalogd *c, struct call *call, struct slice node,
    const struct health_check *check)
{
	const struct row *old =
	    check_find(c->state, &call->arena, node, id_of_check(check));

	return (old == NULL || may_remove_check(c, call, CHECK_OF(old)));
}

/* Judge the ID of a check whose service the caller may write. An ID of
 * maintenance mode belongs to the service or node that it names, whoever has
 * registered it before. */
static bool
may_use_check_id(struct catalogd *c, struct call *call, struct slice node,
    const struct health_check *check)
{
	const struct row *named;
	struct slice id;

	if (!maintenance_id_parse(id_of_check(check), &id))
		return (may_replace_check(c, call, node, check));
	if (id.size > 0 && slice_equal_fold(id, check->service_id))
		return (true);
	named =
	    id.size > 0 ? service_find(c->state, &call->arena, node, id) : NULL;
	return ((named != NULL &&
		    needs_stored_service(call, SERVICE_OF(named)->name)) ||
		needs_node(c, call, node, ACCESS_WRITE));
}

/* --- Register, deregister. --- */

static bool
may_register_check(struct catalogd *c, struct call *call,
    const struct register_request *q, const struct health_check *check)
{
	const struct row *service;

	if (check->node.size > 0 && !slice_equal(check->node, q->node)) {
		judge_words(call,
		    "Node '%.*s' for check '%.*s' doesn't match register "
		    "request node '%.*s'",
		    SLICE_ARGS(check->node), SLICE_ARGS(check->check_id),
		    SLICE_ARGS(q->node));
		return (false);
	}
	if (check->service_id.size == 0)
		return (needs_node(c, call, q->node, ACCESS_WRITE));
	if (q->service != NULL &&
	    slice_equal(check->service_id, id_of_service(q->service)))
		return (may_use_check_id(c, call, q->node, check));
	service =
	    service_find(c->state, &call->arena, q->node, check->service_id);
	if (service == NULL) {
		judge_words(call, "%s'%.*s' for check '%.*s'",
		    error_text(ERROR_NO_SERVICE), SLICE_ARGS(check->service_id),
		    SLICE_ARGS(check->check_id));
		return (false);
	}
	return (needs_stored_service(call, SERVICE_OF(service)->name) &&
		may_use_check_id(c, call, q->node, check));
}

/* An agent reports the status of a check whose own token is refused. The right
 * to the node suffices, since it also allows removing the check or its service.
 * But no check is added or moved in this way, whatever the token may do. */
static bool
may_report_status(struct catalogd *c, struct call *call, struct slice node,
    const struct health_check *check)
{
	const struct row *old =
	    check_find(c->state, &call->arena, node, check->check_id);

	return (needs_node(c, call, node, ACCESS_WRITE) && old != NULL &&
		slice_equal(check->node, node) &&
		slice_equal(check->check_id, CHECK_OF(old)->id) &&
		slice_equal(check->service_id, CHECK_OF(old)->service_id));
}

bool
rule_register(struct catalogd *c, struct call *call,
    const struct register_request *request)
{
	struct register_request q = *request;
	const struct row *node = node_find(c->state, &call->arena, q.node);

	q.datacenter = slice_of_text(c->daemon->config->datacenter);
	if ((node == NULL || fsm_changes_node(&q, NODE_OF(node))) &&
	    !may_set_node(c, call, q.node, q.id))
		return (false);
	if (q.service != NULL && !may_set_service(c, call, q.node, q.service))
		return (false);
	for (size_t i = 0; i < q.checks.count; i++)
		if (!may_register_check(c, call, &q, &q.checks.items[i]))
			return (false);
	if (q.check != NULL && mark_get(call->body, MARK_AS_AGENT).size > 0)
		return (may_report_status(c, call, q.node, q.check));
	return (q.check == NULL || may_register_check(c, call, &q, q.check));
}

bool
rule_deregister(
    struct catalogd *c, struct call *call, const struct deregister_request *q)
{
	const struct row *row;

	if (traffic_mark_ignores(c->state, &call->arena, q) ||
	    needs_node(c, call, q->node, ACCESS_WRITE))
		return (true);
	if (q->service_id.size > 0) {
		row = shared_names_find(c->state, &call->arena, TABLE_SERVICES,
		    q->node, q->service_id);
		if (row != NULL)
			return (
			    needs_stored_service(call, SERVICE_OF(row)->name));
		judge_words(call, "%s'%.*s'", error_text(ERROR_NO_SERVICE),
		    SLICE_ARGS(q->service_id));
	} else if (q->check_id.size > 0) {
		row = shared_names_find(
		    c->state, &call->arena, TABLE_CHECKS, q->node, q->check_id);
		if (row != NULL)
			return (may_remove_check(c, call, CHECK_OF(row)));
		judge_words(call, "%s'%.*s'", error_text(ERROR_NO_CHECK),
		    SLICE_ARGS(q->check_id));
	}
	return (false);
}

/* The handler refuses a request that is about no service. */
bool
rule_traffic_mark(struct catalogd *c, struct call *call,
    const struct traffic_mark_request *request)
{
	const struct traffic_mark_request q =
	    shared_marks_request(c->state, &call->arena, request);
	struct slice name = traffic_mark_subject(c->state, &call->arena, &q);

	return (name.size == 0 || needs_stored_service(call, name));
}

/* A floor ignores case, so the stored spellings of the name count too. */
bool
rule_floor_write(
    struct catalogd *c, struct call *call, const struct safeguard_request *q)
{
	struct slice name = q->safeguard.name, prefix = KEY(&call->arena, name);
	const struct safeguard *old =
	    safeguard_find(c->state, &call->arena, SAFEGUARD_SERVICE, name);
	struct row *row;

	if (!judge_needs(call, RESOURCE_SERVICE, name, ACCESS_WRITE))
		return (false);
	STATE_EACH(c->state, ORDER_SERVICES_BY_NAME, prefix, row)
		if (!slice_equal(SERVICE_OF(row)->name, name) &&
		    !needs_stored_service(call, SERVICE_OF(row)->name))
			return (false);
	return (old == NULL || slice_equal(old->name, name) ||
		needs_stored_service(call, old->name));
}

/* --- Shared instances. A call needs what it needs at an agent. --- */

/* The row is that of an instance or of a check, or NULL. */
static bool
needs_shared(struct catalogd *c, struct call *call, const struct row *row)
{
	return (row == NULL ||
		needs_stored_service(call,
		    sharing_service_of(c->state, &call->arena, row)->name));
}

/* A replica that only becomes an earlier one has the name of the new one. */
static bool
may_place(struct catalogd *c, struct call *call, const struct placement *p)
{
	const struct row *row =
	    service_find(c->state, &call->arena, p->node, p->id);

	if (!needs_service(call, p->name)) {
		judge_words(call,
		    "Permission denied: Missing service:write on %.*s",
		    SLICE_ARGS(p->name));
		return (false);
	}
	return (needs_shared(c, call, row) &&
		needs_shared(c, call, p->updated) &&
		needs_shared(c, call, p->former));
}

/* `id` is the one by which the call names the instance. */
static bool
may_place_checks(struct catalogd *c, struct call *call,
    const struct placement *p, const struct shared_entry *e, struct slice id)
{
	for (size_t i = 0; i < e->checks.count; i++) {
		struct health_check check = e->checks.items[i].check;
		struct slice named;

		check.service_id = id;
		if (!needs_shared(c, call,
			placement_rival(
			    c->state, &call->arena, p, &e->checks.items[i])))
			return (false);
		if ((maintenance_id_parse(id_of_check(&check), &named) ||
			placement_takes_check_id(
			    c->state, &call->arena, p, &e->checks.items[i])) &&
		    !may_use_check_id(c, call, p->node, &check))
			return (false);
	}
	return (true);
}

/* If the subject does not exist yet, an entry that is under way could create
 * it. The handler therefore answers such a call without an entry. */
bool
rule_shared_write(
    struct catalogd *c, struct call *call, const struct shared_request *request)
{
	struct shared_entry e = request->entry;
	struct shared_entry carried;
	struct placement p;
	struct row *row;
	bool is_known = placement_decide(c->state, &call->arena, &e);

	if (e.service != NULL && slice_is_among(e.op, "register adopt")) {
		p = placement_of(c->state, &call->arena, &e);
		carried = placement_carried(c->state, &call->arena, &p, &e);
		return (may_place(c, call, &p) &&
			may_place_checks(c, call, &p, &e, e.service->id) &&
			may_place_checks(c, call, &p, &carried, e.service->id));
	}
	if (!is_known ||
	    (row = placement_subject(c->state, &call->arena, &e)) == NULL)
		return (true);
	if (row->table == TABLE_CHECKS)
		return (needs_shared(c, call, row));
	p = placement_of_instance(c->state, &call->arena, &e, row);
	return (may_place_checks(c, call, &p, &e, e.id) &&
		needs_shared(c, call, row));
}

bool
rule_shared_update(
    struct catalogd *c, struct call *call, const struct shared_update *q)
{
	return (needs_shared(c, call,
	    replicas_find(c->state, &call->arena, TABLE_CHECKS, q->check_id,
		&q->caller)));
}

/* An instance that is asked for by its ID is refused, not left out. */
bool
rule_shared_read(
    struct catalogd *c, struct call *call, const struct shared_query *q)
{
	const struct row *row = replicas_find(
	    c->state, &call->arena, TABLE_SERVICES, q->id, &q->caller);

	return (row == NULL || q->is_elsewhere ||
		judge_needs_stored(call, RESOURCE_SERVICE,
		    SERVICE_OF(row)->name, ACCESS_READ));
}

bool
rule_results_read(
    struct catalogd *, struct call *call, const struct check_results_request *q)
{
	return (judge_needs(call, RESOURCE_SERVICE, q->service, ACCESS_READ));
}

/* --- Transactions. Reads need nothing here, as their rows are filtered. --- */

/* ServiceName is only a claim: a check belongs where its ServiceID says. An
 * unknown service must come from an earlier operation, which is judged too. */
static bool
check_operation(
    struct catalogd *c, struct call *call, const struct txn_check_op *op)
{
	const struct health_check *check = &op->check;
	const struct row *service;

	if (check->service_name.size == 0)
		return (needs_node(c, call, check->node, ACCESS_WRITE));
	if (!needs_service(call, check->service_name))
		return (false);
	if (slice_starts_with(op->verb, SLICE("delete")))
		return (may_replace_check(c, call, check->node, check));
	if (!may_use_check_id(c, call, check->node, check))
		return (false);
	if (check->service_id.size == 0)
		return (needs_node(c, call, check->node, ACCESS_WRITE));
	service = service_find(
	    c->state, &call->arena, check->node, check->service_id);
	return (service == NULL ||
		needs_stored_service(call, SERVICE_OF(service)->name));
}

bool
rule_catalog_operation(
    struct catalogd *c, struct call *call, const struct txn_op *op)
{
	if (op->node != NULL && !slice_is(op->node->verb, "get") &&
	    !may_set_node(c, call, op->node->node.node, op->node->node.id))
		return (false);
	if (op->service != NULL && !slice_is(op->service->verb, "get") &&
	    !may_set_service(c, call, op->service->node, &op->service->service))
		return (false);
	return (op->check == NULL || slice_is(op->check->verb, "get") ||
		check_operation(c, call, op->check));
}

/* --- Coordinates. --- */

bool
rule_gateway_read(struct catalogd *c, struct call *call,
    const struct service_specific_request *q)
{
	return (
	    judge_needs(call, RESOURCE_SERVICE, q->service_name, ACCESS_READ) &&
	    rule_filtered(c, call, q));
}

bool
rule_coordinate_read(struct catalogd *c, struct call *call,
    const struct node_specific_request *q)
{
	return (needs_node(c, call, q->node, ACCESS_READ));
}

bool
rule_readers_report(
    struct catalogd *c, struct call *call, const struct readers_delivery *q)
{
	return (needs_node(c, call, q->node, ACCESS_WRITE));
}

bool
rule_coordinate_write(struct catalogd *c, struct call *call,
    const struct coordinate_update_request *q)
{
	return (needs_node(c, call, q->node, ACCESS_WRITE));
}
