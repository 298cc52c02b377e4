#!/usr/bin/env python3
"""ID@ADDRESS names a shared instance in the catalog's routes, and a mark stays with it."""

from harness import acls, sharing
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.processes import restart_daemon
from harness.sharing import NODE, ask, get, node_of, put
from harness.waits import soon

ONE, TWO = "192.0.2.11", "192.0.2.12"
NAME, OTHER_NAME = "m@" + ONE, "m@" + TWO
FIRST, SECOND = (node_of(ONE), "m"), (node_of(TWO), "m")


def add(server, address, **fields):
    sharing.register(server, sharing.beating("m", Address=address, **fields), caller=address)


def rows(server, query=""):
    found = get(server, "health/service/web?consistent" + query)
    return [(row["Node"]["Node"], row["Service"]["ID"]) for row in found]


def mark(server, name, enable="true", node=NODE, **sender):
    return ask(server, "PUT", f"catalog/maintenance/{node}/{name}?enable={enable}", **sender).status


def remove(server, *names):
    for name in names:
        put(server, "catalog/deregister", {"Node": NODE, "ServiceID": name})


def maint(server, *words):
    done = server.cli("maint", "-token=" + acls.MASTER, "-node=" + NODE, *words)
    same((done.returncode, done.stderr), (0, ""))
    return done.stdout


def a_mark_stays_with_its_address(server):
    add(server, ONE)
    maint(server, "-enable", "-service=" + NAME)
    same(mark(server, "m", node=node_of(ONE)), 200)  # is the same mark
    same(rows(server, "&passing"), [])
    same(len(get(server, "catalog/maintenance")), 1)
    contains(maint(server), node_of(ONE))
    put(server, "agent/service/deregister/m", caller=ONE)
    add(server, ONE)
    same((rows(server), rows(server, "&passing")), ([FIRST], []))
    put(server, "agent/service/deregister/m", caller=ONE)
    add(server, TWO)
    same(rows(server, "&passing"), [SECOND])
    contains(maint(server), "not registered")
    same(mark(server, NAME), 404)
    maint(server, "-disable", "-service=" + NAME)
    same(get(server, "catalog/maintenance"), [])
    remove(server, OTHER_NAME)


def a_name_reaches_one_replica(server):
    add(server, ONE)
    same(mark(server, NAME), 200)
    add(server, TWO)
    same(rows(server, "&passing"), [SECOND])
    same(mark(server, NAME, "false"), 200)
    same(mark(server, OTHER_NAME), 200)
    same(mark(server, "m"), 404)
    same(rows(server, "&passing"), [FIRST])
    same(mark(server, "m", "false", node_of(TWO)), 200)
    remove(server, "m", "m@192.0.2.99", OTHER_NAME, OTHER_NAME)
    same(rows(server), [FIRST])
    remove(server, NAME)


def checks_have_names(server):
    add(server, ONE)
    put(server, f"agent/service/maintenance/{NAME}?enable=true")
    put(server, "catalog/deregister", {"Node": NODE, "CheckID": "_service_maintenance:" + NAME})
    same(sharing.statuses(server), {"service:m": "passing"})
    put(server, "catalog/deregister", {"Node": NODE, "CheckID": "service:" + NAME})
    same(sharing.statuses(server), {})
    remove(server, NAME)


def service_op(verb, node=NODE, **fields):
    service = {"ID": NAME, "Service": "web", "Address": ONE, **fields}
    return [{"Service": {"Verb": verb, "Node": node, "Service": service}}]


def transactions_take_names(server):
    add(server, ONE)
    found = put(server, "txn", service_op("get"))["Results"][0]["Service"]
    same(found["ID"], "m")
    put(server, "txn", service_op("cas", Port=81, ModifyIndex=found["ModifyIndex"]))
    same([row["ServicePort"] for row in get(server, "catalog/service/web")], [81])
    stale = service_op("delete-cas", ModifyIndex=found["ModifyIndex"])
    same(ask(server, "PUT", "txn", stale).status, 409)
    check = {"Node": NODE, "CheckID": "service:" + NAME}
    put(server, "txn", [{"Check": {"Verb": "delete", "Check": check}}])
    same(sharing.statuses(server), {})
    for verb in "set", "cas":  # these create the ID, which then comes before the name
        put(server, "txn", service_op(verb))
        same(rows(server), [(NODE, NAME), FIRST])
        put(server, "txn", service_op("delete"))
        same(rows(server), [FIRST])
    put(server, "txn", service_op("delete"))
    same(rows(server), [])


def a_deletion_spares_an_instance_that_has_changed(server):
    """The name is resolved before the first operation, which gives the ID another address."""
    add(server, ONE)
    taken = service_op("set", node_of(ONE), ID="m", Address=TWO)
    refused = ask(server, "PUT", "txn", taken + service_op("delete"))
    same(refused.status, 409)
    same([error["OpIndex"] for error in refused.json()["Errors"]], [1])
    same(rows(server), [FIRST])
    remove(server, NAME)


def a_name_needs_the_right_to_its_service(server):
    own, other = (
        sharing.token_with([server], name, f'service "{name}" {{ policy = "write" }}')["SecretID"]
        for name in ("web", "other")
    )
    removal = {"Node": NODE, "ServiceID": NAME}
    add(server, ONE)
    same(mark(server, NAME, token=other), 403)
    for body in removal, {"Node": NODE, "CheckID": "service:" + NAME}:
        same(ask(server, "PUT", "catalog/deregister", body, token=other).status, 403)
    same(ask(server, "PUT", "txn", service_op("delete", Service="other"), token=other).status, 409)
    same(rows(server, "&passing"), [FIRST])
    same(mark(server, NAME, token=own), 200)
    put(server, "catalog/deregister", removal, token=own)
    same(rows(server), [])
    same(mark(server, NAME, "false", token=other), 403)
    same(mark(server, NAME, "false", token=own), 200)


def a_mark_meets_a_restored_instance(server):
    add(server, ONE)
    backup = get(server, "snapshot")
    same(mark(server, NAME), 200)
    remove(server, NAME)
    restart_daemon(server, "catalogd")  # A new leader gives the mark its time of expiry at once.
    soon(lambda: ["Expires" in row for row in get(server, "catalog/maintenance")], [True])
    put(server, "snapshot", backup)
    soon(lambda: sharing.statuses(server).get("_service_drain:m"), "critical")


def names(f):
    """marks, deregistrations and transactions reach the instance that ID@ADDRESS names"""
    (server,) = sharing.start(f, 1, **acls.settings())
    a_mark_stays_with_its_address(server)
    a_name_reaches_one_replica(server)
    checks_have_names(server)
    transactions_take_names(server)
    a_deletion_spares_an_instance_that_has_changed(server)
    a_name_needs_the_right_to_its_service(server)
    a_mark_meets_a_restored_instance(server)


run_cases(names)
