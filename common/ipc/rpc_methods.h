/*
 * Every request and every notice that one daemon sends to another, one row
 * each. A method without an ACL rule does not compile.
 *
 *   service, method   Consul's name: "KVS.Get" (Agent, Serf, Raft, Peer and
 *                     Edge are our own, and never leave the machine)
 *   owner             the daemon that answers; catalogd forwards requests to
 *                     the other owners
 *   request, reply    struct tables (common/model/), which only
 *                     rpc_methods.c includes
 *   kind              READ, WRITE (through the Raft log), LOCAL (this agent
 *                     only), AGAIN (local and idempotent, so it may be
 *                     retried), NOTICE (no answer)
 *   rule              what an ACL token must grant (catalogd/acl/rule.h)
 *   from              the edges that may carry the request (catalogd: it
 *                     forwards or makes the request itself)
 *
 * During an upgrade, daemons of two builds talk to each other. They know
 * methods and fields by name, so either may be added, moved or removed: an
 * unknown method is refused, an unknown field is skipped, and a missing one is
 * zero. A name must keep its kind and its meaning.
 */
#ifndef COMMON_RPC_METHODS_H
#define COMMON_RPC_METHODS_H

#include "common/base/wiring.h"
#include "common/model/acl_types.h"
#include "common/model/oidc_types.h"

/* clang-format off */
#define ASK	(FROM(httpd) | FROM(healthd))
#define DNS	FROM(dnsd)
#define ROUTED	FROM(catalogd)
/* Other agents may call these over port 8300; raftd forwards them unchanged.
 * Any other method is answered with `rpc: can't find method`. */
#define PEER	FROM(raftd)

/* The methods about the cluster and its data. */
#define CLUSTER_METHODS(X) \
	X(Catalog, Register,         catalogd, register_request,         empty,                       WRITE,  REGISTER,      ASK | PEER)    \
	X(Catalog, Deregister,       catalogd, deregister_request,       empty,                       WRITE,  DEREGISTER,    ASK | PEER)    \
	X(Catalog, ListDatacenters,  catalogd, datacenters_request,      texts,                       READ,   ANYONE,        FROM(httpd) | PEER) \
	X(Catalog, ListNodes,        catalogd, dc_specific_request,      indexed_nodes,               READ,   FILTERED,      ASK | DNS | PEER) \
	X(Catalog, ListServices,     catalogd, dc_specific_request,      indexed_services,            READ,   FILTERED,      ASK | PEER) \
	X(Catalog, ServiceNodes,     catalogd, service_specific_request, indexed_service_nodes,       READ,   FILTERED,      FROM(httpd) | DNS | PEER) \
	X(Catalog, NodeServices,     catalogd, node_specific_request,    indexed_node_services,       READ,   FILTERED,      FROM(httpd) | DNS | PEER) \
	X(Catalog, NodeServiceList,  catalogd, node_specific_request,    indexed_node_service_list,   READ,   FILTERED,      ASK | PEER) \
	X(Catalog, ServiceList,      catalogd, dc_specific_request,      indexed_service_list,        READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Catalog, GatewayServices,  catalogd, service_specific_request, indexed_gateway_services,    READ,   GATEWAY_READ,  FROM(httpd) | PEER) \
	X(Catalog, Withdraw,         catalogd, traffic_mark_request,     empty,                       WRITE,  TRAFFIC_MARK,  FROM(httpd) | PEER) \
	X(Catalog, Withdrawals,      catalogd, dc_specific_request,      indexed_traffic_marks,       READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Catalog, FloorApply,       catalogd, safeguard_request,        safeguard,                   WRITE,  FLOOR_WRITE,   FROM(httpd) | PEER) \
	X(Catalog, FloorList,        catalogd, dc_specific_request,      indexed_safeguards,          READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Catalog, FloorHolds,       catalogd, deregister_request,       boolean,                     READ,   DEREGISTER,    FROM(healthd) | PEER) \
	X(Catalog, VirtualIPForService, catalogd, service_specific_request, text,                     READ,   TOKEN,         PEER) \
	X(Health,  ChecksInState,    catalogd, checks_in_state_request,  indexed_health_checks,       READ,   FILTERED,      ASK | PEER) \
	X(Health,  NodeChecks,       catalogd, node_specific_request,    indexed_health_checks,       READ,   FILTERED,      ASK | PEER) \
	X(Health,  ServiceChecks,    catalogd, service_specific_request, indexed_health_checks,       READ,   FILTERED,      ASK | PEER) \
	X(Health,  ServiceNodes,     catalogd, service_specific_request, indexed_check_service_nodes, READ,   FILTERED,      ASK | DNS | PEER) \
	X(Health,  Counts,           catalogd, dc_specific_request,      indexed_instance_counts,     READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Health,  SharedResults,    catalogd, check_results_request,    check_results,               READ,   RESULTS_READ,  FROM(httpd) | PEER) \
	X(KVS,     Apply,            catalogd, kvs_request,              boolean,                     WRITE,  KEY_WRITE,     ASK | PEER) \
	X(KVS,     Get,              catalogd, key_request,              indexed_dir_entries,         READ,   KEY_READ,      ASK | PEER) \
	X(KVS,     List,             catalogd, key_request,              indexed_dir_entries,         READ,   KEY_LIST,      ASK | PEER) \
	X(KVS,     ListKeys,         catalogd, key_list_request,         indexed_key_list,            READ,   KEY_NAMES,     FROM(httpd) | PEER) \
	X(KVS,     At,               catalogd, key_past_request,         indexed_dir_entries,         READ,   KEY_PAST,      FROM(httpd) | PEER) \
	X(KVS,     History,          catalogd, key_past_request,         indexed_key_history,         READ,   KEY_PAST,      FROM(httpd) | PEER) \
	X(KVS,     Rollback,         catalogd, rollback_request,         txn_response,                WRITE,  KEY_ROLLBACK,  FROM(httpd) | PEER) \
	X(KVS,     Forget,           catalogd, forget_request,           empty,                       WRITE,  KEY_FORGET,    FROM(httpd) | PEER) \
	X(KVS,     Forgotten,        catalogd, empty,                    applied_index,               LOCAL,  ANYONE,        PEER) \
	X(Session, Apply,            catalogd, session_request,          text,                        WRITE,  SESSION_WRITE, FROM(httpd) | PEER) \
	X(Session, Get,              catalogd, session_specific_request, indexed_sessions,            READ,   SESSION_READ,  FROM(httpd) | PEER) \
	X(Session, List,             catalogd, session_specific_request, indexed_sessions,            READ,   SESSION_READ,  FROM(httpd) | PEER) \
	X(Session, NodeSessions,     catalogd, node_specific_request,    indexed_sessions,            READ,   SESSION_READ,  FROM(httpd) | PEER) \
	X(Session, Renew,            catalogd, session_specific_request, indexed_sessions,            READ,   SESSION_RENEW, FROM(httpd) | PEER) \
	X(Txn,     Apply,            catalogd, txn_request,              txn_response,                WRITE,  TOKEN,         FROM(httpd) | PEER) \
	X(Txn,     Read,             catalogd, txn_read_request,         txn_read_response,           READ,   TOKEN,         FROM(httpd) | PEER) \
	X(ConfigEntry, Apply,        catalogd, config_entry_request,     boolean,                     WRITE,  ENTRY_WRITE,   FROM(httpd) | PEER) \
	X(ConfigEntry, Delete,       catalogd, config_entry_request,     entry_deletion,              WRITE,  ENTRY_WRITE,   FROM(httpd) | PEER) \
	X(ConfigEntry, Get,          catalogd, config_entry_query,       config_entry_found,          READ,   ENTRY_READ,    FROM(httpd) | PEER) \
	X(ConfigEntry, List,         catalogd, config_entry_query,       indexed_config_entries,      READ,   FILTERED,      FROM(httpd) | PEER) \
	X(ConfigEntry, ListAll,      catalogd, dc_specific_request,      all_config_entries,          READ,   FILTERED,      FROM(httpd) | PEER) \
	X(DiscoveryChain, Get,       catalogd, chain_request,            chain_response,              READ,   CHAIN_READ,    FROM(httpd) | PEER) \
	X(ConfigEntry, ResolveServiceConfig, catalogd, defaults_request, defaults_response,           READ,   DEFAULTS_READ, FROM(healthd) | PEER) \
	X(Changes, Read,             catalogd, changes_request,          changes_reply,               READ,   CHANGES,       ASK | PEER) \
	X(Views,   Check,            catalogd, view_check,               version_vector,              READ,   ANYONE,        FROM(httpd) | PEER) \
	X(Intention, Apply,          catalogd, intention_request,        text,                        WRITE,  INTENTION_WRITE, FROM(httpd) | PEER) \
	X(Intention, Get,            catalogd, intention_query,          indexed_intentions,          READ,   INTENTION_READ, FROM(httpd) | PEER) \
	X(Intention, List,           catalogd, dc_specific_request,      indexed_intentions,          READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Intention, Match,          catalogd, intention_query,          intention_matches,           READ,   INTENTION_MATCH, FROM(httpd) | PEER) \
	X(Intention, Check,          catalogd, intention_query,          intention_verdict,           READ,   INTENTION_CHECK, FROM(httpd) | PEER) \
	X(Status,  Leader,           catalogd, dc_specific_request,      text,                        READ,   ANYONE,        ASK | PEER) \
	X(Status,  Peers,            catalogd, dc_specific_request,      texts,                       READ,   ANYONE,        FROM(httpd) | PEER) \
	X(Status,  Ping,             catalogd, empty,                    empty,                       READ,   ANYONE,        PEER) \
	X(Status,  Quota,            catalogd, empty,                    status_quota,                LOCAL,  ANYONE,        PEER) \
	X(Status,  Backup,           catalogd, empty,                    status_backup,               LOCAL,  ANYONE,        PEER) \
	X(Status,  ConsulClients,    catalogd, empty,                    texts,                       LOCAL,  ANYONE,        PEER) \
	X(Status,  Services,         catalogd, agent_caller,             status_services,             LOCAL,  TOKEN,         PEER) \
	X(Status,  Causes,           catalogd, agent_caller,             raft_report,                 LOCAL,  TOKEN,         PEER) \
	X(Status,  Load,             catalogd, agent_caller,             load_report,                 LOCAL,  OPERATOR_READ, PEER) \
	X(Status,  Unshared,         catalogd, why_sharing_request,      why_sharing,                 LOCAL,  TOKEN,         PEER) \
	X(Status,  StreamCount,      catalogd, empty,                    stream_count,                LOCAL,  ANYONE,        PEER) \
	X(Status,  Proxies,          catalogd, served_query,             served_proxies,              LOCAL,  TOKEN,         PEER) \
	X(Status,  Readers,          catalogd, readers_poll,             readers_batch,               LOCAL,  READERS_POLL,  PEER) \
	X(Status,  ReadersReport,    catalogd, readers_delivery,         readers_questions,           LOCAL,  READERS_REPORT, PEER) \
	X(Status,  Compare,          catalogd, compare_request,          compare_reply,               LOCAL,  ANYONE,        PEER) \
	X(Status,  Prove,            catalogd, empty,                    raft_report,                 LOCAL,  ANYONE,        PEER) \
	X(Status,  Dropped,          catalogd, dropped_servers,          dropped_servers,             LOCAL,  ANYONE,        PEER) \
	X(Status,  Witness,          gossipd,  serf_names,               serf_testimony,              LOCAL,  ANYONE,        ROUTED | PEER) \
	X(Status,  ForgetServer,     catalogd, serf_force_leave_request, boolean,                     LOCAL,  OPERATOR_WRITE, PEER) \
	X(Status,  RaftStats,        raftd,    empty,                    raft_report,                 LOCAL,  ANYONE,        PEER)   \
	X(Internal, NodeInfo,        catalogd, node_specific_request,    indexed_node_dump,           READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Internal, NodeDump,        catalogd, dc_specific_request,      indexed_node_dump,           READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Internal, ServiceDump,     catalogd, service_summary_request,  service_summaries,           READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Internal, GatewayServiceDump, catalogd, service_specific_request, indexed_service_dump,     READ,   GATEWAY_READ,  FROM(httpd) | PEER) \
	X(Internal, Topology,        catalogd, topology_query,           indexed_topology,            READ,   TOKEN,         FROM(httpd) | PEER) \
	X(Internal, TokenRights,     catalogd, acl_rights_request,       acl_rights,                  READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(Internal, ProxyConfig,     catalogd, proxy_query,              proxy_found,                 READ,   TOKEN,         FROM(httpd) | PEER) \
	X(Internal, VirtualAddress,  catalogd, virtual_query,            virtual_found,               READ,   TOKEN,         FROM(httpd) | DNS | PEER) \
	X(Internal, AssignManualServiceVIPs, catalogd, manual_ips_request, manual_ips_reply,          WRITE,  TOKEN,         FROM(httpd) | PEER) \
	X(Internal, APIGateway,      catalogd, api_gateway_query,        gateway_inputs,                  READ,   GATEWAY_SELF,  FROM(httpd) | PEER) \
	X(Internal, InferredUpstreams, catalogd, inferred_query,         inferred_upstreams,          READ,   TOKEN,         FROM(httpd) | PEER) \
	X(Internal, IntentionUpstreams, catalogd, service_specific_request, indexed_service_list,     READ,   FILTERED,      PEER) \
	X(Internal, IntentionUpstreamsDestination, catalogd, service_specific_request, indexed_service_list,     READ,   FILTERED,      PEER) \
	X(Internal, ServiceGateways, catalogd, service_specific_request, indexed_check_service_nodes, READ,   GATEWAY_READ,  PEER) \
	X(Internal, EventFire,       catalogd, event_fire_request,       event_fire_response,         READ,   EVENT_WRITE,   FROM(httpd) | PEER) \
	X(Operator, RaftGetConfiguration, catalogd, dc_specific_request, raft_configuration_response, READ,   OPERATOR_READ, FROM(httpd) | PEER) \
	X(Operator, RaftRemovePeerByAddress, catalogd, raft_remove_peer_request,   empty,                       WRITE,  OPERATOR_WRITE, FROM(httpd) | PEER) \
	X(Operator, RaftRemovePeerByID, catalogd, raft_remove_peer_request,   empty,                       WRITE,  OPERATOR_WRITE, FROM(httpd) | PEER) \
	X(Operator, RaftTransferLeader, catalogd, raft_remove_peer_request,  empty,                       WRITE,  OPERATOR_WRITE, FROM(httpd) | PEER) \
	X(Operator, AutopilotGetConfiguration, catalogd, dc_specific_request,        autopilot_config,            READ,   OPERATOR_READ, FROM(httpd) | PEER) \
	X(Operator, AutopilotSetConfiguration, catalogd, autopilot_set_config_request, boolean,                     WRITE,  OPERATOR_WRITE, FROM(httpd) | PEER) \
	X(Operator, BackupDone,     catalogd, backup_done,                empty,                       WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(Operator, ConfirmPrimary, catalogd, dc_specific_request,        boolean,                     WRITE,  OPERATOR_WRITE, FROM(httpd) | PEER) \
	X(Operator, LimitApply,     catalogd, safeguard_request,          safeguard,                   WRITE,  OPERATOR_WRITE, FROM(httpd) | PEER) \
	X(Operator, LimitList,      catalogd, dc_specific_request,        indexed_safeguards,          READ,   OPERATOR_READ, FROM(httpd) | PEER) \
	X(Operator, ServerHealth,   catalogd, dc_specific_request,        leader_report,               READ,   OPERATOR_READ, FROM(httpd) | PEER) \
	X(Operator, Usage,          catalogd, dc_specific_request,        indexed_usage,               READ,   OPERATOR_READ, FROM(httpd) | PEER) \
	X(Operator, Readers,        catalogd, readers_request,            readers_answer,              READ,   READERS,       FROM(httpd) | PEER) \
	X(Internal, KeyringOperation, catalogd, keyring_request,            keyring_responses,           LOCAL,  KEYRING,       FROM(httpd) | PEER) \
	X(ConnectCA, Roots,            catalogd, dc_specific_request,    indexed_ca_roots,            READ,   ANYONE,        FROM(httpd) | PEER) \
	X(ConnectCA, ConfigurationGet, catalogd, dc_specific_request,    ca_configuration,            READ,   OPERATOR_WRITE, FROM(httpd) | PEER) \
	X(ConnectCA, ConfigurationSet, catalogd, ca_request,             empty,                       WRITE,  OPERATOR_WRITE, FROM(httpd) | PEER) \
	X(ConnectCA, Sign,             catalogd, ca_sign_request,        issued_cert,                 WRITE,  TOKEN,         FROM(httpd) | PEER) \
	X(ConnectCA, SignIntermediate, catalogd, ca_sign_request,        text,                        WRITE,  OPERATOR_WRITE, PEER) \
	X(Enroll,    Join,             catalogd, join_request,           join_reply,                  WRITE,  ANYONE,         PEER) \
	X(Enroll,    Certify,          catalogd, certify_request,        certify_reply,               LOCAL,  ANYONE,         PEER) \
	X(Enroll,    TokenCreate,      catalogd, join_token_request,     join_token_created,          WRITE,  ACL_WRITE,      FROM(httpd) | PEER) \
	X(Enroll,    TokenRevoke,      catalogd, enroll_removal,         empty,                       WRITE,  ACL_WRITE,      FROM(httpd) | PEER) \
	X(Enroll,    TokenList,        catalogd, dc_specific_request,    indexed_join_tokens,         READ,   ACL_READ,       FROM(httpd) | PEER) \
	X(Enroll,    MachineAdd,       catalogd, machine_request,        empty,                       WRITE,  ACL_WRITE,      FROM(httpd) | PEER) \
	X(Enroll,    MachineRemove,    catalogd, enroll_removal,         empty,                       WRITE,  ACL_WRITE,      FROM(httpd) | PEER) \
	X(Enroll,    MachineList,      catalogd, dc_specific_request,    indexed_machines,            READ,   ACL_READ,       FROM(httpd) | PEER) \
	X(Enroll,    TrustGet,         catalogd, dc_specific_request,    trust_report,                READ,   ACL_READ,       FROM(httpd) | PEER) \
	X(Enroll,    TrustSet,         catalogd, trust_request,          empty,                       WRITE,  ACL_WRITE,      FROM(httpd) | PEER) \
	X(Shared,  Apply,            catalogd, shared_request,           boolean,                     WRITE,  SHARED_WRITE,  FROM(healthd) | PEER) \
	X(Shared,  Update,           catalogd, shared_update,            boolean,                     READ,   SHARED_UPDATE, FROM(healthd) | PEER) \
	X(Shared,  List,             catalogd, shared_query,             shared_list,                 READ,   SHARED_READ,   FROM(healthd) | PEER) \
	X(Shared,  Report,           catalogd, shared_report,            boolean,                     WRITE,  ANYONE,        FROM(healthd)) \
	X(Shared,  Reap,             catalogd, shared_report,            boolean,                     WRITE,  ANYONE,        FROM(healthd)) \
	X(Shared,  Confirm,          catalogd, shared_question,          shared_opinion,              AGAIN,  ANYONE,        FROM(healthd)) \
	X(Shared,  Probe,            catalogd, shared_question,          shared_opinion,              LOCAL,  ANYONE,        PEER) \
	X(Shared,  NextReturn,       catalogd, text,                     shared_instance,             AGAIN,  ANYONE,        FROM(healthd)) \
	X(Shared,  Release,          catalogd, shared_request,           boolean,                     WRITE,  ANYONE,        FROM(healthd) | PEER) \
	X(Coordinate, Update,         catalogd, coordinate_update_request,  empty,                       WRITE,  COORD_WRITE,   FROM(httpd) | FROM(gossipd) | PEER) \
	X(Coordinate, ListDatacenters, catalogd, datacenters_request,        datacenter_maps,             READ,   ANYONE,        FROM(httpd) | PEER) \
	X(Coordinate, ListNodes,      catalogd, dc_specific_request,        indexed_coordinates,         READ,   FILTERED,      FROM(httpd) | PEER) \
	X(Coordinate, Node,           catalogd, node_specific_request,      indexed_coordinates,         READ,   COORD_READ,    FROM(httpd) | PEER) \
	X(FederationState, Apply,     catalogd, federation_state_request,   boolean,                     WRITE,  OPERATOR_WRITE, PEER) \
	X(FederationState, Get,       catalogd, federation_state_query,     federation_state_response,   READ,   OPERATOR_READ, FROM(httpd) | PEER) \
	X(FederationState, ListMeshGateways, catalogd, dc_specific_request, indexed_mesh_gateways,       READ,   FILTERED,      FROM(httpd) | PEER) \
	X(FederationState, List,      catalogd, dc_specific_request,        indexed_federation_states,   READ,   OPERATOR_READ, FROM(httpd) | PEER) \
	X(PreparedQuery, Apply,         catalogd, prepared_query_request,                text,                            WRITE,  QUERY_WRITE,   FROM(httpd) | PEER) \
	X(PreparedQuery, Get,           catalogd, prepared_query_specific_request,       indexed_prepared_queries,        READ,   QUERY_READ,    FROM(httpd) | PEER) \
	X(PreparedQuery, List,          catalogd, dc_specific_request,                   indexed_prepared_queries,        READ,   FILTERED,      FROM(httpd) | PEER) \
	X(PreparedQuery, Explain,       catalogd, prepared_query_execute_request,        prepared_query_explain_response, READ,   QUERY_EXPLAIN, FROM(httpd) | PEER) \
	X(PreparedQuery, Execute,       catalogd, prepared_query_execute_request,        prepared_query_execute_response, READ,   FILTERED,      FROM(httpd) | DNS | PEER) \
	X(PreparedQuery, ExecuteRemote, catalogd, prepared_query_execute_remote_request, prepared_query_execute_response, READ,   FILTERED,      PEER)

/* The methods of the ACL system. Most of their requests are ACL_FACES. */
#define ACL_METHODS(X) \
	X(ACL,     BootstrapTokens,   catalogd, acl_bootstrap_request,   acl_token,                  WRITE,  ANYONE,        FROM(httpd) | PEER) \
	X(ACL,     TokenRead,         catalogd, acl_token_get,           acl_token_found,            READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     TokenList,         catalogd, acl_token_list,          acl_token_stubs,            READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     TokenBatchRead,    catalogd, acl_tokens_get,          acl_tokens_found,           READ,   TOKEN,         PEER) \
	X(ACL,     TokenSet,          catalogd, acl_token_set,           acl_token,                  WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     TokenClone,        catalogd, acl_token_set,           acl_token,                  WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     TokenDelete,       catalogd, acl_token_delete,        text,                       WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     PolicyRead,        catalogd, acl_policy_get,          acl_policy_found,           READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     PolicyList,        catalogd, acl_list,                acl_policy_stubs,           READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     PolicyBatchRead,   catalogd, acl_policies_get,        acl_policies_found,         READ,   TOKEN,         PEER) \
	X(ACL,     PolicyResolve,     catalogd, acl_policies_get,        acl_policies_found,         READ,   TOKEN,         PEER) \
	X(ACL,     PolicySet,         catalogd, acl_policy_set,          acl_policy,                 WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     PolicyDelete,      catalogd, acl_policy_delete,       text,                       WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     RoleRead,          catalogd, acl_role_get,            acl_role_found,             READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     RoleList,          catalogd, acl_role_list,           acl_roles_found,            READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     RoleBatchRead,     catalogd, acl_roles_get,           acl_roles_found,            READ,   TOKEN,         PEER) \
	X(ACL,     RoleResolve,       catalogd, acl_roles_get,           acl_roles_found,            READ,   TOKEN,         PEER) \
	X(ACL,     RoleSet,           catalogd, acl_role_set,            acl_role,                   WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     RoleDelete,        catalogd, acl_role_delete,         text,                       WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     BindingRuleRead,   catalogd, acl_binding_rule_get,    acl_binding_rule_found,     READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     BindingRuleList,   catalogd, acl_binding_rule_list,   acl_binding_rules_found,    READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     BindingRuleSet,    catalogd, acl_binding_rule_set,    acl_binding_rule,           WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     BindingRuleDelete, catalogd, acl_binding_rule_delete, boolean,                    WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     AuthMethodRead,    catalogd, acl_auth_method_get,     acl_auth_method_found,      READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     AuthMethodList,    catalogd, acl_list,                acl_auth_method_stubs,      READ,   ACL_READ,      FROM(httpd) | PEER) \
	X(ACL,     AuthMethodSet,     catalogd, acl_auth_method_set,     acl_auth_method,            WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     AuthMethodDelete,  catalogd, acl_auth_method_delete,  boolean,                    WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     Login,             catalogd, acl_login_request,       acl_token,                  WRITE,  ANYONE,        FROM(httpd) | PEER) \
	X(ACL,     OIDCMethods,       catalogd, oidc_methods_request,    oidc_methods,               READ,   ANYONE,        FROM(httpd) | PEER) \
	X(ACL,     OIDCAuthURL,       catalogd, oidc_url_request,        oidc_url,                   READ,   ANYONE,        FROM(httpd) | PEER) \
	X(ACL,     OIDCCallback,      catalogd, oidc_callback_request,   acl_token,                  WRITE,  ANYONE,        FROM(httpd) | PEER) \
	X(ACL,     Logout,            catalogd, acl_logout_request,      boolean,                    WRITE,  TOKEN,         FROM(httpd) | PEER) \
	X(ACL,     Authorize,         catalogd, acl_authorize_request,   acl_authorize_response,     READ,   TOKEN,         FROM(httpd) | PEER) \
	X(ACL,     ReplicationStatus, catalogd, dc_specific_request,     acl_replication_status,     READ,   ANYONE,        FROM(httpd) | PEER) \
	X(ACL,     Bootstrap,         catalogd, dc_specific_request,     acl_legacy,                 WRITE,  ANYONE,        FROM(httpd) | PEER) \
	X(ACL,     Apply,             catalogd, acl_legacy_request,      text,                       WRITE,  ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     Get,               catalogd, acl_legacy_get,          acl_legacy_found,           READ,   ANYONE,        FROM(httpd) | PEER) \
	X(ACL,     List,              catalogd, dc_specific_request,     acl_legacy_found,           READ,   ACL_WRITE,     FROM(httpd) | PEER) \
	X(ACL,     Translate,         catalogd, acl_translate_request,   text,                       AGAIN,  ACL_READ,      FROM(httpd)) \
	X(ACL,     GetPolicy,         catalogd, acl_get_policy_request,  acl_get_policy_response,    READ,   ANYONE,        PEER)

/* The methods and notices that concern a single agent. */
#define AGENT_METHODS(X) \
	X(Agent,   Stats,            catalogd, agent_caller,             stats,                       LOCAL,  AGENT_READ,    FROM(httpd)) \
	X(Agent,   Status,           catalogd, agent_caller,             agent_status,                AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Agent,   Load,             catalogd, agent_caller,             load_report,                 AGAIN,  OPERATOR_READ, FROM(httpd)) \
	X(Agent,   BackupTried,      catalogd, backup_tried,             empty,                       AGAIN,  ACL_WRITE,     FROM(httpd)) \
	X(Agent,   Metrics,          catalogd, agent_caller,             empty,                       AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Agent,   Monitor,          catalogd, agent_caller,             empty,                       AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Agent,   Host,             catalogd, agent_caller,             empty,                       AGAIN,  OPERATOR_READ, FROM(httpd)) \
	X(Agent,   Profile,          catalogd, agent_caller,             empty,                       AGAIN,  OPERATOR_READ, FROM(httpd)) \
	X(Agent,   SetToken,         catalogd, agent_set_token,          empty,                       AGAIN,  AGENT_WRITE,   FROM(httpd)) \
	X(Agent,   HealthStats,      healthd,  agent_caller,             stats,                       AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Agent,   Services,         healthd,  empty,                    agent_services,              AGAIN,  ANYONE,        FROM(gossipd)) \
	X(Agent,   ServicesAfter,    healthd,  agent_services_request,   agent_services,              AGAIN,  FILTERED,      ASK) \
	X(Agent,   Checks,           healthd,  agent_services_request,   agent_checks,                AGAIN,  FILTERED,      FROM(httpd)) \
	X(Agent,   OwnHealth,        healthd,  empty,                    own_health,                  AGAIN,  ANYONE,        DNS) \
	X(Agent,   CheckResults,     healthd,  check_results_request,    check_results,               AGAIN,  RESULTS_READ,  FROM(httpd) | ROUTED) \
	X(Agent,   RegisterService,  healthd,  agent_register_service,   agent_needs,                 AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   DeregisterService, healthd,  agent_id,                 agent_needs,                 AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   ServiceMaintenance, healthd,  agent_maintenance,        agent_needs,                 AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   NodeMaintenance,  healthd,  agent_maintenance,        empty,                       AGAIN,  OWN_NODE,      FROM(httpd)) \
	X(Agent,   RegisterCheck,    healthd,  agent_register_check,     agent_needs,                 AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   DeregisterCheck,  healthd,  agent_id,                 agent_needs,                 AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   UpdateCheck,      healthd,  agent_check_update,       agent_needs,                 AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   SharedRun,        healthd,  shared_batch,             empty,                       AGAIN,  ANYONE,        ROUTED) \
	X(Agent,   SharedUpdate,     healthd,  shared_update,            boolean,                     AGAIN,  ANYONE,        ROUTED) \
	X(Agent,   SharedProbe,      healthd,  shared_check,             shared_opinion,              AGAIN,  ANYONE,        ROUTED) \
	X(Agent,   Unshared,         healthd,  text,                     why_sharing,                 AGAIN,  ANYONE,        ROUTED) \
	X(Agent,   RemoteExec,       healthd,  user_event_entry,         empty,                       LOCAL,  ANYONE,        FROM(gossipd)) \
	X(Agent,   EventHeard,       healthd,  empty,                    empty,                       AGAIN,  ANYONE,        FROM(gossipd)) \
	X(Agent,   Reload,           healthd,  agent_caller,             reload_report,               AGAIN,  AGENT_WRITE,   FROM(httpd)) \
	X(Serf,    Members,          gossipd,  serf_members_request,     serf_members,                AGAIN,  FILTERED,      FROM(httpd)) \
	X(Serf,    Stats,            gossipd,  agent_caller,             stats,                       AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Serf,    Size,             gossipd,  empty,                    stats,                       AGAIN,  ANYONE,        FROM(healthd)) \
	X(Serf,    Self,             gossipd,  serf_members_request,     serf_members,                AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Serf,    Leave,            gossipd,  agent_caller,             empty,                       LOCAL,  AGENT_WRITE,   FROM(httpd)) \
	X(Serf,    Join,             gossipd,  serf_join_request,        serf_joined,                 AGAIN,  AGENT_WRITE,   FROM(httpd)) \
	X(Serf,    ForceLeave,       gossipd,  serf_force_leave_request, empty,                       LOCAL,  OPERATOR_WRITE, FROM(httpd)) \
	X(Serf,    Coordinates,      gossipd,  serf_members_request,     coordinates,                 AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Serf,    Events,           gossipd,  serf_events_request,      user_events,                 AGAIN,  FILTERED,      ASK) \
	X(Serf,    FireEvent,        gossipd,  serf_fire_request,        empty,                       LOCAL,  ANYONE,        ROUTED) \
	X(Serf,    Resolve,          gossipd,  text,                     texts,                       LOCAL,  ANYONE,        ROUTED) \
	X(Serf,    Keyring,          gossipd,  serf_keyring_request,     serf_keyring_reply,          LOCAL,  ANYONE,        ROUTED) \
	X(Serf,    PrimaryKey,       gossipd,  empty,                    text,                        LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    Stats,            raftd,    agent_caller,             stats,                       AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Raft,    KeepToken,        raftd,    agent_set_token,          empty,                       LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    KeptTokens,       raftd,    kept_tokens_request,      kept_tokens,                 LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    KeepTrust,        raftd,    kept_trust,               empty,                       LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    KeptTrust,        raftd,    empty,                    kept_trust,                  LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    Configuration,    raftd,    empty,                    raft_configuration_response, LOCAL,  OPERATOR_READ, ROUTED) \
	X(Raft,    Verify,           raftd,    empty,                    empty,                       LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    Prove,            raftd,    empty,                    raft_report,                 LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    AddVoter,         raftd,    raft_change_request,      empty,                       LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    AddNonvoter,      raftd,    raft_change_request,      empty,                       LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    RemoveServer,     raftd,    raft_change_request,      empty,                       LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    Leave,            catalogd, raft_leave,               empty,                       LOCAL,  ANYONE,        FROM(gossipd)) \
	X(Raft,    Transfer,         raftd,    raft_change_request,      empty,                       LOCAL,  ANYONE,        ROUTED) \
	X(Peer,    Exchange,         raftd,    peer_exchange,            text,                        LOCAL,  ANYONE,        ROUTED) \
	X(Peer,    Forward,          raftd,    peer_forward,             peer_reply,                  LOCAL,  ANYONE,        ROUTED) \
	X(Peer,    Certify,          raftd,    peer_forward,             peer_reply,                  LOCAL,  ANYONE,        ROUTED) \
	X(Agent,   Authorize,        catalogd, acl_authorize_request,    acl_authorize_response,      AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   Templates,        catalogd, agent_caller,             empty,                       AGAIN,  ACL_READ,      FROM(httpd)) \
	X(Agent,   OwnRights,        catalogd, acl_rights_request,       acl_rights,                  AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   MayServe,         catalogd, service_claim,            empty,                       AGAIN,  SERVE,         FROM(httpd)) \
	X(Agent,   AnonymousUsage,   catalogd, datacenters_request,      acl_usage,                   AGAIN,  AGENT_READ,    FROM(httpd)) \
	X(Agent,   WhyAgent,         catalogd, agent_caller,             why_agent,                   AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   WhyRights,        catalogd, why_rights_request,       why_rights,                  AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   WhyHidden,        catalogd, empty,                    why_hidden,                  AGAIN,  ANYONE,        DNS | FROM(httpd)) \
	X(Agent,   WhyAnswer,        dnsd,     why_question,             why_answer,                  AGAIN,  CATALOG_READ,  FROM(httpd)) \
	X(Agent,   WhySync,          healthd,  agent_caller,             why_sync,                    AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   WhySharing,       catalogd, why_sharing_request,      why_sharing,                 AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   WhyProxies,       catalogd, served_query,             served_proxies,              AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   Proxies,          httpd,    served_query,             served_proxies,              AGAIN,  ANYONE,        ROUTED) \
	X(Agent,   ProxiesLeft,      catalogd, served_keys,              served_keys,                 AGAIN,  ANYONE,        FROM(httpd)) \
	X(Agent,   Readers,          httpd,    readers_name,             readers_table,               AGAIN,  ANYONE,        ROUTED) \
	X(Agent,   MayWatchServers,  catalogd, agent_caller,             empty,                       AGAIN,  TOKEN,         FROM(httpd)) \
	X(Agent,   ReadyServers,     catalogd, ready_query,              ready_servers,               AGAIN,  ANYONE,        FROM(httpd)) \
	X(Agent,   DNSQuery,         dnsd,     relayed_question,         relayed_answer,              AGAIN,  TOKEN,         FROM(httpd)) \
	X(Snapshot, Open,            catalogd, snapshot_request,         snapshot_opened,             LOCAL,  ACL_WRITE,     FROM(httpd) | FROM(raftd)) \
	X(Snapshot, Read,            raftd,    snapshot_handle,          snapshot_bytes,              LOCAL,  ANYONE,        FROM(httpd)) \
	X(Snapshot, Write,           raftd,    snapshot_write,           snapshot_bytes,              LOCAL,  ANYONE,        FROM(httpd)) \
	X(Snapshot, Close,           raftd,    snapshot_handle,          empty,                       LOCAL,  ANYONE,        FROM(httpd)) \
	X(Raft,    OpenSnapshot,     raftd,    raft_snapshot_open,       snapshot_opened,             LOCAL,  ANYONE,        ROUTED) \
	X(Raft,    TrySnapshot,      catalogd, snapshot_piece,           tried_piece,                 LOCAL,  ANYONE,        FROM(raftd)) \
	X(Raft,    AmendSnapshot,    catalogd, amendment_request,        amendment,                   LOCAL,  ANYONE,        FROM(raftd)) \
	\
	X(Serf,    MemberChanged,    catalogd, serf_member,              empty,                       NOTICE, ANYONE,        FROM(gossipd)) \
	X(Serf,    WANChanged,       catalogd, serf_member,              empty,                       NOTICE, ANYONE,        FROM(gossipd)) \
	X(Serf,    EventHeard,       catalogd, user_event_entry,         empty,                       NOTICE, ANYONE,        FROM(gossipd)) \
	X(Serf,    Searched,         catalogd, empty,                    empty,                       NOTICE, ANYONE,        FROM(gossipd)) \
	X(Serf,    Absent,           catalogd, serf_names,               empty,                       NOTICE, ANYONE,        FROM(gossipd)) \
	X(Serf,    ACLsReady,        gossipd,  empty,                    empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Serf,    LogID,            gossipd,  text,                     empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Serf,    Missing,          gossipd,  text,                     empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Serf,    Move,             gossipd,  text,                     empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Serf,    Trust,            gossipd,  text,                     empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Raft,    Follow,           raftd,    raft_follow,              empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Raft,    Bootstrap,        raftd,    raft_bootstrap,           empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Raft,    Address,          raftd,    raft_address,             empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Raft,    Submit,           raftd,    raft_submit,              empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Raft,    Refused,          catalogd, raft_refused,             empty,                       NOTICE, ANYONE,        FROM(raftd)) \
	X(Raft,    Committed,        catalogd, raft_committed,           empty,                       NOTICE, ANYONE,        FROM(raftd)) \
	X(Raft,    State,            catalogd, raft_state,               empty,                       NOTICE, ANYONE,        FROM(raftd)) \
	X(Raft,    Contact,          catalogd, raft_contact,             empty,                       NOTICE, ANYONE,        FROM(raftd)) \
	X(Raft,    SnapshotWanted,   catalogd, empty,                    empty,                       NOTICE, ANYONE,        FROM(raftd)) \
	X(Raft,    SnapshotPiece,    raftd,    snapshot_piece,           empty,                       LOCAL,  ANYONE,        FROM(catalogd)) \
	X(Raft,    RestorePiece,     catalogd, snapshot_piece,           empty,                       NOTICE, ANYONE,        FROM(raftd)) \
	X(Edge,    Reloaded,         catalogd, empty,                    empty,                       NOTICE, ANYONE,        FROM(healthd)) \
	X(Edge,    Reload,           healthd,  empty,                    empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Edge,    AwaitReload,      healthd,  empty,                    empty,                       LOCAL,  ANYONE,        FROM(catalogd)) \
	X(Edge,    ServerJoined,     healthd,  empty,                    empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Edge,    Resume,           healthd,  empty,                    empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Edge,    Sharing,          healthd,  shared_mode,              empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Edge,    TokensChanged,    healthd,  empty,                    empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Edge,    Issued,           raftd,    edge_issued,              empty,                       NOTICE, ANYONE,        FROM(catalogd)) \
	X(Edge,    Conditions,       raftd,    status_raised,            empty,                       NOTICE, ANYONE,        FROM(gossipd) | FROM(healthd) | FROM(httpd) | FROM(dnsd) | FROM(catalogd)) \
	X(Edge,    Monitor,          catalogd, edge_monitor,             empty,                       NOTICE, ANYONE,        FROM(httpd) | FROM(catalogd)) \
	X(Edge,    LogLine,          catalogd, edge_log_line,            empty,                       NOTICE, ANYONE,        FROM(gossipd) | FROM(raftd) | FROM(healthd) | FROM(httpd) | FROM(dnsd) | FROM(catalogd))

#define METHODS(X) CLUSTER_METHODS(X) ACL_METHODS(X) AGENT_METHODS(X)
/* clang-format on */

enum method {
#define X(service, method, owner, request, reply, kind, rule, from) \
	METHOD_##service##_##method,
	METHODS(X)
#undef X
	    METHOD_COUNT
};

/* METHOD_KVS_Get_request is the struct of that method's request. A face has no
 * struct of its own name, so its descriptor is asked. */
/* clang-format off */
#define X(service, method, owner, request, ...) \
	typedef struct request METHOD_##service##_##method##_request;
CLUSTER_METHODS(X)
AGENT_METHODS(X)
#undef X
#define X(service, method, owner, request, ...) \
	typedef typeof(request##_type_struct) METHOD_##service##_##method##_request;
ACL_METHODS(X)
#undef X
/* clang-format on */

/* Like TYPE_CHECK(), for a function that takes a method and its request, such
 * as ask() of httpd. `method` must be spelled METHOD_X_Y. */
#define METHOD_CHECK(method, request) \
	(true ? (request) : (method##_request *)nullptr)

enum method_kind {
	METHOD_READ,
	METHOD_WRITE,
	METHOD_LOCAL,
	METHOD_AGAIN,
	METHOD_NOTICE,
};

struct method_row {
	const char *name; /* "KVS.Get" */
	enum daemon_id owner;
	const struct type *request;
	const struct type *reply;
	enum method_kind kind;
	uint32_t from; /* set of FROM() bits */
};

extern const struct method_row method_rows[METHOD_COUNT];

/* The methods for each kind of ACL object; METHOD_COUNT where it has none. */
extern const struct acl_methods {
	enum method read, list, batch_read, set, delete;
} acl_methods[ACL_KIND_COUNT];

/* Returns METHOD_COUNT if no method has this name. */
enum method method_find(struct slice name);
/* Append the names of all methods, a line each. */
void method_names_put(struct buf *);
/* Returns whether a call may be sent again when it is not known whether it was
 * handled. */
bool method_may_repeat(enum method);
/* Returns whether the method creates a token through an auth method. */
bool method_is_login(enum method);

#endif
