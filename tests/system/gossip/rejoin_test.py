#!/usr/bin/env python3
"""Servers that restart find their clients, and an emptied one finds its cluster."""

import shutil
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import same
from harness.membership import DEAF, alive, snapshot_of
from harness.raft_logs import QUICK, alone, empty, hello, log_ids, own_id, voters
from harness.waits import soon, wait_for


def nodes(server):
    return [node["Node"] for node in server.get("/v1/catalog/nodes") or []]


def whole_snapshot(f):
    """a restarted server joins every member of its last run that it does not know"""
    server = alone(f, "s")
    # These know nothing of each other, like servers that have just restarted.
    others = [f.client("ours", name, "dc1", retry_join=[], **DEAF) for name in "abc"]
    for other in others:
        soon(lambda o=other: alive(o), [other.name])
    server.kill()
    with snapshot_of(server).open("a") as file:
        file.writelines(f"alive: {other.name} {other.host}:8301\n" for other in others)
    server.start()
    soon(lambda: alive(server), ["a", "b", "c", "s"])


def pinged(f):
    """a server that has lost its snapshot joins a client that pings it"""
    server = alone(f, "s")
    # This client gossips about itself only once, and takes no restart for a failure.
    gossip = {**QUICK["gossip_lan"], "retransmit_mult": 1, "suspicion_mult": 1000}
    client = f.client("ours", "c", "dc1", gossip_lan=gossip)
    soon(lambda: alive(client), ["c", "s"])
    # The client exchanges its state every 30 s, which cannot explain all rounds.
    for _ in range(5):
        server.kill()
        snapshot_of(server).unlink()
        server.start()
        wait_for("an answer", lambda: alive(server))
        wait_for("the client", lambda: alive(server) == ["c", "s"], 20)


def spared(f):
    """a leader that has met none of its clients yet keeps them, unless they were replaced"""
    server = alone(f, "s")
    client = f.client("ours", "c", "dc1")
    soon(lambda: nodes(server), ["c", "s"])
    session = server.call("PUT", "session/create", {"Node": "c"})["ID"]
    client.pause()
    server.kill()
    snapshot_of(server).unlink()
    server.start()
    server.wait_for_path("dc1")
    check = {"CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "critical"}
    server.call("PUT", "catalog/register", {"Node": "dead", "Address": "192.0.2.1", "Check": check})
    backup = server.call("GET", "snapshot")

    def reaps(name):
        """A restore makes the leader compare the catalog with the members."""
        server.call("PUT", "snapshot", backup)
        server.wait_for_path("dc1")
        return name not in nodes(server)

    wait_for("the failed node goes", lambda: reaps("dead"), every=2)
    same(nodes(server), ["c", "s"])
    same([one["ID"] for one in server.call("GET", "session/list")], [session])
    client.kill()
    f.client("ours", "d", "dc1")
    wait_for("the new node", lambda: "d" in nodes(server))
    backup = server.call("GET", "snapshot")
    wait_for("the replaced node goes", lambda: reaps("c"), every=2)


def replaced(f):
    """clients that were replaced while the server was down fail, and one that stayed does not"""
    server = alone(f, "s")
    clients = [f.client("ours", name, "dc1") for name in "ab"]
    soon(lambda: nodes(server), ["a", "b", "s"])
    path = snapshot_of(server)
    wait_for("the snapshot", lambda: all(f"alive: {n}" in path.read_text() for n in "ab"))
    for agent in server, *clients:
        agent.kill()
    server.start()
    server.wait_for_log("Failed to re-join any previously known node")
    # This client returns, but looks for no server.
    snapshot_of(clients[1]).unlink()
    clients[1].settings["retry_join"] = []
    clients[1].start()
    soon(lambda: alive(clients[1]), ["b"])
    f.client("ours", "new", "dc1", retry_join=[server.address])

    def passing():
        return [check["Node"] for check in server.call("GET", "health/state/passing")]

    soon(passing, ["b", "new", "s"])
    server.wait_for_log("marking health critical: member=a")


def grown(f):
    """Returns three servers, of which the first has bootstrap_expect = 1 and joins nobody."""
    servers = [alone(f, "a"), *(f.server("ours", name, "dc1", expect=0, **QUICK) for name in "bc")]
    for server in servers:
        server.call("GET", "agent/self")
        server.wait_for_path("dc1")
    for server in servers:
        soon(lambda s=server: voters(s), 3)
    for pool in ("local", "remote"):
        path = snapshot_of(servers[0], pool)
        wait_for("the snapshot", lambda p=path: all(f"alive: {n}" in p.read_text() for n in "bc"))
    return servers


def is_refilled(first, other):
    def answers():
        answer = first.ask_once_up("GET", "/v1/kv/hello/a", None)
        assert answer.status != 404, "an answer from an empty state"
        return answer.status == 200

    wait_for("the key", answers)
    soon(lambda: (hello(first), voters(first)), (["a"], 3))
    soon(lambda: log_ids(other), dict.fromkeys("abc", own_id(other)))


def emptied(f):
    """an emptied first server finds its cluster by its last run, or by retry_join"""
    first, second, _ = grown(f)
    empty(first)
    first.start()
    is_refilled(first, second)
    first.kill()
    for folder in ("raft", "serf"):
        shutil.rmtree(Path(first.data, folder))
    first.settings["retry_join"] = [second.address]
    first.start()
    is_refilled(first, second)


def emptied_and_early(f):
    """an emptied first server waits for the others if all restart"""
    first, *others = grown(f)
    for server in (first, *others):
        server.pause()
    for server in others:
        server.kill()
    empty(first)
    first.start()
    first.wait_for_log("None of the previously known servers responds")
    for server in others:
        server.start()
    is_refilled(first, others[0])


def really_alone(f):
    """an empty server begins a cluster if it finds no server, or only empty ones"""
    server = f.server("ours", "s", "dc1", retry_join=[f.network.address(f.first + 9)])
    client = f.client("ours", "c", "dc1", **QUICK)
    client.settle()
    wait_for("the snapshot", lambda: "alive: c" in snapshot_of(server).read_text())
    empty(server)
    server.start()
    server.wait_for_path("dc1")
    assert "None of the previously known servers" not in server.logged()

    waiting = f.server("ours", "waiting", "dc2", expect=0, **QUICK)
    waiting.call("GET", "agent/self")
    f.server("ours", "first", "dc2", **QUICK)
    soon(lambda: voters(waiting), 2)


def two_with_bootstrap(f):
    """a second server with bootstrap_expect = 1 is added to the cluster that it joins"""
    alone(f, "b")
    for name, count in (("a", 2), ("c", 3)):
        server = f.server("ours", name, "dc1", **QUICK)
        soon(lambda s=server: (hello(s), voters(s)), (["b"], count))


def dead_peer_is_no_namesake(f):
    """a restarted server takes no dead peer, of which only the WAN tells it, for another cluster"""
    other = f.server("ours", "a1", "dc1")
    ours = [f.server("ours", f"b{n}", "dc2", 2, wan=other) for n in (1, 2)]
    soon(lambda: len(other.wan()), 3)
    wait_for("the snapshot", lambda: "alive: b2" in snapshot_of(ours[0]).read_text())
    for server in ours:
        server.kill()
    ours[0].start()
    soon(lambda: "b2.dc2" in ours[0].wan(), True)
    f.server("ours", "namesake", "dc2", wan=other, retry_join=[])
    ours[0].wait_for_log("must not share a name: server=namesake.dc2")
    assert "must not share a name: server=b2.dc2" not in ours[0].logged()


if __name__ == "__main__":
    run_cases(
        spared,
        replaced,
        whole_snapshot,
        pinged,
        emptied,
        emptied_and_early,
        really_alone,
        two_with_bootstrap,
        dead_peer_is_no_namesake,
    )
