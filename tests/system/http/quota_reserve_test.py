#!/usr/bin/env python3
"""What a narrow token can do to the quota of the state, and what still works afterwards."""

import json

from harness import acls
from harness.acls import MASTER, manage, outcome
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.waits import soon

QUOTA = 500_000
SETTINGS = {**acls.settings({"default": MASTER}), "limits": {"state_max_bytes": QUOTA}}
FULL = "State quota exceeded"
RULES = """
service "web" { policy = "write", intentions = "write" }
key_prefix "app/" { policy = "write" }
"""


def begin(f):
    """Return a server, and the secret of a narrow token."""
    server = f.server("ours", "s1", "dc1", **SETTINGS)
    acls.expect("ok", server, MASTER, "acl/policies")
    soon(lambda: len(manage(server, "GET", "catalog/nodes")), 1)
    return server, acls.token(server, acls.policy(server, "web", RULES))["SecretID"]


def fill(write):
    """Call write(number, size) with ever smaller sizes, until the quota refuses them all."""
    number = 0
    for size in 100_000, 10_000, 1000, 1:
        while (said := write(number, size)) == "ok":
            number += 1
            assert number < 200, "the quota refuses nothing"
        contains(said, FULL)


def register(server, secret, **service):
    body = {"Node": "s1", "SkipNodeUpdate": True, "Service": {"Service": "web", **service}}
    return outcome(server, secret, "catalog/register", "PUT", body)


def deny(server, secret, source, **fields):
    body = {"SourceName": source, "DestinationName": "web", "Action": "deny", **fields}
    return outcome(server, secret, "connect/intentions", "POST", body)


def fill_keys(server, secret):
    fill(lambda n, size: outcome(server, secret, f"kv/app/jobs/{n}", "PUT", "v" * size))


def kinds_leave_nothing(f):
    """unknown kinds are accepted, and leave nothing behind"""
    server, secret = begin(f)
    for n in range(250):
        same(register(server, secret, Kind=f"{n:04}" * 1000), "ok")
    gone = {"Node": "s1", "ServiceID": "web"}
    same(outcome(server, secret, "catalog/deregister", "PUT", gone), "ok")
    same(outcome(server, secret, "kv/app/a", "PUT", 1), "ok")
    assert manage(server, "GET", "operator/top")["Stored"]["Bytes"] < 50_000


def services_and_locks_go_on(f):
    """at the quota, a client's services are registered and locks are taken"""
    server, secret = begin(f)
    fill_keys(server, secret)
    service = {"name": "db", "check": {"ttl": "1h", "status": "passing"}}
    client = f.client("ours", "c1", "dc1", service=service, **SETTINGS)
    soon(lambda: len(manage(server, "GET", "health/checks/db")), 1)
    session = manage(client, "PUT", "session/create", {"Checks": []})["ID"]
    assert manage(client, "PUT", "kv/lock?acquire=" + session, b"c1")
    external = {"Node": "external", "Address": "192.0.2.1"}
    contains(outcome(server, MASTER, "catalog/register", "PUT", external), FULL)


def coordinates_go_on(f):
    """at the quota, a new coordinate does not hold back those that are stored"""
    server, secret = begin(f)

    def send(height, segment=""):
        coord = {"Vec": [0] * 8, "Error": 1, "Height": height}
        body = {"Node": "far", "Segment": segment, "Coord": coord}
        manage(server, "PUT", "coordinate/update", body)

    def heights():
        rows = manage(server, "GET", "coordinate/nodes")
        return [row["Coord"]["Height"] for row in rows if row["Node"] == "far"]

    manage(server, "PUT", "catalog/register", {"Node": "far", "Address": "192.0.2.1"})
    send(1)
    soon(heights, [1])
    fill_keys(server, secret)
    send(2, "new")
    send(3)
    soon(heights, [3])


def operator_has_the_rest(f):
    """a token that has taken all that it can is named, denied and replaced"""
    server, secret = begin(f)
    manage(server, "PUT", "config", {"Kind": "service-defaults", "Name": "api", "Protocol": "http"})
    entry = {"Kind": "service-intentions", "Name": "api"}
    manage(server, "PUT", "config", {**entry, "Sources": [{"Name": "web", "Action": "allow"}]})
    reader = acls.token(server, acls.policy(server, "reader", 'operator = "read"'))["SecretID"]
    fill_keys(server, secret)
    fill(lambda n, size: register(server, secret, ID=f"web{n}", Tags=["t" * size]))
    same(deny(server, secret, "first"), "ok")
    meta = {f"m{n}": "m" * 400 for n in range(60)}
    fill(lambda n, size: deny(server, secret, f"s{n}", Meta=meta if size > 1000 else None))

    holders = manage(server, "GET", "operator/top")["Stored"]["Holders"]
    same({one["Name"] for one in holders[:2]}, {"web", "app/jobs/"})
    hidden = server.call("GET", acls.with_token("operator/top", reader))["Stored"]["Holders"]
    assert hidden[0]["Hidden"] and "web" not in json.dumps(hidden), hidden
    assert "app" not in json.dumps(hidden), hidden

    same(deny(server, MASTER, "*"), "ok")
    rule = {"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}
    sources = [{"Name": "web", "Permissions": [rule]}, {"Name": "db", "Action": "deny"}]
    manage(server, "PUT", "config", {**entry, "Sources": sources})
    sources.append({"Name": "new", "Action": "allow"})
    contains(outcome(server, MASTER, "config", "PUT", {**entry, "Sources": sources}), FULL)
    acls.token(server, acls.policy(server, "less", 'service "web" { policy = "deny" }'))
    manage(server, "PUT", "snapshot", server.ask("GET", "/v1/snapshot").body)


if __name__ == "__main__":
    run_cases(
        kinds_leave_nothing, services_and_locks_go_on, coordinates_go_on, operator_has_the_rest
    )
