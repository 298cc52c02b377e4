#!/usr/bin/env python3
"""Lists that nobody reads at a client agent (docs/reference/client-cache.md)."""

import itertools

from harness import acls, network
from harness.acls import manage
from harness.api import age_of, get, has_leader, metric, put, register, status_within
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import same
from harness.federation import Federation
from harness.tap import Tap
from harness.waits import soon, wait_for

SERIAL = itertools.count()
LISTS = ("catalog/services?stale", "health/state/any?stale", "kv/app/?recurse&stale")
RULES = acls.READ_ALL + 'key_prefix "app/" { policy = "read" }'
LARGE = 50_000
SERVICE = "health/service/web?stale"


def change(server):
    number = str(next(SERIAL))
    check = {"CheckID": "up", "Name": "up", "Output": number}
    manage(server, "PUT", "catalog/register", {"Node": "n", "Address": "192.0.2.1", "Check": check})
    put(server, "app/key", number)
    register(server, "web", "192.0.2.1", Tags=[number])
    return number


def fed_after_change(server, client):
    """Change all views, and return how many of them the server still feeds.

    The server does not count a view between its answer and the client's next call. So wait
    until the client has the last write, and later calls have been to the server and back."""
    number = change(server)
    soon(lambda: get(client, SERVICE).json()[0]["Service"]["Tags"], [number])
    for _ in range(3):
        get(client, "status/peers")
    return metric(server, "views_fed")


def suspension(stage, client, tokens):
    """the server stops feeding lists that nobody reads, but not a service"""
    server = stage.leader()
    change(server)
    put(server, "app/large", "x" * LARGE)
    get(client, SERVICE)
    for path, (_, token) in itertools.product(LISTS, tokens.values()):
        same(get(client, path, token["SecretID"]).status, 200)
    soon(lambda: metric(server, "views_fed"), 1 + len(LISTS) * len(tokens))
    kept = metric(client, "views_kept")
    wait_for("suspended lists", lambda: fed_after_change(server, client) == 1)
    same(metric(client, "views_kept"), kept)


def refresh(stage, client, tokens):
    """the next read shows every change, and the list is fed again"""
    server, secret = stage.leader(), tokens["reading"][1]["SecretID"]
    change(server)
    for path in LISTS:
        answer = get(client, path, secret)
        same((answer.body, age_of(answer)), (get(server, path, secret).body, 0))
    soon(lambda: metric(server, "views_fed"), 1 + len(LISTS))


def rights(stage, client, tokens):
    """a suspended list loses what its token may no longer read"""
    server, (policy, _) = stage.leader(), tokens["narrowed"]
    before = metric(client, "views_kept_bytes")
    manage(server, "DELETE", "acl/token/" + tokens["deleted"][1]["AccessorID"])
    rules = 'key_prefix "app/other" { policy = "read" }'
    manage(server, "PUT", "acl/policy/" + policy["ID"], {"Name": "narrowed", "Rules": rules})
    wait_for("two copies go", lambda: metric(client, "views_kept_bytes") < before - 1.5 * LARGE)
    soon(lambda: metric(server, "views_fed"), 1 + len(LISTS))


def outage(stage, client, tokens):
    """without servers a suspended list answers with its age, but not beyond its rights"""
    server, secret = stage.leader(), tokens["forgotten"][1]["SecretID"]
    latest = get(server, LISTS[2]).json()[0]["ModifyIndex"]
    server.kill()
    wait_for("the outage", lambda: not has_leader(get(client, SERVICE)))
    for _ in range(2):
        fed, suspended = get(client, SERVICE), get(client, LISTS[2], secret)
        assert not has_leader(suspended)
        assert suspended.json()[0]["ModifyIndex"] < latest
        assert age_of(suspended) > age_of(fed), (age_of(suspended), age_of(fed))
    same(get(client, LISTS[2], tokens["narrowed"][1]["SecretID"]).status, 404)
    assert status_within(client, LISTS[2], 0.3, tokens["deleted"][1]["SecretID"]) != 200
    server.start()
    soon(lambda: get(client, LISTS[2], secret).json()[0]["ModifyIndex"], latest)


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        stage = SecuredCluster(f, multiplier=1, size=1)
        names = ("reading", "forgotten", "narrowed", "deleted")
        # Each token is denied another key, since equal replies would be kept only once.
        deny = 'key "app/not-%s" { policy = "deny" }'
        tokens = {name: stage.token(name, RULES + deny % name) for name in names}
        for name in names:
            put(stage.leader(), "app/not-" + name, "")
        run_in_order(
            tap, f, (suspension, refresh, rights, outage), stage, stage.client("c1"), tokens
        )


if __name__ == "__main__":
    main()
