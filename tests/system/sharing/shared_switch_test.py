#!/usr/bin/env python3
"""Turns shared_services on and off, one server at a time. No instance is lost or doubled."""

import collections
import functools
import itertools
import signal
from pathlib import Path

from harness import acls, api, conditions, sharing
from harness.acls import MASTER
from harness.background import Loop
from harness.cases import run_cases
from harness.comparisons import same
from harness.processes import restart_daemon
from harness.settling import settle
from harness.sharing import (
    NAT,
    NODE,
    OWN_NODE,
    ask,
    beating,
    get,
    places,
    put,
    register,
    statuses,
    switch,
)
from harness.waits import soon, wait_for

PARTIAL = "sharing-partial"
AGENT = "6167656e-7400-4000-8000-000000000000"


class InstanceFollower(Loop):
    """Follows the service web by blocking queries, and compares each answer with the one before.

    Every instance must stay, and none may gain a copy. Those in `healthy` must keep a copy whose
    own checks pass."""

    def __init__(self, servers, healthy):
        self.servers, self.healthy, self.index = itertools.cycle(servers), set(healthy), 0
        self.copies = collections.Counter(name for name, _ in places(servers[0]))
        self.judge_next()
        super().__init__("the watcher", self.judge_next, 0)

    def read(self):
        path = f"health/service/web?consistent&wait=300ms&index={self.index}"
        answer = ask(next(self.servers), "GET", path)
        return answer.status == 200 and answer

    def judge_next(self):
        def passes(row):
            return {c["Status"] for c in row["Checks"] if c["ServiceID"]} == {"passing"}

        answer = wait_for("an answer for the watcher", self.read)
        rows = answer.json()
        copies = collections.Counter(row["Service"]["ID"] for row in rows)
        same(sorted(copies), sorted(self.copies))
        same(copies - self.copies, {})
        same(self.healthy - {row["Service"]["ID"] for row in rows if passes(row)}, set())
        self.copies, self.index = copies, api.index_of(answer)


def own_files(server):
    """Returns the files of the services and checks that a server keeps for itself."""
    folders = [*Path(server.data).rglob("services"), *Path(server.data).rglob("checks")]
    return [file.name for folder in folders for file in folder.iterdir() if file.is_file()]


def switch_all(servers, shared, restart=False):
    """Nothing moves before the last server is switched. `status` names those without the key."""
    before = places(servers[0])
    for count, server in enumerate(servers, 1):
        soon(functools.partial(places, server), before)
        switch(server, shared, restart)
        leader = settle(*servers, token=MASTER)
        if count < len(servers):
            lacking = servers[count:] if shared else servers[:count]
            names = ", ".join(["s[" + "".join(one.name[1] for one in lacking) + "]"] * len(lacking))
            text = f".*not set on {names}, so shared services stay {'off' if shared else 'on'}.*"
            conditions.until(leader, PARTIAL, text)


def wait_until_moved(servers, wanted):
    soon(lambda: places(servers[0]), sorted(wanted))
    for server in servers:
        conditions.wait_until_cleared(server, PARTIAL)


def by_reload(f):
    """copies become one, and maintenance mode and withdrawals move with their instances"""
    s1, s2, s3 = servers = sharing.start(f, shared=False)
    register(s1, beating("copied", Check={"TTL": "1h"}))
    register(s2, beating("copied"))
    register(s3, beating("copied", Check={"TTL": "1h"}))
    register(s1, beating("resting"))
    put(s1, "agent/service/maintenance/resting?enable=true&reason=work")
    register(s2, beating("out"))
    register(s3, beating("local", Address=""))
    soon(lambda: len(get(s1, "health/checks/web")), 7)
    put(s1, "catalog/maintenance/s2/out?enable=true&reason=leaks")
    before = {**statuses(s1), "service:copied": "passing"}

    def marks():
        return [(row["Node"], row["Reason"]) for row in get(s1, "catalog/maintenance")]

    with InstanceFollower(servers, ["copied", "local"]):
        switch_all(servers, True)
        shared = [(name, OWN_NODE) for name in ("copied", "out", "resting")]
        wait_until_moved(servers, [*shared, ("local", "s3")])
        same((statuses(s1), marks()), (before, [(OWN_NODE, "leaks")]))
        soon(lambda: [len(own_files(server)) for server in servers], [0, 0, 2])
        session = put(s2, "session/create", {"TTL": "1h"})["ID"]

        register(s3, beating("copied"))
        switch_all(servers, False)
        back = [("copied", "s3"), ("local", "s3"), ("out", "s2"), ("resting", "s1")]
        wait_until_moved(servers, back)
        same((statuses(s1), marks()), (before, [("s2", "leaks")]))
    same(get(s1, "agent/checks")["_service_maintenance:resting"]["Notes"], "work")
    put(s1, "agent/service/maintenance/resting?enable=false")
    put(s3, "agent/check/warn/service:copied")
    del before["_service_maintenance:resting"]
    soon(lambda: statuses(s1), {**before, "service:copied": "warning"})
    soon(lambda: list(get(s2, "agent/services")), ["out"])

    put(s1, "session/renew/" + session)
    put(s1, "session/destroy/" + session)
    soon(lambda: sharing.nodes(s1), ["s1", "s2", "s3"])


def by_restart(f):
    """with ACLs, restarts move the instances, although the agent token may not write them"""
    settings = {**acls.settings({"agent": AGENT}), "autopilot": {"cleanup_dead_servers": False}}
    servers = sharing.start(f, shared=False, **settings)
    rules = 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }'
    sharing.token_with(servers, "agent", rules, SecretID=AGENT)
    token = sharing.token_with(servers, "web", 'service "web" { policy = "write" }')["SecretID"]
    own = [("w" + server.name[1], server.name) for server in servers]
    for (name, _), server in zip(own, servers, strict=True):
        register(server, beating(name), token=token)
        put(server, "agent/check/pass/service:" + name, token=token)
    soon(lambda: list(statuses(servers[0]).values()), ["passing"] * 3)
    with InstanceFollower(servers, dict(own)):
        switch_all(servers, True, restart=True)
        wait_until_moved(servers, [(name, OWN_NODE) for name, _ in own])
        switch_all(servers, False, restart=True)
        wait_until_moved(servers, own)
    register(servers[0], beating("w1"), token=token)
    put(servers[0], "agent/check/fail/service:w1", token=token)
    soon(lambda: statuses(servers[0])["service:w1"], "critical")


def obstacles(f):
    """an instance waits while a session depends on it or its ID is taken, and status warns"""
    s1, s2 = servers = sharing.start(f, 2, shared=False)
    register(s1, beating("locked"))
    for server in servers:
        unchecked = beating("taken", Address="192.0.2." + server.name[1], Check=None)
        register(server, unchecked, caller=NAT)
    soon(lambda: (len(places(s1)), len(statuses(s1))), (3, 1))
    session = put(s1, "session/create", {"Checks": ["service:locked"]})["ID"]
    for server in servers:
        switch(server, True)
    s1.wait_for_log(
        'service=locked error="the instance cannot be shared (registered with the cluster instead '
        'of one agent), because a session depends on its checks"'
    )
    wait_for(
        "the reason", lambda: "instance already has this service ID" in s1.logged() + s2.logged()
    )
    wait_for("the warning", lambda: "could not be converted" in str(conditions.found(s1, PARTIAL)))
    (loser,) = [
        server for server in servers if "instance already has this service ID" in server.logged()
    ]
    same(places(s1), [("locked", "s1"), ("taken", loser.name), ("taken", NODE)])
    put(s1, "session/renew/" + session)
    put(s1, "session/destroy/" + session)
    put(loser, "agent/service/deregister/taken", caller=NAT)
    wait_until_moved(servers, [("locked", OWN_NODE), ("taken", NODE)])

    register(s2, beating("taken"), caller=NAT)
    register(s2, beating("taken", Address="127.0.0.1"))
    soon(lambda: len(places(s1)), 3)
    session = put(s1, "session/create", {"Checks": ["service:locked"]})["ID"]
    for server in servers:
        switch(server, False)
    s2.wait_for_log('service=taken error="another service of this agent has the same ID"')
    s1.wait_for_log(
        'back to a service of this agent: service=locked error="a session depends on its checks"'
    )
    wait_for("the warning", lambda: "could not be converted" in str(conditions.found(s2, PARTIAL)))
    same(places(s1), [("locked", OWN_NODE), ("taken", "s2"), ("taken", NODE)])
    put(s1, "session/renew/" + session)
    put(s1, "session/destroy/" + session)
    put(s2, "agent/service/deregister/taken")
    wait_until_moved(servers, [("locked", "s1"), ("taken", "s2")])
    same(get(s2, "agent/service/taken")["Address"], sharing.ELSEWHERE)


def lost_token(f):
    """an instance whose token was deleted moves only once it is registered again"""
    (server,) = servers = sharing.start(f, 1, shared=False, **acls.settings())
    token = sharing.token_with(servers, "web", 'service "web" { policy = "write" }')
    register(server, beating("w1"), token=token["SecretID"])
    soon(lambda: places(server), [("w1", "s1")])
    sharing.call(server, "DELETE", "acl/token/" + token["AccessorID"])
    switch(server, True)
    server.wait_for_log('which all servers manage: service=w1 error="ACL not found"')
    same(places(server), [("w1", "s1")])
    register(server, beating("w1"))
    wait_until_moved(servers, [("w1", OWN_NODE)])


def crash(f):
    """a healthd that is killed during the move finishes it afterwards"""
    (server,) = servers = sharing.start(f, 1, shared=False)
    names = [f"w{number}" for number in range(60)]
    for name in names:
        register(server, beating(name))
        put(server, "agent/check/pass/service:" + name)
    soon(lambda: list(statuses(server).values()), ["passing"] * len(names))
    moves = (
        (True, OWN_NODE, "is now a shared instance"),
        (False, "s1", "managed by this agent again"),
    )
    with InstanceFollower(servers, names):
        for shared, node, line in moves:
            healthd = server.daemon("healthd")
            switch(server, shared)
            wait_for("the first move", lambda line=line: line in server.logged(), every=0.005)
            server.send_signal(signal.SIGKILL, [healthd])
            wait_until_moved(servers, [(name, node) for name in names])
            soon(lambda: len(own_files(server)), 0 if shared else 2 * len(names))
            soon(lambda: sorted(get(server, "agent/services")), sorted(names))


def left_files(f):
    """files that a crash has left of moved instances put no copy into the catalog"""
    (server,) = servers = sharing.start(f, 1, shared=False)
    names = [f"w{number}" for number in range(20)]
    for name in names:
        register(server, beating(name))
    wait_until_moved(servers, [(name, "s1") for name in names])
    folders = [*Path(server.data).rglob("services"), *Path(server.data).rglob("checks")]
    files = [file for folder in folders for file in folder.iterdir() if file.is_file()]
    kept = {file: Path(f.folder, f"kept{number}") for number, file in enumerate(files)}
    for file, copy in kept.items():
        copy.hardlink_to(file)
    switch(server, True)
    wait_until_moved(servers, [(name, OWN_NODE) for name in names])
    soon(lambda: own_files(server), [])
    for file, copy in kept.items():
        file.hardlink_to(copy)
        copy.unlink()
    with InstanceFollower(servers, []):
        restart_daemon(server, "healthd", signal.SIGKILL)
        soon(lambda: own_files(server), [])
    same(sorted(places(server)), sorted((name, OWN_NODE) for name in names))


def off_and_on(f):
    """replicas get their nodes, IDs and owners back when sharing is turned on again"""
    (server,) = sharing.start(f, 1)
    machines = ["192.0.2.11", "192.0.2.12"]
    for address in machines:
        register(server, beating("w", Address=address), caller=address)
    shared = [("w", sharing.node_of(address)) for address in machines]
    switch(server, False)
    wait_until_moved([server], [("w", "s1"), ("w@" + machines[0], "s1")])
    soon(lambda: sharing.nodes(server), ["s1"])
    switch(server, True)
    wait_until_moved([server], shared)
    soon(lambda: own_files(server), [])
    ask(server, "PUT", "agent/service/deregister/w", caller=NAT)
    put(server, "agent/check/warn/service:w", caller=machines[0])
    rows = get(server, "health/checks/web")
    same([(row["ServiceID"], row["Node"]) for row in rows], shared)
    same([row["Status"] for row in rows], ["warning", "passing"])


if __name__ == "__main__":
    run_cases(by_restart, obstacles, by_reload, crash, left_files, lost_token, off_and_on)
