#!/usr/bin/env python3
"""What is read only once fills neither a client's cache nor the server's."""

import contextlib
import time

from harness import network
from harness.agents import Http
from harness.api import key_set, metric
from harness.cases import run_cases
from harness.clusters import MEASURED, lone_server
from harness.comparisons import same
from harness.lookups import NXDOMAIN, lookup
from harness.processes import memory_mib
from harness.programs import OURS
from harness.settling import settle
from harness.tap import Skip
from harness.waits import soon, wait_for

AT_FIRST_READ = 1000


def pair(f, count, **settings):
    """Returns a server with so many keys, a client that keeps views, and the keys."""
    server = lone_server(f, **MEASURED, **settings)
    client = f.client("ours", "c1", "dc1", **MEASURED)
    settle(server, client)
    keys = [f"k/{number}" for number in range(count)]
    for first in range(0, count, 50):
        server.call("PUT", "txn", [key_set(key, b"v") for key in keys[first : first + 50]])
    wait_for("a view", lambda: read(client, keys[:1]) == {200} and metric(client, "views_kept"))
    return server, client, keys


def read(agent, keys, query=""):
    """Returns the statuses of stale reads."""
    with contextlib.closing(Http(agent.address, 60)) as http:
        return {http.ask("GET", f"/v1/kv/{key}?stale{query}").status for key in keys}


def keys_read_once(f):
    """for an outage a client keeps 1,000 keys from their first read, and others from the second"""
    server, client, keys = pair(f, AT_FIRST_READ + 2100)
    first, once, twice = keys[:AT_FIRST_READ], keys[AT_FIRST_READ:-2000], keys[-2000:]
    others = metric(client, "views_kept") - 1
    same(read(client, keys), {200})
    same(read(client, ["k/1"], "&keys"), {200})
    soon(lambda: metric(client, "views_kept"), others + len(first))
    same(read(client, twice), {200})
    same(metric(client, "views_kept"), others + len(first) + len(twice))
    server.kill()
    same(read(client, first + twice), {200})
    same(read(client, once[:1]), {500})


def dead_answers(f):
    """httpd keeps no answer of a key whose view has ended"""
    if "asan" in OURS:
        raise Skip("ASan keeps freed memory")
    server, client, keys = pair(f, AT_FIRST_READ)
    large = [f"large/{number}" for number in range(200)]
    for key in large:
        server.call("PUT", "kv/" + key, key.encode().ljust(60_000))
    same(read(client, keys), {200})
    before = memory_mib([client.daemon("httpd")])[1]
    same(read(client, large), {200})
    gained = memory_mib([client.daemon("httpd")])[1] - before
    assert gained < 5, f"httpd has gained {gained:.0f} MiB, and all answers have 15"


def unknown_names(f):
    """the view of an unknown name is no blocking query, and the server soon drops it"""
    server, client, _ = pair(f, 1)
    soon(lambda: metric(server, "views_fed"), metric(client, "views_kept"))
    waiting, size = metric(server, "queries_blocking"), metric(server, "views_fed_bytes")
    assert waiting >= 1, "a view with a call is not counted"
    for number in range(200):
        same(lookup(client, f"once{number}"), (NXDOMAIN, []))
    begun = time.monotonic()
    assert metric(server, "queries_blocking") <= waiting + 5
    soon(lambda: metric(server, "views_fed_bytes"), size)
    assert time.monotonic() - begun < 8, "the views have stayed as long as large ones"
    same(metric(server, "queries_blocking"), waiting)


def polled_names(f):
    """each unknown name that is asked for a second time stays unknown in an outage"""
    server, client, _ = pair(f, 1)
    names = [f"optional{number}" for number in range(200)]
    for name in names * 2:
        same(lookup(client, name), (NXDOMAIN, []))
    server.kill()
    same([name for name in names if lookup(client, name) != (NXDOMAIN, [])], [])


def reads_after_writes(f):
    """what is read once keeps no view, even if its read must wait for a write before it"""
    _, client, _ = pair(f, 1)
    kept = metric(client, "views_kept")
    for number in range(50):
        client.call("PUT", "catalog/register", {"Node": f"n{number}", "Address": client.address})
        same(lookup(client, f"once{number}"), (NXDOMAIN, []))
        client.call("PUT", f"kv/written/{number}", b"v")
        same(read(client, [f"once/{number}"]), {404})
        client.call("PUT", f"kv/written/{number}", b"w")
        same(read(client, [f"forwarded/{number}"], "&max_stale=1ns"), {404})
    soon(lambda: metric(client, "views_kept"), kept)
    client.call("PUT", "kv/written/again", b"v")
    same(read(client, ["once/49"]), {404})
    same(read(client, ["awaited"], "&index=1000000&wait=500ms"), {404})
    same(metric(client, "views_kept"), kept + 2)


def budget(f):
    """open calls count against the server's budget, and reads beyond it are forwarded"""
    server, client, keys = pair(f, 300, limits={"cache_max_bytes": 1 << 20})
    same(read(client, keys), {200})
    fed = metric(server, "views_fed")
    assert 50 < fed < (1 << 19) / 4500, fed
    assert metric(server, "views_fed_bytes") <= 1 << 19
    server.call("PUT", "kv/" + keys[0], b"changed")
    soon(lambda: client.ask_once_up("GET", f"/v1/kv/{keys[0]}?stale&raw", None).body, b"changed")


if __name__ == "__main__":
    network.private()
    run_cases(keys_read_once, dead_answers, unknown_names, polled_names, reads_after_writes, budget)
