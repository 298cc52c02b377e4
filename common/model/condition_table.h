/*
 * Every condition that an agent reports, one row each, the gravest first.
 * `proconsul status`, the web page and the metrics read the rows. After a
 * change, `make reference` rewrites the alert rules and the manual's list.
 *
 * kind      names the condition to programs, so it never changes
 * severity  CRITICAL and DEGRADED are faults, for which `status` exits with 1.
 *           With a WARNING nothing is broken yet, and it exits with 0
 * alert     the alert of Prometheus, without "Proconsul"; empty if the
 *           condition has no metric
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
	    "Read the log to find out why the daemon exited, and then start it again. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(HANGS, "daemon-hangs", CRITICAL, "DaemonFails", " hangs", \
	    "A daemon has stopped responding: its event loop has been blocked for several seconds.", \
	    "If the watchdog does not restart the daemon soon, kill its process. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(STARTS, "daemon-starts", DEGRADED, "DaemonFails", " is still starting", \
	    "A daemon is running, but does not answer requests yet.", \
	    "Wait for the daemon to start. If that takes a long time, read its log. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(NO_LEADER, "no-leader", CRITICAL, "NoLeader", "No leader", \
	    "The agent has no known cluster leader, so writes fail.", \
	    "Run `proconsul status` on each server. See 'There is no leader' in proconsul help troubleshooting.") \
	X(WRITES_FAIL, "writes-fail", CRITICAL, "WritesFail", " is the leader, but cannot commit writes", \
	    "The leader has been unable to commit a log entry for 10 seconds, because its own disk, or the disks of too many other voters, are failing or hanging.", \
	    "Repair the disks of the servers that this message names. See 'A server lags' in proconsul help troubleshooting.") \
	\
	X(COMMITTED_ERASED, "committed-erased", CRITICAL, "CommittedErased", " had to erase committed log entries", \
	    "A leader has overwritten Raft log entries that this server had recorded as committed, so acknowledged writes may be lost.", \
	    "Acknowledged writes may be lost. The server has saved a copy of its old Raft log: keep that copy, because it contains the erased writes. See 'Read writes that a recovery has erased' in proconsul help repair.") \
	\
	X(STATE_DIFFERS, "state-differs", CRITICAL, "StateDiffers", " has different data from the other servers", \
	    "The servers have compared checksums of their data at the same Raft index, and this server's checksum differs.", \
	    "Do not take a backup from this server. See 'A server has different data' in proconsul help repair.") \
	\
	X(QUOTA_REACHED, "quota-reached", CRITICAL, "QuotaReached", " refuses writes that add data", \
	    "The stored data has reached its quota, limits.state_max_bytes. Reads, deletions, session renewals and health checks still work.", \
	    "Run `proconsul top` to see what uses the most space. Then delete data, or raise limits.state_max_bytes. See 'Memory and the quota' in proconsul help sizing.") \
	\
	X(CERT_ENDED, "certificate-expired", CRITICAL, "CertificateExpired", " has an expired certificate", \
	    "A certificate has expired, so new connections fail. This is reported for the agent's own certificates and for the Connect root certificate. It is also reported when all of the agent's trusted CA certificates have expired.", \
	    "Do not restart anything until the certificate is renewed. If the certificate was created by `proconsul init`, run `proconsul init -renew`. See 'Certificates have expired' in proconsul help troubleshooting.") \
	\
	X(CERT_EARLY, "certificate-not-yet-valid", CRITICAL, "CertificateNotYetValid", " has a certificate that is not valid yet", \
	    "According to the agent's clock, a certificate is not valid yet, so new connections fail. This is reported for the agent's own certificates and for the Connect root certificate. It is also reported when none of the agent's unexpired CA certificates is valid yet.", \
	    "Check the clocks of the machine that reports this fault and of the machine that issued the certificate. See 'Certificates have expired' in proconsul help troubleshooting.") \
	\
	X(CA_FAILS, "ca-cannot-sign", CRITICAL, "CaCannotSign", " cannot sign Connect certificates", \
	    "Sidecars and auto_encrypt get no certificates, because the leader of the primary datacenter is missing the private key or the CA provider for the active root certificate.", \
	    "If primary_datacenter was changed by mistake, change it back. Otherwise, give the CA a new private key. See 'If the old key is lost' in proconsul help mesh-ca.") \
	\
	X(BACKUP_UNLOADABLE, "backup-unloadable", DEGRADED, "BackupUnloadable", " reports a backup that cannot be loaded", \
	    "A backup that `proconsul snapshot backup` saved through this agent failed to load in a test, and no later backup has passed. Servers store their own snapshots in the same format, so a server may also fail to load its data when it restarts.", \
	    "Do not restart any server, because it may also fail to load its own snapshot. See 'Proving a backup' in proconsul help backup.") \
	\
	X(TASK_FAILS, "duty-fails", DEGRADED, "DutyFails", " has a failing task", \
	    "A recurring task of a daemon, such as writing the Raft log or syncing with the catalog, keeps failing or is stuck. Serving HTTP requests, DNS queries, RPC calls and new connections counts as failing if more than 5 percent of them failed in the last minute, not counting client errors. Gossip counts as failing if other agents keep declaring this running agent failed.", \
	    "Read the reported cause and the agent's log. See 'An agent has a failing task' in proconsul help troubleshooting.") \
	X(RESTARTS, "daemon-restarts", DEGRADED, "DaemonFails", " keeps restarting", \
	    "A daemon or the whole agent keeps crashing or being killed, and requests in progress fail each time. This is reported after three unplanned restarts within three minutes, until 45 seconds after the last restart.", \
	    "Read the agent's log to find out why the process keeps exiting. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(LOG_INCOMPLETE, "log-incomplete", DEGRADED, "LogIncomplete", " is waiting for missing Raft log entries", \
	    "A server has lost entries of its Raft log, and cannot become the leader until a leader has sent them again. Until then, the server may also be unable to vote in elections.", \
	    "Start the other servers, and do not delete the data of any of them. See 'The server has repaired itself' in proconsul help repair.") \
	\
	X(DISK_DAMAGED, "disk-damaged", DEGRADED, "DiskDamaged", " has found damaged files", \
	    "The data that a server has read from its disk differs from what it wrote, or cannot be read.", \
	    "Check the disk and the memory of that machine. See 'The server has repaired itself' in proconsul help repair.") \
	\
	X(UNREACHABLE, "server-unreachable", DEGRADED, "ServerUnhealthy", " cannot be reached", \
	    "A server has not answered a status request within two seconds. This is normally a fault. It is a warning instead if another server confirms that the silent server is working, and this agent can still reach the leader.", \
	    "Run `proconsul status` on that server. See 'A server cannot be reached' in proconsul help troubleshooting.") \
	X(IMPAIRED, "server-impaired", DEGRADED, "ServerImpaired", " is not fully working", \
	    "A server responds to status requests, but is not fully working. The message says why: either the server cannot do the work of a leader, or another server cannot reach it.", \
	    "Run `proconsul status` on that machine. See 'A server cannot be reached' in proconsul help troubleshooting.") \
	X(LAGS, "server-lags", DEGRADED, "ServerUnhealthy", " is lagging", \
	    "A server is further behind the leader than autopilot.max_trailing_logs allows, or a voter has not written a log entry to its disk within 5 seconds.", \
	    "If the server does not catch up, check its disk and its network connection. See 'A server lags' in proconsul help troubleshooting.") \
	X(TOLERANCE, "no-tolerance", DEGRADED, "NoTolerance", "The cluster cannot tolerate another server failure", \
	    "The cluster will lose its quorum if one more voting server fails. In a new cluster whose first server is still the only voter, this is a warning instead of a fault.", \
	    "Do not restart a healthy server until the others are repaired. See 'A server cannot be reached' in proconsul help troubleshooting.") \
	\
	X(CLOCK_OFF, "clock-off", DEGRADED, "ClockOff", " has a wrong clock", \
	    "A server's clock differs from the clocks of the other servers by more than ten seconds. Until it is corrected, that server does not delete expired data.", \
	    "Correct that server's clock. See 'Wrong clocks and wrong states' in proconsul help faults.") \
	X(LAX, "server-lax", DEGRADED, "ServerLax", " has weaker security settings than another server", \
	    "A server's ACL, TLS or gossip encryption settings have been weaker than those of another server for at least an hour.", \
	    "Set the reported configuration key to the same value on all servers. See 'Servers have different settings' in proconsul help troubleshooting.") \
	\
	X(SNAPSHOT_FAILS, "snapshot-fails", DEGRADED, "SnapshotFails", " cannot write a snapshot", \
	    "A server's last attempt to write a snapshot failed, so its Raft log keeps growing.", \
	    "Fix the reported error, such as a full disk. See 'A disk is full' in proconsul help troubleshooting.") \
	\
	X(REPLICATION_FAILS, "replication-fails", DEGRADED, "ReplicationFails", " cannot replicate from the primary datacenter", \
	    "The leader of a secondary datacenter keeps failing to copy ACLs, configuration entries, intentions or the CA from the primary.", \
	    "Fix the reported cause. See 'Replication fails' in proconsul help troubleshooting.") \
	X(PRIMARY_REPLACED, "primary-replaced", DEGRADED, "PrimaryReplaced", " has stopped replicating from the primary datacenter", \
	    "The primary datacenter is not the cluster from which a secondary datacenter has its copies, usually because its servers have started on empty disks. The secondary keeps its ACLs, intentions, configuration entries and CA as they are.", \
	    "Restore a backup in the primary datacenter with `proconsul snapshot restore FILE`. To delete the copies instead, run `proconsul operator confirm-primary` in this datacenter. See 'The primary has lost its data' in proconsul help troubleshooting.") \
	X(CLONED, "node-cloned", DEGRADED, "NodeCloned", " has found two machines with the same node ID", \
	    "Two live machines have the same node ID, usually because a disk was copied with the data directory. The node that had the ID first keeps it, and the other one is kept out of the cluster.", \
	    "Stop the agent on the machine that was copied from the other one. See 'Two machines have one node ID' in proconsul help troubleshooting.") \
	X(ELSEWHERE, "node-lacks-daemon", DEGRADED, "NodeLacksDaemon", " has a daemon that is not running", \
	    "Another agent reports that one of its daemons is not running.", \
	    "Run `proconsul status` on that machine. See 'A daemon fails' in proconsul help troubleshooting.") \
	X(TROUBLED, "node-in-trouble", DEGRADED, "NodeInTrouble", " reports faults", \
	    "Another agent reports through gossip that it has faults, so its services and checks in the catalog may be outdated. Servers show this condition as a fault, and client agents show it as a warning. Some faults do not affect the catalog: `reload-refused`, `releases-differ`, `proxy-frozen`, `proxy-rejects` and `duty-falters`. For those, servers show a warning, and client agents show nothing.", \
	    "Run `proconsul status` on that machine. See 'An agent has a failing task' in proconsul help troubleshooting.") \
	X(REGISTRATION_REFUSED, "registration-refused", DEGRADED, "RegistrationRefused", " has a service or check that the servers refuse", \
	    "The servers refuse to register a service or check of this agent, for example because of ACLs. It is therefore missing from the catalog, or may be outdated there. To see the name of the service or check, run `proconsul status` on this agent.", \
	    "Register the service or check with a token that has the missing permission. See 'A registration is refused' in proconsul help troubleshooting.") \
	X(TOO_NEW, "node-too-new", DEGRADED, "NodeTooNew", " runs a newer version of Consul", \
	    "The cluster contains a HashiCorp Consul agent that is too new for these servers: it needs features that they do not have. To allow such a client agent, list it in the servers' consul_clients setting.", \
	    "If the agent is a client, replace it with proconsul, or list it in consul_clients. If the agent is a server, the cluster has both Consul servers and proconsul servers, which cannot work together. Stop the group of servers that was added last. See 'An agent runs a newer Consul' in proconsul help troubleshooting.") \
	X(TOO_OLD, "node-too-old", DEGRADED, "NodeTooOld", " runs a release that is too old", \
	    "A live agent runs a release that is older than the previous one. Such a server is not added to Raft. If it is already a voter, the upgraded servers leave the leadership to it.", \
	    "Upgrade that agent. See 'Upgrade from an older release' in proconsul help upgrade.") \
	X(SAVED_DAMAGED, "saved-file-damaged", DEGRADED, "SavedFileDamaged", " cannot read a saved service or check", \
	    "A file in the agent's data directory that stores a service, a check or the state of a TTL check is damaged. A damaged service is not registered, and a damaged check counts as critical. If the agent cannot tell which service the file belongs to, the health of all services stays unchanged.", \
	    "Register the service or check again. See 'A saved service or check is damaged' in proconsul help repair.") \
	X(BACKUP, "backup-overdue", DEGRADED, "BackupOverdue", "The backup is overdue", \
	    "No backup has succeeded within the time that was set with `proconsul snapshot backup -overdue`.", \
	    "Read the log of `proconsul snapshot backup`. See 'Backups fail' in proconsul help troubleshooting.") \
	X(REFUSED, "reload-refused", DEGRADED, "ReloadRefused", "The last reload was refused", \
	    "The agent's configuration files contain an error, so its next start may fail.", \
	    "The agent is still using its previous configuration. Correct the files, then run `proconsul reload`. See 'Reloading the configuration' in proconsul help operating.") \
	X(MOVE_HOLDS, "move-holds-writes", DEGRADED, "MoveHoldsWrites", " has paused writes for a migration", \
	    "The command `proconsul migrate` has paused write requests through this client agent while it moves the data to new servers. Reads and session renewals still work.", \
	    "The pause ends automatically. To end it now, destroy the session that this message names. See 'The pause' in proconsul help migrate.md.") \
	X(RELEASES, "releases-differ", DEGRADED, "ReleasesDiffer", "The daemons run different releases", \
	    "An upgrade has replaced only some of the agent's daemons.", \
	    "Run `proconsul restart` to finish the upgrade. See 'Steps' in proconsul help upgrade.") \
	X(PROXY_FROZEN, "proxy-frozen", DEGRADED, "ProxyFrozen", " has an Envoy proxy whose intentions or certificates are not being updated", \
	    "One of this agent's Envoy proxies is not being updated, so it may not enforce new deny intentions. The message gives the cause: the agent cannot get the proxy's intentions or certificate, the agent has closed the xDS stream, or the proxy does not acknowledge updates. To see this condition, run `proconsul status` on the agent that the proxy connects to.", \
	    "Fix the reported cause. If Envoy's token was deleted or has expired, restart Envoy with a new token. See 'Intentions' in proconsul help envoy.md.") \
	X(PROXY_REJECTS, "proxy-rejects", DEGRADED, "ProxyRejects", " has an Envoy proxy that is missing part of its configuration", \
	    "An Envoy proxy of this agent has rejected an xDS resource, or the agent cannot build part of the proxy's configuration. Intentions still take effect. To see this condition, run `proconsul status` on the agent that the proxy connects to.", \
	    "Fix the reported cause. See 'Envoy gets only part of its configuration' in proconsul help envoy.md.") \
	\
	X(TASK_FALTERS, "duty-falters", WARNING, "DutyFalters", " has problems with a task", \
	    "Part of the agent works slowly or unreliably, and the message says which part. The possible causes are: more than 5 percent of the responses in the last minute were slow; a background task failed more than 5 percent of the time; a watch's request was refused; or a watch could not deliver the latest change to its HTTP handler.", \
	    "Read the reported cause and the agent's log. See 'An agent has a failing task' in proconsul help troubleshooting.") \
	X(NODES_FAILED, "nodes-failed", WARNING, "NodesFailed", "Many nodes have failed", \
	    "At least two nodes, and at least 10 percent of all nodes, have failed within the last 30 minutes. They have not come back or been replaced by new nodes.", \
	    "Run `proconsul members` on another machine. If it shows the failed nodes as alive, the network connection from this agent to them is broken. See 'Nodes fail' in proconsul help troubleshooting.") \
	X(NODE_FLAPS, "node-flaps", WARNING, "NodeFlaps", " keeps failing and recovering", \
	    "Gossip has declared a node failed twice within two minutes, most recently in the last minute. Its services keep appearing in and disappearing from DNS.", \
	    "Run `proconsul status` on that machine. See 'Nodes fail' in proconsul help troubleshooting.") \
	X(CHECK_FLAPS, "check-flaps", WARNING, "CheckFlaps", "A health check keeps failing and recovering", \
	    "A health check has failed four times within the last 10 minutes, so its instance keeps entering and leaving traffic. Failures before the end of a maintenance do not count. To see this condition, a token needs service:read and node:read on the instance.", \
	    "Run `proconsul why SERVICE` to see the output of each failure. To keep such an instance out of traffic until it is stable, set check_damping on its agent. See 'Damp flapping checks' in proconsul help safeguards.") \
	X(NODE_WARNS, "node-warns", WARNING, "NodeWarns", " reports a warning", \
	    "A client agent reports a warning through gossip. Servers show each kind of warning once, and name up to three of the clients that have it.", \
	    "Run `proconsul status` on that machine. See 'A client reports a warning' in proconsul help troubleshooting.") \
	X(CLOCK_JUMPED, "clock-jumped", WARNING, "ClockJumped", " has a clock that has jumped", \
	    "A server's clock has just jumped, for example because it was corrected. While this warning lasts, that server does not delete expired data.", \
	    "If the new time is correct, this warning clears within five minutes. Otherwise, correct the clock. See 'Wrong clocks and wrong states' in proconsul help faults.") \
	X(LINK_FAILS, "server-link-fails", WARNING, "ServerLinkFails", " cannot reach another server", \
	    "A follower's RPC calls to another running server keep failing. The cluster works for now, but if the leader fails, these two servers may be unable to elect a new leader together.", \
	    "Do not stop the leader until the network connection between those servers is repaired. See 'The path to a server is broken' in proconsul help troubleshooting.") \
	X(SETTINGS_DIFFER, "settings-differ", WARNING, "SettingsDiffer", " has different settings from another server", \
	    "The servers have different values for a setting, so they may answer the same request differently. This is normal during a rolling configuration change. `proconsul status` also lists client agents with weaker ACL settings or recently changed DNS settings, but those do not trigger an alert.", \
	    "Set the reported configuration key to the same value on the agents that this message names. See 'Servers have different settings' in proconsul help troubleshooting.") \
	X(ELECTIONS, "elections-frequent", WARNING, "ElectionsFrequent", " reports frequent leader elections", \
	    "The leader has changed three times within ten minutes. Planned changes do not count.", \
	    "Check the servers for slow disks, CPU overload and network problems. See 'The leader keeps changing' in proconsul help troubleshooting.") \
	X(DATACENTER_FAILED, "datacenter-failed", WARNING, "DatacenterFailed", " cannot reach a datacenter", \
	    "Another datacenter has no live server in the WAN gossip pool, and at least one of its servers has failed.", \
	    "Run `proconsul status` on a server of that datacenter. See 'A datacenter has failed' in proconsul help datacenters.") \
	X(RESTORE_ERASED, "restore-erased", WARNING, "RestoreErased", " has rolled back a snapshot restore that did not finish", \
	    "A snapshot restore failed, because the leader lost its quorum before the restore was complete. That server has discarded the restored data, and has the same data as the rest of the cluster again. The warning clears after 15 minutes.", \
	    "If you still want to restore the snapshot, run the restore again. See 'Restoring all data' in proconsul help backup.") \
	X(DROPPED, "server-dropped", WARNING, "ServerDropped", " reports a server that was removed from Raft", \
	    "Autopilot has dropped a dead server from Raft, and that server has not returned, been replaced by another voter, or been removed by an operator.", \
	    "Start that server again, or repair its network. See 'A server cannot be reached' in proconsul help troubleshooting.") \
	X(KEPT_OUT, "server-kept-out", WARNING, "ServerKeptOut", " refuses to add a server to Raft", \
	    "The leader refuses to add a running server to Raft. The message gives the reason: either the server was removed from the list of enrolled (admitted) machines, or it runs Consul or a release that is too old to store this cluster's data.", \
	    "See 'A server is kept out of Raft' in proconsul help troubleshooting.") \
	X(NODES_AWAITED, "nodes-awaited", WARNING, "NodesAwaited", " is waiting for the nodes of a restored snapshot to join", \
	    "A snapshot restored from another cluster contains nodes that have not joined. They keep their health status and their locks for 15 minutes, and are then removed.", \
	    "Join the agents of those nodes to these servers. See 'Nodes fail' in proconsul help troubleshooting.") \
	\
	X(LEFT_OUT, "deployment-left-out", WARNING, "DeploymentLeftOut", "A deployment has left instances out of traffic", \
	    "A run of `proconsul deploy` has failed or was killed, and its instances are still out of traffic. Until they are back, other machines do not deploy that service.", \
	    "Run `proconsul why SERVICE` to see their checks, and then deploy a working version on that machine. See 'When a deployment fails' in proconsul help deploy.md.") \
	\
	X(FLOOR_HOLDS, "floor-holds", WARNING, "FloorHolds", "Failing instances of a service still get traffic", \
	    "Fewer instances of a service are healthy than the minimum percentage that was set with `proconsul protect`. To avoid overloading the healthy instances, the failing instances get traffic too.", \
	    "Run `proconsul why SERVICE` to see why the health checks fail. See 'A name stops resolving' in proconsul help troubleshooting.") \
	\
	X(QUOTA_NEAR, "quota-near", WARNING, "QuotaNear", " is close to its storage quota", \
	    "The stored data has reached 80 percent of its quota, limits.state_max_bytes.", \
	    "Run `proconsul top` to see what uses the most space. Then delete data, or raise limits.state_max_bytes. See 'Memory and the quota' in proconsul help sizing.") \
	\
	X(LIMIT_REFUSES, "limit-refuses", WARNING, "LimitRefuses", " refuses requests because of a rate limit", \
	    "Within the last 10 seconds, a client has exceeded a rate limit. The message names a limit of `proconsul limit`, a configuration key, or one of the fixed limits of OIDC logins.", \
	    "Reduce that client's request rate, or raise the limit that this message names, unless it is one of OIDC logins, which are fixed. See 'Limit a token or an agent' in proconsul help safeguards.") \
	\
	X(CACHE_FULL, "cache-full", WARNING, "CacheFull", " has a cache that stays full", \
	    "One of the agent's caches has been full for at least a minute, and cannot store data that clients keep requesting. Their requests still succeed, but are slower and put more load on the servers.", \
	    "Give the agent more memory, or raise limits.cache_max_bytes and restart it. See 'Caches' in proconsul help resource-limits.") \
	\
	X(DISK_FULL, "disk-full", WARNING, "DiskFull", " has a disk that is nearly full", \
	    "The disk that contains a server's data directory is almost out of free space or inodes.", \
	    "Free up space on that disk. See 'A disk is full' in proconsul help troubleshooting.") \
	\
	X(DISK_SLOW, "disk-slow", WARNING, "DiskSlow", " has a slow disk", \
	    "A server takes a long time to write its Raft log to disk.", \
	    "Check the load on that server's disk. See 'A server lags' in proconsul help troubleshooting.") \
	\
	X(CERT_ENDS, "certificate-expires", WARNING, "CertificateExpires", " has a certificate that expires soon", \
	    "One of the agent's certificates, its longest-lasting CA certificate, or the Connect root certificate expires within 30 days. An agent certificate with a lifetime under 120 days is reported in the last quarter of its lifetime. With a lifetime of 30 days or less, it is reported in the last twelfth. Certificates that are renewed automatically are not reported.", \
	    "Renew the certificate before it expires. See 'Certificates have expired' in proconsul help troubleshooting.") \
	X(GATEWAY_CERT_ENDED, "gateway-certificate-expired", WARNING, "GatewayCertificateExpired", "An API gateway has an invalid certificate", \
	    "Clients reject an API gateway's certificate, because it has expired or is not valid yet. This is detected only for inline-certificate entries, not for file-system-certificate entries. To see this condition, a token needs mesh:read, and service:read on the gateway.", \
	    "Update the inline-certificate configuration entry with a new certificate and private key. See 'Status' in proconsul help api-gateway.") \
	X(GATEWAY_IMPAIRED, "gateway-impaired", WARNING, "GatewayImpaired", "An API gateway is not fully working", \
	    "A listener of an API gateway references a missing certificate, or conflicts with another listener or route, so it may not be served. In a cluster with a single datacenter, this is also reported if the gateway has no registered instance. To see this condition, a token needs service:read on the gateway.", \
	    "Fix the reported cause. Run `proconsul why GATEWAY` to list all causes. See 'Status' in proconsul help api-gateway.") \
	X(ROUTE_BROKEN, "route-broken", WARNING, "RouteBroken", "A route of an API gateway does not work", \
	    "An http-route or a tcp-route does not work: it is not bound to its gateway, one of its rules returns HTTP 500, or intentions deny the gateway access to the destination service. If the service has a router, a splitter or a redirect, intentions still apply, but this condition does not report them. To see this condition, a token needs mesh:read.", \
	    "Fix the reported cause. Run `proconsul why GATEWAY` to list all causes. See 'Status' in proconsul help api-gateway.") \
	X(GATEWAY_CERT_ENDS, "gateway-certificate-expires", WARNING, "GatewayCertificateExpires", "An API gateway has a certificate that expires soon", \
	    "An API gateway's certificate expires within 30 days, and is not renewed automatically. A short-lived certificate is reported closer to its expiry. This is detected only for inline-certificate entries, not for file-system-certificate entries. To see this condition, a token needs mesh:read, and service:read on the gateway.", \
	    "Update the inline-certificate configuration entry with a new certificate and private key. See 'Status' in proconsul help api-gateway.") \
	X(PROXY_OMITS, "proxy-omits", WARNING, "ProxyOmits", " omits part of an Envoy proxy's configuration", \
	    "The agent leaves a service instance, a route or a setting out of an Envoy proxy's configuration. The message gives the reason: Envoy could not use it, the feature is not supported, or a lookup keeps failing. To see this condition, run `proconsul status` on the agent that the proxy connects to.", \
	    "Fix the configuration entry, service registration or lookup that this message names. See 'Envoy gets only part of its configuration' in proconsul help envoy.md.") \
	X(PROXY_DRAINS, "proxy-drains", WARNING, "ProxyDrains", " has an Envoy proxy that may still have old connections open", \
	    "The protocol of a service has changed from tcp to http, http2 or grpc, and an Envoy proxy of this agent has not yet closed the connections that were opened before the change. Intentions do not apply to requests on those connections. To see this condition, run `proconsul status` on the agent that the proxy connects to.", \
	    "Wait for Envoy's drain time to pass, or restart the Envoy proxies that this message names. See 'Changing the protocol from tcp to http' in proconsul help envoy-intentions.") \
	X(REPLICATION_OMITS, "replication-omits", WARNING, "ReplicationOmits", " cannot replicate some data", \
	    "A configuration entry or an intention uses a feature that the servers of a secondary datacenter do not support. Such a configuration entry is not replicated to that datacenter. Such an intention denies all of its traffic there.", \
	    "Change that configuration entry or intention, or run the same release in all datacenters. See 'What is copied' in proconsul help datacenters.") \
	X(BACKUP_FAILS, "backup-fails", WARNING, "BackupFails", " reports a failed backup", \
	    "A run of `proconsul snapshot backup` through this agent has failed, and none has succeeded since.", \
	    "Read the log of `proconsul snapshot backup`. See 'Backups fail' in proconsul help troubleshooting.") \
	X(BACKUP_NONE, "backup-missing", WARNING, "BackupMissing", " has no record of any backup", \
	    "Backups seem to be set up but not running: a token with the ACL policy named `backup` has existed for three hours, but `proconsul snapshot backup` has never recorded a run. The `enroll` and `init` commands create such a token. The leader reports this condition.", \
	    "Check that `proconsul snapshot backup` is scheduled to run. See 'Backups fail' in proconsul help troubleshooting.") \
	X(CENTRAL_OFF, "proxy-central-off", WARNING, "CentralConfigOff", " ignores central proxy settings", \
	    "A configuration entry contains a setting for a sidecar or gateway of this agent, but the agent ignores it because enable_central_service_config is off. The status of other agents does not show this condition.", \
	    "Set enable_central_service_config = true and restart the agent, or put the setting into the registration. See 'enable_central_service_config' in proconsul help reference/configuration.") \
	X(PROXY_PLAINTEXT, "proxy-plaintext", WARNING, "ProxyPlaintext", " sends private keys to proxies without TLS", \
	    "An Envoy proxy on another machine gets its private key from this agent over gRPC without TLS. Anybody who can read that traffic can act as the proxy's service.", \
	    "Configure the proxies to connect to the gRPC TLS port, ports.grpc_tls. See 'TLS' in proconsul help dataplane.") \
	X(DENIAL_INEFFECTIVE, "denial-ineffective", WARNING, "DenialIneffective", "A stored denial does not deny what it seems to", \
	    "An ACL policy, a legacy token or an intention has a misspelled denial, so access that was meant to be denied may be allowed. The servers refuse such a denial in a new write, but keep one that was stored earlier, restored or replicated. To see this condition, a token needs acl:read, or the right to read the intentions of the destination.", \
	    "Correct the policy, token or intention that this message names. See 'Denials that are refused' in proconsul help acl-language.") \
	X(PERMISSIVE, "mutual-tls-permissive", WARNING, "MutualTLSPermissive", "Clients that do not use mutual TLS can bypass intentions", \
	    "A service-defaults entry or the proxy-defaults entry has MutualTLSMode = permissive, so transparent proxies let connections without mutual TLS through to their service. This mode is meant only for migrating to the service mesh. The name of a service is shown only to tokens with service:read on it.", \
	    "Set MutualTLSMode = strict once all callers are in the mesh. See 'Callers outside the mesh' in proconsul help transparent-proxy.") \
	X(MOVE_OPEN, "move-unfinished", WARNING, "MoveUnfinished", " is migrating to other servers", \
	    "A migration to new servers has been started but not finished: the gossip pool contains new servers (with successor = true), or the old servers are still running. The message says which servers this client agent uses, and whether it is ready to switch.", \
	    "Finish the migration with `proconsul migrate`. See 'From a later Consul' in proconsul help migrate.md.") \
	X(NOT_LISTENING, "address-unbound", WARNING, "AddressUnbound", " advertises an address on which it does not listen", \
	    "The agent advertises an address of this machine to other agents, but nothing was listening on that address when the agent started.", \
	    "Change advertise_addr and advertise_addr_wan to match bind_addr, and restart the agent. See 'The path to a server is broken' in proconsul help troubleshooting.") \
	X(RECURSOR_SILENT, "recursor-silent", WARNING, "RecursorSilent", " has a recursor that does not answer", \
	    "One of the agent's recursors has not answered any of its recent DNS queries. The other recursors are tried first until it answers again.", \
	    "Check that DNS server and the network path to it, or remove it from recursors and reload the agent. See 'Settings' in proconsul help dns.") \
	X(RULE_BROKEN, "binding-rule-broken", WARNING, "BindingRuleBroken", "A binding rule does not work", \
	    "A binding rule uses a claim that its auth method does not map, or binds a policy or role that does not exist. Logins may then get fewer permissions than intended. To see the rules, a token needs acl:read.", \
	    "Map the claim, create the policy or role, or correct the rule with `proconsul acl binding-rule update`. See 'Binding rules' in proconsul help acl.md.") \
	X(SHARING_PARTIAL, "sharing-partial", WARNING, "SharingPartial", " has only partly applied the shared_services setting", \
	    "shared_services is enabled on only some of the servers, or it was changed recently and some existing service instances have not yet been converted to match.", \
	    "Set shared_services to the same value on all servers. If an existing instance has not been converted to the new setting, the log of the named server says why. See 'Turn it on' in proconsul help shared-services.") \
	X(SHARED_ID_REUSED, "shared-id-reused", WARNING, "SharedIDReused", " has seen two instances with the same service ID", \
	    "Two instances of an application seem to use the same service ID, so they overwrite each other's registration. In the last 10 minutes, either a healthy instance was replaced by another with the same ID and a different address, or one check received TTL updates from two machines. The servers cannot prevent this if the instances have no check or look alike, for example behind source NAT. This applies only to instances that are registered through shared_services.", \
	    "Include each instance's address in its service ID, and give each instance a check. Configure the load balancer to preserve client addresses. The leader's log shows the duplicate ID. See 'Replicas with one ID' in proconsul help shared-services.") \
	X(HEARTBEATS_STOPPED, "heartbeats-stopped", WARNING, "HeartbeatsStopped", " is delaying the deregistration of shared instances", \
	    "Several machines have stopped updating their TTL checks at the same time, which suggests that the load balancer in front of the servers is down. Their checks are critical, but the instances may be healthy. The servers therefore wait up to an hour longer than DeregisterCriticalServiceAfter before they deregister the instances.", \
	    "Check whether the load balancer in front of the servers is down. See 'When heartbeats stop together' in proconsul help shared-services.") \
	X(INSTANCE_UNSHARED, "instance-unshared", WARNING, "InstanceUnshared", " has service instances that it cannot share with the other servers", \
	    "With shared_services, an application can normally update or deregister its instance through any server. However, an instance was registered that cannot be shared between the servers. Its TTL updates and its deregistration work only on the server that received the registration.", \
	    "TTL updates and deregistration of these instances work only on that server, whose log lists them. Run `proconsul why SERVICE` to see what to change. See 'What is shared' in proconsul help shared-services.") \
	X(INSTANCE_COPIES, "instance-copies", WARNING, "InstanceCopies", " has found the same instance registered on several servers", \
	    "The same service, address and port are registered at more than one server, as happens when applications register through a load balancer.", \
	    "Set shared_services = true on all servers, or configure the load balancer to always send each application to the same server. See 'Turn it on' in proconsul help shared-services.") \
	X(SCRIPT_FAILS, "script-fails", WARNING, "ScriptFails", " has a script that fails", \
	    "The last run of a watch's handler script failed, or a check's script failed and printed a permission error. The status of other agents does not show this condition.", \
	    "Check that the user who runs the script has the required permissions, and that healthd's systemd unit allows the access. See 'What scripts cannot do' in proconsul help services.md.") \
	X(SANDBOX_INCOMPLETE, "sandbox-incomplete", WARNING, "SandboxIncomplete", " is running with an incomplete sandbox", \
	    "The host does not support part of a daemon's sandbox, such as seccomp or Landlock's file access rules. The daemon works and keeps its other protections, but an attacker who compromises it could do more damage.", \
	    "Fix the reported cause and restart the agent, or accept the weaker sandbox. See 'Hosts that cannot give a defence' in proconsul help security-model.") \
	X(METRICS_LOST, "metrics-lost", WARNING, "MetricsLost", " cannot record some metrics", \
	    "The file system of the agent's run directory is full, so a daemon cannot record new metrics. The agent keeps serving.", \
	    "Free up space on that file system. See 'The run directory is full' in proconsul help faults.") \
	X(RESTART_AWAITED, "restart-awaited", WARNING, "RestartAwaited", " has changed settings that need a restart", \
	    "A reload found changes to configuration keys that take effect only after a restart.", \
	    "Restart the daemon or agent that this message names. To restart one daemon, run `proconsul restart DAEMON` on that machine. See 'Restarts and leaving' in proconsul help operating.") \
	X(RELOAD_AWAITED, "reload-awaited", WARNING, "", " has configuration files that have not been reloaded", \
	    "The agent's configuration files have changed since the agent last loaded them. Restarting individual daemons does not reload the files. This is also reported if reading the files takes more than two seconds. The condition appears only in this agent's status output, and has no metric or alert.", \
	    "Run `proconsul reload` on that machine. See 'Reloading the configuration' in proconsul help operating.") \
	X(JOIN_FAILED, "join-failed", WARNING, "JoinFailed", " has failed to join the cluster", \
	    "The agent's last attempt to join failed, and it has not discovered any other server in that gossip pool.", \
	    "See 'An agent does not join' in proconsul help troubleshooting.") \
	X(LOOKUP_FAILED, "lookup-failed", WARNING, "LookupFailed", " cannot look up the agents to join", \
	    "The last cloud auto-join lookup for retry_join failed or found no addresses, and the agent has not discovered any other server in that gossip pool.", \
	    "See 'If an agent does not join' in proconsul help cloud.md.")
/* clang-format on */

enum status_fault_kind {
#define X(id, kind, severity, alert, words, meaning, advice) FAULT_##id,
	CONDITIONS(X)
#undef X
	    FAULT_COUNT
};

#endif
