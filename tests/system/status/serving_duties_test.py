#!/usr/bin/env python3
"""The duties of catalogd and dnsd that fail or hang, and the requests that must not fail them."""

import fcntl
import os
import re
import signal
import time
import uuid
from pathlib import Path

from harness import acls
from harness.api import attempt
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import (
    METRICS,
    certificate,
    command,
    found,
    gauges,
    kinds,
    until,
    wait_until_cleared,
)
from harness.waits import soon, wait_for

RAISED = "Condition raised: kind=duty-fails cause="


def raised(agent):
    return re.findall("Condition raised: (.*)", agent.logged())


def resolve(agent, name):
    return agent.dig("+tries=1", "+time=2", name)


def repeat_until(agent, work, *duties):
    """Repeat the work until the agent has raised a fault for each of the duties."""

    def is_raised():
        work()
        return all(f'{RAISED}"{duty}' in agent.logged() for duty in duties)

    try:
        wait_for("", is_raised, 120, 1)
    except AssertionError:
        raise AssertionError(f"wanted {duties}, got {raised(agent)}") from None


def forwarding(f):
    """a client whose server takes no calls fails at answering, until the server does again"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "c1", "dc1")
    client.settle()
    stopped = [server.process.pid, server.daemon("catalogd")]
    server.send_signal(signal.SIGSTOP, stopped)
    repeat_until(client, lambda: attempt(client, "PUT", "kv/a"), "answering HTTP writes")
    server.send_signal(signal.SIGCONT, stopped[::-1])
    client.wait_for_path("dc1")
    wait_until_cleared(client, "duty-fails")


def no_pile(f):
    """without a leader, status names that, and not the duties that fail for it"""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    slow = {"probe_interval": "10m"}  # the client goes on knowing its server
    client = f.client(
        "ours", "c1", "dc1", gossip_lan=slow, **METRICS, **acls.settings(down_policy="allow")
    )
    acls.expect("ok", client, acls.MASTER, "acl/token/self")
    server.kill()

    def work():
        resolve(client, "web.service.consul")
        attempt(client, "PUT", "kv/a")
        attempt(client, "GET", f"agent/self?token={uuid.uuid4()}")

    repeat_until(client, work, "answering HTTP writes", "answering DNS", "resolving tokens")
    until(client, "no-leader", "No leader: .*")
    for duty in "answering HTTP writes", "answering DNS", "resolving tokens":
        assert duty not in command(client).stdout, duty
    soon(lambda: gauges(client) == kinds(client), True)


def dns(f):
    """an agent whose token for DNS is unknown fails at answering DNS"""
    server = f.server("ours", "s1", "dc1", **acls.settings({"default": str(uuid.uuid4())}))
    acls.expect("ok", server, acls.MASTER, "acl/token/self")
    repeat_until(server, lambda: resolve(server, "consul.service.consul"), "answering DNS")
    until(
        server, "duty-fails", "s1 has a failing task: answering DNS: .*tokens.dns.*: ACL not found"
    )
    same(command(server).returncode, 1)
    acls.manage(server, "PUT", "agent/token/default", {"Token": acls.MASTER})
    contains(resolve(server, "consul.service.consul"), "NOERROR")
    wait_until_cleared(server, "duty-fails")


def secondary(f):
    """a secondary whose primary hangs reports its replication, and that it resolves no tokens"""
    slow = {"probe_interval": "10m"}  # gossip does not notice the hang
    settings = {**acls.settings({"replication": acls.MASTER}), "gossip_wan": slow}
    primary = f.server("ours", "p1", "dc1", **settings)
    server = f.server("ours", "s1", "dc2", wan=primary, **settings)
    acls.expect("ok", primary, acls.MASTER, "acl/token/self")
    stopped = [primary.process.pid, primary.daemon("gossipd"), primary.daemon("raftd")]
    index = acls.policy(primary, "copied", "")["ModifyIndex"]
    wait_for("the copy", lambda: server.call("GET", "acl/replication")["ReplicatedIndex"] >= index)
    primary.send_signal(signal.SIGSTOP, stopped)
    repeat_until(
        server, lambda: attempt(server, "GET", f"kv/a?token={uuid.uuid4()}"), "resolving tokens"
    )
    contains(str(found(server, "duty-fails")), "s1 has a failing task: resolving tokens: ")
    wait_for("replication fails", lambda: found(server, "replication-fails"), 120, 0.5)


def auto_encrypt(f):
    """a client that is refused its certificate fails at auto_encrypt"""
    folder = Path(f.folder)
    pem = certificate(folder / "s1.pem", 100)
    tls = {"ca_file": pem, "verify_outgoing": True}
    more = {"cert_file": pem, "key_file": pem, "auto_encrypt": {"allow_tls": True}}
    f.server("ours", "s1", "dc1", connect={"enabled": True}, **tls, **more, **acls.settings())
    settings = acls.settings({"agent": "", "agent_master": "here"})
    client = f.client("ours", "c1", "dc1", auto_encrypt={"tls": True}, **tls, **settings)
    refused = "c1 has a failing task: getting a certificate through auto_encrypt: Permission denied"
    wait_for("the fault", lambda: refused in str(found(client, "duty-fails")), 120, 1)
    client.call("PUT", "agent/token/agent?token=here", {"Token": acls.MASTER})
    wait_until_cleared(client, "duty-fails")


def backup(f):
    """a backup that has held its folder for hours is reported by the next run"""
    server = f.server("ours", "s1", "dc1")
    server.settle()
    path = Path(f.folder, ".proconsul-lock")
    with path.open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        contains(server.cli("snapshot", "backup", f.folder).stderr, "Another backup")
        same(found(server, "backup-fails"), [])
        os.utime(path, (0, time.time() - 7200))
        same(server.cli("snapshot", "backup", f.folder).returncode, 1)
        until(server, "backup-fails", ".*: an earlier backup run has kept .* for 12. min, .* stuck")
    same(server.cli("snapshot", "backup", f.folder).returncode, 0)
    wait_until_cleared(server, "backup-fails")
    assert time.time() - path.stat().st_mtime < 3600, "a run notes its start"


def bad_requests(f):
    """bad requests fail no duty"""
    settings = acls.settings({"default": acls.MASTER})
    server = f.server("ours", "s1", "dc1", **settings)
    client = f.client("ours", "c1", "dc1", **settings)
    acls.expect("ok", client, acls.MASTER, "kv/ready", "PUT", 1)
    paths = ["kv/a?dc=none", "kv/a?dc=No%20cluster%20leader", "kv/a?index=EOF", "kv/a?token=root"]
    paths += ["kv/a?token=" + "x" * 3000, "query/EOF/execute", "session/info/EOF"]
    paths += ["catalog/nodes?filter=(", "kv/ready?index=999999&wait=1s"]
    names = ["web.service.dc2", "_._tcp.service", "none.query", r"\000\255.node", "a.node.none"]
    # The JSON decoder calls an empty or cut body "EOF", like a broken connection.
    writes = "catalog/register", "txn", "query", "acl/token", "config", "connect/intentions"
    bodies = [(path, body) for path in writes for body in ("", '{"Name":')]
    bodies += [("snapshot", client.ask("GET", "/v1/snapshot").body[:-5])] * 2
    end = time.monotonic() + 28  # longer than any of these duties may fail
    while time.monotonic() < end:
        for path in paths:
            attempt(client, "GET", path)
        for path, body in bodies:
            attempt(client, "PUT", path, body)
        for name in names:
            resolve(client, name + ".consul")
    for agent in server, client:
        assert RAISED not in agent.logged(), agent.name


if __name__ == "__main__":
    run_cases(secondary, no_pile, bad_requests, forwarding, auto_encrypt, dns, backup)
