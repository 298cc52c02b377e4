/*
 * Every condition that an agent reports, one row each, the gravest first.
 * `proconsul status`, the web page and the metrics read the rows. After a
 * change, `make reference` rewrites the alert rules and the manual's list.
 *
 * kind      names the condition to programs, so it never changes
 * severity  CRITICAL and DEGRADED are faults, for which `status` exits with 1.
 *           With a WARNING nothing is broken yet, and it exits with 0
 * alert     the alert of Prometheus, without "Proconsul"
 * words     stand between the subject and the cause
 * meaning   tells the reader of the manual when the condition holds
 * advice    is shown unless the code that finds the condition knows better
 *
 * status_faults.c and catalogd/status/ find some conditions when they are
 * asked. Daemons raise the others (common/metrics/condition.h). Each row needs
 * a system test that provokes it and names its kind. A kind that begins with
 * "proxy-" stays at its agent (common/daemon/relay.h).
 */
#ifndef COMMON_CONDITION_TABLE_H
#define COMMON_CONDITION_TABLE_H

/* clang-format off */
#define CONDITIONS(X) \
	/* id, kind, severity, alert, words; meaning; advice */ \
	X(MISSING, "daemon-missing", CRITICAL, "DaemonFails", " does not run", \
	    "One of the agent's six daemons has ended, or was never started.", \
	    "Read in the log why it ended, and start it.") \
	X(HANGS, "daemon-hangs", CRITICAL, "DaemonFails", " hangs", \
	    "A daemon's event loop has stood still for 3 to 5 seconds.", \
	    "Unless the watchdog ends it soon, kill it.") \
	X(STARTS, "daemon-starts", DEGRADED, "DaemonFails", " is still starting", \
	    "A daemon runs, but does not serve yet.", \
	    "Wait. If it takes long, read the log.") \
	X(NO_LEADER, "no-leader", CRITICAL, "NoLeader", "No leader", \
	    "The agent knows of no leader, so writes fail.", \
	    "Run proconsul status on each server.") \
	\
	X(COMMITTED_ERASED, "committed-erased", CRITICAL, "CommittedErased", " had to erase committed entries", \
	    "A leader has replaced entries that this server knew as committed, so acknowledged writes may be lost.", \
	    "Keep the copy that the log names, and compare the data with the last backup.") \
	\
	X(STATE_DIFFERS, "state-differs", CRITICAL, "StateDiffers", " has another state than the other servers", \
	    "The servers have compared digests of their states at one index, and this one differs.", \
	    "Take a backup from another server. Then stop this one, move its folder raft aside, and start it. Without a majority, first compare their data with stale reads.") \
	\
	X(QUOTA_REACHED, "quota-reached", CRITICAL, "QuotaReached", " refuses writes that add data", \
	    "The state has reached its quota, limits.state_max_bytes. Reads, deletions, renewals and checks go on.", \
	    "Delete data, or raise limits.state_max_bytes on the server that is named, and reload it.") \
	\
	X(CERT_ENDED, "certificate-expired", CRITICAL, "CertificateExpired", " has an expired certificate", \
	    "A certificate of the agent, the last of its CAs, or the root of Connect has expired. New connections fail.", \
	    "Restart nothing before it is renewed: run proconsul init -renew, and copy each certs/. Without init, see proconsul-tls(1), and for Connect proconsul-ca(7).") \
	\
	X(CA_FAILS, "ca-cannot-sign", CRITICAL, "CaCannotSign", " cannot sign certificates of Connect", \
	    "The leader of the primary datacenter has an active root, but lacks its key or its provider. Sidecars and auto_encrypt get no certificates.", \
	    "Correct primary_datacenter if it has changed. Otherwise give the CA a new key with ForceWithoutCrossSigning: see proconsul-ca(7).") \
	\
	X(LOG_INCOMPLETE, "log-incomplete", DEGRADED, "LogIncomplete", " waits for its log", \
	    "A server has lost entries of its log. It neither votes nor stands until a leader has filled the log.", \
	    "Start the other servers. If no majority of them has its log, see peers.json in raftd(8).") \
	\
	X(DISK_DAMAGED, "disk-damaged", DEGRADED, "DiskDamaged", " has found damaged files", \
	    "A server has read something else from its disk than it had written.", \
	    "A server of a cluster mends itself; for a lone one see Damage in raftd(8). Check the disk and the memory of that machine, then delete raft/damaged* and raft/snapshots/*.damaged in its data directory.") \
	\
	X(UNREACHABLE, "server-unreachable", DEGRADED, "ServerUnhealthy", " cannot be reached", \
	    "A server has not answered within two seconds.", \
	    "Run proconsul status there. If it is gone for good, remove it with proconsul force-leave.") \
	X(IMPAIRED, "server-impaired", DEGRADED, "ServerImpaired", " is impaired", \
	    "A server answers, but is unfit to lead, or another server fails to reach it.", \
	    "Run proconsul status there.") \
	X(LAGS, "server-lags", DEGRADED, "ServerUnhealthy", " lags", \
	    "A server is further behind the leader than autopilot.max_trailing_logs allows.", \
	    "If it does not catch up, check its disk and its network.") \
	X(TOLERANCE, "no-tolerance", DEGRADED, "NoTolerance", "No further server may fail", \
	    "There are several voters, but no more of them are well than a majority needs.", \
	    "Restart no server until another is mended or added.") \
	\
	X(CLOCK_OFF, "clock-off", DEGRADED, "ClockOff", " has a wrong clock", \
	    "A server's clock differs from those of the other servers by over ten seconds, or has just jumped. It deletes nothing by age.", \
	    "Set that clock, and keep it right with NTP. If the jump has made it right, wait five minutes.") \
	\
	X(SNAPSHOT_FAILS, "snapshot-fails", DEGRADED, "SnapshotFails", " cannot write a snapshot", \
	    "A server's last snapshot has failed, so its log grows.", \
	    "Make room on its disk, or mend the error that is named.") \
	\
	X(REPLICATION_FAILS, "replication-fails", DEGRADED, "ReplicationFails", " fails to replicate", \
	    "The leader of a secondary datacenter keeps failing to copy ACLs, configuration entries, intentions or the CA from the primary.", \
	    "Check the way to the primary datacenter, and the rights of the token acl.tokens.replication.") \
	X(ELSEWHERE, "node-lacks-daemon", DEGRADED, "NodeLacksDaemon", " lacks a daemon", \
	    "Another agent says that one of its daemons is missing.", \
	    "Run proconsul status there.") \
	X(TOO_NEW, "node-too-new", DEGRADED, "NodeTooNew", " runs a later Consul", \
	    "An agent runs a version of Consul that needs what these servers lack.", \
	    "Run proconsul in place of such a client. Such a server shares no cluster with ours: stop the kind that joined last, and move by snapshot.") \
	X(BACKUP, "backup-overdue", DEGRADED, "BackupOverdue", "The backup is overdue", \
	    "The last good backup is older than its -overdue allows.", \
	    "Read the log of proconsul snapshot backup. With systemd: journalctl -u proconsul-backup") \
	X(REFUSED, "reload-refused", DEGRADED, "ReloadRefused", "The last reload was refused", \
	    "The agent's configuration files are faulty, so it may not start again.", \
	    "The agent runs with its earlier configuration. Correct the files, then: proconsul reload") \
	X(MOVE_HOLDS, "move-holds-writes", DEGRADED, "MoveHoldsWrites", " holds writes for a move", \
	    "proconsul migrate has paused the writes of this client agent. Reads and renewals go on.", \
	    "Wait: the pause ends by itself. To end it at once, destroy the session that is named.") \
	X(RELEASES, "releases-differ", DEGRADED, "ReleasesDiffer", "The daemons are of different releases", \
	    "An upgrade has replaced only some of the agent's daemons.", \
	    "Finish the upgrade: proconsul restart") \
	X(PROXY_REJECTS, "proxy-rejects", DEGRADED, "ProxyRejects", " has an Envoy that lacks a part of its configuration", \
	    "An Envoy of this agent has rejected a resource, or the agent cannot build its configuration. Only this agent shows it.", \
	    "Correct the entry, intention or registration behind it. Until then Envoy uses an older or a reduced form of that part: see httpd(8).") \
	\
	X(NODES_AWAITED, "nodes-awaited", WARNING, "NodesAwaited", " waits for the nodes of a restored snapshot", \
	    "A snapshot of another cluster has nodes that have not joined. They keep their health and their locks for 15 minutes, and are then removed.", \
	    "Let their agents join these servers. Remove a node that is gone with PUT /v1/catalog/deregister.") \
	\
	X(FLOOR_HOLDS, "floor-holds", WARNING, "FloorHolds", " hands out failing instances", \
	    "The healthy share of a service is below the floor that proconsul protect has set, so its failing instances get traffic too.", \
	    "Find out why the checks fail: proconsul why SERVICE") \
	\
	X(QUOTA_NEAR, "quota-near", WARNING, "QuotaNear", " is near its quota", \
	    "The state has reached 80 percent of its quota, limits.state_max_bytes.", \
	    "Delete data, or raise limits.state_max_bytes on the server that is named, and reload it.") \
	\
	X(LIMIT_REFUSES, "limit-refuses", WARNING, "LimitRefuses", " refuses calls because of a limit", \
	    "A token or an agent has exceeded a rate of proconsul limit within the last 10 seconds.", \
	    "Slow that caller down. To raise or remove the limit, see proconsul-limit(1).") \
	\
	X(DISK_FULL, "disk-full", WARNING, "DiskFull", " has a disk that is nearly full", \
	    "The disk of a server's data directory has little room left.", \
	    "Make room on that disk.") \
	\
	X(DISK_SLOW, "disk-slow", WARNING, "DiskSlow", " has a slow disk", \
	    "A server takes long to write its log.", \
	    "Find what else uses that disk, or move the data directory to a faster one.") \
	\
	X(CERT_ENDS, "certificate-expires", WARNING, "CertificateExpires", " has a certificate that expires soon", \
	    "A certificate of the agent, the last of its CAs, or the root of Connect expires within 30 days. Certificates that renew themselves do not count.", \
	    "Renew it: run proconsul init -renew, and copy each certs/. Without init, see proconsul-tls(1), and for Connect proconsul-ca(7).") \
	X(PROXY_OMITS, "proxy-omits", WARNING, "ProxyOmits", " leaves something out for an Envoy", \
	    "An Envoy of this agent does not get an instance, a route or a setting, because it could not use it. Only this agent shows it.", \
	    "Correct the entry or registration that is named.") \
	X(REPLICATION_OMITS, "replication-omits", WARNING, "ReplicationOmits", " cannot replicate everything", \
	    "An entry or intention has something that the servers of a secondary datacenter lack. It is left out there, and such an intention denies.", \
	    "Change that entry or intention, or run the same release in all datacenters.") \
	X(BACKUP_FAILS, "backup-fails", WARNING, "BackupFails", " has seen a backup fail", \
	    "A run of proconsul snapshot backup through this agent has failed, and none has succeeded since.", \
	    "Read the log of proconsul snapshot backup. With systemd: journalctl -u proconsul-backup") \
	X(CENTRAL_OFF, "proxy-central-off", WARNING, "CentralConfigOff", " leaves central settings out", \
	    "Configuration entries have a setting for a sidecar or gateway of this agent, which has enable_central_service_config off. Only this agent shows it.", \
	    "Set enable_central_service_config = true and restart the agent, or put the setting into the registration.") \
	X(MOVE_OPEN, "move-unfinished", WARNING, "MoveUnfinished", " is in a move to other servers", \
	    "The pool has servers with successor = true. This client agent is not ready to move, or the servers that it has left still run.", \
	    "Go on with the steps in proconsul-migrate(1).") \
	X(NOT_LISTENING, "address-unbound", WARNING, "AddressUnbound", " advertises an address on which it does not listen", \
	    "Other agents are told an address of this machine on which nothing listened when the agent started.", \
	    "Make advertise_addr and advertise_addr_wan agree with bind_addr, and restart the agent.") \
	X(JOIN_FAILED, "join-failed", WARNING, "JoinFailed", " has failed to join", \
	    "The agent's last join has failed, and it knows no other server in that pool.", \
	    "Check the addresses in retry_join, the way to them, and that all agents have the same gossip key and datacenter.") \
	X(LOOKUP_FAILED, "lookup-failed", WARNING, "LookupFailed", " cannot look up the agents to join", \
	    "The last look-up of a provider in retry_join has failed or found nobody, and the agent knows no other server in that pool.", \
	    "Check the line, and the credentials and permissions that proconsul-cloud(7) lists for its provider.")
/* clang-format on */

enum status_fault_kind {
#define X(id, kind, severity, alert, words, meaning, advice) FAULT_##id,
	CONDITIONS(X)
#undef X
	    FAULT_COUNT
};

#endif
