#!/usr/bin/env python3
"""A question about readers during an upgrade from 19.2.0 or 19.3.0, and after a restore."""

import contextlib
import http.client

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.programs import release
from harness.settling import settle
from harness.waits import soon, wait_for

WITHOUT_READERS = "3520a574"
WITHOUT_RECEIPTS = "a1ab306a"


def lead(servers, wanted):
    def leads():
        leader = settle(*servers)
        if leader not in wanted:
            servers[0].ask("POST", "/v1/operator/raft/transfer-leader")
        return leader in wanted

    wait_for("a leader of that release", leads)


def older_agents(f):
    """older agents are not covered, but a new client of an older server is"""
    earlier = release(WITHOUT_READERS)
    ours = f.server("ours", "s1", "dc1", expect=3)
    servers = [ours, *(f.server(earlier, f"s{n}", "dc1", expect=3) for n in (2, 3))]
    clients = [f.client("ours", f"c{n}", "dc1") for n in (1, 2, 3)]
    old_client = f.client(earlier, "c4", "dc1")
    settle(*servers, *clients, old_client)
    ours.call("PUT", "kv/color", "blue")
    for client in *clients, old_client:
        soon(lambda c=client: c.call("GET", "kv/color?raw&stale"), b"blue")

    def summary(client):
        lead(servers, [ours])
        seen = client.call("GET", "operator/readers?key=color")
        gaps = {one["Reason"]: sorted(one["Agents"]) for one in seen["Coverage"]["Gaps"]}
        return gaps, sorted({one["Agent"] for one in seen["Readers"]})

    def refusal():
        lead(servers, servers[1:])
        return clients[0].ask("GET", "/v1/operator/readers?key=color").status

    for client in clients:
        soon(lambda c=client: summary(c), ({"older": ["c4", "s2", "s3"]}, ["c1", "c2", "c3"]))
    soon(refusal, 501)


def without_receipts(f):
    """with a leader or an agent of 19.3.0, only a watcher that waits has confirmed"""
    earlier = release(WITHOUT_RECEIPTS)
    for dc, kinds in ("dc1", (earlier, "ours")), ("dc2", ("ours", earlier)):
        server, client = f.server(kinds[0], "s-" + dc, dc), f.client(kinds[1], "c-" + dc, dc)
        settle(server, client)
        old = server if kinds[0] == earlier else client
        new = client if old is server else server
        server.call("PUT", "kv/color", "blue")
        soon(lambda old=old: old.call("GET", "kv/color?raw"), b"blue")

        def judged(new=new):
            done = new.cli("readers", "-key=color", "-wait=0s", "-max-uncovered=2")
            return done.returncode, "the newest, unconfirmed" in done.stdout

        with contextlib.closing(http.client.HTTPConnection(old.address, 8500)) as link:
            link.request("GET", "/v1/kv/color?index=1")
            answer = link.getresponse()
            answer.read()
            soon(judged, (3, True))
            link.request("GET", "/v1/kv/color?index=" + answer.headers["X-Consul-Index"])
            soon(judged, (0, False))


def restored(f):
    """what was sent before a restore is not the newest, although its index is higher"""
    server = lone_server(f)
    server.call("PUT", "kv/color", "blue")
    snapshot = server.call("GET", "snapshot")
    server.call("PUT", "kv/color", "red")
    index = server.call("GET", "kv/color")[0]["ModifyIndex"]
    server.call("GET", f"kv/color?index={index}&wait=1ms")
    server.call("GET", "kv/?recurse")

    def verdicts():
        rows = server.call("GET", "operator/readers?key=color")["Readers"]
        return {(one["Kind"], one["Verdict"]) for one in rows}

    soon(verdicts, {("key", "newest"), ("folder", "newest")})
    server.call("PUT", "snapshot", snapshot)
    soon(verdicts, {("key", "unknown"), ("folder", "unknown")})
    server.call("GET", "kv/?recurse")
    soon(verdicts, {("key", "unknown"), ("folder", "newest")})


run_cases(older_agents, without_receipts, restored)
