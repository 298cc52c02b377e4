/*
 * catalogd: the state machine. It holds nodes, services, checks, keys and
 * sessions in memory. It answers requests or forwards them, and writes through
 * the log of raftd. It uses neither network nor disk: after a restart raftd
 * sends the whole state again.
 *
 * Start reading at core/fsm.h (the core) and catalogd.h (the rest).
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd.h"
#include "catalogd/acl/judge.h"
#include "catalogd/connect/auto_encrypt.h"
#include "catalogd/connect/ca.h"
#include "catalogd/connect/ca_parser.h"
#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "guard.h"
#include "handlers.h"
#include "retention.h"

/* The handlers of all methods that other daemons may call here.
 * judge_intercept() first decides whether this agent answers, and whether the
 * token allows the call. */
static call_fn *const handlers[METHOD_COUNT] = {
	[METHOD_Catalog_Register] = on_catalog_register,
	[METHOD_Catalog_Deregister] = on_catalog_deregister,
	[METHOD_Catalog_ListDatacenters] = on_catalog_datacenters,
	[METHOD_Catalog_ListNodes] = on_read,
	[METHOD_Catalog_ListServices] = on_read,
	[METHOD_Catalog_ServiceList] = on_read,
	[METHOD_Catalog_ServiceNodes] = on_read,
	[METHOD_Catalog_NodeServices] = on_read,
	[METHOD_Catalog_NodeServiceList] = on_read,
	[METHOD_Catalog_GatewayServices] = on_read,
	[METHOD_Health_ChecksInState] = on_read,
	[METHOD_Health_NodeChecks] = on_read,
	[METHOD_Health_ServiceChecks] = on_read,
	[METHOD_Health_ServiceNodes] = on_read,
	[METHOD_Internal_NodeInfo] = on_read,
	[METHOD_Internal_NodeDump] = on_read,
	[METHOD_Internal_ServiceDump] = on_read,
	[METHOD_Internal_GatewayServiceDump] = on_read,
	[METHOD_KVS_Apply] = on_kvs_apply,
	[METHOD_KVS_Get] = on_read,
	[METHOD_KVS_List] = on_read,
	[METHOD_KVS_ListKeys] = on_read,
	[METHOD_KVS_At] = on_history_read,
	[METHOD_KVS_History] = on_history_read,
	[METHOD_KVS_Rollback] = on_rollback,
	[METHOD_KVS_Forget] = on_forget,
	[METHOD_KVS_Forgotten] = on_forgotten,
	[METHOD_DiscoveryChain_Get] = on_chain,
	[METHOD_ConfigEntry_ResolveServiceConfig] = on_entry_read,
	[METHOD_Session_Apply] = on_session_apply,
	[METHOD_Session_Get] = on_read,
	[METHOD_Session_List] = on_read,
	[METHOD_Session_NodeSessions] = on_read,
	[METHOD_Session_Renew] = on_session_renew,
	[METHOD_Coordinate_ListNodes] = on_read,
	[METHOD_Coordinate_Node] = on_read,
	[METHOD_PreparedQuery_Apply] = on_query_apply,
	[METHOD_PreparedQuery_Get] = on_read,
	[METHOD_PreparedQuery_List] = on_read,
	[METHOD_PreparedQuery_Explain] = on_query_explain,
	[METHOD_PreparedQuery_Execute] = on_query_execute,
	[METHOD_PreparedQuery_ExecuteRemote] = on_query_execute_remote,
	[METHOD_FederationState_Apply] = on_federation_apply,
	[METHOD_FederationState_Get] = on_read,
	[METHOD_FederationState_ListMeshGateways] = on_read,
	[METHOD_FederationState_List] = on_read,
	[METHOD_ACL_Authorize] = on_authorize,
	[METHOD_Agent_Authorize] = on_authorize,
	[METHOD_Agent_OwnRights] = on_own_rights,
	[METHOD_Internal_TokenRights] = on_token_rights,
	[METHOD_Agent_AnonymousUsage] = on_anonymous_usage,
	[METHOD_ACL_BootstrapTokens] = on_acl_bootstrap,
	[METHOD_ACL_Bootstrap] = on_acl_legacy_bootstrap,
	[METHOD_ACL_Apply] = on_acl_legacy_apply,
	[METHOD_ACL_Translate] = on_acl_translate,
	[METHOD_ACL_TokenClone] = on_acl_token_clone,
	[METHOD_ACL_TokenSet] = on_acl_token_set,
	[METHOD_ACL_TokenDelete] = on_acl_token_delete,
	[METHOD_ACL_PolicySet] = on_acl_set,
	[METHOD_ACL_PolicyDelete] = on_acl_delete,
	[METHOD_ACL_RoleSet] = on_acl_set,
	[METHOD_ACL_RoleDelete] = on_acl_delete,
	[METHOD_ACL_BindingRuleSet] = on_acl_set,
	[METHOD_ACL_BindingRuleDelete] = on_acl_delete,
	[METHOD_ACL_Login] = on_acl_login,
	[METHOD_ACL_Logout] = on_acl_logout,
	[METHOD_ACL_AuthMethodSet] = on_acl_set,
	[METHOD_ACL_AuthMethodDelete] = on_acl_delete,
	[METHOD_ACL_TokenRead] = on_read,
	[METHOD_ACL_TokenList] = on_read,
	[METHOD_ACL_TokenBatchRead] = on_read,
	[METHOD_ACL_PolicyRead] = on_read,
	[METHOD_ACL_PolicyList] = on_read,
	[METHOD_ACL_PolicyBatchRead] = on_read,
	[METHOD_ACL_PolicyResolve] = on_read,
	[METHOD_ACL_RoleRead] = on_read,
	[METHOD_ACL_RoleList] = on_read,
	[METHOD_ACL_RoleBatchRead] = on_read,
	[METHOD_ACL_RoleResolve] = on_read,
	[METHOD_ACL_BindingRuleRead] = on_read,
	[METHOD_ACL_BindingRuleList] = on_read,
	[METHOD_ACL_AuthMethodRead] = on_read,
	[METHOD_ACL_AuthMethodList] = on_read,
	[METHOD_ACL_Get] = on_read,
	[METHOD_ACL_List] = on_read,
	[METHOD_ACL_GetPolicy] = on_acl_get_policy,
	[METHOD_ACL_ReplicationStatus] = on_acl_replication_status,
	[METHOD_Txn_Apply] = on_txn_apply,
	[METHOD_Txn_Read] = on_txn_read,
	[METHOD_ConfigEntry_Apply] = on_entry_write,
	[METHOD_ConfigEntry_Delete] = on_entry_write,
	[METHOD_ConfigEntry_Get] = on_entry_read,
	[METHOD_ConfigEntry_List] = on_entry_read,
	[METHOD_ConfigEntry_ListAll] = on_entry_read,
	[METHOD_Changes_Read] = on_changes_read,
	[METHOD_Intention_Apply] = on_intention_apply,
	[METHOD_Intention_Get] = on_read,
	[METHOD_Intention_List] = on_read,
	[METHOD_Intention_Match] = on_read,
	[METHOD_Intention_Check] = on_intention_check,
	[METHOD_Status_Leader] = on_status_leader,
	[METHOD_Status_Peers] = on_status_peers,
	[METHOD_Status_Ping] = on_status_ping,
	[METHOD_Operator_RaftGetConfiguration] = on_raft_configuration,
	[METHOD_Operator_RaftRemovePeerByAddress] = on_remove_by_address,
	[METHOD_Operator_RaftRemovePeerByID] = on_remove_by_id,
	[METHOD_Operator_AutopilotGetConfiguration] = on_autopilot_get,
	[METHOD_Operator_AutopilotSetConfiguration] = on_autopilot_set,
	[METHOD_Operator_ServerHealth] = on_server_health,
	[METHOD_Internal_KeyringOperation] = on_keyring,
	[METHOD_ConnectCA_Roots] = on_ca_roots,
	[METHOD_ConnectCA_ConfigurationGet] = on_ca_config_get,
	[METHOD_ConnectCA_ConfigurationSet] = on_ca_config_set,
	[METHOD_ConnectCA_Sign] = on_ca_sign,
	[METHOD_ConnectCA_SignIntermediate] = on_ca_sign,
	[METHOD_Coordinate_Update] = on_coordinate_update,
	[METHOD_Coordinate_ListDatacenters] = on_coordinate_datacenters,
	[METHOD_Internal_EventFire] = on_event_fire,
	[METHOD_Agent_Stats] = on_agent_stats,
	[METHOD_Agent_Metrics] = on_status_ping, /* only the rule matters */
	[METHOD_Agent_Host] = on_status_ping,
	[METHOD_Agent_MayServe] = on_status_ping,
	[METHOD_Agent_Profile] = on_status_ping,
	[METHOD_Agent_Monitor] = on_agent_monitor,
	[METHOD_Agent_SetToken] = on_set_token,
	[METHOD_Agent_HealthStats] = on_routed,
	[METHOD_Agent_Services] = on_routed,
	[METHOD_Agent_ServicesAfter] = on_routed,
	[METHOD_Agent_Checks] = on_routed,
	[METHOD_Agent_RegisterService] = on_routed,
	[METHOD_Agent_DeregisterService] = on_routed,
	[METHOD_Agent_ServiceMaintenance] = on_routed,
	[METHOD_Agent_NodeMaintenance] = on_routed,
	[METHOD_Agent_RegisterCheck] = on_routed,
	[METHOD_Agent_DeregisterCheck] = on_routed,
	[METHOD_Agent_UpdateCheck] = on_routed,
	[METHOD_Agent_Reload] = on_routed,
	[METHOD_Agent_RemoteExec] = on_routed,
	[METHOD_Agent_EventHeard] = on_routed,
	[METHOD_Serf_Members] = on_routed,
	[METHOD_Serf_Stats] = on_routed,
	[METHOD_Serf_Size] = on_routed,
	[METHOD_Serf_Self] = on_routed,
	[METHOD_Serf_Leave] = on_routed,
	[METHOD_Serf_Join] = on_routed,
	[METHOD_Serf_Events] = on_routed,
	[METHOD_Serf_ForceLeave] = on_routed,
	[METHOD_Serf_Coordinates] = on_routed,
	[METHOD_Raft_Leave] = on_leave,
	[METHOD_Raft_Stats] = on_routed,
	[METHOD_Serf_MemberChanged] = on_member_changed,
	[METHOD_Serf_WANChanged] = on_wan_changed,
	[METHOD_Serf_EventHeard] = on_event_heard,
	[METHOD_Raft_Refused] = on_raft_refused,
	[METHOD_Raft_Committed] = on_raft_committed,
	[METHOD_Raft_State] = on_raft_state,
	[METHOD_Raft_Contact] = on_raft_contact,
	[METHOD_Raft_SnapshotWanted] = on_raft_snapshot_wanted,
	[METHOD_Raft_RestorePiece] = on_raft_restore_piece,
	[METHOD_Raft_TrySnapshot] = on_raft_try_snapshot,
	[METHOD_Snapshot_Open] = on_snapshot_open,
	[METHOD_Snapshot_Read] = on_routed,
	[METHOD_Snapshot_Write] = on_routed,
	[METHOD_Snapshot_Close] = on_routed,
	[METHOD_Edge_Reloaded] = on_reloaded,
	[METHOD_Edge_Monitor] = on_monitor,
	[METHOD_Edge_LogLine] = on_log_line,
};

static void
catalogd_open(struct daemon *d)
{
	struct catalogd *c = d->state;

	c->daemon = d;
	c->state = xcalloc(1, sizeof(*c->state));
	state_init(c->state);
	arena_init(&c->scratch);
	c->monitor_level = LOG_LEVEL_NONE;
	c->page = genpage_create(daemon_run_path(d, GENPAGE_FILE));
	propose_init(&c->proposals);
	watch_init(&c->watches);
	resolve_init(c);
	idmap_init(&c->usage.seen);
	agent_tokens_init(c);
	servers_init(c);
	auto_encrypt_open(c);
	router_init(c);
	token_cache_init(&c->token_cache);
	forward_init(c, handlers);
	leader_init(c);
	logins_open(c);
	ca_open(c);
	lock_delays_init(&c->lock_delays);
	TAILQ_INIT(&c->lock_waits);
	autopilot_init(c);
	coordinates_init(c);
	scans_init(c);
}

/* There is nothing to do before the other daemons connect. */
static void
catalogd_start(struct daemon *d)
{
	(void)d;
}

static void
catalogd_turn(struct daemon *d)
{
	struct catalogd *c = d->state;

	resolve_turn(c);
	lock_waits_turn(c);
	watch_turn(c);
	scans_turn(c);
	auto_encrypt_turn(c);
	retention_turn(c);
	if (trash_free_some(&c->trash))
		daemon_turn_again(d);
	c->turned_at = instant_now();
}

/* healthd has reconnected while we kept running, so only healthd restarted.
 * Tell it to take over the check results that the catalog still has. This must
 * be the first message on the edge. */
static void
healthd_up(struct catalogd *c, struct edge *edge)
{
	if (c->has_met_healthd)
		(void)edge_notify(
		    edge, METHOD_Edge_Resume, &empty_type, &(struct empty){});
	c->has_met_healthd = true;
}

static void
catalogd_on_peer(struct daemon *d, struct edge *edge, bool is_up)
{
	struct catalogd *c = d->state;
	enum daemon_id peer = edge_peer(edge);

	if (peer == DAEMON_healthd && is_up)
		healthd_up(c, edge);
	if (is_up) {
		monitor_peer_up(c, edge);
		auto_encrypt_tell(c, peer);
	} else if (peer == DAEMON_httpd)
		monitor_httpd_down(c);
	if (peer == DAEMON_gossipd && is_up) {
		leader_gossipd_up(c);
		router_gossipd_up(c);
	}
	if (peer != DAEMON_raftd)
		return;
	if (is_up) {
		agent_tokens_raftd_up(c);
		raftd_up(c);
	} else
		raftd_down(c);
}

int
main(int argc, char **argv)
{
	static const struct daemon_spec spec = {
		.id = DAEMON_catalogd,
		.state_size = sizeof(struct catalogd),
		.has_workers = true,
		.open = catalogd_open,
		.start = catalogd_start,
		.reload = agent_tokens_reload,
		.turn = catalogd_turn,
		.on_peer = catalogd_on_peer,
		.handlers = handlers,
		.intercept = agent_tokens_intercept,
		.guard = &edge_guard,
	};

	if (argc == 1 && strcmp(argv[0], FORKER_NAME) == 0)
		return (ca_forker_main(argv[0]));
	return (daemon_main(&spec, argc, argv));
}
