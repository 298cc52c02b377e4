/*
 * Where today's Consul contradicts 1.8.7, a row each. The default is the side
 * of 1.8.7; consul_version = "1.22" chooses the other. proconsul-today(7) is
 * made from the rows, and code names its row when it asks.
 *
 * Programs rely on both sides as they were released (docs/reference/stability.md). So a
 * new row may add to an answer, but must not remove, rename or refuse anything.
 */
#ifndef COMMON_CONFIG_TODAY_H
#define COMMON_CONFIG_TODAY_H

#include "config.h"

#define TODAY_VERSION "1.22.0"
/* Stands for consul_version in commands that ask no agent for it. */
#define TODAY_VARIABLE "PROCONSUL_CONSUL_VERSION"

/* clang-format off */
#define TODAY(X) \
	/* id, case, 1.8.7, today */ \
	X(version,          "the version that the HTTP API and the command line report", "1.8.7", TODAY_VERSION) \
	X(unknown_ttl,      "the HTTP status for a TTL update of an unknown check", "500", "404") \
	X(unknown_removal,  "the HTTP status for deregistering an unknown check or service at an agent, or for setting its maintenance mode", "200 or 404 if ACLs are disabled, and 500 if they are enabled", "404") \
	X(unknown_service,  "the HTTP status for registering a check for an unknown service", "500", "404") \
	X(node_version,     "the node metadata key consul-version", "absent", TODAY_VERSION) \
	X(connect,          "the default of connect.enabled", "false", "true") \
	X(central_config,   "the default of enable_central_service_config", "false", "true") \
	X(lone_proxy,       "whether central defaults apply to a proxy that has no DestinationServiceID", "they do not apply", "apply") \
	X(sidecar_check,    "the address that a sidecar's TCP check connects to, if the sidecar has its own address and its bind_address is a wildcard", "the check connects to local_service_address", "the check connects to the sidecar's address") \
	X(plain_grpc,       "the protocol on ports.grpc while HTTPS is enabled", "TLS", "plain") \
	X(grpc_tls_port,    "the default of ports.grpc_tls on a server", "off", "8503") \
	X(join_retries,     "what happens when -join, start_join or their WAN equivalents fail", "the agent exits", "the agent retries the join") \
	X(unknown_policy,   "the HTTP status for reading or deleting an unknown policy or role", "403 or 200", "404") \
	X(read_only_policy, "the policy builtin/global-read-only", "it is created when a token or role first refers to it", "it always exists") \
	X(listed_secrets,   "acl token list", "prints no token secrets", "prints the token secrets if " TODAY_VARIABLE " is set to that version") \
	X(refusal_text,     "the error for a transaction operation that ACLs deny (the server's setting applies)", "Permission denied", "the message also names the token and the missing permission") \
	X(error_texts,      "the body of an HTTP error response", "the text of Consul 1.8.7", "the prefix \"Bad request: \" is omitted; an ACL denial names the token and the missing permission, and has status 403 on the keyring endpoints too") \
	X(before_bootstrap, "the error for an unknown token before ACLs are bootstrapped (the server must have this setting too)", "ACL not found", "begins with \"ACL system must be bootstrapped\"") \
	X(blank_members,    "empty JSON fields such as PeerName, Proxy.Mode and ServiceSocketPath, and the service list of an unknown gateway", "they are omitted or null", "they are present and empty") \
	X(zero_durations,   "the Interval and Timeout fields of an agent's check when they are not set", "empty", "0s") \
	X(odd_session,      "the response to reading, destroying or renewing a session with an ID that is not a UUID", "500", "the same response as for an unknown session") \
	X(unknown_path,     "the response for an unknown URL path, and for a path of Consul Enterprise", "404 without a body for an unknown path, and 501 for an Enterprise path", "404 with the body Invalid URL path") \
	X(no_prometheus,    "the response to a request for Prometheus metrics while they are disabled", "415", "200 with an empty body and an X-Consul-Reason header") \
	X(gone_index,       "the X-Consul-Index of an unknown node or an empty KV prefix (the server's setting applies)", "the index may decrease, so that a blocking query misses the deletion", "rises") \
	X(own_transfer,     "transferring leadership to the server that is already the leader (the leader's setting applies)", "succeeds", "is an error") \
	X(first_token,      "the description of a new initial_management token", "Master Token", "Initial Management Token") \
	X(txn_size,         "the default of limits.txn_max_ops", "64", "128") \
	X(token_life,       "the maximum expiration TTL of an ACL token", "24 hours", "no limit") \
	X(intention_ns,     "writing an intention for a namespace other than default (the server's setting applies)", "the intention is stored with a warning, and does not affect traffic", "400") \
	X(default_reason,   "the Reason field that agent/connect/authorize returns if ACLs are disabled and no intention matches", "ACLs disabled, access is allowed by default", "Default behavior configured by ACLs") \
	X(ca_defaults,      "the CA configuration of a new cluster (the leader's setting applies)", "has RotationPeriod", "also has RootCertTTL") \
	X(chain_names,      "the format of target names in a discovery chain", "web.default.dc1", "web.default.default.dc1; the chain also has the fields Partition and Default") \
	X(log_name,         "the name of the log file that is currently being written", "the name includes a timestamp", "the name is exactly the value of log_file") \
	X(columns,          "the output of the commands members, operator raft list-peers and version", "as they were", "the output has additional columns and lines") \
	X(keys_recurse,     "kv get -keys -recurse", "lists keys only up to the separator", "lists all keys") \
	X(cas_absent,       "kv put -cas without -modify-index", "the command is rejected", "creates the key if it is absent") \
	X(watch_start,      "how the watch command checks that the agent is running", "it reads agent/self, which requires agent:read", "reads status/leader") \
	X(alt_domain,       "the domain of the names in DNS answers to queries under alt_domain", "the names use the primary domain", "the names use alt_domain") \
	X(addr_types,       "a DNS query under addr whose record type does not match the address", "the address is returned as the answer, unless the query is for the other IP family", "the address is returned as an additional record") \
	X(unknown_address,  "the response to a reverse DNS query for an unknown address if no recursors are configured", "SERVFAIL", "NXDOMAIN") \
	X(http_metrics,     "the metrics http.METHOD.path", "present", "they are not reported; the metric api.http has labels instead") \
	X(gauge_host,       "the names of gauge metrics if no metrics sink, Prometheus retention or disable_hostname is configured", "the names do not include the hostname", "each gauge is listed both with and without the hostname") \
	X(zero_counters,    "the counters client.rpc.exceeded and client.rpc.failed in the Prometheus format", "they are omitted until they are first incremented", "they are reported from the start, with the value 0") \
	X(key_validation,   "writing a KV key that has \"..\" as a path segment, or leading or trailing spaces", "taken", "the write is rejected, unless disable_kv_key_validation is set")
/* clang-format on */

enum today {
#define X(id, what, was, is) TODAY_##id,
	TODAY(X)
#undef X
};

/* Returns whether this agent takes today's side of a row. */
static inline bool
today(const struct config *config, enum today row UNUSED)
{
	return (config->is_today);
}

#endif
