#!/usr/bin/env python3
"""Conditions that daemons raise, on their way to `status` and the metrics; and the last line."""

import fcntl
import json
import re
import signal
from pathlib import Path

from harness import acls, network
from harness.agents import Clock
from harness.cases import run_named_cases
from harness.comparisons import contains, same
from harness.conditions import (
    METRICS,
    certificate,
    command,
    found,
    issued,
    until,
    wait_until_cleared,
)
from harness.last_line import is_calm
from harness.processes import restart_daemon
from harness.settling import settle
from harness.waits import soon, wait_for

BUT = "No fault found in the cluster itself, but "
COVERED = "Checked this agent, 1 server (1 voter), "


def gauge(agent, kind):
    text = acls.manage(agent, "GET", "agent/metrics?format=prometheus").decode()
    return float(re.search(rf'^consul_proconsul_condition{{kind="{kind}"}} (\S+)', text, re.M)[1])


def ends_with(agent, line, status=0, token=None):
    def last():
        done = command(agent, token=token)
        return done.stdout.splitlines()[-1], done.returncode

    soon(last, (line, status), 120)


def certificates(f):
    """httpd's condition passes catalogd and raftd, and outlasts a restart of either."""
    own, https = Path(f.folder, "own.pem"), Path(f.folder, "https.pem")
    tls = {
        "internal_rpc": {"cert_file": certificate(own, 40), "key_file": str(own)},
        "https": {"cert_file": issued(https, -85 * 24), "key_file": str(https)},
    }
    server = f.server("ours", "s1", "dc1", tls=tls, ports={"https": 8501}, **METRICS)
    client = f.client("ours", "c1", "dc1")
    soon = "s1 has a certificate that expires soon: "
    of_https = soon + rf"HTTPS certificate: {https}, valid until 2\S+Z"
    until(client, "certificate-expires", of_https)
    ends_with(server, f"No fault found, 1 warning. {COVERED}1 client and 1 service (none down).")
    contains(command(server).stdout, "\n* " + soon.removesuffix(": ") + "\n  Details: ")
    same((gauge(server, "certificate-expires"), gauge(server, "certificate-expired")), (1, 0))
    same(server.logged().count("Condition raised: kind=certificate-expires"), 1)
    for name in "catalogd", "raftd":
        restart_daemon(server, name, signal.SIGKILL)
        until(client, "certificate-expires", of_https)
    certificate(https, 3)  # a fresh one is no warning, however short
    certificate(own, -1)
    wait_until_cleared(client, "certificate-expires")
    until(client, "certificate-expired", "s1 has an expired certificate: own certificate: .*")
    same(command(client).returncode, 1)
    server.send_signal(signal.SIGSTOP, [server.process.pid])
    server.send_signal(signal.SIGKILL, [server.daemon("catalogd"), server.daemon("httpd")])
    until(server, "daemon-missing", "catalogd .*", "httpd .*")
    until(server, "certificate-expired", "s1 has an expired .*")
    until(client, "certificate-expired", "s1 has an expired .*")


def early_certificates(f):
    own, https, ca = (Path(f.folder, name + ".pem") for name in ("own", "https", "ca"))
    tls = {
        "defaults": {"ca_file": issued(ca, 8)},
        "internal_rpc": {"cert_file": issued(own, 8), "key_file": str(own)},
        "https": {"cert_file": issued(https, 8), "key_file": str(https)},
    }
    server = f.server("ours", "s1", "dc1", tls=tls, ports={"https": 8501})
    kind = "certificate-not-yet-valid"
    texts = (
        rf"s1 has a certificate that is not valid yet: {part}: {file}, valid from \S+Z until \S+Z"
        for part, file in (("CA", ca), ("HTTPS certificate", https), ("own certificate", own))
    )
    until(server, kind, *texts)
    same(command(server).returncode, 1)
    # A CA that begins later may stand beside one that is valid.
    ca.write_text(ca.read_text() + Path(issued(own, -1)).read_text())
    issued(https, -1)
    wait_until_cleared(server, kind)


def root_of_connect(f):
    connect = {"enabled": True, "ca_config": {"root_cert_ttl": "700h"}}
    connect["ca_config"]["intermediate_cert_ttl"] = "600h"
    ca = certificate(Path(f.folder, "ca.pem"), 10)
    server = f.server("ours", "s1", "dc1", connect=connect, ca_file=ca)
    until(server, "certificate-expires", f".*: CA: {ca}, .*", ".*: Connect CA root: valid until .*")


def joins_and_addresses(f):
    """Each server also reaches itself, which is no success."""
    own, other = (f.network.address(f.first + n) for n in range(2))
    settings = {"retry_join": [own, other], "advertise_addr_wan": f.network.address(f.first + 5)}
    first = f.server("ours", "s1", "dc1", 2, encrypt="a" * 21 + "Q==", **settings)
    failed = "s1 has failed to join the cluster: LAN: .*"
    until(first, "join-failed", failed + "connection refused")
    start = "s1 advertises an address on which it does not listen: "
    unbound = [
        start + "WAN gossip: the agent advertises .*:8302, but listens only on .*",
        start + "server port for other datacenters: the agent advertises .*:8300, .*",
    ]
    if network.FAMILY == "both":  # these agents bind all addresses
        unbound = []
    until(first, "address-unbound", *unbound)
    second = f.server("ours", "s2", "dc1", 2, encrypt="b" * 21 + "Q==")
    until(
        second,
        "join-failed",
        "s2 has failed to join the cluster: LAN: .*No installed keys could decrypt.*",
    )
    second.kill()
    Path(second.data, "serf/local.keyring").unlink()
    second.settings["encrypt"] = first.settings["encrypt"]
    second.start()
    wait_until_cleared(first, "join-failed")
    until(second, "address-unbound", *unbound)


def no_backup(f):
    settings = acls.settings({"dns": acls.MASTER})
    server = f.server("ours", "s1", "dc1", **settings)
    clock = Clock(server, f.folder)

    def restart(hours):  # a clock that jumps while the agent runs would be a fault
        server.kill()
        clock.set(int(hours * 3600))
        server.start()
        settle(server, token=acls.MASTER)

    acls.token(server, acls.policy(server, "other", 'acl = "write"'))
    restart(1)
    acls.token(server, acls.policy(server, "backup", 'acl = "write"'))
    restart(3.5)
    for _ in range(2):  # the first call makes the leader look
        same(found(server, "backup-missing"), [])
    restart(4.5)
    until(server, "backup-missing", "s1 has no record of any backup: .* over 3 hours ago, .*")
    done = command(server)
    same((done.returncode, is_calm(done.stdout)), (0, False))
    same(server.cli("snapshot", "backup", "-token=" + acls.MASTER, f.folder + "/b").returncode, 0)
    wait_until_cleared(server, "backup-missing")


def backups_and_services(f):
    settings = {**acls.settings({"dns": acls.MASTER, "agent_master": "here"}), **METRICS}
    server = f.server("ours", "s1", "dc1", **settings)
    client = f.client("ours", "c1", "dc1", **settings)
    covered = COVERED + "1 client and "
    ends_with(client, f"No fault found. {covered}1 service (none down).")

    def backup(agent, folder, *flags):
        return agent.cli("snapshot", "backup", "-token=" + acls.MASTER, *flags, folder).returncode

    for agent in server, client:
        same(backup(agent, f.folder + "/no/such"), 1)
    failed = " reports a failed backup: mkdir .*/no/such: no such file or directory"
    until(client, "backup-fails", "c1" + failed, "s1" + failed)
    looker = acls.token(server, acls.policy(server, "looks", 'agent_prefix "" { policy = "read" }'))
    until(client, "backup-fails", "c1" + failed, token=looker["SecretID"])
    same(acls.outcome(server, looker["SecretID"], "agent/backup", "PUT"), acls.DENIED)
    contains(acls.outcome(server, acls.MASTER, "agent/backup?error=" + "x" * 513, "PUT"), "longer")
    wait_for(
        "a backup through the client ends both warnings",
        lambda: backup(client, f.folder + "/good") == 0 and not found(client, "backup-fails"),
        every=1,
    )

    def register(node, service, status, of_service=True):
        check = {"Name": service, "Status": status, "ServiceID": service if of_service else ""}
        body = {"Node": node, "Address": "127.0.0.1", "Service": {"Service": service}}
        acls.manage(server, "PUT", "catalog/register", {**body, "Check": check})

    register("a", "web", "critical")
    register("b", "web", "warning")
    register("a", "db", "critical")
    register("c", "mail", "critical", of_service=False)
    for agent in server, client:
        ends_with(agent, f"{BUT}2 services are down. {covered}4 services (2 down: db, mail).")
    rules = 'operator = "read" service "web" { policy = "read" } node "a" { policy = "read" }'
    some = acls.token(
        server, acls.policy(server, "some", rules), {"ID": looker["Policies"][0]["ID"]}
    )
    for agent in server, client:
        seen = "0 clients visible to this token and 1 service visible to this token (1 down: web)."
        ends_with(agent, f"{BUT}1 service is down. {COVERED}{seen}", token=some["SecretID"])
    line = (
        "Cannot tell whether the cluster is healthy. Checked this agent and 1 client. "
        "Services were not counted. "
        "Give a valid token with agent:read and operator:read in -token or CONSUL_HTTP_TOKEN, "
        "or run this as root on an agent's machine."
    )
    ends_with(client, line, 2, "here")
    for start in range(0, 576, 64):  # so many are counted in the worker
        sets = [{"Node": "c", "Service": {"Service": f"x{n:03}"}} for n in range(start, start + 64)]
        acls.manage(server, "PUT", "txn", [{"Service": {"Verb": "set", **one}} for one in sets])
    for agent in server, client:
        down = "578 down: db, mail, x000, x001, x002 and 573 more"
        ends_with(agent, f"{BUT}578 services are down. {covered}580 services ({down}).")
    same(backup(server, f.folder + "/good", "-overdue=1s"), 0)
    until(client, "backup-overdue", "The backup is overdue")
    wait_for("the gauge", lambda: gauge(server, "backup-overdue") == 1, 120, 0.5)


def replication(f):
    """The secondary datacenter starts before the primary one, and outlives it."""
    settings = {**acls.settings({"replication": acls.MASTER}), "connect": {"enabled": True}}
    primary_address = f.network.address(f.first + 1)
    second = f.server("ours", "s2", "dc2", retry_join_wan=[primary_address], **settings)
    failed = "s2 cannot replicate from the primary datacenter: {}: No path to datacenter"
    parts = "config entries", "intentions", "roots of the CA"
    until(second, "replication-fails", *map(failed.format, parts))
    same(command(second).returncode, 1)
    until(second, "join-failed", "s2 has failed to join the cluster: WAN: .*")
    primary = f.server("ours", "s1", "dc1", **settings)
    wait_until_cleared(second, "replication-fails")
    wait_until_cleared(second, "join-failed")
    second.wait_for_log('started ACL replication: type="ACL policies"')
    primary.kill()
    wait_for("ACLs", lambda: "ACL policies: " in str(found(second, "replication-fails")), 120, 1)


def daemons(f):
    """A lease on its keyring holds gossipd in its start."""
    server = f.server("ours", "s1", "dc1", encrypt="a" * 21 + "Q==", **METRICS)
    server.settle()
    with Path(server.data, "serf/local.keyring").open("r+") as keyring:
        fcntl.fcntl(keyring, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        server.send_signal(signal.SIGKILL, [server.daemon("gossipd")])
        until(server, "daemon-starts", "gossipd is still starting", token="any")
        same(gauge(server, "daemon-starts"), 1)
    wait_until_cleared(server, "daemon-starts", token="any")
    release = json.loads(server.cli("version", "-format=json").stdout)["Release"].encode()
    with Path(server.find_run_dir(), "metrics/dnsd").open("r+b") as page:
        page.seek(page.read().rindex(release + b"\0"))
        page.write(b"1.0\0")  # as a daemon of that release would have
    until(server, "releases-differ", "The daemons run different releases: .*, but dnsd runs 1.0")
    same(gauge(server, "releases-differ"), 1)


def central_settings(f):
    """Only what would change a proxy counts."""
    server = f.server("ours", "s1", "dc1", connect={"enabled": True})
    server.settle()

    def write(kind, name, **fields):
        entry = {"Kind": kind, "Name": name, **fields}
        acls.expect("ok", server, acls.MASTER, "config", "PUT", entry)

    def register(name, **proxy):
        service = {"Name": name, "Connect": {"SidecarService": {"Proxy": proxy}}}
        acls.manage(server, "PUT", "agent/service/register", service)

    def lacks(**names):
        form = (
            "s1 ignores central proxy settings: {}-sidecar-proxy: .* this proxy does not receive {}"
        )
        until(server, "proxy-central-off", *(form.format(*pair) for pair in names.items()))

    write("service-defaults", "db", Protocol="tcp")
    write("service-defaults", "api", Protocol="http", Expose={"Checks": True})
    limits = {"Defaults": {"Limits": {"MaxConnections": 5}}}
    write("service-defaults", "web", UpstreamConfig=limits, MeshGateway={"Mode": "local"})
    register("db")
    register("api")
    register("web", Upstreams=[{"DestinationName": "api", "LocalBindPort": 9191}])
    lacks(api="protocol, Expose", web="limits of api, MeshGateway of api")
    contains(server.logged(), "api-sidecar-proxy: enable_central_service_config is off")
    same(command(server).returncode, 0)
    register("api", Config={"protocol": "http"}, Expose={"Checks": True})
    acls.manage(server, "PUT", "agent/service/deregister/web")
    lacks()
    write("proxy-defaults", "global", Config={"bind_port": 1}, AccessLogs={"Enabled": True})
    lacks(api="bind_port, AccessLogs", db="bind_port, AccessLogs")
    acls.manage(server, "DELETE", "config/proxy-defaults/global")
    lacks()


def laggard(f):
    """A new server gets no entries while the leader's catalogd cannot add it."""
    leader = f.server("ours", "s1", "dc1", autopilot={"max_trailing_logs": 1})
    client = f.client("ours", "c1", "dc1", autopilot={"max_trailing_logs": 1})
    client.settle()
    held = [leader.process.pid, leader.daemon("catalogd")]
    leader.send_signal(signal.SIGSTOP, held)
    f.client("ours", "s2", "dc1", server=True)
    until(client, "server-lags", r"s2 is lagging: it is \d+ Raft log entries behind the leader")
    leader.send_signal(signal.SIGCONT, held)
    wait_until_cleared(client, "server-lags")


signal.signal(signal.SIGIO, signal.SIG_IGN)  # tells the holder of a lease that somebody waits
run_named_cases(
    {
        "a replication that fails": (replication,),
        "a backup that fails, and services that are down": (backups_and_services,),
        "a cluster that has never made a backup": (no_backup,),
        "certificates that end, told by every agent": (certificates,),
        "certificates and a CA that are not valid yet": (early_certificates,),
        "a join that fails, and an address that is not bound": (joins_and_addresses,),
        "a CA and the root of Connect end": (root_of_connect,),
        "a daemon that starts, and one of another release": (daemons,),
        "a server that lags": (laggard,),
        "central settings that an agent leaves out": (central_settings,),
    }
)
