#!/usr/bin/env python3
"""What port 8300 tells to servers, to operators and to other callers."""

import itertools
import json
import socket
import ssl
import time
from pathlib import Path

from harness import acls, api, wire
from harness.acls import DENIED, MASTER, manage
from harness.cases import run_cases
from harness.clusters import secured
from harness.comparisons import contains, same
from harness.conditions import command, until
from harness.waits import wait_for

FLOOR = "Failing instances of a service still get traffic: "


def call(stage, role, server, method, **request):
    """Call with the certificate of a server ("s") or of a client ("c")."""
    stem = Path(stage.certificates, "dc1", role, "certs")
    context = ssl.create_default_context(cafile=stem / "agent-ca.pem")
    context.load_cert_chain(stem / "agent.pem", stem / "agent-key.pem")
    with socket.create_connection((server.address, 8300), 30) as plain:
        plain.sendall(b"\3")
        with context.wrap_socket(plain, server_hostname="server.dc1.consul") as peer:
            peer.sendall(b"\0" + wire.pack({"ServiceMethod": method}) + wire.pack(request))
            with peer.makefile("rb") as stream:
                return wire.unpack(stream)["Error"] or wire.unpack(stream)


def callers(f):
    """causes go only to servers and operators, and two methods only to servers"""
    stage, client = secured(f)
    _, operator = stage.token("op", 'operator = "read" agent_prefix "" { policy = "read" }')
    _, weak = stage.token("weak", 'agent_prefix "" { policy = "read" }')
    for status in "passing", "critical":
        check = {"Name": "up", "ServiceID": "payroll", "Status": status}
        body = {"Node": "far", "Address": "192.0.2.1", "Service": {"Service": "payroll"}}
        manage(client, "PUT", "catalog/register", {**body, "Check": check})
    manage(client, "PUT", "catalog/floors/payroll?percent=50")
    cause = FLOOR + "the service payroll has 0 of 1 instances healthy.*"
    until(stage.follower(), "floor-holds", cause)

    def told(role, method, **request):
        return json.dumps([call(stage, role, one, method, **request) for one in stage.servers])

    wait_for("the cause", lambda: "payroll" in told("s", "Status.RaftStats"))
    contains(told("c", "Status.Causes", Token=operator["SecretID"]), "payroll")
    contains(told("c", "Status.RaftStats"), "floor-holds")
    contains(told("s", "Status.RaftStats"), "acl.default_policy")
    assert "acl.default_policy" not in told("c", "Status.RaftStats")
    for method, secret in itertools.product(("RaftStats", "Causes"), ("", weak["SecretID"])):
        assert "payroll" not in told("c", "Status." + method, Token=secret), method
    for_servers = {
        "Status.Compare": "Digests",
        "Status.Quota": "Bytes",
        "Status.Dropped": "Servers",
        "Status.Witness": "Heard",
        "Shared.Probe": "Alone",
        "Shared.List": "Services",
    }
    for method, field in for_servers.items():
        contains(told("s", method), field)
        same(told("c", method, Token=MASTER).count(DENIED), 3)

    # Without a token of its own, `status` at a client has only that of the agent.
    until(client, "floor-holds", cause)
    manage(client, "PUT", "agent/token/agent", {"Token": weak["SecretID"]})
    until(client, "floor-holds", FLOOR + "to see the cause, .* operator:read")
    assert "why payroll" not in command(client).stdout
    until(client, "floor-holds", cause, token=operator["SecretID"])


def rest(f):
    """Status.Compare cannot make a server hash without rest"""
    server = f.server("ours", "s1", "dc1")
    acls.expect("ok", server, MASTER, "kv/ready", "PUT", 1)
    hashed, begun = set(), time.monotonic()

    def ask():
        api.put(server, "ready", "1")
        index = wire.call(server, "Status.RaftStats")["LastIndex"]
        digests = wire.call(server, "Status.Compare", Index=index)["Digests"]
        hashed.update(one["Index"] for one in digests or [])
        return len(hashed) >= 4

    wait_for("four digests", ask, every=0.02)
    assert time.monotonic() - begun >= 3 * 0.5, hashed


if __name__ == "__main__":
    run_cases(callers, rest)
