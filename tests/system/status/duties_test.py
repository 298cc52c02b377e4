#!/usr/bin/env python3
"""Faults that no row of the table of conditions foresees show in `status` all the same."""

import itertools
import json
from concurrent.futures import ThreadPoolExecutor

from harness import conditions
from harness.agents import Clock
from harness.cases import run_cases
from harness.comparisons import same
from harness.last_line import is_calm
from harness.repairs import lone
from harness.waits import wait_for


def is_content(agent):
    done = conditions.command(agent)
    return done.returncode == 0 and is_calm(done.stdout)


def is_reported(agent, pattern):
    conditions.until(agent, "duty-fails", pattern)
    same(conditions.command(agent).returncode, 1)


def ca_signs_too_rarely(f):
    """a CA that may sign almost nothing keeps a certificate from being renewed"""

    def limit(rate):
        body = {"Provider": "consul", "Config": {"LeafCertTTL": "72h", "CSRMaxPerSecond": rate}}
        server.call("PUT", "connect/ca/configuration", json.dumps(body))

    def prepare(agent):
        agent.clock = Clock(agent, f.folder)

    connect = {"enabled": True, "test_ca_leaf_root_change_spread": "1s"}
    server = lone(f, connect=connect)
    client = f.client("ours", "c1", "dc1", prepare, connect=connect)
    path = "/v1/agent/connect/ca/leaf/"
    old = wait_for("a leaf", lambda: client.get(path + "web"))
    limit(0.0001)
    names = itertools.count()
    wait_for("the limit", lambda: not client.get(f"{path}other-{next(names)}"))
    client.clock.sleep(66 * 3600)
    with ThreadPoolExecutor(1) as pool:
        renewed = pool.submit(client.get, f"{path}web?index={old['ModifyIndex']}&wait=3m", 200)
        try:
            is_reported(client, ".* renewing the certificates of services: .*Rate limit.*")
        finally:
            limit(50)
        assert renewed.result()["SerialNumber"] != old["SerialNumber"]
    wait_for("content", lambda: is_content(client), every=0.5)


if __name__ == "__main__":
    run_cases(ca_signs_too_rarely)
