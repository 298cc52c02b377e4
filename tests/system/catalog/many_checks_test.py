#!/usr/bin/env python3
"""With 10,000 checks on one agent, heartbeats wait at most 2 s for healthd, and no state is lost.

Each check has a service of its own. tests/healthd/scale_test.c and persist_test.c count the
work, without a clock.
"""

import contextlib
import json
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from harness.agents import Cluster, Http
from harness.network import Loopback
from harness.processes import TICKS, table
from harness.tap import Tap
from harness.waits import wait_for

CHECKS = 10_000
WAIT_MAX = 2
WRITERS = 8
PATIENCE = 300
SERVICES = [{"name": f"s{n}", "check": {"ttl": "1h", "status": "passing"}} for n in range(CHECKS)]


def put_all(agent, requests):
    def part(first):
        with contextlib.closing(Http(agent.address, PATIENCE)) as http:
            for path, body in requests[first::WRITERS]:
                answer = http.ask("PUT", "/v1/agent/" + path, json.dumps(body))
                assert answer.status == 200, answer.body

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(part, range(WRITERS)))


def states(agent):
    """Returns status and output of all checks, once the catalog has the same."""

    def of(rows):
        return {r["CheckID"]: (r["Status"], r["Output"]) for r in rows if r["ServiceID"]}

    def agreed():
        own = of((agent.get("/v1/agent/checks", PATIENCE) or {}).values())
        return own == of(agent.get("/v1/health/node/" + agent.name, PATIENCE) or []) and own

    return wait_for("all checks in the catalog", agreed, PATIENCE, 1)


def fill(agent, is_by_api):
    """Half of the checks get a heartbeat, and the others keep the status of their registration."""
    if is_by_api:
        put_all(agent, [("service/register", service) for service in SERVICES])
    put_all(agent, [(f"check/warn/service:s{n}?note={n}", None) for n in range(1, CHECKS, 2)])
    assert len(states(agent)) == CHECKS


def restart(agent, how):
    old = agent.daemon("healthd")
    os.kill(old, how)
    wait_for("a new healthd", lambda: agent.daemon("healthd") not in (None, old), PATIENCE)


def reload(agent):
    assert agent.put("/v1/agent/reload", timeout=PATIENCE)


def heartbeats_go_on(tap, agent, disturb, *arguments):
    before, longest, is_over = states(agent), 0, False
    with ThreadPoolExecutor(1) as pool:
        disturbed = pool.submit(disturb, agent, *arguments)
        while not is_over:
            is_over, begun = disturbed.done(), time.monotonic()
            path = "/v1/agent/check/warn/service:s1?note=1"
            wait_for("a heartbeat", lambda p=path: agent.put(p, timeout=PATIENCE), PATIENCE)
            longest = max(longest, time.monotonic() - begun)
            time.sleep(0.01)
        disturbed.result()
    cpu = table()[agent.daemon("healthd")][2] / TICKS
    tap.note(f"figure: the longest wait was {longest:.2f} s; this healthd has used {cpu:.2f} s")
    assert states(agent) == before, "a check has lost its state"
    assert longest <= WAIT_MAX, f"too slow: a heartbeat waited {longest:.2f} s"


with Tap() as tap:
    for source, settings in ("the API", {}), ("a file", {"services": SERVICES}):
        cluster = Cluster("ours", Loopback(), 1, settings=settings)
        server = cluster.servers[0]
        try:
            cluster.start()
            cluster.wait_for_write(PATIENCE)
            fill(server, not settings)
            for name, *disturbance in (
                ("kill -9", restart, signal.SIGKILL),
                ("a planned restart", restart, signal.SIGTERM),
                ("a reload", reload),
            ):
                tap.test(f"checks of {source}: {name}", heartbeats_go_on, tap, server, *disturbance)
        finally:
            cluster.end()
