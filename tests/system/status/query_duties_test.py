#!/usr/bin/env python3
"""`status` warns of prepared queries that fail, since their callers get no instances."""

from harness import acls
from harness.acls import MASTER, READ_ALL, manage, token_with_rules
from harness.api import register
from harness.background import Loop
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import same
from harness.conditions import found, is_content
from harness.lookups import NOERROR, NXDOMAIN, SERVFAIL, resolve
from harness.settling import settle
from harness.waits import soon, wait_for

FOUND = NOERROR, ["192.0.2.7"]
NO_TOKEN = "answering DNS: the token of a prepared query, or the agent's token for DNS, does not"
FAILOVER = "failing over prepared queries to other datacenters: "


def ask(agent, name):
    return resolve(agent.address, name + ".query.consul")


def warnings(agent, words):
    return [text for text in found(agent, "duty-falters") if words in text]


def token_is_deleted(f):
    """a query whose token was deleted is a warning at the agent that is asked, and no fault"""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    client = f.client("ours", "c1", "dc1", **acls.settings())
    settle(server, client, token=MASTER)
    register(server, "web", "192.0.2.7")
    token = token_with_rules(server, "reader", READ_ALL)
    query = {"Name": "web", "Token": token["SecretID"], "Service": {"Service": "web"}}
    path = "query/" + manage(server, "POST", "query", query)["ID"]
    soon(lambda: ask(client, "web"), FOUND)
    manage(server, "DELETE", "acl/token/" + token["AccessorID"])
    soon(lambda: ask(client, "web"), (SERVFAIL, []))

    def both():
        ask(client, "web")
        ask(server, "unknown")

    with Loop("the questions", both, rest=0.2):
        wait_for("the warning", lambda: warnings(client, NO_TOKEN), every=1)
        same(warnings(server, NO_TOKEN), [])
        is_content(client, server)
        manage(server, "PUT", path, {**query, "Token": MASTER})
        soon(lambda: warnings(client, NO_TOKEN), [])


def failover_fails(f):
    """a failover to a datacenter that does not answer is a warning, and one in vain is none"""
    server = lone_server(f)
    dead, empty = (f.server("ours", "of-" + dc, dc, wan=server) for dc in ("dc2", "dc3"))
    for near, far in (server, "dc2"), (empty, "dc1"):
        near.wait_for_path(far)
        service = {"Service": "secret-name", "Failover": {"Datacenters": [far]}}
        near.call("POST", "query", {"Name": far, "Service": service})
    register(dead, "secret-name", "192.0.2.7")
    soon(lambda: ask(server, "dc2"), FOUND)
    dead.kill()

    def both():
        ask(server, "dc2")
        ask(empty, "dc1")

    with Loop("the questions", both, rest=0.2):
        (text,) = wait_for("the warning", lambda: warnings(server, FAILOVER + "dc2: "), every=1)
        assert "secret-name" not in text, text
        soon(lambda: ask(empty, "dc1"), (NXDOMAIN, []))
        soon(lambda: warnings(empty, FAILOVER), [])
        dead.start()
        soon(lambda: ask(server, "dc2"), FOUND)
        soon(lambda: warnings(server, FAILOVER), [])


if __name__ == "__main__":
    run_cases(token_is_deleted, failover_fails)
