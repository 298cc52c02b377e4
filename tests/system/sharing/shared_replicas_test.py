#!/usr/bin/env python3
"""Each machine has a node and IDs of its own, as docs/use/shared-services.md promises.

No instance here has a port, so the servers connect to none. shared_moved_test.py has those."""

import itertools
from concurrent.futures import ThreadPoolExecutor

import shared_pods

from harness import acls, conditions, sharing
from harness.acls import MASTER
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.lookups import lookup
from harness.settling import settle
from harness.sharing import NAT, NODE, ask, beating, get, node_of, places, put, register, statuses
from harness.waits import soon

MACHINES = A, B, C, D, E = [f"192.0.2.{11 + n}" for n in range(5)]
OPERATOR = "192.0.2.99"
REUSED = "shared-id-reused"
NUMBERS = itertools.count()
TTL = {"TTL": "1h", "Status": "passing"}


class Replicas:
    """The replicas of a new service, which have one ID. Each request goes to the next server."""

    def __init__(self, servers):
        self.turns, self.name = itertools.cycle(servers), f"web{next(NUMBERS)}"
        self.id = self.name + "-8080"
        self.check = "service:" + self.id

    @property
    def server(self):
        return next(self.turns)

    def put(self, caller, path, body=None):
        put(self.server, "agent/" + path, body, caller=caller)

    def get(self, caller, path):
        return get(self.server, "agent/" + path, caller=caller)

    def status(self, caller, path, body=None, method="PUT"):
        return ask(self.server, method, "agent/" + path, body, caller=caller).status

    def register(self, caller, **fields):
        definition = beating(self.id, self.name, **{"Address": caller, **fields})
        register(self.server, definition, caller=caller)

    def deregister(self, caller):
        self.put(caller, "service/deregister/" + self.id)

    def remove_check(self, caller):
        self.put(caller, "check/deregister/" + self.check)

    def rows(self, query=""):
        return get(self.server, f"health/service/{self.name}{query}")

    def addresses(self, query=""):
        return sorted(row["Service"]["Address"] for row in self.rows(query))

    def healthy(self):
        return self.addresses("?passing")

    def places(self):
        return places(self.server, self.name)

    def lie_at(self, *machines):
        same(self.places(), [(self.id, node_of(machine)) for machine in machines])

    def listed(self, caller):
        found = self.get(caller, "services?filter=Service==" + self.name)
        same([one["ID"] for one in found.values()], list(found))
        return {name: one["Address"] for name, one in found.items()}


# --- Stories. Each is played twice, and the second time an election comes at its `yield`. ---


def a_rolling_deploy_keeps_the_new_replica(web):
    web.register(A)
    web.register(B)
    yield
    web.lie_at(A, B)
    soon(lambda: lookup(web.server, web.name)[1], [A, B])
    for row in web.rows():
        same(row["Node"]["Address"], row["Service"]["Address"])
        same([check["CheckID"] for check in row["Checks"]], ["clusterHealth", web.check])

    web.put(B, "check/fail/" + web.check)
    web.put(A, "check/pass/" + web.check)
    same(web.healthy(), [A])
    web.put(B, "check/pass/" + web.check)
    web.put(A, f"service/maintenance/{web.id}?enable=true")
    same(web.healthy(), [B])
    same(
        [web.status(one, "health/service/id/" + web.id, method="GET") for one in (A, B)], [503, 200]
    )
    contains(web.server.cli("maint").stdout, f"{web.id}@{A}")
    for _ in range(3):
        web.deregister(A)
    same(web.status(A, "check/fail/" + web.check), 500)
    same(web.healthy(), [B])
    web.lie_at(B)


def a_failed_start_removes_nothing(web):
    web.register(A)
    before = web.rows()
    yield
    web.deregister(B)
    web.remove_check(B)
    same(web.rows(), before)


def a_newcomer_spares_a_replica_in_maintenance(web):
    web.register(A)
    web.put(A, f"service/maintenance/{web.id}?enable=true")
    web.remove_check(B)
    web.deregister(B)
    yield
    web.register(B)
    web.lie_at(A, B)
    same(web.healthy(), [B])
    web.put(A, f"service/maintenance/{web.id}?enable=false")
    same(web.healthy(), [A, B])


def replicas_without_a_check_all_stay(web):
    web.register(A, Check=None)
    web.register(B, Check=None)
    yield
    web.register(C, Check=None)
    web.lie_at(A, B, C)
    for machine in A, B, C:
        web.put(machine, "check/register", {"Name": "later", "ServiceID": web.id, "TTL": "1h"})
    for machine in A, C:
        web.put(machine, "check/pass/later")
    same(web.healthy(), [A, C])


def strangers_change_nothing(web):
    """Each request gets the status with which an agent answers an unknown ID."""
    web.register(A)
    before = web.rows()
    yield
    for caller in B, sharing.DIRECT:
        for path, body, status in (
            ("check/fail/" + web.check, None, 500),
            ("check/update/" + web.check, {"Status": "critical"}, 500),
            ("check/register", {"Name": "x", "ServiceID": web.id, "TTL": "1h"}, 500),
            (f"service/maintenance/{web.id}?enable=true", None, 404),
            ("check/deregister/" + web.check, None, 200),
            ("service/deregister/" + web.id, None, 200),
        ):
            same((caller, path, web.status(caller, path, body)), (caller, path, status))
        same(web.status(caller, "service/" + web.id, method="GET"), 404)
    refusal = ask(web.server, "PUT", f"agent/service/maintenance/{web.id}?enable=true", caller=B)
    contains(refusal.body.decode(), f"{web.id}@{A}")
    for words in ("maint", "-enable", "-service"), ("services", "deregister", "-id"):
        done = web.server.cli(*words, web.id)
        same((words, done.returncode), (words, 1))
        contains(done.stderr, f"{web.id}@{A}")
    same(web.rows(), before)


def a_late_cleanup_spares_the_successor(web):
    """One job has read the catalog, and the other the agent's list."""
    web.register(A)
    ((listed_id, node),), (name,) = web.places(), web.listed(OPERATOR)
    web.deregister(A)
    web.register(B)
    yield
    put(web.server, "catalog/deregister", {"Node": node, "ServiceID": listed_id}, caller=OPERATOR)
    web.put(OPERATOR, "service/deregister/" + name)
    web.lie_at(B)


def a_session_lies_with_its_replica(web):
    def session_of(caller):
        return put(web.server, "session/create", {"Checks": [web.check]}, caller=caller)["ID"]

    def sessions(machine):
        return [row["ID"] for row in get(web.server, "session/node/" + node_of(machine))]

    web.register(A)
    first = session_of(A)
    same(put(web.server, f"kv/{web.name}?acquire={first}"), True)
    web.register(B)
    yield
    second = session_of(B)
    same((sessions(A), sessions(B)), ([first], [second]))
    web.deregister(B)
    same(get(web.server, "session/info/" + second), [])
    same(get(web.server, "kv/" + web.name)[0]["Session"], first)
    web.put(A, "check/fail/" + web.check)
    same(get(web.server, "session/info/" + first), [])


def a_unique_id_works_behind_nat(web):
    """The caller's address changes, and is never that of the instance."""
    web.register(NAT, Address=A)
    yield
    for caller, verb, healthy in (C, "fail", []), (D, "pass", [A]):
        web.put(caller, f"check/{verb}/{web.check}")
        same(web.healthy(), healthy)
    web.register(E, Address=A)
    same(web.places(), [(web.id, NODE)])
    web.deregister(C)
    same(web.places(), [])


def a_tool_changes_an_address(web):
    """The tool itself moves too."""
    web.register(OPERATOR, Address=A, Check=None)
    yield
    web.register(NAT, Address=B, Check=None)
    same((web.places(), web.healthy()), ([(web.id, NODE)], [B]))


STORIES = (
    a_failed_start_removes_nothing,
    a_newcomer_spares_a_replica_in_maintenance,
    replicas_without_a_check_all_stay,
    strangers_change_nothing,
    a_rolling_deploy_keeps_the_new_replica,
    a_late_cleanup_spares_the_successor,
    a_session_lies_with_its_replica,
    a_unique_id_works_behind_nat,
    a_tool_changes_an_address,
)


def play(servers, interlude):
    stories = [story(Replicas(servers)) for story in STORIES]
    for story in stories:
        next(story)
    interlude()
    for story in stories:
        same(list(story), [])


def elect(servers):
    leader = settle(*servers)
    leader.kill()
    leader.start()
    settle(*servers)


# --- Steps that need no election. ---


def each_listed_name_works(web):
    for machine in A, B:
        web.register(machine)
    same(web.listed(A), {web.id: A, f"{web.id}@{B}": B})
    same(web.listed(OPERATOR), {f"{web.id}@{A}": A, f"{web.id}@{B}": B})
    for caller in A, OPERATOR:
        listed = web.listed(caller)
        for name, address in listed.items():
            same(web.get(caller, "service/" + name)["Address"], address)
        checks = web.get(caller, "checks?filter=ServiceName==" + web.name)
        same(sorted(check["ServiceID"] for check in checks.values()), sorted(listed))
        for name, check in checks.items():
            web.put(caller, "check/fail/" + name)
            same(web.healthy(), sorted({A, B} - {listed[check["ServiceID"]]}))
            web.put(caller, "check/pass/" + name)
    web.put(B, f"service/deregister/{web.id}@{A}")
    web.lie_at(B)


def an_id_with_the_address_works_from_everywhere(web):
    """192.0.2.110 begins like A, but is another address."""
    for text, is_reached in (A, True), (A.replace(".", "-"), True), (A + "0", False):
        name = f"{web.name}-{text}"
        web.register(A, ID=name)
        same(web.listed(OPERATOR), {name if is_reached else f"{name}@{A}": A})
        same(web.status(B, "check/fail/service:" + name), 200 if is_reached else 500)
        web.put(OPERATOR, "service/deregister/" + name)
        same(web.addresses(), [] if is_reached else [A])
        web.register(A, ID=name)
        put(web.server, "catalog/deregister", {"Node": NODE, "ServiceID": name}, caller=OPERATOR)
        same(web.addresses(), [] if is_reached else [A])


def an_operator_updates_an_instance_in_place(web):
    for machine in A, B:
        web.register(machine)
    web.register(OPERATOR, Address=A, Weights={"Passing": 5, "Warning": 1})
    web.lie_at(A, B)
    same([web.get(one, "service/" + web.id)["Weights"]["Passing"] for one in (A, B)], [5, 1])
    web.deregister(OPERATOR)
    web.put(A, "check/fail/" + web.check)
    same((web.addresses(), web.healthy()), ([A, B], [B]))


def a_check_stays_with_its_machine(web):
    for number, machine in enumerate((A, B, C)):
        web.register(machine, ID=f"{web.name}-{number}", Check={"TTL": "1h", "CheckID": "alive"})
    for machine in B, C:
        web.put(machine, "check/pass/alive")
    same(web.healthy(), [B, C])


def five_start_at_once(web):
    def start(machine):
        web.remove_check(machine)
        web.deregister(machine)
        web.register(machine)

    with ThreadPoolExecutor(len(MACHINES)) as pool:
        for _ in range(3):
            list(pool.map(start, MACHINES))
            web.lie_at(*MACHINES)
            same(web.healthy(), MACHINES)


def only_callers_that_look_alike_are_reported(web, leader):
    same(conditions.found(leader, REUSED), [])
    web.register(NAT, Address=A)
    web.register(NAT, Address=B, Check={"TTL": "1h"})
    same((web.addresses(), statuses(leader, web.name)), ([B], {web.check: "critical"}))
    conditions.until(leader, REUSED, ".*log names both.*")
    leader.wait_for_log(f"service={web.id} old={A} new={B}")


def the_names_of_the_nodes_are_reserved(f, servers):
    server, name = servers[0], node_of(OPERATOR)
    before = sharing.nodes(server)
    of_agent = {"Node": node_of(A), "ID": "6167656e-7400-4000-8000-000000000000"}
    for node in {"Node": name}, {"Node": name.upper()}, of_agent:
        body = node | {"Address": OPERATOR, "Service": {"Service": "intruder"}}
        contains(ask(server, "PUT", "catalog/register", body).body.decode(), "reserved")
    client = f.client("ours", name, "dc1")
    client.wait_for_log("are reserved for shared services")
    same((sharing.nodes(server), places(server, "intruder")), (before, []))


def replicas(f):
    """each machine has IDs of its own, at every server and across an election"""
    servers = sharing.start(f)
    shared_pods.come_and_go(servers, 60)
    for step in (
        each_listed_name_works,
        an_id_with_the_address_works_from_everywhere,
        an_operator_updates_an_instance_in_place,
        a_check_stays_with_its_machine,
        five_start_at_once,
    ):
        step(Replicas(servers))
    only_callers_that_look_alike_are_reported(Replicas(servers), settle(*servers))
    play(servers, lambda: None)
    play(servers, lambda: elect(servers))
    the_names_of_the_nodes_are_reserved(f, servers)


def own(server, address, name="w", service="web", token=MASTER):
    register(server, beating(name, service, Address=address), caller=address, token=token)


def teams(f):
    """no token changes another team's instance or blocks its ID, and one node rule covers all"""
    (server,) = servers = sharing.start(f, 1, **acls.settings())
    a, b = (
        sharing.token_with(servers, name, f'service "{name}" {{ policy = "write" }}')["SecretID"]
        for name in "ab"
    )
    own(server, A, "app", "a", a)
    own(server, B, "app", "b", b)
    own(server, C, "app", "b", b)
    put(server, "agent/check/fail/service:app", caller=B, token=b)
    rules = f'node "{NODE}" {{ policy = "read" }} service_prefix "" {{ policy = "read" }}'
    reader = sharing.token_with(servers, "reader", rules)["SecretID"]
    for service, machine in ("a", A), ("b", C):
        rows = get(server, f"health/service/{service}?passing", token=reader)
        same([row["Node"]["Node"] for row in rows], [node_of(machine)])
    same(get(server, "health/service/a", token=a), [])

    # Anybody can claim an address, so that gives no right.
    before = get(server, "health/service/b")
    for path, body in (
        ("service/register", beating("app", "a", Address=B)),
        ("service/register", beating("x", "a", Address=B, Check={**TTL, "CheckID": "service:app"})),
        ("service/deregister/app", None),
        (f"service/deregister/app@{C}", None),
        ("service/maintenance/app?enable=true", None),
        ("check/pass/service:app", None),
        ("check/deregister/service:app", None),
        ("check/register", {"Name": "x", "ServiceID": "app", "TTL": "1h"}),
    ):
        same((path, ask(server, "PUT", "agent/" + path, body, a, B).status), (path, 403))
    same(get(server, "health/service/b"), before)

    # An answer names only the instances that the token may read.
    told = ask(
        server, "PUT", "agent/service/deregister/app", token=a, caller=OPERATOR
    ).body.decode()
    same([machine for machine in (A, B, C) if machine in told], [A])


def ending(f):
    """replicas with one ID all return to their server when sharing ends, and their nodes go"""
    (server,) = sharing.start(f, 1)
    for machine in A, B, C:
        own(server, machine)
    put(server, "agent/service/deregister/w", caller=A)
    sharing.switch(server, False)
    soon(lambda: sharing.nodes(server), [server.name])
    rows = get(server, "catalog/service/web")
    same(sorted(row["ServiceAddress"] for row in rows), [B, C])


if __name__ == "__main__":
    run_cases(replicas, teams, ending)
