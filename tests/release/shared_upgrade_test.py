#!/usr/bin/env python3
"""Servers of 19.1.0 are upgraded one at a time, while their shared instances are in use."""

import functools
import itertools

from rolling_upgrades import WRITES_A_STEP, check_writes
from shared_releases import KEPT, WITH_SHARING, addresses, replace, replica, tell_apart

from harness import sharing
from harness.acls import MASTER
from harness.cases import run_cases
from harness.comparisons import same
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.programs import release
from harness.sampling import AnswerSampler
from harness.sharing import get, put, register
from harness.users import TolerantWriter
from harness.waits import NotYet, settle, soon, wait_for

TTL = "20s"
STALE = "?passing&stale"
FIRST, SECOND = "192.0.2.11", "192.0.2.12"


class Load:
    """Registers and looks up instances, sends heartbeats, and writes keys, at every server."""

    def __init__(self, servers):
        self.servers, self.turns, self.watcher = (
            servers,
            itertools.cycle(servers),
            AnswerSampler(0.1),
        )
        self.beating, self.listed, self.reads, self.rounds = {}, [], {}, 0
        for server in servers:
            self.reads |= {
                f"{server.name} by HTTP": functools.partial(addresses, server, "?passing"),
                f"{server.name} by a stale read": functools.partial(addresses, server, STALE),
                f"{server.name} by DNS": functools.partial(self.by_dns, server),
                f"{server.name} as an agent": functools.partial(self.by_agent, server),
            }

    def by_dns(self, server):
        code, found = lookup(server, "web")
        if code not in (NOERROR, NXDOMAIN):
            raise NotYet(f"{server.name}: DNS answers with {code}")
        return found

    def by_agent(self, server):
        return [one["Address"] for one in get(server, "agent/services").values()]

    def add(self, name, address):
        """Register an instance at any server that answers, and begin its heartbeats."""
        definition = replica(name, address, TTL)
        wait_for(name, lambda: not register(next(self.turns), definition, caller=address))
        self.beating[address] = name

    def add_another(self):
        number = len(self.beating)
        self.add(f"web-{number}", f"192.0.2.{100 + number}")

    def expect_all(self):
        """Require all instances in every answer, once each server has them."""
        for server in self.servers:
            wait_for("all instances", lambda s=server: set(self.beating) <= set(self.by_dns(s)))
        self.listed += sorted(set(self.beating) - set(self.listed))

    def beat(self):
        for address, name in list(self.beating.items()):
            path = "agent/check/pass/service:" + name
            wait_for(path, lambda p=path, a=address: not put(next(self.turns), p, caller=a))
        self.rounds += 1

    def begin(self):
        self.writers = [TolerantWriter(server, 0.05, "w", "dc1") for server in self.servers]
        self.watcher.accompany(0.1, self.beat)
        for name, read in self.reads.items():
            self.watcher.watch(name, read, self.listed)

    def check(self):
        rounds = self.rounds
        wait_for("heartbeats", lambda: self.rounds > rounds + 1)
        self.expect_all()
        self.watcher.check(self.reads)


def step(load, server, kind):
    """Replace a server. Instances are registered while it is away, and after its return."""
    server.stop()
    load.add_another()
    replace(load.servers, server, kind)
    for _ in load.servers:
        load.add_another()
    for writer in load.writers:
        writer.wait_for_writes(WRITES_A_STEP)
    load.check()


def collides(load):
    """A new replica has the ID of an instance that 19.1.0 has stored."""
    s1, s2, s3 = load.servers
    tell_apart(s1)
    load.add("web-8080", SECOND)
    load.check()
    del load.beating[FIRST]
    load.listed.remove(FIRST)
    load.check()
    soon(lambda: FIRST in addresses(s2, "?passing"), False)
    put(s2, "agent/check/pass/service:web-8080", caller=FIRST)
    soon(lambda: FIRST in addresses(s2, "?passing"), True)
    for _ in range(2):
        put(s3, "agent/service/deregister/web-8080", caller=FIRST)
    same(FIRST in addresses(s3), False)
    load.check()


def upgrade(f, leader_place):
    earlier = release(WITH_SHARING)
    settings = {"shared_services": True, **KEPT}
    servers = [f.server(earlier, f"s{n}", "dc1", 3, **settings) for n in (1, 2, 3)]
    leader = settle(*servers)
    sharing.wait_until_shared(*servers)
    order = [one for one in servers if one is not leader]
    order.insert(leader_place, leader)
    load = Load(servers)
    with sharing.Application() as probed:
        register(leader, probed.definition("probed", Timeout="30s"), caller=probed.address)
        for server in servers:
            soon(lambda s=server: load.by_dns(s), [probed.address])
        load.listed.append(probed.address)
        load.add("web-8080", FIRST)
        load.expect_all()
        load.begin()
        try:
            # Until the last server is upgraded, the others may still go back.
            for place, kind in (0, "ours"), (1, "ours"), (0, earlier), (0, "ours"), (2, "ours"):
                step(load, order[place], kind)
            for writer in load.writers:
                check_writes(writer, servers, MASTER)
            collides(load)
        finally:
            load.watcher.close()
    print(f"# figure: {load.watcher.summary()}")


def leader_first(f):
    """nothing is lost if the leader is upgraded first, and then replicas are told apart"""
    upgrade(f, 0)


def leader_last(f):
    """nothing is lost if the leader is upgraded last, and then replicas are told apart"""
    upgrade(f, 2)


if __name__ == "__main__":
    run_cases(leader_first, leader_last)
