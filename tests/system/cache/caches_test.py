#!/usr/bin/env python3
"""The caches of an agent grow with their use, up to limits.cache_max_bytes."""

import http.client

from harness import network
from harness.acls import MASTER, manage, with_token
from harness.api import metric, put
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import same
from harness.federation import Federation
from harness.lookups import NOERROR, lookup
from harness.processes import stopped
from harness.tap import Tap

SERVICES = 2200


def read_all(agent, paths):
    link = http.client.HTTPConnection(agent.address, 8500, timeout=60)
    for path in paths:
        link.request("GET", "/v1/" + with_token(path, MASTER))
        answer = link.getresponse()
        answer.read()
        same(answer.status, 200)
    link.close()


def many_views(stage):
    """a client keeps a view of each of thousands of services"""
    server, client = stage.leader(), stage.client("many")
    manage(server, "PUT", "catalog/register", {"Node": "n", "Address": "192.0.2.1"})
    for first in range(0, SERVICES, 50):
        services = ({"ID": f"s{n}", "Service": f"s{n}"} for n in range(first, first + 50))
        operations = [{"Service": {"Verb": "set", "Node": "n", "Service": s}} for s in services]
        manage(server, "PUT", "txn", operations)
    read_all(client, (f"health/service/s{n}?stale" for n in range(SERVICES)))
    assert metric(client, "views_kept") >= SERVICES
    same(lookup(client, "s0"), (NOERROR, ["192.0.2.1"]))
    client.stop()


def large_stale(stage):
    """httpd keeps the large answer to a stale read at once, and sends it without catalogd"""
    server = stage.leader()
    paths = [f"large/{number}" for number in range(6)]
    for number, path in enumerate(paths):
        put(server, path, str(number) * 400_000)
    read_all(server, (f"kv/{path}?stale" for path in paths))
    with stopped(server.daemon("catalogd")):
        read_all(server, (f"kv/{path}?stale" for path in paths))


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        run_in_order(tap, f, (many_views, large_stale), SecuredCluster(f, multiplier=1, size=1))


if __name__ == "__main__":
    main()
