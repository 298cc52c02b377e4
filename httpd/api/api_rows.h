/*
 * The rows of bodies and answers that only handlers use; type.h explains them.
 * Each handler defines its own types from them, and man/http_types.c defines
 * the same types for the OpenAPI file.
 */
#ifndef HTTPD_API_ROWS_H
#define HTTPD_API_ROWS_H

/* clang-format off */
#define API_KV_OP(F) \
	F(STR, _, verb, "Verb", 0, 0) \
	F(STR, _, key, "Key", 0, 0) \
	F(BYTES, _, value, "Value", 0, 0) \
	F(U64, _, flags, "Flags", 0, 0) \
	F(U64, _, index, "Index", 0, 0) \
	F(STR, _, session, "Session", 0, 0) \
	F(STR, _, namespace_, "Namespace", 0, 0) /* accepted and ignored */

#define API_SERVICE_OP(F) \
	F(STR, _, verb, "Verb", 0, 0) \
	F(STR, _, node, "Node", 0, 0) \
	F(STRUCT, node_service, service, "Service", 0, 0)

#define API_TXN_OP(F) \
	F(PTR, api_kv_op, kv, "KV", 0, 0) \
	F(PTR, txn_node_op, node, "Node", 0, 0) \
	F(PTR, api_service_op, service, "Service", 0, 0) \
	F(PTR, txn_check_op, check, "Check", 0, 0)

#define CHECK_BODY(F) \
	F(STR, _, status, "Status", 0, 0) \
	F(STR, _, output, "Output", 0, 0)

#define KEYRING_BODY(F) \
	F(STR, _, key, "Key", 0, 0) \
	F(STR, _, token, "Token", TOKEN_BYTES_MAX, 0) \
	F(U64, _, relay_factor, "RelayFactor", 0, 0) \
	F(BOOL, _, local_only, "LocalOnly", 0, 0)

/* The body as Consul's api package sends it; its indexes are ignored. */
#define AUTOPILOT_BODY(F) \
	F(BOOL, _, cleanup_dead_servers, "CleanupDeadServers", 0, 0) \
	F(DURATION, _, last_contact_threshold, "LastContactThreshold", 0, JSON_DURATION_TEXT) \
	F(U64, _, max_trailing_logs, "MaxTrailingLogs", 0, 0) \
	F(U64, _, min_quorum, "MinQuorum", 0, 0) \
	F(DURATION, _, server_stabilization_time, "ServerStabilizationTime", 0, JSON_DURATION_TEXT) \
	F(STR, _, redundancy_zone_tag, "RedundancyZoneTag", 0, 0) \
	F(BOOL, _, disable_upgrade_migration, "DisableUpgradeMigration", 0, 0) \
	F(STR, _, upgrade_version_tag, "UpgradeVersionTag", 0, 0) \
	F(U64, _, create_index, "CreateIndex", 0, 0) \
	F(U64, _, modify_index, "ModifyIndex", 0, 0)

/* A server as the API shows it, with states and durations as text. */
#define SHOWN_SERVER(F) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, name, "Name", 0, 0) \
	F(STR, _, address, "Address", 0, 0) \
	F(STR, _, serf_status, "SerfStatus", 0, 0) \
	F(STR, _, version, "Version", 0, 0) \
	F(BOOL, _, leader, "Leader", 0, 0) \
	F(DURATION, _, last_contact, "LastContact", 0, JSON_DURATION_TEXT) \
	F(U64, _, last_term, "LastTerm", 0, 0) \
	F(U64, _, last_index, "LastIndex", 0, 0) \
	F(BOOL, _, healthy, "Healthy", 0, 0) \
	F(BOOL, _, voter, "Voter", 0, 0) \
	F(TIME, _, stable_since, "StableSince", 0, 0)

#define STATE_SERVER(F) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, name, "Name", 0, 0) \
	F(STR, _, address, "Address", 0, 0) \
	F(STR, _, node_status, "NodeStatus", 0, 0) \
	F(STR, _, version, "Version", 0, 0) \
	F(DURATION, _, last_contact, "LastContact", 0, JSON_DURATION_TEXT) \
	F(U64, _, last_term, "LastTerm", 0, 0) \
	F(U64, _, last_index, "LastIndex", 0, 0) \
	F(BOOL, _, healthy, "Healthy", 0, 0) \
	F(TIME, _, stable_since, "StableSince", 0, 0) \
	F(BOOL, _, is_read_replica, "ReadReplica", 0, 0) \
	F(STR, _, status, "Status", 0, 0) \
	F(MAP_STR, _, meta, "Meta", 0, JSON_EMPTY_LIST) \
	F(STR, _, node_type, "NodeType", 0, 0)
/* clang-format on */

#endif
