#!/usr/bin/env python3
"""Large reads wait their turn at agents that have 256 MiB, and none kills a daemon."""

import asyncio
import base64
import contextlib
import os
import re
import socket
import struct
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import api, wire
from harness.agents import Cluster
from harness.network import Loopback
from harness.settling import settle
from harness.tap import Tap
from harness.waits import wait_for

MIB = 1 << 20
MASTER = "11111111-2222-3333-4444-555555555555"
ACL = {"enabled": True, "default_policy": "deny", "tokens": {"master": MASTER, "agent": MASTER}}
DAEMONS = ("catalogd", "raftd", "httpd", "dnsd", "gossipd", "healthd")
TOKENS, READERS = 500, 30
BIG = {f"big/{n:04}": base64.b64encode(b"%09d " % n * 1000).decode() for n in range(2000)}
FOLDER = {f"folder/{n:03}": base64.b64encode(b"%09d " % n * 100).decode() for n in range(1000)}
GET_TREE = {"KV": {"Verb": "get-tree", "Key": "big/"}}
REFUSAL = (
    rb"the response is %s(\d+) MiB, but the limit for one response is \d+ MiB on an agent with "
    rb"%d MiB of memory: request less data at a time, or give that agent more memory"
)


class Limit:
    """A memory cgroup below our own for one agent. Without the right to make one, each daemon
    gets RLIMIT_DATA, and the sum of their peaks is compared with the limit."""

    def __init__(self, agent, mib):
        self.agent, self.mib, self.pids = agent, mib, None
        self.group = self.make_group()
        if self.group:
            agent.prefix += ["sh", "-c", f'echo 0 >{self.group}/cgroup.procs && exec "$@"', "sh"]
        else:
            agent.prefix += ["prlimit", f"--data={mib * MIB}"]

    def make_group(self):
        own = dict(line.split(":")[1:3] for line in Path("/proc/self/cgroup").read_text().split())
        mount, name, file = (
            ("memory", "memory", "memory.limit_in_bytes")
            if "memory" in own
            else ("", "", "memory.max")
        )
        group = Path(f"/sys/fs/cgroup/{mount}{own.get(name)}/{os.getpid()}-{self.agent.name}")
        try:
            group.mkdir()
            (group / file).write_text(str(self.mib * MIB))
        except OSError:
            with contextlib.suppress(OSError):
                group.rmdir()
            return None
        return group

    def find_pids(self):
        return [self.agent.daemon(name) for name in DAEMONS]

    def peaks(self):
        """Returns the most MiB that each daemon has had, without its mapped files."""
        found = {}
        for name, pid in zip(DAEMONS, self.pids, strict=True):
            kib = dict(re.findall(r"(\w+):\s+(\d+) kB", Path(f"/proc/{pid}/status").read_text()))
            found[name] = (int(kib["VmHWM"]) - int(kib["RssFile"])) // 1024
        return found

    def check(self):
        assert self.find_pids() == self.pids, f"a daemon of {self.agent.name} has died"
        assert self.group or sum(self.peaks().values()) < self.mib, str(self.peaks())

    def remove(self):
        if self.group:
            wait_for("an empty cgroup", lambda: not (self.group / "cgroup.procs").read_text())
            self.group.rmdir()


def ask(agent, method, path, body=None, token=MASTER, status=200):
    return api.request(agent, method, path, body, token, status)


def values_of(answer):
    return {entry["Key"]: entry["Value"] for entry in answer.json()}


def fill(server):
    """Returns the tokens. Each of the first READERS may not read the key with its number."""
    sets = [{"KV": {"Verb": "set", "Key": k, "Value": v}} for k, v in (BIG | FOLDER).items()]
    for at in range(0, len(sets), 25):
        ask(server, "PUT", "txn", sets[at : at + 25])
    ask(server, "PUT", "acl/policy", {"Name": "all", "Rules": 'key_prefix "" { policy = "read" }'})
    tokens = []
    for n in range(TOKENS):
        policies = [{"Name": "all"}]
        if n < READERS:
            rules = f'key "big/{n:04}" {{ policy = "deny" }}'
            ask(server, "PUT", "acl/policy", {"Name": f"p{n}", "Rules": rules})
            policies.append({"Name": f"p{n}"})
        nodes = [{"NodeName": f"n{n}", "Datacenter": "dc1"}]
        token = ask(server, "PUT", "acl/token", {"Policies": policies, "NodeIdentities": nodes})
        tokens.append(token.json()["SecretID"])
    return tokens


def read_all(agent, tokens, whole):
    """Each reader gets the whole list without the entry of its key.

    The bytes are compared, because decoding them would cost more than the agents' work."""

    def read(n):
        body = ask(agent, "GET", "kv/?recurse" + "&stale" * (n % 2), token=tokens[n]).body
        key = whole.index(b'"Key":"big/%04d"' % n)
        before = memoryview(whole)[: whole.rindex(b"{", 0, key)]
        after = memoryview(whole)[whole.index(b"{", key) :]
        is_as_long = len(body) == len(before) + len(after)
        return is_as_long and body.startswith(before) and body.endswith(after)

    with ThreadPoolExecutor(READERS) as pool:
        assert all(pool.map(read, range(READERS))), f"{agent.name} gave a wrong body"


def readers_take_turns(cluster, tokens):
    whole = ask(cluster.servers[0], "GET", "kv/?recurse&consistent")
    assert values_of(whole) == BIG | FOLDER
    for agent in cluster.agents[:2]:
        read_all(agent, tokens, whole.body)


def send_get(agent, path):
    link = socket.create_connection((agent.address, 8500), 120)
    link.sendall(f"GET /v1/{path} HTTP/1.1\r\nHost: {agent.host}\r\n\r\n".encode())
    return link


async def receive_all(links):
    """Returns the status of each answer, and the hash of its body.

    One thread reads them all. A thousand threads would overload the machine by contending for
    Python's lock."""

    async def receive(link):
        reader, writer = await asyncio.open_connection(sock=link, limit=MIB)
        with contextlib.closing(writer):
            head = await reader.readuntil(b"\r\n\r\n")
            body = await reader.readexactly(int(re.search(rb"Content-Length: (\d+)", head)[1]))
        return int(head.split()[1]), hash(body)

    return await asyncio.wait_for(asyncio.gather(*map(receive, links)), 600)


def watchers_and_readers(cluster, tokens):
    server, client = cluster.agents[:2]
    path = "kv/folder/?recurse&stale"
    first = ask(server, "GET", path)
    assert values_of(first) == FOLDER
    blocking = f"{path}&index={first.headers['X-Consul-Index']}&wait=10m"
    for agent in (server, client):
        for token in tokens:
            assert ask(agent, "GET", path, token=token).body == first.body
    links = [send_get(a, f"{blocking}&token={token}") for a in (server, client) for token in tokens]
    with ThreadPoolExecutor(1) as pool:
        watches = pool.submit(asyncio.run, receive_all(links))
        try:
            readers_take_turns(cluster, tokens)
        finally:
            ask(server, "DELETE", "kv/folder/000")
            del FOLDER["folder/000"]
        last = ask(server, "GET", path)
        assert values_of(last) == FOLDER
        assert set(watches.result()) == {(200, hash(last.body))}


def transactions_are_refused(cluster):
    write = {"KV": {"Verb": "set", "Key": "refused", "Value": ""}}
    for agent in cluster.agents[:2]:
        for operations in ([GET_TREE] * 64, [write] + [GET_TREE] * 63):
            body = ask(agent, "PUT", "txn", operations, status=500).body
            found = re.search(REFUSAL % (b"about ", 256), body)
            assert found and 1150 < int(found[1]) < 1300, str(body)
        ask(agent, "GET", "kv/refused", status=404)
        assert len(ask(agent, "PUT", "txn", [GET_TREE] * 2).json()["Results"]) == 2 * len(BIG)


def a_list_is_refused(cluster):
    """Each of the 300 instances shows its node's check, whose notes have 400 KB."""
    server = cluster.servers[0]
    node = {"Node": "wide", "Address": "127.0.0.9"}
    check = {"CheckID": "c", "Name": "c", "Notes": "n" * 400_000}
    ask(server, "PUT", "catalog/register", {**node, "Check": check})
    for n in range(300):
        service = {"ID": f"w{n}", "Service": "wide"}
        ask(server, "PUT", "catalog/register", {**node, "Service": service})
    for query in ("", "?near=wide"):
        body = ask(server, "GET", "health/service/wide" + query, status=500).body
        found = re.search(REFUSAL % (b"", 256), body)
        assert found and int(found[1]) == 114, str(body)
    ask(server, "PUT", "catalog/deregister", {"Node": "wide"})


def a_small_client_refuses(cluster):
    small = cluster.clients[1]
    body = ask(small, "PUT", "txn", [GET_TREE] * 3, status=500).body
    assert re.search(REFUSAL % (b"more than ", 96), body), str(body)
    assert values_of(ask(small, "GET", "kv/big/?recurse")) == BIG


def stalled_peer(server):
    """Returns a connection that asks for all keys on ten streams, and never gives credit."""
    peer = socket.create_connection((server.address, 8300), 90)
    call = wire.pack({"ServiceMethod": "KVS.List"})
    call += wire.pack({"Datacenter": "dc1", "Key": "big/", "Token": MASTER})
    heads = [struct.pack(">BBHII", 0, 0, 1, 2 * n + 1, len(call)) for n in range(10)]
    peer.sendall(b"\4" + b"".join(head + call for head in heads))
    received = 0
    while received < 256 * 1024:
        received += len(part := peer.recv(MIB))
        assert part, "the server has closed the connection"
    return peer


def stalled_peers_give_way(cluster):
    server, client = cluster.agents[:2]

    def has_shed():
        return "is not reading its replies" in Path(server.log).read_text()

    with stalled_peer(server):
        assert len(ask(client, "PUT", "txn", [GET_TREE]).json()["Results"]) == len(BIG)
        with stalled_peer(server):
            assert values_of(ask(client, "GET", "kv/folder/?recurse&consistent")) == FOLDER
            assert len(ask(client, "PUT", "txn", [GET_TREE]).json()["Results"]) == len(BIG)
            assert has_shed()


def main(tap, cluster, limits):
    def case(name, run, *arguments):
        def checked():
            for limit in limits:
                limit.pids = limit.find_pids()
            run(cluster, *arguments)
            for limit in limits:
                limit.check()
                tap.note(f"peaks of {limit.agent.name} in MiB: {limit.peaks()}")

        if all(words in name for words in sys.argv[1:]):
            tap.test(name, checked)

    cluster.start()
    settle(*cluster.agents, token=MASTER)
    tokens = fill(cluster.servers[0])
    case("a transaction that cannot fit is refused", transactions_are_refused)
    case("a list that cannot fit is refused", a_list_is_refused)
    case("a small client refuses what its server can send", a_small_client_refuses)
    case("peers that do not read give way to others", stalled_peers_give_way)
    case("30 reads of all keys take turns", readers_take_turns, tokens)
    case("500 tokens watch a folder beside these reads", watchers_and_readers, tokens)
    if tap.bad:
        tap.note("\n".join(cluster.tails()))


if __name__ == "__main__":
    cluster = Cluster("ours", Loopback(), servers=1, clients=2, settings={"acl": ACL})
    limits = [Limit(agent, mib) for agent, mib in zip(cluster.agents, (256, 256, 96), strict=True)]
    with Tap() as tap:
        try:
            main(tap, cluster, limits)
        finally:
            cluster.end()
            for limit in limits:
                limit.remove()
