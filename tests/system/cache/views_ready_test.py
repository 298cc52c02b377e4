#!/usr/bin/env python3
"""Unchanged names need no call after writes or ACL changes (docs/reference/client-cache.md)."""

from harness import acls, api, network
from harness.acls import READ_ALL, manage
from harness.api import get, metric, register, value
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import same
from harness.federation import Federation
from harness.lookups import NOERROR, NXDOMAIN, lookup, resolve
from harness.tap import Tap
from harness.waits import soon, wait_for

COUNT = 40
NAMES = {
    **{f"svc{n}.service.consul": (NOERROR, [f"192.0.2.{n}"]) for n in range(COUNT)},
    **{f"of-svc{n}.node.consul": (NOERROR, ["192.0.2.1"]) for n in range(COUNT)},
    **{f"none{n}.service.consul": (NXDOMAIN, []) for n in range(COUNT)},
}
FEW = COUNT / 4


def round_trips(client):
    """Return when the replies that the server has sent so far have reached the client."""
    for _ in range(3):
        get(client, "status/peers")


def ask_all(client):
    same({name: resolve(client.address, name) for name in NAMES}, NAMES)


def calls_during(server, action):
    before = metric(server, "rpc_query")
    action()
    return metric(server, "rpc_query") - before


def after_write(stage, client):
    """one confirmation after a write serves all unchanged names"""
    server = stage.leader()

    def write_and_ask():
        checks = metric(server, "views_checks")
        register(client, "other", "192.0.2.1", Port=int(checks))
        wait_for("a confirmation", lambda: metric(server, "views_checks") > checks)
        round_trips(client)
        ask_all(client)

    # The first confirmation may still be one for the loading of the views.
    wait_for("few calls", lambda: calls_during(server, write_and_ask) < FEW)
    for number in range(5):
        register(client, "svc0", f"198.51.100.{number}")
        same(lookup(client, "svc0"), (NOERROR, [f"198.51.100.{number}"]))
        register(client, "none0", f"198.51.100.{number}")
        same(lookup(client, "none0"), (NOERROR, [f"198.51.100.{number}"]))
        manage(client, "PUT", "catalog/deregister", {"Node": "of-none0"})
        same(lookup(client, "none0"), (NXDOMAIN, []))
    register(client, "svc0", "192.0.2.0")


def after_logout(stage, client):
    """after a token is deleted elsewhere, the token of DNS is asked about once, in advance"""
    server = stage.leader()
    ask_all(client)
    round_trips(client)
    before = metric(server, "rpc_query")
    manage(server, "DELETE", "acl/token/" + acls.token(server)["AccessorID"])
    wait_for("the call for the rights", lambda: metric(server, "rpc_query") > before)
    get(client, "kv/ready")
    ask_all(client)
    calls = metric(server, "rpc_query") - before
    assert calls < FEW, calls


def tokens(stage, client):
    """each token is asked about once, and one that was deleted or narrowed reads no more"""
    server, keys = stage.leader(), [f"app/{n}" for n in range(COUNT)]
    manage(server, "PUT", "txn", [api.key_set(key, b"1") for key in keys])
    rules = READ_ALL + 'key_prefix "app/" { policy = "read" }'
    made = {name: stage.token(name, rules) for name in ("kept", "narrowed", "deleted")}

    def read_all(name):
        return {value(client, key, "stale", made[name][1]["SecretID"]) for key in keys}

    def logout_and_read():
        manage(server, "DELETE", "acl/token/" + acls.token(server)["AccessorID"])
        get(client, "kv/ready")
        same([read_all(name) for name in made], [{"1"}] * len(made))

    logout_and_read()
    calls = calls_during(server, logout_and_read)
    assert calls < COUNT, calls
    manage(client, "DELETE", "acl/token/" + made["deleted"][1]["AccessorID"])
    same(read_all("deleted"), {403})
    policy = {"Name": "narrowed", "Rules": READ_ALL}
    manage(client, "PUT", "acl/policy/" + made["narrowed"][0]["ID"], policy)
    same([read_all("narrowed"), read_all("kept")], [{403}, {"1"}])


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        stage = SecuredCluster(f, multiplier=1, size=1)
        for number in range(COUNT):
            register(stage.leader(), f"svc{number}", f"192.0.2.{number}")
        client = stage.client("c1")
        for _ in range(2):
            ask_all(client)
        soon(lambda: metric(client, "views_kept") >= len(NAMES), True)
        run_in_order(tap, f, (after_write, after_logout, tokens), stage, client)
        tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
