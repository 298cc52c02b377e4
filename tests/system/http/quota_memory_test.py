#!/usr/bin/env python3
"""Writers cannot fill the memory of servers that have 200 MiB and the default quota."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.agents import Cluster
from harness.network import Loopback
from harness.tap import Tap
from harness.waits import wait_for

MEMORY = 200 << 20
VALUE = b"v" * 100_000
WRITERS = 16


def nobody_has_died(cluster):
    for server in cluster.servers:
        assert "out of memory" not in Path(server.log).read_text(), f"{server.name} has died"


def fill(cluster):
    def write(writer):
        for n in range(2 * MEMORY // len(VALUE) // WRITERS):
            if not cluster.clients[0].put(f"/v1/kv/app/{writer}/{n}", VALUE, 60):
                return

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(write, range(WRITERS)))
    nobody_has_died(cluster)
    assert cluster.clients[0].ask("PUT", "/v1/kv/app/more", VALUE, 60).status == 507


def restore(cluster):
    leader = cluster.wait_for_leader()
    saved = leader.ask("GET", "/v1/snapshot", timeout=120)
    assert saved.status == 200, saved.body
    answer = leader.ask("PUT", "/v1/snapshot", saved.body, 120)
    assert answer.status == 200, answer.body
    nobody_has_died(cluster)


def restart_and_delete(cluster):
    client = cluster.clients[0]
    for server in cluster.servers:
        server.kill()
    for server in cluster.servers:
        server.start()
    wait_for("a read", lambda: client.get("/v1/kv/app/0/0?consistent"))
    assert client.ask("DELETE", "/v1/kv/app?recurse", timeout=60).status == 200
    assert client.put("/v1/kv/app/more", VALUE, 60)
    nobody_has_died(cluster)


if __name__ == "__main__":
    cluster = Cluster("ours", Loopback(), 3, 1)
    for one in cluster.servers:
        one.prefix += ["prlimit", f"--data={MEMORY}"]
    with Tap() as tap:
        try:
            cluster.start()
            cluster.wait_for_write()
            tap.test("writers are refused, and no server dies", fill, cluster)
            tap.test("a full state is saved and restored", restore, cluster)
            tap.test("all servers restart, and a deletion makes room", restart_and_delete, cluster)
            if tap.bad:
                tap.note("\n".join(cluster.tails(10)))
        finally:
            cluster.end()
