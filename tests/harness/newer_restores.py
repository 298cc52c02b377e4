"""Restores snapshots of Consul 1.14.3, and checks the CA and the intentions afterwards."""

import gzip
import shlex
import subprocess
from pathlib import Path

from harness.comparisons import contains, same
from harness.programs import binary
from harness.waits import soon, wait_for

VECTORS = Path(__file__).resolve().parents[1] / "vectors" / "newer"
TODAY = {"consul_version": "1.22", "primary_datacenter": "dc1"}
CONNECT_OFF = "Connect is disabled on servers"
NO_KEY = "Warning: the Connect CA cannot sign"
WAY_BACK = "To restore on Consul 1.9 or later, run these commands and save a new snapshot:\n"
PERMISSIONS = [{"Action": "allow", "HTTP": {"PathPrefix": "/v1"}}]


def start(f, kind, name, dc="dc1", **settings):
    server = f.server(kind, name, dc, **{"performance": {"raft_multiplier": 1}, **settings})
    server.wait_for_path(dc)
    return server


def inspect(f, snapshot):
    path = Path(f.folder, "inspected")
    path.write_bytes(snapshot)
    return subprocess.check_output([binary("ours"), "snapshot", "inspect", path], text=True)


def save_for_consul(f, server, *flags):
    """Returns the snapshot, and what the command has said about it."""
    path = Path(f.folder, "for-consul")
    done = server.cli("snapshot", "save", "-for-consul", *flags, str(path))
    assert done.returncode == 0, done.stderr
    return path.read_bytes(), done.stderr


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
    snapshot = save_for_consul(f, server)[0]
    assert WAY_BACK not in inspect(f, snapshot)
    return snapshot


def primary(f, snapshot):
    told = inspect(f, snapshot)
    contains(told, CONNECT_OFF)
    assert "transparent" not in told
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
