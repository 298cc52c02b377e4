/*
 * Describes each key of config_keys.h, and what a reload does if it has
 * changed. The manual page is made of these rows (man/pages.c, which fails if a
 * key has none), and reloads use them (config_changes.h).
 *
 * Row      path, what a reload does, who uses it, text of the manual page
 * APPLIED  a reload applies it; the daemons named follow it at once
 * RESTART  the daemons named go on with the old value until they are
 *          restarted
 * NOTHING  accepted, and without effect in this version
 *
 * Source  docs/consul/config.md 3
 */
#ifndef COMMON_CONFIG_DOCS_H
#define COMMON_CONFIG_DOCS_H

#include "common/base/wiring.h"

#define IN(id)	 (1U << DAEMON_##id)
#define ALL	 ((1U << DAEMON_COUNT) - 1)
#define LAUNCHER (1U << DAEMON_COUNT)

/* clang-format off */

#define CONFIG_DOCS(X) \
	X("acl.audit_log", APPLIED, IN(catalogd), "Log a line of JSON for each call that is denied or changes something. Consul lacks this key.") \
	X("acl.default_policy", APPLIED, IN(catalogd) | IN(httpd), "What a token may do where no rule covers it: allow or deny.") \
	X("acl.disabled_ttl", NOTHING, 0, "Fixed at 120s.") \
	X("acl.down_policy", RESTART, IN(catalogd), "What applies while no server that knows the tokens can be reached: extend-cache, async-cache, allow or deny.") \
	X("acl.enable_key_list_policy", RESTART, IN(catalogd), "Listing of keys needs the right to list.") \
	X("acl.enable_token_persistence", RESTART, IN(catalogd) | IN(raftd), "Tokens that are set through the API outlive a restart.") \
	X("acl.enable_token_replication", RESTART, IN(catalogd), "Copy tokens from the primary datacenter.") \
	X("acl.enabled", RESTART, ALL, "Judge every request by its token. Each server and client needs this key.") \
	X("acl.msp_disable_bootstrap", NOTHING, 0, "Enterprise only.") \
	X("acl.policy_ttl", RESTART, IN(catalogd), "How long a policy is kept by agents that asked for it; 0 means 30s.") \
	X("acl.role_ttl", RESTART, IN(catalogd), "How long a role is kept by agents that asked for it; 0 means 30s.") \
	X("acl.token_ttl", RESTART, IN(catalogd), "How long a token is kept by agents that asked for it; 0 means 30s.") \
	X("acl.tokens.agent", APPLIED, IN(catalogd), "Token for the agent's own requests: its node in the catalog, its coordinate, and remote execution. If it is not set, the default token is used.") \
	X("acl.tokens.agent_master", APPLIED, IN(catalogd), "Token that this agent accepts for its own API while no server can be reached.") \
	X("acl.tokens.agent_recovery", APPLIED, IN(catalogd), "Newer name of acl.tokens.agent_master, which it overrides.") \
	X("acl.tokens.config_file_service_registration", APPLIED, IN(catalogd), "Token for registering the services and checks of configuration files that have none. If it is not set, the default token is used.") \
	X("acl.tokens.default", APPLIED, IN(catalogd), "Token for DNS questions, and for requests, services, checks and watches that have none.") \
	X("acl.tokens.dns", APPLIED, IN(catalogd), "Token for DNS questions only. If it is not set, the default token is used.") \
	X("acl.tokens.initial", APPLIED, IN(catalogd), "Tokens that the leader creates once, when it bootstraps the ACLs of a new cluster; a token that is deleted later stays deleted. Each has accessor_id, secret_id, and the name (policy) and rules of a policy of its own. The first has the policy global-management and no rules. Give all servers the same list, as proconsul init does. Consul lacks this key.") \
	X("acl.tokens.initial_management", RESTART, IN(catalogd), "Newer name of acl.tokens.master, which it overrides.") \
	X("acl.tokens.managed_service_provider", NOTHING, 0, "Enterprise only.") \
	X("acl.tokens.master", RESTART, IN(catalogd), "Token with all rights, which the first leader creates.") \
	X("acl.tokens.replication", APPLIED, IN(catalogd), "Token for copying tokens from the primary datacenter.") \
	X("acl_agent_master_token", APPLIED, IN(catalogd), "Old name of acl.tokens.agent_master.") \
	X("acl_agent_token", APPLIED, IN(catalogd), "Old name of acl.tokens.agent.") \
	X("acl_datacenter", RESTART, ALL, "Old name of primary_datacenter; also means acl.enabled.") \
	X("acl_default_policy", APPLIED, IN(catalogd) | IN(httpd), "Old name of acl.default_policy.") \
	X("acl_disabled_ttl", NOTHING, 0, "Old name of acl.disabled_ttl.") \
	X("acl_down_policy", RESTART, IN(catalogd), "Old name of acl.down_policy.") \
	X("acl_enable_key_list_policy", RESTART, IN(catalogd), "Old name of acl.enable_key_list_policy.") \
	X("acl_enforce_version_8", NOTHING, 0, "Warns, and does nothing.") \
	X("acl_master_token", RESTART, IN(catalogd), "Old name of acl.tokens.master.") \
	X("acl_replication_token", APPLIED, IN(catalogd), "Old name of acl.tokens.replication.") \
	X("acl_token", APPLIED, IN(catalogd), "Old name of acl.tokens.default.") \
	X("acl_ttl", RESTART, IN(catalogd), "Old name of acl.token_ttl.") \
	X("addresses.dns", RESTART, IN(dnsd), "Addresses, separated by blanks, on which DNS is served; client_addr by default.") \
	X("addresses.grpc", RESTART, IN(httpd), "Addresses on which xDS is served, written as addresses.http.") \
	X("addresses.grpc_tls", RESTART, IN(httpd), "Addresses of ports.grpc_tls, written as addresses.http.") \
	X("addresses.http", RESTART, IN(httpd), "Addresses, separated by blanks, on which HTTP is served: IP addresses, or unix:// and the path of a socket; client_addr by default.") \
	X("addresses.https", RESTART, IN(httpd), "Addresses on which HTTPS is served, written as addresses.http. A Unix socket among them speaks plain HTTP.") \
	X("advertise_addr", RESTART, ALL, "Address that other agents are told to use for this one; bind_addr by default. May be a template.") \
	X("advertise_addr_ipv4", RESTART, ALL, "IPv4 address of this node, as the tagged address lan_ipv4.") \
	X("advertise_addr_ipv6", RESTART, ALL, "IPv6 address of this node, as the tagged address lan_ipv6.") \
	X("advertise_addr_wan", RESTART, ALL, "Address that agents of other datacenters are told; advertise_addr by default.") \
	X("advertise_addr_wan_ipv4", RESTART, ALL, "IPv4 address for other datacenters, as the tagged address wan_ipv4.") \
	X("advertise_addr_wan_ipv6", RESTART, ALL, "IPv6 address for other datacenters, as the tagged address wan_ipv6; advertise_addr_ipv6 by default.") \
	X("advertise_reconnect_timeout", RESTART, IN(gossipd), "How long other agents remember this client after it has failed, in place of their reconnect_timeout. Consul 1.8 ignores it. Not for servers.") \
	X("ae_interval", NOTHING, 0, "Fixed at 1m.") \
	X("alt_domain", RESTART, IN(dnsd), "A second domain that DNS answers for.") \
	X("audit.enabled", NOTHING, 0, "Enterprise only.") \
	X("audit.sink", NOTHING, 0, "Enterprise only.") \
	X("auto_config.authorization.enabled", NOTHING, 0, "Automatic configuration. Not built yet, like all keys of auto_config.") \
	X("auto_config.authorization.static.allow_reuse", NOTHING, 0, "One token may configure several agents.") \
	X("auto_config.authorization.static.bound_audiences", NOTHING, 0, "Accepted audiences of tokens.") \
	X("auto_config.authorization.static.bound_issuer", NOTHING, 0, "Accepted issuer of tokens.") \
	X("auto_config.authorization.static.claim_assertions", NOTHING, 0, "Expressions that a token's claims must meet.") \
	X("auto_config.authorization.static.claim_mappings", NOTHING, 0, "Claims and the names they get in expressions.") \
	X("auto_config.authorization.static.clock_skew_leeway", NOTHING, 0, "How far clocks may differ.") \
	X("auto_config.authorization.static.expiration_leeway", NOTHING, 0, "How long after its expiry a token is still accepted.") \
	X("auto_config.authorization.static.jwks_ca_cert", NOTHING, 0, "Certificate to verify jwks_url with.") \
	X("auto_config.authorization.static.jwks_url", NOTHING, 0, "URL of the keys that verify tokens.") \
	X("auto_config.authorization.static.jwt_supported_algs", NOTHING, 0, "Accepted signature algorithms.") \
	X("auto_config.authorization.static.jwt_validation_pub_keys", NOTHING, 0, "Keys that verify tokens.") \
	X("auto_config.authorization.static.list_claim_mappings", NOTHING, 0, "Claims that are lists, and the names they get.") \
	X("auto_config.authorization.static.not_before_leeway", NOTHING, 0, "How long before its start a token is accepted.") \
	X("auto_config.authorization.static.oidc_discovery_ca_cert", NOTHING, 0, "Certificate to verify oidc_discovery_url with.") \
	X("auto_config.authorization.static.oidc_discovery_url", NOTHING, 0, "URL that describes the provider of tokens.") \
	X("auto_config.dns_sans", NOTHING, 0, "More DNS names of the agent's certificate.") \
	X("auto_config.enabled", RESTART, ALL, "Ask a server for the configuration. Not built yet: true is refused.") \
	X("auto_config.intro_token", NOTHING, 0, "Token that introduces this agent.") \
	X("auto_config.intro_token_file", NOTHING, 0, "File with that token.") \
	X("auto_config.ip_sans", NOTHING, 0, "More IP addresses of the agent's certificate.") \
	X("auto_config.server_addresses", NOTHING, 0, "Servers to ask.") \
	X("auto_encrypt.allow_tls", RESTART, ALL, "This server hands out certificates of Connect's authority to clients. Implies connect.enabled.") \
	X("auto_encrypt.dns_san", RESTART, ALL, "More DNS names of such a certificate.") \
	X("auto_encrypt.ip_san", RESTART, ALL, "More IP addresses of such a certificate.") \
	X("auto_encrypt.tls", RESTART, ALL, "This client asks the servers for its certificate.") \
	X("auto_reload_config", RESTART, IN(catalogd), "Reload when a file of the configuration changes; they are read every two seconds. Files that change a verify_ key of TLS, ca_file, ca_path or acl.default_policy wait for a reload by hand. Needs the launcher, the keeper or the reader. Changed files of TLS are loaded with or without this key.") \
	X("autopilot.cleanup_dead_servers", RESTART, IN(catalogd), "The leader removes servers that failed. Like all keys of autopilot, only the value that a new cluster begins with.") \
	X("autopilot.disable_upgrade_migration", NOTHING, 0, "Enterprise only.") \
	X("autopilot.last_contact_threshold", RESTART, IN(catalogd), "A server that has not heard from the leader for so long is unhealthy.") \
	X("autopilot.max_trailing_logs", RESTART, IN(catalogd), "A server that is so many entries behind is unhealthy.") \
	X("autopilot.min_quorum", RESTART, IN(catalogd), "A clean-up leaves at least so many voters.") \
	X("autopilot.redundancy_zone_tag", NOTHING, 0, "Enterprise only.") \
	X("autopilot.server_stabilization_time", RESTART, IN(catalogd), "A new server must be healthy for so long before it may vote.") \
	X("autopilot.upgrade_version_tag", NOTHING, 0, "Enterprise only.") \
	X("bind_addr", RESTART, IN(gossipd) | IN(raftd), "Address on which other agents reach this one. 0.0.0.0 is all, of IPv6 too, and then the host's only private address is advertised. May be a template.") \
	X("bootstrap", RESTART, IN(raftd) | IN(catalogd), "This server may elect itself, alone.") \
	X("bootstrap_expect", RESTART, IN(raftd) | IN(catalogd), "Number of servers to wait for before the first election; 1 is bootstrap.") \
	X("ca_file", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "PEM file with the authorities that the agent trusts. Like the other files of TLS it is watched: a change applies to new connections within three seconds.") \
	X("ca_path", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "Directory with such files, used if ca_file is not set.") \
	X("cache.entry_fetch_max_burst", APPLIED, IN(httpd), "How often an entry of the agent's cache may be fetched in a burst before entry_fetch_rate applies.") \
	X("cache.entry_fetch_rate", APPLIED, IN(httpd), "How often per second an entry of the agent's cache may be fetched; no limit by default. Intentions and the CA's roots are exempt.") \
	X("cert_file", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "PEM file with the agent's certificate, followed by those of intermediate authorities. Needs key_file.") \
	X("check", APPLIED, IN(healthd), "One check, as in checks.") \
	X("check_damping", APPLIED, IN(healthd), "The longest time for which a flapping check is held critical, up to 24h; 0 turns damping off. See healthd(8). Consul does not have it.") \
	X("check_deregister_interval_min", NOTHING, 0, "Fixed at 1m.") \
	X("check_output_max_size", RESTART, IN(healthd), "Bytes of a check's output that are kept.") \
	X("check_reap_interval", NOTHING, 0, "Fixed at 30s.") \
	X("check_update_interval", RESTART, IN(healthd), "If only the output of a check changes, the catalog is updated no more often than this.") \
	X("checks", APPLIED, IN(healthd), "Checks of the node, or of a service named by service_id; see CHECKS.") \
	X("client_addr", RESTART, IN(httpd) | IN(dnsd), "Addresses, separated by blanks, on which clients are served: HTTP and DNS. May be a template. 0.0.0.0 and :: each serve IPv4 and IPv6, unless addresses of both families are listed.") \
	X("config_entries.bootstrap", APPLIED, IN(catalogd), "Configuration entries that the leader of the primary datacenter writes in this order, unless they exist; see proconsul-entries(5).") \
	X("connect.ca_config", RESTART, IN(catalogd), "First settings of the certificate authority: cluster_id, leaf_cert_ttl, intermediate_cert_ttl, root_cert_ttl, rotation_period, private_key, root_cert, private_key_type, private_key_bits, csr_max_per_second, csr_max_concurrent. Once the authority exists, only connect ca set-config changes them.") \
	X("connect.ca_provider", RESTART, IN(catalogd), "Provider of the certificate authority: consul. With Connect on, a server refuses vault and aws-pca.") \
	X("connect.enable_mesh_gateway_wan_federation", NOTHING, 0, "Join datacenters through mesh gateways. Not built yet: true is refused.") \
	X("connect.enabled", RESTART, ALL, "Run the certificate authority of Connect, the service mesh. Each server needs this key, and each client that hands out leaf certificates; -dev sets it.") \
	X("connect.test_ca_leaf_root_change_spread", RESTART, IN(httpd), "For tests: the time within which leaf certificates follow a new root, instead of 30s.") \
	X("consul.coordinate.update_batch_size", NOTHING, 0, "Fixed, like all keys of consul.") \
	X("consul.coordinate.update_max_batches", NOTHING, 0, "Fixed.") \
	X("consul.coordinate.update_period", NOTHING, 0, "Fixed.") \
	X("consul.raft.election_timeout", NOTHING, 0, "Fixed; see performance.raft_multiplier.") \
	X("consul.raft.heartbeat_timeout", NOTHING, 0, "Fixed; see performance.raft_multiplier.") \
	X("consul.raft.leader_lease_timeout", NOTHING, 0, "Fixed; see performance.raft_multiplier.") \
	X("consul.server.health_interval", NOTHING, 0, "Fixed.") \
	X("consul_version", RESTART, ALL, "Whose side the agent takes where today's Consul contradicts 1.8.7: 1.8, the default, or 1.22. See proconsul-today(7). Consul lacks this key.") \
	X("data_dir", RESTART, ALL, "Directory in which the agent keeps its state. Needed, but for -dev.") \
	X("datacenter", RESTART, ALL, "Datacenter of this agent, in lower case.") \
	X("default_intention_policy", APPLIED, IN(catalogd) | IN(httpd), "The fate of a connection that no intention covers: allow or deny. If it is not set, acl.default_policy decides. Set it on all agents.") \
	X("default_query_time", RESTART, IN(httpd), "How long a blocking query waits if it does not say so itself.") \
	X("disable_anonymous_signature", NOTHING, 0, "This agent never calls out.") \
	X("disable_coordinates", RESTART, IN(gossipd) | IN(httpd), "Do not measure the network distance to other nodes.") \
	X("disable_host_node_id", RESTART, LAUNCHER, "Make a random node ID; false derives it from the host.") \
	X("disable_http_unprintable_char_filter", RESTART, IN(httpd), "Accept requests with unprintable characters in their path.") \
	X("disable_keyring_file", RESTART, IN(gossipd), "Keep gossip keys in memory only.") \
	X("disable_kv_key_validation", APPLIED, IN(httpd), "With consul_version 1.22, take keys with path escapes or with blanks at an end.") \
	X("disable_link_local_checks", APPLIED, IN(healthd), "Keep checks, and requests of watches, away from link-local addresses, such as the metadata of a cloud's machines. Consul does not have it.") \
	X("disable_remote_exec", RESTART, IN(healthd), "Do not run what consul exec asks for.") \
	X("disable_update_check", NOTHING, 0, "This agent never calls out.") \
	X("discard_check_output", APPLIED, IN(healthd), "Keep no output of checks.") \
	X("discovery_max_stale", RESTART, IN(httpd), "Any server may answer discovery requests, with data up to this old; 0 asks the leader.") \
	X("dns_config.a_record_limit", APPLIED, IN(dnsd), "Address records in an answer at most; 0 is no limit.") \
	X("dns_config.allow_stale", APPLIED, IN(dnsd), "Any server may answer, not the leader alone.") \
	X("dns_config.cache_max_age", APPLIED, IN(dnsd), "With use_cache: answers older than this are not used.") \
	X("dns_config.disable_compression", APPLIED, IN(dnsd), "Write every name in full.") \
	X("dns_config.enable_additional_node_meta_txt", APPLIED, IN(dnsd), "Add TXT records with a node's metadata to answers about it.") \
	X("dns_config.enable_truncate", APPLIED, IN(dnsd), "Mark UDP answers that were cut, so that the resolver asks again by TCP.") \
	X("dns_config.max_stale", APPLIED, IN(dnsd), "If an answer is older than this, ask the leader.") \
	X("dns_config.node_ttl", APPLIED, IN(dnsd), "Time to live of answers about nodes.") \
	X("dns_config.only_passing", APPLIED, IN(dnsd), "Leave out services with a warning.") \
	X("dns_config.prefer_namespace", NOTHING, 0, "Enterprise only.") \
	X("dns_config.recursor_strategy", APPLIED, IN(dnsd), "Order in which the recursors are asked: sequential, the default, or random, which begins at any of them.") \
	X("dns_config.recursor_timeout", APPLIED, IN(dnsd), "How long a recursor may take.") \
	X("dns_config.service_ttl", APPLIED, IN(dnsd), "Times to live of answers about services, by name; prefix* stands for many.") \
	X("dns_config.soa.expire", APPLIED, IN(dnsd), "Seconds of the SOA record.") \
	X("dns_config.soa.min_ttl", APPLIED, IN(dnsd), "Seconds of the SOA record: how long negative answers may be cached.") \
	X("dns_config.soa.refresh", APPLIED, IN(dnsd), "Seconds of the SOA record.") \
	X("dns_config.soa.retry", APPLIED, IN(dnsd), "Seconds of the SOA record.") \
	X("dns_config.udp_answer_limit", APPLIED, IN(dnsd), "Records in a UDP answer without EDNS at most.") \
	X("dns_config.use_cache", APPLIED, IN(dnsd), "Answer from the agent's cache.") \
	X("domain", RESTART, IN(dnsd) | IN(httpd), "Domain that DNS answers for.") \
	X("enable_acl_replication", RESTART, IN(catalogd), "Old name of acl.enable_token_replication.") \
	X("enable_agent_tls_for_checks", APPLIED, IN(healthd), "HTTP and gRPC checks use the agent's authorities, certificate and versions of TLS, and expect the name server_name.") \
	X("enable_central_service_config", RESTART, IN(healthd), "Proxies and gateways of this agent take defaults from configuration entries.") \
	X("enable_debug", RESTART, IN(httpd), "Without ACLs, /debug/pprof/ answers 501 instead of 401. There are no profiles.") \
	X("enable_local_script_checks", RESTART, IN(healthd), "Allow checks that run commands if they come from configuration files.") \
	X("enable_script_checks", RESTART, IN(healthd), "Allow checks that run commands, wherever they come from. Dangerous without access control.") \
	X("enable_syslog", RESTART, LAUNCHER, "Write the log to syslog, too.") \
	X("encrypt", RESTART, IN(gossipd), "Key that gossip is encrypted with: 16, 24 or 32 bytes in base64. Only for the first start; then the keyring's file counts.") \
	X("encrypt_verify_incoming", RESTART, IN(gossipd), "Refuse gossip that is not encrypted.") \
	X("encrypt_verify_outgoing", RESTART, IN(gossipd), "Encrypt gossip that is sent.") \
	X("gossip_lan.gossip_interval", RESTART, IN(gossipd), "Time between rounds of gossip.") \
	X("gossip_lan.gossip_nodes", RESTART, IN(gossipd), "Nodes that each round goes to.") \
	X("gossip_lan.probe_interval", RESTART, IN(gossipd), "Time between probes of other nodes.") \
	X("gossip_lan.probe_timeout", RESTART, IN(gossipd), "How long a probe waits for its answer.") \
	X("gossip_lan.retransmit_mult", RESTART, IN(gossipd), "How often an update is sent again, times the logarithm of the cluster's size.") \
	X("gossip_lan.suspicion_mult", RESTART, IN(gossipd), "How long a node is suspected before it counts as failed, in probe intervals times the logarithm of the cluster's size.") \
	X("gossip_wan.gossip_interval", RESTART, IN(gossipd), "Time between rounds of gossip between datacenters.") \
	X("gossip_wan.gossip_nodes", RESTART, IN(gossipd), "Servers that each round of gossip between datacenters goes to.") \
	X("gossip_wan.probe_interval", RESTART, IN(gossipd), "Time between probes of the servers of all datacenters.") \
	X("gossip_wan.probe_timeout", RESTART, IN(gossipd), "How long a probe between datacenters waits for its answer.") \
	X("gossip_wan.retransmit_mult", RESTART, IN(gossipd), "As gossip_lan.retransmit_mult, between datacenters.") \
	X("gossip_wan.suspicion_mult", RESTART, IN(gossipd), "As gossip_lan.suspicion_mult, between datacenters.") \
	X("history.exclude", APPLIED, IN(catalogd), "Prefixes of keys whose overwritten and deleted values a server never keeps; vault/ by default. A list replaces that default, and an empty one excludes nothing. Consul lacks this key.") \
	X("history.max_age", APPLIED, IN(catalogd), "How long a server keeps changes, for the history of keys and for streams that resume. Until then, overwritten and deleted values stay in its memory and its data directory. 0s turns the history off; streams can then resume for a minute. Consul lacks this key.") \
	X("history.max_bytes", APPLIED, IN(catalogd), "How much memory a server uses for changes: 10/16 for keys, 4/16 for the catalog, and 1/16 each for sessions and the output of checks. 0 turns the history off. Consul lacks this key.") \
	X("http_config.allow_write_http_from", RESTART, IN(httpd), "Networks (CIDR) whose clients may call endpoints that write; all by default.") \
	X("http_config.block_endpoints", RESTART, IN(httpd), "Prefixes of paths that are refused.") \
	X("http_config.response_headers", RESTART, IN(httpd), "Headers that each answer gets.") \
	X("http_config.use_cache", RESTART, IN(httpd), "Answer ?cached requests from the agent's cache.") \
	X("key_file", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "PEM file with the key of cert_file, without a password. It may be readable for root alone.") \
	X("leave_on_terminate", RESTART, LAUNCHER, "Leave the cluster on SIGTERM; true for clients, false for servers.") \
	X("limits.cache_max_bytes", RESTART, IN(catalogd) | IN(httpd) | IN(dnsd), "How large the caches of an agent may grow: a half is for a client's views, three eighths for answers of HTTP, and an eighth for those of DNS. 0, the default, is an eighth of the memory and at most 2 GiB, but gives them at least 64, 8 and 4 MiB. A server may use the whole amount, and at least 512 MiB, for the views that it feeds. Consul does not have it.") \
	X("limits.http_max_conns_per_client", APPLIED, IN(httpd), "Connections to HTTP from one address at most; 0 is no limit. Further ones get 429, except for the requests that proconsul-limit(1) lists.") \
	X("limits.http_request_memory", APPLIED, IN(httpd), "Bytes that open requests of HTTP and gRPC may hold; one address gets three quarters. At least 16 MiB. Consul does not have it.") \
	X("limits.https_handshake_timeout", RESTART, IN(httpd), "How long a client of HTTPS may take for its handshake and the first byte of a request; 0 is no limit.") \
	X("limits.kv_max_value_size", RESTART, IN(httpd), "Bytes of a value in the key/value store; at most 33554432.") \
	X("limits.request_limits.mode", APPLIED, IN(catalogd), "What a server does with requests beyond read_rate and write_rate: nothing (disabled, the default), log them (permissive), or refuse them with 429 (enforcing). The calls that proconsul-limit(1) lists as exempt are never limited.") \
	X("limits.request_limits.read_rate", APPLIED, IN(catalogd), "Reads a second that this server answers; negative is no limit. A burst may use those of ten seconds. Answers from the caches of httpd and dnsd are not counted.") \
	X("limits.request_limits.write_rate", APPLIED, IN(catalogd), "Writes a second that this server takes as the leader; negative is no limit. A burst may use those of ten seconds.") \
	X("limits.rpc_handshake_timeout", RESTART, IN(raftd), "How long a new connection of another agent may take to send its first byte.") \
	X("limits.rpc_max_burst", APPLIED, IN(catalogd), "Calls to servers in a burst before rpc_rate applies.") \
	X("limits.rpc_max_conns_per_client", RESTART, IN(raftd), "Connections of other agents from one address at most.") \
	X("limits.rpc_rate", APPLIED, IN(catalogd), "Calls a second that a client agent makes to servers; negative is no limit. The calls that proconsul-limit(1) lists as exempt are never limited.") \
	X("limits.script_max_file_size", RESTART, IN(healthd), "Bytes of a file that a check's script may write; 0 is no limit. Consul does not have it.") \
	X("limits.script_max_open_files", RESTART, IN(healthd), "Files that each process of a script may open; 0 is no limit of ours. Consul does not have it.") \
	X("limits.script_max_processes", RESTART, IN(healthd), "Processes and threads of the user of scripts beyond which scripts start no more, where that is a user of their own (_runner); 0 is no limit of ours. Consul does not have it.") \
	X("limits.state_max_bytes", APPLIED, IN(catalogd), "The quota of a server's state, above which the leader refuses writes that add data; the least of all servers counts. 0, the default, is about a quarter of the server's memory, and a negative number is no quota. See catalogd(8). Consul does not have it.") \
	X("limits.txn_max_ops", RESTART, IN(httpd), "Operations in a transaction; at most 16384. Consul does not have it.") \
	X("limits.txn_max_req_len", RESTART, IN(httpd), "Bytes of a transaction; at most 33554432.") \
	X("log_file", RESTART, LAUNCHER, "File into which the log is written, too; a name that ends in / is a directory.") \
	X("log_json", RESTART, ALL | LAUNCHER, "Write the log as JSON.") \
	X("log_level", APPLIED, ALL, "Least level that is logged: TRACE, DEBUG, INFO, WARN or ERR.") \
	X("log_rotate_bytes", RESTART, LAUNCHER, "Size at which a new log file is begun.") \
	X("log_rotate_duration", RESTART, LAUNCHER, "Time after which a new log file is begun.") \
	X("log_rotate_max_files", RESTART, LAUNCHER, "Old log files that are kept; 0 is all, -1 none.") \
	X("max_query_time", RESTART, IN(httpd), "The longest that a blocking query may wait.") \
	X("missing_daemon_grace", APPLIED, IN(catalogd) | IN(gossipd), "How long healthd, catalogd or raftd may be away before the node fails its check serfHealth; 0 is for ever. See gossipd(8). Consul does not have it.") \
	X("node_id", RESTART, ALL, "UUID of this node; else the one in data_dir/node-id, which is made at the first start.") \
	X("node_meta", APPLIED, IN(healthd) | IN(httpd), "Up to 64 keys and values that describe this node.") \
	X("node_name", RESTART, ALL, "Name of this node, which no other in the cluster has; the host's name by default.") \
	X("non_voting_server", NOTHING, 0, "Enterprise only.") \
	X("performance.leave_drain_time", RESTART, IN(gossipd), "How long a server that leaves still answers.") \
	X("performance.raft_multiplier", RESTART, IN(raftd), "Multiplies the timeouts of Raft, 1 to 10. A silent leader is replaced after about 0.7s times this number. The lower it is, the shorter are the pauses and round trips that cause an election.") \
	X("performance.rpc_hold_timeout", RESTART, IN(catalogd), "How long a call waits while there is no leader.") \
	X("pid_file", RESTART, LAUNCHER, "File with the agent's process ID while it runs.") \
	X("ports.dns", RESTART, IN(dnsd), "Port of DNS; -1 is off, as for the others.") \
	X("ports.expose_max_port", APPLIED, IN(healthd), "The last port of a proxy to which exposed checks go.") \
	X("ports.expose_min_port", APPLIED, IN(healthd), "The first port of a proxy to which exposed checks go.") \
	X("ports.grpc", RESTART, IN(httpd), "Port of xDS for Envoy; 8502 with -dev. With ports.https and a certificate it speaks TLS, unless consul_version is 1.22.") \
	X("ports.grpc_tls", RESTART, IN(httpd), "A second port of xDS, which always speaks TLS; by convention 8503. Without a certificate its handshakes fail.") \
	X("ports.http", RESTART, IN(httpd), "Port of HTTP.") \
	X("ports.https", RESTART, IN(httpd), "Port of HTTPS, by convention 8501.") \
	X("ports.proxy_max_port", NOTHING, 0, "Ports of managed proxies, which Consul no longer has.") \
	X("ports.proxy_min_port", NOTHING, 0, "Ports of managed proxies, which Consul no longer has.") \
	X("ports.serf_lan", RESTART, IN(gossipd), "Port of gossip within the datacenter, UDP and TCP.") \
	X("ports.serf_wan", RESTART, IN(gossipd), "Port of gossip between datacenters, UDP and TCP.") \
	X("ports.server", RESTART, IN(gossipd) | IN(raftd), "Port of calls between agents.") \
	X("ports.sidecar_max_port", APPLIED, IN(healthd), "The last port that sidecars get by themselves.") \
	X("ports.sidecar_min_port", APPLIED, IN(healthd), "The first port that sidecars get by themselves; 0 is none.") \
	X("primary_datacenter", RESTART, IN(catalogd) | IN(httpd), "Datacenter that is authoritative for access control; this agent's by default.") \
	X("primary_gateways", NOTHING, 0, "Gateways of the primary datacenter. Not built yet: refused.") \
	X("primary_gateways_interval", NOTHING, 0, "How often they are tried.") \
	X("protocol", RESTART, IN(gossipd), "Version of Consul's protocol, 2 or 3.") \
	X("raft_protocol", RESTART, IN(raftd), "Version of Raft's protocol: 3.") \
	X("raft_snapshot_interval", RESTART, IN(raftd), "How often to check whether a snapshot is due.") \
	X("raft_snapshot_threshold", RESTART, IN(raftd), "Entries after which a snapshot is due.") \
	X("raft_trailing_logs", RESTART, IN(raftd), "Entries of the log that are kept after a snapshot, for followers.") \
	X("reconnect_timeout", RESTART, IN(gossipd), "A failed node is forgotten after this.") \
	X("reconnect_timeout_wan", RESTART, IN(gossipd), "A failed server is forgotten by the gossip between datacenters after this.") \
	X("recursors", APPLIED, IN(dnsd), "DNS servers to ask, in order, about names outside of the domain.") \
	X("rejoin_after_leave", RESTART, IN(gossipd), "Join the cluster again after a leave and a restart.") \
	X("restart_grace", APPLIED, LAUNCHER, "Take SIGTERM for a restart: the node keeps its services and locks for this long, up to 1h; 0 turns that off. See proconsul-agent(8). Consul does not have it.") \
	X("retry_interval", RESTART, IN(gossipd), "Time between tries of retry_join.") \
	X("retry_interval_wan", RESTART, IN(gossipd), "Time between tries of retry_join_wan.") \
	X("retry_join", RESTART, IN(gossipd), "Agents to join at start, tried until one answers. May be templates. An element may also name a provider (provider=aws, gce, k8s or srv): see proconsul-cloud(7).") \
	X("retry_join_wan", RESTART, IN(gossipd), "Servers of other datacenters to join, tried until one answers. May name providers, as retry_join does.") \
	X("retry_max", RESTART, IN(gossipd), "Tries of retry_join before the agent gives up; 0 is no end.") \
	X("retry_max_wan", RESTART, IN(gossipd), "Tries of retry_join_wan before the agent gives up.") \
	X("revision", NOTHING, 0, "Fixed.") \
	X("script_environment", RESTART, IN(healthd), "Names of variables of the agent's environment that scripts get beside those of healthd(8). Consul gives them all of it.") \
	X("segment", NOTHING, 0, "Enterprise only: refused.") \
	X("segment_limit", NOTHING, 0, "Fixed.") \
	X("segment_name_limit", NOTHING, 0, "Fixed.") \
	X("segments", NOTHING, 0, "Enterprise only: refused.") \
	X("serf_lan", RESTART, IN(gossipd), "Address on which gossip within the datacenter arrives; bind_addr by default.") \
	X("serf_lan_allowed_cidrs", RESTART, IN(gossipd), "Networks (CIDR) that members may be in; others are refused. All by default.") \
	X("serf_wan", RESTART, IN(gossipd), "Address on which gossip between datacenters arrives; bind_addr by default.") \
	X("serf_wan_allowed_cidrs", RESTART, IN(gossipd), "As serf_lan_allowed_cidrs, between datacenters.") \
	X("server", RESTART, ALL | LAUNCHER, "This agent is a server and keeps the cluster's state.") \
	X("server_name", APPLIED, IN(healthd), "Name that checks expect in certificates if enable_agent_tls_for_checks is set; by default the name of the node.") \
	X("service", APPLIED, IN(healthd), "One service, as in services.") \
	X("services", APPLIED, IN(healthd), "Services of this agent; see SERVICES.") \
	X("session_ttl_min", RESTART, IN(catalogd), "The shortest TTL that a session may have.") \
	X("skip_leave_on_interrupt", RESTART, LAUNCHER, "Do not leave the cluster on SIGINT; true for servers, false for clients.") \
	X("snapshot_agent", NOTHING, 0, "Enterprise only.") \
	X("start_join", RESTART, IN(gossipd), "Agents to join at start; if none answers the agent ends. May be templates.") \
	X("start_join_wan", RESTART, IN(gossipd), "Servers of other datacenters to join at the start; the agent ends if none answers.") \
	X("successor", RESTART, IN(catalogd) | IN(gossipd), "This server shares the gossip pool of other servers, but not their Raft log, and serves no client agent until proconsul migrate moves them. See proconsul-migrate(1). Consul does not have it.") \
	X("sync_coordinate_interval_min", NOTHING, 0, "Fixed at 15s.") \
	X("sync_coordinate_rate_target", NOTHING, 0, "Fixed at 64.") \
	X("syslog_facility", RESTART, LAUNCHER, "Facility of syslog.") \
	X("tagged_addresses", RESTART, IN(healthd) | IN(httpd), "More addresses of this node by name; lan and wan are there already.") \
	X("telemetry.circonus_api_app", NOTHING, 0, "Circonus, like all keys of that prefix, is not built.") \
	X("telemetry.circonus_api_token", NOTHING, 0, "Refused.") \
	X("telemetry.circonus_api_url", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_broker_id", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_broker_select_tag", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_check_display_name", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_check_force_metric_activation", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_check_id", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_check_instance_id", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_check_search_tag", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_check_tags", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_submission_interval", NOTHING, 0, "Accepted.") \
	X("telemetry.circonus_submission_url", NOTHING, 0, "Refused.") \
	X("telemetry.disable_hostname", RESTART, ALL, "Do not put the host's name before names of gauges.") \
	X("telemetry.dogstatsd_addr", RESTART, ALL, "Where metrics go in DogStatsD's format, with tags.") \
	X("telemetry.dogstatsd_tags", RESTART, ALL, "Tags of all those metrics.") \
	X("telemetry.filter_default", RESTART, ALL, "Whether metrics are kept that no rule of prefix_filter names.") \
	X("telemetry.metrics_prefix", RESTART, ALL, "First part of the names of metrics.") \
	X("telemetry.prefix_filter", APPLIED, ALL, "Metrics that are kept (+prefix) or not (-prefix).") \
	X("telemetry.prometheus_retention_time", RESTART, ALL, "How long metrics for Prometheus are kept; 0 is off.") \
	X("telemetry.statsd_address", RESTART, ALL, "Where metrics go in statsd's format, by UDP.") \
	X("telemetry.statsite_address", RESTART, ALL, "Where metrics go in statsite's format, by TCP.") \
	X("tls.defaults.ca_file", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "The newer name of ca_file.") \
	X("tls.defaults.ca_path", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "The newer name of ca_path.") \
	X("tls.defaults.cert_file", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "The newer name of cert_file.") \
	X("tls.defaults.key_file", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "The newer name of key_file.") \
	X("tls.defaults.tls_cipher_suites", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "The newer name of tls_cipher_suites.") \
	X("tls.defaults.tls_min_version", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "The oldest version of TLS: TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3, or TLS_AUTO for the default.") \
	X("tls.defaults.verify_incoming", APPLIED, IN(raftd) | IN(httpd), "Callers on all ports of TLS must show a certificate of a trusted authority. Unlike verify_incoming, this includes gRPC.") \
	X("tls.defaults.verify_outgoing", APPLIED, IN(raftd), "The newer name of verify_outgoing.") \
	X("tls.defaults.verify_server_hostname", APPLIED, IN(raftd), "The newer name of verify_server_hostname.") \
	X("tls.grpc.ca_file", APPLIED, IN(httpd), "Overrides tls.defaults.ca_file for gRPC.") \
	X("tls.grpc.ca_path", APPLIED, IN(httpd), "Overrides tls.defaults.ca_path for gRPC.") \
	X("tls.grpc.cert_file", APPLIED, IN(httpd), "Overrides tls.defaults.cert_file for gRPC.") \
	X("tls.grpc.key_file", APPLIED, IN(httpd), "Overrides tls.defaults.key_file for gRPC.") \
	X("tls.grpc.tls_cipher_suites", APPLIED, IN(httpd), "Overrides tls.defaults.tls_cipher_suites for gRPC.") \
	X("tls.grpc.tls_min_version", APPLIED, IN(httpd), "Overrides tls.defaults.tls_min_version for gRPC.") \
	X("tls.grpc.use_auto_cert", APPLIED, IN(httpd), "Without a cert_file, ports.grpc_tls shows the certificate of auto_encrypt.") \
	X("tls.grpc.verify_incoming", APPLIED, IN(httpd), "Overrides tls.defaults.verify_incoming for gRPC.") \
	X("tls.https.ca_file", APPLIED, IN(httpd), "Overrides tls.defaults.ca_file for HTTPS.") \
	X("tls.https.ca_path", APPLIED, IN(httpd), "Overrides tls.defaults.ca_path for HTTPS.") \
	X("tls.https.cert_file", APPLIED, IN(httpd), "Overrides tls.defaults.cert_file for HTTPS.") \
	X("tls.https.key_file", APPLIED, IN(httpd), "Overrides tls.defaults.key_file for HTTPS.") \
	X("tls.https.tls_cipher_suites", APPLIED, IN(httpd), "Overrides tls.defaults.tls_cipher_suites for HTTPS.") \
	X("tls.https.tls_min_version", APPLIED, IN(httpd), "Overrides tls.defaults.tls_min_version for HTTPS.") \
	X("tls.https.verify_incoming", APPLIED, IN(httpd), "Overrides tls.defaults.verify_incoming for HTTPS.") \
	X("tls.https.verify_outgoing", NOTHING, 0, "Watches do not use HTTPS to reach their agent.") \
	X("tls.internal_rpc.ca_file", APPLIED, IN(raftd) | IN(healthd), "Overrides tls.defaults.ca_file for calls between agents, and for checks.") \
	X("tls.internal_rpc.ca_path", APPLIED, IN(raftd) | IN(healthd), "Overrides tls.defaults.ca_path for calls between agents, and for checks.") \
	X("tls.internal_rpc.cert_file", APPLIED, IN(raftd) | IN(healthd), "Overrides tls.defaults.cert_file for calls between agents, and for checks.") \
	X("tls.internal_rpc.key_file", APPLIED, IN(raftd) | IN(healthd), "Overrides tls.defaults.key_file for calls between agents, and for checks.") \
	X("tls.internal_rpc.tls_cipher_suites", APPLIED, IN(raftd) | IN(healthd), "Overrides tls.defaults.tls_cipher_suites for calls between agents, and for checks.") \
	X("tls.internal_rpc.tls_min_version", APPLIED, IN(raftd) | IN(healthd), "Overrides tls.defaults.tls_min_version for calls between agents, and for checks.") \
	X("tls.internal_rpc.verify_incoming", APPLIED, IN(raftd), "Overrides tls.defaults.verify_incoming for calls between agents.") \
	X("tls.internal_rpc.verify_outgoing", APPLIED, IN(raftd), "Overrides tls.defaults.verify_outgoing for calls between agents.") \
	X("tls.internal_rpc.verify_server_hostname", APPLIED, IN(raftd), "Overrides tls.defaults.verify_server_hostname for calls between agents.") \
	X("tls_cipher_suites", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "Cipher suites for TLS 1.2 and older, separated by commas, such as TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256.") \
	X("tls_min_version", APPLIED, IN(raftd) | IN(httpd) | IN(healthd), "The oldest version of TLS: tls10, tls11, tls12 or tls13, or a name of tls.defaults.tls_min_version.") \
	X("tls_prefer_server_cipher_suites", APPLIED, IN(raftd) | IN(httpd), "Choose the cipher suite by the agent's order instead of the client's.") \
	X("translate_wan_addrs", RESTART, IN(httpd) | IN(dnsd), "Answer with the wan address of nodes in other datacenters.") \
	X("ui", RESTART, IN(httpd), "Serve the web page.") \
	X("ui_config.content_path", RESTART, IN(httpd), "Newer name of ui_content_path.") \
	X("ui_config.dir", RESTART, IN(httpd), "Newer name of ui_dir.") \
	X("ui_config.enabled", RESTART, IN(httpd), "Newer name of ui.") \
	X("ui_content_path", RESTART, IN(httpd), "Path of the web page.") \
	X("ui_dir", RESTART, IN(httpd), "Directory with a web page of one's own.") \
	X("unix_sockets.group", RESTART, IN(httpd), "Group of unix sockets, by number.") \
	X("unix_sockets.mode", RESTART, IN(httpd), "Mode of unix sockets, in octal.") \
	X("unix_sockets.user", RESTART, IN(httpd), "Owner of unix sockets, by number.") \
	X("verify_incoming", APPLIED, IN(raftd) | IN(httpd), "Sets both verify_incoming_https and verify_incoming_rpc.") \
	X("verify_incoming_https", APPLIED, IN(httpd), "Clients of HTTPS must show a certificate of a trusted authority.") \
	X("verify_incoming_rpc", APPLIED, IN(raftd), "Other agents must call with TLS, and show a certificate of a trusted authority.") \
	X("verify_outgoing", APPLIED, IN(raftd), "Call servers with TLS, and only if they have a certificate of a trusted authority.") \
	X("verify_server_hostname", APPLIED, IN(raftd), "As verify_outgoing, and the certificate must have the name server.DATACENTER.DOMAIN.") \
	X("version", NOTHING, 0, "Fixed.") \
	X("version_prerelease", NOTHING, 0, "Fixed.") \
	X("views.enabled", RESTART, IN(catalogd), "A client agent follows the services, nodes and keys that it is asked for, and answers DNS, stale reads and blocking reads from these views, also while no server can be reached. If false, the agent forwards every read that it cannot answer from its own state. Consul lacks this key.") \
	X("views.idle_time", RESTART, IN(catalogd), "A view that nobody asks for ends after this time at the earliest, and after twice this time at the latest. None ends while no server can be reached. Consul lacks this key.") \
	X("views.max_bytes", RESTART, IN(catalogd), "How much memory a client agent uses for views. 0, the default, is their part of limits.cache_max_bytes. The least recently used ones end first. Consul lacks this key.") \
	X("watches", APPLIED, IN(healthd), "Queries whose changes run a command or are sent to a URL; see proconsul-watch(1).")

/* Keys of services and of checks: path, text. */
#define CONFIG_SERVICE_DOCS(X) \
	X("address", "Address of the service; that of the node by default.") \
	X("check", "One check; see CHECKS.") \
	X("checks", "Several checks; see CHECKS.") \
	X("connect.native", "The service speaks the mesh's protocol itself.") \
	X("connect.sidecar_service", "A proxy beside the service, described as a service.") \
	X("enable_tag_override", "Others may change the tags in the catalog.") \
	X("id", "Unique on this agent; the name by default.") \
	X("kind", "Empty, or connect-proxy and the like.") \
	X("locality.region", "Where the service runs; only stored and shown.") \
	X("locality.zone", "Where the service runs; only stored and shown.") \
	X("meta", "Up to 64 keys and values.") \
	X("name", "Name of the service. Needed.") \
	X("port", "Port of the service.") \
	X("ports", "Ports by name: name, port and default. Exactly one is the default, which becomes the port of the service.") \
	X("proxy.access_logs.disable_listener_logs", "Do not log connections that a listener of Envoy has no use for.") \
	X("proxy.access_logs.enabled", "Let Envoy log each request or connection.") \
	X("proxy.access_logs.json_format", "A JSON object with Envoy's command operators, for each line.") \
	X("proxy.access_logs.path", "The file on Envoy's host, for the type file.") \
	X("proxy.access_logs.text_format", "A text with Envoy's command operators, instead of JSON.") \
	X("proxy.access_logs.type", "stdout, which is the default, stderr or file.") \
	X("proxy.config", "Settings for the proxy itself, of any form.") \
	X("proxy.destination_service_id", "ID of the service instance that the proxy is for.") \
	X("proxy.destination_service_name", "Name of the service that the proxy is for.") \
	X("proxy.expose.checks", "Serve HTTP and gRPC checks through the proxy.") \
	X("proxy.expose.paths", "Paths to serve: listener_port, local_path_port, path, protocol.") \
	X("proxy.local_service_address", "Where the proxy reaches the service.") \
	X("proxy.local_service_port", "Where the proxy reaches the service.") \
	X("proxy.mesh_gateway.mode", "Which gateways the proxy uses.") \
	X("proxy.upstreams", "Services that the proxy reaches: config, datacenter, destination_name, destination_namespace, destination_type, local_bind_address, local_bind_port, mesh_gateway.") \
	X("socket_path", "Unix socket of the service; only stored and shown.") \
	X("tagged_addresses", "More addresses by name: address and port.") \
	X("tags", "Tags of the service.") \
	X("token", "Token to register the service with.") \
	X("weights.passing", "Weight in SRV records while passing; 1 by default.") \
	X("weights.warning", "Weight in SRV records while warning; 1 by default.")

#define CONFIG_CHECK_DOCS(X) \
	X("alias_node", "Node whose health this check follows.") \
	X("alias_service", "Service whose checks this one follows.") \
	X("args", "Command and arguments to run. Exit status 0 is passing, 1 warning, others critical. Needs enable_local_script_checks or enable_script_checks.") \
	X("body", "Body of the HTTP request.") \
	X("deregister_critical_service_after", "Remove the service when the check was critical for so long, at least 1m.") \
	X("disable_redirects", "Do not follow redirects: they are critical. Consul has it since 1.9.17.") \
	X("docker_container_id", "Container in which args is run.") \
	X("failures_before_critical", "Failures in a row that make the check critical.") \
	X("failures_before_warning", "Failures in a row that make the check warning; by default, and at most, failures_before_critical.") \
	X("grpc", "Address, and /service, of a gRPC health service.") \
	X("grpc_use_tls", "Use TLS for the gRPC check.") \
	X("h2ping", "Host and port to send an HTTP/2 ping to.") \
	X("h2ping_use_tls", "Use TLS for the HTTP/2 ping; true by default.") \
	X("header", "Headers of the HTTP request: lists of texts.") \
	X("http", "URL to ask: 2xx is passing, 429 warning, others critical.") \
	X("id", "Unique on this agent; the name by default.") \
	X("interval", "Time between runs, at least 1s.") \
	X("method", "Method of the HTTP request; GET by default.") \
	X("name", "Name of the check.") \
	X("notes", "For people.") \
	X("output_max_size", "Bytes of output that are kept.") \
	X("service_id", "Service that a check on its own belongs to.") \
	X("shell", "Shell in the container.") \
	X("status", "Status to begin with: passing, warning, or critical, which is the default.") \
	X("success_before_passing", "Successes in a row that make the check passing.") \
	X("tcp", "Host and port to connect to.") \
	X("tcp_use_tls", "The connection must complete a TLS handshake.") \
	X("timeout", "How long a run may take; 10s by default, and 30s for a command.") \
	X("tls_server_name", "Name to send in TLS, which the certificate must have; the host by default.") \
	X("tls_skip_verify", "Do not verify the server's certificate.") \
	X("token", "Token to register the check with.") \
	X("ttl", "The check becomes critical if its status is not updated through the API within this time.") \
	X("udp", "Host and port to send a datagram to.")
/* clang-format on */

#endif
