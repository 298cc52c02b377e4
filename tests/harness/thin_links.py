"""Makes large transfers over a link of few Mbit/s, with small calls beside them."""

import contextlib
import json
import os
import subprocess
import time

from harness import network
from harness.background import Loop
from harness.comparisons import same

VALUE_BYTES = 400_000
# These lines of a log say that an agent has taken a server for dead.
ALARMS = ("through one server keep failing", "no server responds", "server is unreachable")


def fill(server, folder, count):
    """Store `count` large values in a folder."""
    for number in range(count):
        server.call("PUT", f"kv/{folder}/{number}", os.urandom(VALUE_BYTES))


def download(agent, folder, count, query=""):
    """Read a whole folder."""
    answer = agent.ask("GET", f"/v1/kv/{folder}/?recurse&{query}", timeout=120)
    assert answer.status == 200, answer.body
    same(len(json.loads(answer.body)), count)


@contextlib.contextmanager
def limited(agent, mbits, is_upload=False):
    """Limit one direction of an agent's link. Yields a function that returns its bytes so far."""
    tc = (*agent.prefix, "tc") if is_upload else ("tc",)
    device = ("dev", "eth0" if is_upload else f"v{network.NUMBERS[agent.address]}")
    limit = ("tbf", "rate", f"{mbits}mbit", "burst", "16k", "latency", "200ms")

    def count():
        shown = subprocess.check_output([*tc, "-s", "-j", "qdisc", "show", *device])
        return json.loads(shown)[0]["bytes"]

    network.run(*tc, "qdisc", "add", *device, "root", *limit)
    try:
        yield count
    finally:
        network.run(*tc, "qdisc", "del", *device, "root")


@contextlib.contextmanager
def sent_once(agent, mbits, count, is_upload=False):
    """The block moves `count` values over the agent's link, while the agent renews a session."""
    session = agent.call("PUT", "session/create", {"TTL": "60s", "Checks": []})["ID"]
    before, begun = len(agent.logged()), time.monotonic()

    def renew():
        same(agent.ask("PUT", "/v1/session/renew/" + session, timeout=60).status, 200)

    with limited(agent, mbits, is_upload) as sent, Loop("renewals", renew, rest=0.2) as renewals:
        try:
            yield
        finally:
            taken = time.monotonic() - begun
            renewals.end()
            size = sent()
            print(f"# {taken:.1f} s, {size} bytes, renewals within {renewals.longest:.1f} s")
    assert size < 1.3 * count * VALUE_BYTES, f"{size} bytes were sent"
    assert renewals.longest < 20, "a session with the shortest TTL would have expired"
    same([alarm for alarm in ALARMS if alarm in agent.logged()[before:]], [])
