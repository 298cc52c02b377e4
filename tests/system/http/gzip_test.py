#!/usr/bin/env python3
"""Random values are sent without deflate only to local callers, and only until they are popular."""

import contextlib
import gzip
import http.client
import json
import os

from harness import network
from harness.api import key_set
from harness.cases import need_root, run_cases
from harness.clusters import lone_server
from harness.comparisons import same
from harness.settling import settle
from harness.tap import Skip
from harness.waits import wait_for

FORWARDED = {"X-Forwarded-For": "192.0.2.9"}
REMOTE = "192.0.2.106"  # an address of this test's own namespace


def form(agent, path, headers=None, source=None, body=None):
    """Return how an answer has come: "stored" or "deflated"."""
    link = http.client.HTTPConnection(agent.address, 8500, 120, source and (source, 0))
    with contextlib.closing(link):
        headers = {"Accept-Encoding": "gzip", **(headers or {})}
        link.request("PUT" if body else "GET", "/v1/" + path, body, headers)
        answer = link.getresponse()
        packed = answer.read()
    same((answer.status, answer.headers["Content-Encoding"]), (200, "gzip"))
    plain = gzip.decompress(packed)
    same(plain, agent.ask_once_up("PUT" if body else "GET", "/v1/" + path, body).body)
    return "stored" if len(packed) > len(plain) else "deflated"


def folder(agent, name, value=lambda: os.urandom(1024)):
    agent.call("PUT", "txn", [key_set(f"{name}/{number}", value()) for number in range(20)])
    return f"kv/{name}/?recurse"


def need_loopback():
    need_root()
    if network.FAMILY not in ("", "ipv4"):
        raise Skip("needs agents on the loopback of IPv4")


def callers(f):
    """only a local caller gets random values stored, whoever has asked first"""
    need_loopback()
    network.address_add(REMOTE, "lo")
    server = lone_server(f)
    for name, remote in {"proxy": {"headers": FORWARDED}, "other": {"source": REMOTE}}.items():
        path = folder(server, name)
        same(form(server, path), "stored")
        same(form(server, path, **remote), "deflated")
        same(form(server, folder(server, name), **remote), "deflated")
    same(form(server, folder(server, "text", lambda: os.urandom(512).hex().encode())), "deflated")
    server.call("PUT", "kv/large", os.urandom(300_000))
    reads = json.dumps([{"KV": {"Verb": "get", "Key": f"proxy/{n}"}} for n in range(16)])
    for path, body in (("kv/large", None), ("txn", reads)):
        same(form(server, path, body=body), "stored")
        same(form(server, path, FORWARDED, body=body), "deflated")


def popular(f):
    """a cached answer is deflated for a remote caller, or after many hits, in each mode"""
    need_loopback()
    server, client = lone_server(f), f.client("ours", "c1", "dc1")
    settle(server, client)
    for agent in (server, client):
        for mode in ("", "stale", "consistent"):
            path = f"{folder(agent, f'a-{agent.name}{mode}')}&{mode}"
            wait_for("the folder", lambda a=agent, p=path: a.get("/v1/" + p))
            same([form(agent, path) for _ in range(2)], ["stored"] * 2)
            same(form(agent, path, FORWARDED), "deflated")
    path = folder(server, "b")
    wait_for("deflated hits", lambda: {form(server, path) for _ in range(40)} == {"deflated"})


if __name__ == "__main__":
    network.private()
    run_cases(callers, popular)
