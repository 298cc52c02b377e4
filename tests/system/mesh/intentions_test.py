#!/usr/bin/env python3
"""Intentions on clients, and the replication of intentions and configuration entries."""
import json
from concurrent.futures import ThreadPoolExecutor

from intention_calls import ALL, AUTHORIZE, CONNECT, QUICK, WEB_TO_DB, intend

from harness.acls import DENIED, MASTER, NOT_FOUND, expect, manage, outcome, policy, settings, token
from harness.cases import REAL
from harness.cases import run_named_cases as tell
from harness.comparisons import same
from harness.waits import soon

MEASURED = {"telemetry": {"prometheus_retention_time": "60s"}}
# Each needs the one before it, and Consul's list has the gateway first.
ENTRIES = [
    {"Kind": "proxy-defaults", "Name": "global", "Config": {"a": {"b": 1, "c": [2]}}},
    {"Kind": "service-defaults", "Name": "db", "Protocol": "http"},
    {"Kind": "service-splitter", "Name": "db", "Splits": [{"Weight": 100}]},
    {"Kind": "ingress-gateway", "Name": "door",
     "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{"Name": "db"}]}]}]


def everything(server):
    paths = [ALL] + ["config/" + entry["Kind"] for entry in ENTRIES]
    return [{**one, "CreateIndex": 0, "ModifyIndex": 0}
            for path in paths for one in manage(server, "GET", path)]


def converged(primary, secondary):
    soon(lambda: everything(secondary), everything(primary))


def is_measured(server, name):
    return f"consul_{name}_count".encode() in manage(server, "GET", "agent/metrics?format=prometheus")


def replication(f, primary_kind, kind):
    primary = f.server(primary_kind, "a1", "dc1", **CONNECT, **QUICK, **MEASURED)
    secondary = f.server(kind, "b1", "dc2", wan=primary, **CONNECT, **QUICK, **MEASURED)
    secondary.wait_for_path("dc1")
    web, api = intend(secondary, "web", Meta={"a": "b"}), intend(primary, "api")
    for entry in ENTRIES[:3]:
        manage(secondary, "PUT", "config", entry)
    same(len(everything(primary)), 5)
    converged(primary, secondary)
    intend(secondary, "web", "deny", web)
    manage(secondary, "DELETE", f"{ALL}/{api}")
    manage(secondary, "DELETE", "config/service-splitter/db")
    same(len(everything(primary)), 3)
    converged(primary, secondary)
    for server, name in ((primary, "config_entry_listAll"),
                         (secondary, "leader_replication_config_entries_fetch"),
                         (secondary, "leader_replication_config_apply")):
        same((name, is_measured(server, name)), (name, True))


def connect_off(f, kind):
    primary = f.server(kind, "a1", "dc1", **QUICK)
    secondary = f.server("ours", "b1", "dc2", wan=primary, primary_datacenter="dc1", **QUICK)
    secondary.wait_for_path("dc1")
    secondary.wait_for_path("dc2")
    manage(secondary, "PUT", "config", ENTRIES[1])
    same(everything(secondary), everything(primary))
    intend(secondary, "web")
    same([len(everything(server)) for server in (primary, secondary)], [1, 2])


def catching_up(f):
    """The secondary sees many changes at once, because it has no token meanwhile."""
    def replicate(secret):
        manage(secondary, "PUT", "agent/token/replication", {"Token": secret})

    both = {**settings({"replication": MASTER}), **CONNECT, **QUICK}
    primary = f.server("ours", "a1", "dc1", **both)
    secondary = f.server("ours", "b1", "dc2", wan=primary, **both)
    expect("ok", primary, MASTER, "acl/tokens")
    one, two = intend(primary, "one"), intend(primary, "two", "deny")
    expect("ok", secondary, MASTER, ALL)
    converged(primary, secondary)
    saved = manage(primary, "GET", "snapshot")

    replicate("")
    secondary.wait_for_log("failed to retrieve remote intentions: no replication token is set")
    same(everything(secondary), everything(primary))
    for source, instead in (("three", one), ("one", two), ("two", one)):
        intend(primary, source, instead=instead)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda n: intend(primary, f"s{n}"), range(300)))
    for entry in ENTRIES:
        manage(primary, "PUT", "config", entry)
    replicate(MASTER)
    converged(primary, secondary)

    # Neither the gateway nor its service can change its protocol first.
    replicate("")
    secondary.wait_for_log("failed to retrieve remote config entries: no replication token is set")
    same(everything(secondary), everything(primary))
    manage(primary, "DELETE", "config/ingress-gateway/door")
    for entry in json.loads(json.dumps(ENTRIES).replace("http", "grpc")):
        manage(primary, "PUT", "config", entry)
    replicate(MASTER)
    converged(primary, secondary)

    manage(primary, "PUT", "snapshot", saved)
    same(len(everything(primary)), 2)
    converged(primary, secondary)


def authorizing(f, server_kind, kind):
    def is_authorized():
        return client.call("POST", f"{AUTHORIZE}?token={own['SecretID']}", WEB_TO_DB)["Authorized"]

    server = f.server(server_kind, "a1", "dc1", **settings(), **QUICK)
    client = f.client(kind, "c1", "dc1", **settings())
    expect("ok", client, MASTER, "acl/tokens")
    rules = policy(server, "db", 'service "db" { policy = "write" }')
    own = token(server, rules)
    expect("ok", client, own["SecretID"], AUTHORIZE, "POST", WEB_TO_DB)
    same(is_authorized(), False)
    intend(client, "*")
    soon(is_authorized, True)
    web = intend(client, "web", "deny")
    soon(is_authorized, False)
    manage(client, "DELETE", f"{ALL}/{web}")
    soon(is_authorized, True)
    same(outcome(client, "nobody", AUTHORIZE, "POST", WEB_TO_DB), NOT_FOUND)

    # The cache may still read the intentions with this token, but must not answer it.
    manage(server, "PUT", "acl/policy/" + rules["ID"],
           {**rules, "Rules": 'service "db" { policy = "read" }'})
    expect(DENIED, client, own["SecretID"], AUTHORIZE, "POST", WEB_TO_DB)


def without_servers(f):
    server = f.server("ours", "a1", "dc1", **QUICK)
    client = f.client("ours", "c1", "dc1")
    client.settle()
    intend(client, "web", "deny")
    before = client.call("POST", AUTHORIZE, WEB_TO_DB)
    server.kill()
    answer = client.ask("POST", "/v1/" + AUTHORIZE, json.dumps(WEB_TO_DB))
    same((answer.json(), answer.headers["X-Cache"]), ({**before, "Authorized": False}, "HIT"))


STORIES = {
    "our secondary copies from our primary": (replication, "ours", "ours"),
    "our client authorizes by our server": (authorizing, "ours", "ours"),
    "our secondary copies from a real primary": (replication, REAL, "ours"),
    "a real secondary copies from our primary": (replication, "ours", REAL),
    "replication survives a lost token, swapped sources, new protocols and a restore": (catching_up,),
    "our client authorizes by a real server": (authorizing, REAL, "ours"),
    "a real client authorizes by our server": (authorizing, "ours", REAL),
    "without Connect a secondary asks for entries, and keeps its intentions": (connect_off, "ours"),
    "it does so under a real primary too": (connect_off, REAL),
    "a client authorizes while its servers are down": (without_servers,),
}

if __name__ == "__main__":
    tell(STORIES)
