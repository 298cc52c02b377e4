#!/usr/bin/env python3
"""Agents with -dev form one cluster if they are told whom to join."""

import os
import signal
import socket

from harness.cases import REAL, run_cases
from harness.comparisons import same
from harness.network import family_of
from harness.programs import need_real
from harness.raft import seats, seats_of
from harness.waits import soon, wait_for


def dev(f, name, kind="ours", **settings):
    settings = {"retry_join": [], **settings}
    return f.client(kind, name, "dc1", lambda agent: agent.flags.append("-dev"), **settings)


def write(agent, key):
    wait_for("a write", lambda: agent.put("/v1/kv/" + key, b"1"))


def are_one_cluster(agents):
    soon(lambda: seats(agents[0]), seats_of(agents))
    write(agents[-1], "shared")
    for agent in agents:
        wait_for("the key", lambda one=agent: one.get("/v1/kv/shared?stale"))


def join_first(f, kind):
    first = dev(f, "d3", kind)
    write(first, "early")
    others = [dev(f, name, start_join=[first.address]) for name in ("d1", "d2")]
    are_one_cluster([first, *others])
    same(others[0].call("GET", "kv/early?raw"), b"1")


def joined(f):
    """two agents join a first one, as on the page of Consul's image"""
    join_first(f, "ours")


def joined_to_consul(f):
    """two agents join a first one of Consul"""
    need_real()
    join_first(f, REAL)


def together(f):
    """three agents start at once with the same list of addresses"""
    addresses = [f.network.address(f.first + n) for n in range(3)]
    are_one_cluster([dev(f, f"d{n}", retry_join=addresses) for n in range(3)])


def stopped(f):
    """a single server keeps its quorum when an agent that has joined it is stopped"""
    server = f.server("ours", "s1", "dc1")
    write(server, "before")
    guest = dev(f, "d1", retry_join=[server.address])
    are_one_cluster([server, guest])
    assert guest.stop(limit=60)
    write(server, "after")


def nobody(f):
    """an agent that finds nobody leads alone, also after its raftd was killed"""
    agent = dev(f, "d1", retry_join=[f.network.address(f.first + 1)])
    write(agent, "before")
    os.kill(agent.daemon("raftd"), signal.SIGKILL)
    write(agent, "after")


def silent_peer(address):
    """Return a socket on the port of gossip that never answers."""
    return socket.create_server((address, 8301), family=family_of(address))


def silent(f):
    """the first write succeeds although the address in retry_join is silent"""
    address = f.network.address(f.first + 1)
    with silent_peer(address):
        agent = dev(f, "d1", retry_join=[address] * 2)
        wait_for("HTTP", lambda: agent.get("/v1/agent/self"))
        same(agent.call("PUT", "kv/first", "1"), True)


def behind_silent(f):
    """a cluster is found whose address follows silent ones"""
    address = f.network.address(f.first + 3)
    first = dev(f, "d3")
    write(first, "early")
    with silent_peer(address):
        for name, key in (("d1", "retry_join"), ("d2", "start_join")):
            agent = dev(f, name, **{key: [address, address, first.address]})
            wait_for("a leader", lambda one=agent: one.get("/v1/status/leader"))
            same(agent.call("GET", "kv/early?raw"), b"1")


if __name__ == "__main__":
    run_cases(joined, joined_to_consul, together, stopped, nobody, silent, behind_silent)
