/*
 * The keys of a configuration file. One row says everything about a key: the
 * structs, the parser, the defaults, the checks of ranges, reloads and the
 * manual page are all made from it. A key without a row is unknown and refused.
 * This file has the top level, and config_rows_stanzas.h the keys in stanzas.
 *
 *	KEY(kind, type, member, path, default, range, reload, daemons, text)
 *
 * kind     a kind of common/codec/type.h. A duration that Consul replaces by a
 *          fixed value, and so never checks, is a STR
 * type     the struct of a list's or map's elements, or else _
 * member   the name of the key, and of its member in the struct. A name that C
 *          reserves gets a trailing underscore, which files do not have
 * path     the name after those of the enclosing stanzas
 * default  DEFAULT(value), with the value written as JSON, or NO_DEFAULT, which
 *          leaves the member zero. DEV(value) is the default with -dev.
 *          Computed defaults are in config_build.c and config_today.c
 * range    NO_RANGE, NOT_NEGATIVE, AT_LEAST(least, error), AT_MOST(most,
 *          error), BETWEEN(least, most, error), or ONE_OF(words, error), which
 *          also allows the empty text. Durations are compared in nanoseconds.
 *          In the error, {key}, {value} and {limit} are filled in. Checks that
 *          relate several keys are in config_check.c
 * reload   APPLIED: the daemons follow a change at once. RESTART: they keep the
 *          old value until they are restarted. NOTHING: the key is accepted
 *          and has no effect
 * daemons  those that use the key: IN(daemon), ALL and LAUNCHER, joined by |.
 *          A secret adds SECRET_KIND(kind), which names the one daemon that is
 *          given its value; see common/model/secret_kinds.h. A key that changes
 *          answers adds COMPARED, or ENFORCED if some values protect less than
 *          others: the servers compare these. No secret may have either mark
 * text     for proconsul.conf(5); it says so if Consul lacks the key. Only the
 *          tool that makes the manual contains these texts
 *
 *	STANZA(struct, member, rows)
 *
 * is a group of keys, which becomes a struct inside. Its table is also listed
 * in CONFIG_STANZA_TYPES of config_keys.h.
 *
 * A key whose capability is not built has a row in config_refuse.c, too.
 *
 * Order   rows are sorted by name. If several keys that have a default are set
 *         to invalid durations, the error names the one whose row is first
 * Source  docs/consul/config.md 3 to 5
 */
#ifndef COMMON_CONFIG_ROWS_H
#define COMMON_CONFIG_ROWS_H

#include "common/model/secret_kinds.h"
#include "config_rows_stanzas.h"

/* clang-format off */
#define CONFIG_KEYS(KEY, STANZA) \
	STANZA(acl_keys, acl, ACL_KEYS(KEY, STANZA)) \
	KEY(STR, _, acl_agent_master_token, "acl_agent_master_token", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Old name of acl.tokens.agent_master.") \
	KEY(STR, _, acl_agent_token, "acl_agent_token", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Old name of acl.tokens.agent.") \
	KEY(STR, _, acl_datacenter, "acl_datacenter", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Old name of primary_datacenter; also means acl.enabled.") \
	KEY(STR, _, acl_default_policy, "acl_default_policy", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | IN(httpd), \
	    "Old name of acl.default_policy.") \
	KEY(STR, _, acl_disabled_ttl, "acl_disabled_ttl", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Old name of acl.disabled_ttl.") \
	KEY(STR, _, acl_down_policy, "acl_down_policy", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Old name of acl.down_policy.") \
	KEY(BOOL, _, acl_enable_key_list_policy, "acl_enable_key_list_policy", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Old name of acl.enable_key_list_policy.") \
	KEY(ANY, _, acl_enforce_version_8, "acl_enforce_version_8", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Warns, and does nothing.") \
	KEY(STR, _, acl_master_token, "acl_master_token", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Old name of acl.tokens.master.") \
	KEY(STR, _, acl_replication_token, "acl_replication_token", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Old name of acl.tokens.replication.") \
	KEY(STR, _, acl_token, "acl_token", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | SECRET_KIND(agent_token), \
	    "Old name of acl.tokens.default.") \
	KEY(DURATION, _, acl_ttl, "acl_ttl", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Old name of acl.token_ttl.") \
	STANZA(addresses_keys, addresses, ADDRESSES_KEYS(KEY, STANZA)) \
	KEY(STR, _, advertise_addr, "advertise_addr", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Address that other agents are told to use for this one; bind_addr by default. May be a template.") \
	KEY(STR, _, advertise_addr_ipv4, "advertise_addr_ipv4", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "IPv4 address of this node, as the tagged address lan_ipv4.") \
	KEY(STR, _, advertise_addr_ipv6, "advertise_addr_ipv6", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "IPv6 address of this node, as the tagged address lan_ipv6.") \
	KEY(STR, _, advertise_addr_wan, "advertise_addr_wan", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Address that agents of other datacenters are told; advertise_addr by default.") \
	KEY(STR, _, advertise_addr_wan_ipv4, "advertise_addr_wan_ipv4", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "IPv4 address for other datacenters, as the tagged address wan_ipv4.") \
	KEY(STR, _, advertise_addr_wan_ipv6, "advertise_addr_wan_ipv6", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "IPv6 address for other datacenters, as the tagged address wan_ipv6; advertise_addr_ipv6 by default.") \
	KEY(DURATION, _, advertise_reconnect_timeout, "advertise_reconnect_timeout", NO_DEFAULT, NOT_NEGATIVE, RESTART, IN(gossipd), \
	    "How long other agents remember this client after it has failed, in place of their reconnect_timeout. Consul 1.8 ignores it. Not for servers.") \
	KEY(STR, _, ae_interval, "ae_interval", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed at 1m.") \
	KEY(STR, _, alt_domain, "alt_domain", NO_DEFAULT, NO_RANGE, RESTART, IN(dnsd) | IN(httpd) | COMPARED, \
	    "A second domain that DNS answers for.") \
	STANZA(audit_keys, audit, AUDIT_KEYS(KEY, STANZA)) \
	STANZA(auto_config_keys, auto_config, AUTO_CONFIG_KEYS(KEY, STANZA)) \
	STANZA(auto_encrypt_keys, auto_encrypt, AUTO_ENCRYPT_KEYS(KEY, STANZA)) \
	KEY(BOOL, _, auto_reload_config, "auto_reload_config", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Reload when a file of the configuration changes; they are read every two seconds. Files that change a verify_ key of TLS, ca_file, ca_path or acl.default_policy wait for a reload by hand. Needs the launcher, the keeper or the reader. Changed files of TLS are loaded with or without this key.") \
	STANZA(autopilot_keys, autopilot, AUTOPILOT_KEYS(KEY, STANZA)) \
	KEY(STR, _, bind_addr, "bind_addr", DEFAULT("0.0.0.0") DEV("127.0.0.1"), NO_RANGE, RESTART, IN(gossipd) | IN(raftd), \
	    "Address on which other agents reach this one. 0.0.0.0 is all, of IPv6 too, and then the host's only private address is advertised. May be a template.") \
	KEY(BOOL, _, bootstrap, "bootstrap", NO_DEFAULT, NO_RANGE, RESTART, IN(raftd) | IN(catalogd), \
	    "This server may elect itself, alone.") \
	KEY(INT, _, bootstrap_expect, "bootstrap_expect", NO_DEFAULT, NO_RANGE, RESTART, IN(raftd) | IN(catalogd), \
	    "Number of servers to wait for before the first election; 1 is bootstrap.") \
	KEY(STR, _, ca_file, "ca_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "PEM file with the authorities that the agent trusts. Like the other files of TLS it is watched: a change applies to new connections within three seconds.") \
	KEY(STR, _, ca_path, "ca_path", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "Directory with such files, used if ca_file is not set.") \
	STANZA(cache_keys, cache, CACHE_KEYS(KEY, STANZA)) \
	KEY(STR, _, cert_file, "cert_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "PEM file with the agent's certificate, followed by those of intermediate authorities. Needs key_file.") \
	KEY(STRUCT, config_check, check, "check", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "One check, as in checks.") \
	KEY(DURATION, _, check_damping, "check_damping", NO_DEFAULT, \
	    BETWEEN(0, SECONDS(24 * 3600).ns, "{key} must be between 0s and 24h"), \
	    APPLIED, IN(healthd), \
	    "The longest time for which a flapping check is held critical, up to 24h; 0 turns damping off. See healthd(8). Consul does not have it.") \
	KEY(STR, _, check_deregister_interval_min, "check_deregister_interval_min", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed at 1m.") \
	KEY(INT, _, check_output_max_size, "check_output_max_size", DEFAULT(4096), \
	    AT_LEAST(1, "{key} must be positive, to discard check output use the discard_check_output flag"), \
	    RESTART, IN(healthd), \
	    "Bytes of a check's output that are kept.") \
	KEY(STR, _, check_reap_interval, "check_reap_interval", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed at 30s.") \
	KEY(DURATION, _, check_update_interval, "check_update_interval", DEFAULT("5m"), NO_RANGE, RESTART, IN(healthd), \
	    "If only the output of a check changes, the catalog is updated no more often than this.") \
	KEY(LIST, config_check, checks, "checks", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Checks of the node, or of a service named by service_id; see CHECKS.") \
	KEY(STR, _, client_addr, "client_addr", DEFAULT("127.0.0.1"), NO_RANGE, RESTART, IN(httpd) | IN(dnsd), \
	    "Addresses, separated by blanks, on which clients are served: HTTP and DNS. May be a template. 0.0.0.0 and :: each serve IPv4 and IPv6, unless addresses of both families are listed.") \
	STANZA(config_entries_keys, config_entries, CONFIG_ENTRIES_KEYS(KEY, STANZA)) \
	STANZA(connect_keys, connect, CONNECT_KEYS(KEY, STANZA)) \
	STANZA(consul_keys, consul, CONSUL_KEYS(KEY, STANZA)) \
	KEY(STRS, _, consul_clients, "consul_clients", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | IN(httpd), \
	    "For servers: the names of the nodes that keep Consul's client agent, such as Windows hosts. A * stands for any text, and case is ignored. proconsul status does not count their version as a fault, and proconsul migrate does not wait for them to be replaced. Consul does not have it.") \
	KEY(STR, _, consul_version, "consul_version", NO_DEFAULT, NO_RANGE, RESTART, ALL | COMPARED, \
	    "Whose side the agent takes where today's Consul contradicts 1.8.7: 1.8, the default, or 1.22. See proconsul-today(7). Consul lacks this key.") \
	KEY(STR, _, data_dir, "data_dir", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Directory in which the agent keeps its state. Needed, but for -dev.") \
	KEY(STR, _, datacenter, "datacenter", DEFAULT("dc1"), NO_RANGE, RESTART, ALL, \
	    "Datacenter of this agent, in lower case.") \
	KEY(STR, _, default_intention_policy, "default_intention_policy", NO_DEFAULT, \
	    ONE_OF("allow deny", "{key} must be allow or deny, not \"{value}\""), \
	    APPLIED, IN(catalogd) | IN(httpd) | ENFORCED, \
	    "The fate of a connection that no intention covers: allow or deny. If it is not set, acl.default_policy decides. Set it on all agents.") \
	KEY(DURATION, _, default_query_time, "default_query_time", DEFAULT("300s"), NO_RANGE, RESTART, IN(httpd), \
	    "How long a blocking query waits if it does not say so itself.") \
	KEY(BOOL, _, disable_anonymous_signature, "disable_anonymous_signature", DEV(true), NO_RANGE, NOTHING, 0, \
	    "This agent never calls out.") \
	KEY(BOOL, _, disable_coordinates, "disable_coordinates", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | IN(httpd), \
	    "Do not measure the network distance to other nodes.") \
	KEY(BOOL, _, disable_host_node_id, "disable_host_node_id", DEFAULT(true), NO_RANGE, RESTART, LAUNCHER, \
	    "Make a random node ID; false derives it from the host.") \
	KEY(BOOL, _, disable_http_unprintable_char_filter, "disable_http_unprintable_char_filter", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Accept requests with unprintable characters in their path.") \
	KEY(BOOL, _, disable_keyring_file, "disable_keyring_file", DEV(true), NO_RANGE, RESTART, IN(gossipd), \
	    "Keep gossip keys in memory only.") \
	KEY(BOOL, _, disable_kv_key_validation, "disable_kv_key_validation", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "With consul_version 1.22, take keys with path escapes or with blanks at an end.") \
	KEY(BOOL, _, disable_link_local_checks, "disable_link_local_checks", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Keep checks, and requests of watches, away from link-local addresses, such as the metadata of a cloud's machines. Consul does not have it.") \
	KEY(BOOL, _, disable_remote_exec, "disable_remote_exec", DEFAULT(true), NO_RANGE, RESTART, IN(healthd), \
	    "Do not run what consul exec asks for.") \
	KEY(BOOL, _, disable_update_check, "disable_update_check", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This agent never calls out.") \
	KEY(BOOL, _, discard_check_output, "discard_check_output", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Keep no output of checks.") \
	KEY(DURATION, _, discovery_max_stale, "discovery_max_stale", DEFAULT("0s"), NO_RANGE, RESTART, IN(httpd), \
	    "Any server may answer discovery requests, with data up to this old; 0 asks the leader.") \
	STANZA(dns_config_keys, dns_config, DNS_CONFIG_KEYS(KEY, STANZA)) \
	KEY(STR, _, domain, "domain", DEFAULT("consul."), NO_RANGE, RESTART, IN(dnsd) | IN(httpd) | COMPARED, \
	    "Domain that DNS answers for.") \
	KEY(BOOL, _, enable_acl_replication, "enable_acl_replication", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Old name of acl.enable_token_replication.") \
	KEY(BOOL, _, enable_agent_tls_for_checks, "enable_agent_tls_for_checks", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "HTTP and gRPC checks use the agent's authorities, certificate and versions of TLS, and expect the name server_name.") \
	KEY(BOOL, _, enable_central_service_config, "enable_central_service_config", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "Proxies and gateways of this agent take defaults from configuration entries.") \
	KEY(BOOL, _, enable_debug, "enable_debug", DEV(true), NO_RANGE, RESTART, IN(httpd), \
	    "Without ACLs, /debug/pprof/ answers 501 instead of 401. There are no profiles.") \
	KEY(BOOL, _, enable_local_script_checks, "enable_local_script_checks", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "Allow checks that run commands if they come from configuration files.") \
	KEY(BOOL, _, enable_script_checks, "enable_script_checks", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "Allow checks that run commands, wherever they come from. Dangerous without access control.") \
	KEY(BOOL, _, enable_syslog, "enable_syslog", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Write the log to syslog, too.") \
	KEY(STR, _, encrypt, "encrypt", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(gossip_key), \
	    "Key that gossip is encrypted with: 16, 24 or 32 bytes in base64. Only for the first start; then the keyring's file counts.") \
	KEY(BOOL, _, encrypt_verify_incoming, "encrypt_verify_incoming", DEFAULT(true), NO_RANGE, RESTART, IN(gossipd) | ENFORCED, \
	    "Refuse gossip that is not encrypted.") \
	KEY(BOOL, _, encrypt_verify_outgoing, "encrypt_verify_outgoing", DEFAULT(true), NO_RANGE, RESTART, IN(gossipd) | ENFORCED, \
	    "Encrypt gossip that is sent.") \
	STANZA(enroll_keys, enroll, ENROLL_KEYS(KEY, STANZA)) \
	STANZA(gossip_keys, gossip_lan, GOSSIP_LAN_KEYS(KEY, STANZA)) \
	STANZA(gossip_keys, gossip_wan, GOSSIP_WAN_KEYS(KEY, STANZA)) \
	STANZA(history_keys, history, HISTORY_KEYS(KEY, STANZA)) \
	STANZA(http_config_keys, http_config, HTTP_CONFIG_KEYS(KEY, STANZA)) \
	KEY(STR, _, key_file, "key_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "PEM file with the key of cert_file, without a password. It may be readable for root alone.") \
	KEY(BOOL, _, leave_on_terminate, "leave_on_terminate", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Leave the cluster on SIGTERM; true for clients, false for servers.") \
	STANZA(limits_keys, limits, LIMITS_KEYS(KEY, STANZA)) \
	KEY(STR, _, log_file, "log_file", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "File into which the log is written, too; a name that ends in / is a directory.") \
	KEY(BOOL, _, log_json, "log_json", NO_DEFAULT, NO_RANGE, RESTART, ALL | LAUNCHER, \
	    "Write the log as JSON.") \
	KEY(STR, _, log_level, "log_level", DEFAULT("INFO") DEV("DEBUG"), NO_RANGE, APPLIED, ALL, \
	    "Least level that is logged: TRACE, DEBUG, INFO, WARN or ERR.") \
	KEY(INT, _, log_rotate_bytes, "log_rotate_bytes", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Size at which a new log file is begun.") \
	KEY(DURATION, _, log_rotate_duration, "log_rotate_duration", DEFAULT("24h"), NO_RANGE, RESTART, LAUNCHER, \
	    "Time after which a new log file is begun.") \
	KEY(INT, _, log_rotate_max_files, "log_rotate_max_files", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Old log files that are kept; 0 is all, -1 none.") \
	KEY(DURATION, _, max_query_time, "max_query_time", DEFAULT("600s"), NO_RANGE, RESTART, IN(httpd), \
	    "The longest that a blocking query may wait.") \
	KEY(DURATION, _, missing_daemon_grace, "missing_daemon_grace", DEFAULT("30s"), NOT_NEGATIVE, APPLIED, IN(catalogd) | IN(gossipd), \
	    "How long healthd, catalogd or raftd may be away before the node fails its check serfHealth; 0 is for ever. See gossipd(8). Consul does not have it.") \
	KEY(STR, _, node_id, "node_id", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "UUID of this node; else the one in data_dir/node-id, which is made at the first start.") \
	KEY(MAP_STR, _, node_meta, "node_meta", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd) | IN(httpd), \
	    "Up to 64 keys and values that describe this node.") \
	KEY(STR, _, node_name, "node_name", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Name of this node, which no other in the cluster has; the host's name by default.") \
	KEY(BOOL, _, non_voting_server, "non_voting_server", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only.") \
	STANZA(performance_keys, performance, PERFORMANCE_KEYS(KEY, STANZA)) \
	KEY(STR, _, pid_file, "pid_file", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "File with the agent's process ID while it runs.") \
	STANZA(ports_keys, ports, PORTS_KEYS(KEY, STANZA)) \
	KEY(STR, _, primary_datacenter, "primary_datacenter", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | IN(httpd) | COMPARED, \
	    "Datacenter that is authoritative for access control; this agent's by default.") \
	KEY(STRS, _, primary_gateways, "primary_gateways", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Gateways of the primary datacenter. Not built yet: refused.") \
	KEY(DURATION, _, primary_gateways_interval, "primary_gateways_interval", DEFAULT("30s"), NO_RANGE, NOTHING, 0, \
	    "How often they are tried.") \
	KEY(INT, _, protocol, "protocol", DEFAULT(2), NO_RANGE, RESTART, IN(gossipd), \
	    "Version of Consul's protocol, 2 or 3.") \
	KEY(BOOL, _, raft_prevote_disabled, "raft_prevote_disabled", NO_DEFAULT, NO_RANGE, RESTART, IN(raftd), \
	    "This server starts elections without first asking whether it could win. It may then depose a healthy leader.") \
	KEY(INT, _, raft_protocol, "raft_protocol", DEFAULT(3), NO_RANGE, RESTART, IN(raftd), \
	    "Version of Raft's protocol: 3.") \
	KEY(DURATION, _, raft_snapshot_interval, "raft_snapshot_interval", DEFAULT("30s"), NO_RANGE, RESTART, IN(raftd), \
	    "How often to check whether a snapshot is due.") \
	KEY(INT, _, raft_snapshot_threshold, "raft_snapshot_threshold", DEFAULT(16384), NO_RANGE, RESTART, IN(raftd), \
	    "Entries after which a snapshot is due.") \
	KEY(INT, _, raft_trailing_logs, "raft_trailing_logs", DEFAULT(10240), NO_RANGE, RESTART, IN(raftd), \
	    "Entries of the log that are kept after a snapshot, for followers.") \
	KEY(DURATION, _, reconnect_timeout, "reconnect_timeout", DEFAULT("72h"), NO_RANGE, RESTART, IN(gossipd), \
	    "A failed node is forgotten after this.") \
	KEY(DURATION, _, reconnect_timeout_wan, "reconnect_timeout_wan", DEFAULT("72h"), NO_RANGE, RESTART, IN(gossipd), \
	    "A failed server is forgotten by the gossip between datacenters after this.") \
	KEY(STRS, _, recursors, "recursors", NO_DEFAULT, NO_RANGE, APPLIED, IN(dnsd) | IN(httpd), \
	    "DNS servers to ask, in order, about names outside of the domain.") \
	KEY(BOOL, _, rejoin_after_leave, "rejoin_after_leave", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Join the cluster again after a leave and a restart.") \
	KEY(BOOL, _, require_sandbox, "require_sandbox", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Refuse to start if the host cannot give a daemon seccomp or Landlock's rules for files. Otherwise the agent warns, and runs without them. Consul does not have it.") \
	KEY(DURATION, _, restart_grace, "restart_grace", NO_DEFAULT, \
	    BETWEEN(0, RESTART_GRACE_MAX.ns, "{key} must be between 0s and 1h"), \
	    APPLIED, LAUNCHER, \
	    "Take SIGTERM for a restart: the node keeps its services and locks for this long, up to 1h; 0 turns that off. See proconsul-agent(8). Consul does not have it.") \
	KEY(DURATION, _, retry_interval, "retry_interval", DEFAULT("30s"), NO_RANGE, RESTART, IN(gossipd), \
	    "Time between tries of retry_join.") \
	KEY(DURATION, _, retry_interval_wan, "retry_interval_wan", DEFAULT("30s"), NO_RANGE, RESTART, IN(gossipd), \
	    "Time between tries of retry_join_wan.") \
	KEY(STRS, _, retry_join, "retry_join", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(cloud), \
	    "Agents to join at start, tried until one answers. May be templates. An element may also name a provider (provider=aws, gce, k8s or srv): see proconsul-cloud(7). A reload applies it, unless a provider has changed.") \
	KEY(STRS, _, retry_join_wan, "retry_join_wan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(cloud), \
	    "Servers of other datacenters to join, tried until one answers. May name providers, and is reloaded, as retry_join is.") \
	KEY(INT, _, retry_max, "retry_max", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Tries of retry_join before the agent gives up; 0 is no end.") \
	KEY(INT, _, retry_max_wan, "retry_max_wan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Tries of retry_join_wan before the agent gives up.") \
	KEY(STR, _, revision, "revision", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed.") \
	KEY(STRS, _, script_environment, "script_environment", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "Names of variables of the agent's environment that scripts get beside those of healthd(8). Consul gives them all of it.") \
	KEY(STR, _, script_user, "script_user", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "User that runs the scripts of checks, watches and remote execution in place of _runner: a name or number of /etc/passwd, which may be root, or UID:GID. It has no effect if the agent may not change users. Consul does not have it.") \
	KEY(STR, _, segment, "segment", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only: refused.") \
	KEY(INT, _, segment_limit, "segment_limit", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed.") \
	KEY(INT, _, segment_name_limit, "segment_name_limit", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed.") \
	KEY(LIST, segment_keys, segments, "segments", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Enterprise only: refused.") \
	KEY(STR, _, serf_lan, "serf_lan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Address on which gossip within the datacenter arrives; bind_addr by default.") \
	KEY(STRS, _, serf_lan_allowed_cidrs, "serf_lan_allowed_cidrs", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Networks (CIDR) that members may be in; others are refused. All by default.") \
	KEY(STR, _, serf_wan, "serf_wan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Address on which gossip between datacenters arrives; bind_addr by default.") \
	KEY(STRS, _, serf_wan_allowed_cidrs, "serf_wan_allowed_cidrs", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "As serf_lan_allowed_cidrs, between datacenters.") \
	KEY(BOOL, _, server, "server", DEV(true), NO_RANGE, RESTART, ALL | LAUNCHER, \
	    "This agent is a server and keeps the cluster's state.") \
	KEY(STR, _, server_name, "server_name", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Name that checks expect in certificates if enable_agent_tls_for_checks is set; by default the name of the node.") \
	KEY(STRUCT, config_service, service, "service", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "One service, as in services.") \
	KEY(LIST, config_service, services, "services", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Services of this agent; see SERVICES.") \
	KEY(DURATION, _, session_ttl_min, "session_ttl_min", DEFAULT("10s"), NO_RANGE, RESTART, IN(catalogd), \
	    "The shortest TTL that a session may have.") \
	KEY(BOOL, _, shared_services, "shared_services", NO_DEFAULT, NO_RANGE, APPLIED, IN(gossipd) | IN(catalogd) | IN(healthd) | IN(httpd), \
	    "Once all servers have this key, an instance of another machine that is registered at a server belongs to the cluster, so applications can register through a load balancer. Client agents ignore it. Consul does not have it.") \
	KEY(BOOL, _, skip_leave_on_interrupt, "skip_leave_on_interrupt", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Do not leave the cluster on SIGINT; true for servers, false for clients.") \
	KEY(MAP_ANY, _, snapshot_agent, "snapshot_agent", NO_DEFAULT, NO_RANGE, NOTHING, SECRET_KIND(unused), \
	    "Enterprise only.") \
	KEY(STRS, _, start_join, "start_join", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(cloud), \
	    "Agents to join at start; if none answers the agent ends. May be templates.") \
	KEY(STRS, _, start_join_wan, "start_join_wan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(cloud), \
	    "Servers of other datacenters to join at the start; the agent ends if none answers.") \
	KEY(BOOL, _, successor, "successor", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | IN(gossipd), \
	    "This server shares the gossip pool of other servers, but not their Raft log, and serves no client agent until proconsul migrate moves them. See proconsul-migrate(1). Consul does not have it.") \
	KEY(STR, _, sync_coordinate_interval_min, "sync_coordinate_interval_min", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed at 15s.") \
	KEY(FLOAT, _, sync_coordinate_rate_target, "sync_coordinate_rate_target", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed at 64.") \
	KEY(STR, _, syslog_facility, "syslog_facility", DEFAULT("LOCAL0"), NO_RANGE, RESTART, LAUNCHER, \
	    "Facility of syslog.") \
	KEY(MAP_STR, _, tagged_addresses, "tagged_addresses", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd) | IN(httpd), \
	    "More addresses of this node by name; lan and wan are there already.") \
	STANZA(telemetry_keys, telemetry, TELEMETRY_KEYS(KEY, STANZA)) \
	STANZA(tls_keys, tls, TLS_KEYS(KEY, STANZA)) \
	KEY(STR, _, tls_cipher_suites, "tls_cipher_suites", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "Cipher suites for TLS 1.2 and older, separated by commas, such as TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256.") \
	KEY(STR, _, tls_min_version, "tls_min_version", DEFAULT("tls12"), NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "The oldest version of TLS: tls10, tls11, tls12 or tls13, or a name of tls.defaults.tls_min_version.") \
	KEY(BOOL, _, tls_prefer_server_cipher_suites, "tls_prefer_server_cipher_suites", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd), \
	    "Choose the cipher suite by the agent's order instead of the client's.") \
	KEY(BOOL, _, translate_wan_addrs, "translate_wan_addrs", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd) | IN(dnsd), \
	    "Answer with the wan address of nodes in other datacenters.") \
	KEY(BOOL, _, ui, "ui", DEV(true), NO_RANGE, RESTART, IN(httpd), \
	    "Serve the web page.") \
	STANZA(ui_config_keys, ui_config, UI_CONFIG_KEYS(KEY, STANZA)) \
	KEY(STR, _, ui_content_path, "ui_content_path", DEFAULT("/ui/"), NO_RANGE, RESTART, IN(httpd), \
	    "Path of the web page.") \
	KEY(STR, _, ui_dir, "ui_dir", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Directory with a web page of one's own.") \
	STANZA(unix_sockets_keys, unix_sockets, UNIX_SOCKETS_KEYS(KEY, STANZA)) \
	KEY(BOOL, _, verify_incoming, "verify_incoming", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd), \
	    "Sets both verify_incoming_https and verify_incoming_rpc.") \
	KEY(BOOL, _, verify_incoming_https, "verify_incoming_https", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Clients of HTTPS must show a certificate of a trusted authority.") \
	KEY(BOOL, _, verify_incoming_rpc, "verify_incoming_rpc", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd), \
	    "Other agents must call with TLS, and show a certificate of a trusted authority.") \
	KEY(BOOL, _, verify_outgoing, "verify_outgoing", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd), \
	    "Call servers with TLS, and only if they have a certificate of a trusted authority.") \
	KEY(BOOL, _, verify_server_hostname, "verify_server_hostname", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd), \
	    "As verify_outgoing, and the certificate must have the name server.DATACENTER.DOMAIN.") \
	KEY(STR, _, version, "version", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed.") \
	KEY(STR, _, version_prerelease, "version_prerelease", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Fixed.") \
	STANZA(views_keys, views, VIEWS_KEYS(KEY, STANZA)) \
	KEY(LIST, any_map_keys, watches, "watches", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd) | SECRET_KIND(watch), \
	    "Queries whose changes run a command or are sent to a URL; see proconsul-watch(1).")
/* clang-format on */

/* Expands KEY for every key, including those inside stanzas. The preprocessor
 * of cppcheck fails on a stanza inside a stanza, so it sees only the top level.
 */
#define CONFIG_EVERY_KEY(KEY) CONFIG_KEYS(KEY, CONFIG_STANZA_ROWS)
#ifdef __CPPCHECK__
#define CONFIG_STANZA_ROWS(type, member, rows)
#else
#define CONFIG_STANZA_ROWS(type, member, rows) rows
#endif

#endif
