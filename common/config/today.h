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
	X(version,          "the version in the HTTP API and the command line", "1.8.7", TODAY_VERSION) \
	X(unknown_ttl,      "a TTL update of an unknown check", "500", "404") \
	X(unknown_removal,  "deregistering an unknown check or service at an agent, and its maintenance", "200 or 404 without ACLs, 500 with them", "404") \
	X(unknown_service,  "registering a check for an unknown service", "500", "404") \
	X(node_version,     "the node meta consul-version", "absent", TODAY_VERSION) \
	X(connect,          "the default of connect.enabled", "false", "true") \
	X(central_config,   "the default of enable_central_service_config", "false", "true") \
	X(lone_proxy,       "central defaults for a proxy without DestinationServiceID", "do not apply", "apply") \
	X(sidecar_check,    "the check of a sidecar that has an address, and a bind_address for all addresses", "goes to local_service_address", "goes to its address") \
	X(plain_grpc,       "ports.grpc while HTTPS is on", "TLS", "plain") \
	X(grpc_tls_port,    "the default of ports.grpc_tls on a server", "off", "8503") \
	X(join_retries,     "-join, start_join and their forms for the WAN fail", "the agent ends", "they are tried again") \
	X(unknown_policy,   "reading and deleting an unknown policy or role", "403 or 200", "404") \
	X(read_only_policy, "the policy builtin/global-read-only", "made when a token or role first names it", "always there") \
	X(listed_secrets,   "acl token list", "prints no secrets", "prints them if " TODAY_VARIABLE " is set to that version") \
	X(refusal_text,     "a refusal of an operation in a transaction, by the server's choice", "Permission denied", "goes on with the token and the missing right") \
	X(error_texts,      "the body of an error", "as it was", "has no \"Bad request: \"; a refusal names the token and the missing right, and is 403 for the keyring too") \
	X(before_bootstrap, "an unknown token before ACLs are bootstrapped, if the server has this setting too", "ACL not found", "begins with \"ACL system must be bootstrapped\"") \
	X(blank_members,    "PeerName, Proxy.Mode, ServiceSocketPath and the like, and the list of an unknown gateway", "absent, or null", "present and empty") \
	X(zero_durations,   "the unset Interval and Timeout of an agent's check", "empty", "0s") \
	X(odd_session,      "reading, destroying and renewing a session by an ID that is no UUID", "500", "as for an unknown session") \
	X(unknown_path,     "an unknown path, and one of Enterprise", "404 without a body, and 501", "404, Invalid URL path") \
	X(no_prometheus,    "Prometheus' format while it is off", "415", "200 and empty, with X-Consul-Reason") \
	X(gone_index,       "the index of an unknown node or an empty prefix, by the server's choice", "may fall, so that a blocking read misses the deletion", "rises") \
	X(own_transfer,     "transfer-leader to the leader, by its choice", "succeeds", "is an error") \
	X(first_token,      "the description of a new initial_management token", "Master Token", "Initial Management Token") \
	X(txn_size,         "the default of limits.txn_max_ops", "64", "128") \
	X(token_life,       "the longest life of a token", "24 hours", "no limit") \
	X(intention_ns,     "writing an intention of another namespace, by the server's choice", "stored with a warning; it does not affect traffic", "400") \
	X(default_reason,   "the Reason of agent/connect/authorize without ACLs and intentions", "ACLs disabled, access is allowed by default", "Default behavior configured by ACLs") \
	X(ca_defaults,      "the CA configuration of a new cluster, by the leader's choice", "has RotationPeriod", "also has RootCertTTL") \
	X(chain_names,      "the names in a discovery chain", "web.default.dc1", "web.default.default.dc1, and the chain has Partition and Default") \
	X(log_name,         "the current log_file", "has a time in its name", "has the given name") \
	X(columns,          "members, operator raft list-peers and version", "as they were", "have more columns and lines") \
	X(keys_recurse,     "kv get -keys -recurse", "stops at the separator", "lists all keys") \
	X(cas_absent,       "kv put -cas without -modify-index", "is refused", "creates the key if it is absent") \
	X(watch_start,      "watch, to see that the agent runs", "reads agent/self, which needs agent:read", "reads status/leader") \
	X(alt_domain,       "the names in DNS answers to questions under alt_domain", "are under domain", "stay under alt_domain") \
	X(addr_types,       "a DNS question under addr for another type than the address has", "has the address as its answer, except in the other family", "has it as an additional record") \
	X(unknown_address,  "a reverse DNS question for an unknown address, without recursors", "SERVFAIL", "NXDOMAIN") \
	X(http_metrics,     "the metrics http.METHOD.path", "present", "absent; api.http has labels") \
	X(gauge_host,       "the names of gauges without a sink, Prometheus or disable_hostname", "lack the host's name", "are listed both with and without it") \
	X(zero_counters,    "client.rpc.exceeded and client.rpc.failed in Prometheus' format", "absent until they count", "begin at 0") \
	X(key_validation,   "writing a key with \"..\" as a part, or blanks at an end", "taken", "refused, unless disable_kv_key_validation is set")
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
