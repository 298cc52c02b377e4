"""What the tests of repairs share. Their servers are those of federation.py."""

from pathlib import Path

from harness import damage
from harness.comparisons import same
from harness.raft import cluster, keys, own_keys, term, write
from harness.waits import soon, wait_for

# A busy machine causes no election with Consul's default timing.
STEADY = {"raft_multiplier": 5, "leave_drain_time": "100ms", "rpc_hold_timeout": "1s"}
QUICK = STEADY | {"raft_multiplier": 2}
SET_ASIDE = "moved the damaged Raft files aside"  # at a start
RENEWED = "rebuilt it from memory"
RESTARTS = ("restarting raftd to replace", "Daemon died")


def three(f, performance=QUICK, **settings):
    """Start three servers. Returns them with the leader first, once each would vote."""
    servers = cluster(f, performance=performance, **settings)
    for server in servers:
        wait_until_whole(server)
    leader = leader_of(servers)
    return sorted(servers, key=lambda server: server is not leader)


def lone(f, **settings):
    (server,) = cluster(f, ("ours",), performance=QUICK, **settings)
    return server


def leader_of(servers):
    def leading():
        return [s for s in servers if s.get("/v1/status/leader") == s.host + ":8300"]

    return wait_for("a leader", leading)[0]


def raft(server, name=""):
    return Path(server.data, "raft", name)


def stat(server, name):
    """Returns a number of the server's Raft."""
    return int(wait_for("Raft", lambda: server.get("/v1/agent/self"))["Stats"]["raft"][name])


def put(server, key, value):
    wait_for(f"a write of {key}", lambda: server.put("/v1/kv/" + key, value))


def bury(server):
    """Write so much that no server has the earlier entries in a cache."""
    for _ in range(5):
        put(server, "ballast", bytes(300_000))


def flip_entry(server, text):
    """Damage the entry with this text, in whichever files of the log it is."""
    paths = [path for path in raft(server).glob("raft.db*") if text in path.read_bytes()]
    assert paths, f"{text} is not in the log of {server.name}"
    for path in paths:
        damage.flip(path, text)


def share(writer, servers, key):
    """Write a key, and wait until each of the servers has applied it."""
    write(writer, key)
    index = stat(writer, "applied_index")
    for server in servers:
        wait_for(f"{server.name} has {key}", lambda s=server: stat(s, "applied_index") >= index)
        wait_for(f"{server.name} shows {key}", lambda s=server: key in keys(s))


def have(servers, *wanted):
    """Wait until each server has exactly these keys, by its own state and by the leader's."""
    for server in servers:
        soon(lambda s=server: (own_keys(s), keys(s, "consistent")), (sorted(wanted),) * 2)


def wait_until_whole(server):
    wait_for(f"the log of {server.name} is whole", lambda: not damage.is_incomplete(server))


def kill_all(servers):
    for server in servers:
        server.pause()
    for server in servers:
        server.kill()


def start_all(servers):
    for server in servers:
        server.start()


def wait_for_log(server, text):
    wait_for(f"{server.name} logs {text}", lambda: text in server.logged())


def never_logged(server, *texts):
    same([line for line in server.logged().splitlines() if any(t in line for t in texts)], [])


def still_leads(leader, old_term):
    same((leader.get("/v1/status/leader"), term(leader)), (leader.host + ":8300", old_term))
