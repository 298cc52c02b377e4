#!/usr/bin/env python3
"""What a floor does to the answers about a service: proconsul-protect(1)."""

import json
from concurrent.futures import ThreadPoolExecutor

from harness import api, network, wire
from harness.cases import run_in_order
from harness.clusters import MEASURED
from harness.comparisons import same
from harness.federation import Federation
from harness.tap import Tap
from harness.waits import soon, wait_for

HEADER = "X-Consul-Floor"


def check(name, status, **fields):
    return {"CheckID": name, "Name": "up", "ServiceID": name, "Status": status, **fields}


def put(server, name, status, node="far", **fields):
    """Register an instance such as web-1, whose number is its port, with one check."""
    service, number = name.rsplit("-", 1)
    instance = {"Service": service, "ID": name, "Port": int(number), **fields}
    body = {"Node": node, "Address": "192.0.2.1", "Service": instance}
    server.call("PUT", "catalog/register", {**body, "Check": check(name, status)})


def fail(server, *names, **fields):
    for name in names:
        put(server, name, "passing", **fields)
        put(server, name, "critical", **fields)


def protect(server, service, percent=50):
    server.call("PUT", f"catalog/floors/{service}?percent={percent}")


def ports_in(answer):
    """Returns the ports of the instances in an answer, and its header."""
    rows = answer.json()
    rows = rows["Nodes"] if isinstance(rows, dict) else rows
    return sorted(row["Service"]["Port"] for row in rows), answer.headers[HEADER]


def ports(agent, path):
    return ports_in(agent.ask_once_up("GET", "/v1/" + path, None))


def srv(agent, name):
    """Returns the ports that DNS gives with a weight above 0."""
    lines = [line.split() for line in agent.dig("+short", "+tcp", name, "SRV").splitlines()]
    return sorted(int(line[2]) for line in lines if line[1] == "1")


def status(agent):
    return agent.cli("status").stdout


def all_readers(server, client, far):
    """all readers get the failing instances, and blocking reads wake"""
    fail(server, "web-1", "web-2", "web-3")
    put(server, "web-4", "critical")
    server.call("POST", "query", {"Name": "q", "Service": {"Service": "web"}})
    path = "health/service/web?passing"
    readers = [(server, path), (client, path), (client, path + "&stale"), (far, path + "&dc=dc1")]

    def change(action, wanted, header):
        with ThreadPoolExecutor(4) as pool:
            waiting = [api.block(pool, *reader) for reader in readers]
            action()
            for one in waiting:
                same(ports_in(one.result(60)), (wanted, header))
        for agent in server, client, far:
            soon(lambda a=agent: srv(a, "web.service.dc1.consul"), wanted)
        soon(lambda: ports(client, path + "&cached"), (wanted, header))
        same(ports(client, "query/q/execute"), (wanted, header))
        same(srv(client, "q.query.consul"), wanted)

    soon(lambda: len(client.call("GET", "health/service/web?stale")), 4)
    soon(lambda: ports(client, path + "&stale"), ([], None))
    same(srv(client, "web.service.consul"), [])
    change(lambda: protect(server, "WEB"), [1, 2, 3], "50")
    same({one["Status"] for one in client.call("GET", "health/checks/web")}, {"critical"})
    wait_for("the condition", lambda: "WEB has 0 of 3 instances healthy" in status(client))
    for agent in server, client:
        warnings = json.loads(agent.cli("status", "-format=json").stdout)["Warnings"]
        (warning,) = (one for one in warnings if one["Kind"] == "floor-holds")
        assert warning["Text"].startswith("Failing instances of a service"), warning
        same(warning["Advice"].partition(" to see ")[0], "Run `proconsul why WEB`")
    soon(lambda: api.metric(server, "floor_holding"), 1)
    for name in "web", "q.query.consul":
        told = json.loads(client.cli("why", "-format=json", name).stdout)
        same(told["Verdict"], "found")
        assert "floor-holds" in [one["Cause"] for one in told["Findings"]], told
        same([one["ServiceID"] for one in told["Findings"] if one["KeepsOut"]], ["web-4"])
    change(lambda: put(server, "web-1", "passing"), [1, 2, 3], "50")
    change(lambda: put(server, "web-2", "passing"), [1, 2], None)
    wait_for("no condition", lambda: "instances healthy" not in status(client))
    same(api.metric(server, "floor_holding"), 0)
    change(lambda: protect(server, "web", 100), [1, 2, 3], "100")
    change(lambda: server.call("DELETE", "catalog/floors/web"), [1, 2], None)


def selection(server, client, _):
    """the share is judged after tags and filters, and over all rows of a long list"""
    protect(server, "db")
    fail(server, "db-1", Tags=["a"])
    for name in "db-2", "db-3":
        put(server, name, "passing")
    server.call("POST", "query", {"Name": "a", "Service": {"Service": "db", "Tags": ["a"]}})
    same(ports(client, "health/service/db?passing"), ([2, 3], None))
    for path in "health/service/db?passing&tag=a", "query/a/execute":
        same(ports(client, path), ([1], "50"))
    same(ports(client, "health/service/db?passing&filter=Service.Port!=3"), ([2], None))
    same(ports(client, "health/service/db?passing&filter=Service.Port==1"), ([1], "50"))
    soon(lambda: srv(client, "a.db.service.consul"), [1])

    numbers, path = list(range(1, 41)), "health/service/long?passing&stale"
    large = {"Meta": {f"k{n}": "x" * 500 for n in range(16)}}
    for number in numbers:
        put(server, f"long-{number}", "passing", **large)
    soon(lambda: ports(client, path), (numbers, None))
    protect(server, "long", 96)
    put(server, "long-1", "critical", **large)
    soon(lambda: ports(client, path), (numbers[1:], None))
    put(server, "long-2", "critical", **large)
    soon(lambda: ports(client, path), (numbers, "96"))


def sidecars(server, client, _):
    """sidecars are kept, but nothing that is in maintenance or out of traffic"""
    for number in 1, 2, 3:
        own = {"TTL": "1h", "Status": "passing", "CheckID": f"api-{number}"}
        alias = {"Name": "alias", "AliasService": f"api-{number}"}
        connect = {"SidecarService": {"Port": 10 + number, "Checks": [alias]}}
        body = {"Name": "api", "ID": f"api-{number}", "Port": number, "Check": own}
        client.call("PUT", "agent/service/register", {**body, "Connect": connect})

    def given():
        return [ports(client, f"health/{k}/api?passing&stale")[0] for k in ("service", "connect")]

    soon(given, [[1, 2, 3], [11, 12, 13]])
    for number in 1, 2, 3:
        client.call("PUT", f"agent/check/fail/api-{number}")
    soon(given, [[], []])
    protect(server, "api")
    soon(given, [[1, 2, 3], [11, 12, 13]])
    client.call("PUT", "agent/service/maintenance/api-1?enable=true")
    soon(given, [[2, 3], [12, 13]])
    server.call("PUT", "catalog/maintenance/c1/api-2?enable=true")
    soon(given, [[3], [13]])
    client.call("PUT", "agent/maintenance?enable=true")
    soon(given, [[], []])


def removals(server, *_):
    """the leader tells agents whether a floor holds for an instance that is due for removal"""

    def holds(name):
        return wire.call(server, "Catalog.FloorHolds", Node="far", ServiceID=name)

    fail(server, "due-1", "due-2")
    same(holds("due-1"), False)
    protect(server, "DUE")
    soon(lambda: [holds(name) for name in ("due-1", "due-2", "none-1")], [True, True, False])
    put(server, "due-2", "passing")
    soon(lambda: holds("due-1"), False)


def gone(server, client, _):
    """an instance goes beside a healthy one, but only if its agent says that it is gone"""

    def holds(check):
        return wire.call(server, "Catalog.FloorHolds", Node="c1", ServiceID="silent", CheckID=check)

    client.call("PUT", "agent/maintenance?enable=false")
    protect(server, "left", 100)
    for name, ttl in ("last", "1h"), ("silent", "1s"):
        check = {"TTL": ttl, "CheckID": name, "Status": "passing"}
        client.call("PUT", "agent/service/register", {"Name": "left", "ID": name, "Check": check})
    soon(lambda: (holds(""), holds("silent")), (True, False))
    client.call("PUT", "agent/check/fail/last")
    soon(lambda: holds("silent"), True)


def keeps_none(server, client, _):
    """`why` explains a floor that keeps nothing"""

    def explained():
        findings = json.loads(client.cli("why", "-format=json", "new").stdout)["Findings"]
        return [one["Text"] for one in findings if one["Cause"] == "floor-keeps-none"]

    put(server, "new-1", "critical")
    put(server, "new-2", "critical")
    same(explained(), [])
    protect(server, "NEW")
    (text,) = wait_for("the finding", explained)
    assert "fewer than 50 %" in text and "the 2 of 2" in text, text
    put(server, "new-1", "passing")
    soon(explained, [])


def lasting(server, _, __):
    """locks are freed; which checks have passed outlasts a restore and kill -9"""
    protect(server, "old")
    put(server, "old-1", "passing")
    body = {"Node": "far", "NodeChecks": [], "ServiceChecks": [{"ID": "old-1"}]}
    session = server.call("PUT", "session/create", body)["ID"]
    same(server.call("PUT", "kv/lock?acquire=" + session), True)
    put(server, "old-1", "critical")
    assert "Session" not in server.call("GET", "kv/lock")[0]
    put(server, "old-2", "critical")
    forged = check("old-2", "critical", Output="changed", HasPassed=True)
    body = {"Node": "far", "Address": "192.0.2.1", "Check": forged}
    server.ask("PUT", "/v1/catalog/register", json.dumps(body))
    path = "health/service/old?passing"
    same(ports(server, path), ([1], "50"))
    server.call("PUT", "snapshot", server.call("GET", "snapshot"))
    same(ports(server, path), ([1], "50"))
    server.kill()
    server.start()
    wait_for("a leader", lambda: server.get("/v1/" + path))
    same(ports(server, path), ([1], "50"))
    wait_for("the condition", lambda: "old has 0 of 1 instances healthy" in status(server))


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        server = f.server("ours", "s1", "dc1", connect={"enabled": True}, **MEASURED)
        client = f.client("ours", "c1", "dc1")
        far = f.server("ours", "s2", "dc2", wan=server)
        wait_for("a write", lambda: client.put("/v1/kv/ready"))
        wait_for("a path", lambda: far.get("/v1/catalog/nodes?dc=dc1"))
        cases = all_readers, selection, sidecars, lasting, removals, keeps_none, gone
        run_in_order(tap, f, cases, server, client, far)
        tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
