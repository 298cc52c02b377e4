/*
 * Every metric with a fixed name, one row each; the manual page has the same
 * list, which tests/lint checks.
 *
 * GAUGE    a value at one moment; shown for the interval in which it was
 *          measured
 * LEVEL    a gauge that holds until it changes; always shown
 * COUNTER  how often
 * SAMPLE   how long, in milliseconds; for a queue, how many wait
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
	/* id                 kind     name                  labels */         \
	/* all daemons; shown as a sum */                                      \
	X(runtime_alloc,      LEVEL,   "runtime.alloc_bytes",    "")           \
	X(runtime_sys,        LEVEL,   "runtime.sys_bytes",      "")           \
	X(runtime_threads,    LEVEL,   "runtime.num_goroutines", "")           \
	X(dropped,            COUNTER, "proconsul.metrics.dropped", "")        \
	X(folded,             COUNTER, "proconsul.metrics.folded", "")         \
	/* each daemon */                                                      \
	X(daemon_up,          LEVEL,   "proconsul.daemon.up",    "daemon")     \
	X(daemon_restarts,    LEVEL,   "proconsul.daemon.restarts", "daemon")  \
	X(daemon_start,       LEVEL,   "proconsul.daemon.start_time_seconds", "daemon") \
	X(daemon_memory,      LEVEL,   "proconsul.daemon.memory_bytes", "daemon") \
	X(daemon_release,     LEVEL,   "proconsul.daemon.release", "daemon release") \
	X(reload_refused,     LEVEL,   "proconsul.daemon.reload_refused", "daemon") \
	/* the cluster, as this agent sees it */                               \
	X(has_leader,         LEVEL,   "proconsul.has_leader",   "")           \
	X(is_leader,          LEVEL,   "proconsul.is_leader",    "")           \
	X(server_is_leader,   LEVEL,   "server.isLeader",        "")           \
	X(state_nodes,        LEVEL,   "state.nodes",            "datacenter") \
	X(state_instances,    LEVEL,   "state.service_instances", "datacenter") \
	X(state_keys,         LEVEL,   "state.kv_entries",       "datacenter") \
	X(peer_errors,        COUNTER, "proconsul.raft.peer_errors", "peer")   \
	/* views */                                                            \
	X(views_kept,         LEVEL,   "proconsul.views.kept",   "")           \
	X(views_kept_bytes,   LEVEL,   "proconsul.views.kept_bytes", "")       \
	X(views_current,      LEVEL,   "proconsul.views.current", "")          \
	X(views_fed,          LEVEL,   "proconsul.views.fed",    "")           \
	X(views_fed_bytes,    LEVEL,   "proconsul.views.fed_bytes", "")        \
	X(views_checks,       COUNTER, "proconsul.views.checks", "")           \
	/* requests */                                                         \
	X(api_http,           SAMPLE,  "api.http",               "method path")\
	X(client_rpc,         COUNTER, "client.rpc",             "")           \
	X(client_failed,      COUNTER, "client.rpc.failed",      "server")     \
	X(rpc_query,          COUNTER, "rpc.query",              "")           \
	X(rpc_blocking,       LEVEL,   "rpc.queries_blocking",   "")           \
	X(rpc_consistent,     SAMPLE,  "rpc.consistentRead",     "")           \
	X(rpc_cross_dc,       COUNTER, "rpc.cross-dc",           "datacenter") \
	X(rpc_request,        COUNTER, "rpc.request",            "")           \
	X(rpc_request_error,  COUNTER, "rpc.request_error",      "")           \
	X(rpc_accept,         COUNTER, "rpc.accept_conn",        "")           \
	X(rpc_handoff,        COUNTER, "rpc.raft_handoff",       "")           \
	/* streams of changes */                                               \
	X(changes_streams,    LEVEL,   "proconsul.changes.streams", "")        \
	X(changes_reads,      COUNTER, "proconsul.changes.reads", "")          \
	X(changes_retries,    COUNTER, "proconsul.changes.retries", "")        \
	X(changes_resets,     COUNTER, "proconsul.changes.resets", "")         \
	/* xDS */                                                              \
	X(xds_streams,        LEVEL,   "proconsul.xds.streams",  "")           \
	X(xds_responses,      COUNTER, "proconsul.xds.responses", "")          \
	X(xds_rejections,     COUNTER, "proconsul.xds.rejections", "")         \
	/* TLS */                                                              \
	X(tls_days,           LEVEL,   "proconsul.tls.cert.days_left", "")     \
	X(tls_ca_days,        LEVEL,   "proconsul.tls.ca.days_left", "")       \
	/* writes and reads at the server */                                   \
	X(catalog_register,   SAMPLE,  "catalog.register",       "")           \
	X(catalog_deregister, SAMPLE,  "catalog.deregister",     "")           \
	X(acl_token_upsert,   SAMPLE,  "acl.token.upsert",       "")           \
	X(acl_token_delete,   SAMPLE,  "acl.token.delete",       "")           \
	X(acl_policy_upsert,  SAMPLE,  "acl.policy.upsert",      "")           \
	X(acl_policy_delete,  SAMPLE,  "acl.policy.delete",      "")           \
	X(acl_role_upsert,    SAMPLE,  "acl.role.upsert",        "")           \
	X(acl_role_delete,    SAMPLE,  "acl.role.delete",        "")           \
	X(acl_bindingrule_upsert, SAMPLE,  "acl.bindingrule.upsert", "")       \
	X(acl_bindingrule_delete, SAMPLE,  "acl.bindingrule.delete", "")       \
	X(acl_authmethod_upsert, SAMPLE,  "acl.authmethod.upsert",  "")        \
	X(acl_authmethod_delete, SAMPLE,  "acl.authmethod.delete",  "")        \
	X(acl_token_clone,    SAMPLE,  "acl.token.clone",        "")           \
	X(acl_login,          SAMPLE,  "acl.login",              "")           \
	X(acl_logout,         SAMPLE,  "acl.logout",             "")           \
	X(acl_apply,          SAMPLE,  "acl.apply",              "")           \
	X(kvs_apply,          SAMPLE,  "kvs.apply",              "")           \
	X(session_apply,      SAMPLE,  "session.apply",          "")           \
	X(session_renew,      SAMPLE,  "session.renew",          "")           \
	X(txn_apply,          SAMPLE,  "txn.apply",              "")           \
	X(txn_read,           SAMPLE,  "txn.read",               "")           \
	X(intention_apply,    SAMPLE,  "intention.apply",        "")           \
	X(entry_apply,        SAMPLE,  "config_entry.apply",     "")           \
	X(entry_delete,       SAMPLE,  "config_entry.delete",    "")           \
	X(entry_get,          SAMPLE,  "config_entry.get",       "")           \
	X(entry_list,         SAMPLE,  "config_entry.list",      "")           \
	X(entry_list_all,     SAMPLE,  "config_entry.listAll",   "")           \
	X(entry_resolve,      SAMPLE,  "config_entry.resolve_service_config", "") \
	X(chain_get,          SAMPLE,  "discovery_chain.get",    "")           \
	X(query_apply,        SAMPLE,  "prepared-query.apply",   "")           \
	X(query_explain,      SAMPLE,  "prepared-query.explain", "")           \
	X(query_execute,      SAMPLE,  "prepared-query.execute", "")           \
	X(query_remote,       SAMPLE,  "prepared-query.execute_remote", "")    \
	X(catalog_query,      COUNTER, "catalog.service.query",  "service")    \
	X(catalog_query_tag,  COUNTER, "catalog.service.query-tag", "service tag") \
	X(catalog_query_tags, COUNTER, "catalog.service.query-tags", "service tag") \
	X(catalog_not_found,  COUNTER, "catalog.service.not-found", "service") \
	X(health_query,       COUNTER, "health.service.query",   "service")    \
	X(health_query_tag,   COUNTER, "health.service.query-tag", "service tag") \
	X(health_query_tags,  COUNTER, "health.service.query-tags", "service tag") \
	X(health_not_found,   COUNTER, "health.service.not-found", "service")  \
	X(catalog_connect_query, COUNTER, "catalog.connect.query", "service") \
	X(catalog_connect_not_found, COUNTER, "catalog.connect.not-found", "service") \
	X(health_connect_query, COUNTER, "health.connect.query", "service") \
	X(health_connect_not_found, COUNTER, "health.connect.not-found", "service") \
	X(health_ingress_query, COUNTER, "health.ingress.query", "service") \
	X(health_ingress_not_found, COUNTER, "health.ingress.not-found", "service") \
	/* the state machine */                                                \
	X(fsm_register,       SAMPLE,  "fsm.register",           "")           \
	X(fsm_deregister,     SAMPLE,  "fsm.deregister",         "")           \
	X(fsm_acl,            SAMPLE,  "fsm.acl",                "op")         \
	X(fsm_acl_token,      SAMPLE,  "fsm.acl.token",          "op")         \
	X(fsm_acl_policy,     SAMPLE,  "fsm.acl.policy",         "op")         \
	X(fsm_acl_role,       SAMPLE,  "fsm.acl.role",           "op")         \
	X(fsm_acl_bindingrule, SAMPLE,  "fsm.acl.bindingrule",    "op")        \
	X(fsm_acl_authmethod, SAMPLE,  "fsm.acl.authmethod",     "op")         \
	X(fsm_ca,             SAMPLE,  "fsm.ca",                 "op")         \
	X(fsm_kvs,            SAMPLE,  "fsm.kvs",                "op")         \
	X(fsm_session,        SAMPLE,  "fsm.session",            "op")         \
	X(fsm_tombstone,      SAMPLE,  "fsm.tombstone",          "op")         \
	X(fsm_txn,            SAMPLE,  "fsm.txn",                "")           \
	X(fsm_intention,      SAMPLE,  "fsm.intention",          "op")         \
	X(fsm_service_defaults, SAMPLE,  "fsm.config_entry.service-defaults", "op") \
	X(fsm_proxy_defaults, SAMPLE,  "fsm.config_entry.proxy-defaults", "op") \
	X(fsm_router,         SAMPLE,  "fsm.config_entry.service-router", "op") \
	X(fsm_splitter,       SAMPLE,  "fsm.config_entry.service-splitter", "op") \
	X(fsm_resolver,       SAMPLE,  "fsm.config_entry.service-resolver", "op") \
	X(fsm_ingress,        SAMPLE,  "fsm.config_entry.ingress-gateway", "op") \
	X(fsm_terminating,    SAMPLE,  "fsm.config_entry.terminating-gateway", "op") \
	X(fsm_intentions,     SAMPLE,  "fsm.config_entry.service-intentions", "op") \
	X(fsm_mesh,           SAMPLE,  "fsm.config_entry.mesh", "op") \
	X(fsm_query,          SAMPLE,  "fsm.prepared-query",     "op")         \
	X(fsm_coordinate,     SAMPLE,  "fsm.coordinate.batch-update", "")      \
	X(fsm_autopilot,      SAMPLE,  "fsm.autopilot",          "")           \
	/* the leader */                                                       \
	X(leader_barrier,     SAMPLE,  "leader.barrier",         "")           \
	X(leader_reconcile,   SAMPLE,  "leader.reconcile",       "")           \
	X(leader_member,      SAMPLE,  "leader.reconcileMember", "")           \
	X(entries_fetch,      SAMPLE,  "leader.replication.config-entries.fetch", "") \
	X(entries_apply,      SAMPLE,  "leader.replication.config.apply", "")  \
	X(autopilot_healthy,  LEVEL,   "autopilot.healthy",      "")           \
	X(autopilot_tolerance, LEVEL,  "autopilot.failure_tolerance", "")      \
	X(sessions_active,    LEVEL,   "session_ttl.active",     "")           \
	/* Raft */                                                             \
	X(raft_apply,         COUNTER, "raft.apply",             "")           \
	X(raft_verify,        COUNTER, "raft.verify_leader",     "")           \
	X(raft_commit_time,   SAMPLE,  "raft.commitTime",        "")           \
	X(raft_commit_logs,   GAUGE,   "raft.commitNumLogs",     "")           \
	X(raft_dispatch,      SAMPLE,  "raft.leader.dispatchLog", "")          \
	X(raft_dispatch_logs, GAUGE,   "raft.leader.dispatchNumLogs", "")      \
	X(raft_contact,       SAMPLE,  "raft.leader.lastContact", "")          \
	X(raft_fsm_apply,     SAMPLE,  "raft.fsm.apply",         "")           \
	X(raft_fsm_enqueue,   SAMPLE,  "raft.fsm.enqueue",       "")           \
	X(raft_applied,       LEVEL,   "raft.applied_index",     "")           \
	X(raft_last,          LEVEL,   "raft.last_index",        "")           \
	X(raft_follower,      COUNTER, "raft.state.follower",    "")           \
	X(raft_candidate,     COUNTER, "raft.state.candidate",   "")           \
	X(raft_leader,        COUNTER, "raft.state.leader",      "")           \
	X(raft_timeout,       COUNTER, "raft.transition.heartbeat_timeout", "") \
	X(raft_lease_lost,    COUNTER, "raft.transition.leader_lease_timeout", "") \
	X(raft_append,        SAMPLE,  "raft.rpc.appendEntries", "")           \
	X(raft_store_logs,    SAMPLE,  "raft.rpc.appendEntries.storeLogs", "") \
	X(raft_heartbeat,     SAMPLE,  "raft.rpc.processHeartbeat", "")        \
	X(raft_vote,          SAMPLE,  "raft.rpc.requestVote",   "")           \
	X(raft_snapshot,      SAMPLE,  "raft.snapshot.takeSnapshot", "")       \
	/* gossip */                                                           \
	X(serf_events,        COUNTER, "serf.events",            "")           \
	X(serf_queries,       COUNTER, "serf.queries",           "")           \
	X(serf_join,          COUNTER, "serf.member.join",       "")           \
	X(serf_left,          COUNTER, "serf.member.left",       "")           \
	X(serf_failed,        COUNTER, "serf.member.failed",     "")           \
	X(serf_update,        COUNTER, "serf.member.update",     "")           \
	X(queue_intent,       SAMPLE,  "serf.queue.Intent",      "")           \
	X(queue_event,        SAMPLE,  "serf.queue.Event",       "")           \
	X(queue_query,        SAMPLE,  "serf.queue.Query",       "")           \
	X(serf_append,        SAMPLE,  "serf.snapshot.appendLine", "")         \
	X(serf_compact,       SAMPLE,  "serf.snapshot.compact",  "")           \
	X(udp_sent,           COUNTER, "memberlist.udp.sent",    "")           \
	X(udp_received,       COUNTER, "memberlist.udp.received", "")          \
	X(tcp_accept,         COUNTER, "memberlist.tcp.accept",  "")           \
	X(tcp_connect,        COUNTER, "memberlist.tcp.connect", "")           \
	X(tcp_sent,           COUNTER, "memberlist.tcp.sent",    "")           \
	X(gossip,             SAMPLE,  "memberlist.gossip",      "")           \
	X(probe_node,         SAMPLE,  "memberlist.probeNode",   "")           \
	X(push_pull,          SAMPLE,  "memberlist.pushPullNode", "")          \
	X(msg_alive,          COUNTER, "memberlist.msg.alive",   "")           \
	X(msg_suspect,        COUNTER, "memberlist.msg.suspect", "")           \
	X(msg_dead,           COUNTER, "memberlist.msg.dead",    "")           \
	X(health_score,       LEVEL,   "memberlist.health.score", "")          \
	/* DNS */                                                              \
	X(dns_query,          SAMPLE,  "dns.domain_query",       "node")       \
	X(dns_ptr,            SAMPLE,  "dns.ptr_query",          "node")       \
	X(dns_stale,          COUNTER, "dns.stale_queries",      "")
/* clang-format on */

enum metric_id {
#define X(id, kind, name, labels) METRIC_##id,
	METRICS(X)
#undef X
	    METRIC_COUNT
};

#endif
