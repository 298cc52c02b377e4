"""The row `expiring` of bench.py: repeated reads with a token that expires, and with a lasting one.

The cluster has a server and a client, with TLS and ACLs. The tokens have the same policy, and the
service has 100 instances. CPU time is that of both agents.
"""

import argparse
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

from acl import SECRET
from bench_cluster import APPLICATION, BenchCluster, Processes, instances, staged
from results import NAMES
from uncached import Threads

ROWS = ["expiring"]
EXPIRING = SECRET % (2 * 10**9)
HEALTH = "/v1/health/service/web?passing"
# A title, whether the client is asked, and a path; DNS has none.
READS = (
    ("health", False, HEALTH),
    ("DNS", False, None),
    ("health, client", True, HEALTH),
    ("stale, client", True, HEALTH + "&stale"),
)
UNITS = [("times lasting", 2), ("CPU us/req", 1), ("lasting us", 1), ("us busiest", 1)]
TARGET = 1.2


def cost(
    bench: ModuleType, stage: BenchCluster, read: tuple[Any, ...], secret: str, seconds: int
) -> tuple[float, float] | str:
    """Returns the microseconds of a request in all and in the busiest thread, or an error."""
    _, is_client, path = read
    agent = stage.clients[0] if is_client else stage.head
    system = SimpleNamespace(address=agent.address, cpu_seconds=Processes(stage.agents).cpu_seconds)
    threads = Threads(stage.agents)
    if path is None:
        questions = Path(stage.folder, "questions")
        questions.write_text("web.service.consul A\n")
        stage.fill([("/v1/agent/token/default", {"Token": secret})])
        taken = bench.dnsperf(system, seconds, str(questions))
    else:
        taken = bench.wrk(system, seconds, None, stage.path(path, secret))
    if isinstance(taken, str):
        return taken
    used = threads.used()
    return taken[1], taken[1] * used.busiest / used.total


def sample(
    bench: ModuleType, stage: BenchCluster, read: tuple[Any, ...], seconds: int
) -> tuple[float, ...] | str:
    lasting = cost(bench, stage, read, APPLICATION, seconds)
    if isinstance(lasting, str):
        return lasting
    expiring = cost(bench, stage, read, EXPIRING, seconds)
    if isinstance(expiring, str):
        return expiring
    return expiring[0] / lasting[0], expiring[0], lasting[0], expiring[1]


def lines(
    rows: list[str], kinds: list[str], options: argparse.Namespace, bench: ModuleType
) -> Iterator[tuple[Any, ...]]:
    """Yields the arguments of report(); `bench` is the module with the loads."""
    if "expiring" not in rows:
        return
    token = {"SecretID": EXPIRING, "Policies": [{"Name": "application"}], "ExpirationTTL": "8h"}
    with staged(kinds, 1, 1, True, instances("web", 100)) as stages:
        for stage in stages:
            stage.fill([("/v1/acl/token", token)])
        for read in READS:
            samples = {NAMES[stage.kind]: [] for stage in stages}
            for stage in stages:
                sample(bench, stage, read, 1)  # warm up
            for _ in range(options.rounds):
                for stage in stages:
                    samples[NAMES[stage.kind]].append(sample(bench, stage, read, options.seconds))
            yield "expiring: " + read[0], samples, UNITS, (TARGET,)
