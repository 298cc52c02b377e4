#!/usr/bin/env python3
"""Answers are deflated unless they fit into a packet, and zlib and Go decode them."""

import base64
import contextlib
import gzip
import http.client
import json
import os
import subprocess

from harness import network
from harness.api import key_set
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import same
from harness.programs import binary, have
from harness.tap import Skip

VALUES = {
    "random": os.urandom,
    "text": lambda size: os.urandom(size // 2).hex().encode(),
    "zeros": bytes,
}


def form(agent, path, body=None):
    """Return how an answer has come: "stored" or "deflated"."""
    link = http.client.HTTPConnection(agent.address, 8500, 120)
    with contextlib.closing(link):
        link.request("PUT" if body else "GET", "/v1/" + path, body, {"Accept-Encoding": "gzip"})
        answer = link.getresponse()
        packed = answer.read()
    same((answer.status, answer.headers["Content-Encoding"]), (200, "gzip"))
    plain = gzip.decompress(packed)
    same(plain, agent.ask_once_up("PUT" if body else "GET", "/v1/" + path, body).body)
    return "stored" if len(packed) > len(plain) else "deflated"


def fill(agent, name, count, size):
    """Returns the keys of a new folder, with their values."""
    values = {f"{name}/{count}/{number}": VALUES[name](size) for number in range(count)}
    steps = [key_set(*pair) for pair in values.items()]
    for first in range(0, count, 50):
        agent.call("PUT", "txn", steps[first : first + 50])
    return values


def large(f):
    """a local caller gets values of all kinds deflated"""
    server = lone_server(f)
    for name, value in VALUES.items():
        keys = list(fill(server, name, 20, 1024))
        server.call("PUT", "kv/large", value(300_000))
        reads = json.dumps([{"KV": {"Verb": "get", "Key": key}} for key in keys])
        for path, body in ((f"kv/{name}/?recurse", None), ("kv/large", None), ("txn", reads)):
            same(form(server, path, body), "deflated")


def small(f):
    """an answer that fits into a packet is stored, and is gzip all the same"""
    server = lone_server(f)
    fill(server, "text", 1, 1024)
    for path in ("kv/text/1/0", "kv/text/?recurse", "health/service/consul"):
        same(form(server, path), "stored")
    for size, wanted in ((1500, "stored"), (1501, "deflated")):
        server.call("PUT", "kv/edge", b"x" * size)
        same(form(server, "kv/edge?raw"), wanted)


def go(f):
    """Go's client decodes answers that are stored, deflated whole, and deflated in parts"""
    if not have("real"):
        raise Skip("needs Consul")
    server = lone_server(f)
    for name in VALUES:
        for count, size in ((1, 100), (2, 100_000), (300, 1024)):
            values = fill(server, name, count, size)
            address = f"-http-addr={network.host(server.address)}:8500"
            command = [binary("real"), "kv", "export", address, f"{name}/{count}/"]
            rows = json.loads(subprocess.check_output(command))
            same({row["key"]: base64.b64decode(row["value"]) for row in rows}, values)


if __name__ == "__main__":
    network.private()
    run_cases(large, small, go)
