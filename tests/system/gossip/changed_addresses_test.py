#!/usr/bin/env python3
"""Agents that restart together at other addresses find each other, and keep their data."""

from harness.cases import run_cases
from harness.comparisons import same
from harness.federation import ALIVE
from harness.membership import DEAF, alive, snapshot_of
from harness.raft import seats, seats_of
from harness.raft_logs import QUICK, alone
from harness.waits import soon, wait_for


def nodes(agent):
    return sorted((row["Node"], row["Address"]) for row in agent.get("/v1/catalog/nodes") or [])


def members(agent):
    rows = agent.get("/v1/agent/members") or []
    return sorted((row["Name"], row["Addr"]) for row in rows if row["Status"] == ALIVE)


def is_whole(servers):
    """Wait until gossip, Raft and the catalog have all servers at their addresses."""
    places = sorted((s.name, s.address) for s in servers)
    for server in servers:
        soon(lambda s=server: members(s), places)
        soon(lambda s=server: seats(s), seats_of(servers))
        soon(lambda s=server: nodes(s), places)
        soon(lambda s=server: bool(s.get("/v1/kv/kept")), True)


def cluster(f):
    servers = [f.server("ours", f"s{n}", "dc1", expect=3, **QUICK) for n in range(3)]
    wait_for("a write", lambda: servers[0].put("/v1/kv/kept", b"1"))
    is_whole(servers)
    return servers


def move(servers, addresses):
    for server, address in zip(servers, addresses, strict=True):
        server.address = address
        server.settings["retry_join"] = addresses
        server.start()


def unused(f):
    return [f.network.address(f.first + n) for n in (5, 6, 7)]


def renamed(f):
    """all servers come back with new names and addresses, and soon have their seats"""
    servers = cluster(f)
    for server in servers:
        server.kill()
        server.name += "-new"
    move(servers, unused(f))
    # The former names must not be awaited for 30 s.
    soon(lambda: seats(servers[0]), seats_of(servers), 28)
    is_whole(servers)


def rotated(f):
    """all servers are stopped, and come back at each other's addresses"""
    servers = cluster(f)
    for server in servers:
        same(server.stop(), True)
    move(servers, [s.address for s in servers[1:] + servers[:1]])
    is_whole(servers)


def swapped(f):
    """two servers are killed and swap their addresses, while the third one runs"""
    servers = cluster(f)
    for server in servers[:2]:
        server.kill()
    move(servers[:2], [servers[1].address, servers[0].address])
    is_whole(servers)


def left(f):
    """all servers leave one after the other, and come back at new addresses"""
    servers = cluster(f)
    for count, server in enumerate(servers):
        soon(lambda: len(seats(servers[-1])), 3 - count)
        server.call("PUT", "agent/leave")
        same(server.stop(), True)
    move(servers, unused(f))
    is_whole(servers)


def own_address(f):
    """a client does not take itself for the member that had its address"""
    server = alone(f, "s")
    client = f.client("ours", "c", "dc1", retry_join=[], **DEAF)
    soon(lambda: alive(client), ["c"])
    client.kill()
    # The members are tried in random order, so one of these nearly always comes first.
    with snapshot_of(client).open("a") as file:
        file.writelines(f"alive: former{n} {client.host}:8301\n" for n in range(100))
        file.write(f"alive: s {server.host}:8301\n")
    client.start()
    soon(lambda: alive(client), ["c", "s"])


if __name__ == "__main__":
    run_cases(left, renamed, rotated, swapped, own_address)
