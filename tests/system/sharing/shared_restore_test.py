#!/usr/bin/env python3
"""A restore leaves the running shared instances, and the mode of sharing, as they are."""

import contextlib
import itertools
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import enrolled_restores, sharing
from harness.background import Loop
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.enrollment import MASTER, EnrolledCluster, managed
from harness.federation import QUICK_ELECTIONS
from harness.sampling import AnswerSampler
from harness.settling import settle
from harness.shared_restores import (
    BARE,
    BOTH,
    NEW,
    OLD,
    deploy,
    healthy,
    restore,
    save,
    wait_until_restored,
)
from harness.sharing import (
    NODE,
    OWN_NODE,
    ask,
    beating,
    get,
    node_of,
    places,
    put,
    register,
    statuses,
    switch,
)
from harness.waits import soon, wait_for


def bare(name, service, address=BARE):
    return {"ID": name, "Name": service, "Address": address}


def resolved(server):
    return sorted(server.dig("+short", "web.service.consul").split())


def rows_of(server, *names):
    rows = get(server, "health/service/web?stale")
    return [row for row in rows if row["Service"]["ID"] in names]


def watch(servers, wanted):
    """Returns a sampler of each server's own answers, under that server's name."""
    watcher = AnswerSampler(0.02)
    for server in servers:
        watcher.watch(server.name, lambda s=server: healthy(s), wanted)
    return watcher


def deployment(f):
    """a restore sends no traffic to the previous deployment, and the present one keeps it"""
    servers = sharing.start(f)
    s1 = servers[0]
    register(s1, bare("bare", "web"))
    register(s1, bare("db", "db"))
    register(s1, beating("paused"))
    backup = deploy(s1)
    register(s1, beating("out"))
    for path in (
        "agent/service/deregister/bare",
        "agent/service/deregister/db",
        "agent/check/warn/service:paused?note=slow",
        "agent/service/maintenance/paused?enable=true&reason=repairs",
        f"catalog/maintenance/{OWN_NODE}/out?enable=true&reason=leaks",
    ):
        put(s1, path)
    soon(lambda: statuses(s1)["service:paused"], "warning")
    settle(*servers)
    running = "new", "both", "paused", "out"
    before = rows_of(s1, *running)
    index = ask(s1, "GET", "health/service/db").headers["X-Consul-Index"]
    watcher = watch(servers, [NEW, BOTH])

    said = restore(servers, backup)
    contains(said, "kept running instances: 4\n")
    contains(said, f'they have no check: 1\nShared services:   "bare" of "web" at "{BARE}"\n')
    contains(said, 'has no other instance: 1\nShared services:   "db" of "db"')
    for server in servers:
        same(rows_of(server, *running), before)
        same((resolved(server), healthy(server, "db")), ([NEW, BOTH], [BARE]))
    same(len(get(s1, f"health/service/db?index={index}&wait=10m")), 1)
    same([row["Reason"] for row in get(s1, "catalog/maintenance")], ["leaks"])
    contains(s1.cli("why", "web").stdout, "Restored from a backup")

    put(s1, "agent/check/pass/service:old")
    same(s1.cli("maint", "-disable", "-service=bare@" + BARE).returncode, 0)
    soon(lambda: healthy(s1), [OLD, NEW, BOTH, BARE])
    put(s1, "kv/color", "new")
    same(restore(servers, backup), "Shared services: the restore kept running instances: 7\n")
    same(healthy(s1), [OLD, NEW, BOTH, BARE])
    watcher.check([server.name for server in servers])
    watcher.close()


def probes(f):
    """the probes of both states run after a restore, and a lock outlasts it with its instance"""
    with sharing.Application() as back, sharing.Application() as later:
        (server,) = sharing.start(f, 1)
        register(server, back.definition("back"))
        sessions = {}
        for name in "stays", "gone":
            register(server, beating(name, "job"))
            wanted = {"ServiceChecks": [{"ID": "service:" + name}]}
            sessions[name] = put(server, "session/create", wanted)["ID"]
            assert put(server, f"kv/{name}?acquire={sessions[name]}")
        backup = save(server)
        put(server, "agent/service/deregister/back")
        put(server, "agent/service/deregister/gone")
        register(server, later.definition("later"))
        soon(lambda: statuses(server), {"service:later": "passing"})

        restore([server], backup)
        holders = [get(server, "kv/" + key)[0].get("Session") for key in sessions]
        same(holders, [sessions["stays"], None])
        later.status = 500
        soon(lambda: statuses(server), {"service:back": "passing", "service:later": "critical"})


def replicas(f):
    """a restore keeps the running replicas, and another with their ID must pass first"""
    (server,) = sharing.start(f, 1)
    for address in OLD, BOTH:
        register(server, beating("web", Address=address), caller=address)
    backup = save(server)
    register(server, beating("web", Address=NEW), caller=NEW)
    put(server, "agent/check/pass/service:web", caller=BOTH)
    put(server, "agent/service/deregister/web", caller=OLD)
    said = restore([server], backup)
    contains(said, "critical until their checks pass: 1")
    same(healthy(server), [NEW, BOTH])
    put(server, "agent/check/pass/service:web", caller=OLD)
    soon(lambda: healthy(server), [OLD, NEW, BOTH])
    put(server, "agent/service/deregister/web", caller=OLD)
    same(places(server), [("web", node_of(NEW)), ("web", node_of(BOTH))])
    same(sharing.nodes(server), [server.name, NODE, node_of(NEW), node_of(BOTH)])
    put(server, "agent/check/fail/service:web", caller=BOTH)
    soon(lambda: healthy(server), [NEW])


def emptied(f):
    """a cluster that has removed all its instances is not taken for a new one"""
    (server,) = sharing.start(f, 1)
    register(server, beating("old"))
    backup = save(server)
    put(server, "agent/service/deregister/old")
    restore([server], backup)
    same(statuses(server), {"service:old": "critical"})


def enrolled(f):
    """one restore keeps both the enrolled machines and the running instances"""
    site = EnrolledCluster(f, 1, shared={"shared_services": True})
    (server,) = site.servers
    server.wait_for_log("shared services are on")

    def rows():
        found = managed(server, "GET", "health/service/web?passing")
        return [(row["Service"]["ID"], row["Node"]["Node"]) for row in found]

    backup = enrolled_restores.save(f, server)
    register(server, beating("new"), token=MASTER)
    soon(rows, [("new", OWN_NODE)])
    _, token = enrolled_restores.enroll(site, site.token(), "late")
    said = enrolled_restores.restore(server, backup)
    contains(said, "kept enrolled machines that are not in the snapshot: 1 (late)")
    contains(said, "kept running instances: 1")
    server.kill()
    server.start()
    settle(server, token=MASTER)
    same((rows(), enrolled_restores.is_known(server, token)), ([("new", OWN_NODE)], True))


def switches(f):
    """sharing stays on with a backup from before it, and off with one from while it was on"""
    servers = sharing.start(f, shared=False)
    s1 = servers[0]
    for server in servers:
        register(server, beating("both", Address=BOTH))
    soon(lambda: len(places(s1)), 3)
    unshared = save(s1)
    for server in servers:
        switch(server, True)
    soon(lambda: places(s1), [("both", NODE)])
    register(s1, beating("old", Address=OLD))
    settle(*servers)
    watcher = watch(servers, [BOTH])
    restore(servers, unshared)
    same(places(s1), [("both", NODE), ("old", NODE)])
    put(servers[1], "agent/check/pass/service:old")

    shared = save(s1)
    register(s1, beating("new", Address=NEW))
    put(s1, "agent/service/deregister/old")
    for server in servers:
        switch(server, False)
    soon(lambda: NODE in sharing.nodes(s1), False)
    restore(servers, shared)
    same(healthy(s1), [NEW, BOTH])
    soon(lambda: NODE in sharing.nodes(s1), False)
    same(healthy(s1), [NEW, BOTH])
    watcher.check([server.name for server in servers])
    watcher.close()


def arrivals(f):
    """no registration or deregistration that is acknowledged during a restore is lost"""
    servers = sharing.start(f)
    for number in range(16):
        put(servers[0], f"kv/large/{number}", "x" * 400_000)
    backup = deploy(servers[0])
    numbers, added, removed = itertools.count(), set(), set()

    def churn(server):
        number = next(numbers)
        name = f"job{number}"
        if ask(server, "PUT", "agent/service/register", beating(name, "job")).status != 200:
            return
        if number % 2:
            added.add(name)
        elif ask(server, "PUT", "agent/service/deregister/" + name).status == 200:
            removed.add(name)

    def more_arrive():
        before = len(added)
        wait_for("further registrations", lambda: len(added) > before + 5)

    with contextlib.ExitStack() as users:
        for server in servers:
            users.enter_context(Loop(server.name, lambda s=server: churn(s), 0))
        for _ in range(3):
            more_arrive()
            put(servers[0], "snapshot", Path(backup).read_bytes())
        more_arrive()
    wait_until_restored(*servers)
    for server in servers:
        listed = {row["ServiceID"] for row in get(server, "catalog/service/job?stale")}
        same((added - listed, removed & listed), (set(), set()))


def killed(f):
    """the running instances outlast kill -9 of the leader during a restore, and of all after it"""
    # A restore is refused while the dead server is being removed.
    autopilot = {"cleanup_dead_servers": False}
    servers = sharing.start(f, performance=QUICK_ELECTIONS, autopilot=autopilot)
    backup = deploy(servers[0])
    leader = settle(*servers)
    others = [server for server in servers if server is not leader]
    watcher = watch(others, [NEW, BOTH])
    with ThreadPoolExecutor() as pool:
        pool.submit(leader.cli, "snapshot", "restore", backup)
        wait_for("the restore", lambda: "kept running instances" in leader.logged(), every=0.001)
        leader.kill()
    settle(*others)
    for server in others:
        same(healthy(server), [NEW, BOTH])
    put(others[0], "kv/color", "new")
    restore(others, backup)
    watcher.check([server.name for server in others])
    watcher.close()

    for server in others:
        server.kill()
    for server in others:
        server.start()
    wait_until_restored(*others)
    for server in others:
        same((healthy(server), statuses(server)["service:old"]), ([NEW, BOTH], "critical"))


if __name__ == "__main__":
    run_cases(deployment, probes, replicas, emptied, enrolled, switches, arrivals, killed)
