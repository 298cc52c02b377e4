#!/usr/bin/env python3
"""Shared instances with one ID: "Replicas with one ID" in docs/use/shared-services.md."""

import itertools

from harness import acls, conditions, sharing
from harness.acls import MASTER
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.lookups import lookup
from harness.settling import settle
from harness.sharing import NODE, ask, beating, get, put, register, statuses
from harness.waits import soon

A, B, C = "192.0.2.11", "192.0.2.12", "192.0.2.13"
OPERATOR = "192.0.2.99"


def own(server, address, name="w", service="web", token=MASTER, **fields):
    """Let the machine with this address register itself."""
    definition = beating(name, service, Address=address, **fields)
    register(server, definition, caller=address, token=token)


def catalog(server, service="web"):
    rows = get(server, "catalog/service/" + service)
    return {row["ServiceID"]: row["ServiceAddress"] for row in rows}


def healthy(server, service="web"):
    return sorted(r["Service"]["Address"] for r in get(server, f"health/service/{service}?passing"))


def listed(server, caller):
    return {k: v["Address"] for k, v in get(server, "agent/services", caller=caller).items()}


def clear(server):
    for row in get(server, "catalog/node-services/" + NODE)["Services"] or []:
        put(server, "catalog/deregister", {"Node": NODE, "ServiceID": row["ID"]})


def a_rolling_deploy_keeps_the_new_replica(turns):
    own(next(turns), A)
    own(next(turns), B)
    same(catalog(next(turns)), {"w": B, f"w@{A}": A})
    soon(lambda: sorted(lookup(next(turns), "web")[1]), [A, B])
    same(listed(next(turns), A), {"w": A, f"w@{B}": B})
    same(get(next(turns), "agent/checks", caller=A)["service:w"]["ServiceID"], "w")
    for caller, name, address in (A, "w", A), (OPERATOR, "w", B), (OPERATOR, f"w@{B}", B):
        same(get(next(turns), "agent/service/" + name, caller=caller)["Address"], address)

    put(next(turns), "agent/check/fail/service:w", caller=B)
    put(next(turns), "agent/check/pass/service:w", caller=A)
    same(healthy(next(turns)), [A])
    put(next(turns), "agent/check/pass/service:w", caller=B)
    put(next(turns), "agent/service/maintenance/w?enable=true", caller=A)
    same(healthy(next(turns)), [B])
    same(ask(next(turns), "GET", "agent/health/service/id/w", caller=A).status, 503)
    contains(next(turns).cli("maint").stdout, f"w@{A}")
    for _ in range(3):
        put(next(turns), "agent/service/deregister/w", caller=A)
    same(ask(next(turns), "PUT", "agent/check/fail/service:w", caller=A).status, 500)
    same(healthy(next(turns)), [B])


def a_check_stays_with_its_instance(turns):
    for number, address in enumerate((A, B, C)):
        own(next(turns), address, f"pay-{number}", "pay", Check={"TTL": "1h", "CheckID": "alive"})
    for address in B, C:
        put(next(turns), "agent/check/pass/alive", caller=address)
    same(healthy(next(turns), "pay"), [B, C])


def checks_may_come_later(turns):
    for address in A, B:
        own(next(turns), address, Check=None)
    for address in A, B:
        check = {"Name": "later", "ServiceID": "w", "TTL": "1h"}
        put(next(turns), "agent/check/register", check, caller=address)
        put(next(turns), "agent/check/pass/later", caller=address)
    same(healthy(next(turns)), [A, B])


def a_session_follows_its_replica(turns):
    def session_of(caller):
        return put(next(turns), "session/create", {"Checks": ["service:w"]}, caller=caller)["ID"]

    own(next(turns), A)
    sessions = [session_of(A)]
    same(put(next(turns), "kv/lock?acquire=" + sessions[0]), True)
    own(next(turns), B)
    sessions += [session_of(A), session_of(B)]
    put(next(turns), "agent/service/deregister/w", caller=B)
    same({row["ID"] for row in get(next(turns), "session/list")}, set(sessions[:2]))
    same(get(next(turns), "kv/lock")[0]["Session"], sessions[0])
    put(next(turns), "agent/check/fail/service:w", caller=A)
    same(get(next(turns), "session/list"), [])


def only_callers_that_look_alike_are_reported(turns, leader):
    same(conditions.found(leader, "shared-id-reused"), [])
    register(next(turns), beating("w", Address=A), caller=OPERATOR)
    register(next(turns), beating("w", Address=B, Check={"TTL": "1h"}), caller=OPERATOR)
    same((catalog(leader), statuses(leader)), ({"w": B}, {"service:w": "critical"}))
    conditions.until(leader, "shared-id-reused", ".*log names both.*")


def replicas(f):
    """each machine has IDs of its own, at every server and after the loss of the leader"""
    servers = sharing.start(f)
    leader, turns = settle(*servers), itertools.cycle(servers)
    for step in (
        a_rolling_deploy_keeps_the_new_replica,
        a_check_stays_with_its_instance,
        checks_may_come_later,
        a_session_follows_its_replica,
    ):
        step(turns)
        clear(leader)
    only_callers_that_look_alike_are_reported(turns, settle(*servers))
    clear(leader)

    for address in A, B, C:
        own(next(turns), address)
    put(next(turns), "agent/service/deregister/w", caller=B)
    leader.kill()
    leader.start()
    settle(*servers)
    put(leader, "agent/service/deregister/w", caller=B)
    put(leader, "agent/check/fail/service:w", caller=A)
    same((catalog(leader), healthy(leader)), ({"w": C, f"w@{A}": A}, [C]))


def teams(f):
    """no token renames or changes another team's instance, and none blocks its ID"""
    (server,) = sharing.start(f, 1, **acls.settings())
    a, b = (
        sharing.token_with([server], name, f'service "{name}" {{ policy = "write" }}')["SecretID"]
        for name in "ab"
    )
    own(server, A, "app", "a", a)
    own(server, B, "app", "b", b)
    own(server, C, "app", "b", b)
    same(catalog(server, "a"), {"app": A})
    put(server, "agent/check/fail/service:app", caller=B, token=b)
    same((healthy(server, "a"), healthy(server, "b")), ([A], [C]))

    # Anybody can claim an address, so that gives no right.
    for path, body in (
        ("service/register", beating("app", "a", Address=B)),
        ("service/register", beating(f"app@{B}", "a", Address=A)),
        ("service/deregister/app", None),
        ("service/maintenance/app?enable=true", None),
        ("check/pass/service:app", None),
        ("check/deregister/service:app", None),
        ("check/register", {"Name": "x", "ServiceID": "app", "TTL": "1h"}),
    ):
        same((path, ask(server, "PUT", "agent/" + path, body, a, B).status), (path, 403))
    same(catalog(server, "b"), {f"app@{B}": B, f"app@{C}": C})


def ending(f):
    """tombstones do not keep sharing from ending"""
    (server,) = sharing.start(f, 1)
    own(server, A)
    own(server, B)
    put(server, "agent/service/deregister/w", caller=A)
    sharing.switch(server, False)
    soon(lambda: sharing.nodes(server), [server.name])
    same(sharing.places(server), [("w", server.name)])


if __name__ == "__main__":
    run_cases(replicas, teams, ending)
