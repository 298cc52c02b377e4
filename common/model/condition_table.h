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
 * advice    is shown unless the code that finds the condition knows better. It
 *           ends with the section of a guide that has the procedure
 *
 * status_faults.c and catalogd/status/ find some conditions when they are
 * asked. Daemons raise the others (common/metrics/condition.h). Each row needs
 * a system test that provokes it and names its kind. A kind that names
 * services stays at its agent (common/daemon/condition_sync.h).
 */
#ifndef COMMON_CONDITION_TABLE_H
#define COMMON_CONDITION_TABLE_H

/* clang-format off */
#define CONDITIONS(X) \
	/* id, kind, severity, alert, words; meaning; advice */ \
	X(MISSING, "daemon-missing", CRITICAL, "DaemonFails", " is not running", \
	    "One of the agent's six daemons has exited, or was never started.", \
	    "Check the log to see why it exited before you start it. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(HANGS, "daemon-hangs", CRITICAL, "DaemonFails", " hangs", \
	    "A daemon's event loop has been blocked for 3 to 5 seconds.", \
	    "If the watchdog does not restart it soon, kill it. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(STARTS, "daemon-starts", DEGRADED, "DaemonFails", " is still starting", \
	    "A daemon is running, but does not answer requests yet.", \
	    "Wait. If it takes long, read the log. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(NO_LEADER, "no-leader", CRITICAL, "NoLeader", "No leader", \
	    "The agent knows of no leader, so writes fail.", \
	    "Run proconsul status on each server. See 'There is no leader' in proconsul help troubleshooting.") \
	X(WRITES_FAIL, "writes-fail", CRITICAL, "WritesFail", " leads, but cannot commit writes", \
	    "The leader has been unable to commit a log entry for 10 seconds, because its own disk or those of too many other voters fail or hang.", \
	    "Repair the disks of the servers that are named. See 'A server lags' in proconsul help troubleshooting.") \
	\
	X(COMMITTED_ERASED, "committed-erased", CRITICAL, "CommittedErased", " had to erase committed log entries", \
	    "A leader has overwritten Raft log entries that this server had recorded as committed, so acknowledged writes may be lost.", \
	    "Keep the saved copy of the old Raft log. See 'Read writes that a recovery has erased' in proconsul help repair.") \
	\
	X(STATE_DIFFERS, "state-differs", CRITICAL, "StateDiffers", " has different data from the other servers", \
	    "The servers have compared checksums of their data at the same Raft index, and this server's checksum differs.", \
	    "Take no backup from this server. See 'A server has different data' in proconsul help repair.") \
	\
	X(QUOTA_REACHED, "quota-reached", CRITICAL, "QuotaReached", " refuses writes that add data", \
	    "The stored data has reached its quota, limits.state_max_bytes. Reads, deletions, session renewals and health checks still work.", \
	    "proconsul top names what holds the most bytes. Delete data, or raise limits.state_max_bytes. See 'Memory and the quota' in proconsul help sizing.") \
	\
	X(CERT_ENDED, "certificate-expired", CRITICAL, "CertificateExpired", " has an expired certificate", \
	    "One of the agent's certificates, the last of its CA certificates, or the Connect root certificate has expired. New connections fail.", \
	    "Do not restart anything until the certificate is renewed. If init has made it, run proconsul init -renew. See 'Certificates have expired' in proconsul help troubleshooting.") \
	\
	X(CERT_EARLY, "certificate-not-yet-valid", CRITICAL, "CertificateNotYetValid", " has a certificate that is not valid yet", \
	    "By the agent's clock, one of its certificates, each of its unexpired CA certificates, or the Connect root certificate begins in the future. New connections fail.", \
	    "Check the clocks of that machine and of the certificate's issuer. See 'Certificates have expired' in proconsul help troubleshooting.") \
	\
	X(CA_FAILS, "ca-cannot-sign", CRITICAL, "CaCannotSign", " cannot sign Connect certificates", \
	    "The leader of the primary datacenter has an active root certificate, but its private key or its CA provider is missing. Sidecars and auto_encrypt get no certificates.", \
	    "Correct primary_datacenter if it has changed. Otherwise the CA needs a new key. See 'If the old key is lost' in proconsul help mesh-ca.") \
	\
	X(BACKUP_UNLOADABLE, "backup-unloadable", DEGRADED, "BackupUnloadable", " reports a backup that does not load", \
	    "A backup that proconsul snapshot backup made through this agent has failed to load, and no later one has loaded. So a server may be unable to load its own snapshot.", \
	    "Restart no server, because it may fail to load its own snapshot too. See 'Proving a backup' in proconsul help backup.") \
	\
	X(DUTY_FAILS, "duty-fails", DEGRADED, "DutyFails", " fails at a duty", \
	    "A recurring duty of a daemon, such as storing the log or syncing with the catalog, has kept failing or has hung. Or more than 5 percent of the last minute's HTTP requests, DNS questions, calls of other agents or new connections have failed by no fault of the caller. Or other agents keep declaring this running agent failed.", \
	    "Read the cause, and the agent's log. See 'An agent fails at a duty' in proconsul help troubleshooting.") \
	X(RESTARTS, "daemon-restarts", DEGRADED, "DaemonFails", " keeps restarting", \
	    "A daemon, or the whole agent, has crashed or was killed three times within three minutes, most recently in the last 45 seconds. Requests in progress fail each time. Planned restarts do not count.", \
	    "Read its log. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(LOG_INCOMPLETE, "log-incomplete", DEGRADED, "LogIncomplete", " waits for its log", \
	    "A server has lost entries of its Raft log. It does not stand for election until a leader has sent it the missing entries, and votes only if it knows where its log ended.", \
	    "Start the other servers, and empty none of them. See 'The server has repaired itself' in proconsul help repair.") \
	\
	X(DISK_DAMAGED, "disk-damaged", DEGRADED, "DiskDamaged", " has found damaged files", \
	    "The data that a server has read from its disk differs from what it wrote, or cannot be read.", \
	    "Check the disk and the memory of that machine. See 'The server has repaired itself' in proconsul help repair.") \
	\
	X(UNREACHABLE, "server-unreachable", DEGRADED, "ServerUnhealthy", " cannot be reached", \
	    "A server has not answered within two seconds. It is only a warning if another server shows that it works, and this agent's calls still reach the leader.", \
	    "Run proconsul status on that server. See 'A server cannot be reached' in proconsul help troubleshooting.") \
	X(IMPAIRED, "server-impaired", DEGRADED, "ServerImpaired", " is impaired", \
	    "A server answers, but it cannot act as the leader, or another server cannot reach it.", \
	    "Run proconsul status on that machine. See 'A server cannot be reached' in proconsul help troubleshooting.") \
	X(LAGS, "server-lags", DEGRADED, "ServerUnhealthy", " lags", \
	    "A server is further behind the leader than autopilot.max_trailing_logs allows, or a voter has lacked a log entry on its disk for 5 seconds.", \
	    "If it does not catch up, check its disk and its network. See 'A server lags' in proconsul help troubleshooting.") \
	X(TOLERANCE, "no-tolerance", DEGRADED, "NoTolerance", "No further server may fail", \
	    "The cluster has several voting servers, but only just enough of them are healthy for a quorum. It is only a warning if a single server has a vote, although more are listed or expected.", \
	    "Do not restart a healthy server until the others are repaired. See 'A server cannot be reached' in proconsul help troubleshooting.") \
	\
	X(CLOCK_OFF, "clock-off", DEGRADED, "ClockOff", " has a wrong clock", \
	    "A server's clock differs from those of the other servers by over ten seconds. Meanwhile, that server does not delete data because of its age.", \
	    "Correct that server's clock. See 'Wrong clocks and wrong states' in proconsul help faults.") \
	X(LAX, "server-lax", DEGRADED, "ServerLax", " enforces less than another server", \
	    "For an hour, a server has had a weaker setting of ACLs, TLS or gossip encryption than another.", \
	    "Give that key one value everywhere. See 'Servers have different settings' in proconsul help troubleshooting.") \
	\
	X(SNAPSHOT_FAILS, "snapshot-fails", DEGRADED, "SnapshotFails", " cannot write a snapshot", \
	    "A server's last snapshot has failed, so its Raft log keeps growing.", \
	    "Fix the error that is named, such as a full disk. See 'A disk is full' in proconsul help troubleshooting.") \
	\
	X(REPLICATION_FAILS, "replication-fails", DEGRADED, "ReplicationFails", " fails to replicate", \
	    "The leader of a secondary datacenter keeps failing to copy ACLs, configuration entries, intentions or the CA from the primary.", \
	    "Correct the cause that is named. See 'Replication fails' in proconsul help troubleshooting.") \
	X(CLONED, "node-cloned", DEGRADED, "NodeCloned", " sees two machines with one node ID", \
	    "Two live machines have the same node ID, usually because a disk was copied with the data directory. The node that had the ID first keeps it, and the other one is kept out of the cluster.", \
	    "Stop the agent of the copy. See 'Two machines have one node ID' in proconsul help troubleshooting.") \
	X(ELSEWHERE, "node-lacks-daemon", DEGRADED, "NodeLacksDaemon", " lacks a daemon", \
	    "Another agent says that one of its daemons is missing.", \
	    "Run proconsul status on that machine. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(TROUBLED, "node-in-trouble", DEGRADED, "NodeInTrouble", " reports faults", \
	    "Another agent says by gossip that it has faults, so its services and checks in the catalog may be outdated. At a client it is only a warning. It is a warning at a server, and left out at a client, if all these faults leave the catalog right: reload-refused, releases-differ, proxy-frozen, proxy-rejects and duty-falters.", \
	    "Run proconsul status on that machine. See 'An agent fails at a duty' in proconsul help troubleshooting.") \
	X(REGISTRATION_REFUSED, "registration-refused", DEGRADED, "RegistrationRefused", " has a service or check that the servers refuse", \
	    "The servers refuse a service or check of this agent, so the catalog lacks it or may be outdated. Only this agent names it.", \
	    "Register it with a token that has the missing right. See 'A registration is refused' in proconsul help troubleshooting.") \
	X(TOO_NEW, "node-too-new", DEGRADED, "NodeTooNew", " runs a newer version of Consul", \
	    "An agent runs a version of Consul that needs features which these servers do not have. Clients that the servers name in consul_clients do not count.", \
	    "Replace a client with proconsul, or name it in consul_clients. For a server, stop whichever kind of server joined last. See 'An agent runs a newer Consul' in proconsul help troubleshooting.") \
	X(SAVED_DAMAGED, "saved-file-damaged", DEGRADED, "SavedFileDamaged", " cannot read a saved service or check", \
	    "The file of a service, a check or the state of a TTL check in the agent's data directory is damaged. Such a service is not registered, and such a check counts as critical. A file whose owner the agent cannot tell affects no service.", \
	    "Register the service or check again. See 'A saved service or check is damaged' in proconsul help repair.") \
	X(BACKUP, "backup-overdue", DEGRADED, "BackupOverdue", "The backup is overdue", \
	    "The last good backup is older than the -overdue option of proconsul snapshot backup allows.", \
	    "Read the log of proconsul snapshot backup. See 'Backups fail' in proconsul help troubleshooting.") \
	X(REFUSED, "reload-refused", DEGRADED, "ReloadRefused", "The last reload was refused", \
	    "The agent's configuration files contain an error, so its next start may fail.", \
	    "The agent is still using its previous configuration. Correct the files, then run proconsul reload. See 'Reloading the configuration' in proconsul help operating.") \
	X(MOVE_HOLDS, "move-holds-writes", DEGRADED, "MoveHoldsWrites", " has paused writes for a migration", \
	    "proconsul migrate has paused the writes of this client agent. Reads and session renewals still work.", \
	    "Wait: the pause ends by itself. To end it at once, destroy the session that is named. See 'The pause' in proconsul help migrate.md.") \
	X(RELEASES, "releases-differ", DEGRADED, "ReleasesDiffer", "The daemons run different releases", \
	    "An upgrade has replaced only some of the agent's daemons.", \
	    "Finish the upgrade with proconsul restart. See 'Steps' in proconsul help upgrade.") \
	X(PROXY_FROZEN, "proxy-frozen", DEGRADED, "ProxyFrozen", " has an Envoy whose rules or certificates are not updated", \
	    "The agent cannot read the intentions or get the certificate of one of its Envoy proxies, has ended that proxy's stream, or gets no confirmation of new rules. New denials may not take effect there. Only this agent reports the condition, except that other servers warn of it for a proxy without an agent.", \
	    "Correct the cause that is named. If Envoy's token is gone, restart Envoy with a new one. See 'Intentions' in proconsul help envoy.md.") \
	X(PROXY_REJECTS, "proxy-rejects", DEGRADED, "ProxyRejects", " has an Envoy that lacks a part of its configuration", \
	    "An Envoy proxy of this agent has rejected a resource, or the agent cannot build a part of the proxy's configuration. Intentions still take effect. Only this agent reports the condition, except that other servers warn of it for a proxy without an agent.", \
	    "Correct the cause that is named. See 'Envoy gets only part of its configuration' in proconsul help envoy.md.") \
	\
	X(DUTY_FALTERS, "duty-falters", WARNING, "DutyFalters", " falters at a duty", \
	    "More than 5 percent of the last minute's answers were late, or a duty whose failures do not reach callers at once has failed that often. Or a watch is refused, or its HTTP handler has missed the last change.", \
	    "Read the cause, and the agent's log. See 'An agent fails at a duty' in proconsul help troubleshooting.") \
	X(NODES_FAILED, "nodes-failed", WARNING, "NodesFailed", "Many nodes have failed", \
	    "At least two nodes, and at least a tenth of all, have failed within the last 30 minutes, and have neither returned nor been replaced by new ones.", \
	    "If other agents see them alive, this agent's own path to them is broken. See 'Nodes fail' in proconsul help troubleshooting.") \
	X(NODE_FLAPS, "node-flaps", WARNING, "NodeFlaps", " keeps failing and returning", \
	    "Gossip has declared a node failed twice within two minutes, most recently in the last minute. Its services come and go in DNS.", \
	    "Run proconsul status on that machine. See 'Nodes fail' in proconsul help troubleshooting.") \
	X(NODE_WARNS, "node-warns", WARNING, "NodeWarns", " reports a warning", \
	    "A client agent says by gossip that it has the warning that is named. Servers show each kind once, with up to three of the clients that have it.", \
	    "Run proconsul status on that machine. See 'A client reports a warning' in proconsul help troubleshooting.") \
	X(CLOCK_JUMPED, "clock-jumped", WARNING, "ClockJumped", " has a clock that has jumped", \
	    "A server's clock has just jumped, as it does when it is corrected. Meanwhile, that server does not delete data because of its age.", \
	    "If the new time is right, this ends within five minutes. Otherwise correct the clock. See 'Wrong clocks and wrong states' in proconsul help faults.") \
	X(LINK_FAILS, "server-link-fails", WARNING, "ServerLinkFails", " cannot reach another server", \
	    "A follower keeps failing to call a server that is running. The cluster still works, but may be unable to elect the next leader.", \
	    "Do not stop the leader until that path is repaired. See 'The path to a server is broken' in proconsul help troubleshooting.") \
	X(SETTINGS_DIFFER, "settings-differ", WARNING, "SettingsDiffer", " differs from another server", \
	    "The servers differ in a setting that changes answers, as they do during a rolling change. status also names clients with weaker ACLs or newly changed DNS settings, without an alert.", \
	    "Give that key one value everywhere. See 'Servers have different settings' in proconsul help troubleshooting.") \
	X(ELECTIONS, "elections-frequent", WARNING, "ElectionsFrequent", " has seen frequent elections", \
	    "The leader has changed three times within ten minutes. Planned changes do not count.", \
	    "See 'The leader keeps changing' in proconsul help troubleshooting.") \
	X(DATACENTER_FAILED, "datacenter-failed", WARNING, "DatacenterFailed", " cannot reach a datacenter", \
	    "No server of another datacenter is alive in the WAN pool, and at least one has failed.", \
	    "See 'A datacenter has failed' in proconsul help datacenters.") \
	X(RESTORE_ERASED, "restore-erased", WARNING, "RestoreErased", " has undone a restore that did not finish", \
	    "A leader has lost its quorum while it restored a snapshot. The restore was answered with an error, and the server has returned to the cluster's data. The warning ends after 15 minutes.", \
	    "Restore the snapshot again if it is still wanted. See 'Restoring all data' in proconsul help backup.") \
	X(DROPPED, "server-dropped", WARNING, "ServerDropped", " reports a server that was removed from Raft", \
	    "Autopilot has dropped a dead server from Raft, and that server has not returned, been replaced by another voter, or been removed by an operator.", \
	    "Start that server again, or repair its network. See 'A server cannot be reached' in proconsul help troubleshooting.") \
	X(KEPT_OUT, "server-kept-out", WARNING, "ServerKeptOut", " keeps a server out of Raft", \
	    "The leader does not add a running server, because that server was removed from the enrolled machines, or cannot keep the newer data of this cluster.", \
	    "See 'A server is kept out of Raft' in proconsul help troubleshooting.") \
	X(NODES_AWAITED, "nodes-awaited", WARNING, "NodesAwaited", " waits for the nodes of a restored snapshot", \
	    "A snapshot restored from another cluster contains nodes that have not joined. They keep their health status and their locks for 15 minutes, and are then removed.", \
	    "Join the agents of those nodes to these servers. See 'Nodes fail' in proconsul help troubleshooting.") \
	\
	X(FLOOR_HOLDS, "floor-holds", WARNING, "FloorHolds", "A protected service gets traffic at failing instances", \
	    "The percentage of a service's instances that are healthy is below the floor (the minimum) set with proconsul protect, so its failing instances get traffic too.", \
	    "Run proconsul why SERVICE to see why the checks fail. See 'A name stops resolving' in proconsul help troubleshooting.") \
	\
	X(QUOTA_NEAR, "quota-near", WARNING, "QuotaNear", " is near its quota", \
	    "The stored data has reached 80 percent of its quota, limits.state_max_bytes.", \
	    "proconsul top names what holds the most bytes. Delete data, or raise limits.state_max_bytes. See 'Memory and the quota' in proconsul help sizing.") \
	\
	X(LIMIT_REFUSES, "limit-refuses", WARNING, "LimitRefuses", " refuses requests because of a rate limit", \
	    "Within the last 10 seconds, a caller has exceeded a limit set with proconsul limit, or the limit of the configuration that is named.", \
	    "Slow that caller down, or raise the limit that is named. See 'Limit a token or an agent' in proconsul help safeguards.") \
	\
	X(CACHE_FULL, "cache-full", WARNING, "CacheFull", " has a cache that stays full", \
	    "For a minute, a cache has had no room for data that callers keep asking for. They still get their answers, but these are slower and cost the servers more.", \
	    "Give the agent more memory, or raise limits.cache_max_bytes and restart it. See 'Caches' in proconsul help resource-limits.") \
	\
	X(DISK_FULL, "disk-full", WARNING, "DiskFull", " has a disk that is nearly full", \
	    "The disk that holds a server's data directory has little free space, or hardly any inodes left.", \
	    "Free up space on that disk. See 'A disk is full' in proconsul help troubleshooting.") \
	\
	X(DISK_SLOW, "disk-slow", WARNING, "DiskSlow", " has a slow disk", \
	    "A server takes a long time to write its Raft log to disk.", \
	    "See 'A server lags' in proconsul help troubleshooting.") \
	\
	X(CERT_ENDS, "certificate-expires", WARNING, "CertificateExpires", " has a certificate that expires soon", \
	    "One of the agent's certificates, the last of its CA certificates, or the Connect root certificate expires within 30 days. For an agent's certificate that lasts less than 120 days, that time is a quarter of its lifetime, and a twelfth if it lasts 30 days or less. Certificates that are renewed automatically do not count.", \
	    "Renew it in time. See 'Certificates have expired' in proconsul help troubleshooting.") \
	X(GATEWAY_CERT_ENDED, "gateway-certificate-expired", WARNING, "GatewayCertificateExpired", "An API gateway has an invalid certificate", \
	    "An inline-certificate that a listener names has expired, or is not valid yet, so clients refuse it. The files of a file-system-certificate are not examined. Only a token with mesh:read and service:read on the gateway sees the condition.", \
	    "Write the entry again with a new certificate and its key. See 'Status' in proconsul help api-gateway.") \
	X(GATEWAY_IMPAIRED, "gateway-impaired", WARNING, "GatewayImpaired", "An API gateway is impaired", \
	    "A listener of an API gateway names a missing certificate or is in a conflict, either of which may close its port. Or the gateway has no registered instance, and there is no other datacenter in which it could run. Only a token with service:read on the gateway sees the condition.", \
	    "Correct the cause that is named. proconsul why GATEWAY lists all causes. See 'Status' in proconsul help api-gateway.") \
	X(ROUTE_BROKEN, "route-broken", WARNING, "RouteBroken", "A route of an API gateway does not work", \
	    "An http-route or a tcp-route is not bound to a gateway that it names, has a rule that answers 500, or leads to a service whose intentions deny the gateway. Intentions are not examined for a service with a router, a splitter or a redirect. Only a token with mesh:read sees the condition.", \
	    "Correct the cause that is named. proconsul why GATEWAY lists all causes. See 'Status' in proconsul help api-gateway.") \
	X(GATEWAY_CERT_ENDS, "gateway-certificate-expires", WARNING, "GatewayCertificateExpires", "An API gateway has a certificate that expires soon", \
	    "An inline-certificate that a listener names expires within 30 days, or within the share of a short lifetime that certificate-expires describes. Nothing renews it. The files of a file-system-certificate are not examined. Only a token with mesh:read and service:read on the gateway sees the condition.", \
	    "Write the entry again with a new certificate and its key. See 'Status' in proconsul help api-gateway.") \
	X(PROXY_OMITS, "proxy-omits", WARNING, "ProxyOmits", " omits a part of an Envoy's configuration", \
	    "The agent does not send an instance, a route or a setting to one of its Envoy proxies, because Envoy could not use it, because proconsul lacks the feature, or because a lookup keeps failing. Only this agent reports the condition, except that other servers warn of it for a proxy without an agent.", \
	    "Correct the configuration entry, service registration or lookup that is named. See 'Envoy gets only part of its configuration' in proconsul help envoy.md.") \
	X(PROXY_DRAINS, "proxy-drains", WARNING, "ProxyDrains", " has an Envoy that may still hold old connections", \
	    "The protocol of a service has changed from tcp to http, http2 or grpc, and an Envoy proxy of this agent has not yet closed the connections from before. Intentions do not apply to the requests on them. Only this agent reports the condition, except that other servers warn of it for a proxy without an agent.", \
	    "Wait for Envoy's drain time to pass, or restart the Envoys that are named. See 'Changing the protocol from tcp to http' in proconsul help envoy-intentions.") \
	X(REPLICATION_OMITS, "replication-omits", WARNING, "ReplicationOmits", " cannot replicate everything", \
	    "A configuration entry or an intention uses a feature that the servers of a secondary datacenter do not have. It is left out in that datacenter, and such an intention denies connections there.", \
	    "Change that configuration entry or intention, or run the same release in all datacenters. See 'What is copied' in proconsul help datacenters.") \
	X(CLIENT_UNFILTERED, "client-unfiltered", WARNING, "ClientUnfiltered", " may return failing instances", \
	    "A node that is named in consul_clients runs Consul 1.19 or later. Such a client expects the servers to filter instances by health, which these servers do not do for it.", \
	    "See 'An agent runs a newer Consul' in proconsul help troubleshooting.") \
	X(BACKUP_FAILS, "backup-fails", WARNING, "BackupFails", " reports a failed backup", \
	    "A run of proconsul snapshot backup through this agent has failed, and none has succeeded since.", \
	    "Read the log of proconsul snapshot backup. See 'Backups fail' in proconsul help troubleshooting.") \
	X(BACKUP_NONE, "backup-missing", WARNING, "BackupMissing", " has no record of any backup", \
	    "The cluster has had a token with the policy backup for three hours, as enroll and init create one, but no run of proconsul snapshot backup is recorded. The leader reports this.", \
	    "See 'Backups fail' in proconsul help troubleshooting.") \
	X(CENTRAL_OFF, "proxy-central-off", WARNING, "CentralConfigOff", " ignores central proxy settings", \
	    "Configuration entries have a setting for a sidecar or gateway of this agent, but enable_central_service_config is off on the agent. Only this agent reports the condition.", \
	    "Set enable_central_service_config = true and restart the agent, or put the setting into the registration. See 'enable_central_service_config' in proconsul help reference/configuration.") \
	X(PROXY_PLAINTEXT, "proxy-plaintext", WARNING, "ProxyPlaintext", " sends private keys to proxies without TLS", \
	    "An Envoy proxy on another machine gets its private key from this agent over gRPC without TLS. Anybody who can read that traffic can act as the proxy's service.", \
	    "Let the proxies connect to ports.grpc_tls. See 'TLS' in proconsul help dataplane.") \
	X(PERMISSIVE, "mutual-tls-permissive", WARNING, "MutualTLSPermissive", "Callers without mutual TLS bypass intentions", \
	    "A service-defaults or the proxy-defaults entry has MutualTLSMode = permissive, so transparent proxies let plain connections through to their service. That is meant for the time in which a site adopts the mesh. A service is named only to a token with service:read on it.", \
	    "Set MutualTLSMode = strict once all callers are in the mesh. See 'Callers outside the mesh' in proconsul help transparent-proxy.") \
	X(MOVE_OPEN, "move-unfinished", WARNING, "MoveUnfinished", " is migrating to other servers", \
	    "The gossip pool has servers with successor = true, or the previous servers are still running. The cause says which servers this client agent uses, and whether it is ready to migrate.", \
	    "Continue the migration. See 'From a later Consul' in proconsul help migrate.md.") \
	X(NOT_LISTENING, "address-unbound", WARNING, "AddressUnbound", " advertises an address on which it does not listen", \
	    "The agent advertises an address of this machine to other agents, but nothing was listening on that address when the agent started.", \
	    "Make advertise_addr and advertise_addr_wan agree with bind_addr, and restart the agent. See 'The path to a server is broken' in proconsul help troubleshooting.") \
	X(RECURSOR_SILENT, "recursor-silent", WARNING, "RecursorSilent", " has a recursor that does not answer", \
	    "One of the agent's recursors has answered none of its last DNS questions. The other recursors are asked first until it answers again.", \
	    "Check that DNS server and the network path to it, or remove it from recursors and reload the agent. See 'Settings' in proconsul help dns.") \
	X(SHARING_PARTIAL, "sharing-partial", WARNING, "SharingPartial", " shares services only in part", \
	    "Some servers have shared_services and others do not, or some instances have not yet moved after that key was changed.", \
	    "Give shared_services the same value at all servers. The log of the server that is named says why an instance has not moved. See 'Turn it on' in proconsul help shared-services.") \
	X(SHARED_ID_REUSED, "shared-id-reused", WARNING, "SharedIDReused", " has seen two instances with one ID", \
	    "In the last 10 minutes, a healthy shared instance was replaced by one with the same service ID and another address, or one check got heartbeats from two machines. That happens to replicas that have no check, or that the servers cannot tell apart, as behind source NAT.", \
	    "Put the address into the ID, and give each instance a check. Let the balancer pass the addresses of callers on. The leader's log names the ID. See 'Replicas with one ID' in proconsul help reference/sharing.") \
	X(HEARTBEATS_STOPPED, "heartbeats-stopped", WARNING, "HeartbeatsStopped", " delays the removal of shared instances", \
	    "The heartbeats of several machines have stopped together, as when the load balancer is down. Their checks are critical, but DeregisterCriticalServiceAfter waits for up to an hour.", \
	    "Check the load balancer. See 'Checks' in proconsul help reference/sharing.") \
	X(INSTANCE_UNSHARED, "instance-unshared", WARNING, "InstanceUnshared", " has instances that it cannot share", \
	    "With shared_services, a caller on another machine has registered an instance that cannot be shared. It stays with the server that took it, so heartbeats and deregistrations work only there.", \
	    "That server's log names the instances, and proconsul why SERVICE says what to change. See 'What is shared' in proconsul help reference/sharing.") \
	X(INSTANCE_COPIES, "instance-copies", WARNING, "InstanceCopies", " has copies of one instance at several servers", \
	    "The same service, address and port are registered at more than one server, as happens when applications register through a load balancer.", \
	    "Set shared_services = true at all servers, or let the load balancer send each application to the same server every time. See 'Turn it on' in proconsul help shared-services.") \
	X(SCRIPT_FAILS, "script-fails", WARNING, "ScriptFails", " has a script that fails", \
	    "The last run of a watch's script has failed, or the script of a check has failed and printed that the system denied it access. Only this agent reports the condition.", \
	    "The user that is named may lack a right, or healthd's systemd unit may forbid the access. See 'What scripts cannot do' in proconsul help services.md.") \
	X(SANDBOX_INCOMPLETE, "sandbox-incomplete", WARNING, "SandboxIncomplete", " runs without a defence", \
	    "The host cannot give a daemon a part of its sandbox, such as seccomp or Landlock's rules for files. The daemon works and keeps its other defences, but an intruder in it could do more.", \
	    "Remove the cause and restart the agent, or accept the loss. See 'Hosts that cannot give a defence' in proconsul help privileges.") \
	X(METRICS_LOST, "metrics-lost", WARNING, "MetricsLost", " loses metrics", \
	    "The file system of the agent's run directory is full, so a daemon cannot record new metrics. The agent keeps serving.", \
	    "Free up space on that file system. See 'The run directory is full' in proconsul help daemon-faults.") \
	X(RESTART_AWAITED, "restart-awaited", WARNING, "RestartAwaited", " has settings that are not in use yet", \
	    "A reload has found changed keys that take effect only after a restart.", \
	    "Restart what is named. For one daemon, run proconsul restart DAEMON on that machine. See 'Restarts and leaving' in proconsul help operating.") \
	X(RELOAD_AWAITED, "reload-awaited", WARNING, "RestartAwaited", " has configuration files that are not in use", \
	    "The agent's configuration files have changed since it last accepted them, or could not be read within two seconds. A restart of its daemons does not read them. Only the status of this agent shows the condition, so it has no gauge and fires no alert.", \
	    "Run proconsul reload on that machine. See 'Reloading the configuration' in proconsul help operating.") \
	X(JOIN_FAILED, "join-failed", WARNING, "JoinFailed", " has failed to join", \
	    "The agent's last attempt to join has failed, and it knows no other server in that gossip pool.", \
	    "See 'An agent does not join' in proconsul help troubleshooting.") \
	X(LOOKUP_FAILED, "lookup-failed", WARNING, "LookupFailed", " cannot look up the agents to join", \
	    "The last cloud auto-join look-up for retry_join has failed or found no addresses, and the agent knows no other server in that gossip pool.", \
	    "See 'If an agent does not join' in proconsul help cloud.md.")
/* clang-format on */

enum status_fault_kind {
#define X(id, kind, severity, alert, words, meaning, advice) FAULT_##id,
	CONDITIONS(X)
#undef X
	    FAULT_COUNT
};

#endif
