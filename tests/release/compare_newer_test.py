#!/usr/bin/env python3
"""`proconsul compare` between a real Consul and our restore of its snapshot, also a large one."""

import base64
import os
import resource
import subprocess
import sys
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS / "cluster"))
for variable, tool, program in (
    ("CONSUL_REAL", "consul", "/usr/bin/consul"),
    ("CONSUL_NEWER", "consul-1.14", "/consul"),
):
    if not os.environ.get(variable):
        folder = subprocess.check_output([TESTS / "lib/tool", tool], text=True)
        os.environ[variable] = folder.strip() + program

import compare_clusters_test as base  # noqa: E402
from network import Loopback  # noqa: E402
from tap import Tap  # noqa: E402

KEYS, NODES, TOKENS = 100_000, 2000, 2000
PERMISSIONS = [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]
NEWER = [
    {"Kind": "mesh", "Meta": {"a": "b"}},
    {"Kind": "service-intentions", "Name": "x", "Sources": [{"Name": "y", "Action": "deny"}]},
    {
        "Kind": "service-intentions",
        "Name": "web",
        "Meta": {"a": "b"},
        "Sources": [{"Name": "db", "Permissions": PERMISSIONS}],
    },
]


def transact(agent, operations):
    for at in range(0, len(operations), 64):
        base.ask(agent, "PUT", "txn", operations[at : at + 64])


def large(consul, ours):
    value = base64.b64encode(b"v" * 100).decode()
    keys = [{"Verb": "set", "Key": f"many/{n}", "Value": value} for n in range(KEYS)]
    nodes = [{**base.NODE, "Node": f"n{n}"} for n in range(NODES)]
    services = [{"Verb": "set", "Node": node["Node"], "Service": base.WEB} for node in nodes]
    transact(consul, [{"KV": key} for key in keys])
    transact(consul, [{"Node": {"Verb": "set", "Node": node}} for node in nodes])
    transact(consul, [{"Service": service} for service in services])
    for _ in range(TOKENS):
        base.ask(consul, "PUT", "acl/token", {})
    base.copy(consul, ours)
    base.ask(ours, "PUT", "kv/many/77777", b"w")
    begun, before = time.monotonic(), resource.getrusage(resource.RUSAGE_CHILDREN)
    lines, counts, _ = base.compare(consul, ours, status=1)
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    cpu = used.ru_utime + used.ru_stime - before.ru_utime - before.ru_stime
    TAP.note(f"{time.monotonic() - begun:.1f} s, {cpu:.1f} s of CPU, {used.ru_maxrss >> 10} MiB")
    assert lines == {"key many/77777: differs in Value"}, lines
    assert counts["key"][0] > KEYS and counts["service"][1] > NODES, counts
    assert counts["token"][1] > TOKENS, counts


def judge(kind, network):
    clusters = [base.server_new(kind, network, 1), base.server_new("ours", network, 2)]
    consul, ours = (cluster.servers[0] for cluster in clusters)
    try:
        base.wait_ready(consul)
        base.wait_ready(ours)
        ids = base.fill(consul)
        base.copy(consul, ours)
        TAP.test("each difference is named", base.differences, consul, ours, ids)
        for entry in NEWER if kind == "newer" else ():
            base.ask(consul, "PUT", "config", entry)
        base.copy(consul, ours)
        TAP.test("our restore of its snapshot is the same", base.same, consul, ours)
        TAP.test("so it is the other way round", base.same, ours, consul)
        if kind == "newer":
            TAP.test("one key among 100,000 is found", large, consul, ours)
        TAP.test("a token that might hide something is refused", base.tokens, consul, ours)
    finally:
        for cluster in clusters:
            cluster.end()


with Tap() as TAP:
    NETWORK = Loopback()
    for TAP.prefix, KIND in (("Consul 1.8.7: ", "real"), ("Consul 1.14.3: ", "newer")):
        judge(KIND, NETWORK)
