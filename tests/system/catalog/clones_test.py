#!/usr/bin/env python3
"""Two live machines with one node ID, and nodes that only look like that after a crash."""

import os
import re
import shutil
import signal
import time
import uuid
from pathlib import Path

from harness.cases import REAL, run_cases
from harness.comparisons import same
from harness.conditions import found, until, wait_until_cleared
from harness.federation import ALIVE, FAILED, QUICK_ELECTIONS, Member
from harness.programs import need_real
from harness.raft import seats
from harness.settling import settle
from harness.waits import soon, wait_for

KIND = "node-cloned"
# Members fail twice as fast as by default.
GOSSIP = {"gossip_lan": {"probe_interval": "500ms", "probe_timeout": "400ms"}}
QUICK = {"performance": {"raft_multiplier": 1}}
ASIDE = 'cannot be leader or serve RPC requests: cause="another live server has its node ID"'


def id_of(agent):
    return Path(agent.data, "node-id").read_text()


def members(agent):
    return {m["Name"]: m["Status"] for m in agent.get("/v1/agent/members") or []}


def instances(agent):
    rows = agent.get("/v1/health/service/web?passing") or []
    return [(row["Node"]["Node"], row["Node"]["Address"]) for row in rows]


def nodes(agent):
    """Return the names of all nodes. A lookup by name would also match the start of an ID."""
    return [row["Node"] for row in agent.call("GET", "catalog/nodes")]


def changes(leader):
    return leader.logged().count("updating configuration")


def begin(f, kind="ours", **settings):
    """Return a server, and a client `c1` with the service web."""
    server = f.server(kind, "s1", "dc1", **settings)
    client = f.client(kind, "c1", "dc1", services=[{"name": "web"}], **settings)
    soon(lambda: instances(server), [("c1", client.address)])
    return server, client


def lock(client):
    session = client.call("PUT", "session/create", {})["ID"]
    same(client.call("PUT", "kv/lock?acquire=" + session), True)
    return session


def copy(f, original, name, through, kind="ours", has_log=False, **settings):
    """Start an agent with the ID of `original`. Its files are apart, whatever its name."""
    number = f.first + len(f.agents)
    settings = {
        "datacenter": "dc1",
        "disable_update_check": True,
        "node_id": id_of(original),
        "retry_join": [through.address],
        "retry_interval": "1s",
        **settings,
    }
    clone = Member(kind, f"copy{number}", f.network.address(number), f.folder, (), settings)
    clone.name = name
    f.agents.append(clone)
    if has_log:
        original.pause()
        shutil.copytree(Path(original.data, "raft"), Path(clone.data, "raft"))
        original.resume()
    clone.start()
    return clone


def naming(clone, original):
    text = (
        f"{clone.name} at {clone.host}:8301 has the same node ID as "
        f"{original.name} at {original.host}:8301"
    )
    return ".*" + re.escape(text) + ".*"


def is_untouched(server, client, session):
    same(instances(server), [("c1", client.address)])
    same(server.call("GET", "kv/lock")[0].get("Session"), session)


def raft_of(server):
    stats = (server.get("/v1/agent/self") or {}).get("Stats", {}).get("raft", {})
    return stats.get("state"), stats.get("term")


def three_servers(f, **settings):
    """Return the leader and its two followers."""
    settings.setdefault("performance", QUICK_ELECTIONS)
    servers = [f.server("ours", f"s{n}", "dc1", expect=3, **settings) for n in (1, 2, 3)]
    soon(lambda: seats(servers[0]), [(s.name, s.host + ":8300", True) for s in servers])
    leader = settle(*servers)
    return sorted(servers, key=lambda server: server is not leader)


def wait_for_aside(clone, times=1):
    wait_for("raftd knows", lambda: clone.logged().count(ASIDE) >= times)


def other_name(f):
    """a clone of a client stays out, also while the original is paused"""
    server, client = begin(f, **GOSSIP)
    session = lock(client)
    clone = copy(f, client, "c2", server, **GOSSIP)
    until(server, KIND, naming(clone, client))
    until(clone, KIND, naming(clone, client))
    is_untouched(server, client, session)
    fresh = f.client("ours", "c3", "dc1", retry_join=[server.address], **GOSSIP)
    soon(lambda: members(fresh), {"s1": ALIVE, "c1": ALIVE, "c3": ALIVE})

    client.pause()
    soon(lambda: members(server)["c1"], FAILED)
    attempts = clone.logged().count("Join cluster failed")
    wait_for("more joins", lambda: clone.logged().count("Join cluster failed") > attempts + 2)
    assert "c2" not in nodes(server)
    client.resume()
    soon(lambda: instances(server), [("c1", client.address)])

    clone.kill()
    wait_until_cleared(server, KIND)


def same_name(f):
    """a clone with the same name that joins through a client changes nothing"""
    server, client = begin(f)
    other = f.client("ours", "c2", "dc1")
    soon(lambda: len(members(other)), 3)
    session = lock(client)
    index = server.call("GET", "catalog/node/c1")["Node"]["ModifyIndex"]
    clone = copy(f, client, "c1", other)
    until(server, KIND, naming(clone, client))
    is_untouched(server, client, session)
    same(server.call("GET", "catalog/node/c1")["Node"]["ModifyIndex"], index)
    clone.kill()
    wait_until_cleared(server, KIND)


def of_server(f):
    """a clone of a server gets no seat"""
    leader, original, _ = three_servers(f)
    wanted = seats(leader)
    before = changes(leader)
    for name in "s4", original.name:
        clone = copy(f, original, name, leader, server=True)
        until(leader, KIND, naming(clone, original))
        same(seats(leader), wanted)
        same(changes(leader), before)
        clone.kill()
        wait_until_cleared(leader, KIND)

    original.kill()
    original.name, original.address = "s5", f.network.address(f.first + 9)
    original.start()
    soon(lambda: ("s5", original.host + ":8300", True) in seats(leader), True)
    same(len(seats(leader)), 3)


def with_log(f):
    """a clone with a server's log stands in no election until it has its own ID"""
    leader, original, other = three_servers(f, autopilot={"cleanup_dead_servers": False}, **GOSSIP)
    wanted = seats(leader)
    clone = copy(f, original, "s4", leader, has_log=True, server=True, **QUICK)
    wait_for_aside(clone)
    os.kill(clone.daemon("raftd"), signal.SIGKILL)
    wait_for_aside(clone, 2)
    clone.put("/v1/agent/join/" + other.address)
    other.wait_for_log("conflicting node ID")
    until(leader, KIND, naming(clone, original))
    wait_for("a follower", lambda: raft_of(clone)[0] == "Follower")
    before = raft_of(clone)
    attempts = clone.logged().count("Join cluster failed")
    wait_for("more joins", lambda: clone.logged().count("Join cluster failed") > attempts + 3)
    same(raft_of(clone), before)
    same(seats(leader), wanted)

    clone.kill()
    clone.settings["node_id"] = str(uuid.uuid4())
    clone.start()
    soon(lambda: seats(leader), [*wanted, ("s4", clone.host + ":8300", True)])


def of_sole_server(f):
    """the clone of a single server stops leading, and leads once the original is gone"""
    server, client = begin(f)
    clone = copy(f, server, "s2", client, has_log=True, server=True)
    wait_for_aside(clone)
    same(raft_of(clone)[0], "Follower")
    assert not clone.put("/v1/kv/lost", b"1")
    same(client.call("PUT", "kv/kept", "1"), True)
    server.kill()
    os.kill(clone.daemon("gossipd"), signal.SIGKILL)
    soon(lambda: raft_of(clone)[0], "Leader")


def name_back(f):
    """without a leader, the address of a server's former name does not replace its new one"""
    leader, moved, other = three_servers(f, autopilot={"cleanup_dead_servers": False}, **GOSSIP)
    name = moved.name
    moved.settings["retry_join"] = [leader.address]
    moved.kill()
    moved.name, moved.address = "s4", f.network.address(f.first + 3)
    moved.start()
    soon(lambda: ("s4", moved.host + ":8300", True) in seats(leader), True)
    wait_for("the new name", lambda: leader.get("/v1/catalog/node/s4"))
    moved.kill()
    # Only the leader can win now, and it has to find the other voter for that.
    same(leader.call("PUT", "kv/newer", "1"), True)
    other.kill()
    soon(lambda: members(leader)["s4"], FAILED)
    raftd = leader.daemon("raftd")
    os.kill(raftd, signal.SIGSTOP)
    moved.name, moved.address = name, f.network.address(f.first + 4)
    moved.start()
    soon(lambda: [m["Addr"] for m in alive(leader, name)], [moved.address])
    os.kill(raftd, signal.SIGKILL)
    wait_for("a write", lambda: leader.put("/v1/kv/again", b"1"))


def server_away(f):
    """the seat stays where it is when a server returns whose clone has taken it"""
    settings = {"autopilot": {"cleanup_dead_servers": False}, **GOSSIP}
    leader, original, _ = three_servers(f, **settings)
    original.pause()
    clone = copy(f, original, "s4", leader, server=True, **settings)
    soon(lambda: ("s4", clone.host + ":8300", True) in seats(leader), True)
    before = changes(leader)
    assert before > 0
    original.resume()
    wait_for("a condition", lambda: is_named(leader, original, clone))
    same(changes(leader), before)
    clone.kill()
    soon(lambda: (original.name, original.host + ":8300", True) in seats(leader), True)


def in_wan(f):
    """the clone of a server gets no calls from other datacenters"""
    server, client = begin(f)
    remote = f.server("ours", "r1", "dc2", wan=server)
    clone = copy(f, server, "s2", client, server=True, retry_join_wan=[remote.address])
    until(server, KIND, naming(clone, server))

    def is_tagged():
        return any("clone" in m["Tags"] for m in remote.get("/v1/agent/members?wan=1") or [])

    wait_for("the tag", is_tagged)
    remote.wait_for_path("dc1")
    server.kill()
    soon(lambda: server.host in remote.error("GET", "kv/ready?dc=dc1&stale"), True)
    for _ in range(5):
        assert "No cluster leader" not in remote.error("GET", "kv/ready?dc=dc1&stale")


def name_lost(f):
    """a client that has lost its name to a clone leaves the clone's services alone"""
    server, client = begin(f, **GOSSIP)
    client.pause()
    soon(lambda: members(server)["c1"], FAILED)
    clone = copy(f, client, "c1", server, services=[{"name": "web"}], **GOSSIP)
    soon(lambda: [m["Addr"] for m in alive(server, "c1")], [clone.address])
    client.resume()
    client.put("/v1/agent/join/" + server.address)
    client.wait_for_log("minority in name conflict resolution")
    client.call("PUT", "agent/service/register", {"Name": "late"})
    client.wait_for_log("another live node has the same name or node ID")
    same(server.call("GET", "catalog/service/late"), [])
    wait_for("a condition", lambda: is_named(server, client, clone))


def while_away(f):
    """a clone that came while the original was away keeps the ID until it stops"""
    server, client = begin(f, **GOSSIP)
    client.pause()
    soon(lambda: members(server)["c1"], FAILED)
    clone = copy(f, client, "c2", server, services=[{"name": "web"}], **GOSSIP)
    soon(lambda: instances(server), [("c2", clone.address)])
    session = lock(clone)
    client.resume()
    until(server, KIND, naming(client, clone))
    same(instances(server), [("c2", clone.address)])
    same(server.call("GET", "kv/lock")[0].get("Session"), session)
    fresh = f.client("ours", "c3", "dc1", retry_join=[server.address], **GOSSIP)
    soon(lambda: members(fresh).get("s1"), ALIVE)

    clone.kill()
    soon(lambda: "c1" in nodes(server), True)
    wait_until_cleared(server, KIND)


def through_consul(f):
    """a clone that an agent of Consul lets in replaces nothing"""
    need_real()
    server, client = begin(f)
    # Nobody but the door passes the news of a clone on, and four messages can all miss the server.
    door = f.client(REAL, "door", "dc1", gossip_lan={"retransmit_mult": 30})
    soon(lambda: len(members(door)), 3)
    session = lock(client)
    for name, kind in ("c2", "ours"), ("c3", REAL):
        clone = copy(f, client, name, door, kind)
        soon(lambda name=name: members(server).get(name), ALIVE)
        wait_for("a condition", lambda one=clone: is_named(server, one, client))
        is_untouched(server, client, session)
        clone.kill()
        wait_until_cleared(server, KIND)
        is_untouched(server, client, session)


def is_named(agent, clone, original):
    return any(re.fullmatch(naming(clone, original), text) for text in found(agent, KIND))


def come_back(server, client, name, address):
    """Kill a client and start it again. Returns the time until its service is back."""
    client.kill()
    client.name, client.address = name, address
    client.settings["services"] = [{"name": "web", "tags": [name + address]}]
    begun = time.monotonic()
    client.start()
    path = "/v1/health/service/web?passing"
    wanted = [(name, address, [name + address])]

    def now():
        rows = server.get(path) or []
        return [(r["Node"]["Node"], r["Node"]["Address"], r["Service"]["Tags"]) for r in rows]

    soon(now, wanted, 150)
    return time.monotonic() - begun


def after_crash(f):
    """after kill -9, a node comes back with a new name, a new address, or both"""
    server, client = begin(f, **GOSSIP)
    for what, name, number in (
        ("name", "c2", 1),
        ("address", "c2", 2),
        ("name and address", "c3", 3),
    ):
        seconds = come_back(server, client, name, f.network.address(f.first + number))
        print(f"# figure: a new {what} took {seconds:.1f} s", flush=True)
        soon(lambda: [m["Addr"] for m in alive(server, client.name)], [client.address])
    same(sorted(nodes(server)), ["c3", "s1"])
    same(found(server, KIND), [])


def stays_renamed(f):
    """a new leader does not bring back a former name that has not failed yet"""
    slow = {"gossip_lan": {"probe_interval": "60s"}}
    server, client = begin(f, **slow)
    come_back(server, client, "c2", client.address)
    session = lock(client)
    os.kill(server.daemon("raftd"), signal.SIGKILL)
    soon(lambda: server.logged().count("cluster leadership acquired"), 2)
    same(server.call("PUT", "kv/later", "1"), True)
    same(members(server)["c1"], ALIVE)
    same(instances(server), [("c2", client.address)])
    same(server.call("GET", "kv/lock")[0].get("Session"), session)


def alive(agent, name):
    return [m for m in agent.call("GET", "agent/members") if (m["Name"], m["Status"]) == (name, 1)]


if __name__ == "__main__":
    run_cases(
        other_name,
        while_away,
        after_crash,
        server_away,
        of_server,
        with_log,
        of_sole_server,
        name_back,
        through_consul,
        same_name,
        in_wan,
        name_lost,
        stays_renamed,
    )
