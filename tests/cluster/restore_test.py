#!/usr/bin/env python3
"""Restores snapshots of the real Consul 1.14.3: the CA, intentions, and the nodes' grace.

tests/release/newer_snapshot_test.py --record writes them, and runs these checks on fresh ones.
"""

import gzip
import shlex
import subprocess
from pathlib import Path

from acls import soon, tell
from agents import binary, wait_for
from federation import contains, same
from newer_snapshot import archive, record

VECTORS = Path(__file__).resolve().parents[1] / "vectors" / "newer"
TODAY = {"consul_version": "1.22", "primary_datacenter": "dc1"}
CONNECT_OFF = "Warning: Connect is off"
NO_KEY = "Warning: the CA cannot sign"
WAY_BACK = "For Consul 1.9 or later, run this and save again:\n"
PERMISSIONS = [{"Action": "allow", "HTTP": {"PathPrefix": "/v1"}}]


def start(f, kind, name, dc="dc1", **settings):
    server = f.server(kind, name, dc, **{"performance": {"raft_multiplier": 1}, **settings})
    server.wait_for_path(dc)
    return server


def inspect(f, snapshot):
    path = Path(f.folder, "inspected")
    path.write_bytes(snapshot)
    return subprocess.check_output([binary("ours"), "snapshot", "inspect", path], text=True)


def faults(agent):
    status = agent.call("GET", "agent/status")
    return {row["Kind"]: row["Cause"] for row in status["Faults"] + status["Warnings"]}


def active_root(agent):
    def find():
        roots = (agent.get("/v1/connect/ca/roots") or {}).get("Roots") or []
        return [root["RootCert"] for root in roots if root["Active"]]

    return wait_for(f"a root at {agent.name}", find)[0]


def check_leaf(f, agent, service, *roots):
    """A new leaf must be valid under each root alone. Recorded certificates may have expired."""
    path = "/v1/agent/connect/ca/leaf/" + service
    chain, trusted = Path(f.folder, "chain"), Path(f.folder, "trusted")
    chain.write_text(wait_for(f"a leaf from {agent.name}", lambda: agent.get(path))["CertPEM"])
    for root in roots:
        trusted.write_text(root)
        words = ["-no_check_time", "-CAfile", trusted, "-untrusted", chain, chain]
        subprocess.run(["openssl", "verify", *words], check=True, stdout=subprocess.DEVNULL)


def check_signs(f, server, snapshot):
    """The server signs under the snapshot's root, and keeps only one copy of the key."""
    root = active_root(server)
    assert root.encode() in gzip.decompress(snapshot)
    check_leaf(f, server, "web", root)
    soon(lambda: gzip.decompress(server.call("GET", "snapshot")).count(b"\xb0IntermediateCert"), 1)
    assert "ca-cannot-sign" not in faults(server)


def prepare_way_back(f, server):
    """Do what inspect advises, and return the next snapshot."""
    advice = inspect(f, server.call("GET", "snapshot")).partition(WAY_BACK)[2]
    same(advice, " proconsul intention create -replace -deny edge web\n")
    done = server.cli(*shlex.split(advice)[1:])
    assert done.returncode == 0, done.stderr
    snapshot = server.call("GET", "snapshot")
    assert WAY_BACK not in inspect(f, snapshot)
    return snapshot


def primary(f, snapshot):
    told = inspect(f, snapshot)
    contains(told, CONNECT_OFF)
    contains(told, "Warning: transparent proxies")
    assert NO_KEY not in told
    server = start(f, "ours", "a", **TODAY)
    assert b"Warning" not in server.call("PUT", "snapshot", snapshot)
    check_signs(f, server, snapshot)

    own_id = server.call("GET", "agent/self")["Config"]["NodeID"]
    soon(lambda: server.call("GET", "catalog/node/a")["Node"]["ID"], own_id)
    soon(lambda: [row["Node"] for row in server.call("GET", "catalog/service/consul")], ["a"], 45)
    contains(wait_for("the warning", lambda: faults(server).get("nodes-awaited")), "as holder;")
    assert server.call("GET", "kv/lock")[0]["Session"]

    same(server.call("GET", "config/mesh/mesh")["TLS"]["Incoming"]["TLSMinVersion"], "TLSv1_2")
    entry = server.call("GET", "config/service-intentions/db")
    source = entry["Sources"][0]
    old = server.call("GET", "connect/intentions/" + source["LegacyID"])
    same((source["LegacyCreateTime"], source["LegacyMeta"]), (old["CreatedAt"], {"by": "me"}))
    server.call("PUT", "config", entry)
    assert "LegacyID" not in server.call("GET", "config/service-intentions/db")["Sources"][0]
    entry = server.call("GET", "config/service-intentions/web")
    same((entry["Meta"], entry["Sources"][0]["Permissions"]), ({"team": "shop"}, PERMISSIONS))
    return server


def recorded_primary(f):
    prepare_way_back(f, primary(f, (VECTORS / "primary.tar.gz").read_bytes()))


def recorded_secondary(f):
    snapshot = (VECTORS / "secondary.tar.gz").read_bytes()
    assert NO_KEY not in inspect(f, snapshot)
    server = start(f, "ours", "b", "dc2", **TODAY)
    server.call("PUT", "snapshot", snapshot)
    check_signs(f, server, snapshot)


def without_key(f):
    server = start(f, "ours", "a", **TODAY)
    root = record(13, ID="ab", Active=True, RootCert=active_root(server))
    config = record(15, Provider="consul", ClusterID="11111111-2222-3333-4444-555555555555")
    snapshot = archive([root, config, record(31, Key="intention-format")])
    contains(inspect(f, snapshot), NO_KEY)
    contains(server.call("PUT", "snapshot", snapshot).decode(), NO_KEY)
    contains(wait_for("the fault", lambda: faults(server).get("ca-cannot-sign")), "has no key")
    change = {"Provider": "consul", "Config": {}, "ForceWithoutCrossSigning": True}
    server.call("PUT", "connect/ca/configuration", change)
    wait_for("the end of the fault", lambda: "ca-cannot-sign" not in faults(server))


def without_connect(f):
    server = start(f, "ours", "a")
    own = server.call("GET", "snapshot")
    answer = server.call("PUT", "snapshot", (VECTORS / "primary.tar.gz").read_bytes())
    contains(answer.decode(), CONNECT_OFF)
    assert b"proconsul-restore-time" in gzip.decompress(server.call("GET", "snapshot"))
    # A backup of the same cluster begins no grace.
    server.call("PUT", "snapshot", own)
    assert b"proconsul-restore-time" not in gzip.decompress(server.call("GET", "snapshot"))


if __name__ == "__main__":
    tell(
        {
            "a primary signs under the old root, and awaits its nodes": (recorded_primary,),
            "a secondary signs with its old intermediate": (recorded_secondary,),
            "a CA without its key is reported until it gets one": (without_key,),
            "a restore warns if Connect is off": (without_connect,),
        }
    )
