#!/usr/bin/env python3
"""Programs that deregister their ID before they register it, and the warnings about one ID.

Each case has one server, since an election would lose the leader's notes.
"""

import itertools
from concurrent.futures import ThreadPoolExecutor

from harness import acls, conditions, network, sharing
from harness.acls import MASTER
from harness.cases import run_cases
from harness.comparisons import same
from harness.sharing import NODE, ask, beating, get, put, register
from harness.waits import soon

MACHINES = A, B, C, D, E = [f"192.0.2.{11 + n}" for n in range(5)]
OPERATOR = "192.0.2.99"
REUSED = "shared-id-reused"
NUMBERS = itertools.count()


class Replicas:
    """The replicas of a new service, whose name is also their ID."""

    def __init__(self, server):
        self.server, self.name = server, f"w{next(NUMBERS)}"
        self.check = "service:" + self.name

    def put(self, caller, path, body=None):
        put(self.server, "agent/" + path, body, caller=caller)

    def register(self, caller, token=MASTER, **fields):
        body = beating(self.name, self.name, **{"Address": caller, **fields})
        register(self.server, body, caller=caller, token=token)

    def add_check(self, caller):
        check = {"Name": self.check, "ServiceID": self.name, "TTL": "1h", "Status": "passing"}
        self.put(caller, "check/register", check)

    def remove(self, caller, path, token=MASTER):
        """With ACLs, an unknown ID gets status 500."""
        answer = ask(self.server, "PUT", "agent/" + path, caller=caller, token=token)
        assert answer.status == 200 or b"Unknown" in answer.body, answer.body

    def deregister(self, caller, suffix="", token=MASTER):
        self.remove(caller, f"service/deregister/{self.name}{suffix}", token)

    def remove_check(self, caller):
        self.remove(caller, "check/deregister/" + self.check)

    def rows(self, query=""):
        return get(self.server, f"health/service/{self.name}{query}")

    def healthy(self):
        """Returns the addresses of the replicas that have their check, and pass it."""
        rows = self.rows("?passing")
        return sorted(row["Service"]["Address"] for row in rows if len(row["Checks"]) == 2)

    def addresses(self):
        return sorted(row["Service"]["Address"] for row in self.rows())


IDIOMS = (
    (Replicas.deregister, Replicas.register),
    (Replicas.remove_check, Replicas.register),
    (Replicas.remove_check, Replicas.deregister, Replicas.register),
)


def each_replica_stays(server):
    for idiom in IDIOMS:
        web = Replicas(server)
        for machine, step in itertools.product((A, B, C), idiom):
            step(web, machine)
        same(web.healthy(), [A, B, C])
        for machine in A, B, C:
            web.put(machine, "check/fail/" + web.check)
            same(web.healthy(), [one for one in (A, B, C) if one > machine])
    server.wait_for_log(f"service={web.name}@{B} caller={C}")


def a_check_of_another_instance_stays(server):
    web = Replicas(server)
    for machine in A, B:
        web.register(machine, ID=machine, Check=None)
        web.remove_check(machine)
        check = {"Name": web.check, "ServiceID": machine, "TTL": "1h", "Status": "passing"}
        web.put(machine, "check/register", check)
    same(web.healthy(), [A, B])


def two_newcomers_take_turns(server):
    """Try each order of the calls of two machines."""
    idiom = IDIOMS[-1]
    for order in sorted(set(itertools.permutations([B, C] * len(idiom)))):
        web, steps = Replicas(server), {B: iter(idiom), C: iter(idiom)}
        web.register(A)
        for machine in order:
            next(steps[machine])(web, machine)
        same((order, web.healthy()), (order, [A, B, C]))


def five_start_at_once(server):
    def start(web, machine):
        web.deregister(machine)
        web.register(machine)

    with ThreadPoolExecutor(len(MACHINES)) as pool:
        for web in [Replicas(server) for _ in range(15)]:
            list(pool.map(start, itertools.repeat(web), MACHINES))
            same(web.healthy(), MACHINES)


def idioms(f):
    """a machine that deregisters an ID and then registers it costs no other replica"""
    (server,) = sharing.start(f, 1)
    each_replica_stays(server)
    a_check_of_another_instance_stays(server)
    two_newcomers_take_turns(server)
    five_start_at_once(server)
    same(conditions.found(server, REUSED), [])


def final(f):
    """other removals are final"""
    (server,) = sharing.start(f, 1, **acls.settings())

    def only_b_is_left(*steps, first=None, **last):
        web = Replicas(server)
        web.register(A, **first or {})
        for step in steps:
            step(web)
        web.register(B, **last)
        same(web.addresses(), [last.get("Address", B)])

    def by_b(web):
        web.deregister(B)

    def withdraw(web):
        server.cli("maint", "-enable", "-node=" + NODE, "-service=" + web.name, "-token=" + MASTER)
        soon(web.healthy, [])

    def through_catalog(web, suffix=""):
        put(server, "catalog/deregister", {"Node": NODE, "ServiceID": web.name + suffix})

    only_b_is_left(lambda web: web.deregister(OPERATOR))
    only_b_is_left(lambda web: web.deregister(B, "@" + A))
    only_b_is_left(by_b, Address=C)
    only_b_is_left(by_b, first={"Check": None})
    only_b_is_left(lambda web: web.put(A, "check/fail/" + web.check), by_b)
    only_b_is_left(withdraw, by_b)
    only_b_is_left(by_b, lambda web: web.deregister(A))
    only_b_is_left(by_b, lambda web: web.deregister(OPERATOR, "@" + A))
    only_b_is_left(lambda web: web.remove_check(B), through_catalog)
    only_b_is_left(by_b, lambda web: through_catalog(web, "@" + A))

    # A token of another service neither puts a replica back, nor keeps it away.
    other = sharing.token_with([server], "pay", 'service "pay" { policy = "write" }')["SecretID"]
    web = Replicas(server)
    web.register(A)
    web.deregister(B)
    web.deregister(A, token=other)
    web.register(B, other, Name="pay")
    same(web.addresses(), [])
    web.register(B)
    same(web.healthy(), [A, B])


def warnings(f):
    """status warns of a healthy instance that is replaced, and of heartbeats from two machines"""
    (server,) = sharing.start(f, 1)
    replaced = ".*a healthy instance was replaced by another with the same ID; .* log names both.*"
    senders = ".*one TTL check receives updates from two machines; the server's log names both.*"

    web = Replicas(server)
    for machine in A, B:
        web.register(machine, Check=None)
    conditions.until(server, REUSED, replaced)
    server.wait_for_log(f"service={web.name} old={A} new={B}")
    for machine in A, B:
        web.add_check(machine)
    conditions.wait_until_cleared(server, REUSED)

    # An operator's single heartbeat is harmless, and so is a helper that sends them all.
    for callers in (A, OPERATOR, A, A), (C, C, C, C):
        web = Replicas(server)
        web.register(A)
        for caller in callers:
            web.put(caller, "check/pass/" + web.check)
    same(conditions.found(server, REUSED), [])
    for caller in A, C:
        web.put(caller, "check/pass/" + web.check)
    conditions.until(server, REUSED, senders)
    server.wait_for_log(f"check={web.check} owner={A} other={C}")


def moved(f):
    """a pod that moves, and keeps the probe of its name, causes no warning"""
    (server,) = sharing.start(f, 1)
    with sharing.Application() as pod:
        web = Replicas(server)
        for machine in A, B:
            web.register(machine, Check={"HTTP": pod.url, "Interval": "1s"})
            soon(web.healthy, [machine])
        same((web.addresses(), conditions.found(server, REUSED)), ([B], []))


if __name__ == "__main__":
    network.private()
    run_cases(idioms, final, warnings, moved)
