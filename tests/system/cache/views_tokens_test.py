#!/usr/bin/env python3
"""Many tokens share one copy of a long list, and a watch at a server costs only its change."""

import gzip
import http.client
import re
import signal
from concurrent.futures import FIRST_COMPLETED, wait
from pathlib import Path

from harness import acls, api, network
from harness.acls import MASTER, manage, with_token
from harness.api import block, get, index_of, key_set, metric, put, register
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import same
from harness.federation import Federation
from harness.lookups import lookup
from harness.tap import Tap
from harness.waits import soon, wait_for

FOLDER = "kv/config/?recurse"
READ = 'key_prefix "config/" { policy = "read" } '
KEYS = 500
SIZE = KEYS * 1000
TOKENS = 40


def transact(agent, operations):
    for first in range(0, len(operations), 60):
        manage(agent, "PUT", "txn", operations[first : first + 60])


def tokens_of(stage, name, rules):
    """Return tokens that have one policy, and each another node identity."""
    leader = stage.leader()
    policy = acls.policy(leader, name, rules)
    identities = ({"NodeName": f"{name}{n}", "Datacenter": "dc1"} for n in range(TOKENS))
    made = [acls.token(leader, policy, NodeIdentities=[one]) for one in identities]
    stage.settle()
    return made


def memory(agent, daemon):
    status = Path(f"/proc/{agent.daemon(daemon)}/status").read_text()
    return int(re.search(r"RssAnon:\s+(\d+)", status)[1]) * 1024


def fed_bytes(stage):
    return sum(metric(server, "views_fed_bytes") for server in stage.servers)


def unzipped(agent, path):
    link = http.client.HTTPConnection(agent.address, 8500, timeout=60)
    link.request("GET", "/v1/" + with_token(path, MASTER), headers={"Accept-Encoding": "gzip"})
    body = link.getresponse().read()
    link.close()
    return gzip.decompress(body)


def one_copy(stage, client):
    """tokens with different rights share the rows that they see, and no others"""
    leader = stage.leader()
    transact(leader, [key_set(f"config/{n:03}", b"%04d" % n * 250) for n in range(KEYS)])
    whole = tokens_of(stage, "whole", READ)
    partial = tokens_of(stage, "partial", READ + 'key "config/250" { policy = "deny" }')
    before = memory(client, "httpd")
    for turn in range(3):
        put(client, "config/007", str(turn))
        for tokens, count in ((whole, KEYS), (partial, KEYS - 1)):
            wanted = get(leader, FOLDER + "&consistent", tokens[0]["SecretID"])
            same(len(wanted.json()), count)
            for token in tokens:
                assert get(client, FOLDER + "&stale", token["SecretID"]).body == wanted.body
    assert metric(client, "views_kept_bytes") < 5 * SIZE, metric(client, "views_kept_bytes")
    assert fed_bytes(stage) < 5 * SIZE, fed_bytes(stage)
    assert memory(client, "httpd") - before < 20 * SIZE, memory(client, "httpd") - before

    manage(leader, "DELETE", "acl/token/" + whole[0]["AccessorID"])
    for agent in (client, *stage.servers):
        soon(lambda a=agent: get(a, FOLDER + "&stale", whole[0]["SecretID"]).status, 403)
        same(get(agent, FOLDER + "&stale", whole[1]["SecretID"]).status, 200)


def barely_fits(stage, _):
    """tokens keep their views through changes if their list fits the memory only once"""
    leader, client = stage.leader(), stage.client("tight", views={"max_bytes": SIZE * 8 // 5})
    transact(leader, [key_set(f"config/{n:03}", bytes(1000)) for n in range(KEYS)])
    secrets = [token["SecretID"] for token in tokens_of(stage, "tight", READ)[:4]]
    for turn in range(3):
        waiting = [block(stage.pool, client, FOLDER + "&stale", secret) for secret in secrets]
        before = metric(client, "views_deltas_total")
        put(leader, "config/007", f"tight{turn}")
        wanted = get(leader, FOLDER).body
        assert all(one.result().body == wanted for one in waiting)
        assert metric(client, "views_deltas_total") >= before + 4, "a view was refused"
    client.stop()


def servers_are_silent(stage, _):
    """large reads that wait for silent servers do not hold up a stale one"""
    room = {"limits": {"cache_max_bytes": 8 << 20}, "views": {"max_bytes": 64 << 20}}
    client = stage.client("small", **room)
    transact(stage.leader(), [key_set(f"long/{n:0999}", b"") for n in range(600)])
    names, changes = "kv/long/?keys&separator=", iter(range(1000))

    def is_prompt():
        change, leader = next(changes), stage.leader()
        waiting = [block(stage.pool, client, f"{names}x{n}") for n in range(4)]
        same(get(client, names + "y&stale").status, 200)
        httpd = [client.daemon("httpd")]
        # The leader's raftd confirms reads by itself, so it must be silent too.
        silent = [one.daemon(name) for one in stage.servers for name in ("catalogd", "raftd")]
        # One answer is offered to httpd, and the others wait their turn.
        client.send_signal(signal.SIGSTOP, httpd)
        put(leader, f"long/new{change}", "")
        stage.settle()
        for n in range(30):
            lookup(client, f"unknown{change}-{n}")
        leader.send_signal(signal.SIGSTOP, silent)
        try:
            client.send_signal(signal.SIGCONT, httpd)
            wait(waiting, 1, FIRST_COMPLETED)
            status = api.status_within(client, names + "y&stale", 1)
            others_wait = not all(read.done() for read in waiting)
        finally:
            leader.send_signal(signal.SIGCONT, silent)
        wait(waiting)
        return status == 200 and others_wait

    wait_for("a stale answer within a second, while other reads wait", is_prompt)
    client.stop()


def instance(number, name, **fields):
    service = {"ID": f"{name}{number}", "Service": name, "Port": 1, **fields}
    return {"Service": {"Verb": "set", "Node": f"n{number // 20}", "Service": service}}


def sidecar(number, **fields):
    proxy = {"DestinationServiceName": "web"}
    return instance(number, "web-proxy", Kind="connect-proxy", Proxy=proxy, **fields)


def catalog_fill(leader):
    for node in range(30):
        register(leader, "other", "", node=f"n{node}")
    transact(leader, [instance(n, "web") for n in range(600)] + [sidecar(n) for n in range(600)])


def follows_by_deltas(stage, agent, path, operation):
    """Watch a list through five changes. After the first, only deltas may reach httpd."""
    leader = stage.leader()
    plain = path.split("?")[0] + "?consistent&near=nowhere"  # no view answers this

    def counted(name):
        return sum(metric(one, name) for one in {agent, *stage.servers})

    for turn in range(5):
        if turn == 2:
            deltas, read = counted("views_deltas_total"), counted("views_instances_read_total")
        stage.settle()
        waiting = block(stage.pool, agent, path)
        transact(leader, [operation(turn * 97, Tags=[f"{agent.name}{path}{turn}"])])
        answer, wanted = waiting.result(), get(leader, plain)
        assert answer.body == wanted.body
        same(index_of(answer), index_of(wanted))
    assert counted("views_deltas_total") >= deltas + 3, "httpd got whole replies"
    assert counted("views_instances_read_total") - read < 300
    assert unzipped(agent, path) == wanted.body


def at_servers(stage, _):
    """a watch at the leader or a follower gets deltas, whether it is stale or not"""
    catalog_fill(stage.leader())
    for agent in (stage.leader(), stage.follower()):
        for mode in ("stale", "default"):
            path = "health/service/web?" + mode
            follows_by_deltas(stage, agent, path, lambda n, **more: instance(n, "web", **more))
    answer = get(stage.follower(), "health/service/web?stale&index=1")
    assert api.has_leader(answer)
    soon(lambda: api.age_of(get(stage.follower(), "health/service/web?stale&index=1")) > 0, True)


def in_the_mesh(stage, client):
    """a change among the sidecars of a service is read with only its neighbours"""
    catalog_fill(stage.leader())
    before = sum(metric(server, "views_instances_read_total") for server in stage.servers)
    follows_by_deltas(stage, client, "health/connect/web?stale", sidecar)
    assert sum(metric(server, "views_instances_read_total") for server in stage.servers) > before


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        stage = SecuredCluster(f)
        cases = (one_copy, barely_fits, at_servers, in_the_mesh, servers_are_silent)
        run_in_order(tap, f, cases, stage, stage.client("c1"))


if __name__ == "__main__":
    main()
