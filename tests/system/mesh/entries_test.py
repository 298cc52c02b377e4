#!/usr/bin/env python3
"""Configuration entries between a client and a server of different makes, with ACLs."""
import json

from harness.agents import Cluster
from harness.network import Loopback
from harness.programs import need_real
from harness.tap import Tap
from harness.waits import wait_for

MASTER = "0b6f2c1e-54a7-4d0c-8e37-6a1d9c4f7e25"
SETTINGS = {"primary_datacenter": "dc1", "performance": {"raft_multiplier": 1},
            "acl": {"enabled": True, "default_policy": "deny",
                    "tokens": {"master": MASTER, "default": MASTER}}}
ENTRIES = [
    {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http", "a": {"b": 1}}},
    {"Kind": "service-defaults", "Name": "web", "Protocol": "http"},
    {"Kind": "service-resolver", "Name": "web", "ConnectTimeout": "2s", "Subsets": {"v1": {}}},
    {"Kind": "service-splitter", "Name": "web",
     "Splits": [{"Weight": 33.33}, {"Weight": 66.67, "Service": "db"}]},
    {"Kind": "service-router", "Name": "web",
     "Routes": [{"Destination": {"RetryOnStatusCodes": [503]}}]},
    {"Kind": "ingress-gateway", "Name": "in", "TLS": {"Enabled": True}},
    {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "db"}]},
]


def other_case(server):
    """The right to a name in another case reaches no entry."""
    token = server.ask("PUT", "/v1/acl/create", json.dumps(
        {"Rules": 'service "WEB" { policy = "write" }'})).json()["ID"]
    path = "/v1/config/service-defaults/WEB?token=" + token
    assert [server.ask(method, path).status for method in ("GET", "DELETE")] == [404, 403]


def mixed(server_kind, client_kind):
    need_real()
    cluster = Cluster(server_kind, Loopback(), 1, 1, client_kind=client_kind, settings=SETTINGS)
    server, client = cluster.agents
    try:
        cluster.start()
        cluster.wait_for_write()
        wait_for("ACLs", lambda: server.get("/v1/acl/policies"))
        for entry in ENTRIES:
            path = "/v1/config/{Kind}/{Name}".format(**entry)
            assert client.ask("GET", path).status == 404
            assert client.ask("PUT", "/v1/config?token=anonymous", json.dumps(entry)).status == 403
            assert client.ask("PUT", "/v1/config?cas=0", json.dumps(entry)).json()
            stored = server.get(path)
            assert stored == {**stored, **entry} == client.get(path), stored
            assert client.get("/v1/config/" + entry["Kind"]) == [stored]
        if server_kind == "ours":
            other_case(server)
        else:
            assert client.get("/v1/config/") == server.get("/v1/config/")
        for entry in reversed(ENTRIES):
            assert client.ask("DELETE", "/v1/config/{Kind}/{Name}".format(**entry)).json() == {}
            assert client.get("/v1/config/" + entry["Kind"]) == []
    finally:
        cluster.end()


with Tap() as tap:
    tap.test("a real client and our server", mixed, "ours", "real")
    tap.test("our client and a real server", mixed, "real", "ours")
