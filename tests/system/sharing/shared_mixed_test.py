#!/usr/bin/env python3
"""Servers of 19.2.0 keep the same shared instances as ours, whichever of them leads."""

from shared_releases import WITH_REPLICAS

from harness import sharing
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.programs import release
from harness.settling import settle
from harness.sharing import NODE, Application, ask, beating, get, put, register
from harness.waits import soon, wait_for

ONE, TWO = "192.0.2.11", "192.0.2.12"
BOUND = "an instance that `maint` took out of traffic by ID@ADDRESS"


def add(server, service, address):
    register(server, beating(service, service, Address=address), caller=address)


def addresses(server, service, query=""):
    rows = get(server, f"health/service/{service}{query}")
    return sorted(row["Service"]["Address"] for row in rows)


def mark(server, name, enable="true"):
    return ask(server, "PUT", f"catalog/maintenance/{NODE}/{name}?enable={enable}").status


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


def names(ours, service, is_known):
    name = f"{service}@{ONE}"
    add(ours, service, ONE)
    same(mark(ours, name), 200 if is_known else 404)
    same([row for row in get(ours, "catalog/maintenance") if "BoundTo" in row], [])
    same(addresses(ours, service, "?passing"), [] if is_known else [ONE])
    add(ours, service, TWO)
    put(ours, "catalog/deregister", {"Node": NODE, "ServiceID": f"{service}@{TWO}"})
    same(addresses(ours, service), [ONE] if is_known else [ONE, TWO])


def undo(ours, service, is_known):
    add(ours, service, ONE)
    put(ours, "agent/service/deregister/" + service, caller=TWO)
    add(ours, service, TWO)
    same(addresses(ours, service), [ONE, TWO] if is_known else [TWO])


def moved_pod(ours):
    def own(application, service):
        register(ours, application.definition(service, service), caller=application.address)

    def passing(*applications):
        wanted = sorted(one.address for one in applications)
        soon(lambda: addresses(ours, "orders", "?passing"), wanted)

    with Application() as old, Application() as new:
        own(old, "orders")
        passing(old)
        old.stop()
        passing()
        own(new, "orders")
        old.start()
        passing(old, new)
        own(old, "billing")
        soon(lambda: addresses(ours, "orders"), [new.address])


def mixed(f):
    """names, the undoing of a removal and a moved pod leave all servers with one state"""
    kinds = "ours", release(WITH_REPLICAS)
    servers = [
        f.server(kind, f"s{n}", "dc1", 2, shared_services=True) for n, kind in enumerate(kinds)
    ]
    ours, earlier = servers
    for leader in earlier, ours:
        lead(servers, leader)
        names(ours, "named-" + leader.name, leader is ours)
        undo(ours, "undone-" + leader.name, leader is ours)
        check_equal(servers)
    moved_pod(ours)
    check_equal(servers)


def bound(f):
    """a server of 19.2.0 is admitted only once no mark is bound, and then stops such a restore"""
    (ours,) = sharing.start(f, 1, autopilot={"server_stabilization_time": "1h"})
    add(ours, "web", ONE)
    same(mark(ours, "web@" + ONE), 200)
    backup = get(ours, "snapshot")
    f.server(release(WITH_REPLICAS), "earlier", "dc1", 0, shared_services=True)
    ours.wait_for_log("data contains " + BOUND)
    same(len(get(ours, "operator/raft/configuration")["Servers"]), 1)
    same(mark(ours, "web@" + ONE, "false"), 200)
    soon(lambda: len(get(ours, "operator/raft/configuration")["Servers"]), 2)
    put(ours, "agent/service/deregister/web", caller=ONE)  # or its present mark would count
    contains(ask(ours, "PUT", "snapshot", backup).body.decode(), BOUND)


run_cases(mixed, bound)
