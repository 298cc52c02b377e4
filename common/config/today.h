/*
 * Where today's Consul contradicts 1.8.7, a row each. The default is the side
 * of 1.8.7; consul_version = "1.22" chooses the other. proconsul-today(7) is
 * made from the rows, and code names its row when it asks.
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
	X(unknown_removal,  "deregistering an unknown check or service at an agent", "200 without ACLs", "404") \
	X(unknown_service,  "registering a check for an unknown service", "500", "404") \
	X(node_version,     "the node meta consul-version", "absent", TODAY_VERSION) \
	X(connect,          "the default of connect.enabled", "false", "true") \
	X(central_config,   "the default of enable_central_service_config", "false", "true") \
	X(sidecar_check,    "the check of a sidecar that has an address, and a bind_address for all addresses", "goes to local_service_address", "goes to its address") \
	X(plain_grpc,       "ports.grpc while HTTPS is on", "TLS", "plain") \
	X(grpc_tls_port,    "the default of ports.grpc_tls on a server", "off", "8503") \
	X(join_retries,     "-join, start_join and their forms for the WAN fail", "the agent ends", "they are tried again") \
	X(unknown_policy,   "reading and deleting an unknown policy or role", "403 or 200", "404") \
	X(read_only_policy, "the policy builtin/global-read-only", "made when a token or role first names it", "always there") \
	X(listed_secrets,   "acl token list", "prints no secrets", "prints them if " TODAY_VARIABLE " is set to that version") \
	X(refusal_text,     "the body of a refusal", "Permission denied", "goes on with the token and the missing right") \
	X(txn_size,         "the default of limits.txn_max_ops", "64", "128") \
	X(token_life,       "the longest life of a token", "24 hours", "no limit") \
	X(chain_names,      "the names in a discovery chain", "web.default.dc1", "web.default.default.dc1, and the chain has Partition and Default") \
	X(log_name,         "the current log_file", "has a time in its name", "has the given name") \
	X(columns,          "members, operator raft list-peers and version", "as they were", "have more columns and lines") \
	X(keys_recurse,     "kv get -keys -recurse", "stops at the separator", "lists all keys") \
	X(cas_absent,       "kv put -cas without -modify-index", "is refused", "creates the key if it is absent") \
	X(watch_start,      "watch, to see that the agent runs", "reads agent/self, which needs agent:read", "reads status/leader") \
	X(rtt_case,         "the names of nodes in rtt", "must have their case", "may have any") \
	X(alt_domain,       "the names in DNS answers to questions under alt_domain", "are under domain", "stay under alt_domain") \
	X(addr_types,       "a DNS question under addr for another type than the address has", "has the address as its answer, except in the other family", "has it as an additional record") \
	X(http_metrics,     "the metrics http.METHOD.path", "present", "absent; api.http has labels") \
	X(key_validation,   "writing a key with \"..\" as a part, or blanks at an end", "taken", "refused, unless disable_kv_key_validation is set")
/* clang-format on */

enum today {
#define X(id, what, was, is) TODAY_##id,
	TODAY(X)
#undef X
};

/* Returns whether this agent takes today's side of a row. */
static inline bool
today(const struct config *config, enum today row)
{
	(void)row;
	return (config->is_today);
}

#endif
