"""Starts servers with a known leader, and reads their terms, voters and replicated keys."""

from harness.federation import QUICK_ELECTIONS
from harness.settling import settle
from harness.waits import soon, wait_for


def cluster(f, kinds=("ours",) * 3, **settings):
    """Start servers, and return them with the leader first, once each has the key `old`."""
    settings.setdefault("performance", QUICK_ELECTIONS)
    settings["autopilot"] = {"cleanup_dead_servers": False}
    servers = [
        f.server(kind, name, "dc1", expect=len(kinds), **settings)
        for kind, name in zip(kinds, "abc", strict=False)
    ]
    for server in servers:
        server.settings["retry_join"] = [other.address for other in servers]
    write(servers[0], "old")
    for server in servers:
        soon(lambda s=server: keys(s), ["old"])
    leader = settle(*servers)
    return sorted(servers, key=lambda server: server is not leader)


def write(server, key):
    wait_for(f"a write of {key}", lambda: server.put("/v1/kv/k/" + key), every=0.1)


def keys(server, mode="stale"):
    return [key.removeprefix("k/") for key in server.get("/v1/kv/k/?keys&" + mode) or []]


def own_keys(server):
    """Return the keys of the server's own state, or none while it forwards stale reads.

    A server forwards them after a start, until it has caught up with the leader."""
    return [key.removeprefix("k/") for key in server.get_own("/v1/kv/k/?keys&stale") or []]


def term(server):
    return int(wait_for("the term", lambda: server.get("/v1/agent/self"))["Stats"]["raft"]["term"])


def elections(server):
    return server.logged().count("entering candidate state")


def seats(agent):
    rows = (agent.get("/v1/operator/raft/configuration") or {}).get("Servers", [])
    return sorted((row["Node"], row["Address"], row["Voter"]) for row in rows)


def seats_of(servers):
    return sorted((s.name, s.host + ":8300", True) for s in servers)
