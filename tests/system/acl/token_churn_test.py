#!/usr/bin/env python3
"""Tokens come and go beside other callers, at a server and at a client of three servers."""

import uuid

from harness import acls, api, network
from harness.acls import manage
from harness.api import block, get, metric, put, value
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.lookups import NOERROR, lookup
from harness.tap import Tap
from harness.waits import soon

KEYS = 'key_prefix "" { policy = "read" }'
MODES = ("", "consistent", "stale")


def queries(stage):
    return sum(metric(server, "rpc_query") for server in stage.servers)


def read_often(agent, secret, modes=MODES):
    """Return the values of so many reads that caches and views have them."""
    return {value(agent, "ready", mode, secret) for mode in modes * 3}


def others_keep_their_answers(stage, client):
    """a new token ends no cached answer, and a deleted one none at the leader"""
    leader = stage.leader()
    policy, token = stage.token("kept", KEYS)

    def is_spared(agent, change):
        read_often(agent, token["SecretID"], ("",))
        before = queries(stage)
        change()
        # A leader uses its cache only for 100 ms after a read has confirmed its lease. The change
        # may take longer, so one read of a new key confirms it again.
        same(value(leader, str(uuid.uuid4()), "", token["SecretID"]), 404)
        same(read_often(agent, token["SecretID"], ("",)), {"1"})
        return queries(stage) == before + 1

    def login():
        return acls.token(leader, policy)

    def logout():
        manage(leader, "DELETE", "acl/token/" + login()["AccessorID"])

    # Agents read now and then by themselves, and some tokens share a counter.
    for agent, change in ((leader, login), (client, login), (leader, logout)):
        soon(lambda a=agent, c=change: is_spared(a, c), True, 15)


def refusals_end(stage, client):
    """a secret that was refused works as soon as it is a token"""
    leader, secret = stage.leader(), str(uuid.uuid4())
    policy, _ = stage.token("late", KEYS)
    agents = (client, *stage.servers)
    for agent in agents:
        same(read_often(agent, secret), {403})
    acls.token(leader, policy, SecretID=secret)
    for agent in agents:
        same(value(agent, "ready", "", secret), "1")
    stage.settle()
    for agent in agents:
        same(read_often(agent, secret), {"1"})


def loses_rights(stage, client, name, change, words):
    leader = stage.leader()
    policy, token = stage.token(name, KEYS)
    other, secret = acls.token(leader, policy)["SecretID"], token["SecretID"]
    agents = (client, leader, stage.follower())
    put(leader, name, "1")
    stage.settle()
    for agent in agents:
        # The other token reads first, so the shared answers carry its counter.
        same(read_often(agent, other) | read_often(agent, secret), {"1"})
    paths = [(agent, f"kv/{name}?raw&{mode}") for agent in agents for mode in ("", "stale")]
    doomed = [block(stage.pool, agent, path, secret) for agent, path in paths]
    spared = [block(stage.pool, agent, path, other) for agent, path in paths]
    change(leader, token)
    same(read_often(leader, secret), {403})
    for agent in agents:
        same(read_often(agent, secret, ("", "consistent")), {403})
        soon(lambda a=agent: read_often(a, secret), {403})
        same(read_often(agent, other), {"1"})
    for answer in doomed:
        contains(answer.result(30).body.decode(), words)
    put(leader, name, "2")
    same([answer.result(30).body for answer in spared], [b"2"] * len(spared))


def deleted(stage, client):
    """a deleted token loses its cached answers, views and blocking reads"""

    def delete(leader, token):
        manage(leader, "DELETE", "acl/token/" + token["AccessorID"])

    loses_rights(stage, client, "deleted", delete, acls.NOT_FOUND)


def narrowed(stage, client):
    """so does one that loses its policy"""

    def narrow(leader, token):
        manage(leader, "PUT", "acl/token/" + token["AccessorID"], {"Policies": []})

    loses_rights(stage, client, "narrowed", narrow, acls.DENIED)


def feed_ends_unasked(stage, client):
    """a server ends the view of a deleted token without any other event"""
    _, token = stage.token("fed", KEYS)
    waiting = block(stage.pool, client, "kv/ready?stale", token["SecretID"])
    manage(stage.leader(), "DELETE", "acl/token/" + token["AccessorID"])
    same(waiting.result(30).status, 403)


def dns(stage, client):
    """cached DNS answers end with the agent's token"""
    leader = stage.leader()
    _, token = stage.token("dns", acls.READ_ALL)
    api.register(leader, "web", "192.0.2.7")
    stage.settle()
    for agent in (leader, client):
        manage(agent, "PUT", "agent/token/default", {"Token": token["SecretID"]})
        for _ in range(3):
            soon(lambda a=agent: lookup(a, "web"), (NOERROR, ["192.0.2.7"]))
    manage(leader, "DELETE", "acl/token/" + token["AccessorID"])
    same(lookup(leader, "web")[1], [])
    soon(lambda: lookup(client, "web")[1], [])
    same(get(client, "catalog/service/web").status, 200)


CASES = (others_keep_their_answers, refusals_end, deleted, narrowed, feed_ends_unasked, dns)


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        stage = SecuredCluster(f)
        run_in_order(tap, f, CASES, stage, stage.client("c1"))


if __name__ == "__main__":
    main()
