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
	    "Old name of primary_datacenter. Setting it also enables ACLs, as acl.enabled does.") \
	KEY(STR, _, acl_default_policy, "acl_default_policy", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | IN(httpd), \
	    "Old name of acl.default_policy.") \
	KEY(STR, _, acl_disabled_ttl, "acl_disabled_ttl", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Old name of acl.disabled_ttl.") \
	KEY(STR, _, acl_down_policy, "acl_down_policy", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Old name of acl.down_policy.") \
	KEY(BOOL, _, acl_enable_key_list_policy, "acl_enable_key_list_policy", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Old name of acl.enable_key_list_policy.") \
	KEY(ANY, _, acl_enforce_version_8, "acl_enforce_version_8", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Deprecated. The key has no effect, and the agent logs a warning if it is set.") \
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
	    "Address that this agent advertises to other agents. The default is bind_addr. The value may be a go-sockaddr template.") \
	KEY(STR, _, advertise_addr_ipv4, "advertise_addr_ipv4", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "IPv4 address of this node. It is published in the catalog as the tagged address lan_ipv4.") \
	KEY(STR, _, advertise_addr_ipv6, "advertise_addr_ipv6", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "IPv6 address of this node. It is published in the catalog as the tagged address lan_ipv6.") \
	KEY(STR, _, advertise_addr_wan, "advertise_addr_wan", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Address that this agent advertises to agents in other datacenters. The default is advertise_addr.") \
	KEY(STR, _, advertise_addr_wan_ipv4, "advertise_addr_wan_ipv4", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "IPv4 address that this node advertises to other datacenters, as the tagged address wan_ipv4.") \
	KEY(STR, _, advertise_addr_wan_ipv6, "advertise_addr_wan_ipv6", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "IPv6 address that this node advertises to other datacenters, as the tagged address wan_ipv6. The default is advertise_addr_ipv6.") \
	KEY(DURATION, _, advertise_reconnect_timeout, "advertise_reconnect_timeout", NO_DEFAULT, NOT_NEGATIVE, RESTART, IN(gossipd), \
	    "How long other agents keep this client agent in their member list after it has failed. This key overrides the reconnect_timeout of the other agents, except for Consul 1.8 agents. The key cannot be set on a server.") \
	KEY(STR, _, ae_interval, "ae_interval", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "The value is always 1m and cannot be changed.") \
	KEY(STR, _, alt_domain, "alt_domain", NO_DEFAULT, NO_RANGE, RESTART, IN(dnsd) | IN(httpd) | COMPARED, \
	    "An additional domain for which the agent answers DNS queries.") \
	STANZA(audit_keys, audit, AUDIT_KEYS(KEY, STANZA)) \
	STANZA(auto_config_keys, auto_config, AUTO_CONFIG_KEYS(KEY, STANZA)) \
	STANZA(auto_encrypt_keys, auto_encrypt, AUTO_ENCRYPT_KEYS(KEY, STANZA)) \
	KEY(BOOL, _, auto_reload_config, "auto_reload_config", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Reload automatically when a configuration file changes. The files are checked every two seconds. Changes to the TLS keys verify_*, ca_file and ca_path, and to acl.default_policy, still require a manual reload. Automatic reloading works only while the process that reads the configuration for the daemons is running: `proconsul agent`, `proconsul daemon keeper`, or the reader units under systemd. Changed TLS files are always loaded, even if this key is not set.") \
	STANZA(autopilot_keys, autopilot, AUTOPILOT_KEYS(KEY, STANZA)) \
	KEY(STR, _, bind_addr, "bind_addr", DEFAULT("0.0.0.0") DEV("127.0.0.1"), NO_RANGE, RESTART, IN(gossipd) | IN(raftd), \
	    "Address to bind for traffic from other agents. 0.0.0.0 binds all IPv4 and IPv6 addresses, and the agent then advertises the host's only private address. The value may be a go-sockaddr template.") \
	KEY(BOOL, _, bootstrap, "bootstrap", NO_DEFAULT, NO_RANGE, RESTART, IN(raftd) | IN(catalogd), \
	    "Allow this server to elect itself leader without other servers.") \
	KEY(INT, _, bootstrap_expect, "bootstrap_expect", NO_DEFAULT, NO_RANGE, RESTART, IN(raftd) | IN(catalogd), \
	    "Number of servers to wait for before the first leader election. A value of 1 is the same as setting bootstrap.") \
	KEY(STR, _, ca_file, "ca_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "PEM file with the CA certificates that the agent trusts. Like the other TLS files, it is watched for changes, which apply to new connections within three seconds.") \
	KEY(STR, _, ca_path, "ca_path", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "Directory of PEM files with the CA certificates that the agent trusts. It is used if ca_file is not set.") \
	STANZA(cache_keys, cache, CACHE_KEYS(KEY, STANZA)) \
	KEY(STR, _, cert_file, "cert_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "PEM file with the agent's certificate, followed by any intermediate CA certificates. Requires key_file.") \
	KEY(STRUCT, config_check, check, "check", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "A single health check definition, in the same format as an element of checks.") \
	KEY(DURATION, _, check_damping, "check_damping", NO_DEFAULT, \
	    BETWEEN(0, SECONDS(24 * 3600).ns, "{key} must be between 0s and 24h"), \
	    APPLIED, IN(healthd), \
	    "Maximum time for which a check that flaps between passing and critical is kept critical. The value can be up to 24h, and 0 disables flap damping. See `proconsul help safeguards`. Consul does not have this key.") \
	KEY(STR, _, check_deregister_interval_min, "check_deregister_interval_min", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "The value is always 1m and cannot be changed.") \
	KEY(INT, _, check_output_max_size, "check_output_max_size", DEFAULT(4096), \
	    AT_LEAST(1, "{key} must be positive, to discard check output use the discard_check_output flag"), \
	    RESTART, IN(healthd), \
	    "Maximum number of bytes of a check's output that the agent stores.") \
	KEY(STR, _, check_reap_interval, "check_reap_interval", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "The value is always 30s and cannot be changed.") \
	KEY(DURATION, _, check_update_interval, "check_update_interval", DEFAULT("5m"), NO_RANGE, RESTART, IN(healthd), \
	    "If only the output of a check changes, the catalog is updated no more often than this.") \
	KEY(LIST, config_check, checks, "checks", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "List of health check definitions. A check belongs to the node, or to the service that its service_id names; see CHECKS.") \
	KEY(STR, _, client_addr, "client_addr", DEFAULT("127.0.0.1"), NO_RANGE, RESTART, IN(httpd) | IN(dnsd), \
	    "Space-separated addresses to bind for client interfaces, such as HTTP and DNS. The value may be a go-sockaddr template. 0.0.0.0 and :: each listen on both IPv4 and IPv6. If the list has both IPv4 and IPv6 addresses, each listens only on its own family.") \
	STANZA(config_entries_keys, config_entries, CONFIG_ENTRIES_KEYS(KEY, STANZA)) \
	STANZA(connect_keys, connect, CONNECT_KEYS(KEY, STANZA)) \
	STANZA(consul_keys, consul, CONSUL_KEYS(KEY, STANZA)) \
	KEY(STRS, _, consul_clients, "consul_clients", NO_DEFAULT, NO_RANGE, APPLIED, IN(catalogd) | IN(httpd), \
	    "Names of the nodes that will keep running Consul's client agent instead of proconsul, such as Windows hosts. Set this key on the servers. A * is a wildcard, and case is ignored. `proconsul status` does not report the version of these nodes as a fault, and `proconsul migrate` does not wait for them to be replaced. Consul does not have this key.") \
	KEY(STR, _, consul_version, "consul_version", NO_DEFAULT, NO_RANGE, RESTART, ALL | COMPARED, \
	    "The Consul version whose behavior the agent follows where Consul 1.8.7 and 1.22 differ. The value is 1.8 (the default) or 1.22. See proconsul-today(7). Consul does not have this key.") \
	KEY(STR, _, data_dir, "data_dir", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Directory in which the agent stores its state. Required, except with -dev.") \
	KEY(STR, _, datacenter, "datacenter", DEFAULT("dc1"), NO_RANGE, RESTART, ALL, \
	    "Datacenter of this agent, in lower case.") \
	KEY(STR, _, default_intention_policy, "default_intention_policy", NO_DEFAULT, \
	    ONE_OF("allow deny", "{key} must be allow or deny, not \"{value}\""), \
	    APPLIED, IN(catalogd) | IN(httpd) | ENFORCED, \
	    "Whether to allow or deny a connection that matches no intention. If it is not set, acl.default_policy applies. Set the same value on all agents.") \
	KEY(DURATION, _, default_query_time, "default_query_time", DEFAULT("300s"), NO_RANGE, RESTART, IN(httpd), \
	    "How long a blocking query waits if the request has no wait parameter.") \
	KEY(BOOL, _, disable_anonymous_signature, "disable_anonymous_signature", DEV(true), NO_RANGE, NOTHING, 0, \
	    "Has no effect, because proconsul never checks for updates.") \
	KEY(BOOL, _, disable_coordinates, "disable_coordinates", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | IN(httpd), \
	    "Do not measure the network distance to other nodes.") \
	KEY(BOOL, _, disable_host_node_id, "disable_host_node_id", DEFAULT(true), NO_RANGE, RESTART, LAUNCHER, \
	    "If true, generate a random node ID. If false, derive the node ID from information about the host.") \
	KEY(BOOL, _, disable_http_unprintable_char_filter, "disable_http_unprintable_char_filter", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Accept requests with unprintable characters in their path.") \
	KEY(BOOL, _, disable_keyring_file, "disable_keyring_file", DEV(true), NO_RANGE, RESTART, IN(gossipd), \
	    "Keep gossip keys in memory only.") \
	KEY(BOOL, _, disable_kv_key_validation, "disable_kv_key_validation", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Allow KV keys that contain path escapes such as .., or leading or trailing spaces. This setting matters only if consul_version is 1.22, which rejects such keys by default.") \
	KEY(BOOL, _, disable_link_local_checks, "disable_link_local_checks", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Prevent health checks and HTTP watch handlers from connecting to link-local addresses, such as a cloud's instance metadata service. Consul does not have this key.") \
	KEY(BOOL, _, disable_remote_exec, "disable_remote_exec", DEFAULT(true), NO_RANGE, RESTART, IN(healthd), \
	    "Ignore remote execution requests from `consul exec`.") \
	KEY(BOOL, _, disable_update_check, "disable_update_check", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Has no effect, because proconsul never checks for updates.") \
	KEY(BOOL, _, discard_check_output, "discard_check_output", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Do not store the output of health checks.") \
	KEY(DURATION, _, discovery_max_stale, "discovery_max_stale", DEFAULT("0s"), NO_RANGE, RESTART, IN(httpd), \
	    "Let any server answer service discovery requests, as long as its data lags behind the leader by no more than this duration. With 0, the requests go to the leader.") \
	STANZA(dns_config_keys, dns_config, DNS_CONFIG_KEYS(KEY, STANZA)) \
	KEY(STR, _, domain, "domain", DEFAULT("consul."), NO_RANGE, RESTART, IN(dnsd) | IN(httpd) | COMPARED, \
	    "Domain for which the agent answers DNS queries.") \
	KEY(BOOL, _, enable_acl_replication, "enable_acl_replication", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd), \
	    "Old name of acl.enable_token_replication.") \
	KEY(BOOL, _, enable_agent_tls_for_checks, "enable_agent_tls_for_checks", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Make HTTP and gRPC checks use the agent's CA certificates, client certificate and TLS versions. The checks then expect server_name in the certificate of the checked service.") \
	KEY(BOOL, _, enable_central_service_config, "enable_central_service_config", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "Apply the defaults from central configuration entries to the proxies and gateways that are registered with this agent.") \
	KEY(BOOL, _, enable_debug, "enable_debug", DEV(true), NO_RANGE, RESTART, IN(httpd), \
	    "proconsul does not provide Go profiles, so this key only changes the error that /debug/pprof/ returns while ACLs are disabled: 501 if the key is true, and otherwise 401.") \
	KEY(BOOL, _, enable_local_script_checks, "enable_local_script_checks", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "Allow script checks that are defined in local configuration files.") \
	KEY(BOOL, _, enable_script_checks, "enable_script_checks", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "Allow script checks, including those registered through the HTTP API. This is dangerous without ACLs.") \
	KEY(BOOL, _, enable_syslog, "enable_syslog", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Write the log to syslog, too.") \
	KEY(STR, _, encrypt, "encrypt", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(gossip_key), \
	    "Gossip encryption key: 16, 24 or 32 bytes, encoded in base64. The first start saves it in the keyring file, which takes precedence from then on.") \
	KEY(BOOL, _, encrypt_verify_incoming, "encrypt_verify_incoming", DEFAULT(true), NO_RANGE, RESTART, IN(gossipd) | ENFORCED, \
	    "Refuse gossip that is not encrypted.") \
	KEY(BOOL, _, encrypt_verify_outgoing, "encrypt_verify_outgoing", DEFAULT(true), NO_RANGE, RESTART, IN(gossipd) | ENFORCED, \
	    "Encrypt outgoing gossip.") \
	STANZA(enroll_keys, enroll, ENROLL_KEYS(KEY, STANZA)) \
	STANZA(gossip_keys, gossip_lan, GOSSIP_LAN_KEYS(KEY, STANZA)) \
	STANZA(gossip_keys, gossip_wan, GOSSIP_WAN_KEYS(KEY, STANZA)) \
	STANZA(history_keys, history, HISTORY_KEYS(KEY, STANZA)) \
	STANZA(http_config_keys, http_config, HTTP_CONFIG_KEYS(KEY, STANZA)) \
	KEY(STR, _, key_file, "key_file", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "PEM file with the unencrypted private key for cert_file. If the agent is started as root, only root needs permission to read the file.") \
	KEY(BOOL, _, leave_on_terminate, "leave_on_terminate", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Leave the cluster on SIGTERM. The default is true for clients and false for servers.") \
	STANZA(limits_keys, limits, LIMITS_KEYS(KEY, STANZA)) \
	KEY(STR, _, log_file, "log_file", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Also write the log to this file. A path that ends in / names a directory for the log files.") \
	KEY(BOOL, _, log_json, "log_json", NO_DEFAULT, NO_RANGE, RESTART, ALL | LAUNCHER, \
	    "Write the log as JSON.") \
	KEY(STR, _, log_level, "log_level", DEFAULT("INFO") DEV("DEBUG"), NO_RANGE, APPLIED, ALL, \
	    "Minimum level of the messages to log: TRACE, DEBUG, INFO, WARN or ERR.") \
	KEY(INT, _, log_rotate_bytes, "log_rotate_bytes", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Size in bytes at which the log file is rotated.") \
	KEY(DURATION, _, log_rotate_duration, "log_rotate_duration", DEFAULT("24h"), NO_RANGE, RESTART, LAUNCHER, \
	    "Time after which the log file is rotated.") \
	KEY(INT, _, log_rotate_max_files, "log_rotate_max_files", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Number of rotated log files to keep. 0 keeps all of them, and -1 keeps none.") \
	KEY(DURATION, _, max_query_time, "max_query_time", DEFAULT("600s"), NO_RANGE, RESTART, IN(httpd), \
	    "Maximum time that a blocking query may wait.") \
	KEY(DURATION, _, missing_daemon_grace, "missing_daemon_grace", DEFAULT("30s"), NOT_NEGATIVE, APPLIED, IN(catalogd) | IN(gossipd), \
	    "How long one of the daemons healthd, catalogd or raftd may be down before the node's serfHealth check fails. 0 means no limit. See gossipd(8). Consul does not have this key.") \
	KEY(STR, _, node_id, "node_id", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "UUID of this node. By default, the agent generates one at its first start and stores it in data_dir/node-id.") \
	KEY(MAP_STR, _, node_meta, "node_meta", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd) | IN(httpd), \
	    "Up to 64 key/value pairs of metadata for this node.") \
	KEY(STR, _, node_name, "node_name", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Name of this node, which must be unique in the cluster. The default is the hostname.") \
	KEY(BOOL, _, non_voting_server, "non_voting_server", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This key applies only to Consul Enterprise.") \
	STANZA(performance_keys, performance, PERFORMANCE_KEYS(KEY, STANZA)) \
	KEY(STR, _, pid_file, "pid_file", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "File with the agent's process ID while it runs.") \
	STANZA(ports_keys, ports, PORTS_KEYS(KEY, STANZA)) \
	KEY(STR, _, primary_datacenter, "primary_datacenter", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | IN(httpd) | COMPARED, \
	    "Datacenter that is authoritative for ACLs. The default is this agent's datacenter.") \
	KEY(STRS, _, primary_gateways, "primary_gateways", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "Mesh gateways of the primary datacenter. This is not supported yet, so the agent does not start if it is set.") \
	KEY(DURATION, _, primary_gateways_interval, "primary_gateways_interval", DEFAULT("30s"), NO_RANGE, NOTHING, 0, \
	    "Time between attempts to reach the primary_gateways.") \
	KEY(INT, _, protocol, "protocol", DEFAULT(2), NO_RANGE, RESTART, IN(gossipd), \
	    "Version of Consul's protocol, 2 or 3.") \
	KEY(BOOL, _, raft_prevote_disabled, "raft_prevote_disabled", NO_DEFAULT, NO_RANGE, RESTART, IN(raftd), \
	    "Disable Raft pre-vote, so that this server starts elections without first asking whether it could win. It may then force a healthy leader to step down.") \
	KEY(INT, _, raft_protocol, "raft_protocol", DEFAULT(3), NO_RANGE, RESTART, IN(raftd), \
	    "Raft protocol version. Only version 3 is supported.") \
	KEY(DURATION, _, raft_snapshot_interval, "raft_snapshot_interval", DEFAULT("30s"), NO_RANGE, RESTART, IN(raftd), \
	    "How often a server checks whether it should take a Raft snapshot.") \
	KEY(INT, _, raft_snapshot_threshold, "raft_snapshot_threshold", DEFAULT(16384), NO_RANGE, RESTART, IN(raftd), \
	    "Number of new Raft log entries after which a server takes a snapshot. Unless this key is set, it also takes one when the new entries fill 64 MiB or the size of its last snapshot, whichever is larger.") \
	KEY(INT, _, raft_trailing_logs, "raft_trailing_logs", DEFAULT(10240), NO_RANGE, RESTART, IN(raftd), \
	    "Number of Raft log entries to keep after a snapshot, so that slow followers can catch up. Unless this key is set, they are also limited to 64 MiB or the size of the snapshot, whichever is larger.") \
	KEY(DURATION, _, reconnect_timeout, "reconnect_timeout", DEFAULT("72h"), NO_RANGE, RESTART, IN(gossipd), \
	    "How long a failed node stays in the member list before it is removed.") \
	KEY(DURATION, _, reconnect_timeout_wan, "reconnect_timeout_wan", DEFAULT("72h"), NO_RANGE, RESTART, IN(gossipd), \
	    "How long a failed server stays in the WAN member list before it is removed.") \
	KEY(STRS, _, recursors, "recursors", NO_DEFAULT, NO_RANGE, APPLIED, IN(dnsd) | IN(httpd), \
	    "Upstream DNS servers that are queried, in order, for names outside the Consul domain.") \
	KEY(BOOL, _, rejoin_after_leave, "rejoin_after_leave", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Rejoin the cluster at startup even if the agent left it earlier.") \
	KEY(BOOL, _, require_sandbox, "require_sandbox", NO_DEFAULT, NO_RANGE, RESTART, ALL, \
	    "Refuse to start if the host cannot sandbox a daemon with seccomp or with Landlock's file system rules. If false, the agent logs a warning and runs without that protection. Consul does not have this key.") \
	KEY(DURATION, _, restart_grace, "restart_grace", NO_DEFAULT, \
	    BETWEEN(0, RESTART_GRACE_MAX.ns, "{key} must be between 0s and 1h"), \
	    APPLIED, LAUNCHER, \
	    "After SIGTERM, the node keeps its services and locks for this duration (up to 1h), so that the agent can restart without losing them. 0 disables this. See proconsul-agent(8). Consul does not have this key.") \
	KEY(DURATION, _, retry_interval, "retry_interval", DEFAULT("30s"), NO_RANGE, RESTART, IN(gossipd), \
	    "Time between attempts to join the addresses in retry_join.") \
	KEY(DURATION, _, retry_interval_wan, "retry_interval_wan", DEFAULT("30s"), NO_RANGE, RESTART, IN(gossipd), \
	    "Time between attempts to join the addresses in retry_join_wan.") \
	KEY(STRS, _, retry_join, "retry_join", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(cloud), \
	    "Addresses of agents to join at startup. The agent retries until a join succeeds. An element may be a go-sockaddr template or a cloud auto-join string (provider=aws, gce, k8s or srv); see proconsul-cloud(7). A reload applies changes to this list, but a change of the cloud auto-join provider requires a restart.") \
	KEY(STRS, _, retry_join_wan, "retry_join_wan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(cloud), \
	    "Addresses of servers in other datacenters to join. The agent retries until a join succeeds. Cloud auto-join strings and reloads work as for retry_join.") \
	KEY(INT, _, retry_max, "retry_max", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Maximum number of retry_join attempts before the agent gives up. 0 means no limit.") \
	KEY(INT, _, retry_max_wan, "retry_max_wan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Maximum number of retry_join_wan attempts before the agent gives up.") \
	KEY(STR, _, revision, "revision", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This key is internal and cannot be changed.") \
	KEY(STRS, _, script_environment, "script_environment", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "Names of environment variables that the agent passes on to scripts, in addition to those listed in healthd(8). Consul, by contrast, passes its whole environment.") \
	KEY(STR, _, script_user, "script_user", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd), \
	    "User that runs the scripts of checks, watches and remote execution, instead of the default user _runner. The value is a user name or UID from /etc/passwd (root is allowed), or UID:GID. It has no effect if the agent has no permission to switch users. Consul does not have this key.") \
	KEY(STR, _, segment, "segment", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This key applies only to Consul Enterprise, and proconsul rejects it.") \
	KEY(INT, _, segment_limit, "segment_limit", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This key is internal and cannot be changed.") \
	KEY(INT, _, segment_name_limit, "segment_name_limit", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This key is internal and cannot be changed.") \
	KEY(LIST, segment_keys, segments, "segments", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This key applies only to Consul Enterprise, and proconsul rejects it.") \
	KEY(STR, _, serf_lan, "serf_lan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Address to bind for LAN gossip. The default is bind_addr.") \
	KEY(STRS, _, serf_lan_allowed_cidrs, "serf_lan_allowed_cidrs", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Networks (CIDR) from which LAN gossip members are accepted. By default, all networks are allowed.") \
	KEY(STR, _, serf_wan, "serf_wan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Address to bind for WAN gossip. The default is bind_addr.") \
	KEY(STRS, _, serf_wan_allowed_cidrs, "serf_wan_allowed_cidrs", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd), \
	    "Networks (CIDR) from which WAN gossip members are accepted. By default, all networks are allowed.") \
	KEY(BOOL, _, server, "server", DEV(true), NO_RANGE, RESTART, ALL | LAUNCHER, \
	    "Run this agent as a server, which stores the cluster's state.") \
	KEY(STR, _, server_name, "server_name", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Server name that health checks expect in the TLS certificate of the checked service, if enable_agent_tls_for_checks is set. The default is the node name.") \
	KEY(STRUCT, config_service, service, "service", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "A single service definition, in the same format as an element of services.") \
	KEY(LIST, config_service, services, "services", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd), \
	    "Services of this agent; see SERVICES.") \
	KEY(DURATION, _, session_ttl_min, "session_ttl_min", DEFAULT("10s"), NO_RANGE, RESTART, IN(catalogd), \
	    "The shortest TTL that a session may have.") \
	KEY(BOOL, _, shared_services, "shared_services", NO_DEFAULT, NO_RANGE, APPLIED, IN(gossipd) | IN(catalogd) | IN(healthd) | IN(httpd), \
	    "Let applications register services through a load balancer in front of the servers. An instance that runs on another machine is then registered with the whole cluster, so any server can update or deregister it. The key takes effect once it is set on all servers. Client agents ignore this key. Consul does not have this key.") \
	KEY(BOOL, _, skip_leave_on_interrupt, "skip_leave_on_interrupt", NO_DEFAULT, NO_RANGE, RESTART, LAUNCHER, \
	    "Do not leave the cluster on SIGINT. The default is true for servers and false for clients.") \
	KEY(MAP_ANY, _, snapshot_agent, "snapshot_agent", NO_DEFAULT, NO_RANGE, NOTHING, SECRET_KIND(unused), \
	    "This key applies only to Consul Enterprise.") \
	KEY(STRS, _, start_join, "start_join", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(cloud), \
	    "Addresses of agents to join at startup. The agent exits if it cannot join any of them. Elements may be go-sockaddr templates.") \
	KEY(STRS, _, start_join_wan, "start_join_wan", NO_DEFAULT, NO_RANGE, RESTART, IN(gossipd) | SECRET_KIND(cloud), \
	    "Addresses of servers in other datacenters to join at startup. The agent exits if it cannot join any of them.") \
	KEY(BOOL, _, successor, "successor", NO_DEFAULT, NO_RANGE, RESTART, IN(catalogd) | IN(gossipd), \
	    "Run this server as part of a new cluster that will replace the existing servers. This server joins the existing gossip pool, but not the existing Raft cluster. It serves no client agents until `proconsul migrate` moves the clients to the new cluster. See proconsul-migrate(1). Consul does not have this key.") \
	KEY(STR, _, sync_coordinate_interval_min, "sync_coordinate_interval_min", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "The value is always 15s and cannot be changed.") \
	KEY(FLOAT, _, sync_coordinate_rate_target, "sync_coordinate_rate_target", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "The value is always 64 and cannot be changed.") \
	KEY(STR, _, syslog_facility, "syslog_facility", DEFAULT("LOCAL0"), NO_RANGE, RESTART, LAUNCHER, \
	    "Syslog facility to log to.") \
	KEY(MAP_STR, _, tagged_addresses, "tagged_addresses", NO_DEFAULT, NO_RANGE, RESTART, IN(healthd) | IN(httpd), \
	    "Additional tagged addresses of this node, by name. The addresses lan and wan are set automatically.") \
	STANZA(telemetry_keys, telemetry, TELEMETRY_KEYS(KEY, STANZA)) \
	STANZA(tls_keys, tls, TLS_KEYS(KEY, STANZA)) \
	KEY(STR, _, tls_cipher_suites, "tls_cipher_suites", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "Cipher suites for TLS 1.2 and older, separated by commas, such as TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256.") \
	KEY(STR, _, tls_min_version, "tls_min_version", DEFAULT("tls12"), NO_RANGE, APPLIED, IN(raftd) | IN(httpd) | IN(healthd), \
	    "Minimum TLS version: tls10, tls11, tls12 or tls13. The values of tls.defaults.tls_min_version are also accepted.") \
	KEY(BOOL, _, tls_prefer_server_cipher_suites, "tls_prefer_server_cipher_suites", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd), \
	    "Prefer the agent's order of cipher suites to the TLS client's order.") \
	KEY(BOOL, _, translate_wan_addrs, "translate_wan_addrs", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd) | IN(dnsd), \
	    "In DNS and HTTP responses, return the WAN address for nodes that are in other datacenters.") \
	KEY(BOOL, _, ui, "ui", DEV(true), NO_RANGE, RESTART, IN(httpd), \
	    "Serve the web UI.") \
	STANZA(ui_config_keys, ui_config, UI_CONFIG_KEYS(KEY, STANZA)) \
	KEY(STR, _, ui_content_path, "ui_content_path", DEFAULT("/ui/"), NO_RANGE, RESTART, IN(httpd), \
	    "URL path under which the web UI is served.") \
	KEY(STR, _, ui_dir, "ui_dir", NO_DEFAULT, NO_RANGE, RESTART, IN(httpd), \
	    "Directory with the files of a custom web UI to serve.") \
	STANZA(unix_sockets_keys, unix_sockets, UNIX_SOCKETS_KEYS(KEY, STANZA)) \
	KEY(BOOL, _, verify_incoming, "verify_incoming", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd) | IN(httpd), \
	    "Sets both verify_incoming_https and verify_incoming_rpc.") \
	KEY(BOOL, _, verify_incoming_https, "verify_incoming_https", NO_DEFAULT, NO_RANGE, APPLIED, IN(httpd), \
	    "Require HTTPS clients to present a certificate signed by a trusted CA.") \
	KEY(BOOL, _, verify_incoming_rpc, "verify_incoming_rpc", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd), \
	    "Require other agents to use TLS for RPC and to present a certificate signed by a trusted CA.") \
	KEY(BOOL, _, verify_outgoing, "verify_outgoing", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd), \
	    "Use TLS for connections to servers, and require their certificates to be signed by a trusted CA.") \
	KEY(BOOL, _, verify_server_hostname, "verify_server_hostname", NO_DEFAULT, NO_RANGE, APPLIED, IN(raftd), \
	    "Implies verify_outgoing, and also requires a server's certificate to be valid for the name server.DATACENTER.DOMAIN.") \
	KEY(STR, _, version, "version", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This key is internal and cannot be changed.") \
	KEY(STR, _, version_prerelease, "version_prerelease", NO_DEFAULT, NO_RANGE, NOTHING, 0, \
	    "This key is internal and cannot be changed.") \
	STANZA(views_keys, views, VIEWS_KEYS(KEY, STANZA)) \
	KEY(LIST, any_map_keys, watches, "watches", NO_DEFAULT, NO_RANGE, APPLIED, IN(healthd) | SECRET_KIND(watch), \
	    "List of watches. Each runs a command or calls a URL when the result of its query changes; see proconsul-watch(1).")
/* clang-format on */

/* Expands KEY for every key, including those inside stanzas. */
#define CONFIG_EVERY_KEY(KEY) CONFIG_KEYS(KEY, CONFIG_STANZA_ROWS)

#define CONFIG_STANZA_ROWS(type, member, rows) rows

#endif
