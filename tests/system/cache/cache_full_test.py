#!/usr/bin/env python3
"""A list that fits no cache is still answered, and `status` names the caches that stay full."""

import socket

from harness import conditions, network
from harness.acls import MASTER, manage
from harness.api import get, key_set, put
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import same
from harness.federation import Federation
from harness.tap import Tap
from harness.waits import wait_for

FOLDER = "kv/config/?recurse&stale&index=1"
SMALL = {"limits": {"cache_max_bytes": 1 << 20}}


class SmallCacheCluster(SecuredCluster):
    def settings(self, role, **acl):
        return {**super().settings(role, **acl), **SMALL}


def fill(server):
    for first in range(0, 600, 60):
        keys = [key_set(f"config/{n}", bytes(1000)) for n in range(first, first + 60)]
        manage(server, "PUT", "txn", keys)
    for number in range(30):
        put(server, f"large/{number}", "x" * 400_000)


def slow_reader(stage, client):
    """a caller that reads a large answer slowly does not hold up other large reads"""
    for agent in (client, stage.leader()):
        with socket.socket(network.family_of(agent.address)) as slow:
            slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            slow.connect((agent.address, 8500))
            slow.sendall(f"GET /v1/kv/large/?recurse&token={MASTER} HTTP/1.0\r\n\r\n".encode())
            assert slow.recv(1000).startswith(b"HTTP/1.0 200")
            other = stage.pool.submit(get, agent, FOLDER)
            wait_for("the other read", lambda s=slow, o=other: s.recv(4096) and o.done(), 120, 0.1)
            same(len(other.result().json()), 600)
            with slow.makefile("rb") as rest:
                assert rest.read().endswith(b"}]"), "the slow caller was cut off"


def stays_full(stage, client):
    """a cache that lacks room for a minute raises cache-full, and reads go on"""
    server = stage.leader()

    def warnings():
        for agent in (client, server):
            same(len(get(agent, FOLDER).json()), 600)
        return sorted(conditions.found(server, "cache-full", MASTER))

    found = wait_for("two warnings", lambda: len(seen := warnings()) >= 2 and seen, 180, 2)
    assert any("client agents: the cache size of 0.5 MiB is too small" in text for text in found), (
        found
    )
    assert any("lists in httpd" in text for text in found), found
    same(conditions.command(server, token=MASTER).returncode, 0)


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        stage = SmallCacheCluster(f, multiplier=1, size=1)
        fill(stage.leader())
        run_in_order(tap, f, (slow_reader, stays_full), stage, stage.client("c1"))


if __name__ == "__main__":
    main()
