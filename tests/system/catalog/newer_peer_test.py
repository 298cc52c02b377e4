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


def reads(f):
    """reads find nothing, also while the same local read is cached"""
    reads_check(*start(f, "ours"))


def consul(f):
    """Consul's server gives the same answers"""
    reads_check(*start(f, "newer"))


def refusals(f):
    """writes, transactions and prepared queries that name a peer are refused"""
    server, client = start(f, "ours")
    peer = {"PeerName": "east"}
    failover = {"Targets": [{"Peer": "east"}]}
    for method, path, body in (
        ("PUT", "catalog/deregister", {"Node": "n1", **peer}),
        ("PUT", "catalog/register", {**NODE, "Service": {"Service": "db", **peer}}),
        ("PUT", "txn", [{"Node": {"Verb": "get", "Node": {**NODE, **peer}}}]),
        ("PUT", "txn", [{"Node": {"Verb": "delete", "Node": {**NODE, **peer}}}]),
        ("POST", "query", {"Service": {"Service": "web", "Peer": "east"}}),
        ("POST", "query", {"Service": {"Service": "web", "Failover": failover}}),
    ):
        contains(client.ask_once_up(method, "/v1/" + path, json.dumps(body)).body.decode(), REFUSAL)
    same(sorted(server.call("GET", "catalog/node/n1")["Services"]), ["web", "web-proxy"])
    client.call("PUT", "txn", [{"Node": {"Verb": "get", "Node": NODE}}])
    client.call("POST", "query", {"Name": "q", "Service": {"Service": "web"}})


os.environ["CONSUL_NEWER"] = newer_consul()
run_cases(reads, consul, refusals)
