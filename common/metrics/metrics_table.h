/*
 * Every metric, one row each. Prometheus gets the help, and the list in
 * proconsul.conf(5) is made of the rows. A help is one sentence that names the
 * unit, without a backslash.
 *
 * GAUGE    a value at one moment; shown for the interval in which it was
 *          measured
 * LEVEL    a gauge that holds until it changes; always shown
 * COUNTER  how often
 * SAMPLE   how long, in milliseconds; or how large, or how many wait
 *
 * Source  docs/consul/config.md 7; names, kinds and labels as observed in
 *         Consul
 */
#ifndef COMMON_METRICS_TABLE_H
#define COMMON_METRICS_TABLE_H

enum metric_kind {
	METRIC_GAUGE,
	METRIC_LEVEL,
	METRIC_COUNTER,
	METRIC_SAMPLE,
};

/* clang-format off */
#define METRICS(X)                                                             \
	/* id                 kind     name, labels, help */                   \
	/* all daemons; shown as a sum */                                      \
	X(runtime_alloc,      LEVEL,   "runtime.alloc_bytes", "", \
	    "Bytes that all daemons have allocated and not freed.") \
	X(runtime_sys,        LEVEL,   "runtime.sys_bytes", "", \
	    "Resident memory of all daemons, in bytes.") \
	X(runtime_threads,    LEVEL,   "runtime.num_goroutines", "", \
	    "Threads of all daemons.") \
	X(version,            LEVEL,   "version", "version pre_release", \
	    "Always 1; the label is the version of Consul that the agent reports.") \
	X(dropped,            COUNTER, "proconsul.metrics.dropped", "", \
	    "Values that were lost because a daemon had no room for another metric.") \
	X(folded,             COUNTER, "proconsul.metrics.folded", "", \
	    "Values that were combined because they came too fast for the sinks.") \
	/* each daemon */                                                      \
	X(daemon_up,          LEVEL,   "proconsul.daemon.up", "daemon", \
	    "1 if the daemon runs; 0 while it is missing, starts or hangs.") \
	X(daemon_restarts,    LEVEL,   "proconsul.daemon.restarts", "daemon", \
	    "Restarts of the daemon since the run directory was made.") \
	X(daemon_crashes,     LEVEL,   "proconsul.daemon.recent_crashes", "daemon", \
	    "Unplanned restarts of the daemon in the last 15 minutes, counted up to 3.") \
	X(daemon_start,       LEVEL,   "proconsul.daemon.start_time_seconds", "daemon", \
	    "Start of the daemon, in seconds since 1970.") \
	X(daemon_memory,      LEVEL,   "proconsul.daemon.memory_bytes", "daemon", \
	    "Resident memory of the daemon, in bytes.") \
	X(daemon_release,     LEVEL,   "proconsul.daemon.release", "daemon release", \
	    "1 unless the daemon is missing; the label is its release.") \
	X(condition,          LEVEL,   "proconsul.condition", "kind", \
	    "How many conditions of this kind the agent has found; proconsul status names them.") \
	X(duty_failed,        LEVEL,   "proconsul.duty.failed_ratio", "daemon duty", \
	    "Share of a duty's work that has failed in the last minute by no fault of the caller, from 0 to 1.") \
	X(reload_refused,     LEVEL,   "proconsul.daemon.reload_refused", "daemon", \
	    "1 if the daemon has refused the last reload of the configuration.") \
	/* each daemon; only for Prometheus, and without the prefix */         \
	X(process_cpu,        COUNTER, "process_cpu_seconds_total", "daemon", \
	    "Processor time of the daemon in user and system mode, in seconds.") \
	X(process_files,      LEVEL,   "process_open_fds", "daemon", \
	    "Open files and sockets of the daemon.") \
	X(process_files_max,  LEVEL,   "process_max_fds", "daemon", \
	    "Limit on the daemon's open files and sockets.") \
	X(process_resident,   LEVEL,   "process_resident_memory_bytes", "daemon", \
	    "Resident memory of the daemon, in bytes.") \
	X(process_virtual,    LEVEL,   "process_virtual_memory_bytes", "daemon", \
	    "Virtual memory of the daemon, in bytes.") \
	X(process_virtual_max, LEVEL,   "process_virtual_memory_max_bytes", "daemon", \
	    "Limit on the daemon's virtual memory, in bytes.") \
	X(process_start,      LEVEL,   "process_start_time_seconds", "daemon", \
	    "Start of the daemon, in seconds since 1970.") \
	/* the cluster, as this agent sees it */                               \
	X(has_leader,         LEVEL,   "proconsul.has_leader", "", \
	    "1 if this agent knows of a leader, else 0.") \
	X(is_leader,          LEVEL,   "proconsul.is_leader", "", \
	    "1 if this agent is the leader, else 0.") \
	X(server_is_leader,   LEVEL,   "server.isLeader", "", \
	    "1 if this server is the leader, else 0; clients lack it.") \
	X(state_nodes,        LEVEL,   "state.nodes", "datacenter", \
	    "Nodes in this server's catalog.") \
	X(members_servers,    LEVEL,   "members.servers", "datacenter", \
	    "Servers that are alive in this server's gossip pool.") \
	X(members_clients,    LEVEL,   "members.clients", "datacenter", \
	    "Client agents that are alive in this server's gossip pool.") \
	X(state_services,     LEVEL,   "state.services", "datacenter", \
	    "Names of services in this server's catalog, with those of sidecars.") \
	X(state_instances,    LEVEL,   "state.service_instances", "datacenter", \
	    "Instances of services in this server's catalog.") \
	X(services_down,      LEVEL,   "proconsul.services.down", "", \
	    "Services that have no healthy instance; counted by the leader.") \
	X(service_down,       LEVEL,   "proconsul.service.down", "service", \
	    "1 while this service has no healthy instance; reported by the leader.") \
	X(state_keys,         LEVEL,   "state.kv_entries", "datacenter", \
	    "Keys in this server's store.") \
	X(state_size,         LEVEL,   "proconsul.state.size_bytes", "", \
	    "Bytes of this server's state, as its quota counts them.") \
	X(state_quota,        LEVEL,   "proconsul.state.quota_bytes", "", \
	    "Bytes of this server's quota, and on the leader of the least one; absent without a quota.") \
	X(floors_holding,     LEVEL,   "proconsul.floor.holding", "", \
	    "Services whose floor holds, so that their failing instances get traffic; counted by the leader.") \
	X(quota_refusals,     COUNTER, "proconsul.state.refused_writes_total", "", \
	    "Writes that this server has refused as the leader, because of the quota.") \
	X(limit_refusals,     COUNTER, "proconsul.limit.refused_calls_total", "kind", \
	    "Calls that this server has refused because of the limit of a token or of a node.") \
	X(backup_time,        LEVEL,   "proconsul.backup.last_success_seconds", "", \
	    "Time of the last good backup, in seconds since 1970; on servers, once there is one.") \
	X(peer_errors,        COUNTER, "proconsul.raft.peer_errors", "peer", \
	    "Failed requests of Raft to another server, by its address.") \
	/* this agent's services and checks, on their way to the catalog */    \
	X(blocked_node,       COUNTER, "acl.blocked.node.registration", "", \
	    "Registrations of this node that ACLs have refused.") \
	X(blocked_service,    COUNTER, "acl.blocked.service.registration", "", \
	    "Registrations of this agent's services that ACLs have refused.") \
	X(blocked_check,      COUNTER, "acl.blocked.check.registration", "", \
	    "Registrations and results of this agent's checks that ACLs have refused.") \
	X(blocked_service_gone, COUNTER, "acl.blocked.service.deregistration", "", \
	    "Removals of this agent's services that ACLs have refused.") \
	X(blocked_check_gone, COUNTER, "acl.blocked.check.deregistration", "", \
	    "Removals of this agent's checks that ACLs have refused.") \
	X(sync_failures,      COUNTER, "proconsul.sync.failures_total", "", \
	    "Registrations and removals that failed for another reason than ACLs.") \
	/* views */                                                            \
	X(views_kept,         LEVEL,   "proconsul.views.kept", "", \
	    "Views that this client keeps.") \
	X(views_kept_bytes,   LEVEL,   "proconsul.views.kept_bytes", "", \
	    "Size of the views that this client keeps, in bytes.") \
	X(views_current,      LEVEL,   "proconsul.views.current", "", \
	    "0 while this client's views have no server or no leader, else 1.") \
	X(views_fed,          LEVEL,   "proconsul.views.fed", "", \
	    "Views that this server feeds.") \
	X(views_fed_bytes,    LEVEL,   "proconsul.views.fed_bytes", "", \
	    "Size of the replies that this server keeps for views, in bytes.") \
	X(views_read,         COUNTER, "proconsul.views.instances_read_total", "", \
	    "Instances that this server has read to keep the views of services current.") \
	X(views_deltas,       COUNTER, "proconsul.views.deltas_total", "", \
	    "Replies that catalogd has sent to httpd as a delta.") \
	X(views_checks,       COUNTER, "proconsul.views.checks", "", \
	    "Questions to this server whether cached answers have changed.") \
	/* requests */                                                         \
	X(api_http,           SAMPLE,  "api.http", "method path", \
	    "Milliseconds to answer an HTTP request, with the wait of a blocking read.") \
	X(client_rpc,         COUNTER, "client.rpc", "", \
	    "Calls that this agent has made to servers, or to itself as a server.") \
	X(client_exceeded,    COUNTER, "client.rpc.exceeded", "", \
	    "Calls that this client has refused because of limits.rpc_rate.") \
	X(client_failed,      COUNTER, "client.rpc.failed", "server", \
	    "Calls of this client to a server that failed, by its address.") \
	X(rpc_query,          COUNTER, "rpc.query", "", \
	    "Reads of the state that this server has received.") \
	X(rpc_blocking,       LEVEL,   "rpc.queries_blocking", "", \
	    "Blocking reads that wait at this server.") \
	X(rpc_consistent,     SAMPLE,  "rpc.consistentRead", "", \
	    "Milliseconds that a consistent read waited for the lead to be confirmed.") \
	X(rpc_cross_dc,       COUNTER, "rpc.cross-dc", "datacenter", \
	    "Calls that this server has passed to another datacenter.") \
	X(rpc_request,        COUNTER, "rpc.request", "", \
	    "Calls that other agents have made to this server.") \
	X(rpc_request_error,  COUNTER, "rpc.request_error", "", \
	    "Calls of other agents that this server could not take or pass on.") \
	X(rpc_accept,         COUNTER, "rpc.accept_conn", "", \
	    "Connections that were accepted on the server port.") \
	X(rpc_handoff,        COUNTER, "rpc.raft_handoff", "", \
	    "Connections on the server port that were let into Raft.") \
	/* streams of changes */                                               \
	X(changes_streams,    LEVEL,   "proconsul.changes.streams", "", \
	    "Open streams of changes.") \
	X(changes_reads,      COUNTER, "proconsul.changes.reads", "", \
	    "Reads of the change log for streams.") \
	X(changes_retries,    COUNTER, "proconsul.changes.retries", "", \
	    "Reads of the change log that failed and are repeated.") \
	X(changes_resets,     COUNTER, "proconsul.changes.resets", "", \
	    "Reads of the change log that made streams start over.") \
	/* xDS */                                                              \
	X(xds_streams,        LEVEL,   "proconsul.xds.streams", "", \
	    "Open xDS streams of Envoy proxies.") \
	X(xds_responses,      COUNTER, "proconsul.xds.responses", "", \
	    "Responses that were sent to Envoy proxies.") \
	X(xds_rejections,     COUNTER, "proconsul.xds.rejections", "", \
	    "Configurations that an Envoy proxy has rejected.") \
	X(xds_builds, COUNTER, "proconsul.xds.builds", "",                     \
	    "Builds of a part of the configuration of Envoy proxies.")         \
	X(xds_lookups, LEVEL, "proconsul.xds.lookups", "",                     \
	    "Lookups that the agent keeps up to date for Envoy proxies.")      \
	X(xds_refused, COUNTER, "proconsul.xds.refused", "",                   \
	    "Streams of Envoy proxies that were refused for lack of memory.")  \
	X(xds_moved, COUNTER, "proconsul.xds.moved", "",                       \
	    "WatchServers calls that were ended so that their clients change servers.") \
	/* TLS */                                                              \
	X(tls_days,           LEVEL,   "proconsul.tls.cert.days_left", "", \
	    "Whole days until the agent's certificate expires; negative afterwards.") \
	X(tls_ca_days,        LEVEL,   "proconsul.tls.ca.days_left", "", \
	    "Whole days until the last of the agent's trusted CAs expires.") \
	X(tls_expiry,         LEVEL,   "agent.tls.cert.expiry", "", \
	    "Seconds until the agent's certificate expires, unless it renews itself.") \
	X(root_expiry,        LEVEL,   "mesh.active-root-ca.expiry", "", \
	    "Seconds until the active root of Connect expires; clients lack it.") \
	X(signer_expiry,      LEVEL,   "mesh.active-signing-ca.expiry", "", \
	    "Seconds until the certificate that signs this datacenter's leaves expires; clients lack it.") \
	/* writes and reads at the server */                                   \
	X(catalog_register,   SAMPLE,  "catalog.register", "", \
	    "Milliseconds to register a node, service or check in the catalog.") \
	X(catalog_deregister, SAMPLE,  "catalog.deregister", "", \
	    "Milliseconds to remove a node, service or check from the catalog.") \
	X(acl_token_upsert,   SAMPLE,  "acl.token.upsert", "", \
	    "Milliseconds to create or change a token.") \
	X(acl_token_delete,   SAMPLE,  "acl.token.delete", "", \
	    "Milliseconds to delete a token.") \
	X(acl_policy_upsert,  SAMPLE,  "acl.policy.upsert", "", \
	    "Milliseconds to create or change a policy.") \
	X(acl_policy_delete,  SAMPLE,  "acl.policy.delete", "", \
	    "Milliseconds to delete a policy.") \
	X(acl_role_upsert,    SAMPLE,  "acl.role.upsert", "", \
	    "Milliseconds to create or change a role.") \
	X(acl_role_delete,    SAMPLE,  "acl.role.delete", "", \
	    "Milliseconds to delete a role.") \
	X(acl_bindingrule_upsert, SAMPLE,  "acl.bindingrule.upsert", "", \
	    "Milliseconds to create or change a binding rule.") \
	X(acl_bindingrule_delete, SAMPLE,  "acl.bindingrule.delete", "", \
	    "Milliseconds to delete a binding rule.") \
	X(acl_authmethod_upsert, SAMPLE,  "acl.authmethod.upsert", "", \
	    "Milliseconds to create or change an auth method.") \
	X(acl_authmethod_delete, SAMPLE,  "acl.authmethod.delete", "", \
	    "Milliseconds to delete an auth method.") \
	X(acl_token_clone,    SAMPLE,  "acl.token.clone", "", \
	    "Milliseconds to clone a token.") \
	X(acl_login,          SAMPLE,  "acl.login", "", \
	    "Milliseconds to log in through an auth method.") \
	X(acl_logout,         SAMPLE,  "acl.logout", "", \
	    "Milliseconds to log out.") \
	X(acl_apply,          SAMPLE,  "acl.apply", "", \
	    "Milliseconds to write or delete a legacy token.") \
	X(kvs_apply,          SAMPLE,  "kvs.apply", "", \
	    "Milliseconds to write, delete, lock or unlock a key.") \
	X(session_apply,      SAMPLE,  "session.apply", "", \
	    "Milliseconds to create or destroy a session.") \
	X(session_renew,      SAMPLE,  "session.renew", "", \
	    "Milliseconds to renew a session.") \
	X(txn_apply,          SAMPLE,  "txn.apply", "", \
	    "Milliseconds to run a transaction that writes.") \
	X(txn_read,           SAMPLE,  "txn.read", "", \
	    "Milliseconds to run a transaction that only reads.") \
	X(intention_apply,    SAMPLE,  "intention.apply", "", \
	    "Milliseconds to write or delete an intention.") \
	X(entry_apply,        SAMPLE,  "config_entry.apply", "", \
	    "Milliseconds to write a configuration entry.") \
	X(entry_delete,       SAMPLE,  "config_entry.delete", "", \
	    "Milliseconds to delete a configuration entry.") \
	X(entry_get,          SAMPLE,  "config_entry.get", "", \
	    "Milliseconds to read a configuration entry.") \
	X(entry_list,         SAMPLE,  "config_entry.list", "", \
	    "Milliseconds to list the configuration entries of one kind.") \
	X(entry_list_all,     SAMPLE,  "config_entry.listAll", "", \
	    "Milliseconds to list the configuration entries of all kinds.") \
	X(entry_resolve,      SAMPLE,  "config_entry.resolve_service_config", "", \
	    "Milliseconds to find the defaults that apply to a service.") \
	X(chain_get,          SAMPLE,  "discovery_chain.get", "", \
	    "Milliseconds to compile a discovery chain.") \
	X(query_apply,        SAMPLE,  "prepared-query.apply", "", \
	    "Milliseconds to write or delete a prepared query.") \
	X(query_explain,      SAMPLE,  "prepared-query.explain", "", \
	    "Milliseconds to explain a prepared query.") \
	X(query_execute,      SAMPLE,  "prepared-query.execute", "", \
	    "Milliseconds to run a prepared query.") \
	X(query_remote,       SAMPLE,  "prepared-query.execute_remote", "", \
	    "Milliseconds to run a prepared query for another datacenter.") \
	X(catalog_query,      COUNTER, "catalog.service.query", "service", \
	    "Reads of a service's instances from the catalog.") \
	X(catalog_query_tag,  COUNTER, "catalog.service.query-tag", "service tag", \
	    "Reads of a service's instances with one tag, from the catalog.") \
	X(catalog_query_tags, COUNTER, "catalog.service.query-tags", "service tag", \
	    "Reads of a service's instances with a list of tags, from the catalog.") \
	X(catalog_not_found,  COUNTER, "catalog.service.not-found", "service", \
	    "Reads of a service from the catalog that found no instance.") \
	X(health_query,       COUNTER, "health.service.query", "service", \
	    "Reads of a service's instances with their health.") \
	X(health_query_tag,   COUNTER, "health.service.query-tag", "service tag", \
	    "Reads of a service's health with one tag.") \
	X(health_query_tags,  COUNTER, "health.service.query-tags", "service tag", \
	    "Reads of a service's health with a list of tags.") \
	X(health_not_found,   COUNTER, "health.service.not-found", "service", \
	    "Reads of a service's health that found no instance.") \
	X(catalog_connect_query, COUNTER, "catalog.connect.query", "service", \
	    "Reads of a service's instances in the mesh, from the catalog.") \
	X(catalog_connect_not_found, COUNTER, "catalog.connect.not-found", "service", \
	    "Reads from the catalog that found no instance in the mesh.") \
	X(health_connect_query, COUNTER, "health.connect.query", "service", \
	    "Reads of a service's instances in the mesh, with their health.") \
	X(health_connect_not_found, COUNTER, "health.connect.not-found", "service", \
	    "Reads of a service's health that found no instance in the mesh.") \
	X(health_ingress_query, COUNTER, "health.ingress.query", "service", \
	    "Reads of a service's ingress gateways, with their health.") \
	X(health_ingress_not_found, COUNTER, "health.ingress.not-found", "service", \
	    "Reads of a service's health that found no ingress gateway.") \
	/* the state machine */                                                \
	X(fsm_register,       SAMPLE,  "fsm.register", "", \
	    "Milliseconds to apply a registration to the state.") \
	X(fsm_deregister,     SAMPLE,  "fsm.deregister", "", \
	    "Milliseconds to apply a deregistration to the state.") \
	X(fsm_acl,            SAMPLE,  "fsm.acl", "op", \
	    "Milliseconds to apply a change of a legacy token to the state.") \
	X(fsm_acl_token,      SAMPLE,  "fsm.acl.token", "op", \
	    "Milliseconds to apply a change of tokens to the state.") \
	X(fsm_acl_policy,     SAMPLE,  "fsm.acl.policy", "op", \
	    "Milliseconds to apply a change of policies to the state.") \
	X(fsm_acl_role,       SAMPLE,  "fsm.acl.role", "op", \
	    "Milliseconds to apply a change of roles to the state.") \
	X(fsm_acl_bindingrule, SAMPLE,  "fsm.acl.bindingrule", "op", \
	    "Milliseconds to apply a change of binding rules to the state.") \
	X(fsm_acl_authmethod, SAMPLE,  "fsm.acl.authmethod", "op", \
	    "Milliseconds to apply a change of auth methods to the state.") \
	X(fsm_ca,             SAMPLE,  "fsm.ca", "op", \
	    "Milliseconds to apply a change of Connect's CA to the state.") \
	X(fsm_kvs,            SAMPLE,  "fsm.kvs", "op", \
	    "Milliseconds to apply a change of keys to the state.") \
	X(fsm_session,        SAMPLE,  "fsm.session", "op", \
	    "Milliseconds to apply a change of a session to the state.") \
	X(fsm_tombstone,      SAMPLE,  "fsm.tombstone", "op", \
	    "Milliseconds to apply the removal of old tombstones to the state.") \
	X(fsm_txn,            SAMPLE,  "fsm.txn", "", \
	    "Milliseconds to apply a transaction to the state.") \
	X(fsm_intention,      SAMPLE,  "fsm.intention", "op", \
	    "Milliseconds to apply a change of an intention to the state.") \
	X(fsm_service_defaults, SAMPLE,  "fsm.config_entry.service-defaults", "op", \
	    "Milliseconds to apply a change of a service-defaults entry to the state.") \
	X(fsm_proxy_defaults, SAMPLE,  "fsm.config_entry.proxy-defaults", "op", \
	    "Milliseconds to apply a change of a proxy-defaults entry to the state.") \
	X(fsm_router,         SAMPLE,  "fsm.config_entry.service-router", "op", \
	    "Milliseconds to apply a change of a service-router entry to the state.") \
	X(fsm_splitter,       SAMPLE,  "fsm.config_entry.service-splitter", "op", \
	    "Milliseconds to apply a change of a service-splitter entry to the state.") \
	X(fsm_resolver,       SAMPLE,  "fsm.config_entry.service-resolver", "op", \
	    "Milliseconds to apply a change of a service-resolver entry to the state.") \
	X(fsm_ingress,        SAMPLE,  "fsm.config_entry.ingress-gateway", "op", \
	    "Milliseconds to apply a change of an ingress-gateway entry to the state.") \
	X(fsm_terminating,    SAMPLE,  "fsm.config_entry.terminating-gateway", "op", \
	    "Milliseconds to apply a change of a terminating-gateway entry to the state.") \
	X(fsm_intentions,     SAMPLE,  "fsm.config_entry.service-intentions", "op", \
	    "Milliseconds to apply a change of a service-intentions entry to the state.") \
	X(fsm_mesh,           SAMPLE,  "fsm.config_entry.mesh", "op", \
	    "Milliseconds to apply a change of a mesh entry to the state.") \
	X(fsm_api_gateway,    SAMPLE,  "fsm.config_entry.api-gateway", "op", \
	    "Milliseconds to apply a change of an api-gateway entry to the state.") \
	X(fsm_http_route,     SAMPLE,  "fsm.config_entry.http-route", "op", \
	    "Milliseconds to apply a change of an http-route entry to the state.") \
	X(fsm_tcp_route,      SAMPLE,  "fsm.config_entry.tcp-route", "op", \
	    "Milliseconds to apply a change of a tcp-route entry to the state.") \
	X(fsm_inline_cert,    SAMPLE,  "fsm.config_entry.inline-certificate", "op", \
	    "Milliseconds to apply a change of an inline-certificate entry to the state.") \
	X(fsm_file_cert,      SAMPLE,  "fsm.config_entry.file-system-certificate", "op", \
	    "Milliseconds to apply a change of a file-system-certificate entry to the state.") \
	X(fsm_query,          SAMPLE,  "fsm.prepared-query", "op", \
	    "Milliseconds to apply a change of a prepared query to the state.") \
	X(fsm_coordinate,     SAMPLE,  "fsm.coordinate.batch-update", "", \
	    "Milliseconds to apply a batch of network coordinates to the state.") \
	X(fsm_autopilot,      SAMPLE,  "fsm.autopilot", "", \
	    "Milliseconds to apply a change of autopilot's settings to the state.") \
	/* the leader */                                                       \
	X(leader_barrier,     SAMPLE,  "leader.barrier", "", \
	    "Milliseconds that a new leader took to apply all earlier entries.") \
	X(leader_reconcile,   SAMPLE,  "leader.reconcile", "", \
	    "Milliseconds to compare all members of gossip with the catalog.") \
	X(leader_member,      SAMPLE,  "leader.reconcileMember", "", \
	    "Milliseconds to compare one member of gossip with the catalog.") \
	X(entries_fetch,      SAMPLE,  "leader.replication.config-entries.fetch", "", \
	    "Milliseconds to get configuration entries from the primary datacenter.") \
	X(entries_apply,      SAMPLE,  "leader.replication.config.apply", "", \
	    "Milliseconds to write the primary datacenter's configuration entries.") \
	X(autopilot_healthy,  LEVEL,   "autopilot.healthy", "", \
	    "1 if all servers are healthy, else 0; only the leader has it.") \
	X(autopilot_tolerance, LEVEL,   "autopilot.failure_tolerance", "", \
	    "Servers that may fail without loss of the quorum; only the leader has it.") \
	X(sessions_active,    LEVEL,   "session_ttl.active", "", \
	    "Sessions with a TTL whose time this leader keeps.") \
	/* Raft */                                                             \
	X(raft_apply,         COUNTER, "raft.apply", "", \
	    "Entries that this server has added to the log as the leader.") \
	X(raft_barrier,       COUNTER, "raft.barrier", "", \
	    "Times that this server, as a new leader, has waited for earlier entries.") \
	X(raft_verify,        COUNTER, "raft.verify_leader", "", \
	    "Times that this leader has confirmed its lead for consistent reads.") \
	X(raft_commit_time,   SAMPLE,  "raft.commitTime", "", \
	    "Milliseconds until a majority has stored a batch of entries.") \
	X(raft_commit_logs,   GAUGE,   "raft.commitNumLogs", "", \
	    "Entries in the last batch that was committed.") \
	X(raft_dispatch,      SAMPLE,  "raft.leader.dispatchLog", "", \
	    "Milliseconds for the leader to write a batch of entries to its disk.") \
	X(raft_dispatch_logs, GAUGE,   "raft.leader.dispatchNumLogs", "", \
	    "Entries in the last batch that the leader has written.") \
	X(raft_contact,       SAMPLE,  "raft.leader.lastContact", "", \
	    "Milliseconds since a follower last answered this leader.") \
	X(raft_fsm_apply,     SAMPLE,  "raft.fsm.apply", "", \
	    "Milliseconds to apply an entry of any kind to the state.") \
	X(raft_fsm_enqueue,   SAMPLE,  "raft.fsm.enqueue", "", \
	    "Milliseconds to hand a batch of committed entries to catalogd.") \
	X(raft_restore,       LEVEL,   "raft.fsm.lastRestoreDuration", "", \
	    "Milliseconds that catalogd took to load the last snapshot; absent before the first.") \
	X(raft_applied,       LEVEL,   "raft.applied_index", "", \
	    "Index of the last entry that was handed to catalogd.") \
	X(raft_last,          LEVEL,   "raft.last_index", "", \
	    "Index of the last entry in this server's log.") \
	X(raft_follower,      COUNTER, "raft.state.follower", "", \
	    "Times that this server has become a follower.") \
	X(raft_candidate,     COUNTER, "raft.state.candidate", "", \
	    "Times that this server has stood for election.") \
	X(raft_leader,        COUNTER, "raft.state.leader", "", \
	    "Times that this server has become the leader.") \
	X(raft_timeout,       COUNTER, "raft.transition.heartbeat_timeout", "", \
	    "Times that this follower has not heard from a leader in time.") \
	X(raft_lease_lost,    COUNTER, "raft.transition.leader_lease_timeout", "", \
	    "Times that this leader has stepped down for lack of a majority.") \
	X(raft_append,        SAMPLE,  "raft.rpc.appendEntries", "", \
	    "Milliseconds for this follower to answer a request with entries.") \
	X(raft_store_logs,    SAMPLE,  "raft.rpc.appendEntries.storeLogs", "", \
	    "Milliseconds for this follower to write entries to its disk.") \
	X(raft_heartbeat,     SAMPLE,  "raft.rpc.processHeartbeat", "", \
	    "Milliseconds for this follower to answer a heartbeat.") \
	X(raft_vote,          SAMPLE,  "raft.rpc.requestVote", "", \
	    "Milliseconds to answer a request for a vote.") \
	X(raft_snapshot,      SAMPLE,  "raft.snapshot.takeSnapshot", "", \
	    "Milliseconds to take a snapshot of the state.") \
	/* gossip */                                                           \
	X(serf_events,        COUNTER, "serf.events", "", \
	    "User events that this agent has received.") \
	X(serf_queries,       COUNTER, "serf.queries", "", \
	    "Queries of gossip that this agent has received, as for the keyring.") \
	X(serf_join,          COUNTER, "serf.member.join", "", \
	    "Members that this agent has seen join.") \
	X(serf_left,          COUNTER, "serf.member.left", "", \
	    "Members that this agent has seen leave.") \
	X(serf_failed,        COUNTER, "serf.member.failed", "", \
	    "Members that this agent has seen fail.") \
	X(serf_update,        COUNTER, "serf.member.update", "", \
	    "Changes of a member's tags that this agent has seen.") \
	X(serf_sent,          SAMPLE,  "serf.msgs.sent", "", \
	    "Bytes of each event, query or announcement that was sent.") \
	X(serf_received,      SAMPLE,  "serf.msgs.received", "", \
	    "Bytes of each event, query or announcement that was received.") \
	X(queue_intent,       SAMPLE,  "serf.queue.Intent", "", \
	    "Announcements of joins and leaves that wait to be gossiped.") \
	X(queue_event,        SAMPLE,  "serf.queue.Event", "", \
	    "User events that wait to be gossiped.") \
	X(queue_query,        SAMPLE,  "serf.queue.Query", "", \
	    "Queries that wait to be gossiped.") \
	X(serf_append,        SAMPLE,  "serf.snapshot.appendLine", "", \
	    "Milliseconds to append to the file of known members.") \
	X(serf_compact,       SAMPLE,  "serf.snapshot.compact", "", \
	    "Milliseconds to rewrite the file of known members.") \
	X(udp_sent,           COUNTER, "memberlist.udp.sent", "", \
	    "Bytes of gossip that were sent by UDP.") \
	X(udp_received,       COUNTER, "memberlist.udp.received", "", \
	    "Bytes of gossip that were received by UDP.") \
	X(tcp_accept,         COUNTER, "memberlist.tcp.accept", "", \
	    "TCP connections of gossip that were accepted.") \
	X(tcp_connect,        COUNTER, "memberlist.tcp.connect", "", \
	    "TCP connections of gossip that this agent has opened.") \
	X(tcp_sent,           COUNTER, "memberlist.tcp.sent", "", \
	    "Bytes of gossip that were sent by TCP.") \
	X(gossip,             SAMPLE,  "memberlist.gossip", "", \
	    "Milliseconds to prepare a round of gossip.") \
	X(probe_node,         SAMPLE,  "memberlist.probeNode", "", \
	    "Milliseconds until a member answered a ping.") \
	X(push_pull,          SAMPLE,  "memberlist.pushPullNode", "", \
	    "Milliseconds to exchange the list of members with another agent.") \
	X(msg_alive,          COUNTER, "memberlist.msg.alive", "", \
	    "Messages received that call a member alive.") \
	X(msg_suspect,        COUNTER, "memberlist.msg.suspect", "", \
	    "Messages received that suspect a member of having failed.") \
	X(msg_dead,           COUNTER, "memberlist.msg.dead", "", \
	    "Messages received that call a member dead.") \
	X(health_score,       LEVEL,   "memberlist.health.score", "", \
	    "0 if this agent's pings are answered in time; more if it may be slow itself.") \
	/* DNS */                                                              \
	X(dns_query,          SAMPLE,  "dns.domain_query", "node", \
	    "Milliseconds to answer a DNS question in the agent's domain.") \
	X(dns_ptr,            SAMPLE,  "dns.ptr_query", "node", \
	    "Milliseconds to answer a reverse DNS question.") \
	X(dns_stale,          COUNTER, "dns.stale_queries", "", \
	    "DNS answers that came from outdated data.")

/* Metrics whose names are completed at run time. The first row whose beginning
 * matches counts. */
#define METRIC_FAMILIES(X)                                                     \
	/* kind    beginning of the name, its rest, labels, help */            \
	X(SAMPLE,  "http.", "METHOD.v1.PATH", "", \
	    "Milliseconds to answer an HTTP request, with the wait of a blocking read.") \
	X(COUNTER, "client.api.success.", "ENDPOINT", "node", \
	    "Requests to an endpoint of the catalog that succeeded.") \
	X(COUNTER, "client.api.", "ENDPOINT", "node", \
	    "Requests to an endpoint of the catalog.") \
	X(COUNTER, "client.rpc.error.", "ENDPOINT", "node", \
	    "Requests to an endpoint of the catalog that failed at the servers.") \
	X(SAMPLE,  "raft.replication.heartbeat.", "ID", "", \
	    "Milliseconds until this follower answered the leader's heartbeat.") \
	X(SAMPLE,  "raft.replication.appendEntries.rpc.", "ID", "", \
	    "Milliseconds until this follower answered a request with entries.") \
	X(COUNTER, "raft.replication.appendEntries.logs.", "ID", "", \
	    "Entries that the leader has sent to this follower.") \
	X(SAMPLE,  "raft.replication.installSnapshot.", "ID", "", \
	    "Milliseconds to send a snapshot to this follower.") \
	X(COUNTER, "serf.events.", "NAME", "", \
	    "User events of this name that this agent has received.") \
	X(COUNTER, "serf.queries.", "NAME", "", \
	    "Queries of this name that this agent has received.")
/* clang-format on */

enum metric_id {
#define X(id, kind, name, labels, help) METRIC_##id,
	METRICS(X)
#undef X
	    METRIC_COUNT
};

#endif
