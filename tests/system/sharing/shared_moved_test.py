#!/usr/bin/env python3
"""A pod that has moved does not come back when another service answers at its old address."""

import json
import re
import time
from pathlib import Path

from harness import sharing
from harness.cases import run_cases
from harness.comparisons import same
from harness.lookups import kind_of, lookup
from harness.programs import ROOT
from harness.sharing import Application, beating, get, put, register
from harness.waits import soon, wait_for


def own(server, application, service):
    """Let an application register itself, with the name of its service as the ID.

    The timeout is long, so that a stall of this program is not taken for a silence."""
    definition = application.definition(service, service, Timeout="2m")
    register(server, definition, caller=application.address)


def shows(server, service, wanted):
    """Wait until the instances of a service have these applications and statuses."""

    def found():
        rows = get(server, "health/service/" + service)
        return {
            row["Service"]["Address"]: check["Status"]
            for row in rows
            for check in row["Checks"]
            if check["ServiceID"]
        }

    soon(found, {application.address: status for application, status in wanted.items()})


def the_old_address_goes(server, old, new):
    own(server, old, "orders")
    put(server, "catalog/floors/orders?percent=100")
    shows(server, "orders", {old: "passing"})
    old.stop()
    shows(server, "orders", {old: "critical"})
    own(server, new, "orders")
    shows(server, "orders", {old: "critical", new: "passing"})
    old.start()  # This is the next pod, which listens before it registers.
    shows(server, "orders", {old: "passing", new: "passing"})
    own(server, old, "billing")
    shows(server, "orders", {new: "passing"})
    soon(lambda: lookup(server, "orders", kind_of(new.address))[1], [new.address])
    shows(server, "billing", {old: "passing"})
    server.wait_for_log(f"service=orders@{old.address} by=billing")


def the_address_is_taken_before_the_pod_returns(server, old, new):
    own(server, old, "mail")
    shows(server, "mail", {old: "passing"})
    old.stop()
    shows(server, "mail", {old: "critical"})
    old.start()
    own(server, old, "search")
    shows(server, "search", {old: "passing"})
    shows(server, "mail", {old: "passing"})
    own(server, new, "mail")
    shows(server, "mail", {new: "passing"})


def a_dead_replica_that_is_put_back_gets_no_whole_ttl(server, old, new):
    register(server, beating("cart", "cart", Address=old.address), caller=old.address)
    for _ in range(3):
        put(server, "agent/check/pass/service:cart", caller=old.address)
        time.sleep(0.6)  # Closer heartbeats count as one.
    put(server, "agent/service/deregister/cart", caller=new.address)
    register(server, beating("cart", "cart", Address=new.address), caller=new.address)
    shows(server, "cart", {old: "critical", new: "passing"})


def living_services_share_a_port(server, old, new):
    own(server, old, "shop")
    own(server, new, "shop")
    shows(server, "shop", {old: "passing", new: "passing"})
    old.status = 503
    shows(server, "shop", {old: "critical", new: "passing"})
    own(server, old, "admin")
    old.status = 200
    shows(server, "admin", {old: "passing"})
    shows(server, "shop", {old: "passing", new: "passing"})

    old.stop()
    shows(server, "shop", {old: "critical", new: "passing"})
    shows(server, "admin", {old: "critical"})
    own(server, old, "admin")
    old.start()
    shows(server, "admin", {old: "passing"})
    shows(server, "shop", {old: "passing", new: "passing"})
    same(get(server, "agent/service/shop@" + old.address)["Address"], old.address)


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


def the_guides_example_does_not_pass_at_a_stranger(server, old, new):
    for application in old, new:
        register(server, example_of_guide(application, "stock"), caller=application.address)
    shows(server, "stock", {old: "passing", new: "passing"})
    old.stop()
    shows(server, "stock", {old: "critical", new: "passing"})
    stranger = example_of_guide(old, "invoices")
    old.requests.clear()
    old.start()
    wait_for("probes of the dead instance", lambda: len(old.requests) >= 3)
    register(server, stranger, caller=old.address)
    shows(server, "invoices", {old: "passing"})
    shows(server, "stock", {old: "critical", new: "passing"})
    soon(lambda: lookup(server, "stock", kind_of(new.address))[1], [new.address])


def moved(f):
    """a silent replica goes with its address and port, in spite of a floor, and no other does"""
    sharing.new_address()  # This skips the case before a server starts.
    (server,) = sharing.start(f, 1)
    for step in (
        the_old_address_goes,
        the_address_is_taken_before_the_pod_returns,
        a_dead_replica_that_is_put_back_gets_no_whole_ttl,
        living_services_share_a_port,
        the_guides_example_does_not_pass_at_a_stranger,
    ):
        with Application() as old, Application() as new:
            step(server, old, new)


if __name__ == "__main__":
    run_cases(moved)
