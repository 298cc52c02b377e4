#!/usr/bin/env python3
"""The servers notice a pod that is gone, although it has no check or another has its port.

The stories share three servers, and run side by side because they mostly wait for probes."""

import contextlib
import json
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import sharing
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.lookups import kind_of, lookup
from harness.programs import ROOT
from harness.settling import settle
from harness.sharing import HOLD_CHECK, PORT_CHECK, Application, get, put, register
from harness.waits import soon, wait_for

PASSING, CRITICAL, HELD = {"passing"}, {"critical"}, {"passing", "held"}


def own(server, application, service, name=None, **fields):
    """Let an application register itself. The ID is the name of its service, unless given.

    The timeout is long, so that a stall of this program is not taken for a silence."""
    definition = application.definition(name or service, service, Timeout="2m")
    register(server, definition | fields, caller=application.address)


def checks(server, service):
    """Returns the checks of each instance of a service, by its address."""
    return {
        row["Service"]["Address"]: [check for check in row["Checks"] if check["ServiceID"]]
        for row in get(server, "health/service/" + service)
    }


def state_of(check):
    is_hold = check["CheckID"].startswith(HOLD_CHECK) and check["Status"] == "critical"
    return "held" if is_hold else check["Status"]


def shows(server, service, wanted):
    """Wait until a service has these applications, each with checks in this set of states."""

    def found():
        return {at: set(map(state_of, own)) for at, own in checks(server, service).items()}

    soon(found, {application.address: states for application, states in wanted.items()})


def resolves_to(server, service, *applications):
    wanted = sorted(application.address for application in applications)
    soon(lambda: lookup(server, service, kind_of(wanted[0]))[1], wanted)


def take_port(server, application, service, others):
    """Kill an application, and start the next pod at its address. That listens, then registers."""
    shows(server, service, {application: PASSING, **others})
    application.stop()
    shows(server, service, {application: CRITICAL, **others})
    application.start()
    shows(server, service, {application: PASSING, **others})
    own(server, application, "after-" + service)
    shows(server, service, {application: HELD, **others})
    shows(server, "after-" + service, {application: PASSING})


def wait_for_probes(application):
    application.requests.clear()
    wait_for("further probes", lambda: len(application.requests) >= 4)


# --- Stories. An election comes at the `yield` of each. ---


def a_replica_is_held_in_spite_of_a_floor(server, old, new, _):
    for application in old, new:
        own(server, application, "orders")
    put(server, "catalog/floors/orders?percent=100")
    take_port(server, old, "orders", {new: PASSING})
    resolves_to(server, "orders", new)
    yield
    wait_for_probes(old)
    shows(server, "orders", {old: HELD, new: PASSING})
    resolves_to(server, "orders", new)
    same(len(get(server, "health/service/orders?passing")), 1)
    contains(server.cli("why", "orders").stdout, "another service has taken its address and port")
    own(server, old, "orders")
    shows(server, "orders", {old: PASSING, new: PASSING})
    resolves_to(server, "orders", old, new)


def a_new_leader_holds_an_id_with_the_address(server, old, *_):
    own(server, old, "mail", "mail-" + old.address)
    shows(server, "mail", {old: PASSING})
    yield
    wait_for_probes(old)
    take_port(server, old, "mail", {})
    same(get(server, "health/service/mail?passing"), [])
    put(server, "agent/service/deregister/mail-" + old.address, caller=sharing.NAT)
    same([check for check in get(server, "health/state/any") if "mail-" in check["CheckID"]], [])


def a_heartbeat_ends_the_hold_of_a_random_id(server, old, *_):
    own(server, old, "cart", "5f0c1b7e")
    beat = {"Name": "beat", "ServiceID": "5f0c1b7e", "TTL": "1h", "Status": "passing"}
    put(server, "agent/check/register", beat, caller=old.address)
    shows(server, "cart", {old: PASSING})
    old.stop()
    shows(server, "cart", {old: PASSING | CRITICAL})
    own(server, old, "after-cart")  # This pod registers before it listens.
    old.start()
    shows(server, "cart", {old: HELD})
    yield
    sharing.ask(server, "PUT", "agent/check/pass/beat", caller=sharing.NAT)
    shows(server, "cart", {old: HELD})
    put(server, "agent/check/pass/beat", caller=old.address)
    shows(server, "cart", {old: PASSING})


def living_services_share_a_port(server, process, *_):
    def show(states):
        for service in "shop", "admin":
            shows(server, service, {process: states})

    def restart(*calls):
        process.stop()
        show(CRITICAL)
        process.start()
        for service, is_fresh in calls:
            if is_fresh:
                put(server, "agent/service/deregister/" + service, caller=process.address)
            own(server, process, service)
        wait_for_probes(process)
        show(PASSING)

    own(server, process, "shop")
    shows(server, "shop", {process: PASSING})
    process.status = 503  # An error is an answer.
    shows(server, "shop", {process: CRITICAL})
    own(server, process, "admin")
    process.status = 200
    show(PASSING)
    restart(("admin", False))
    yield
    wait_for_probes(process)
    restart(("admin", True), ("shop", True))
    restart(("shop", True), ("admin", False))


def a_killed_replica_without_a_check_leaves_dns(server, first, second, third):
    def kinds(application):
        return [check["Type"] for check in checks(server, "pay")[application.address]]

    for application in first, second, third:
        own(server, application, "pay", Check=None)
        assert application.address in checks(server, "pay")
    same([kinds(one) for one in (first, second, third)], [["tcp"], ["tcp"], []])
    same(checks(server, "pay")[first.address][0]["CheckID"], PORT_CHECK + "pay")
    same(len(get(server, "health/service/pay?passing")), 3)
    yield
    first.stop()
    resolves_to(server, "pay", second, third)
    shows(server, "pay", {first: CRITICAL, second: PASSING, third: set()})
    later = {"Name": "later", "ServiceID": "pay", "TTL": "1h", "Status": "passing"}
    for application in first, second:
        put(server, "agent/check/register", later, caller=application.address)
        same(kinds(application), ["ttl"])
    resolves_to(server, "pay", first, second, third)


def example_of_guide(application, service):
    """Returns the guide's registration for a service, and lets the application answer its URL."""
    guide = Path(ROOT, "docs/use/shared-services.md").read_text()
    definition = json.loads(
        re.search(r"(?s)register -d '(.*?)'", guide)[1].replace("orders", service)
    )
    check = definition["Check"]
    application.path = check["HTTP"].partition(":8080")[2]
    check.update(HTTP=f"http://{application.target}{application.path}", Interval="1s")
    return {**definition, "ID": f"{service}-{application.address}", "Address": application.address}


def the_guides_example_does_not_pass_at_a_stranger(server, old, new, _):
    """That holds before the stranger has registered, and so also across an election."""
    for application in old, new:
        register(server, example_of_guide(application, "stock"), caller=application.address)
    shows(server, "stock", {old: PASSING, new: PASSING})
    old.stop()
    shows(server, "stock", {old: CRITICAL, new: PASSING})
    stranger = example_of_guide(old, "invoices")
    old.start()
    wait_for_probes(old)
    shows(server, "stock", {old: CRITICAL, new: PASSING})
    yield
    register(server, stranger, caller=old.address)
    shows(server, "invoices", {old: PASSING})
    resolves_to(server, "stock", new)


STORIES = (
    a_replica_is_held_in_spite_of_a_floor,
    a_new_leader_holds_an_id_with_the_address,
    a_heartbeat_ends_the_hold_of_a_random_id,
    living_services_share_a_port,
    a_killed_replica_without_a_check_leaves_dns,
    the_guides_example_does_not_pass_at_a_stranger,
)


def moved(f):
    """a dead instance leaves DNS if it has no check or its port is taken, and no living one does"""
    sharing.new_address()  # This skips the case before a server starts.
    servers = sharing.start(f)
    with contextlib.ExitStack() as applications, ThreadPoolExecutor(len(STORIES)) as pool:
        stories = [
            story(servers[number % 3], *(applications.enter_context(Application()) for _ in "abc"))
            for number, story in enumerate(STORIES)
        ]
        list(pool.map(next, stories))
        leader = settle(*servers)
        leader.kill()
        leader.start()
        settle(*servers)
        same(list(pool.map(list, stories)), [[]] * len(stories))


if __name__ == "__main__":
    run_cases(moved)
