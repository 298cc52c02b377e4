/*
 * Structs that only the daemons of one agent send to each other: the agent's
 * own services, checks and tokens, and reloads. Those of gossipd are in
 * serf_types.h, and those of raftd in raft_types.h. type.h explains the rows.
 */
#ifndef COMMON_LOCAL_TYPES_H
#define COMMON_LOCAL_TYPES_H

#include "definition_types.h"
#include "edge_types.h"

/* The parameter ?shared of a registration. */
enum share_choice {
	SHARE_BY_CALLER, /* it is not given */
	SHARE_ALWAYS,
	SHARE_NEVER,
};

/* clang-format off */

#define GATEWAY_SUMMARY(F) \
	F(STRS, _, addresses, "Addresses", 0, JSON_OMITEMPTY)

/* An element of the answer to /v1/internal/ui/services. */
#define SERVICE_SUMMARY(F) \
	F(STR, _, kind, "Kind", 0, JSON_OMITEMPTY) \
	F(STR, _, name, "Name", 0, 0) \
	F(STRS, _, tags, "Tags", 0, 0) \
	F(STRS, _, nodes, "Nodes", 0, 0) \
	F(INT, _, instance_count, "InstanceCount", 0, 0) \
	F(STRS, _, proxy_for, "ProxyFor", 0, JSON_OMITEMPTY) \
	F(INT, _, passing, "ChecksPassing", 0, 0) \
	F(INT, _, warning, "ChecksWarning", 0, 0) \
	F(INT, _, critical, "ChecksCritical", 0, 0) \
	F(STRS, _, external_sources, "ExternalSources", 0, 0) \
	F(STRUCT, gateway_summary, gateway, "GatewayConfig", 0, 0)

/* Internal.ServiceDump, with a field of ours in each direction. These two also
 * travel between agents: Consul skips fields that it does not know. With
 * Summarize, our servers reply with Summaries in place of Nodes. */
#define SERVICE_SUMMARY_REQUEST(F) \
	SERVICE_DUMP_REQUEST(F) \
	F(BOOL, _, summarize, "Summarize", 0, 0)

#define SERVICE_SUMMARIES(F) \
	INDEXED_CHECK_SERVICE_NODES(F) \
	F(LIST, service_summary, summaries, "Summaries", 0, 0)

/* Who sends a request about services and checks to a server, in the terms of
 * docs/use/shared-services.md. The caller is unknown if it is neither local nor
 * remote, as in a file of 19.1.0. Caller is the IP address of a remote
 * caller, if it has one. Forwarded says that the request has X-Forwarded-For.
 * IfNode is the parameter ?if-node. */
#define AGENT_SENDER(F) \
	F(BOOL, _, is_local, "LocalCaller", 0, WIRE_OMITEMPTY) \
	F(BOOL, _, is_remote, "RemoteCaller", 0, WIRE_OMITEMPTY) \
	F(STR, _, address, "Caller", NAME_BYTES_MAX, WIRE_OMITEMPTY) \
	F(BOOL, _, is_forwarded, "Forwarded", 0, WIRE_OMITEMPTY) \
	F(STR, _, node, "IfNode", 0, WIRE_OMITEMPTY)

/* Part of a change to services and checks. If IsJudged, healthd may change only
 * what belongs to the services named in Granted, where "" is the node. IsRefused
 * is the answer no to a reply with IsQuestion. */
#define AGENT_GRANT(F) \
	AGENT_CALLER(F) \
	F(INC, agent_sender, sender, "", 0, 0) \
	F(BOOL, _, is_judged, "IsJudged", 0, 0) \
	F(BOOL, _, is_refused, "IsRefused", 0, WIRE_OMITEMPTY) \
	F(STRS, _, granted, "Granted", 0, 0)

/* The reply to such a change. If it has names, nothing was done: these are all
 * that Granted must have. With IsQuestion, healthd wants the request again even
 * if the token lacks one of them, since it may then mean a shared instance.
 * Note is the body of the answer to a change that has found nothing to do. */
#define AGENT_NEEDS(F) \
	F(STRS, _, names, "Names", 0, 0) \
	F(BOOL, _, is_question, "IsQuestion", 0, WIRE_OMITEMPTY) \
	F(STR, _, note, "Note", 0, WIRE_OMITEMPTY)

/* Set one of the agent's tokens, by its name in `acl.tokens`. */
#define AGENT_SET_TOKEN(F) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) \
	F(STR, _, secret, "Secret", TOKEN_BYTES_MAX, 0) \
	AGENT_CALLER(F)

#define KEPT_TOKENS_REQUEST(F) \
	F(BOOL, _, is_reload, "IsReload", 0, 0) /* forget those that are not saved */

#define KEPT_TOKENS(F) \
	F(MAP_STR, _, secrets, "Secrets", 0, 0) /* by name */

/* An element of the answer to /v1/agent/services; JSON order of
 * docs/consul/http.md 7. */
#define AGENT_SERVICE(F) \
	F(STR, _, kind, "Kind", 0, JSON_OMITEMPTY) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, service, "Service", 0, 0) \
	F(STRS, _, tags, "Tags", 0, JSON_EMPTY_LIST) \
	F(MAP_STR, _, meta, "Meta", 0, JSON_EMPTY_LIST) \
	F(INT, _, port, "Port", 0, 0) \
	F(INC, service_newer, newer, "", 0, 0) \
	F(STR, _, address, "Address", 0, 0) \
	F(MAP, service_address, tagged_addresses, "TaggedAddresses", 0, JSON_OMITEMPTY) \
	F(STRUCT, weights, weights, "Weights", 0, 0) \
	F(BOOL, _, enable_tag_override, "EnableTagOverride", 0, 0) \
	F(U64, _, create_index, "CreateIndex", 0, JSON_OMITEMPTY) \
	F(U64, _, modify_index, "ModifyIndex", 0, JSON_OMITEMPTY) \
	F(STR, _, content_hash, "ContentHash", 0, JSON_OMITEMPTY) \
	F(PTR, connect_proxy_config, proxy, "Proxy", 0, JSON_OMITEMPTY) \
	F(PTR, service_connect, connect, "Connect", 0, JSON_OMITEMPTY) \
	F(STR, _, datacenter, "Datacenter", 0, JSON_OMITEMPTY | WIRE_OMITEMPTY)

/* Generation: a number that changes whenever the services do; never 0. The last
 * SharedCount services belong to the cluster, so the node's checks do not count
 * for them. catalogd adds ProxyRights (proxy_types.h) if ForProxy was set. */
#define AGENT_SERVICES(F) \
	F(LIST, agent_service, services, "Services", 0, 0) \
	F(U64, _, shared_count, "SharedCount", 0, WIRE_OMITEMPTY) \
	F(LIST, health_check, checks, "Checks", 0, 0) \
	F(U64, _, generation, "Generation", 0, 0) \
	F(U64,  _, proxy_rights, "ProxyRights", 0, JSON_SKIP | WIRE_OMITEMPTY) \
	FILTERED_BY_ACLS(F)

/* Ask for the services with this ID or name, or for all. WithChecks adds their
 * checks and those of the node. ForProxy needs a token that may act as the
 * proxy, and adds the exposed checks to its paths. WithShared shows a local
 * caller the shared instances of all machines. Agent.Checks reads only that, the
 * token and the sender. */
#define AGENT_SERVICES_REQUEST(F) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, name, "Name", 0, 0) \
	F(BOOL, _, has_checks, "WithChecks", 0, 0) \
	F(BOOL, _, is_for_proxy, "ForProxy", 0, 0) \
	F(BOOL, _, has_shared, "WithShared", 0, WIRE_OMITEMPTY) \
	F(INC, agent_sender, sender, "", 0, 0) \
	AGENT_AFTER(F)

#define AGENT_CHECKS(F) \
	F(LIST, health_check, checks, "Checks", 0, 0) \
	FILTERED_BY_ACLS(F)

/* The IDs of the agent's services that are not in maintenance, each with the
 * worst status among its checks and those of the node. */
#define OWN_HEALTH(F) \
	F(MAP_STR, _, statuses, "Statuses", 0, 0)

#define AGENT_REGISTER_SERVICE(F) \
	F(STRUCT, service_definition, service, "Service", 0, 0) \
	F(BOOL, _, replace_existing_checks, "ReplaceExistingChecks", 0, 0) \
	F(U64, _, choice, "Shared", 0, WIRE_OMITEMPTY) /* enum share_choice */ \
	AGENT_GRANT(F)

#define AGENT_REGISTER_CHECK(F) \
	F(STRUCT, check_definition, check, "Check", 0, 0) \
	AGENT_GRANT(F)

#define AGENT_ID(F) \
	F(STR, _, id, "ID", 0, 0) \
	AGENT_GRANT(F)

#define AGENT_MAINTENANCE(F) \
	F(STR, _, service_id, "ServiceID", 0, 0) /* empty: the node */ \
	F(BOOL, _, is_enabled, "Enable", 0, 0) \
	F(STR, _, reason, "Reason", 0, 0) \
	AGENT_GRANT(F)

/* The requests pass, warn, fail and update for a TTL check. */
#define AGENT_CHECK_UPDATE(F) \
	F(STR, _, check_id, "CheckID", 0, 0) \
	F(STR, _, status, "Status", 0, 0) \
	F(STR, _, output, "Output", 0, 0) \
	AGENT_GRANT(F)

/* One section of `consul info`; STATS has several. */
#define STATS_SECTION(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(MAP_STR, _, values, "Values", 0, 0)

#define STATS(F) \
	F(LIST, stats_section, sections, "Sections", 0, 0)

/* The health of the servers. Consul neither sends nor reads `leads_for`. */
#define LEADER_REPORT(F) \
	F(INC, operator_health_reply, health, "", 0, 0) \
	F(DURATION, _, leads_for, "LeadsFor", 0, 0)

/* A configuration key that has changed at a reload; see config_changes.h. The
 * numbers count services, checks and watches. */
#define RELOAD_CHANGE(F) \
	F(STR, _, key, "Key", 0, 0) \
	F(STR, _, status, "Status", 0, 0) \
	F(STRS, _, daemons, "Daemons", 0, JSON_OMITEMPTY) \
	F(U64, _, added, "Added", 0, JSON_OMITEMPTY) \
	F(U64, _, removed, "Removed", 0, JSON_OMITEMPTY) \
	F(U64, _, changed, "Changed", 0, JSON_OMITEMPTY)

#define RELOAD_REPORT(F) \
	F(LIST, reload_change, changes, "Changes", 0, 0)

/* Body of /v1/agent/connect/authorize. */
#define CONNECT_AUTHORIZE(F) \
	F(STR, _, target, "Target", 0, 0) \
	F(STR, _, client_cert_uri, "ClientCertURI", 0, 0) \
	F(STR, _, client_cert_serial, "ClientCertSerial", 0, 0)

#define LOCAL_TYPES(X) \
	X(connect_authorize, CONNECT_AUTHORIZE, "ConnectAuthorizeRequest") \
	X(agent_service, AGENT_SERVICE, "AgentService") \
	X(agent_services, AGENT_SERVICES, "AgentServices") \
	X(agent_sender, AGENT_SENDER, "AgentSender") \
	X(agent_needs, AGENT_NEEDS, "AgentNeeds") \
	X(agent_services_request, AGENT_SERVICES_REQUEST, "AgentServicesRequest") \
	X(agent_set_token, AGENT_SET_TOKEN, "AgentSetToken") \
	X(kept_tokens_request, KEPT_TOKENS_REQUEST, "KeptTokensRequest") \
	X(kept_tokens, KEPT_TOKENS, "KeptTokens") \
	X(agent_checks, AGENT_CHECKS, "AgentChecks") \
	X(own_health, OWN_HEALTH, "OwnHealth") \
	X(agent_register_service, AGENT_REGISTER_SERVICE, "AgentRegisterService") \
	X(agent_register_check, AGENT_REGISTER_CHECK, "AgentRegisterCheck") \
	X(agent_id, AGENT_ID, "AgentID") \
	X(agent_maintenance, AGENT_MAINTENANCE, "AgentMaintenance") \
	X(agent_check_update, AGENT_CHECK_UPDATE, "AgentCheckUpdate") \
	X(stats_section, STATS_SECTION, "StatsSection") \
	X(stats, STATS, "Stats") \
	X(leader_report, LEADER_REPORT, "OperatorHealthReply") \
	X(gateway_summary, GATEWAY_SUMMARY, "GatewayConfig") \
	X(service_summary, SERVICE_SUMMARY, "ServiceSummary") \
	X(service_summary_request, SERVICE_SUMMARY_REQUEST, "ServiceDumpRequest") \
	X(service_summaries, SERVICE_SUMMARIES, "IndexedCheckServiceNodes") \
	X(reload_change, RELOAD_CHANGE, "ReloadChange") \
	X(reload_report, RELOAD_REPORT, "ReloadReport")
/* clang-format on */

LOCAL_TYPES(TYPE_DECLARE)

#endif
