#!/usr/bin/env python3
"""`status` names a server that autopilot has dropped, and a pruned one is forgotten."""

import subprocess
from pathlib import Path

from harness.cases import run_cases
from harness.conditions import found, until, wait_until_cleared
from harness.programs import OURS
from harness.settling import settle
from harness.waits import wait_for

KIND = "server-dropped"
FAST = {"autopilot": {"server_stabilization_time": "1s"}}


def run(agent, *words, flags=(), arguments=()):
    line = [OURS, *words, f"-http-addr={agent.host}:8500", *flags, *arguments]
    return subprocess.run(line, capture_output=True, text=True, check=True)


def leader_first(servers):
    leader = wait_for("a leader", lambda: servers[0].get("/v1/status/leader"))
    return sorted(servers, key=lambda s: s.host + ":8300" != leader)


def has_voters(agent, count):
    wait_for("the voters", lambda: len(agent.get("/v1/status/peers") or []) == count)


def cluster(f):
    servers = [f.server("ours", name, "dc1", expect=3, **FAST) for name in "abc"]
    for server in servers:
        server.settings["retry_join"] = [other.address for other in servers]
    settle(*servers)
    return leader_first(servers)


def naming(server):
    cause = rf"{server.name} was dead, and autopilot removed it from Raft at 2\S+Z"
    return f". reports a server that was removed from Raft: {cause}"


def drop(dead, witness):
    dead.kill()
    until(witness, KIND, naming(dead))
    has_voters(witness, 2)


def named_until_removed(f):
    """a dropped server is named after a change of leader, until force-leave at a client"""
    a, b, dead = cluster(f)
    client = f.client("ours", "client", "dc1")
    drop(dead, client)
    (before,) = found(client, KIND)
    wait_for("a handover", lambda: a.ask("POST", "/v1/operator/raft/transfer-leader").status == 200)
    until(client, KIND, b.name + before[1:])
    run(client, "force-leave", arguments=[dead.name])
    for agent in a, b, client:
        wait_until_cleared(agent, KIND)


def named_until_back(f):
    """a dropped server is named until it is back"""
    a, _, dead = cluster(f)
    drop(dead, a)
    dead.start()
    wait_until_cleared(a, KIND)


def named_until_replaced(f):
    """a dropped server is named until another votes, and not if that one came first"""
    a, b, dead = cluster(f)
    drop(dead, a)
    new = [f.server("ours", "d", "dc1", expect=3, **FAST)]
    wait_until_cleared(a, KIND)
    has_voters(a, 3)
    new.append(f.server("ours", "e", "dc1", expect=3, **FAST))
    has_voters(a, 4)
    b.kill()
    has_voters(a, 3)
    for agent in a, *new:
        wait_until_cleared(agent, KIND)


def named_until_remove_peer(f):
    """remove-peer ends the warning about a dropped server"""
    a, b, dead = cluster(f)
    drop(dead, a)
    node_id = Path(dead.data, "node-id").read_text().strip()
    run(b, "operator", "raft", "remove-peer", flags=["-id=" + node_id])
    wait_until_cleared(a, KIND)


def pruned(f):
    """a pruned server is in no list, and is not missed"""
    a, b, dead = cluster(f)
    client = f.client("ours", "client", "dc1")
    wait_for("all in top", lambda: len(load_names(client)) == 3)
    dead.kill()

    def is_failed():
        return {m["Name"]: m["Status"] for m in a.get("/v1/agent/members")}[dead.name] != 1

    wait_for("the failure", is_failed)
    run(a, "force-leave", flags=["-prune"], arguments=[dead.name])
    for agent in a, b, client:
        wait_for("top without it", lambda x=agent: load_names(x) == {a.name, b.name}, 30)
        wait_until_cleared(agent, KIND)
    assert client.get("/v1/agent/self")["Stats"]["consul"]["known_servers"] == "2"


def load_names(agent):
    return {one["Name"] for one in (agent.get("/v1/operator/top") or {}).get("Servers") or []}


if __name__ == "__main__":
    run_cases(
        named_until_replaced, named_until_removed, named_until_back, named_until_remove_peer, pruned
    )
