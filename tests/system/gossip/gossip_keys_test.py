#!/usr/bin/env python3
"""A gossip key that was removed stays removed, although the configuration still names it."""
import json
import os
import re
from pathlib import Path

from harness.cases import REAL
from harness.cases import run_named_cases as tell
from harness.comparisons import contains, same
from harness.settling import settle
from harness.tap import Skip
from harness.waits import wait_for

OLD = "cg8StVXbQJ0gPvMd9o7yrg=="
NEW = "nNkVcCNBnWQhzNW7lZ9aHrlqtRrsXmUoLDrHSWTXAhM="
# A keyring operation waits 16 gossip intervals, which a busy disk may need for its syncs.
PATIENT = {"gossip_lan": {"gossip_interval": "1500ms"}}


def keys(agent, pool="local"):
    return json.loads(Path(agent.data, "serf", pool + ".keyring").read_text())


def rotate(server):
    server.wait_for_path("dc1")
    for method, key in (("POST", NEW), ("PUT", NEW), ("DELETE", OLD)):
        server.call(method, "operator/keyring", {"Key": key})


def stays_out(f, kind):
    if kind not in ("ours", REAL):
        raise Skip("needs the real Consul")
    server = f.server(kind, "s", "dc1", encrypt=OLD, **PATIENT)
    rotate(server)
    holder = f.client("ours", "holder", "dc1", encrypt=OLD)
    wait_for("the client", lambda: holder.get("/v1/agent/members"))
    server.kind = "ours"
    for _ in range(2):
        server.kill()
        server.start()
        server.wait_for_path("dc1")
        holder.error("PUT", "agent/join/" + server.address)
        same([m["Name"] for m in server.call("GET", "agent/members")], ["s"])
        same([list(ring["Keys"]) for ring in server.call("GET", "operator/keyring")], [[NEW]] * 2)
        same(keys(server), [NEW])


def first_wan_keyring(f):
    server = f.server("ours", "s", "dc1", encrypt=OLD, ports={"serf_wan": -1}, **PATIENT)
    rotate(server)
    server.kill()
    del server.settings["ports"]
    server.start()
    server.settle()
    same(keys(server, "remote"), [NEW])


def replaced_keys(f):
    own = f.server("ours", "own", "dc1", encrypt=OLD)
    client = f.client("ours", "c", "dc1", encrypt=OLD)
    other = f.server("ours", "other", "dc1", encrypt=NEW, retry_join=[])
    settle(own, client)
    client.kill()
    own.kill()
    client.settings["encrypt"] = NEW
    client.start()
    wait_for("the join", lambda: other.put("/v1/agent/join/" + client.address))
    client.wait_for_log("previous keys were removed")
    (line,) = [line for line in client.logged().splitlines() if "previous keys" in line]
    for part in "[WARN]", "serf/local.keyring", "delete the keyring file":
        contains(line, part)
    same(keys(client), [NEW])

    client.kill()
    Path(client.data, "serf/local.keyring").unlink()
    client.settings["encrypt"] = OLD
    own.start()
    client.start()
    client.wait_for_path("dc1")
    same(keys(client), [OLD])


def folder_is_synced(f):
    if os.geteuid() != 0:
        raise Skip("needs root")  # to see the names of a daemon's files
    server = f.server("ours", "s", "dc1", encrypt=OLD, ports={"serf_wan": -1}, **PATIENT)
    server.settle()
    server.kill()
    trace = Path(f.folder, "trace")
    server.prefix = ["strace", "-fy", "-e", "trace=fsync", "-o", str(trace)]
    server.start()
    rotate(server)
    same(re.findall(r"/(serf|local\.keyring\.tmp)>", trace.read_text()),
         ["local.keyring.tmp", "serf"] * 3)


if __name__ == "__main__":
    tell({
        "a removed key lets nobody in after kill -9": (stays_out, "ours"),
        "nor does a key that Consul removed before the takeover": (stays_out, "real"),
        "a new WAN keyring does not begin with a removed key": (first_wan_keyring,),
        "a new key that replaces the keyring warns, and the way back works": (replaced_keys,),
        "each change of the keyring syncs its folder": (folder_is_synced,),
    })
