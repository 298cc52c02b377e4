#!/usr/bin/env python3
"""A write that changes nothing makes no entry in the log, and is still linearizable."""

import http.client
import json
import select
import signal

from harness.cases import REAL, run_named_cases
from harness.comparisons import same
from harness.settling import settle
from harness.waits import wait_for

UNKNOWN = "00000000-1111-4222-8333-444444444444"
REPEATS = 10
SERVICE = {"Node": "x", "Address": "192.0.2.1", "Service": {"Service": "db"}}
CHECKED = {**SERVICE, "Check": {"Name": "c", "ServiceID": "db", "Status": "passing"}}
WRITES = [
    ("PUT", f"session/destroy/{UNKNOWN}", None),
    ("PUT", "session/create", {"Node": "nowhere"}),
    ("PUT", f"kv/a?release={UNKNOWN}", "x" * 1000),
    ("PUT", f"kv/a?acquire={UNKNOWN}", 2),
    ("PUT", "kv/a?cas=0", 2),
    ("DELETE", "kv/a?cas=1", None),
    ("DELETE", "kv/none", None),
    ("DELETE", "kv/none?cas=1", None),
    ("DELETE", "kv/none?recurse", None),
    ("PUT", "catalog/register", SERVICE),
    ("PUT", "catalog/register", {"Node": "x", "SkipNodeUpdate": True}),
    ("PUT", "catalog/deregister", {"Node": "nowhere"}),
    ("PUT", "catalog/deregister", {"Node": "x", "ServiceID": "none"}),
    ("PUT", "catalog/deregister", {"Node": "x", "CheckID": "none"}),
    ("PUT", "txn", [{"KV": {"Verb": "delete", "Key": "none"}}]),
    (
        "PUT",
        "txn",
        [{"KV": {"Verb": "set", "Key": "b"}}, {"KV": {"Verb": "check-not-exists", "Key": "a"}}],
    ),
    ("PUT", "config?cas=1", {"Kind": "service-defaults", "Name": "db"}),
    ("DELETE", "config/service-defaults/none", None),
]


def entries(server):
    return int(server.call("GET", "agent/self")["Stats"]["raft"]["last_log_index"])


def filled(f, kind, name):
    server = f.server(kind, name, name)
    wait_for("a write", lambda: server.put("/v1/kv/a", b"1"))
    server.call("PUT", "catalog/register", CHECKED)
    return server


def outcome(server, method, path, body):
    """Returns the answer to a write, and which indexes it has raised."""

    def indexes():
        reads = (
            "health/state/any",
            "kv/?recurse",
            "kv/none",
            "health/service/db",
            "session/list",
            "catalog/node/x",
        )
        return [server.ask("GET", "/v1/" + read).headers["X-Consul-Index"] for read in reads]

    before = indexes()
    answer = server.ask(method, "/v1/" + path, body and json.dumps(body))
    return (
        path,
        answer.status,
        answer.body,
        [a != b for a, b in zip(before, indexes(), strict=True)],
    )


def no_entries(f):
    server = filled(f, "ours", "alone")
    for write in WRITES:
        before = entries(server)
        for _ in range(REPEATS):
            outcome(server, *write)
        assert entries(server) - before < REPEATS, write
    before = entries(server)
    server.call("PUT", "kv/a", "1")
    assert entries(server) > before, "a key that is set is a probe of the log"


def is_synced(server):
    """Says whether the agent has registered its own node, which raises the index of all nodes.
    The leader registers it first, but without the tagged addresses."""
    found = server.get("/v1/catalog/service/consul")
    return found and found[0]["TaggedAddresses"]


def as_consul(f, kind):
    ours, real = filled(f, "ours", "ours"), filled(f, kind, "real")
    for server in ours, real:
        wait_for("its node", lambda s=server: is_synced(s))
    for write in *WRITES, ("PUT", "catalog/register", CHECKED):
        same(outcome(ours, *write), outcome(real, *write))


def cluster(f, multiplier):
    """Returns the leader and the followers of three new servers."""
    speed = {"performance": {"raft_multiplier": multiplier}}
    servers = [f.server("ours", f"s{f.first + n}", "dc1", 3, **speed) for n in range(3)]
    wait_for("a write", lambda: servers[0].put("/v1/kv/a", b"1"))
    leader = settle(*servers)
    return sorted(servers, key=lambda server: server is not leader)


def send(server, method, path, body=None):
    connection = http.client.HTTPConnection(server.address, 8500, timeout=60)
    connection.request(method, "/v1/" + path, body and json.dumps(body))
    return connection


def order_is_kept(f):
    leader, *followers = cluster(f, 10)

    def write(port):
        return {**SERVICE, "Service": {"Service": "db", "Port": port}}

    for ports in (2, 1), (2, 1, 3):
        leader.call("PUT", "catalog/register", write(1))
        for follower in followers:
            follower.pause()
        open_writes = []
        for port in ports:
            open_writes.append(send(leader, "PUT", "catalog/register", write(port)))
            for _ in range(3):  # these calls follow the write through httpd and catalogd
                entries(leader)
        for follower in followers:
            follower.resume()
        same([sent.getresponse().status for sent in open_writes], [200] * len(ports))
        same(leader.call("GET", "catalog/service/db?consistent")[0]["ServicePort"], ports[-1])


def deposed_leader_asks(f):
    leader, other, _ = cluster(f, 2)
    leader.pause()
    # A write that went to the paused leader would be repeated after the deletion.
    former = "", leader.host + ":8300"
    wait_for("a new leader", lambda: other.call("GET", "status/leader") not in former)
    other.call("PUT", "kv/new", "1")
    deletion = send(leader, "DELETE", "kv/new")
    for name in "httpd", "catalogd":
        leader.send_signal(signal.SIGCONT, [leader.daemon(name)])
    answered = select.select([deletion.sock], [], [], 1)[0]
    leader.resume()
    assert not answered, "the former leader has answered from its old state"
    same(deletion.getresponse().status, 200)
    same(other.ask("GET", "/v1/kv/new?consistent").status, 404)


run_named_cases(
    {
        "writes that change nothing make no entries": (no_entries,),
        "their replies and indexes are Consul's": (as_consul, REAL),
        "writes of a node keep their order behind one in flight": (order_is_kept,),
        "a deposed leader does not answer from its state": (deposed_leader_asks,),
    }
)
