#!/usr/bin/env python3
"""Servers of the previous release keep the same shared instances as ours, whichever leads."""

from harness import sharing
from harness.cases import run_cases
from harness.comparisons import same
from harness.programs import previous_commit, release
from harness.settling import settle
from harness.sharing import NODE, ask, beating, get, put, register
from harness.waits import wait_for

ONE, TWO = "192.0.2.11", "192.0.2.12"


def add(server, service, address):
    register(server, beating(service, service, Address=address), caller=address)


def addresses(server, service, query=""):
    rows = get(server, f"health/service/{service}{query}")
    return sorted(row["Service"]["Address"] for row in rows)


def mark(server, name):
    return ask(server, "PUT", f"catalog/maintenance/{NODE}/{name}?enable=true").status


def check_equal(servers):
    def states():
        paths = "catalog/node/" + NODE, "health/node/" + NODE, "catalog/maintenance"
        return [[get(one, path + "?stale") for path in paths] for one in servers]

    wait_for("equal states", lambda: (found := states()) == found[:1] * len(servers))


def lead(servers, wanted):
    def leads():
        if settle(*servers) is wanted:
            return True
        wanted.ask("POST", "/v1/operator/raft/transfer-leader")
        return False

    wait_for(f"{wanted.name} leads", leads)
    sharing.wait_until_shared(*servers)


def names(ours, service):
    name = f"{service}@{ONE}"
    add(ours, service, ONE)
    same(mark(ours, name), 200)
    same(addresses(ours, service, "?passing"), [])
    add(ours, service, TWO)
    put(ours, "catalog/deregister", {"Node": NODE, "ServiceID": f"{service}@{TWO}"})
    same(addresses(ours, service), [ONE])


def stranger(ours, service, leader):
    """Only our leader refuses the ID. The earlier one removes the replica, and puts it back."""
    add(ours, service, ONE)
    put(ours, "agent/service/deregister/" + service, caller=TWO)
    if leader is ours:
        same(addresses(ours, service), [ONE])
    add(ours, service, TWO)
    same(addresses(ours, service), [ONE, TWO])


def mixed(f):
    """names and a stranger's deregistration leave all servers with one state"""
    kinds = "ours", release(previous_commit())
    servers = [
        f.server(kind, f"s{n}", "dc1", 2, shared_services=True) for n, kind in enumerate(kinds)
    ]
    ours, earlier = servers
    for leader in earlier, ours:
        lead(servers, leader)
        names(ours, "named-" + leader.name)
        stranger(ours, "kept-" + leader.name, leader)
        check_equal(servers)


run_cases(mixed)
