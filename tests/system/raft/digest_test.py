#!/usr/bin/env python3
"""Under a leader that is Consul, a server that has replayed the log and one that has loaded
Consul's snapshot have one digest."""

import socket
import struct
import subprocess

from harness import network
from harness.comparisons import same
from harness.federation import Federation
from harness.programs import fetch_real
from harness.tap import Tap
from harness.waits import wait_for

MASTER = "5ec2e700-0000-4000-8000-00000000d16e"
SETTINGS = {
    "primary_datacenter": "dc1",
    "acl": {"enabled": True, "tokens": {"master": MASTER, "default": MASTER}},
    "connect": {"enabled": True},
    "autopilot": {"server_stabilization_time": "1s"},
    "disable_coordinates": True,
    "raft_trailing_logs": 1,
}
OPAQUE = {"protocol": "http", "n": 300, "x": -1.1, "m": {"a": [], "b": {}, "c": [1, "x"], "d": ""}}
NODE = {"Node": "Ext", "Address": "10.0.0.1", "NodeMeta": {"a": "1", "b": "2", "c": "3"}}
WEB = {"Service": "web", "Port": 80, "Tags": [], "Meta": {}, "Weights": {"Passing": 2}}
CHECK = {
    "CheckID": "c",
    "Name": "c",
    "ServiceID": "web",
    "Status": "passing",
    "Definition": {"HTTP": "http://a", "Header": {"a": ["1"], "b": []}, "Interval": "1s"},
}
PROXY = {
    "DestinationServiceName": "web",
    "Config": OPAQUE,
    "Upstreams": [{"DestinationName": "db", "LocalBindPort": 1, "Config": OPAQUE}],
    "Expose": {"Checks": True, "Paths": [{"Path": "/a", "ListenerPort": 2, "LocalPathPort": 3}]},
}
SUBSETS = {"v1": {"Filter": "Service.Meta.v == 1"}, "v2": {"OnlyPassing": True}}
SPLITS = [{"Weight": 33.33, "ServiceSubset": "v1"}, {"Weight": 66.67, "ServiceSubset": "v2"}]
ROUTE = {"Match": {"HTTP": {"PathPrefix": "/a"}}, "Destination": {"RequestTimeout": "1s"}}
ENTRIES = [
    {"Kind": "proxy-defaults", "Name": "global", "Config": OPAQUE},
    {"Kind": "service-defaults", "Name": "web", "Protocol": "http", "Meta": {"a": "1"}},
    {"Kind": "service-resolver", "Name": "web", "Subsets": SUBSETS, "ConnectTimeout": "2s"},
    {"Kind": "service-splitter", "Name": "web", "Splits": SPLITS},
    {"Kind": "service-router", "Name": "web", "Routes": [ROUTE]},
    {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "*"}]},
    {
        "Kind": "ingress-gateway",
        "Name": "in",
        "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{"Name": "web"}]}],
    },
]


def catalog_fill(at):
    proxy = {"Kind": "connect-proxy", "Service": "p", "Port": 1, "Proxy": PROXY}
    at.call("PUT", "catalog/register", {**NODE, "Service": WEB, "Check": CHECK})
    at.call("PUT", "catalog/register", {**NODE, "Service": {**WEB, "Tags": ["later"]}})
    at.call("PUT", "catalog/register", {**NODE, "Service": proxy})
    session = {"Node": "Ext", "NodeChecks": ["c"], "TTL": "1h", "Behavior": "delete"}
    held = at.call("PUT", "session/create", session)["ID"]
    at.call("PUT", "kv/lock?flags=7&acquire=" + held, b"")
    at.call("POST", "query", {"Name": "q", "Session": held, "Service": {"Service": "web"}})
    template = {"Type": "name_prefix_match", "Regexp": "^(.*)$"}
    at.call("POST", "query", {"Template": template, "Service": {"Service": "${match(1)}"}})
    for entry in ENTRIES:
        at.call("PUT", "config", entry)
    intention = {"SourceName": "web", "DestinationName": "*", "Action": "deny"}
    at.call("POST", "connect/intentions", intention)


def acl_fill(at):
    key = subprocess.check_output(["openssl", "ecparam", "-name", "P-256", "-genkey", "-noout"])
    public = subprocess.check_output(["openssl", "pkey", "-pubout"], input=key).decode()
    policy = at.call("PUT", "acl/policy", {"Name": "p", "Rules": 'acl = "read"'})
    grants = {"Policies": [{"Name": "p"}], "ServiceIdentities": [{"ServiceName": "web"}]}
    at.call("PUT", "acl/role", {"Name": "r", **grants})
    at.call("PUT", "acl/token", {"Roles": [{"Name": "r"}], "ExpirationTTL": "1h", **grants})
    at.call("PUT", "acl/policy/" + policy["ID"], {"Name": "renamed"})
    at.call("PUT", "acl/create", {"Type": "client", "Rules": 'key "" { policy = "read" }'})
    config = {"JWTValidationPubKeys": [public], "ClaimMappings": {"a": "a", "b": "b"}}
    method = {"Name": "m", "Type": "jwt", "Config": config, "MaxTokenTTL": "1h"}
    at.call("PUT", "acl/auth-method", method)
    at.call("PUT", "acl/binding-rule", {"AuthMethod": "m", "BindType": "role", "BindName": "r"})
    config = {"PrivateKey": key.decode(), "LeafCertTTL": "72h", "IntermediateCertTTL": "8760h"}
    at.call("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": config})


def digest_at(server, index):
    """Returns the parts of the server's digest, if its newest is at this index."""
    header = b"\x81\xadServiceMethod\xaeStatus.Compare"
    number = b"\xa5Index" + (bytes([index]) if index < 128 else struct.pack(">BB", 0xCC, index))
    with socket.create_connection((server.address, 8300), 30) as connection:
        connection.sendall(b"\0" + header + b"\x81" + number)
        reply = connection.recv(65536)
    before, _, parts = reply.partition(b"\xa5Parts\xda\x00\x80")
    return parts[:128] if before.endswith(number) else None


def one_digest(f, leader, servers):
    def pair():
        index = int(leader.call("GET", "agent/self")["Stats"]["raft"]["last_log_index"])
        found = [digest_at(server, index) for server in servers]
        return all(found) and found

    first, second = wait_for("two digests", pair, 120, 0.5)
    same(first.hex(" ", 8), second.hex(" ", 8))
    f.check_no_crash()


def replayed_and_loaded(f):
    leader = f.server("real", "consul", "dc1", **SETTINGS)
    wait_for("a leaf", lambda: leader.get("/v1/agent/connect/ca/leaf/web"))
    wait_for("ACLs", lambda: leader.get("/v1/acl/policies"))
    catalog_fill(leader)
    acl_fill(leader)
    replayed = f.server("ours", "replayed", "dc1", 0, **SETTINGS)
    wait_for("the log", lambda: replayed.get("/v1/acl/auth-method/m?stale"), 120)
    leader.call("GET", "snapshot")
    loaded = f.server("ours", "loaded", "dc1", 0, **SETTINGS)
    loaded.wait_for_log("restoring snapshot")
    assert "restoring snapshot" not in replayed.logged()
    one_digest(f, leader, (replayed, loaded))


fetch_real()
network.private()
with Tap() as tap, Federation(network.Loopback()) as federation:
    tap.test("a replay and Consul's snapshot give one digest", replayed_and_loaded, federation)
