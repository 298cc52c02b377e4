/*
 * The table of all endpoints, from which route.c makes its rows and
 * man/markdown_http.c the reference. Each method of a row needs its text in
 * man/http.in.
 *
 * Row  pattern, methods, handler, flags, limit of the body (route.h)
 */
#ifndef HTTPD_ROUTE_ROWS_H
#define HTTPD_ROUTE_ROWS_H

/* clang-format off */
#define ROUTES(X)                                                                                 \
	/* docs/consul/http.md, sections 2 to 4 */                                                \
	X("/v1/kv/",                        GET_PUT_DELETE, api_kv,                 0, BODY_KV)   \
	X("/v1/rollback/",                  PUT, api_rollback,                      0, BODY_KV)   \
	X("/v1/forget/",                    PUT, api_forget,                        0, BODY_KV)   \
	X("/v1/txn",                        PUT, api_txn,                           ROUTE_TAKES_NS, BODY_TXN)  \
	X("/v1/session/create",             PUT, api_session_create,                0, BODY_ANY)  \
	X("/v1/session/destroy/",           PUT, api_session_destroy,               0, BODY_ANY)  \
	X("/v1/session/renew/",             PUT, api_session_renew,                 0, BODY_ANY)  \
	X("/v1/session/info/",              GET, api_session_info,    ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/session/node/",              GET, api_session_node,    ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/session/list",               GET, api_session_list,    ROUTE_META_ON_ERROR, BODY_ANY) \
	/* Consul lacks these. */                                                                 \
	X("/v1/changes",                    GET, api_changes,       ROUTE_MANY_PARAMS, BODY_ANY)  \
	X("/v1/catalog/maintenance",        GET, api_traffic_marks,   ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/catalog/maintenance/",       PUT, api_traffic_mark,                  0, BODY_ANY)  \
	X("/v1/health/metrics",             GET, api_health_metrics,  ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/catalog/floors",             GET, api_floors,          ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/catalog/floors/",            PUT_DELETE, api_floor,                  0, BODY_ANY)  \
	X("/v1/operator/limits",            GET, api_limits,          ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/operator/limits/token/",     PUT_DELETE, api_limit_token,            0, BODY_ANY)  \
	X("/v1/operator/limits/node/",      PUT_DELETE, api_limit_node,             0, BODY_ANY)  \
	X("/v1/operator/enroll/tokens",     GET_PUT, api_join_tokens, ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/operator/enroll/tokens/",    DELETE, api_join_token,                 0, BODY_ANY)  \
	X("/v1/operator/enroll/machines",   GET, api_machines,        ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/operator/enroll/machines/",  PUT_DELETE, api_machine,                0, BODY_ANY)  \
	X("/v1/operator/enroll/trust",      GET_PUT, api_trust,                     0, BODY_ANY)  \
	/* section 5: catalog */                                                                  \
	X("/v1/catalog/register",           PUT, api_catalog_register,              0, BODY_ANY)  \
	X("/v1/catalog/deregister",         PUT, api_catalog_deregister,            0, BODY_ANY)  \
	X("/v1/catalog/datacenters",        GET, api_catalog_datacenters, ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/catalog/nodes",              GET, api_catalog_nodes,         ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/catalog/services",           GET, api_catalog_services,      ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/catalog/service/",           GET, api_catalog_service,       ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/catalog/node/",              GET, api_catalog_node,          ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/catalog/node-services/",     GET, api_catalog_node_services, ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/catalog/connect/",           GET, api_catalog_connect, ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/catalog/gateway-services/",  GET, api_gateway_services, ROUTE_META_ON_ERROR, BODY_ANY) \
	/* section 6: health */                                                                   \
	X("/v1/health/node/",               GET, api_health_node,     ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/health/checks/",             GET, api_health_checks,   ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/health/service/",            GET, api_health_service,  ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/health/state/",              GET, api_health_state,    ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/health/connect/",            GET, api_health_connect,  ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/health/ingress/",            GET, api_health_ingress,  ROUTE_META_ON_ERROR, BODY_ANY) \
	/* section 7: agent */                                                                    \
	X("/v1/agent/self",                 GET, api_agent_self,       ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/version",              GET, api_agent_version,    ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/backup",               PUT, api_agent_backup,                  0, BODY_ANY)  \
	X("/v1/agent/status",               GET, api_agent_status,                  0, BODY_ANY)  \
	X("/v1/agent/host",                 GET, api_agent_host,       ROUTE_TAKES_NS, BODY_ANY)  \
	X("/debug/pprof/",                  GET, api_profile,          ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/metrics",              GET, api_agent_metrics,    ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/monitor",              GET, api_agent_monitor,    ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/members",              GET, api_agent_members,    ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/join/",                PUT, api_agent_join,       ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/leave",                PUT, api_agent_leave,      ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/force-leave/",         PUT, api_agent_force_leave, ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/reload",               PUT, api_agent_reload,     ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/maintenance",          PUT, api_agent_maintenance, ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/agent/token/",               PUT, api_agent_token,        ROUTE_ACL, BODY_ANY)  \
	X("/v1/agent/services",             GET, api_agent_services,                0, BODY_ANY)  \
	X("/v1/agent/service/",             GET, api_agent_service,                 0, BODY_ANY)  \
	X("/v1/agent/service/register",     PUT, api_agent_service_register,        0, BODY_ANY)  \
	X("/v1/agent/service/deregister/",  PUT, api_agent_service_deregister,      0, BODY_ANY)  \
	X("/v1/agent/service/maintenance/", PUT, api_agent_service_maintenance,     0, BODY_ANY)  \
	X("/v1/agent/checks",               GET, api_agent_checks,                  0, BODY_ANY)  \
	X("/v1/agent/check/register",       PUT, api_agent_check_register,          0, BODY_ANY)  \
	X("/v1/agent/check/deregister/",    PUT, api_agent_check_deregister,        0, BODY_ANY)  \
	X("/v1/agent/check/pass/",          PUT, api_agent_check_pass,              0, BODY_ANY)  \
	X("/v1/agent/check/warn/",          PUT, api_agent_check_warn,              0, BODY_ANY)  \
	X("/v1/agent/check/fail/",          PUT, api_agent_check_fail,              0, BODY_ANY)  \
	X("/v1/agent/check/update/",        PUT, api_agent_check_update,            0, BODY_ANY)  \
	X("/v1/agent/health/service/id/",   GET, api_agent_health_id,               0, BODY_ANY)  \
	X("/v1/agent/health/service/name/", GET, api_agent_health_name,             0, BODY_ANY)  \
	X("/v1/agent/connect/authorize",    POST, api_connect_authorize,            0, BODY_ANY)  \
	X("/v1/agent/connect/ca/roots",     GET, api_agent_roots,      ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/agent/connect/ca/leaf/",     GET, api_agent_leaf,                    0, BODY_ANY)  \
	/* section 8 to 10 */                                                                     \
	X("/v1/event/fire/",                PUT, api_event_fire,                    0, BODY_ANY)  \
	X("/v1/event/list",                 GET, api_event_list,       ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/coordinate/datacenters",     GET, api_coordinate_datacenters, ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/coordinate/nodes",           GET, api_coordinate_nodes, ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/coordinate/node/",           GET, api_coordinate_node, ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/coordinate/update",          PUT, api_coordinate_update,  ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/query",                      GET_POST, api_query, ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/query/",                     GET_PUT_DELETE, api_query_id, ROUTE_META_ON_ERROR | ROUTE_BARE_ALLOW | ROUTE_TAKES_NS, BODY_ANY) \
	/* section 11 to 13 */                                                                    \
	X("/v1/status/leader",              GET, api_status_leader,    ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/status/peers",               GET, api_status_peers,     ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/status/ready",               GET, api_status_ready,     ROUTE_TAKES_NS | ROUTE_PROBED, BODY_ANY)  \
	X("/v1/operator/raft/configuration", GET, api_operator_raft_configuration, ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/operator/raft/peer",         DELETE, api_operator_raft_peer,    ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/operator/raft/transfer-leader", POST, api_operator_raft_transfer, ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/operator/backup",            PUT, api_operator_backup, 0, BODY_ANY) \
	X("/v1/operator/confirm-primary",   PUT, api_operator_confirm_primary, 0, BODY_ANY) \
	X("/v1/operator/keyring",           GET_POST_PUT_DELETE, api_operator_keyring, ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/operator/autopilot/configuration", GET_PUT, api_operator_autopilot_configuration, ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/operator/autopilot/health",  GET, api_operator_autopilot_health,       ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/operator/autopilot/state",   GET, api_operator_autopilot_state, ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/operator/top",               GET, api_operator_top,                  0, BODY_ANY)  \
	X("/v1/operator/readers",           GET, api_operator_readers,              0, BODY_ANY)  \
	X("/v1/operator/usage",             GET, api_operator_usage, ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/peerings",                   GET, api_peering_list,                  0, BODY_ANY)  \
	X("/v1/exported-services",          GET, api_peering_list,                  0, BODY_ANY)  \
	X("/v1/imported-services",          GET, api_peering_list,                  0, BODY_ANY)  \
	X("/v1/snapshot",                   GET_PUT, api_snapshot,     ROUTE_TAKES_NS, BODY_FLOW) \
	/* section 14: ACL */                                                                     \
	X("/v1/acl/bootstrap",              PUT, api_acl_bootstrap,      ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/create",                 PUT, api_acl_legacy_set,     ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/update",                 PUT, api_acl_legacy_set,     ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/destroy/",               PUT, api_acl_legacy_destroy, ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/info/",                  GET, api_acl_legacy_info,    ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/clone/",                 PUT, api_acl_legacy_clone,   ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/list",                   GET, api_acl_legacy_list,    ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/login",                  POST, api_acl_login,         ROUTE_ACL, BODY_ANY)  \
	X("/v1/acl/logout",                 POST, api_acl_logout,        ROUTE_ACL, BODY_ANY)  \
	X("/v1/acl/oidc/auth-url",          POST, api_oidc_auth_url,     ROUTE_ACL, BODY_ANY)  \
	X("/v1/acl/oidc/callback",          POST, api_oidc_callback,     ROUTE_ACL, BODY_ANY)  \
	X("/v1/acl/replication",            GET, api_acl_replication,    ROUTE_ACL, BODY_ANY)  \
	X("/v1/acl/policies",               GET, api_acl_list,           ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/policy",                 PUT, api_acl_create,         ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/policy/",                GET_PUT_DELETE, api_acl_object,         ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/policy/name/",           GET, api_acl_named,          ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/roles",                  GET, api_acl_list,           ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/role",                   PUT, api_acl_create,         ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/role/name/",             GET, api_acl_named,          ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/role/",                  GET_PUT_DELETE, api_acl_object,         ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/binding-rules",          GET, api_acl_list,           ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/binding-rule",           PUT, api_acl_create,         ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/binding-rule/",          GET_PUT_DELETE, api_acl_object,         ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/auth-methods",           GET, api_acl_list,           ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/auth-method",            PUT, api_acl_create,         ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/auth-method/",           GET_PUT_DELETE, api_acl_object,         ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/rules/translate",        POST, api_acl_translate,      ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/rules/translate/",       GET, api_acl_translate_token, ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/templated-policies",     GET, api_acl_templates,      ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/templated-policy/name/", GET, api_acl_template,       ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/templated-policy/preview/", POST, api_acl_template_preview, ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/tokens",                 GET, api_acl_list,           ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/token",                  PUT, api_acl_create,         ROUTE_ACL, BODY_ANY) \
	X("/v1/acl/token/self",             GET, api_acl_self,           ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/acl/token/",                 GET_PUT_DELETE, api_acl_object,         ROUTE_ACL | ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/internal/acl/authorize",     POST, api_acl_authorize,     ROUTE_ACL, BODY_ANY)  \
	X("/v1/internal/acl/explain",       GET_POST, api_acl_explain,   ROUTE_ACL, BODY_ANY)  \
	X("/v1/internal/acl/rights",        GET_POST, api_acl_rights,    ROUTE_ACL, BODY_ANY)  \
	X("/v1/internal/acl/anonymous",     GET, api_acl_anonymous,      ROUTE_ACL, BODY_ANY)  \
	/* section 15: internal */                                                                \
	X("/v1/internal/service-virtual-ip", PUT, api_service_virtual_ip,           0, BODY_ANY)  \
	X("/v1/internal/ui/nodes",          GET, api_ui_nodes,    ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/internal/ui/node/",          GET, api_ui_node,     ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/internal/ui/oidc-auth-methods", GET, api_oidc_methods, 0, BODY_ANY) \
	X("/v1/internal/ui/privileges",     GET, api_ui_privileges, 0, BODY_ANY) \
	X("/v1/internal/ui/servers",        GET, api_ui_servers,  0, BODY_ANY) \
	X("/v1/internal/ui/services",       GET, api_ui_services, ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/internal/ui/service-topology/", GET, api_ui_topology, ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/internal/ui/gateway-services-nodes/", GET, api_gateway_summaries, ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/internal/federation-states", GET, api_federation_states, ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/internal/federation-states/mesh-gateways", GET, api_mesh_gateways,   ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/internal/federation-state/", GET, api_federation_state, ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/internal/check-results",     GET, api_check_results,                 0, BODY_ANY)  \
	X("/v1/internal/why/agent",         GET, api_why_agent,                     0, BODY_ANY)  \
	X("/v1/internal/why/answer",        GET, api_why_answer,                    0, BODY_ANY)  \
	X("/v1/internal/why/proxies",       GET, api_why_proxies,                   0, BODY_ANY)  \
	X("/v1/internal/why/rights",        POST, api_why_rights,           ROUTE_ACL, BODY_ANY)  \
	X("/v1/internal/why/sharing",       GET, api_why_sharing,                   0, BODY_ANY)  \
	X("/v1/internal/why/sync",          GET, api_why_sync,                      0, BODY_ANY)  \
	X("/v1/internal/why/virtual",       GET, api_why_virtual,                   0, BODY_ANY)  \
	/* section 16: connect, config entries */                                                 \
	X("/v1/connect/ca/roots",           GET, api_ca_roots, ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY) \
	X("/v1/connect/ca/configuration",   GET_PUT, api_ca_configuration, ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/connect/intentions",         GET_POST, api_intentions,  ROUTE_META_ON_ERROR | ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/connect/intentions/match",   GET, api_intention_match,  ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/connect/intentions/check",   GET, api_intention_check,  ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/connect/intentions/exact",   GET_PUT_DELETE, api_intention_exact, ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/connect/intentions/",        GET_PUT_DELETE, api_intention, ROUTE_TAKES_NS, BODY_ANY)  \
	X("/v1/discovery-chain/",           GET_POST, api_discovery_chain, ROUTE_META_ON_ERROR, BODY_ANY) \
	X("/v1/config",                     PUT, api_config_write,                  0, BODY_ANY)  \
	X("/v1/config/",                    GET_DELETE, api_config,                 0, BODY_ANY)
/* clang-format on */

#endif
