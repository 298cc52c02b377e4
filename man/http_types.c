/*
 * The types that man/http.in names as bodies and answers.
 *
 * Most are those from which httpd prints. Some answers are printed piece by
 * piece instead, so their rows here only describe them.
 *
 * Tests  tests/system/http/openapi_test.py
 */
#include "common/model/acl_types.h"
#include "common/model/api_types.h"
#include "common/model/deploy_types.h"
#include "common/model/enroll_types.h"
#include "common/model/history_types.h"
#include "common/model/load_types.h"
#include "common/model/local_types.h"
#include "common/model/mesh/ca_types.h"
#include "common/model/mesh/chain_types.h"
#include "common/model/mesh/gateway_types.h"
#include "common/model/mesh/intention_types.h"
#include "common/model/mesh/served_types.h"
#include "common/model/mesh/topology_types.h"
#include "common/model/mesh/virtual_types.h"
#include "common/model/oidc_types.h"
#include "common/model/readers_types.h"
#include "common/model/safeguard_types.h"
#include "common/model/status_types.h"
#include "common/model/why_types.h"
#include "common/model/traffic_mark_types.h"
#include "httpd/api/api_rows.h"
#include "pages.h"

/* clang-format off */
#define CREATED(F)     F(STR, _, id, "ID", 0, 0)
#define TRANSFERRED(F) F(BOOL, _, is_done, "Success", 0, 0)
#define SHOWN_CHAIN(F) F(STRUCT, chain, chain, "Chain", 0, 0)

#define AUTHORIZATION(F) \
	F(BOOL, _, is_allowed, "Authorized", 0, 0) \
	F(STR, _, reason, "Reason", 0, 0)

#define SERVICE_HEALTH(F) \
	F(STR, _, status, "AggregatedStatus", 0, 0) \
	F(PTR, agent_service, service, "Service", 0, 0) \
	F(LIST, api_check, checks, "Checks", 0, 0)

#define SHOWN_FLOOR(F) \
	F(STR, _, kind, "Kind", 0, 0) \
	F(STR, _, name, "Name", 0, 0) \
	F(U64, _, percent, "Percent", 0, 0)

#define FIRST_TOKEN(F) \
	CREATED(F) \
	F(INC, acl_token, token, "", 0, 0)

/* Without ?expanded, an answer has only the token's own fields. */
#define EXPANDED_TOKEN(F) \
	F(STR, _, default_policy, "AgentACLDefaultPolicy", 0, 0) \
	F(STR, _, down_policy, "AgentACLDownPolicy", 0, 0) \
	F(STR, _, agent, "ResolvedByAgent", 0, 0) \
	F(INC, acl_expansion, expansion, "", 0, 0) \
	F(INC, acl_token, token, "", 0, 0)

#define AGENT_VERSION(F) \
	F(STR, _, revision, "SHA", 0, 0) \
	F(STR, _, date, "BuildDate", 0, 0) \
	F(STR, _, version, "HumanVersion", 0, 0) \
	F(STR, _, fips, "FIPS", 0, 0)

#define SELF_CONFIG(F) \
	F(STR, _, datacenter, "Datacenter", 0, 0) \
	F(STR, _, primary, "PrimaryDatacenter", 0, 0) \
	F(STR, _, node, "NodeName", 0, 0) \
	F(STR, _, node_id, "NodeID", 0, 0) \
	F(STR, _, revision, "Revision", 0, 0) \
	F(BOOL, _, is_server, "Server", 0, 0) \
	F(STR, _, version, "Version", 0, 0) \
	F(STR, _, date, "BuildDate", 0, 0)

#define AGENT_SELF(F) \
	F(STRUCT, self_config, config, "Config", 0, 0) \
	F(MAP_ANY, _, debug_config, "DebugConfig", 0, 0) \
	F(PTR, vivaldi_coord, coord, "Coord", 0, 0) \
	F(PTR, serf_member, member, "Member", 0, 0) \
	F(MAP_ANY, _, stats, "Stats", 0, 0) \
	F(MAP_STR, _, meta, "Meta", 0, 0) \
	F(MAP_ANY, _, xds, "xDS", 0, 0)

#define SHOWN_GAUGE(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(FLOAT, _, value, "Value", 0, 0) \
	F(MAP_STR, _, labels, "Labels", 0, 0)

#define SHOWN_SAMPLE(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(U64, _, count, "Count", 0, 0) \
	F(FLOAT, _, rate, "Rate", 0, 0) \
	F(FLOAT, _, sum, "Sum", 0, 0) \
	F(FLOAT, _, min, "Min", 0, 0) \
	F(FLOAT, _, max, "Max", 0, 0) \
	F(FLOAT, _, mean, "Mean", 0, 0) \
	F(FLOAT, _, deviation, "Stddev", 0, 0) \
	F(MAP_STR, _, labels, "Labels", 0, 0)

#define SHOWN_METRICS(F) \
	F(STR, _, time, "Timestamp", 0, 0) \
	F(LIST, shown_gauge, gauges, "Gauges", 0, 0) \
	F(LIST, shown_gauge, points, "Points", 0, 0) \
	F(LIST, shown_sample, counters, "Counters", 0, 0) \
	F(LIST, shown_sample, samples, "Samples", 0, 0)

/* Only the web UI's route has LeaderSeconds. */
#define SHOWN_HEALTH(F) \
	F(FLOAT, _, leads_for, "LeaderSeconds", 0, 0) \
	F(BOOL, _, is_healthy, "Healthy", 0, 0) \
	F(INT, _, tolerance, "FailureTolerance", 0, 0) \
	F(LIST, shown_server, servers, "Servers", 0, 0)

#define SHOWN_STATE(F) \
	F(BOOL, _, is_healthy, "Healthy", 0, 0) \
	F(INT, _, tolerance, "FailureTolerance", 0, 0) \
	F(INT, _, optimistic, "OptimisticFailureTolerance", 0, 0) \
	F(MAP, state_server, servers, "Servers", 0, 0) \
	F(STR, _, leader, "Leader", 0, 0) \
	F(STRS, _, voters, "Voters", 0, 0)

/* The third column is the name of the schema. */
#define OWN_TYPES(X) \
	X(api_kv_op,      API_KV_OP,      "TxnKVOp") \
	X(api_service_op, API_SERVICE_OP, "TxnServiceOp") \
	X(api_txn_op,     API_TXN_OP,     "TxnOp") \
	X(autopilot_body, AUTOPILOT_BODY, "AutopilotUpdate") \
	X(check_body,     CHECK_BODY,     "CheckUpdate") \
	X(keyring_body,   KEYRING_BODY,   "KeyringRequest") \
	X(shown_server,   SHOWN_SERVER,   "ServerHealth") \
	X(state_server,   STATE_SERVER,   "AutopilotServer") \
	X(created,        CREATED,        "Created") \
	X(transferred,    TRANSFERRED,    "LeaderTransfer") \
	X(shown_chain,    SHOWN_CHAIN,    "DiscoveryChainResponse") \
	X(authorization,  AUTHORIZATION,  "ConnectAuthorization") \
	X(service_health, SERVICE_HEALTH, "AgentServiceHealth") \
	X(shown_floor,    SHOWN_FLOOR,    "Floor") \
	X(first_token,    FIRST_TOKEN,    "ACLBootstrapToken") \
	X(expanded_token, EXPANDED_TOKEN, "ACLTokenExpanded") \
	X(agent_version,  AGENT_VERSION,  "AgentVersion") \
	X(self_config,    SELF_CONFIG,    "AgentSelfConfig") \
	X(agent_self,     AGENT_SELF,     "AgentSelf") \
	X(shown_gauge,    SHOWN_GAUGE,    "MetricsGauge") \
	X(shown_sample,   SHOWN_SAMPLE,   "MetricsSample") \
	X(shown_metrics,  SHOWN_METRICS,  "Metrics") \
	X(shown_health,   SHOWN_HEALTH,   "AutopilotHealth") \
	X(shown_state,    SHOWN_STATE,    "AutopilotState")

/* Types inside of these need not be listed. */
#define NAMED_TYPES(X) \
	X(acl_auth_method) X(acl_auth_method_stub) X(acl_authorization) \
	X(acl_authorized) X(acl_binding_rule) X(acl_bootstrap_body) \
	X(acl_explanation) X(acl_legacy) X(acl_login_params) X(acl_policy) \
	X(acl_policy_stub) X(acl_replication_status) X(acl_role) \
	X(acl_summary) X(acl_template) X(acl_token) X(acl_token_stub) \
	X(acl_usage) X(acl_variables) X(agent_caller) X(agent_self) \
	X(agent_service) X(agent_status) X(agent_version) X(api_txn_op) \
	X(authorization) X(autopilot_body) X(autopilot_config) \
	X(ca_configuration) X(chain_overrides) X(check_body) \
	X(check_definition) X(check_service_node) X(connect_authorize) \
	X(coordinate) X(coordinate_update_request) X(created) \
	X(datacenter_map) X(deregister_request) X(dir_entry) \
	X(enrolled_machine) X(expanded_token) X(federation_state) \
	X(federation_state_response) X(first_token) X(gateway_service) \
	X(health_check) X(indexed_ca_roots) X(indexed_usage) X(intention) \
	X(intention_verdict) X(issued_cert) X(join_token) \
	X(join_token_created) X(join_token_request) X(key_history) \
	X(keyring_body) X(keyring_response) X(listed_traffic_mark) \
	X(load_report) X(machine_request) X(manual_ips_reply) \
	X(manual_ips_request) X(node) X(node_info) X(node_service_list) \
	X(node_services) X(oidc_callback_params) X(oidc_method) X(oidc_url) \
	X(oidc_url_params) X(prepared_query) X(prepared_query_execute_response) \
	X(prepared_query_explain_response) X(raft_configuration_response) \
	X(readers_answer) X(register_request) X(reload_change) X(safeguard) X(serf_member) \
	X(served_proxies) X(service_definition) X(service_health) \
	X(service_node) X(service_summary) X(session) X(shown_chain) \
	X(shown_floor) X(shown_health) X(shown_metrics) X(shown_state) \
	X(topology) X(transferred) X(trust_report) X(trust_request) \
	X(txn_read_response) X(txn_response) X(user_event_entry) \
	X(virtual_found) X(why_agent) X(why_answer) X(why_names) \
	X(check_results) X(why_rights) X(why_sharing) X(why_sync)

OWN_TYPES(TYPE_DECLARE)
OWN_TYPES(TYPE_DEFINE)
/* clang-format on */

const struct type *
http_type_find(struct slice name)
{
	static const struct {
		const char *name;
		const struct type *type;
	} rows[] = {
#define X(type) { #type, &type##_type },
		NAMED_TYPES(X)
#undef X
	};
	struct buf text = {};

	for (size_t i = 0; i < COUNT_OF(rows); i++)
		if (slice_is(name, rows[i].name))
			return (rows[i].type);
	buf_put_slice(&text, name);
	mistake("NAMED_TYPES of man/http_types.c lacks", buf_text(&text));
}
