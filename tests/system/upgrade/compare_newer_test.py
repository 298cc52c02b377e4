#!/usr/bin/env python3
"""`proconsul compare` between a real Consul and our restore of its snapshot, also a large one."""

import base64
import os
import resource
import time

from harness import compared_clusters
from harness.network import Loopback
from harness.programs import fetch_real, newer_consul
from harness.tap import Tap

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
        compared_clusters.ask(agent, "PUT", "txn", operations[at : at + 64])


def large(consul, ours):
    value = base64.b64encode(b"v" * 100).decode()
    keys = [{"Verb": "set", "Key": f"many/{n}", "Value": value} for n in range(KEYS)]
    nodes = [{**compared_clusters.NODE, "Node": f"n{n}"} for n in range(NODES)]
    services = [
        {"Verb": "set", "Node": node["Node"], "Service": compared_clusters.WEB} for node in nodes
    ]
    transact(consul, [{"KV": key} for key in keys])
    transact(consul, [{"Node": {"Verb": "set", "Node": node}} for node in nodes])
    transact(consul, [{"Service": service} for service in services])
    for _ in range(TOKENS):
        compared_clusters.ask(consul, "PUT", "acl/token", {})
    compared_clusters.copy(consul, ours)
    compared_clusters.ask(ours, "PUT", "kv/many/77777", b"w")
    begun, before = time.monotonic(), resource.getrusage(resource.RUSAGE_CHILDREN)
    lines, counts, _ = compared_clusters.compare(consul, ours, status=1)
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    cpu = used.ru_utime + used.ru_stime - before.ru_utime - before.ru_stime
    TAP.note(f"{time.monotonic() - begun:.1f} s, {cpu:.1f} s of CPU, {used.ru_maxrss >> 10} MiB")
    assert lines == {"key many/77777: differs in Value"}, lines
    assert counts["key"][0] > KEYS and counts["service"][1] > NODES, counts
    assert counts["token"][1] > TOKENS, counts


def judge(kind, network):
    clusters = [
        compared_clusters.server_new(kind, network, 1),
        compared_clusters.server_new("ours", network, 2),
    ]
    consul, ours = (cluster.servers[0] for cluster in clusters)
    try:
        compared_clusters.wait_ready(consul)
        compared_clusters.wait_ready(ours)
        ids = compared_clusters.fill(consul)
        compared_clusters.copy(consul, ours)
        TAP.test("each difference is named", compared_clusters.differences, consul, ours, ids)
        for entry in NEWER if kind == "newer" else ():
            compared_clusters.ask(consul, "PUT", "config", entry)
        compared_clusters.copy(consul, ours)
        TAP.test("our restore of its snapshot is the same", compared_clusters.same, consul, ours)
        TAP.test("so it is the other way round", compared_clusters.same, ours, consul)
        if kind == "newer":
            TAP.test("one key among 100,000 is found", large, consul, ours)
        TAP.test(
            "a token that might hide something is refused", compared_clusters.tokens, consul, ours
        )
    finally:
        for cluster in clusters:
            cluster.end()


fetch_real()
os.environ["CONSUL_NEWER"] = newer_consul()
with Tap() as TAP:
    NETWORK = Loopback()
    for TAP.prefix, KIND in (("Consul 1.8.7: ", "real"), ("Consul 1.14.3: ", "newer")):
        judge(KIND, NETWORK)
