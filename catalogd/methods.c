/* The handler, the rule and the view of each method; see methods.h. */
#include "catalogd/access/agent_tokens.h"
#include "catalogd/acl/legacy.h"
#include "catalogd/acl/replication.h"
#include "catalogd/connect/ca.h"
#include "catalogd/connect/on_virtual.h"
#include "catalogd/connect/view_inferred.h"
#include "catalogd/connect/view_proxy.h"
#include "catalogd/connect/view_topology.h"
#include "catalogd/enroll/enroll.h"
#include "catalogd/leader/leader.h"
#include "catalogd/login/login.h"
#include "catalogd/readers/readers.h"
#include "catalogd/sharing/sharing.h"
#include "catalogd/status/served.h"
#include "catalogd/status/survey.h"
#include "common/model/deploy_types.h"
#include "common/model/history_types.h"
#include "common/model/instance_health.h"
#include "common/model/mesh/gateway_binding_types.h"
#include "common/model/mesh/gateway_types.h"
#include "common/model/mesh/intention_types.h"
#include "common/model/mesh/proxy_types.h"
#include "common/model/safeguard_types.h"
#include "common/model/traffic_mark_types.h"
#include "catalogd/leader/primary.h"
#include "handlers.h"
#include "methods.h"

/* --- Handlers. --- */

/* clang-format off */
#define HANDLERS(X) \
	X(METHOD_Catalog_Register,                on_catalog_register) \
	X(METHOD_Catalog_Deregister,              on_catalog_deregister) \
	X(METHOD_Catalog_ListDatacenters,         on_catalog_datacenters) \
	X(METHOD_Catalog_ListNodes,               on_read) \
	X(METHOD_Catalog_ListServices,            on_read) \
	X(METHOD_Catalog_ServiceList,             on_read) \
	X(METHOD_Catalog_ServiceNodes,            on_read) \
	X(METHOD_Catalog_NodeServices,            on_read) \
	X(METHOD_Catalog_NodeServiceList,         on_read) \
	X(METHOD_Catalog_GatewayServices,         on_read) \
	X(METHOD_Catalog_Withdraw,                on_traffic_mark) \
	X(METHOD_Catalog_Withdrawals,             on_read) \
	X(METHOD_Catalog_FloorApply,              on_safeguard_apply) \
	X(METHOD_Catalog_FloorList,               on_read) \
	X(METHOD_Catalog_FloorHolds,              on_floor_holds) \
	X(METHOD_Catalog_VirtualIPForService,     on_virtual_ip_for_service) \
	X(METHOD_Internal_VirtualAddress,         on_virtual_address) \
	X(METHOD_Internal_AssignManualServiceVIPs, on_manual_ips) \
	X(METHOD_Health_ChecksInState,            on_read) \
	X(METHOD_Health_NodeChecks,               on_read) \
	X(METHOD_Health_ServiceChecks,            on_read) \
	X(METHOD_Health_ServiceNodes,             on_read) \
	X(METHOD_Health_Counts,                   on_read) \
	X(METHOD_Health_SharedResults,            on_shared_results) \
	X(METHOD_Internal_APIGateway,             on_read) \
	X(METHOD_Internal_InferredUpstreams,      on_inferred_upstreams) \
	X(METHOD_Internal_IntentionUpstreams,     on_intention_upstreams) \
	X(METHOD_Internal_IntentionUpstreamsDestination, on_intention_upstreams) \
	X(METHOD_Internal_NodeInfo,               on_read) \
	X(METHOD_Internal_NodeDump,               on_read) \
	X(METHOD_Internal_ServiceDump,            on_read) \
	X(METHOD_Internal_ServiceGateways,        on_read) \
	X(METHOD_Internal_GatewayServiceDump,     on_read) \
	X(METHOD_Internal_Topology,               on_topology) \
	X(METHOD_Internal_ProxyConfig,            on_proxy_config) \
	X(METHOD_KVS_Apply,                       on_kvs_apply) \
	X(METHOD_KVS_Get,                         on_read) \
	X(METHOD_KVS_List,                        on_read) \
	X(METHOD_KVS_ListKeys,                    on_read) \
	X(METHOD_KVS_At,                          on_history_read) \
	X(METHOD_KVS_History,                     on_history_read) \
	X(METHOD_KVS_Rollback,                    on_rollback) \
	X(METHOD_KVS_Forget,                      on_forget) \
	X(METHOD_KVS_Forgotten,                   on_forgotten) \
	X(METHOD_DiscoveryChain_Get,              on_chain) \
	X(METHOD_ConfigEntry_ResolveServiceConfig, on_entry_read) \
	X(METHOD_Session_Apply,                   on_session_apply) \
	X(METHOD_Session_Get,                     on_read) \
	X(METHOD_Session_List,                    on_read) \
	X(METHOD_Session_NodeSessions,            on_read) \
	X(METHOD_Session_Renew,                   on_session_renew) \
	X(METHOD_Shared_Apply,                    on_shared_apply) \
	X(METHOD_Shared_Update,                   on_shared_update) \
	X(METHOD_Shared_List,                     on_read) \
	X(METHOD_Shared_Report,                   on_shared_report) \
	X(METHOD_Shared_Reap,                     on_shared_reap) \
	X(METHOD_Shared_Confirm,                  on_shared_confirm) \
	X(METHOD_Shared_Probe,                    on_shared_probe) \
	X(METHOD_Shared_NextReturn,               on_shared_next_return) \
	X(METHOD_Shared_Release,                  on_shared_release) \
	X(METHOD_Coordinate_ListNodes,            on_read) \
	X(METHOD_Coordinate_Node,                 on_read) \
	X(METHOD_PreparedQuery_Apply,             on_query_apply) \
	X(METHOD_PreparedQuery_Get,               on_read) \
	X(METHOD_PreparedQuery_List,              on_read) \
	X(METHOD_PreparedQuery_Explain,           on_query_explain) \
	X(METHOD_PreparedQuery_Execute,           on_query_execute) \
	X(METHOD_PreparedQuery_ExecuteRemote,     on_query_execute_remote) \
	X(METHOD_FederationState_Apply,           on_federation_apply) \
	X(METHOD_FederationState_Get,             on_read) \
	X(METHOD_FederationState_ListMeshGateways, on_read) \
	X(METHOD_FederationState_List,            on_read) \
	X(METHOD_ACL_Authorize,                   on_authorize) \
	X(METHOD_Agent_Authorize,                 on_authorize) \
	X(METHOD_Agent_OwnRights,                 on_own_rights) \
	X(METHOD_Internal_TokenRights,            on_token_rights) \
	X(METHOD_Agent_AnonymousUsage,            on_anonymous_usage) \
	X(METHOD_ACL_BootstrapTokens,             on_acl_bootstrap) \
	X(METHOD_ACL_Bootstrap,                   on_acl_legacy_bootstrap) \
	X(METHOD_ACL_Apply,                       on_acl_legacy_apply) \
	X(METHOD_ACL_Translate,                   on_acl_translate) \
	X(METHOD_ACL_TokenClone,                  on_acl_token_clone) \
	X(METHOD_ACL_TokenSet,                    on_acl_token_set) \
	X(METHOD_ACL_TokenDelete,                 on_acl_token_delete) \
	X(METHOD_ACL_PolicySet,                   on_acl_set) \
	X(METHOD_ACL_PolicyDelete,                on_acl_delete) \
	X(METHOD_ACL_RoleSet,                     on_acl_set) \
	X(METHOD_ACL_RoleDelete,                  on_acl_delete) \
	X(METHOD_ACL_BindingRuleSet,              on_acl_set) \
	X(METHOD_ACL_BindingRuleDelete,           on_acl_delete) \
	X(METHOD_ACL_Login,                       on_acl_login) \
	X(METHOD_ACL_OIDCMethods,                 on_oidc_methods) \
	X(METHOD_ACL_OIDCAuthURL,                 on_oidc_auth_url) \
	X(METHOD_ACL_OIDCCallback,                on_oidc_callback) \
	X(METHOD_ACL_Logout,                      on_acl_logout) \
	X(METHOD_ACL_AuthMethodSet,               on_acl_set) \
	X(METHOD_ACL_AuthMethodDelete,            on_acl_delete) \
	X(METHOD_ACL_TokenRead,                   on_read) \
	X(METHOD_ACL_TokenList,                   on_read) \
	X(METHOD_ACL_TokenBatchRead,              on_read) \
	X(METHOD_ACL_PolicyRead,                  on_read) \
	X(METHOD_ACL_PolicyList,                  on_read) \
	X(METHOD_ACL_PolicyBatchRead,             on_read) \
	X(METHOD_ACL_PolicyResolve,               on_read) \
	X(METHOD_ACL_RoleRead,                    on_read) \
	X(METHOD_ACL_RoleList,                    on_read) \
	X(METHOD_ACL_RoleBatchRead,               on_read) \
	X(METHOD_ACL_RoleResolve,                 on_read) \
	X(METHOD_ACL_BindingRuleRead,             on_read) \
	X(METHOD_ACL_BindingRuleList,             on_read) \
	X(METHOD_ACL_AuthMethodRead,              on_read) \
	X(METHOD_ACL_AuthMethodList,              on_read) \
	X(METHOD_ACL_Get,                         on_read) \
	X(METHOD_ACL_List,                        on_read) \
	X(METHOD_ACL_GetPolicy,                   on_acl_get_policy) \
	X(METHOD_ACL_ReplicationStatus,           on_acl_replication_status) \
	X(METHOD_Txn_Apply,                       on_txn_apply) \
	X(METHOD_Txn_Read,                        on_txn_read) \
	X(METHOD_ConfigEntry_Apply,               on_entry_write) \
	X(METHOD_ConfigEntry_Delete,              on_entry_write) \
	X(METHOD_ConfigEntry_Get,                 on_entry_read) \
	X(METHOD_ConfigEntry_List,                on_entry_read) \
	X(METHOD_ConfigEntry_ListAll,             on_entry_read) \
	X(METHOD_Changes_Read,                    on_changes_read) \
	X(METHOD_Views_Check,                     on_views_check) \
	X(METHOD_Intention_Apply,                 on_intention_apply) \
	X(METHOD_Intention_Get,                   on_read) \
	X(METHOD_Intention_List,                  on_read) \
	X(METHOD_Intention_Match,                 on_read) \
	X(METHOD_Intention_Check,                 on_intention_check) \
	X(METHOD_Status_Leader,                   on_status_leader) \
	X(METHOD_Status_Peers,                    on_status_peers) \
	X(METHOD_Status_Ping,                     on_status_ping) \
	X(METHOD_Status_Causes,                   on_status_causes) \
	X(METHOD_Status_Prove,                    on_status_prove) \
	X(METHOD_Status_Dropped,                  on_dropped) \
	X(METHOD_Status_Witness,                  on_routed) \
	X(METHOD_Status_ForgetServer,             on_forget_server) \
	X(METHOD_Status_Backup,                   on_status_backup) \
	X(METHOD_Status_ConsulClients,            on_status_consul_clients) \
	X(METHOD_Status_Quota,                    on_status_quota) \
	X(METHOD_Status_Compare,                  on_status_compare) \
	X(METHOD_Operator_RaftGetConfiguration,   on_raft_configuration) \
	X(METHOD_Operator_RaftRemovePeerByAddress, on_remove_by_address) \
	X(METHOD_Operator_RaftRemovePeerByID,     on_remove_by_id) \
	X(METHOD_Operator_RaftTransferLeader,     on_transfer_leader) \
	X(METHOD_Operator_AutopilotGetConfiguration, on_autopilot_get) \
	X(METHOD_Operator_AutopilotSetConfiguration, on_autopilot_set) \
	X(METHOD_Operator_BackupDone,             on_backup_done) \
	X(METHOD_Operator_ConfirmPrimary,         on_confirm_primary) \
	X(METHOD_Operator_LimitApply,             on_safeguard_apply) \
	X(METHOD_Operator_LimitList,              on_read) \
	X(METHOD_Operator_ServerHealth,           on_server_health) \
	X(METHOD_Operator_Usage,                  on_read) \
	X(METHOD_Internal_KeyringOperation,       on_keyring) \
	X(METHOD_Enroll_Join,                     on_enroll_join) \
	X(METHOD_Enroll_Certify,                  on_enroll_certify) \
	X(METHOD_Enroll_TokenCreate,              on_join_token_create) \
	X(METHOD_Enroll_TokenRevoke,              on_join_token_revoke) \
	X(METHOD_Enroll_TokenList,                on_read) \
	X(METHOD_Enroll_MachineAdd,               on_machine_add) \
	X(METHOD_Enroll_MachineRemove,            on_machine_remove) \
	X(METHOD_Enroll_MachineList,              on_read) \
	X(METHOD_Enroll_TrustGet,                 on_trust_get) \
	X(METHOD_Enroll_TrustSet,                 on_trust_set) \
	X(METHOD_ConnectCA_Roots,                 on_ca_roots) \
	X(METHOD_ConnectCA_ConfigurationGet,      on_ca_config_get) \
	X(METHOD_ConnectCA_ConfigurationSet,      on_ca_config_set) \
	X(METHOD_ConnectCA_Sign,                  on_ca_sign) \
	X(METHOD_ConnectCA_SignIntermediate,      on_ca_sign) \
	X(METHOD_Coordinate_Update,               on_coordinate_update) \
	X(METHOD_Coordinate_ListDatacenters,      on_coordinate_datacenters) \
	X(METHOD_Internal_EventFire,              on_event_fire) \
	X(METHOD_Agent_Stats,                     on_agent_stats) \
	X(METHOD_Status_Services,                 on_status_services) \
	X(METHOD_Status_Load,                     on_status_load) \
	X(METHOD_Status_Proxies,                  on_status_proxies) \
	X(METHOD_Status_Readers,                  on_status_readers) \
	X(METHOD_Status_ReadersReport,            on_status_readers_report) \
	X(METHOD_Operator_Readers,                on_operator_readers) \
	X(METHOD_Status_Unshared,                 on_status_unshared) \
	X(METHOD_Agent_BackupTried,               on_backup_tried) \
	X(METHOD_Agent_Metrics,                   on_agent_metrics) \
	X(METHOD_Agent_Status,                    on_agent_status) \
	X(METHOD_Agent_Load,                      on_agent_load) \
	X(METHOD_Agent_Host,                      on_status_ping) /* only the rule matters */ \
	X(METHOD_Agent_MayServe,                  on_status_ping) \
	X(METHOD_Agent_Templates,                 on_status_ping) \
	X(METHOD_Agent_Profile,                   on_status_ping) \
	X(METHOD_Agent_Monitor,                   on_agent_monitor) \
	X(METHOD_Agent_SetToken,                  on_set_token) \
	X(METHOD_Agent_HealthStats,               on_routed) \
	X(METHOD_Agent_Services,                  on_routed) \
	X(METHOD_Agent_ServicesAfter,             on_routed) \
	X(METHOD_Agent_Checks,                    on_routed) \
	X(METHOD_Agent_OwnHealth,                 on_routed) \
	X(METHOD_Agent_RegisterService,           on_routed) \
	X(METHOD_Agent_DeregisterService,         on_routed) \
	X(METHOD_Agent_ServiceMaintenance,        on_routed) \
	X(METHOD_Agent_NodeMaintenance,           on_routed) \
	X(METHOD_Agent_RegisterCheck,             on_routed) \
	X(METHOD_Agent_DeregisterCheck,           on_routed) \
	X(METHOD_Agent_UpdateCheck,               on_routed) \
	X(METHOD_Agent_MayWatchServers,           on_may_watch_servers) \
	X(METHOD_Agent_ProxiesLeft,               on_proxies_left) \
	X(METHOD_Agent_ReadyServers,              on_ready_servers) \
	X(METHOD_Status_StreamCount,              on_stream_count) \
	X(METHOD_Agent_DNSQuery,                  on_routed) \
	X(METHOD_Agent_WhyAgent,                  on_why_agent) \
	X(METHOD_Agent_WhyRights,                 on_why_rights) \
	X(METHOD_Agent_WhyHidden,                 on_why_hidden) \
	X(METHOD_Agent_WhyAnswer,                 on_routed) \
	X(METHOD_Agent_WhySync,                   on_routed) \
	X(METHOD_Agent_CheckResults,              on_routed) \
	X(METHOD_Agent_WhyProxies,                on_why_proxies) \
	X(METHOD_Agent_WhySharing,                on_why_sharing) \
	X(METHOD_Agent_Reload,                    on_routed) \
	X(METHOD_Agent_RemoteExec,                on_routed) \
	X(METHOD_Agent_EventHeard,                on_routed) \
	X(METHOD_Serf_Members,                    on_routed) \
	X(METHOD_Serf_Stats,                      on_routed) \
	X(METHOD_Serf_Size,                       on_routed) \
	X(METHOD_Serf_Self,                       on_routed) \
	X(METHOD_Serf_Leave,                      on_routed) \
	X(METHOD_Serf_Join,                       on_routed) \
	X(METHOD_Serf_Events,                     on_routed) \
	X(METHOD_Serf_ForceLeave,                 on_force_leave) \
	X(METHOD_Serf_Coordinates,                on_routed) \
	X(METHOD_Raft_Leave,                      on_leave) \
	X(METHOD_Raft_Stats,                      on_routed) \
	X(METHOD_Serf_MemberChanged,              on_member_changed) \
	X(METHOD_Serf_WANChanged,                 on_wan_changed) \
	X(METHOD_Serf_Searched,                   on_searched) \
	X(METHOD_Serf_Absent,                     on_absent) \
	X(METHOD_Serf_EventHeard,                 on_event_heard) \
	X(METHOD_Raft_Refused,                    on_raft_refused) \
	X(METHOD_Raft_Committed,                  on_raft_committed) \
	X(METHOD_Raft_State,                      on_raft_state) \
	X(METHOD_Raft_Contact,                    on_raft_contact) \
	X(METHOD_Raft_SnapshotWanted,             on_raft_snapshot_wanted) \
	X(METHOD_Raft_RestorePiece,               on_raft_restore_piece) \
	X(METHOD_Raft_TrySnapshot,                on_raft_try_snapshot) \
	X(METHOD_Raft_AmendSnapshot,              on_raft_amend_snapshot) \
	X(METHOD_Snapshot_Open,                   on_snapshot_open) \
	X(METHOD_Snapshot_Read,                   on_routed) \
	X(METHOD_Snapshot_Write,                  on_routed) \
	X(METHOD_Snapshot_Close,                  on_routed) \
	X(METHOD_Edge_Reloaded,                   on_reloaded) \
	X(METHOD_Edge_Monitor,                    on_monitor) \
	X(METHOD_Edge_LogLine,                    on_log_line)

HANDLERS(HANDLER_ADAPTER)
/* clang-format on */

static call_fn *const handlers[METHOD_COUNT] = { HANDLERS(HANDLER_ROW) };

/* --- Rules. --- */

/* clang-format off */
/* RULE_X is the rule_fn of a rule, and RULE_X_request what the rule takes. */
static rule_fn *const RULE_ANYONE = nullptr;
typedef void RULE_ANYONE_request;
#define X(name, function, request_)                                            \
	static bool RULE_##name(                                               \
	    struct catalogd *c, struct call *call, const void *request)        \
	{                                                                      \
		return (function(c, call, request));                           \
	}                                                                      \
	typedef request_ RULE_##name##_request;
RULES(X)
#undef X

#define X(service, method, owner, request, reply, kind, rule, from)            \
	static_assert(_Generic((RULE_##rule##_request *)nullptr,               \
	    METHOD_##service##_##method##_request *: true,                     \
	    void *: true,                                                      \
	    default: false),                                                   \
	    "the rule " #rule " does not take the request of "                 \
	    #service "." #method);
METHODS(X)
#undef X

static rule_fn *const rules[METHOD_COUNT] = {
#define X(service, method, owner, request, reply, kind, rule, from) RULE_##rule,
	METHODS(X)
#undef X
};
/* clang-format on */

/* --- Views. --- */

/* clang-format off */
#define READS(X) \
	X(METHOD_Catalog_ListNodes,               view_nodes,               indexed_nodes) \
	X(METHOD_Catalog_ListServices,            view_services,            indexed_services) \
	X(METHOD_Catalog_ServiceList,             view_service_list,        indexed_service_list) \
	X(METHOD_Catalog_ServiceNodes,            view_service_nodes,       indexed_service_nodes) \
	X(METHOD_Catalog_NodeServices,            view_node_services,       indexed_node_services) \
	X(METHOD_Catalog_NodeServiceList,         view_node_service_list,   indexed_node_service_list) \
	X(METHOD_Catalog_GatewayServices,         view_gateway_services,    indexed_gateway_services) \
	X(METHOD_Catalog_Withdrawals,             view_traffic_marks,       indexed_traffic_marks) \
	X(METHOD_Catalog_FloorList,               view_safeguards,          indexed_safeguards) \
	X(METHOD_Operator_LimitList,              view_safeguards,          indexed_safeguards) \
	X(METHOD_Enroll_TokenList,                view_join_tokens,         indexed_join_tokens) \
	X(METHOD_Enroll_MachineList,              view_machines,            indexed_machines) \
	X(METHOD_Health_ChecksInState,            view_checks_in_state,     indexed_health_checks) \
	X(METHOD_Health_NodeChecks,               view_node_checks,         indexed_health_checks) \
	X(METHOD_Health_ServiceChecks,            view_service_checks,      indexed_health_checks) \
	X(METHOD_Health_ServiceNodes,             view_check_service_nodes, indexed_check_service_nodes) \
	X(METHOD_Health_Counts,                   view_instance_counts,     indexed_instance_counts) \
	X(METHOD_Internal_APIGateway,             view_api_gateway,         gateway_inputs) \
	X(METHOD_Internal_InferredUpstreams,      view_inferred_upstreams,  inferred_upstreams) \
	X(METHOD_Internal_IntentionUpstreams,     view_intention_upstreams, indexed_service_list) \
	X(METHOD_Internal_IntentionUpstreamsDestination, view_intention_destinations, indexed_service_list) \
	X(METHOD_Internal_ServiceGateways,        view_service_gateways,    indexed_check_service_nodes) \
	X(METHOD_Internal_NodeInfo,               view_node_info,           indexed_node_dump) \
	X(METHOD_Internal_NodeDump,               view_node_dump,           indexed_node_dump) \
	X(METHOD_Operator_Usage,                  view_usage,               indexed_usage) \
	X(METHOD_Internal_ServiceDump,            view_service_dump,        service_summaries) \
	X(METHOD_Internal_GatewayServiceDump,     view_gateway_dump,        indexed_service_dump) \
	X(METHOD_Internal_Topology,               view_topology,            indexed_topology) \
	X(METHOD_Internal_VirtualAddress,         view_virtual_address,     virtual_found) \
	X(METHOD_Internal_ProxyConfig,            view_proxy_config,        proxy_found) \
	X(METHOD_KVS_Get,                         view_kv_get,              indexed_dir_entries) \
	X(METHOD_KVS_List,                        view_kv_list,             indexed_dir_entries) \
	X(METHOD_KVS_ListKeys,                    view_kv_keys,             indexed_key_list) \
	X(METHOD_KVS_At,                          view_kv_at,               indexed_dir_entries) \
	X(METHOD_KVS_History,                     view_kv_history,          indexed_key_history) \
	X(METHOD_ConfigEntry_Get,                 view_entries,             indexed_config_entries) \
	X(METHOD_ConfigEntry_List,                view_entries,             indexed_config_entries) \
	X(METHOD_ConfigEntry_ListAll,             view_all_entries,         indexed_config_entries) \
	X(METHOD_ConnectCA_Roots,                 view_ca_roots,            indexed_ca_roots) \
	X(METHOD_DiscoveryChain_Get,              view_chain,               chain_response) \
	X(METHOD_ConfigEntry_ResolveServiceConfig, view_defaults,            defaults_response) \
	X(METHOD_Session_Get,                     view_session,             indexed_sessions) \
	X(METHOD_Session_List,                    view_sessions,            indexed_sessions) \
	X(METHOD_Session_NodeSessions,            view_node_sessions,       indexed_sessions) \
	X(METHOD_Shared_List,                     view_shared,              shared_list) \
	X(METHOD_Intention_Get,                   view_intention,           indexed_intentions) \
	X(METHOD_Intention_List,                  view_intentions,          indexed_intentions) \
	X(METHOD_Intention_Match,                 view_intention_matches,   intention_matches) \
	X(METHOD_PreparedQuery_Get,               view_query,               indexed_prepared_queries) \
	X(METHOD_PreparedQuery_Execute,           view_query_result,        prepared_query_execute_response) \
	X(METHOD_PreparedQuery_List,              view_queries,             indexed_prepared_queries) \
	X(METHOD_ACL_TokenRead,                   view_acl_token,           acl_found) \
	X(METHOD_ACL_TokenList,                   view_acl_list,            acl_found) \
	X(METHOD_ACL_TokenBatchRead,              view_acl_batch,           acl_found) \
	X(METHOD_ACL_PolicyRead,                  view_acl_object,          acl_found) \
	X(METHOD_ACL_PolicyList,                  view_acl_list,            acl_found) \
	X(METHOD_ACL_PolicyBatchRead,             view_acl_batch,           acl_found) \
	X(METHOD_ACL_PolicyResolve,               view_acl_resolve,         acl_found) \
	X(METHOD_ACL_RoleRead,                    view_acl_object,          acl_found) \
	X(METHOD_ACL_RoleList,                    view_acl_list,            acl_found) \
	X(METHOD_ACL_RoleBatchRead,               view_acl_batch,           acl_found) \
	X(METHOD_ACL_RoleResolve,                 view_acl_resolve,         acl_found) \
	X(METHOD_ACL_BindingRuleRead,             view_acl_object,          acl_found) \
	X(METHOD_ACL_BindingRuleList,             view_acl_list,            acl_found) \
	X(METHOD_ACL_AuthMethodRead,              view_acl_object,          acl_found) \
	X(METHOD_ACL_AuthMethodList,              view_acl_list,            acl_found) \
	X(METHOD_ACL_Get,                         view_acl_legacy,          acl_found) \
	X(METHOD_ACL_List,                        view_acl_legacy_list,     acl_found) \
	X(METHOD_FederationState_Get,             view_federation_state,    federation_state_response) \
	X(METHOD_FederationState_ListMeshGateways, view_mesh_gateways,       indexed_mesh_gateways) \
	X(METHOD_FederationState_List,            view_federation_states,   indexed_federation_states) \
	X(METHOD_Coordinate_ListNodes,            view_coordinates,         indexed_coordinates) \
	X(METHOD_Coordinate_Node,                 view_node_coordinates,    indexed_coordinates)

#define X(method, look, reply)                                                 \
	static void method##_view(struct view *v, const void *request)         \
	{                                                                      \
		look(v, (const method##_request *)request);                    \
	}
READS(X)
#undef X

static const struct read_row reads[METHOD_COUNT] = {
#define X(method, look, reply)                                                 \
	[method] = { method##_view, sizeof(struct reply),                      \
	    offsetof(method##_request, options),                               \
	    offsetof(struct reply, meta) },
	READS(X)
#undef X
};
/* clang-format on */

const struct methods catalogd_methods = { handlers, rules, reads };
