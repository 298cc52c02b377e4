#!/usr/bin/env python3
"""A client of Consul 1.14.3 that asks about a peer gets nothing of the local catalog."""

import itertools
import json
import os
import time

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.programs import newer_consul
from harness.waits import soon, wait_for

NODE = {"Node": "n1", "Address": "192.0.2.1"}
WEB = {"Service": "web", "Port": 80, "Meta": {"Peer": "east", "PeerName": "east"}}
PROXY = {
    "Service": "web-proxy",
    "Kind": "connect-proxy",
    "Proxy": {"DestinationServiceName": "web", "Mode": "transparent"},
}
PEER = {"PeerName": "east"}
REFUSAL = "does not support cluster peering"


def start(f, kind):
    server = f.server(kind, "s1", "dc1", connect={"enabled": True})
    client = f.client("newer", "c1", "dc1", use_streaming_backend=False)
    client.wait_for_path("dc1")
    client.call("PUT", "catalog/register", {**NODE, "Service": WEB})
    ports = itertools.count(20000)

    def has_virtual_address():
        """Consul gives none until a moment after its election, and only to a changed proxy."""
        client.call("PUT", "catalog/register", {**NODE, "Service": {**PROXY, "Port": next(ports)}})
        return client.dig("+short", "web.virtual.consul")

    wait_for("a virtual address", has_virtual_address)
    return server, client


def reads_check(server, client):
    for path in "health/service/web", "health/connect/web", "internal/ui/services":
        for mode in "", "&stale", "&consistent", "&cached":
            same(len(client.call("GET", f"{path}?{mode}")) > 0, True)
            same(client.call("GET", f"{path}?peer=east{mode}"), [])
    same(client.call("GET", "internal/ui/node/n1")["Node"], "n1")
    same(client.ask_once_up("GET", "/v1/internal/ui/node/n1?peer=east", None).body.count(b"n1"), 0)
    for name in "web.service", "n1.node", "web.virtual":
        wait_for(name, lambda name=name: client.dig("+short", name + ".consul"))
        same(client.dig("+short", name + ".east.peer.consul"), "")
    contains(client.dig("web.service.east.peer.consul"), "NXDOMAIN")

    path = "/v1/health/service/web?peer=east"
    index = client.ask_once_up("GET", path, None).headers["X-Consul-Index"]
    began = time.monotonic()
    same(client.ask_once_up("GET", f"{path}&index={index}&wait=300ms", None).json(), [])
    same(time.monotonic() - began >= 0.3, True)

    sources = [{"Name": "api", "Action": "allow"}]
    entry = {"Kind": "service-intentions", "Name": "web", "Sources": sources}
    soon(lambda: server.call("PUT", "config", entry), True)
    path = "connect/intentions/exact?destination=web&source="
    same(client.call("GET", path + "api")["Action"], "allow")
    for source in "other", "peer:east/api":
        same(client.ask_once_up("GET", "/v1/" + path + source, None).status, 404)


def transactions_check(server, client):
    def txn(*ops):
        return client.ask_once_up("PUT", "/v1/txn", json.dumps(ops))

    def node(verb, **more):
        return {"Node": {"Verb": verb, "Node": {**NODE, **more}}}

    def check(verb, **more):
        return {
            "Check": {"Verb": verb, "Check": {"Node": "n1", "CheckID": "k", "Name": "k", **more}}
        }

    key = {"KV": {"Verb": "set", "Key": "a"}}
    same(txn(check("set")).status, 200)
    for first in node("get"), key:
        for op, what in (
            (node("get", **PEER), 'node "n1" doesn\'t exist'),
            (check("get", **PEER), 'check "k" on node "n1" doesn\'t exist'),
        ):
            same(txn(first, op).json()["Errors"], [{"OpIndex": 1, "What": what}])
    same(server.ask_once_up("GET", "/v1/kv/a", None).status, 404)

    deletions = check("delete", **PEER), node("delete", **PEER)
    same(txn(*deletions, node("get", Node="n2")).json()["Errors"][0]["OpIndex"], 2)
    same(txn(*deletions, key).status, 200)
    same(server.ask_once_up("GET", "/v1/kv/a", None).status, 200)
    client.call("PUT", "catalog/deregister", {"Node": "n1", **PEER})
    same(txn(node("get"), check("get")).status, 200)


def failover_check(client):
    failover = {"Targets": [{"Peer": "east"}]}
    for name, found in ("web", 1), ("db", 0):
        query = {"Name": name, "Service": {"Service": name, "Failover": failover}}
        client.call("POST", "query", query)
        same(len(client.call("GET", f"query/{name}/execute")["Nodes"]), found)


def all_check(server, client):
    reads_check(server, client)
    failover_check(client)
    transactions_check(server, client)


def unknown(f):
    """reads and deletions find nothing, and a failover skips the peer"""
    all_check(*start(f, "ours"))


def consul(f):
    """Consul's server gives the same answers"""
    all_check(*start(f, "newer"))


def refusals(f):
    """what would be stored for a peer is refused"""
    server, client = start(f, "ours")
    for method, path, body in (
        ("PUT", "catalog/register", {**NODE, "Service": {"Service": "db", **PEER}}),
        ("PUT", "txn", [{"Node": {"Verb": "set", "Node": {**NODE, **PEER}}}]),
        ("PUT", "txn", [{"Node": {"Verb": "delete-cas", "Node": {**NODE, **PEER}}}]),
        ("POST", "query", {"Service": {"Service": "web", "Peer": "east"}}),
    ):
        contains(client.ask_once_up(method, "/v1/" + path, json.dumps(body)).body.decode(), REFUSAL)
    same(sorted(server.call("GET", "catalog/node/n1")["Services"]), ["web", "web-proxy"])


os.environ["CONSUL_NEWER"] = newer_consul()
run_cases(unknown, consul, refusals)
