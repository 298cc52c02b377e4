#!/usr/bin/env python3
"""The token of one service cannot keep the node or another service out of maintenance."""

from harness import acls
from harness.acls import DENIED, MASTER, manage, outcome
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.waits import soon

NODE, VICTIM = "_node_maintenance", "_service_maintenance:victim"
IDS = NODE, VICTIM, NODE.upper(), VICTIM.upper()


def start(f):
    """Returns a server with the services web and victim, and a token for each."""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    acls.expect("ok", server, MASTER, "kv/ready", "PUT", 1)
    secrets = []
    for name in "web", "victim":
        rules = f'service "{name}" {{ policy = "write" }}'
        secrets.append(acls.token(server, acls.policy(server, name, rules))["SecretID"])
        same(outcome(server, secrets[-1], "agent/service/register", "PUT", {"Name": name}), "ok")
    soon(lambda: healthy(server), ["victim", "web"])
    return server, *secrets


def healthy(server):
    paths = {name: f"health/service/{name}?passing" for name in ("victim", "web")}
    return [name for name, path in paths.items() if manage(server, "GET", path)]


def registrations(check_id, service="web"):
    """Returns each way to give a service a passing check with this ID, as path and body."""
    ttl = {"Name": "up", "TTL": "1h", "Status": "passing"}
    row = {"Node": "s1", "CheckID": check_id, "ServiceID": service, "Status": "passing"}
    named = {**row, "CheckID": "", "Name": check_id}
    node = {"Node": "s1", "SkipNodeUpdate": True}
    return [
        ("catalog/register", {**node, "Check": row}),
        ("catalog/register", {**node, "Service": {"Service": service}, "Checks": [named]}),
        ("txn", [{"Check": {"Verb": "set", "Check": {**row, "ServiceName": service}}}]),
        ("agent/service/register", {"Name": service, "Check": {**ttl, "CheckID": check_id}}),
        ("agent/check/register", {**ttl, "ID": check_id, "ServiceID": service}),
    ]


def removals(check_id):
    claim = {"Node": "s1", "CheckID": check_id, "ServiceID": "victim", "ServiceName": "web"}
    return [
        ("agent/check/pass/" + check_id, None),
        ("agent/check/deregister/" + check_id, None),
        ("catalog/deregister", {"Node": "s1", "CheckID": check_id}),
        *(("txn", [{"Check": {"Verb": verb, "Check": claim}}]) for verb in ("set", "delete")),
    ]


def refused(server, secret, requests):
    for path, body in requests:
        contains(f"{path} {body}: {outcome(server, secret, path, 'PUT', body)}", DENIED)


def other_service(f):
    """another service's token is refused, before maintenance and during it"""
    server, web, _ = start(f)
    attempts = [one for check_id in IDS for one in registrations(check_id)]
    refused(server, web, attempts + registrations("_service_maintenance:later"))
    for path in "agent/service/maintenance/victim", "agent/maintenance":
        manage(server, "PUT", path + "?enable=true")
    soon(lambda: healthy(server), [])
    refused(server, web, attempts + removals(NODE) + removals(VICTIM))
    same(healthy(server), [])


def replaced(f):
    """maintenance replaces a check that was registered with enough rights"""
    server, _, victim = start(f)
    for path, body in registrations(NODE) + registrations(VICTIM):
        same(outcome(server, MASTER, path, "PUT", body), "ok")
    same(healthy(server), ["victim", "web"])
    same(outcome(server, victim, "agent/service/maintenance/victim?enable=true", "PUT"), "ok")
    soon(lambda: healthy(server), ["web"])
    manage(server, "PUT", "agent/maintenance?enable=true")
    soon(lambda: healthy(server), [])
    server.kill()
    server.start()
    checks = manage(server, "GET", "agent/checks")
    same(
        {key: one["Status"] for key, one in checks.items()}, {NODE: "critical", VICTIM: "critical"}
    )


def under_a_floor(f):
    """a service may use its own ID, and a floor does not keep it in maintenance"""
    server, _, victim = start(f)
    manage(server, "PUT", "catalog/floors/victim?percent=100")
    for path, body in registrations(VICTIM, "victim"):
        same(outcome(server, victim, path, "PUT", body), "ok")
    manage(server, "PUT", "agent/service/maintenance/victim?enable=true")
    soon(lambda: healthy(server), ["web"])


if __name__ == "__main__":
    run_cases(other_service, replaced, under_a_floor)
