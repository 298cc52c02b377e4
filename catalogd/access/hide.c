/* Filters replies by the rights of the caller; see hide.h. */
#include <assert.h>

#include "catalogd/core/catalog/queries.h"
#include "common/acl/entry_rights.h"
#include "common/codec/type_load.h"
#include "common/ipc/scope.h"
#include "common/model/mesh/gateway_types.h"
#include "common/model/mesh/intention_types.h"
#include "common/model/safeguard_types.h"
#include "common/model/shared_types.h"
#include "common/model/traffic_mark_types.h"
#include "hide.h"

static bool
sees(const struct call *call, enum resource resource, struct slice name)
{
	return (judge_allows(call, resource, name, ACCESS_READ));
}

bool
hide_is_told(const struct call *call)
{
	const struct identity *caller = judge_caller(call);

	return (
	    caller != NULL && !slice_is(caller->accessor, ACL_ANONYMOUS_ID));
}

bool
hide_sees_both(const struct call *call, struct slice node, struct slice service)
{
	return (sees(call, RESOURCE_NODE, node) &&
		(service.size == 0 || sees(call, RESOURCE_SERVICE, service)));
}

static bool
passes(const struct call *call, enum entry_guard guard, struct slice name,
    enum access access)
{
	if (guard == GUARD_CLOSED || guard == GUARD_OPEN)
		return (guard == GUARD_OPEN);
	return (judge_allows(call, entry_guard_resource(guard),
	    entry_guard_name(guard, name), access));
}

bool
hide_sees_entry(const struct call *call, const struct config_entry *entry)
{
	return (passes(
	    call, entry_rights_of(entry->kind).read, entry->name, ACCESS_READ));
}

bool
hide_sees_private_key(const struct call *call, const struct config_entry *entry)
{
	return (passes(call, entry_rights_of(entry->kind).write, entry->name,
	    ACCESS_WRITE));
}

/* --- The catalog. --- */

static void
nodes(const struct call *call, struct indexed_nodes *r)
{
	HIDE(r->meta, r->nodes, sees(call, RESOURCE_NODE, it->node));
}

static void
services(const struct call *call, struct indexed_services *r)
{
	HIDE(r->meta, r->services, sees(call, RESOURCE_SERVICE, it->key));
}

static void
service_nodes(const struct call *call, struct indexed_service_nodes *r)
{
	HIDE(r->meta, r->service_nodes,
	    hide_sees_both(call, it->node, it->service_name));
}

/* Consul compares the rules with the id of a service here, by mistake. */
static void
node_services(const struct call *call, struct indexed_node_services *r)
{
	struct node_services *of = r->node_services;

	if (of == NULL || !sees(call, RESOURCE_NODE, of->node->node)) {
		r->meta.is_filtered = of != NULL;
		r->node_services = NULL;
	} else
		HIDE(r->meta, of->services,
		    sees(call, RESOURCE_SERVICE, it->value.service));
}

static void
node_service_list(const struct call *call, struct indexed_node_service_list *r)
{
	struct node_service_list *of = &r->node_services;

	if (of->node == NULL || !sees(call, RESOURCE_NODE, of->node->node)) {
		r->meta.is_filtered = of->node != NULL;
		*of = (struct node_service_list){};
	} else
		HIDE(r->meta, of->services,
		    sees(call, RESOURCE_SERVICE, it->service));
}

static void
checks(const struct call *call, struct indexed_health_checks *r)
{
	HIDE(r->meta, r->health_checks,
	    hide_sees_both(call, it->node, it->service_name));
}

static void
instances(const struct call *call, struct indexed_check_service_nodes *r)
{
	HIDE(r->meta, r->nodes,
	    hide_sees_both(call, it->node->node, it->service->service));
}

static void
node_dump(const struct call *call, struct indexed_node_dump *r)
{
	HIDE(r->meta, r->dump, sees(call, RESOURCE_NODE, it->node));
	for (size_t at = 0; at < r->dump.count; at++) {
		struct node_info *of = &r->dump.items[at];

		HIDE(r->meta, of->services,
		    sees(call, RESOURCE_SERVICE, it->service));
		HIDE(r->meta, of->checks,
		    hide_sees_both(call, of->node, it->service_name));
	}
}

static void
coordinates(const struct call *call, struct indexed_coordinates *r)
{
	HIDE(r->meta, r->coordinates, sees(call, RESOURCE_NODE, it->node));
}

static void
traffic_marks(const struct call *call, struct indexed_traffic_marks *r)
{
	HIDE(r->meta, r->traffic_marks,
	    hide_sees_both(
		call, it->traffic_mark.node, it->traffic_mark.service_name));
	if (sees(call, RESOURCE_ACL, SLICE("")))
		return;
	for (size_t i = 0; i < r->traffic_marks.count; i++)
		r->traffic_marks.items[i].traffic_mark.description = SLICE("");
}

/* As at an agent, no right to the node is needed. */
static void
shared_instances(const struct call *call, struct shared_list *r)
{
	HIDE(r->meta, r->services, sees(call, RESOURCE_SERVICE, it->service));
	HIDE(
	    r->meta, r->checks, sees(call, RESOURCE_SERVICE, it->service_name));
}

static void
safeguards(const struct call *call, struct indexed_safeguards *r)
{
	HIDE(r->meta, r->safeguards,
	    !safeguard_is_floor(it) || sees(call, RESOURCE_SERVICE, it->name));
}

/* --- Gateways. --- */

static void
service_list(const struct call *call, struct indexed_service_list *r)
{
	HIDE(r->meta, r->services, sees(call, RESOURCE_SERVICE, it->name));
}

static void
links(const struct call *call, struct indexed_gateway_services *r)
{
	HIDE(r->meta, r->services,
	    sees(call, RESOURCE_SERVICE, it->service.name));
	if (r->services.count == 0)
		r->services.items = TYPE_EMPTY;
}

/* The instances in a federation state are unchecked, and may lack a part. */
static bool
sees_instance(const struct call *call, const struct check_service_node *of)
{
	return (of->node != NULL && of->service != NULL &&
		hide_sees_both(call, of->node->node, of->service->service));
}

static void
linked_instances(const struct call *call, struct indexed_service_dump *r)
{
	HIDE(r->meta, r->dump,
	    sees(call, RESOURCE_SERVICE, it->link.service.name));
	HIDE(r->meta, r->dump,
	    it->instance.node == NULL || sees_instance(call, &it->instance));
}

static void
mesh_gateways(const struct call *call, struct indexed_mesh_gateways *r)
{
	for (size_t at = 0; at < r->datacenters.count; at++)
		HIDE(r->meta, r->datacenters.items[at].value,
		    sees_instance(call, it));
	KEEP(r->datacenters, it->value.count > 0);
}

/* --- Keys, sessions, transactions. --- */

static void
entries(const struct call *call, struct indexed_dir_entries *r)
{
	HIDE(r->meta, r->entries, sees(call, RESOURCE_KEY, it->key));
	if (r->entries.count == 0)
		r->entries.items = NULL;
}

static void
sessions(const struct call *call, struct indexed_sessions *r)
{
	HIDE(r->meta, r->sessions,
	    sees(call, RESOURCE_SESSION, it->node) ||
		(shared_node_is_any(it->node) &&
		    judge_sees_shared_sessions(call)));
}

static bool
sees_result(const struct call *call, const struct txn_result *r)
{
	if (r->kv != NULL)
		return (sees(call, RESOURCE_KEY, r->kv->key));
	if (r->node != NULL)
		return (sees(call, RESOURCE_NODE, r->node->node));
	if (r->service != NULL)
		return (sees(call, RESOURCE_SERVICE, r->service->service));
	if (r->check != NULL && r->check->service_name.size > 0)
		return (sees(call, RESOURCE_SERVICE, r->check->service_name));
	return (r->check != NULL && sees(call, RESOURCE_NODE, r->check->node));
}

static void
results(const struct call *call, struct txn_read_response *r)
{
	HIDE(r->meta, r->results, sees_result(call, it));
}

/* Only the reply of a transaction has rows. */
void
hide_answer(struct call *call, struct slice reply)
{
	struct txn_response r;

	assert(judge_is_authorized(call));
	if (call->trial == NULL || call->method != METHOD_Txn_Apply) {
		call_answer_bytes(call, reply);
	} else if (type_load_all(&txn_response_type, reply, &call->arena, &r) !=
		   ERR_OK) {
		call_fail(call, "the transaction was applied, but its results "
				"are not returned, because they are too large "
				"to be filtered by ACLs");
	} else {
		KEEP(r.results, sees_result(call, it));
		call_answer(call, &txn_response_type, &r);
	}
}

/* --- Intentions. --- */

bool
hide_sees_intention(const struct call *call, const struct intention *it)
{
	return (sees(call, RESOURCE_INTENTION, it->source_name) ||
		sees(call, RESOURCE_INTENTION, it->destination_name));
}

static void
intentions(const struct call *call, struct indexed_intentions *r)
{
	HIDE(r->meta, r->intentions, hide_sees_intention(call, it));
}

/* --- Prepared queries. --- */

bool
hide_covers_query(const struct prepared_query *query)
{
	return (query->name.size > 0 || query_is_template(query));
}

static bool
sees_secrets(const struct call *call)
{
	return (judge_allows(call, RESOURCE_ACL, SLICE(""), ACCESS_WRITE));
}

static void
query_redact(const struct call *call, struct prepared_query *query)
{
	if (query->token.size > 0 && !sees_secrets(call))
		query->token = SLICE(ACL_HIDDEN);
}

/* A query without a name is shown to callers that know its id. */
bool
hide_sees_query(const struct call *call, struct prepared_query *query)
{
	query_redact(call, query);
	if (sees_secrets(call))
		return (true);
	return (hide_covers_query(query)
		    ? sees(call, RESOURCE_QUERY, query->name)
		    : call->method == METHOD_PreparedQuery_Get);
}

static void
queries(const struct call *call, struct indexed_prepared_queries *r)
{
	HIDE(r->meta, r->queries, hide_sees_query(call, it));
}

static void
explained(const struct call *call, struct prepared_query_explain_response *r)
{
	query_redact(call, &r->query);
}

static void
executed(const struct call *call, struct prepared_query_execute_response *r)
{
	HIDE(r->meta, r->nodes,
	    hide_sees_both(call, it->node->node, it->service->service));
}

/* clang-format off */
#define FILTERS(X) \
	X(indexed_nodes,                   nodes) \
	X(indexed_services,                services) \
	X(indexed_service_nodes,           service_nodes) \
	X(indexed_node_services,           node_services) \
	X(indexed_node_service_list,       node_service_list) \
	X(indexed_health_checks,           checks) \
	X(indexed_check_service_nodes,     instances) \
	X(indexed_node_dump,               node_dump) \
	X(indexed_traffic_marks,           traffic_marks) \
	X(indexed_safeguards,              safeguards) \
	X(shared_list,                     shared_instances) \
	X(indexed_service_list,            service_list) \
	X(indexed_gateway_services,        links) \
	X(indexed_service_dump,            linked_instances) \
	X(indexed_mesh_gateways,           mesh_gateways) \
	X(indexed_coordinates,             coordinates) \
	X(indexed_dir_entries,             entries) \
	X(indexed_sessions,                sessions) \
	X(txn_read_response,               results) \
	X(indexed_intentions,              intentions) \
	X(indexed_prepared_queries,        queries) \
	X(prepared_query_explain_response, explained) \
	X(prepared_query_execute_response, executed)
/* clang-format on */

void
hide_rows(const struct call *call, void *reply)
{
	const struct type *type = method_rows[call->method].reply;

	assert(judge_is_authorized(call));
	if (call->trial == NULL)
		return;
#define X(name, filter)                                    \
	if (type == &name##_type) {                        \
		struct name *r = reply;                    \
                                                           \
		filter(call, r);                           \
		r->meta.is_filtered &= hide_is_told(call); \
		return;                                    \
	}
	FILTERS(X)
#undef X
}

static bool
is_of_keys(enum method method)
{
	return (method == METHOD_KVS_Get || method == METHOD_KVS_List ||
		method == METHOD_KVS_ListKeys);
}

bool
hide_sees_scope(const struct call *call, const void *request)
{
	const struct identity *caller = judge_caller(call);
	struct slice scope;

	if (caller == NULL || !scope_of(call->method, request, &scope))
		return (false);
	if (is_of_keys(call->method))
		return (rights_allow_prefix(
		    caller->rights, RESOURCE_KEY, scope, ACCESS_READ));
	if (!rights_allow_all(caller->rights, RESOURCE_NODE, ACCESS_READ))
		return (false);
	if (scope.size > 0)
		return (sees(call, RESOURCE_SERVICE, scope));
	return (
	    call->method == METHOD_Catalog_ListNodes ||
	    rights_allow_all(caller->rights, RESOURCE_SERVICE, ACCESS_READ));
}

/* Returns whether all rows of a reply about one service spell its name so. */
static bool
has_one_spelling(enum method method, const void *reply, struct slice name)
{
	const struct indexed_check_service_nodes *health = reply;
	const struct indexed_service_nodes *catalog = reply;
	const struct indexed_health_checks *of = reply;
	bool is_same = true;

	if (method == METHOD_Health_ServiceNodes)
		for (size_t i = 0; i < health->nodes.count; i++)
			is_same &= slice_equal(
			    health->nodes.items[i].service->service, name);
	else if (method == METHOD_Catalog_ServiceNodes)
		for (size_t i = 0; i < catalog->service_nodes.count; i++)
			is_same &= slice_equal(
			    catalog->service_nodes.items[i].service_name, name);
	else
		for (size_t i = 0; i < of->health_checks.count; i++)
			is_same &= slice_equal(
			    of->health_checks.items[i].service_name, name);
	return (is_same);
}

/* To the rules, a name in another case is another service. */
bool
hide_is_needless(
    const struct call *call, const void *request, const void *reply)
{
	struct slice scope;

	if (!hide_sees_scope(call, request) ||
	    !scope_of(call->method, request, &scope))
		return (false);
	return (is_of_keys(call->method) || scope.size == 0 ||
		has_one_spelling(call->method, reply, scope));
}
