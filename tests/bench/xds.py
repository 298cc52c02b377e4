"""The row `xds` of bench.py: one agent with 100 sidecars, whose 10 upstreams have 20 instances each."""
import json
import statistics
import time

from cluster import NAMES, turns
from results import Unable

from harness.agents import Cluster
from harness.network import Loopback
from harness.waits import wait_for
from harness.xds_client import ENDPOINTS, Envoy, call, connect, peers, uri
from harness.xds_mesh import native, sidecar, upstream

PROXIES, UPSTREAMS, INSTANCES, CHANGES, CHECKS = 100, 10, 20, 6, 3000
NO_V2 = Unable("the row speaks version 2 of xDS, the only one of 1.8.7, and 1.14.3 has only version 3")


def write(agent, path, body):
    assert agent.put("/v1/" + path, json.dumps(body))


def arrival(envoy, after):
    return next((at for kind, at in envoy.log if kind == ENDPOINTS and at > after), None)


def changed(agent, envoys):
    """From a write until the last Envoy has it in ms, the CPU for that in ms, and the memory."""
    times, cpu = [], agent.cpu_fine()
    for number in range(CHANGES):
        begun = time.monotonic()
        write(agent, *native("n0", "up0", "passing" if number % 2 else "critical"))
        times.append(max(wait_for("the change", lambda: arrival(envoy, begun)) for envoy in envoys) - begun)
        time.sleep(1)
    return statistics.median(times) * 1000, (agent.cpu_fine() - cpu) * 1000 / CHANGES, agent.pss_mib()


def checked(agent, channel):
    cpu = agent.cpu_fine()
    assert all(b"ALLOWED" in call(channel, peers(uri("a"), uri("web0"))) for _ in range(CHECKS))
    return [(agent.cpu_fine() - cpu) * 1e6 / CHECKS]


def lines(kinds, options):
    """Yields the arguments of report()."""
    changes, checks = ({NAMES[kind]: NO_V2 if kind == "newer" else [] for kind in kinds} for _ in range(2))
    for kind, rounds in turns([kind for kind in kinds if kind != "newer"], options):
        cluster = Cluster(kind, Loopback(), servers=1, flags=["-grpc-port=8502"], settings={
            "performance": {"raft_multiplier": 1}, "connect": {"enabled": True, "ca_config": {"csr_max_per_second": 0}}})
        agent = cluster.servers[0]
        try:
            cluster.start()
            wait_for("a leaf", lambda: agent.get("/v1/agent/connect/ca/leaf/web"))
            for number in range(UPSTREAMS * INSTANCES):
                write(agent, *native(f"n{number}", f"up{number % UPSTREAMS}"))
            for number in range(PROXIES):
                write(agent, "agent/service/register", {"Name": f"p{number}", **sidecar(
                    *(upstream(f"up{n}") for n in range(UPSTREAMS)), DestinationServiceName=f"web{number}")})
            time.sleep(3)
            channels = [connect(agent.address + ":8502") for _ in range(PROXIES)]
            envoys = [Envoy(channel, f"p{number}").wait() for number, channel in enumerate(channels)]
            changes[NAMES[kind]] += [changed(agent, envoys) for _ in range(rounds)]
            checks[NAMES[kind]] += [checked(agent, channels[0]) for _ in range(rounds)]
        finally:
            cluster.end()
    yield "xds, a change", changes, [("ms", 0), ("CPU ms", 0), ("MiB", 0)]
    yield "xds, a check", checks, [("CPU us/req", 0)]
