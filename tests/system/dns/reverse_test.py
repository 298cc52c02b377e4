#!/usr/bin/env python3
"""Reverse DNS at a client, whose server finds nodes by address or ignores the address."""

import json
import subprocess

from harness.agents import Cluster
from harness.network import Loopback
from harness.programs import binary, kinds
from harness.tap import Tap
from harness.waits import wait_for


def register(agent, node, address, service_address=""):
    service = {"Service": "web", "Address": service_address}
    body = {"Node": node, "Address": address, "Service": service}
    assert agent.put("/v1/catalog/register", json.dumps(body))


def name_at(agent, address):
    command = ["dig", "@" + agent.address, "-p8600", "+short", "+time=10", "-x", address]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip()


def expect(agent, names):
    for address, name in names.items():
        wanted = name and name + ".dc1.consul."
        wait_for(f"{address} as {name!r}", lambda a=address, w=wanted: name_at(agent, a) == w)


def names_follow_the_catalog(kind):
    cluster = Cluster(kind, Loopback(), servers=1, clients=1, client_kind="ours")
    server, client = cluster.agents
    try:
        cluster.start()
        cluster.settle()
        register(server, "b", "10.0.0.1", "10.1.0.1")
        register(server, "six", "FD00:0::1")
        expect(client, {"10.0.0.1": "b.node", "fd00::1": "six.node", "10.1.0.1": "web.service"})
        expect(client, {"10.0.0.2": "", "10.1.0.2": ""})
        register(server, "b", "10.0.0.2", "10.1.0.2")
        expect(client, {"10.0.0.2": "b.node", "10.1.0.2": "web.service"})
        expect(client, {"10.0.0.1": "", "10.1.0.1": ""})
        register(server, "a", "10.0.0.2")
        register(server, "c", "10.1.0.2")
        expect(client, {"10.0.0.2": "a.node", "10.1.0.2": "c.node"})
        assert server.put("/v1/catalog/deregister", json.dumps({"Node": "a"}))
        expect(client, {"10.0.0.2": "b.node"})
    finally:
        cluster.end()


with Tap() as tap:
    TITLE = "names follow the catalog"
    for each in (*kinds(tap, TITLE), *filter(binary, ["earlier"])):
        tap.test(f"{TITLE}, server: {each}", names_follow_the_catalog, each)
