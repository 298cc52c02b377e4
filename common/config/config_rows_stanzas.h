/*
 * The keys inside the stanzas of a configuration file, with one table for each
 * stanza. config_rows.h explains the columns.
 */
#ifndef COMMON_CONFIG_ROWS_STANZAS_H
#define COMMON_CONFIG_ROWS_STANZAS_H

/* clang-format off */
#define ACL_TOKENS_KEYS(KEY, STANZA) \
	KEY(STR, _, agent, "acl.tokens.agent", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Token for the agent's own requests: its node in the catalog, its coordinate, and remote execution. If it is not set, the default token is used.") \
	KEY(STR, _, agent_master, "acl.tokens.agent_master", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Token that this agent accepts for its own API while no server can be reached.") \
	KEY(STR, _, agent_recovery, "acl.tokens.agent_recovery", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Newer name of acl.tokens.agent_master, which it overrides.") \
	KEY(STR, _, config_file_service_registration, "acl.tokens.config_file_service_registration", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Token for registering the services and checks of configuration files that have none. If it is not set, the default token is used.") \
	KEY(STR, _, default_, "acl.tokens.default", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Token for DNS questions, and for requests, services, checks and watches that have none.") \
	KEY(STR, _, dns, "acl.tokens.dns", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Token for DNS questions only. If it is not set, the default token is used.") \
	KEY(LIST, acl_initial_keys, initial, "acl.tokens.initial", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Tokens that the leader creates once, when it bootstraps the ACLs of a new cluster; a token that is deleted later stays deleted. Each has accessor_id, secret_id, and the name (policy) and rules of a policy of its own. The first has the policy global-management and no rules. Give all servers the same list, as proconsul init does. Consul lacks this key.") \
	KEY(STR, _, initial_management, "acl.tokens.initial_management", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Newer name of acl.tokens.master, which it overrides.") \
	KEY(LIST, acl_provider_keys, managed_service_provider, "acl.tokens.managed_service_provider", NO_DEFAULT, NO_RANGE, NOTHING, SECRET_KIND(unused), \
	    "Enterprise only.") \
	KEY(STR, _, master, "acl.tokens.master", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Token with all rights, which the first leader creates.") \
	KEY(STR, _, replication, "acl.tokens.replication", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Token for copying tokens from the primary datacenter.")

#define ACL_KEYS(KEY, STANZA) \
	KEY(BOOL, _, audit_log, "acl.audit_log", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd), \
	    "Log a line of JSON for each call that is denied or changes something. Consul lacks this key.") \
	KEY(STR, _, default_policy, "acl.default_policy", DEFAULT("allow"), NO_RANGE, APPLIED, IN(catalogd) | IN(httpd) | ENFORCED, \
	    "What a token may do where no rule covers it: allow or deny.") \
	KEY(STR, _, disabled_ttl, "acl.disabled_ttl", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed at 120s.") \
	KEY(STR, _, down_policy, "acl.down_policy", DEFAULT("extend-cache"), NO_RANGE, RESTART, IN(catalogd) | ENFORCED, \
	    "What applies while no server that knows the tokens can be reached: extend-cache, async-cache, allow or deny.") \
	KEY(BOOL, _, enable_key_list_policy, "acl.enable_key_list_policy", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | ENFORCED, \
	    "Listing of keys needs the right to list.") \
	KEY(BOOL, _, enable_token_persistence, "acl.enable_token_persistence", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | IN(raftd), \
	    "Tokens that are set through the API outlive a restart.") \
	KEY(BOOL, _, enable_token_replication, "acl.enable_token_replication", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Copy tokens from the primary datacenter.") \
	KEY(BOOL, _, enabled, "acl.enabled", NO_DEFAULT, NO_RANGE, RESTART, ALL | ENFORCED, \
	    "Judge every request by its token. Each server and client needs this key.") \
	KEY(BOOL, _, msp_disable_bootstrap, "acl.msp_disable_bootstrap", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only.") \
	KEY(DURATION, _, policy_ttl, "acl.policy_ttl", DEFAULT("30s"), NO_RANGE, RESTART, IN(catalogd), \
	    "How long a policy is kept by agents that asked for it; 0 means 30s.") \
	KEY(DURATION, _, role_ttl, "acl.role_ttl", DEFAULT("0s"), NO_RANGE, RESTART, IN(catalogd), \
	    "How long a role is kept by agents that asked for it; 0 means 30s.") \
	KEY(DURATION, _, token_ttl, "acl.token_ttl", DEFAULT("30s"), NO_RANGE, RESTART, IN(catalogd), \
	    "How long a token is kept by agents that asked for it; 0 means 30s.") \
	STANZA(acl_tokens_keys, tokens, ACL_TOKENS_KEYS(KEY, STANZA))

#define ADDRESSES_KEYS(KEY, STANZA) \
	KEY(STR, _, dns, "addresses.dns", NO_DEFAULT, NO_RANGE, RESTART, IN(dnsd), \
	    "Addresses, separated by blanks, on which DNS is served; client_addr by default.") \
	KEY(STR, _, grpc, "addresses.grpc", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Addresses on which xDS is served, written as addresses.http.") \
	KEY(STR, _, grpc_tls, "addresses.grpc_tls", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Addresses of ports.grpc_tls, written as addresses.http.") \
	KEY(STR, _, http, "addresses.http", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Addresses, separated by blanks, on which HTTP is served: IP addresses, or unix:// and the path of a socket; client_addr by default.") \
	KEY(STR, _, https, "addresses.https", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Addresses on which HTTPS is served, written as addresses.http. A Unix socket among them speaks plain HTTP.")

#define AUDIT_KEYS(KEY, STANZA) \
	KEY(BOOL, _, enabled, "audit.enabled", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only.") \
	KEY(MAP, audit_sink_keys, sink, "audit.sink", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only.")

#define AUTHORIZATION_STATIC_KEYS(KEY, STANZA) \
	KEY(BOOL, _, allow_reuse, "auto_config.authorization.static.allow_reuse", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "One token may configure several agents.") \
	KEY(STRS, _, bound_audiences, "auto_config.authorization.static.bound_audiences", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted audiences of tokens.") \
	KEY(STR, _, bound_issuer, "auto_config.authorization.static.bound_issuer", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted issuer of tokens.") \
	KEY(STRS, _, claim_assertions, "auto_config.authorization.static.claim_assertions", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Expressions that a token's claims must meet.") \
	KEY(MAP_STR, _, claim_mappings, "auto_config.authorization.static.claim_mappings", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Claims and the names they get in expressions.") \
	KEY(DURATION, _, clock_skew_leeway, "auto_config.authorization.static.clock_skew_leeway", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "How far clocks may differ.") \
	KEY(DURATION, _, expiration_leeway, "auto_config.authorization.static.expiration_leeway", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "How long after its expiry a token is still accepted.") \
	KEY(STR, _, jwks_ca_cert, "auto_config.authorization.static.jwks_ca_cert", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Certificate to verify jwks_url with.") \
	KEY(STR, _, jwks_url, "auto_config.authorization.static.jwks_url", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "URL of the keys that verify tokens.") \
	KEY(STRS, _, jwt_supported_algs, "auto_config.authorization.static.jwt_supported_algs", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted signature algorithms.") \
	KEY(STRS, _, jwt_validation_pub_keys, "auto_config.authorization.static.jwt_validation_pub_keys", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Keys that verify tokens.") \
	KEY(MAP_STR, _, list_claim_mappings, "auto_config.authorization.static.list_claim_mappings", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Claims that are lists, and the names they get.") \
	KEY(DURATION, _, not_before_leeway, "auto_config.authorization.static.not_before_leeway", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "How long before its start a token is accepted.") \
	KEY(STR, _, oidc_discovery_ca_cert, "auto_config.authorization.static.oidc_discovery_ca_cert", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Certificate to verify oidc_discovery_url with.") \
	KEY(STR, _, oidc_discovery_url, "auto_config.authorization.static.oidc_discovery_url", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "URL that describes the provider of tokens.")

#define AUTHORIZATION_KEYS(KEY, STANZA) \
	KEY(BOOL, _, enabled, "auto_config.authorization.enabled", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Automatic configuration. Not built yet, like all keys of auto_config.") \
	STANZA(authorization_static_keys, static_, AUTHORIZATION_STATIC_KEYS(KEY, STANZA))

#define AUTO_CONFIG_KEYS(KEY, STANZA) \
	STANZA(authorization_keys, authorization, AUTHORIZATION_KEYS(KEY, STANZA)) \
	KEY(STRS, _, dns_sans, "auto_config.dns_sans", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "More DNS names of the agent's certificate.") \
	KEY(BOOL, _, enabled, "auto_config.enabled", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Ask a server for the configuration. Not built yet: true is refused.") \
	KEY(STR, _, intro_token, "auto_config.intro_token", NO_DEFAULT, NO_RANGE, NOTHING, SECRET_KIND(unused), \
	    "Token that introduces this agent.") \
	KEY(STR, _, intro_token_file, "auto_config.intro_token_file", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "File with that token.") \
	KEY(STRS, _, ip_sans, "auto_config.ip_sans", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "More IP addresses of the agent's certificate.") \
	KEY(STRS, _, server_addresses, "auto_config.server_addresses", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Servers to ask.")

#define AUTO_ENCRYPT_KEYS(KEY, STANZA) \
	KEY(BOOL, _, allow_tls, "auto_encrypt.allow_tls", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "This server hands out certificates of Connect's authority to clients. Implies connect.enabled.") \
	KEY(STRS, _, dns_san, "auto_encrypt.dns_san", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "More DNS names of such a certificate.") \
	KEY(STRS, _, ip_san, "auto_encrypt.ip_san", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "More IP addresses of such a certificate.") \
	KEY(BOOL, _, tls, "auto_encrypt.tls", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "This client asks the servers for its certificate.")

#define AUTOPILOT_KEYS(KEY, STANZA) \
	KEY(BOOL, _, cleanup_dead_servers, "autopilot.cleanup_dead_servers", DEFAULT(true), NO_RANGE, RESTART, IN(catalogd), \
	    "The leader removes servers that failed. Like all keys of autopilot, only the value that a new cluster begins with.") \
	KEY(BOOL, _, disable_upgrade_migration, "autopilot.disable_upgrade_migration", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only.") \
	KEY(DURATION, _, last_contact_threshold, "autopilot.last_contact_threshold", DEFAULT("200ms"), NO_RANGE, RESTART, IN(catalogd), \
	    "A server that has not heard from the leader for so long is unhealthy.") \
	KEY(INT, _, max_trailing_logs, "autopilot.max_trailing_logs", DEFAULT(250), \
	    AT_LEAST(0, "{key} cannot be {value}. Must be greater than or equal to zero"), \
	    RESTART, IN(catalogd), \
	    "A server that is so many entries behind is unhealthy.") \
	KEY(U64, _, min_quorum, "autopilot.min_quorum", DEFAULT(0), NO_RANGE, RESTART, IN(catalogd), \
	    "A clean-up leaves at least so many voters.") \
	KEY(STR, _, redundancy_zone_tag, "autopilot.redundancy_zone_tag", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only.") \
	KEY(DURATION, _, server_stabilization_time, "autopilot.server_stabilization_time", DEFAULT("10s"), NO_RANGE, RESTART, IN(catalogd), \
	    "A new server must be healthy for so long before it may vote.") \
	KEY(STR, _, upgrade_version_tag, "autopilot.upgrade_version_tag", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only.")

#define CACHE_KEYS(KEY, STANZA) \
	KEY(INT, _, entry_fetch_max_burst, "cache.entry_fetch_max_burst", DEFAULT(2), \
	    AT_LEAST(1, "{key} must be strictly positive, was: {value}"), \
	    APPLIED, IN(httpd), \
	    "How often an entry of the agent's cache may be fetched in a burst before entry_fetch_rate applies.") \
	KEY(FLOAT, _, entry_fetch_rate, "cache.entry_fetch_rate", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "How often per second an entry of the agent's cache may be fetched; no limit by default. Intentions and the CA's roots are exempt.")

#define CONFIG_ENTRIES_KEYS(KEY, STANZA) \
	KEY(LIST, any_map_keys, bootstrap, "config_entries.bootstrap", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(entry_key), \
	    "Configuration entries that the leader of the primary datacenter writes in this order, unless they exist; see proconsul-entries(5).")

#define CONNECT_KEYS(KEY, STANZA) \
	KEY(MAP_ANY, _, ca_config, "connect.ca_config", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | SECRET_KIND(ca_config), \
	    "First settings of the certificate authority: cluster_id, leaf_cert_ttl, intermediate_cert_ttl, root_cert_ttl, rotation_period, private_key, root_cert, private_key_type, private_key_bits, csr_max_per_second, csr_max_concurrent. Once the authority exists, only connect ca set-config changes them.") \
	KEY(STR, _, ca_provider, "connect.ca_provider", NO_DEFAULT, \
	    ONE_OF("consul vault aws-pca", "{value} is not a valid CA provider"), \
	    RESTART, IN(catalogd), \
	    "Provider of the certificate authority: consul. With Connect on, a server refuses vault and aws-pca.") \
	KEY(BOOL, _, enable_mesh_gateway_wan_federation, "connect.enable_mesh_gateway_wan_federation", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Join datacenters through mesh gateways. Not built yet: true is refused.") \
	KEY(BOOL, _, enabled, "connect.enabled", DEV(true), NO_RANGE, RESTART, ALL | COMPARED, \
	    "Run the certificate authority of Connect, the service mesh. Each server needs this key, and each client that hands out leaf certificates; -dev sets it.") \
	KEY(STR, _, test_ca_leaf_root_change_spread, "connect.test_ca_leaf_root_change_spread", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "For tests: the time within which leaf certificates follow a new root, instead of 30s.")

#define CONSUL_COORDINATE_KEYS(KEY, STANZA) \
	KEY(INT, _, update_batch_size, "consul.coordinate.update_batch_size", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed, like all keys of consul.") \
	KEY(INT, _, update_max_batches, "consul.coordinate.update_max_batches", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed.") \
	KEY(STR, _, update_period, "consul.coordinate.update_period", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed.")

#define CONSUL_RAFT_KEYS(KEY, STANZA) \
	KEY(STR, _, election_timeout, "consul.raft.election_timeout", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed; see performance.raft_multiplier.") \
	KEY(STR, _, heartbeat_timeout, "consul.raft.heartbeat_timeout", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed; see performance.raft_multiplier.") \
	KEY(STR, _, leader_lease_timeout, "consul.raft.leader_lease_timeout", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed; see performance.raft_multiplier.")

#define CONSUL_SERVER_KEYS(KEY, STANZA) \
	KEY(STR, _, health_interval, "consul.server.health_interval", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed.")

#define CONSUL_KEYS(KEY, STANZA) \
	STANZA(consul_coordinate_keys, coordinate, CONSUL_COORDINATE_KEYS(KEY, STANZA)) \
	STANZA(consul_raft_keys, raft, CONSUL_RAFT_KEYS(KEY, STANZA)) \
	STANZA(consul_server_keys, server, CONSUL_SERVER_KEYS(KEY, STANZA))

#define SOA_KEYS(KEY, STANZA) \
	KEY(U64, _, expire, "dns_config.soa.expire", DEFAULT(86400), NO_RANGE, APPLIED, IN(dnsd), \
	    "Seconds of the SOA record.") \
	KEY(U64, _, min_ttl, "dns_config.soa.min_ttl", DEFAULT(0), NO_RANGE, APPLIED, IN(dnsd), \
	    "Seconds of the SOA record: how long negative answers may be cached.") \
	KEY(U64, _, refresh, "dns_config.soa.refresh", DEFAULT(3600), NO_RANGE, APPLIED, IN(dnsd), \
	    "Seconds of the SOA record.") \
	KEY(U64, _, retry, "dns_config.soa.retry", DEFAULT(600), NO_RANGE, APPLIED, IN(dnsd), \
	    "Seconds of the SOA record.")

#define DNS_CONFIG_KEYS(KEY, STANZA) \
	KEY(INT, _, a_record_limit, "dns_config.a_record_limit", NO_DEFAULT, \
	    AT_LEAST(0, "{key} cannot be {value}. Must be greater than or equal to zero"), \
	    APPLIED, IN(dnsd), \
	    "Address records in an answer at most; 0 is no limit.") \
	KEY(BOOL, _, allow_stale, "dns_config.allow_stale", DEFAULT(true), NO_RANGE, APPLIED, IN(dnsd), \
	    "Any server may answer, not the leader alone.") \
	KEY(DURATION, _, cache_max_age, "dns_config.cache_max_age", DEFAULT("0s"), NO_RANGE, APPLIED, IN(dnsd), \
	    "With use_cache: answers older than this are not used.") \
	KEY(BOOL, _, disable_compression, "dns_config.disable_compression", NO_DEFAULT, NO_RANGE, APPLIED, IN(dnsd), \
	    "Write every name in full.") \
	KEY(BOOL, _, enable_additional_node_meta_txt, "dns_config.enable_additional_node_meta_txt", DEFAULT(true), NO_RANGE, APPLIED, IN(dnsd), \
	    "Add TXT records with a node's metadata to answers about it.") \
	KEY(BOOL, _, enable_truncate, "dns_config.enable_truncate", NO_DEFAULT, NO_RANGE, APPLIED, IN(dnsd), \
	    "Mark UDP answers that were cut, so that the resolver asks again by TCP.") \
	KEY(DURATION, _, max_stale, "dns_config.max_stale", DEFAULT("87600h"), NO_RANGE, APPLIED, IN(dnsd), \
	    "If an answer is older than this, ask the leader.") \
	KEY(DURATION, _, node_ttl, "dns_config.node_ttl", DEFAULT("0s"), NO_RANGE, APPLIED, IN(dnsd), \
	    "Time to live of answers about nodes.") \
	KEY(BOOL, _, only_passing, "dns_config.only_passing", NO_DEFAULT, NO_RANGE, APPLIED, IN(dnsd) | COMPARED, \
	    "Leave out services with a warning.") \
	KEY(BOOL, _, prefer_namespace, "dns_config.prefer_namespace", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only.") \
	KEY(STR, _, recursor_strategy, "dns_config.recursor_strategy", NO_DEFAULT, \
	    ONE_OF("sequential random", "{key} must be sequential or random"), \
	    APPLIED, IN(dnsd), \
	    "Order in which the recursors are asked: sequential, the default, or random, which begins at any of them.") \
	KEY(DURATION, _, recursor_timeout, "dns_config.recursor_timeout", DEFAULT("2s"), NO_RANGE, APPLIED, IN(dnsd), \
	    "How long a recursor may take.") \
	KEY(MAP_STR, _, service_ttl, "dns_config.service_ttl", NO_DEFAULT, NO_RANGE, APPLIED, IN(dnsd), \
	    "Times to live of answers about services, by name; prefix* stands for many.") \
	STANZA(soa_keys, soa, SOA_KEYS(KEY, STANZA)) \
	KEY(INT, _, udp_answer_limit, "dns_config.udp_answer_limit", DEFAULT(3), \
	    AT_LEAST(0, "{key} cannot be {value}. Must be greater than or equal to zero"), \
	    APPLIED, IN(dnsd), \
	    "Records in a UDP answer without EDNS at most.") \
	KEY(BOOL, _, use_cache, "dns_config.use_cache", NO_DEFAULT, NO_RANGE, APPLIED, IN(dnsd), \
	    "Answer from the agent's cache.")

#define GOSSIP_LAN_KEYS(KEY, STANZA) \
	KEY(DURATION, _, gossip_interval, "gossip_lan.gossip_interval", DEFAULT("200ms") DEV("100ms"), NO_RANGE, RESTART, IN(gossipd), \
	    "Time between rounds of gossip.") \
	KEY(INT, _, gossip_nodes, "gossip_lan.gossip_nodes", DEFAULT(3), NO_RANGE, RESTART, IN(gossipd), \
	    "Nodes that each round goes to.") \
	KEY(DURATION, _, probe_interval, "gossip_lan.probe_interval", DEFAULT("1s") DEV("100ms"), NO_RANGE, RESTART, IN(gossipd), \
	    "Time between probes of other nodes.") \
	KEY(DURATION, _, probe_timeout, "gossip_lan.probe_timeout", DEFAULT("500ms") DEV("100ms"), NO_RANGE, RESTART, IN(gossipd), \
	    "How long a probe waits for its answer.") \
	KEY(INT, _, retransmit_mult, "gossip_lan.retransmit_mult", DEFAULT(4), NO_RANGE, RESTART, IN(gossipd), \
	    "How often an update is sent again, times the logarithm of the cluster's size.") \
	KEY(INT, _, suspicion_mult, "gossip_lan.suspicion_mult", DEFAULT(4) DEV(3), NO_RANGE, RESTART, IN(gossipd), \
	    "How long a node is suspected before it counts as failed, in probe intervals times the logarithm of the cluster's size.")

/* struct gossip_keys is made from GOSSIP_LAN_KEYS, so both tables must have the
 * same members. */
#define GOSSIP_WAN_KEYS(KEY, STANZA) \
	KEY(DURATION, _, gossip_interval, "gossip_wan.gossip_interval", DEFAULT("500ms") DEV("100ms"), NO_RANGE, RESTART, IN(gossipd), \
	    "Time between rounds of gossip between datacenters.") \
	KEY(INT, _, gossip_nodes, "gossip_wan.gossip_nodes", DEFAULT(3), NO_RANGE, RESTART, IN(gossipd), \
	    "Servers that each round of gossip between datacenters goes to.") \
	KEY(DURATION, _, probe_interval, "gossip_wan.probe_interval", DEFAULT("5s") DEV("100ms"), NO_RANGE, RESTART, IN(gossipd), \
	    "Time between probes of the servers of all datacenters.") \
	KEY(DURATION, _, probe_timeout, "gossip_wan.probe_timeout", DEFAULT("3s") DEV("100ms"), NO_RANGE, RESTART, IN(gossipd), \
	    "How long a probe between datacenters waits for its answer.") \
	KEY(INT, _, retransmit_mult, "gossip_wan.retransmit_mult", DEFAULT(4), NO_RANGE, RESTART, IN(gossipd), \
	    "As gossip_lan.retransmit_mult, between datacenters.") \
	KEY(INT, _, suspicion_mult, "gossip_wan.suspicion_mult", DEFAULT(6) DEV(3), NO_RANGE, RESTART, IN(gossipd), \
	    "As gossip_lan.suspicion_mult, between datacenters.")

#define ENROLL_KEYS(KEY, STANZA) \
	KEY(STR, _, backup_token, "enroll.backup_token", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "The ACL token that this server gives to a server that enrolls, for its backups. In a secondary datacenter, it also stands in for acl.tokens.replication. Consul lacks this key.") \
	KEY(STR, _, ca_cert, "enroll.ca_cert", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd), \
	    "The certificate of the agents' CA, as PEM. Consul lacks this key.") \
	KEY(STR, _, ca_key, "enroll.ca_key", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(ca_key), \
	    "The private key of the agents' CA, as PEM. With it, this server lets machines enroll and signs their certificates; see proconsul-enrollment(7). A reload can replace the key, but not add or remove it. Consul lacks this key.") \
	KEY(DURATION, _, cert_ttl, "enroll.cert_ttl", DEFAULT("720h"), \
	    BETWEEN(SECONDS(5).ns, SECONDS(INT64_C(87600) * 3600).ns, "{key} must be from 5s to 87600h"), APPLIED, IN(catalogd), \
	    "How long the certificates last that this server signs for enrolled agents. They are renewed after a third to a half of that time. The clocks of the machines must differ by less than a quarter of it. Consul lacks this key.") \
	KEY(STR, _, dns_token, "enroll.dns_token", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "The ACL token that this server gives to every machine that enrolls, for DNS, until proconsul enroll replace has made another. Consul lacks this key.") \
	KEY(STRS, _, hosts, "enroll.hosts", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "More DNS names and IP addresses for the certificate of this enrolled server. Consul lacks this key.") \
	KEY(STR, _, secret, "enroll.secret", NO_DEFAULT, NO_RANGE, RESTART, ALL | SECRET_KIND(agent_token), \
	    "The secret of this enrolled machine, which proconsul enroll writes. With it, the agent gets and renews its own certificate, and uses that in place of cert_file. Consul lacks this key.")

#define HISTORY_KEYS(KEY, STANZA) \
	KEY(STRS, _, exclude, "history.exclude", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd), \
	    "Prefixes of keys whose overwritten and deleted values a server never keeps; vault/ by default. A list replaces that default, and an empty one excludes nothing. Consul lacks this key.") \
	KEY(DURATION, _, max_age, "history.max_age", DEFAULT("168h"), NOT_NEGATIVE, APPLIED, IN(catalogd), \
	    "How long a server keeps changes, for the history of keys and for streams that resume. Until then, overwritten and deleted values stay in its memory and its data directory. 0s turns the history off; streams can then resume for a minute. Consul lacks this key.") \
	KEY(INT, _, max_bytes, "history.max_bytes", DEFAULT(16777216), NOT_NEGATIVE, APPLIED, IN(catalogd), \
	    "How much memory a server uses for changes: 10/16 for keys, 4/16 for the catalog, and 1/16 each for sessions and the output of checks. 0 turns the history off. Consul lacks this key.")

#define VIEWS_KEYS(KEY, STANZA) \
	KEY(BOOL, _, enabled, "views.enabled", DEFAULT(true), NO_RANGE, RESTART, IN(catalogd), \
	    "A client agent follows the services, nodes and keys that it is asked for, and answers DNS, stale reads and blocking reads from these views, also while no server can be reached. If false, the agent forwards every read that it cannot answer from its own state. Consul lacks this key.") \
	KEY(DURATION, _, idle_time, "views.idle_time", DEFAULT("1h"), \
	    AT_LEAST(SECONDS(1).ns, "{key} must be at least 1s"), \
	    RESTART, IN(catalogd), \
	    "A view that nobody asks for ends after this time at the earliest, and after twice this time at the latest. None ends while no server can be reached. Consul lacks this key.") \
	KEY(INT, _, max_bytes, "views.max_bytes", NO_DEFAULT, \
	    AT_LEAST(0, "{key} cannot be negative; views.enabled = false turns views off"), \
	    RESTART, IN(catalogd), \
	    "How much memory a client agent uses for views. 0, the default, is their part of limits.cache_max_bytes. The least recently used ones end first. Consul lacks this key.")

#define HTTP_CONFIG_KEYS(KEY, STANZA) \
	KEY(STRS, _, allow_write_http_from, "http_config.allow_write_http_from", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Networks (CIDR) whose clients may call endpoints that write; all by default.") \
	KEY(STRS, _, block_endpoints, "http_config.block_endpoints", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Prefixes of paths that are refused.") \
	KEY(MAP_STR, _, response_headers, "http_config.response_headers", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Headers that each answer gets.") \
	KEY(BOOL, _, track_readers, "http_config.track_readers", DEFAULT(true), NO_RANGE, RESTART, IN(httpd), \
	    "Keep a table of the callers that read keys and services, which proconsul readers shows.") \
	KEY(BOOL, _, use_cache, "http_config.use_cache", DEFAULT(true), NO_RANGE, RESTART, IN(httpd), \
	    "Answer ?cached requests from the agent's cache.")

#define REQUEST_LIMITS_KEYS(KEY, STANZA) \
	KEY(STR, _, mode, "limits.request_limits.mode", NO_DEFAULT, \
	    ONE_OF("disabled permissive enforcing", "{key} must be disabled, permissive or enforcing"), \
	    APPLIED, IN(catalogd), \
	    "What a server does with requests beyond read_rate and write_rate: nothing (disabled, the default), log them (permissive), or refuse them with 429 (enforcing). The calls that proconsul-limit(1) lists as exempt are never limited.") \
	KEY(FLOAT, _, read_rate, "limits.request_limits.read_rate", DEFAULT(-1), NO_RANGE, APPLIED, IN(catalogd), \
	    "Reads a second that this server answers; negative is no limit. A burst may use those of ten seconds. Answers from the caches of httpd and dnsd are not counted.") \
	KEY(FLOAT, _, write_rate, "limits.request_limits.write_rate", DEFAULT(-1), NO_RANGE, APPLIED, IN(catalogd), \
	    "Writes a second that this server takes as the leader; negative is no limit. A burst may use those of ten seconds.")

#define LIMITS_KEYS(KEY, STANZA) \
	KEY(INT, _, cache_max_bytes, "limits.cache_max_bytes", NO_DEFAULT, NOT_NEGATIVE, RESTART, IN(raftd) | IN(catalogd) | IN(httpd) | IN(dnsd), \
	    "How much memory an agent uses for all its caches and for large replies in progress. 0, the default, is a quarter of the memory, and at most 4 GiB. Beyond it, caches shrink and large reads wait their turn. Consul lacks this key.") \
	KEY(INT, _, grpc_max_conns_per_client, "limits.grpc_max_conns_per_client", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Connections to gRPC from one address at most, with and without TLS together; 0, the default, is no limit. Further ones are closed at once.") \
	KEY(INT, _, http_max_conns_per_client, "limits.http_max_conns_per_client", DEFAULT(200), NO_RANGE, APPLIED, IN(httpd), \
	    "Connections to HTTP from one address at most; 0 is no limit. Further ones get 429, except for the requests that proconsul-limit(1) lists.") \
	KEY(U64, _, http_request_memory, "limits.http_request_memory", DEFAULT(67108864), \
	    AT_LEAST(HTTP_MEMORY_BYTES_MIN, "{key}: {value} bytes are fewer than the least, {limit}") \
	    AT_MOST(SIZE_MAX / 2, "{key}: {value} is more than this version can hold ({limit})"), \
	    APPLIED, IN(httpd), \
	    "Bytes that open requests of HTTP and gRPC may hold; one address gets three quarters. At least 16 MiB. Consul does not have it.") \
	KEY(DURATION, _, https_handshake_timeout, "limits.https_handshake_timeout", DEFAULT("5s"), NO_RANGE, RESTART, IN(httpd), \
	    "How long a client of HTTPS may take for its handshake and the first byte of a request; 0 is no limit.") \
	KEY(U64, _, kv_max_value_size, "limits.kv_max_value_size", DEFAULT(524288), \
	    AT_MOST(LIMIT_BYTES_MAX, "{key}: {value} is more than this version can hold ({limit})"), \
	    RESTART, IN(httpd), \
	    "Bytes of a value in the key/value store; at most 33554432.") \
	STANZA(request_limits_keys, request_limits, REQUEST_LIMITS_KEYS(KEY, STANZA)) \
	KEY(DURATION, _, rpc_handshake_timeout, "limits.rpc_handshake_timeout", DEFAULT("5s"), NO_RANGE, RESTART, IN(raftd), \
	    "How long a new connection of another agent may take to send its first byte.") \
	KEY(INT, _, rpc_max_burst, "limits.rpc_max_burst", DEFAULT(1000), NO_RANGE, APPLIED, IN(catalogd), \
	    "Calls to servers in a burst before rpc_rate applies.") \
	KEY(INT, _, rpc_max_conns_per_client, "limits.rpc_max_conns_per_client", DEFAULT(100), NO_RANGE, RESTART, IN(raftd), \
	    "Connections of other agents from one address at most.") \
	KEY(FLOAT, _, rpc_rate, "limits.rpc_rate", DEFAULT(-1), NO_RANGE, APPLIED, IN(catalogd), \
	    "Calls a second that a client agent makes to servers; negative is no limit. The calls that proconsul-limit(1) lists as exempt are never limited.") \
	KEY(U64, _, script_max_file_size, "limits.script_max_file_size", DEFAULT(1073741824), NO_RANGE, RESTART, IN(healthd), \
	    "Bytes of a file that a check's script may write; 0 is no limit. Consul does not have it.") \
	KEY(U64, _, script_max_open_files, "limits.script_max_open_files", DEFAULT(4096), NO_RANGE, RESTART, IN(healthd), \
	    "Files that each process of a script may open; 0 is no limit of ours. Consul does not have it.") \
	KEY(U64, _, script_max_processes, "limits.script_max_processes", DEFAULT(2048), NO_RANGE, RESTART, IN(healthd), \
	    "Processes and threads of the user of scripts beyond which scripts start no more, where that is a user of their own (_runner); 0 is no limit of ours. Consul does not have it.") \
	KEY(INT, _, state_max_bytes, "limits.state_max_bytes", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd), \
	    "The quota of a server's state, above which the leader refuses writes that add data; the least of all servers counts. 0, the default, is about a quarter of the server's memory, and a negative number is no quota. See catalogd(8). Consul does not have it.") \
	KEY(U64, _, txn_max_ops, "limits.txn_max_ops", DEFAULT(64), \
	    AT_MOST(LIMIT_OPS_MAX, "{key}: {value} is more than this version can hold ({limit})"), \
	    RESTART, IN(httpd), \
	    "Operations in a transaction; at most 16384. Consul does not have it.") \
	KEY(U64, _, txn_max_req_len, "limits.txn_max_req_len", DEFAULT(524288), \
	    AT_MOST(LIMIT_BYTES_MAX, "{key}: {value} is more than this version can hold ({limit})"), \
	    RESTART, IN(httpd), \
	    "Bytes of a transaction; at most 33554432.")

#define PERFORMANCE_KEYS(KEY, STANZA) \
	KEY(DURATION, _, leave_drain_time, "performance.leave_drain_time", DEFAULT("5s"), NO_RANGE, RESTART, IN(gossipd), \
	    "How long a server that leaves still answers.") \
	KEY(INT, _, raft_multiplier, "performance.raft_multiplier", DEFAULT(5) DEV(1), \
	    BETWEEN(1, 10, "{key} cannot be {value}. Must be between 1 and 10"), \
	    RESTART, IN(raftd), \
	    "Multiplies the timeouts of Raft, 1 to 10. A silent leader is replaced after about 0.7s times this number. The lower it is, the shorter are the pauses and round trips that cause an election.") \
	KEY(DURATION, _, rpc_hold_timeout, "performance.rpc_hold_timeout", DEFAULT("7s"), NO_RANGE, RESTART, IN(catalogd), \
	    "How long a call waits while there is no leader.")

#define PORTS_KEYS(KEY, STANZA) \
	KEY(INT, _, dns, "ports.dns", DEFAULT(8600), NO_RANGE, RESTART, IN(dnsd), \
	    "Port of DNS; -1 is off, as for the others.") \
	KEY(INT, _, expose_max_port, "ports.expose_max_port", DEFAULT(21755), NO_RANGE, APPLIED, IN(healthd), \
	    "The last port of a proxy to which exposed checks go.") \
	KEY(INT, _, expose_min_port, "ports.expose_min_port", DEFAULT(21500), NO_RANGE, APPLIED, IN(healthd), \
	    "The first port of a proxy to which exposed checks go.") \
	KEY(INT, _, grpc, "ports.grpc", DEFAULT(-1) DEV(8502), NO_RANGE, RESTART, IN(httpd), \
	    "Port of xDS for Envoy; 8502 with -dev. With ports.https and a certificate it speaks TLS, unless consul_version is 1.22.") \
	KEY(INT, _, grpc_tls, "ports.grpc_tls", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "A second port of xDS, which always speaks TLS; by convention 8503. Without a certificate its handshakes fail.") \
	KEY(INT, _, http, "ports.http", DEFAULT(8500), NO_RANGE, RESTART, IN(httpd), \
	    "Port of HTTP.") \
	KEY(INT, _, https, "ports.https", DEFAULT(-1), NO_RANGE, RESTART, IN(httpd), \
	    "Port of HTTPS, by convention 8501.") \
	KEY(INT, _, proxy_max_port, "ports.proxy_max_port", DEFAULT(20255), NO_RANGE, NOTHING, 0, \
	    "Ports of managed proxies, which Consul no longer has.") \
	KEY(INT, _, proxy_min_port, "ports.proxy_min_port", DEFAULT(20000), NO_RANGE, NOTHING, 0, \
	    "Ports of managed proxies, which Consul no longer has.") \
	KEY(INT, _, serf_lan, "ports.serf_lan", DEFAULT(8301), NO_RANGE, RESTART, IN(gossipd), \
	    "Port of gossip within the datacenter, UDP and TCP.") \
	KEY(INT, _, serf_wan, "ports.serf_wan", DEFAULT(8302), NO_RANGE, RESTART, IN(gossipd), \
	    "Port of gossip between datacenters, UDP and TCP.") \
	KEY(INT, _, server, "ports.server", DEFAULT(8300), NO_RANGE, RESTART, IN(gossipd) | IN(raftd), \
	    "Port of calls between agents.") \
	KEY(INT, _, sidecar_max_port, "ports.sidecar_max_port", DEFAULT(21255), NO_RANGE, APPLIED, IN(healthd), \
	    "The last port that sidecars get by themselves.") \
	KEY(INT, _, sidecar_min_port, "ports.sidecar_min_port", DEFAULT(21000), NO_RANGE, APPLIED, IN(healthd), \
	    "The first port that sidecars get by themselves; 0 is none.")

#define TELEMETRY_KEYS(KEY, STANZA) \
	KEY(STR, _, circonus_api_app, "telemetry.circonus_api_app", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Circonus, like all keys of that prefix, is not built.") \
	KEY(STR, _, circonus_api_token, "telemetry.circonus_api_token", NO_DEFAULT, NO_RANGE, NOTHING, SECRET_KIND(unused), \
	    "Refused.") \
	KEY(STR, _, circonus_api_url, "telemetry.circonus_api_url", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_broker_id, "telemetry.circonus_broker_id", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_broker_select_tag, "telemetry.circonus_broker_select_tag", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_check_display_name, "telemetry.circonus_check_display_name", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_check_force_metric_activation, "telemetry.circonus_check_force_metric_activation", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_check_id, "telemetry.circonus_check_id", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_check_instance_id, "telemetry.circonus_check_instance_id", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_check_search_tag, "telemetry.circonus_check_search_tag", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_check_tags, "telemetry.circonus_check_tags", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_submission_interval, "telemetry.circonus_submission_interval", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Accepted.") \
	KEY(STR, _, circonus_submission_url, "telemetry.circonus_submission_url", NO_DEFAULT, NO_RANGE, NOTHING, SECRET_KIND(unused), \
	    "Refused.") \
	KEY(BOOL, _, disable_hostname, "telemetry.disable_hostname", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Do not put the host's name before names of gauges.") \
	KEY(STR, _, dogstatsd_addr, "telemetry.dogstatsd_addr", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Where metrics go in DogStatsD's format, with tags.") \
	KEY(STRS, _, dogstatsd_tags, "telemetry.dogstatsd_tags", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Tags of all those metrics.") \
	KEY(BOOL, _, filter_default, "telemetry.filter_default", DEFAULT(true), NO_RANGE, RESTART, ALL, \
	    "Whether metrics are kept that no rule of prefix_filter names.") \
	KEY(STR, _, metrics_prefix, "telemetry.metrics_prefix", DEFAULT("consul"), NO_RANGE, RESTART, ALL, \
	    "First part of the names of metrics.") \
	KEY(STRS, _, prefix_filter, "telemetry.prefix_filter", NO_DEFAULT, NO_RANGE, APPLIED, ALL, \
	    "Metrics that are kept (+prefix) or not (-prefix).") \
	KEY(DURATION, _, prometheus_retention_time, "telemetry.prometheus_retention_time", DEFAULT("0s"), NO_RANGE, RESTART, ALL, \
	    "How long metrics for Prometheus are kept; 0 is off.") \
	KEY(STR, _, statsd_address, "telemetry.statsd_address", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Where metrics go in statsd's format, by UDP.") \
	KEY(STR, _, statsite_address, "telemetry.statsite_address", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Where metrics go in statsite's format, by TCP.")

/* Code reads the values of TLS that are in effect from `tls` of struct config. */
#define TLS_DEFAULTS_KEYS(KEY, STANZA) \
	KEY(STR, _, ca_file, "tls.defaults.ca_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "The newer name of ca_file.") \
	KEY(STR, _, ca_path, "tls.defaults.ca_path", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "The newer name of ca_path.") \
	KEY(STR, _, cert_file, "tls.defaults.cert_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "The newer name of cert_file.") \
	KEY(STR, _, key_file, "tls.defaults.key_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "The newer name of key_file.") \
	KEY(STR, _, tls_cipher_suites, "tls.defaults.tls_cipher_suites", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "The newer name of tls_cipher_suites.") \
	KEY(STR, _, tls_min_version, "tls.defaults.tls_min_version", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "The oldest version of TLS: TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3, or TLS_AUTO for the default.") \
	KEY(BOOL, _, verify_incoming, "tls.defaults.verify_incoming", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd), \
	    "Callers on all ports of TLS must show a certificate of a trusted authority. Unlike verify_incoming, this includes gRPC.") \
	KEY(BOOL, _, verify_outgoing, "tls.defaults.verify_outgoing", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd), \
	    "The newer name of verify_outgoing.") \
	KEY(BOOL, _, verify_server_hostname, "tls.defaults.verify_server_hostname", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd), \
	    "The newer name of verify_server_hostname.")

#define TLS_GRPC_KEYS(KEY, STANZA) \
	KEY(STR, _, ca_file, "tls.grpc.ca_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.ca_file for gRPC.") \
	KEY(STR, _, ca_path, "tls.grpc.ca_path", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.ca_path for gRPC.") \
	KEY(STR, _, cert_file, "tls.grpc.cert_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.cert_file for gRPC.") \
	KEY(STR, _, key_file, "tls.grpc.key_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.key_file for gRPC.") \
	KEY(STR, _, tls_cipher_suites, "tls.grpc.tls_cipher_suites", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.tls_cipher_suites for gRPC.") \
	KEY(STR, _, tls_min_version, "tls.grpc.tls_min_version", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.tls_min_version for gRPC.") \
	KEY(BOOL, _, use_auto_cert, "tls.grpc.use_auto_cert", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Without a cert_file, ports.grpc_tls shows the certificate of auto_encrypt.") \
	KEY(BOOL, _, verify_incoming, "tls.grpc.verify_incoming", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.verify_incoming for gRPC.")

#define TLS_HTTPS_KEYS(KEY, STANZA) \
	KEY(STR, _, ca_file, "tls.https.ca_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.ca_file for HTTPS.") \
	KEY(STR, _, ca_path, "tls.https.ca_path", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.ca_path for HTTPS.") \
	KEY(STR, _, cert_file, "tls.https.cert_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.cert_file for HTTPS.") \
	KEY(STR, _, key_file, "tls.https.key_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.key_file for HTTPS.") \
	KEY(STR, _, tls_cipher_suites, "tls.https.tls_cipher_suites", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.tls_cipher_suites for HTTPS.") \
	KEY(STR, _, tls_min_version, "tls.https.tls_min_version", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.tls_min_version for HTTPS.") \
	KEY(BOOL, _, verify_incoming, "tls.https.verify_incoming", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Overrides tls.defaults.verify_incoming for HTTPS.") \
	KEY(BOOL, _, verify_outgoing, "tls.https.verify_outgoing", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Watches do not use HTTPS to reach their agent.")

/* struct tls_rpc_keys is made from TLS_DEFAULTS_KEYS, so both tables must have
 * the same members. */
#define TLS_INTERNAL_RPC_KEYS(KEY, STANZA) \
	KEY(STR, _, ca_file, "tls.internal_rpc.ca_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(healthd), \
	    "Overrides tls.defaults.ca_file for calls between agents, and for checks.") \
	KEY(STR, _, ca_path, "tls.internal_rpc.ca_path", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(healthd), \
	    "Overrides tls.defaults.ca_path for calls between agents, and for checks.") \
	KEY(STR, _, cert_file, "tls.internal_rpc.cert_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(healthd), \
	    "Overrides tls.defaults.cert_file for calls between agents, and for checks.") \
	KEY(STR, _, key_file, "tls.internal_rpc.key_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(healthd), \
	    "Overrides tls.defaults.key_file for calls between agents, and for checks.") \
	KEY(STR, _, tls_cipher_suites, "tls.internal_rpc.tls_cipher_suites", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(healthd), \
	    "Overrides tls.defaults.tls_cipher_suites for calls between agents, and for checks.") \
	KEY(STR, _, tls_min_version, "tls.internal_rpc.tls_min_version", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(healthd), \
	    "Overrides tls.defaults.tls_min_version for calls between agents, and for checks.") \
	KEY(BOOL, _, verify_incoming, "tls.internal_rpc.verify_incoming", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | ENFORCED, \
	    "Overrides tls.defaults.verify_incoming for calls between agents.") \
	KEY(BOOL, _, verify_outgoing, "tls.internal_rpc.verify_outgoing", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | ENFORCED, \
	    "Overrides tls.defaults.verify_outgoing for calls between agents.") \
	KEY(BOOL, _, verify_server_hostname, "tls.internal_rpc.verify_server_hostname", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | ENFORCED, \
	    "Overrides tls.defaults.verify_server_hostname for calls between agents.")

#define TLS_KEYS(KEY, STANZA) \
	STANZA(tls_rpc_keys, defaults, TLS_DEFAULTS_KEYS(KEY, STANZA)) \
	STANZA(tls_grpc_keys, grpc, TLS_GRPC_KEYS(KEY, STANZA)) \
	STANZA(tls_https_keys, https, TLS_HTTPS_KEYS(KEY, STANZA)) \
	STANZA(tls_rpc_keys, internal_rpc, TLS_INTERNAL_RPC_KEYS(KEY, STANZA))

/* These are the newer names of ui, ui_content_path and ui_dir, which code reads. */
#define UI_CONFIG_KEYS(KEY, STANZA) \
	KEY(STR, _, content_path, "ui_config.content_path", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Newer name of ui_content_path.") \
	KEY(STR, _, dir, "ui_config.dir", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Newer name of ui_dir.") \
	KEY(BOOL, _, enabled, "ui_config.enabled", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Newer name of ui.")

#define UNIX_SOCKETS_KEYS(KEY, STANZA) \
	KEY(STR, _, group, "unix_sockets.group", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Group of unix sockets, by number.") \
	KEY(STR, _, mode, "unix_sockets.mode", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Mode of unix sockets, in octal.") \
	KEY(STR, _, user, "unix_sockets.user", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Owner of unix sockets, by number.")
/* clang-format on */

#endif
