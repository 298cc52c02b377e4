"""The row `leaf` of bench.py: 64 clients ask a server without a rate limit for leaf certificates."""
import contextlib
import itertools
import os
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import NAMES, RATES, wrk
from https import sampled

from harness.agents import Cluster
from harness.network import Loopback, reserve
from harness.waits import wait_for

COUNT = 2000
PATH = "/v1/agent/connect/ca/leaf/"


def signed(agent, prefix):
    """New leaves a second, and the CPU for each in ms."""
    begun, cpu = time.monotonic(), agent.cpu_seconds()
    with ThreadPoolExecutor(64) as pool:
        if not all(pool.map(lambda n: agent.get(f"{PATH}{prefix}-{n}"), range(COUNT))):
            return "a request failed"
    return COUNT / (time.monotonic() - begun), (agent.cpu_seconds() - cpu) * 1000 / COUNT


def lines(kinds, options):
    """Yields the arguments of report()."""
    with contextlib.ExitStack() as held:
        new, cached, serial = {}, {}, itertools.count()
        for kind in kinds:
            cluster = Cluster(kind, Loopback(reserve()), servers=1, settings={
                "performance": {"raft_multiplier": 1},
                "connect": {"enabled": True, "ca_config": {"csr_max_per_second": 0}}})
            held.callback(cluster.end)
            agent, script = cluster.servers[0], os.path.join(cluster.folder, "leaf.lua")
            with open(script, "w") as file:
                file.write(f'wrk.path = "{PATH}web"\n')
            cluster.start()
            wait_for("a leaf", lambda: agent.get(PATH + "web"))
            new[NAMES[kind]] = (lambda _, a: signed(a, next(serial))), agent
            cached[NAMES[kind]] = (lambda seconds, c, s: wrk(c, c.servers[0], seconds, s)), cluster, script
        yield "leaf, new", sampled(options, new), [("req/s", 0), ("CPU ms/req", 2)]
        yield "leaf, cached", sampled(options, cached), RATES
