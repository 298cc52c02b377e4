"""The row `leaf` of bench.py: 64 clients ask a server without a rate limit for leaf certificates."""
import os
import time
from concurrent.futures import ThreadPoolExecutor

from agents import Cluster, wait_for
from cluster import NAMES, RATES, wrk
from network import Loopback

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
    new, cached = {}, {}
    for kind in kinds:
        cluster = Cluster(kind, Loopback(), servers=1, settings={
            "performance": {"raft_multiplier": 1},
            "connect": {"enabled": True, "ca_config": {"csr_max_per_second": 0}}})
        agent, script = cluster.servers[0], os.path.join(cluster.folder, "leaf.lua")
        with open(script, "w") as file:
            file.write(f'wrk.path = "{PATH}web"\n')
        try:
            cluster.start()
            wait_for("a leaf", lambda: agent.get(PATH + "web"))
            new[NAMES[kind]] = [signed(agent, number) for number in range(options.rounds)]
            cached[NAMES[kind]] = [wrk(cluster, agent, options.seconds, script) for _ in range(options.rounds)]
        finally:
            cluster.end()
    yield "leaf, new", new, [("req/s", 0), ("CPU ms/req", 2)]
    yield "leaf, cached", cached, RATES
