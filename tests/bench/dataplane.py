"""The rows of bench.py for sidecars without an agent; `scale` includes them.

dataplane           each sidecar has 5 upstreams
dataplane-all       each has all other services as upstreams
dataplane-inferred  each is transparent, and an intention lets it call all other services
dataplane-failover  the same with HTTP, and one service fails over to a second datacenter

One server with ACLs serves --streams pods of --services services (harness/pods.py). Each pod has
a row of the catalog, a token, and a connection with TLS. Memory is the growth of all the agent's
private memory. The idle CPU time is that of the whole agent, while each pod sends a PING every
30 s, as consul-dataplane does. A change makes one instance critical or passing. The cost of
sending is taken to be that of one PING on each connection that gets the change, which is the
least that a message and its acknowledgement can cost.

In dataplane-failover the changed instance belongs to the service with the failover, and only the
first datacenter is measured. A new service changes each pod's outbound listener. Its cost of
sending is that of sending this listener once more, which the pods cause by rejecting it.
"""

import argparse
import ssl
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

from bench_cluster import Processes
from results import NAMES, Unable

from harness import acls
from harness.federation import Federation
from harness.network import Loopback, reserve
from harness.pods import ENDPOINTS, LISTENERS, Pod, RunningPods, registered
from harness.processes import memory_mib
from harness.programs import OURS
from harness.waits import wait_for

ROWS = ["dataplane", "dataplane-all", "dataplane-inferred", "dataplane-failover"]
SIZES = {"streams": 1000, "services": 100}
UNITS = [
    ("KiB a stream", 0),
    ("% CPU idle", 1),
    ("CPU ms a change, besides sending", 1),
    ("CPU ms a change", 1),
    ("ms to the last stream", 0),
    ("CPU ms a start", 1),
]
TARGETS = (100, 2, 50)
FAILOVER_UNITS = [("CPU ms a new service, besides sending", 0), ("CPU ms a new service", 0)]
FAILOVER_TARGETS = (500, None, 120, 2, 50)
REMOTE_INSTANCES = 10
CONSUL_UPSTREAMS_MAX = 10_000  # of all streams together; Consul then needs 2 GiB
FEW_UPSTREAMS, PING_SECONDS, PORT, PATIENCE = 5, 30, 8503, 600


def server_start(f: Federation, kind: str) -> Any:
    words = ["tls", "init", f"-dir={f.folder}/tls", "-server=dc1/s"]
    subprocess.run([OURS, *words], check=True, capture_output=True)
    stem = f"{f.folder}/tls/dc1/s/certs/agent"
    server = f.server(
        kind,
        "s1",
        "dc1",
        **acls.settings(token_ttl="30s", policy_ttl="30s", role_ttl="30s"),
        connect={"enabled": True, "ca_config": {"csr_max_per_second": 0}},
        ports={"grpc_tls": PORT},
        tls={"grpc": {"cert_file": stem + ".pem", "key_file": stem + "-key.pem"}},
    )
    wait_for("a leaf", lambda: acls.manage(server, "GET", "agent/connect/ca/leaf/first"))
    return server


def cpu_ms(meter: Processes, work: Callable[[], Any]) -> float:
    """The pause lets the server read the last acknowledgements."""
    before = meter.cpu_seconds()
    work()
    time.sleep(0.5)
    return (meter.cpu_seconds() - before) * 1000


def idle_percent(meter: Processes, running: RunningPods, seconds: int) -> float:
    before, begun = meter.cpu_seconds(), time.monotonic()
    for second in range(seconds):
        running.ping(running.pods[second % PING_SECONDS :: PING_SECONDS])
        time.sleep(max(0, begun + second + 1 - time.monotonic()))
    return (meter.cpu_seconds() - before) * 100 / (time.monotonic() - begun)


def changed(server: Any, meter: Processes, running: RunningPods, number: int) -> list[float]:
    instance, begun = running.pods[0], time.monotonic()
    callers = [pod for pod in running.pods if instance.service in pod.upstreams]

    def change() -> None:
        body = instance.registration("passing" if number % 2 else "critical")
        acls.manage(server, "PUT", "catalog/register", body)
        running.wait(lambda pod: pod.heard[ENDPOINTS] > begun, callers, PATIENCE)

    whole, sending = cpu_ms(meter, change), cpu_ms(meter, lambda: running.ping(callers))
    last = max(pod.heard[ENDPOINTS] for pod in callers)
    return [max(0, whole - sending), whole, (last - begun) * 1000]


def added(server: Any, meter: Processes, running: RunningPods, number: int) -> list[float]:
    new, begun = Pod(number, number + 1, 0, is_transparent=True), time.monotonic()
    for pod in running.pods:
        pod.withheld_kind = LISTENERS

    def add() -> None:
        acls.manage(server, "PUT", "catalog/register", new.registration())
        running.wait(lambda pod: pod.heard[LISTENERS] > begun and pod.is_served, limit=PATIENCE)

    whole, sending = cpu_ms(meter, add), cpu_ms(meter, running.repeat_withheld)
    return [max(0, whole - sending), whole]


def failover_set_up(f: Federation, server: Any, kind: str, services: int) -> None:
    """Makes all services speak HTTP, and lets s0 fail over to its instances in dc2."""
    remote = acls.second_datacenter(f, server, kind)
    for number in range(REMOTE_INSTANCES):
        instance = Pod(number * services, services, 0, is_transparent=True)
        acls.manage(remote, "PUT", "catalog/register", instance.registration())
    for entry in (
        {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
        {"Kind": "service-resolver", "Name": "s0", "Failover": {"*": {"Datacenters": ["dc2"]}}},
    ):
        acls.manage(server, "PUT", "config", entry)


def medians(rounds: list[list[float]]) -> list[float]:
    return [*map(statistics.median, zip(*rounds, strict=True))]


def measure(server: Any, row: str, upstreams: int, options: argparse.Namespace) -> list[float]:
    is_inferred = row in ("dataplane-inferred", "dataplane-failover")
    if is_inferred:
        everyone = {"Name": "*", "Sources": [{"Name": "*", "Action": "allow"}]}
        acls.manage(server, "PUT", "config", {"Kind": "service-intentions", **everyone})
    pods = registered(
        server, options.streams, options.services, upstreams, is_transparent=is_inferred
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    time.sleep(options.wait_seconds / 4)
    meter = Processes([server])
    memory_before, cpu_before = memory_mib(meter.pids)[1], meter.cpu_seconds()
    with RunningPods(pods, [(server.address, PORT)], context) as running:
        running.wait(limit=PATIENCE)
        time.sleep(options.wait_seconds / 4)
        start = (meter.cpu_seconds() - cpu_before) * 1000 / len(pods)
        running.ends.clear()
        idle = idle_percent(meter, running, options.wait_seconds)
        changes = [changed(server, meter, running, n) for n in range(options.rounds)]
        memory = (memory_mib(meter.pids)[1] - memory_before) * 1024 / len(pods)
        numbers = range(len(pods), len(pods) + options.rounds * (row == "dataplane-failover"))
        additions = [added(server, meter, running, number) for number in numbers]
        assert not running.ends, f"connections have ended: {running.ends}"
    return [*medians(additions), memory, idle, *medians(changes), start]


def samples_of(kind: str, row: str, upstreams: int, options: argparse.Namespace) -> Any:
    if kind == "real":
        return Unable("it serves only the proxies of its own agent")
    if kind == "newer" and options.streams * upstreams > CONSUL_UPSTREAMS_MAX:
        return Unable("it needs 200 KiB for each upstream of each stream; try --streams 100")
    with Federation(Loopback(reserve())) as f:
        try:
            server = server_start(f, kind)
            if row == "dataplane-failover":
                failover_set_up(f, server, kind, options.services)
            return [measure(server, row, upstreams, options)]
        except AssertionError as error:
            return Unable(error) if kind == "newer" else [str(error)]


def lines(rows: list[str], kinds: list[str], options: argparse.Namespace) -> Iterator[Any]:
    """Yields the arguments of report(). The targets hold for the default sizes."""
    is_default = all(getattr(options, name) == size for name, size in SIZES.items())
    others = options.services - 1
    for row in (row for row in ROWS if row in rows):
        upstreams = min(FEW_UPSTREAMS, others) if row == "dataplane" else others
        samples = {NAMES[kind]: samples_of(kind, row, upstreams, options) for kind in kinds}
        units, targets = UNITS, TARGETS
        if row == "dataplane-failover":
            units, targets = FAILOVER_UNITS + UNITS, FAILOVER_TARGETS
        yield f"{row}: {upstreams} upstreams", samples, units, targets * is_default
