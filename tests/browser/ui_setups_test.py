#!/usr/bin/env python3
"""The web UI in Firefox, on a client of Consul's servers, and behind HAProxy and nginx.

    ui_setups_test.py [SETUP]    only firefox, consul, haproxy or nginx

Each setup does the everyday jobs below, and those cases of ui_test.py that suit it.
The balancers have the settings of docs/use/load-balancer.md.
"""

import contextlib
import functools
import subprocess
import sys

import page_access
import page_forms
import page_queries
import page_rows
from driver import FRUGAL, Browser
from firefox import Firefox, FirefoxPage
from page import UI, Page, axe_source
from page_access import submit
from page_health import instance, nodes, shows, write
from page_settings import log_in

from harness import acls, balancer, network, programs
from harness.comparisons import same
from harness.federation import Federation
from harness.settling import settle
from harness.tap import Tap
from harness.waits import soon, wait_for

BALANCER = "127.0.0.1:8400"
# What each view shows once it has read its data.
VIEWS = {
    "overview": "Leader",
    "services": "shop",
    "services/shop": "127.0.9.1:80",
    "services/shop/instances/far/shop@far": "is passing",
    "nodes": "far",
    "nodes/s1": "Serf Health",
    "kv": "No keys",
    "intentions": "No intentions",
    "intentions/entries": "No configuration entries",
    "queries": "No queries",
    "events": "No events",
    "acls": "You are logged in",
    "acls/tokens": "global-management",
    "acls/policies/00000000-0000-0000-0000-000000000001": "Used by",
    "acls/auth-methods": "There are none yet",
    "daemons": "MiB",
}


def views(page):
    page.login("")
    page.open("dc1/services")
    log_in(page, acls.MASTER)
    page.see("consul", within="main tbody")
    with nodes(page, "far"):
        write(page, instance("far", "shop"))
        for path, text in VIEWS.items():
            page.go("dc1/" + path)
            page.see(text, within="main")
            same((path, page.text("#faults")), (path, ""))
            page.screenshot()


def live(page):
    with nodes(page, "far"):
        write(page, instance("far", "shop"))
        page.open("dc1/services/shop")
        page.see("shop@far", within="main tbody")
        write(page, instance("far", "shop", "critical"))
        page.see("shop@far is critical")
        page.click("Select all critical")
        page.click("Deregister…")
        submit(page, "Deregister")
        soon(lambda: page.api("GET", "catalog/service/shop"), [])


def key(page):
    page.api("PUT", "kv/shop/limit", "1")
    page.open("dc1/kv/shop/limit/edit")
    page.until("the value is read", lambda: page.value("Value") == "1")
    page.api("PUT", "kv/shop/limit", "2")
    page.until("the value follows", lambda: page.value("Value") == "2")
    page.fill("Value", "3")
    page.click("Save…")
    submit(page, "Save")
    same(page.api("GET", "kv/shop/limit")[0]["Value"], "Mw==")
    page.api("DELETE", "kv/shop/limit")


def intention(page):
    page.open("dc1/intentions")
    page.click("New intention")
    page.fill("Source", "web")
    page.fill("Destination", "db")
    submit(page, "Save")
    page.click("Edit", near="web")
    page.fill("Action", "deny")
    submit(page, "Save")
    page.see("deny", within="main tbody")
    page.click("Edit", near="web")
    page.click("Delete…")
    submit(page, "Delete")
    page.see("No intentions to show")


def token(page):
    page.open("dc1/acls/policies/create")
    page.fill("Name", "shop")
    page.fill("Rules", 'key_prefix "shop/" { policy = "read" }')
    submit(page, "Create")
    page.see("What it allows")
    page.go("dc1/acls/tokens/create")
    page.fill("Description", "till")
    page.click("shop")
    submit(page, "Create")
    page.click("Done")
    page.see("till", within="h1")
    own = page_access.shown_id(page)
    page_forms.check_kept(page, "acls/tokens/" + own, "acl/token/" + own)


def refused_name(page):
    """Consul's servers would drop the name of a token."""
    page.open("dc1/acls/tokens/create")
    page.fill("Name", "till")
    page.click("Create")
    page.see("needs proconsul", within="dialog")


def address(page):
    with nodes(page, "r1"):
        page.open("dc1/services")
        page_rows.links_agree(page)


def lost_server(page):
    """Each server is restarted in turn, so one of them had the page's stream."""
    page.open("dc1/kv")
    for server in page.servers:
        server.kill()
        server.start()
        settle(*page.servers, token=acls.MASTER)
        page.api("PUT", "kv/after-" + server.name, "1")
        page.see("after-" + server.name)
    shows(page, "#faults p")


EVERYDAY = [views, live, key, intention, token, address, page_queries.life]
FORMS = [page_forms.acl_forms, page_forms.query_form, page_forms.expired_login]


def servers_start(cluster, kind, count, **settings):
    for n in range(1, count + 1):
        cluster.server(kind, f"s{n}", "dc1", expect=count, **settings, **acls.settings())


def ready(cluster):
    for agent in cluster.agents:
        acls.expect("ok", agent, acls.MASTER, "acl/token/self")
    settle(*cluster.agents, token=acls.MASTER)


def in_firefox(cluster, held):
    servers_start(cluster, "ours", 1, **UI)
    ready(cluster)
    page = FirefoxPage(held.enter_context(Firefox()), cluster)
    return page, [*EVERYDAY, *FORMS, page_forms.existing_intention, page_access.policies]


def under_consul(cluster, held):
    servers_start(cluster, "real", 1)
    ready(cluster)
    client = cluster.client("ours", "c1", "dc1", **UI, **acls.settings())
    ready(cluster)
    page = Page(held.enter_context(Browser(FRUGAL)), cluster)
    page.servers = [client]
    return page, [*EVERYDAY, refused_name]


class BalancedPage(Page):
    def origin(self):
        return "http://" + BALANCER


def nginx_prepare(folder, servers, listen):
    balancer.configure(folder, servers, f"listen {listen};")
    return balancer.command(folder)


def behind(prepare, cluster, held):
    servers_start(cluster, "ours", 3, **UI)
    ready(cluster)
    program = held.enter_context(
        subprocess.Popen(prepare(cluster.folder, cluster.agents, BALANCER))
    )
    held.callback(program.terminate)
    probe = ["curl", "-sfo", "/dev/null", f"http://{BALANCER}/v1/status/leader"]
    wait_for("the balancer", lambda: subprocess.call(probe) == 0)
    page = BalancedPage(held.enter_context(Browser(FRUGAL)), cluster)
    return page, [*EVERYDAY, lost_server]


SETUPS = {
    "firefox": in_firefox,
    "consul": under_consul,
    "haproxy": functools.partial(behind, balancer.haproxy_prepare),
    "nginx": functools.partial(behind, nginx_prepare),
}


def main():
    # These may fetch their programs, which the private network could not.
    programs.fetch_real()
    balancer.program()
    balancer.haproxy_program()
    axe_source()
    network.private()
    with Tap() as tap:
        for name in sys.argv[1:] or SETUPS:
            with Federation(network.Loopback()) as cluster, contextlib.ExitStack() as held:
                page, cases = SETUPS[name](cluster, held)
                for case in cases:
                    title = f"{name}: {case.__name__}"
                    tap.test(title, page.case_run, title, case)
                tap.test(f"{name}: no daemon has crashed", cluster.check_no_crash)


if __name__ == "__main__":
    main()
