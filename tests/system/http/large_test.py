#!/usr/bin/env python3
"""Large requests: whole, of one moment, and without stalling small ones."""
import gzip
import http.client
import json
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from harness import large
from harness.agents import Cluster
from harness.network import Loopback
from harness.tap import Tap
from harness.waits import wait_for

INSTANCES, KEYS = 40000, 200000
ALL_KEYS = "/v1/kv/large/?recurse"
POOL = ThreadPoolExecutor(8)


def ask(agent, path, method="GET", body=None):
    return agent.ask(method, path, body, timeout=60)


def index_of(answer):
    return int(answer.headers["X-Consul-Index"])


def answers_are_whole(agent):
    assert len(ask(agent, ALL_KEYS).json()) == KEYS
    assert len(ask(agent, "/v1/kv/large/?keys&separator=/").json()) == KEYS // 1000
    assert len(ask(agent, "/v1/health/state/any?filter=%22t0%22+in+ServiceTags").json()) == 5715
    read = json.dumps([{"KV": {"Verb": "get-tree", "Key": "large/000"}}])
    assert len(ask(agent, "/v1/txn", "PUT", read).json()["Results"]) == 10000
    summaries = ask(agent, "/v1/internal/ui/services?filter=Service.Port==1000").json()
    assert [s["Name"] for s in summaries] == sorted(f"svc-{n}" for n in range(0, 400, 20))
    for summary in summaries:
        assert summary["InstanceCount"] == summary["ChecksPassing"] == len(summary["Nodes"]) == 100
        assert summary["Tags"] == ["a"] + [f"t{n}" for n in range(7)]


def wide_service(agent):
    for first in range(0, 2000, 50):
        assert agent.put("/v1/txn", json.dumps([
            {"Service": {"Verb": "set", "Node": f"node-{n:05}", "Service": {"Service": "wide"}}}
            for n in range(first, first + 50)]))
    ask(agent, "/v1/query", "POST", '{"Name":"wide","Service":{"Service":"wide"}}')
    assert len(ask(agent, "/v1/query/wide/execute").json()["Nodes"]) == 2000
    plain = ask(agent, "/v1/health/service/wide").body
    for _ in range(2):
        answers = list(POOL.map(lambda _: ask(agent, "/v1/health/service/wide?cached"), range(8)))
        assert all(answer.body == plain for answer in answers)
    assert all(answer.headers["X-Cache"] == "HIT" for answer in answers)
    connection = http.client.HTTPConnection(agent.address, 8500, timeout=60)
    connection.request("GET", "/v1/health/service/wide", headers={"Accept-Encoding": "gzip"})
    assert gzip.decompress(connection.getresponse().read()) == plain
    with os.popen(f"dig +short @{agent.address} -p 8600 wide.service.consul") as dig:
        assert dig.read() == "127.61.0.1\n"


def nothing_stalls(agent, path, *flags, output="/dev/null"):
    """A stall comes every time, but a hiccup of the machine does not: one of three tries counts."""
    for _ in range(3):
        seconds, slowest = large.beside(agent, lambda: large.curl(agent, path, *flags, output=output))
        if max(slowest) < max(seconds / 8, 0.03):
            return
    raise AssertionError(f"too slow: {slowest} s beside a request of {seconds} s")


def one_moment(agent):
    """Transactions change the first and the last key together."""
    for _ in range(3):
        reading = None
        while reading is None or not reading.done():
            value = f"{next(large.SERIAL):08}"
            assert agent.put("/v1/txn", json.dumps(
                [large.key_set(key, value) for key in ("large/0000/0000000", "large/0199/0199999")]))
            reading = reading or POOL.submit(ask, agent, ALL_KEYS)
        entries = reading.result().json()
        assert entries[0]["Value"] == entries[-1]["Value"]
        assert entries[0]["ModifyIndex"] == index_of(reading.result())


def blocking(agent):
    path = "/v1/kv/large/?keys&separator=/"
    index = index_of(ask(agent, path))
    assert index_of(ask(agent, f"{path}&index={index}&wait=200ms")) == index
    for pause in (0, 0.002, 0.005, 0.01, 0.02, 0.3):  # before, during and after the scan
        waiting = POOL.submit(ask, agent, f"{path}&index={index}&wait=30s")
        time.sleep(pause)
        assert not waiting.done()
        assert agent.put("/v1/kv/large/0000/0000001", str(pause))
        index, before = index_of(waiting.result(10)), index
        assert index > before


def many_at_once(agent):
    """All answers together have 1.3 GB, and take as much again while they are made."""
    before, most = agent.pss_mib(), 0
    readers = [large.curl(agent, ALL_KEYS + "&consistent") for _ in range(40)]
    for reader in readers[::4]:
        time.sleep(0.05)
        reader.kill()
    while any(reader.poll() is None for reader in readers):
        most = max(most, agent.pss_mib())
        time.sleep(0.2)
    assert sum(reader.returncode == 0 for reader in readers) >= 30
    assert most - before < 700, f"{most - before:.0f} MiB more"


def unread_answers(agent):
    """Six answers of 29 MB are more than httpd's share, but five unread ones let the last pass."""
    connections = [http.client.HTTPConnection(agent.address, 8500, timeout=60) for _ in range(6)]
    answers = []
    for connection in connections:
        connection.request("GET", ALL_KEYS)
        answers.append(connection.getresponse())
    assert len(json.loads(answers[-1].read())) == KEYS
    for connection in connections:
        connection.close()


def catalogd_dies(agent):
    reading = POOL.submit(ask, agent, ALL_KEYS)
    time.sleep(0.03)
    os.kill(agent.daemon("catalogd"), signal.SIGKILL)
    assert len(reading.result().json()) == KEYS


def delete_all(agent):
    path = "/v1/kv/large/0150/0150000"
    waiting = POOL.submit(ask, agent, f"{path}?index={index_of(ask(agent, path))}&wait=30s")
    time.sleep(0.2)
    assert ask(agent, ALL_KEYS, "DELETE").status == 200
    assert ask(agent, path).status == waiting.result(10).status == 404
    assert ask(agent, ALL_KEYS).status == 404
    assert ask(agent, "/v1/kv/small").status == 200


def restored_after_restart(agent):
    assert len(ask(agent, ALL_KEYS).json()) == KEYS
    agent.kill()
    agent.start()
    assert len(wait_for("the keys", lambda: agent.get(ALL_KEYS))) == KEYS


def main(tap, cluster):
    server, client = cluster.agents
    archive = os.path.join(cluster.folder, "saved")
    cluster.start()
    cluster.settle()
    large.fill(server, INSTANCES, KEYS)
    for agent in cluster.agents:
        tap.test(f"large answers are whole at {agent.name}", answers_are_whole, agent)
        for path in (ALL_KEYS, "/v1/internal/ui/nodes"):
            tap.test(f"{path} stalls nothing at {agent.name}", nothing_stalls, agent, path)
    tap.test("a service of 2,000 instances: query, cache, gzip, DNS", wide_service, client)
    tap.test("a large answer shows one moment", one_moment, server)
    tap.test("a large blocking read misses no change", blocking, server)
    tap.test("many large answers at once take bounded memory", many_at_once, server)
    tap.test("a client that does not read its answer gives way to others", unread_answers, server)
    tap.test("saving a snapshot stalls nothing",
             lambda: nothing_stalls(server, "/v1/snapshot", output=archive))
    tap.test("a large read outlasts kill -9 of catalogd", catalogd_dies, server)
    tap.test("deleting a large prefix reaches caches and blocking reads", delete_all, server)
    tap.test("restoring a snapshot stalls nothing", nothing_stalls, server, "/v1/snapshot",
             "-T", archive)
    tap.test("the restored state outlasts kill -9", restored_after_restart, server)
    if tap.bad:
        tap.note("\n".join(cluster.tails()))


with Tap() as TAP:
    # The large answers must not fit into the cache, where their readers would share them.
    SMALL_CACHES = ["-hcl=limits { cache_max_bytes = 134217728 }"]
    CLUSTER = Cluster("ours", Loopback(), servers=1, clients=1, flags=SMALL_CACHES)
    try:
        main(TAP, CLUSTER)
    finally:
        CLUSTER.end()
