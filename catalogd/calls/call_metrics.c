/* Metrics with labels; see call_metrics.h. */
#include "call_metrics.h"
#include "common/metrics/metrics.h"

static const struct {
	enum fsm_type type;
	enum metric_id metric;
	bool has_op; /* the operation is the label */
} entries[] = {
	{ FSM_REGISTER, METRIC_fsm_register, false },
	{ FSM_DEREGISTER, METRIC_fsm_deregister, false },
	{ FSM_CA, METRIC_fsm_ca, true },
	{ FSM_KVS, METRIC_fsm_kvs, true },
	{ FSM_SESSION, METRIC_fsm_session, true },
	{ FSM_TOMBSTONE, METRIC_fsm_tombstone, true },
	{ FSM_COORDINATES, METRIC_fsm_coordinate, false },
	{ FSM_TXN, METRIC_fsm_txn, false },
	{ FSM_INTENTION, METRIC_fsm_intention, true },
	{ FSM_QUERY, METRIC_fsm_query, true },
	{ FSM_AUTOPILOT, METRIC_fsm_autopilot, false },
	{ FSM_ACL_LEGACY, METRIC_fsm_acl, true },
	{ FSM_ACL_BOOTSTRAP, METRIC_fsm_acl_token, true },
};

static const enum metric_id acl_entries[ACL_KIND_COUNT] = {
	[ACL_TOKENS] = METRIC_fsm_acl_token,
	[ACL_POLICIES] = METRIC_fsm_acl_policy,
	[ACL_ROLES] = METRIC_fsm_acl_role,
	[ACL_BINDING_RULES] = METRIC_fsm_acl_bindingrule,
	[ACL_AUTH_METHODS] = METRIC_fsm_acl_authmethod,
};

static const enum metric_id config_entries[ENTRY_KIND_COUNT] = {
	[ENTRY_SERVICE_DEFAULTS] = METRIC_fsm_service_defaults,
	[ENTRY_PROXY_DEFAULTS] = METRIC_fsm_proxy_defaults,
	[ENTRY_ROUTER] = METRIC_fsm_router,
	[ENTRY_SPLITTER] = METRIC_fsm_splitter,
	[ENTRY_RESOLVER] = METRIC_fsm_resolver,
	[ENTRY_INGRESS] = METRIC_fsm_ingress,
	[ENTRY_TERMINATING] = METRIC_fsm_terminating,
	[ENTRY_INTENTIONS] = METRIC_fsm_intentions,
	[ENTRY_MESH] = METRIC_fsm_mesh,
	[ENTRY_API_GATEWAY] = METRIC_fsm_api_gateway,
	[ENTRY_HTTP_ROUTE] = METRIC_fsm_http_route,
	[ENTRY_TCP_ROUTE] = METRIC_fsm_tcp_route,
	[ENTRY_INLINE_CERT] = METRIC_fsm_inline_cert,
	[ENTRY_FILE_CERT] = METRIC_fsm_file_cert,
};

void
call_metrics_entry(
    uint8_t type, const struct fsm_result *result, struct instant begun)
{
	double ms = milliseconds_since(begun);

	metrics_add(METRIC_raft_fsm_apply, ms);
	type &= (uint8_t)~FSM_IGNORE_UNKNOWN;
	for (size_t i = 0; i < COUNT_OF(entries); i++) {
		if ((uint8_t)entries[i].type != type)
			continue;
		if (entries[i].has_op)
			metrics_add_labelled(
			    entries[i].metric, &result->op, ms);
		else
			metrics_add(entries[i].metric, ms);
	}
	if (type == FSM_CONFIG_ENTRY && result->op.size > 0 &&
	    result->entry_kind < ENTRY_KIND_COUNT)
		metrics_add_labelled(
		    config_entries[result->entry_kind], &result->op, ms);
	for (enum acl_kind k = 0; k < ACL_KIND_COUNT; k++)
		if (type == acl_kinds[k].set_entry ||
		    type == acl_kinds[k].delete_entry)
			metrics_add_labelled(acl_entries[k], &result->op, ms);
}

void
call_metrics_acl_write(struct call *call)
{
	static const enum metric_id metrics[METHOD_COUNT] = {
		[METHOD_ACL_TokenSet] = METRIC_acl_token_upsert,
		[METHOD_ACL_TokenDelete] = METRIC_acl_token_delete,
		[METHOD_ACL_PolicySet] = METRIC_acl_policy_upsert,
		[METHOD_ACL_PolicyDelete] = METRIC_acl_policy_delete,
		[METHOD_ACL_RoleSet] = METRIC_acl_role_upsert,
		[METHOD_ACL_RoleDelete] = METRIC_acl_role_delete,
		[METHOD_ACL_BindingRuleSet] = METRIC_acl_bindingrule_upsert,
		[METHOD_ACL_BindingRuleDelete] = METRIC_acl_bindingrule_delete,
		[METHOD_ACL_AuthMethodSet] = METRIC_acl_authmethod_upsert,
		[METHOD_ACL_AuthMethodDelete] = METRIC_acl_authmethod_delete,
		[METHOD_ACL_TokenClone] = METRIC_acl_token_clone,
		[METHOD_ACL_Login] = METRIC_acl_login,
		[METHOD_ACL_OIDCCallback] = METRIC_acl_login,
		[METHOD_ACL_Logout] = METRIC_acl_logout,
		[METHOD_ACL_Apply] = METRIC_acl_apply,
	};

	call_measure(call, metrics[call->method]);
}

/* --- Services. --- */

struct service_metrics {
	enum metric_id query;
	enum metric_id query_tag;
	enum metric_id query_tags;
	enum metric_id not_found;
};

/* Of several tags, Consul uses the alphabetically last one as the label. */
static struct slice
last_tag(const struct slice_list *tags)
{
	struct slice last = tags->items[0];

	for (size_t i = 1; i < tags->count; i++)
		if (slice_compare(tags->items[i], last) > 0)
			last = tags->items[i];
	return (last);
}

static void
service_measure(const struct service_metrics *m,
    const struct service_specific_request *q, bool is_found)
{
	struct slice labels[2] = { q->service_name };

	metrics_add_for(m->query, q->service_name);
	if (!is_found)
		metrics_add_for(m->not_found, q->service_name);
	if (q->connect || q->ingress) /* these ignore tags */
		return;
	if (q->service_tag.size > 0) {
		labels[1] = q->service_tag;
		metrics_add_labelled(m->query_tag, labels, 1);
	}
	if (q->service_tags.count > 0) {
		labels[1] = last_tag(&q->service_tags);
		metrics_add_labelled(m->query_tags, labels, 1);
	}
}

bool
call_metrics_has_instances(enum method method, const void *reply)
{
	const struct indexed_service_nodes *nodes = reply;
	const struct indexed_check_service_nodes *checked = reply;

	if (method == METHOD_Catalog_ServiceNodes)
		return (nodes->service_nodes.count > 0);
	return (
	    method == METHOD_Health_ServiceNodes && checked->nodes.count > 0);
}

void
call_metrics_read(enum method method, const void *request, bool has_instances)
{
	static const struct service_metrics catalog = {
		METRIC_catalog_query,
		METRIC_catalog_query_tag,
		METRIC_catalog_query_tags,
		METRIC_catalog_not_found,
	};
	static const struct service_metrics health = {
		METRIC_health_query,
		METRIC_health_query_tag,
		METRIC_health_query_tags,
		METRIC_health_not_found,
	};
	static const struct service_metrics catalog_connect = {
		.query = METRIC_catalog_connect_query,
		.not_found = METRIC_catalog_connect_not_found,
	};
	static const struct service_metrics health_connect = {
		.query = METRIC_health_connect_query,
		.not_found = METRIC_health_connect_not_found,
	};
	static const struct service_metrics health_ingress = {
		.query = METRIC_health_ingress_query,
		.not_found = METRIC_health_ingress_not_found,
	};
	const struct service_specific_request *q = request;

	if (method == METHOD_Catalog_ServiceNodes)
		service_measure(
		    q->connect ? &catalog_connect : &catalog, q, has_instances);
	else if (method == METHOD_Health_ServiceNodes && q->ingress)
		service_measure(&health_ingress, q, has_instances);
	else if (method == METHOD_Health_ServiceNodes)
		service_measure(
		    q->connect ? &health_connect : &health, q, has_instances);
}
