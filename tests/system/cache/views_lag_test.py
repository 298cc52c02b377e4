#!/usr/bin/env python3
"""Views that a follower feeds while it gets no entries from the leader."""

from harness import acls, api, network
from harness.acls import manage
from harness.api import block, get, index_of, metric, put, register, value
from harness.cases import run_in_order
from harness.clusters import SecuredCluster, lagging
from harness.comparisons import same
from harness.federation import Federation
from harness.lookups import NOERROR, lookup
from harness.processes import restart_daemon
from harness.tap import Tap
from harness.views import feed_by_follower
from harness.waits import soon, wait_for

CLIENT = 4


def own_write(stage, client, write, read, wanted):
    follower = feed_by_follower(stage, client)
    assert read() != wanted
    with lagging(stage, follower):
        write()
        same(read(), wanted)


def key(stage, client):
    """a key that was written through an agent is in its next stale answer"""
    own_write(stage, client, lambda: put(client, "own", "1"), lambda: value(client, "own"), "1")


def transaction(stage, client):
    """so is a transaction, in a view that is new"""
    with lagging(stage, feed_by_follower(stage, client)):
        manage(client, "PUT", "txn", [api.key_set("txn", b"1")])
        same(value(client, "txn"), "1")


def catalog(stage, client):
    """so is a registration in the catalog, in DNS"""
    own_write(
        stage,
        client,
        lambda: register(client, "web", "192.0.2.1"),
        lambda: lookup(client, "web"),
        (NOERROR, ["192.0.2.1"]),
    )


def local(stage, client):
    """so is a registration with the agent"""
    service = {"Name": "local", "Address": "192.0.2.2"}
    own_write(
        stage,
        client,
        lambda: manage(client, "PUT", "agent/service/register", service),
        lambda: lookup(client, "local"),
        (NOERROR, ["192.0.2.2"]),
    )


def session(stage, client):
    """so is the end of a session that held a key"""
    held = manage(client, "PUT", "session/create", {"Behavior": "delete", "Checks": []})["ID"]
    put(client, f"held?acquire={held}", "1")
    own_write(
        stage,
        client,
        lambda: manage(client, "PUT", "session/destroy/" + held),
        lambda: value(client, "held"),
        404,
    )


def token(stage, client):
    """a token that was made through an agent works in its next stale read"""
    policy = acls.policy(client, "keys", 'key_prefix "" { policy = "read" }')
    with lagging(stage, feed_by_follower(stage, client)):
        same(value(client, "ready", secret=acls.token(client, policy)["SecretID"]), "1")


def revoked(stage, client):
    """and one that was deleted through it does not"""
    _, doomed = stage.token("doomed", 'key_prefix "" { policy = "read" }')
    own_write(
        stage,
        client,
        lambda: manage(client, "DELETE", "acl/token/" + doomed["AccessorID"]),
        lambda: value(client, "ready", secret=doomed["SecretID"]),
        403,
    )


def after_default(stage, client):
    """a stale read does not go back behind a default read"""
    follower = feed_by_follower(stage, client)
    same(value(client, "seen"), 404)
    with lagging(stage, follower):
        put(stage.leader(), "seen", "1")
        same(value(client, "seen", ""), "1")
        same(value(client, "seen"), "1")


def overtaken(stage, client):
    """nor when the agent is cut off before its view has that answer"""
    put(client, "overtaken", "1")
    follower, net = feed_by_follower(stage, client), stage.f.network
    soon(lambda: value(client, "overtaken"), "1")
    try:
        with lagging(stage, follower):
            put(stage.leader(), "overtaken", "2")
            shown = get(client, "kv/overtaken?raw")
            net.isolate(CLIENT, (1, 2, 3))
        answer = get(client, "kv/overtaken?raw&stale")
        same((answer.body, index_of(answer)), (b"2", index_of(shown)))
    finally:
        net.heal()
    stage.wait_for_writes(client)


def after_restart(stage, client):
    """nor behind a write that the last catalogd has acknowledged"""
    with lagging(stage, stage.follower()):
        put(client, "restarted", "1")
        for _ in range(10):
            restart_daemon(client, "catalogd")
            get(client, "status/leader")
            answer = get(client, "kv/restarted?stale")
            assert answer.status == 200 or not api.has_leader(answer), answer.status


def failover(stage, client):
    """an index does not go back when the only server within reach lags"""
    stage.wait_for_writes(*stage.servers, client)
    source = feed_by_follower(stage, client)
    leader, net = stage.leader(), stage.f.network
    behind = next(server for server in stage.servers if server not in (source, leader))
    put(client, "back", "1")
    with lagging(stage, behind):
        put(client, "back", "2")
        index = index_of(get(client, "kv/back?stale"))
        waiting = block(stage.pool, client, "kv/back?raw&stale")
        for server in (source, leader):
            net.cut(CLIENT, stage.servers.index(server) + 1)

        def has_turned():
            same(index_of(get(client, "kv/back?stale")), index)
            return metric(behind, "views_fed") > 0

        wait_for("the client turns to the server that lags", has_turned)
        same(value(client, "back"), "2")
        assert not waiting.done()
    put(leader, "back", "3")
    same(waiting.result().body, b"3")
    net.heal()


def cut_off(stage, client):
    """a server that is cut off from the others is left"""
    stage.wait_for_writes(*stage.servers, client)
    source = feed_by_follower(stage, client)
    waiting = block(stage.pool, client, "kv/cut?raw&stale")
    stage.f.network.isolate(stage.servers.index(source) + 1, (1, 2, 3))
    put(stage.leader(), "cut", "1")
    same(waiting.result().body, b"1")


CASES = (
    key,
    transaction,
    catalog,
    local,
    session,
    token,
    revoked,
    after_default,
    overtaken,
    after_restart,
    failover,
    cut_off,
)


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("views that a lagging follower feeds", network.can_unshare())
            return
        with Federation(network.Routed(CLIENT)) as f:
            # The follower must not miss its leader before a case has ended.
            stage = SecuredCluster(f, multiplier=10)
            run_in_order(tap, f, CASES, stage, stage.client("c1"))


if __name__ == "__main__":
    main()
