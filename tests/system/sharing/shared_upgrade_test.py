#!/usr/bin/env python3
"""Upgrades a cluster of the previous release by the checklist, while it shares instances."""

import functools
import itertools
from pathlib import Path

from harness import acls, sharing
from harness.acls import MASTER
from harness.cases import run_cases
from harness.comparisons import same
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.programs import previous_commit, release
from harness.rolling_upgrades import OWN_LEVEL, check_writes, levels
from harness.sampling import AnswerSampler
from harness.settling import settle
from harness.sharing import NODE, OWN_NODE, ask, beating, get, node_of, put, register
from harness.upgrade_checklist import Checklist, install
from harness.users import TolerantWriter
from harness.waits import NotYet, soon, wait_for

TTL = "20s"
STALE = "?passing&stale"
FIRST, SECOND = "192.0.2.11", "192.0.2.12"
LOCKING, RESTING, GONE, LATEST, DRAINED = (f"192.0.2.{n}" for n in range(31, 36))
DNS_RULES = f'node "{NODE}" {{ policy = "read" }} service_prefix "" {{ policy = "read" }}'


def replica(name, address, ttl="1h", service="web"):
    return beating(name, service, Address=address, Check={"TTL": ttl, "Status": "passing"})


def addresses(server, query="", service="web"):
    rows = get(server, f"health/service/{service}{query}")
    return sorted(row["Service"]["Address"] for row in rows)


def wait_for_nodes(server):
    """Wait until the servers give a machine that registers itself a node of its own."""

    def registered():
        register(server, beating("trial", "trial"))
        found = sharing.places(server, "trial")
        put(server, "agent/service/deregister/trial")
        return found

    soon(registered, [("trial", OWN_NODE)])


class Load:
    """Registers and looks up instances, sends heartbeats, and writes keys, at every server."""

    def __init__(self, servers, client):
        self.servers, self.turns, self.watcher = (
            servers,
            itertools.cycle(servers),
            AnswerSampler(0.1),
        )
        self.beating, self.listed, self.rounds, self.client = {}, [], 0, client
        self.reads = {"the client by DNS": functools.partial(self.by_dns, client)}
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
        for server in *self.servers, self.client:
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

    def check_after_upgrade(self):
        """A new replica has the ID of an instance that the earlier release has stored."""
        s1, s2, s3 = self.servers
        wait_for_nodes(s1)
        self.add("web-8080", SECOND)
        assert ("web-8080", node_of(SECOND)) in sharing.places(s1)
        self.check()
        del self.beating[FIRST]
        self.listed.remove(FIRST)
        self.check()
        soon(lambda: FIRST in addresses(s2, "?passing"), False)
        put(s2, "agent/check/pass/service:web-8080", caller=FIRST)
        soon(lambda: FIRST in addresses(s2, "?passing"), True)
        for status in 200, 500:
            same(ask(s3, "PUT", "agent/service/deregister/web-8080", caller=FIRST).status, status)
        same(FIRST in addresses(s3), False)
        self.check()


class ReplicaLoad(Load):
    """Gives all instances of web one ID. Also registers four replicas of the service db.

    Of these, one holds a lock, one is in maintenance, and one has deregistered. A fifth was taken
    out of traffic before it deregistered, so its mark waits."""

    def add_another(self):
        self.add("web-8080", f"192.0.2.{100 + len(self.beating)}")

    def begin(self):
        server = self.servers[0]
        for address in DRAINED, LOCKING, RESTING, GONE, LATEST:
            register(server, replica("db", address, service="db"), caller=address)
        checks = {"Checks": ["service:db"]}
        self.session = put(server, "session/create", checks, caller=LOCKING)["ID"]
        same(put(server, "kv/lock?acquire=" + self.session), True)
        put(server, "agent/service/maintenance/db?enable=true", caller=RESTING)
        put(server, f"catalog/maintenance/{NODE}/db@{DRAINED}?enable=true")
        for address in GONE, DRAINED:
            put(server, "agent/service/deregister/db", caller=address)
        for _ in self.servers:
            self.add_another()
        self.expect_all()
        super().begin()

    def check(self):
        super().check()
        # GONE must remain unknown, or its call would reach the latest replica.
        ask(next(self.turns), "PUT", "agent/service/deregister/db", caller=GONE)
        names = [(name, NODE) for name in ("db", "db@" + LOCKING, "db@" + RESTING)]
        for server in self.servers:
            same(sharing.places(server, "db"), names)
            same(addresses(server, "?passing", "db"), [LOCKING, LATEST])
            same(get(server, "kv/lock")[0].get("Session"), self.session)

    def check_after_upgrade(self):
        """Each machine still reaches its own replica by the plain ID."""
        super().check_after_upgrade()
        s1, s2, s3 = self.servers
        put(s1, "agent/service/maintenance/db?enable=false", caller=RESTING)
        put(s2, "agent/check/fail/service:db", caller=LOCKING)
        soon(lambda: addresses(s3, "?passing", "db"), [RESTING, LATEST])
        same(get(s3, "kv/lock")[0].get("Session"), None)
        register(s1, replica("db", DRAINED, service="db"), caller=DRAINED)
        assert ("db", node_of(DRAINED)) in sharing.places(s1, "db")
        same(addresses(s1, "?passing", "db"), [RESTING, LATEST])
        put(s1, f"catalog/maintenance/{NODE}/db@{DRAINED}?enable=false")
        same(addresses(s1, "?passing", "db"), [RESTING, LATEST, DRAINED])


def install_earlier(agent):
    agent.programs, agent.config = Path(agent.data + ".bin"), agent.file
    agent.kind = str(agent.programs / "proconsul")
    install(Path(release(previous_commit())).parent, agent.programs)


def follow_checklist(folder, load, order):
    """Instances are registered after each upgrade, and while each whole agent is away."""
    checklist = Checklist(folder, MASTER, load.writers)
    checklist.prepare(order, lambda agent: {"data_dir": agent.data, "bind_addr": agent.address})
    for agent in order:
        checklist.upgrade(agent)
        for _ in load.servers:
            load.add_another()
        load.check()
    for agent in order:
        checklist.restart_whole(agent, load.add_another)
        load.check()


def upgrade(f, leader_place):
    settings = {"prepare": install_earlier, **acls.settings()}
    servers = [
        f.server("earlier", f"s{n}", "dc1", 3, shared_services=True, **settings) for n in (1, 2, 3)
    ]
    client = f.client("earlier", "c1", "dc1", **settings)
    leader = settle(*servers, token=MASTER)
    for_dns = {"Policies": acls.links(acls.policy(leader, "dns", DNS_RULES))}
    acls.manage(leader, "PUT", "acl/token/" + acls.ANONYMOUS, for_dns)
    sharing.wait_until_shared(*servers)
    order = [one for one in servers if one is not leader]
    order.insert(leader_place, leader)
    load = ReplicaLoad(servers, client)
    with sharing.Application() as probed:
        register(leader, probed.definition("probed", Timeout="30s"), caller=probed.address)
        for server in servers:
            soon(lambda s=server: load.by_dns(s), [probed.address])
        load.listed.append(probed.address)
        load.add("web-8080", FIRST)
        load.expect_all()
        load.begin()
        try:
            follow_checklist(f.folder, load, [*order, client])
            same(levels(client, MASTER), {OWN_LEVEL})
            for writer in load.writers:
                check_writes(writer, servers, MASTER)
            load.check_after_upgrade()
        finally:
            load.watcher.close()
    print(f"# figure: {load.watcher.summary()}")


def replicas_leader_first(f):
    """no write and no replica is lost if the leader is upgraded first"""
    upgrade(f, 0)


def replicas_leader_last(f):
    """no write and no replica is lost if the leader is upgraded last"""
    upgrade(f, 2)


if __name__ == "__main__":
    run_cases(replicas_leader_first, replicas_leader_last)
