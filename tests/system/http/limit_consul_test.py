#!/usr/bin/env python3
"""A client of the real Consul answers 429 for a stored limit, and does not repeat the call."""

from harness import acls
from harness.cases import REAL, run_named_cases
from harness.comparisons import same
from harness.limits import LimitedCluster, ask, refusals, services_are_synced
from harness.waits import soon


def client_is_limited(federation, kind):
    scene = LimitedCluster(federation)
    client = federation.client(kind, "c2", "dc1", **acls.settings())
    secret, token = scene.token()
    acls.expect("ok", client, secret, "kv/other", "PUT", 1)
    soon(lambda: acls.tags(client).get("c2"), "1")
    for limit in token, "node/c2":
        scene.limit(limit, "read=0&write=0")
        for _ in scene.servers:  # it turns to another server after each error
            same(ask(client, secret, "PUT", "kv/other", 1).status, 429)
        soon(lambda name=limit: refusals(scene, name.partition("/")[0]), len(scene.servers))
        same(ask(client, secret, "GET", "kv/other?stale").status, 429)
        services_are_synced(scene, client, secret)
        scene.remove(limit)


if __name__ == "__main__":
    run_named_cases({"a client of Consul is limited": (client_is_limited, REAL)})
