#!/usr/bin/env python3
"""Enrolled agents renew their certificates: under load, after outages, and with wrong clocks."""

import contextlib
import os
import re
import signal
import socket
import ssl
import subprocess
import time

from enroll_clocks import DAY, HOUR, OPEN, clocked, life_left, until_it_lasts

from harness import conditions
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.enrollment import MASTER, EnrolledCluster, manage, managed
from harness.processes import DAEMONS, restart_daemon
from harness.programs import OURS
from harness.restarts import KILL, MAY_FAIL, NONE
from harness.waits import wait_for
from harness.workload import Connection, Load

RENEWED = "renewed the certificate"
DUTY = " has a failing task: renewing the certificate of this enrolled agent: "
# The users of harness/workload.py need Connect, and may do everything.
SERVING = {
    "connect": {"enabled": True},
    "acl": OPEN,
    "performance": {"raft_multiplier": 5, "leave_drain_time": "1s"},
}


@contextlib.contextmanager
def loaded(site, agents):
    """Run users that never retry at these agents."""
    web = {"Name": "web", "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}}

    def is_ready(agent):
        passing = agent.get("/v1/health/service/web?passing") or ()
        return len(passing) == len(agents) and agent.get("/v1/agent/connect/ca/leaf/web")

    for agent in agents:
        site.wait_for_write(agent)
        same(manage(agent, "PUT", "agent/service/register", web).status, 200)
    wait_for("the service", lambda: all(map(is_ready, agents)))
    wait_for("three voters", lambda: voters(site) == 3)
    context = ssl.create_default_context(cafile=site.ca)
    context.check_hostname = False
    load = Load(agents, MASTER, context, Connection(site.servers[2].address, MASTER))
    try:
        load.start()
        yield load
    finally:
        load.is_going = False


def voters(site):
    raft = site.alive().get("/v1/operator/raft/configuration") or {"Servers": ()}
    return sum(server["Voter"] for server in raft["Servers"])


def failures(load, excused=NONE):
    """Returns the failed requests, once each user has had another good answer."""
    load.wait(load.users)
    failed = [s for s in load.take() if s.failure and s.kind not in excused]
    return [f"{s.user.name}: {s.request}: {s.failure}" for s in failed]


def ten_renewals(f):
    "a cluster under load renews ten times with new keys, through a change of leader"
    site = EnrolledCluster(f, 3, shared=SERVING, cert_ttl="12s")
    client = site.client("c1")
    seen = {agent: set() for agent in f.agents}

    def have_renewed(count):
        for agent, certificates in seen.items():
            certificates.add(site.served(agent, as_der=True))
            assert None not in certificates, f"{agent.name} has no valid certificate"
        return all(len(certificates) > count for certificates in seen.values())

    with loaded(site, (site.servers[0], client)) as load:
        wait_for("five renewals", lambda: have_renewed(5), 120, 1)
        former = site.leader()
        managed(former, "POST", "operator/raft/transfer-leader")
        wait_for("another leader", lambda: site.leader() is not former)
        wait_for("ten renewals", lambda: have_renewed(10), 120, 1)
        same(failures(load), [])
    certificates = set().union(*seen.values())
    keys = {re.search(b"(?s)\x03\x42\x00\x04.{64}", one).group() for one in certificates}
    same(len(keys), len(certificates))


def restarts(f):
    "a daemon that restarts fails no request that it would not fail with certificate files"
    site = EnrolledCluster(f, 3, shared=SERVING)
    server, client = site.servers[0], site.client("c1")
    with loaded(site, (server, client)) as load:
        for agent in server, client:
            load.rush()
            command = [OURS, "restart", "-run-dir=" + agent.find_run_dir()]
            done = subprocess.run(command, capture_output=True, text=True)
            assert done.returncode == 0, done.stdout + done.stderr
            same(manage(agent, "PUT", "agent/reload").status, 200)
            same(failures(load), [])
            for daemon in DAEMONS:
                load.rush()
                restart_daemon(agent, daemon, signal.SIGKILL)
                same(failures(load, MAY_FAIL.get((daemon, KILL), (NONE,))[0]), [])
    for agent in f.agents:
        same(re.findall(".*(?:tls: |x509: ).*", agent.logged()), [])


def early_callers(f):
    "the TLS ports of a new httpd let callers wait until it has its certificate"
    site = EnrolledCluster(f, shared={"ports": {"https": 8501, "grpc": 8502}})
    server, context = site.alive(), ssl.create_default_context(cafile=site.ca)
    catalogd = server.daemon("catalogd")
    os.kill(catalogd, signal.SIGSTOP)
    restart_daemon(server, "httpd", signal.SIGKILL)
    with contextlib.ExitStack() as stack:
        peers = []
        for port in 8501, 8502:
            plain = socket.create_connection((server.address, port), 30)
            options = {"server_hostname": "localhost", "do_handshake_on_connect": False}
            peers.append(stack.enter_context(context.wrap_socket(plain, **options)))
            peers[-1].setblocking(False)
            with contextlib.suppress(ssl.SSLWantReadError):
                peers[-1].do_handshake()
        for _ in range(3):  # each takes httpd a turn
            same(server.ask_once_up("GET", "/nothing", None).status, 404)
        os.kill(catalogd, signal.SIGCONT)
        for peer in peers:
            peer.settimeout(30)
            peer.do_handshake()


def switched_off(f):
    "a cluster that was off beyond its certificates' end comes back by itself, in any order"
    site = EnrolledCluster(f, 3, clocked(f))
    first, client = site.servers[0], site.client("c1", prepare=clocked(f))
    secret = client.settings["enroll"]["secret"]
    wait_for("its record", lambda: "IssuedCert" in site.certify("c1", secret, server=first))
    for agent in f.agents:
        agent.stop()
        agent.clock.set(100 * DAY)
    for agent in client, first:
        agent.start()

    def reads_stale():
        return manage(client, "GET", "kv/ready?stale").status == 200

    # One server of three has no leader, and cannot know whether the client was removed.
    until_it_lasts(site, client, 100 * DAY)
    assert life_left(site, client) <= 100 * DAY + HOUR
    wait_for("a stale read", reads_stale)
    for agent in site.servers[1:]:
        agent.start()
    site.wait_for_write(client)
    client.clock.sleep(HOUR)
    until_it_lasts(site, client, 129 * DAY)


def clocks(f):
    "certificates follow a suspend, clocks that differ or are set, and a clock that stood still"
    site = EnrolledCluster(f, 1, clocked(f, 10 * DAY))
    server = site.alive()
    ahead = site.client("c1", prepare=clocked(f, 17 * DAY))
    behind = site.client("c2", prepare=clocked(f, 3 * DAY))
    for agent in f.agents:
        same(agent.logged().count(RENEWED), 0)
    server.clock.set(40 * DAY)
    until_it_lasts(site, server, 69 * DAY)
    ahead.clock.sleep(30 * DAY)
    until_it_lasts(site, ahead, 69 * DAY)

    # By its own clock, the other client's certificate is still good for weeks.
    server.clock.set(45 * DAY)
    restart_daemon(server, "raftd", signal.SIGKILL)
    site.wait_for_write(behind)
    until_it_lasts(site, behind, 74 * DAY)


def clock_before_ca(f):
    "status at any agent names a server that cannot sign, until its clock is corrected"
    site = EnrolledCluster(f, 1, clocked(f))
    server, client = site.alive(), site.client("c1")
    server.clock.set(-400 * DAY)
    conditions.until(server, "duty-fails", f"s1{DUTY}the agents' CA is not yet valid.*")
    contains(str(conditions.found(client, "duty-fails", MASTER)), "s1" + DUTY)
    assert site.served(server), "it has dropped its certificate"
    contains(conditions.command(server).stdout, "renews its certificate by itself")
    server.clock.set(0)
    conditions.wait_until_cleared(server, "duty-fails")
    conditions.wait_until_cleared(client, "duty-fails", token=MASTER)


def old_ca(f):
    "a certificate spans less than Apple's 825 days, however old the CA is"
    site = EnrolledCluster(f, prepare=clocked(f, 900 * DAY))
    pem = ssl.get_server_certificate((site.alive().address, 8501))
    shown = subprocess.check_output(["openssl", "x509", "-noout", "-dates"], input=pem, text=True)
    begin, end = (ssl.cert_time_to_seconds(line.split("=")[1]) for line in shown.splitlines())
    same(round((end - begin) / DAY), 365 + 30)


def failing_renewal(f):
    "status warns while a client's renewal fails, with the cause"
    site = EnrolledCluster(f, 1, clocked(f), {"acl": OPEN})
    server, client = site.alive(), site.client("c1", prepare=clocked(f))
    accessor = managed(server, "PUT", "acl/token", {})["AccessorID"]
    record = {"Role": "client", "AccessorID": accessor, "Secret": "0" * 64}
    managed(server, "PUT", "operator/enroll/machines/c1", record)
    for agent in server, client:
        agent.clock.sleep(24 * DAY)
    cause = f"c1{DUTY}.*this machine is not enrolled.*"
    conditions.until(client, "duty-fails", cause)
    conditions.until(client, "duty-fails", cause, token=MASTER)
    site.wait_for_write(client)

    record["Secret"] = client.settings["enroll"]["secret"]
    managed(server, "PUT", "operator/enroll/machines/c1", record)
    until_it_lasts(site, client, 53 * DAY)
    conditions.wait_until_cleared(client, "duty-fails")


def without_leader(f):
    "a client keeps its certificate rather than take a shorter one from a server without a leader"
    site = EnrolledCluster(f, 2, clocked(f))
    client = site.client("c1", prepare=clocked(f))
    until_it_lasts(site, client, 29 * DAY)
    site.servers[0].kill()
    wait_for("no leader", lambda: site.alive().get("/v1/status/leader") == "")
    for agent in f.agents:
        agent.clock.sleep(23 * DAY)
    client.wait_for_log("the server has lost contact with the leader")
    assert life_left(site, client) > 29 * DAY
    site.servers[0].start()
    until_it_lasts(site, client, 52 * DAY)


def hanging_server(f):
    "a client soon gives up a server that hangs, and gets its certificate from the next one"
    site = EnrolledCluster(f, 3, clocked(f))
    client = site.client("c1", prepare=clocked(f))
    raftds = {server.host: server.daemon("raftd") for server in site.servers}
    known, begun = len(client.logged()), time.monotonic()
    client.send_signal(signal.SIGSTOP, raftds.values())
    for agent in f.agents:
        agent.clock.sleep(23 * DAY)
    failure = re.compile(r"failed to get a certificate: server=(\S+):8300")
    first = wait_for("a failure", lambda: failure.search(client.logged(), known)).group(1)
    assert time.monotonic() - begun < 10, "too slow: the client has waited for its first server"
    del raftds[first]
    client.send_signal(signal.SIGCONT, raftds.values())
    until_it_lasts(site, client, 52 * DAY)


if __name__ == "__main__":
    run_cases(
        ten_renewals,
        restarts,
        clock_before_ca,
        old_ca,
        failing_renewal,
        early_callers,
        switched_off,
        clocks,
        without_leader,
        hanging_server,
    )
