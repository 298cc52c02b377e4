#!/usr/bin/env python3
"""The table of readers sees each way in which HTTP callers read keys and services."""

import contextlib
import http.client
import json

from harness import acls
from harness.api import index_of, request
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import same
from harness.https_client import Http2, Server, certificates
from harness.settling import settle
from harness.waits import soon

KEY, SERVICE = "key=app/db", "service=web"


def connect(agent):
    return http.client.HTTPConnection(agent.address, 8500, timeout=120)


def send(link, program, path, body=None, **headers):
    headers = {"User-Agent": program, "X-Consul-Token": acls.MASTER, **headers}
    link.request("PUT" if body else "GET", "/v1/" + path, body and json.dumps(body), headers)


def receive(link):
    answer = link.getresponse()
    answer.read()
    return answer


def read(agent, *what, **headers):
    with contextlib.closing(connect(agent)) as link:
        send(link, *what, **headers)
        return receive(link)


def readers(agent, name):
    return json.loads(request(agent, "GET", "operator/readers?" + name).body)["Readers"]


def rows(agent, name, *fields):
    return sorted(tuple(row[f] for f in ("Program", *fields)) for row in readers(agent, name))


def put(agent, key, value):
    request(agent, "PUT", "kv/" + key, value)


def fill(agent):
    put(agent, "app/db", "1")
    instance = {"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "web"}}
    request(agent, "PUT", "catalog/register", instance)


def single_reads(f):
    """each route leaves one row, from the servers and from the caches, and refusals leave none"""
    agent = f.server("ours", "s1", "dc1", **acls.settings())
    settle(agent, token=acls.MASTER)
    fill(agent)
    expected = {KEY: [], SERVICE: []}
    for name, path, kind, is_partial in (
        (KEY, "kv/app/db?raw", "key", False),
        (KEY, "kv/app/db?consistent&dc=dc1", "key", False),
        (KEY, "kv/app/?recurse", "folder", False),
        (KEY, "kv/app/?keys", "folder", True),
        (SERVICE, "health/service/WEB?passing", "service", False),
        (SERVICE, "health/service/web?cached", "service", False),
        (SERVICE, "health/service/web?tag=a", "service", True),
        (SERVICE, "health/checks/web", "service", True),
        (SERVICE, "health/connect/web", "service", True),
        (SERVICE, "catalog/service/web?cached", "service", True),
    ):
        for program in f"first {path}", f"again {path}":
            answer = read(agent, program, path)
            same(answer.status, 200)
            expected[name].append((program, kind, is_partial, index_of(answer), False))
    same(read(agent, "txn", "txn", [{"KV": {"Verb": "get-tree", "Key": "app/"}}]).status, 200)
    expected[KEY].append(("txn", "folder", False, 0, False))
    for path in "kv/app/db", "kv/app/db?index=1":
        same(read(agent, "denied", path, **{"X-Consul-Token": ""}).status, 403)
        same(read(agent, "UI", path, **{"X-Consul-Not-A-Reader": "1"}).status, 200)
    for name, wanted in expected.items():
        same(rows(agent, name, "Kind", "Partial", "Index", "Watcher"), sorted(wanted))

    claim = {"X-Forwarded-For": "192.0.2.9, 192.0.2.8"}
    answer = read(agent, b"a\xff" + b"b" * 500, "kv/absent", **claim)
    same(answer.status, 404)
    same(
        rows(agent, "key=absent", "Claimed", "Index"),
        [("a?" + "b" * 78, "192.0.2.9", index_of(answer))],
    )


def watchers(f):
    """watchers that share a read, lag or hang up have the right rows"""
    agent = lone_server(f)
    fill(agent)
    before = index_of(request(agent, "GET", "kv/app/db"))

    def watching():
        found = rows(agent, KEY, "Watcher", "Waiting", "Index")
        return [(program, *rest) for program, is_watcher, *rest in found if is_watcher]

    with contextlib.ExitStack() as held:
        frozen, lively, killed = (
            held.enter_context(contextlib.closing(connect(agent))) for _ in range(3)
        )
        for link in frozen, lively, killed:
            send(link, "twin", f"kv/app/db?index={before}&wait=10m")
        soon(watching, [("twin", 3, before)])
        killed.close()
        soon(watching, [("twin", 2, before)])
        put(agent, "app/db", "2")
        after = index_of(receive(lively))
        send(lively, "twin", f"kv/app/db?index={after}&wait=10m")
        put(agent, "app/db", "3")
        last = index_of(receive(lively))
        send(lively, "twin", f"kv/app/db?index={last}&wait=10m")
        soon(watching, [("twin", 0, after), ("twin", 1, last)])


def streams(f):
    """a stream and a blocking read of HTTP/2 are watchers until they are cancelled"""
    address = f.network.address(f.first)
    certificates(f.folder, address)
    agent = Server("ours", address, f.folder)
    agent.configure()
    agent.start()
    with contextlib.ExitStack() as held:
        held.callback(agent.kill)
        agent.wait()
        fill(agent)
        index = index_of(request(agent, "GET", "health/service/web"))
        link = held.enter_context(Http2(agent))
        stream, blocked = (
            link.open("/v1/" + path, fields=[("user-agent", program)])
            for program, path in (
                ("stream", "changes?prefix=app/&service=web"),
                ("cached", f"health/service/web?cached&index={index}&wait=10m"),
            )
        )

        def waiting():
            return [row[:2] for row in rows(agent, SERVICE, "Stream", "Waiting") if row[2]]

        link.until(lambda: b"ready" in link.bodies[stream])
        soon(waiting, [("cached", False), ("stream", True)])
        put(agent, "app/db", "2")
        link.until(lambda: b"app/db" in link.bodies[stream])
        changed = json.loads(link.bodies[stream].split()[-1])["Index"]
        soon(
            lambda: [(row["Name"], row["Index"] >= changed) for row in readers(agent, KEY)],
            [("app/", True)],
        )
        link.cancel(stream)
        link.cancel(blocked)
        soon(waiting, [])
        same(rows(agent, KEY, "Watcher"), [("stream", False)])


def turned_off(f):
    """with http_config.track_readers = false, reads work and the agent is not covered"""
    agent = lone_server(f, http_config={"track_readers": False})
    fill(agent)
    same(read(agent, "program", "kv/app/db?index=1").status, 200)
    with contextlib.closing(connect(agent)) as link:
        send(link, "program", "changes?key=app/db")
        same(link.getresponse().status, 200)
    found = json.loads(request(agent, "GET", "operator/readers?" + KEY).body)
    same((found["Readers"], [gap["Reason"] for gap in found["Coverage"]["Gaps"]]), ([], ["off"]))


run_cases(single_reads, watchers, streams, turned_off)
