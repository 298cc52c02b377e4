"""The row `api-gateway` of bench.py: the CPU time of one changed route among 1,000.

One server with ACLs serves one pod of an API gateway (harness/pods.py). Each route has a path and
a service of its own, with one instance. The time is that of the whole agent, from the write until
the pod has the new routes. It is taken once more while five blocking queries watch the lists of
entries, as the controller of HashiCorp's chart does. Neither Consul here has this gateway.
"""

import argparse
import contextlib
import functools
import ssl
import time
from collections.abc import Iterator
from typing import Any

from bench_cluster import Processes
from dataplane import PATIENCE, PORT, cpu_ms, server_start
from results import NAMES

from harness import acls
from harness.agents import Http
from harness.background import Repeater
from harness.federation import Federation
from harness.network import Loopback, reserve
from harness.pods import CLUSTERS, ROUTES, Pod, RunningPods, registered
from harness.waits import wait_for

ROWS = ["api-gateway"]
COUNT, GATEWAY = 1000, "edge"
WATCHED = "api-gateway", "http-route", "tcp-route", "file-system-certificate", "jwt-provider"
UNITS, TARGETS = [("CPU ms", 1), ("CPU ms, watched", 1)], (100, 100)


def route_write(server: Any, number: int, prefix: str) -> None:
    rule = {
        "Matches": [{"Path": {"Match": "prefix", "Value": prefix}}],
        "Services": [{"Name": f"s{number}"}],
    }
    route = {"Parents": [{"Kind": "api-gateway", "Name": GATEWAY}], "Rules": [rule]}
    acls.manage(server, "PUT", "config", {"Kind": "http-route", "Name": f"r{number}", **route})


def gateway_set_up(server: Any) -> Pod:
    listeners = [{"Name": "http", "Port": 8080, "Protocol": "http"}]
    for entry in (
        {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
        {"Kind": "api-gateway", "Name": GATEWAY, "Listeners": listeners},
    ):
        acls.manage(server, "PUT", "config", entry)
    registered(server, COUNT, COUNT, 0, has_acls=False)
    for number in range(COUNT):
        route_write(server, number, f"/s{number}")
    pod = Pod(COUNT, 1, 0)
    pod.service = pod.proxy = GATEWAY
    service = {"Kind": "api-gateway", "Service": GATEWAY, "Address": "198.19.0.1"}
    row = {"Node": pod.node, "Address": "192.0.2.1", "Service": service}
    acls.manage(server, "PUT", "catalog/register", row)
    template = {"TemplateName": "builtin/api-gateway", "TemplateVariables": {"Name": GATEWAY}}
    pod.token = acls.token(server, TemplatedPolicies=[template])["SecretID"]
    return pod


@contextlib.contextmanager
def watches(server: Any) -> Iterator[dict[str, int]]:
    """Yields the index that each list has reached. The queries end with the server."""
    indexes: dict[str, int] = {}
    repeater = Repeater(on_failure=lambda _: indexes.clear())

    def read(link: Http, kind: str) -> None:
        path = acls.with_token(f"config/{kind}?index={indexes.get(kind, 0)}", acls.MASTER)
        answer = link.ask("GET", "/v1/" + path, headers={"Accept-Encoding": "gzip"})
        indexes[kind] = int(answer.headers["X-Consul-Index"])

    for kind in WATCHED:
        repeater.repeat(0, read, Http(server.address, PATIENCE), kind)
    try:
        wait_for("the first lists", lambda: len(indexes) == len(WATCHED))
        yield indexes
    finally:
        repeater.close()


def has_all(pod: Pod) -> bool:
    return pod.is_served and len(pod.versions[CLUSTERS]) >= COUNT


def change(server: Any, running: RunningPods, number: int, indexes: dict[str, int]) -> None:
    begun, index = time.monotonic(), indexes.get("http-route")
    route_write(server, number % COUNT, f"/changed/{number}")
    running.wait(lambda pod: pod.heard[ROUTES] > begun, limit=PATIENCE)
    wait_for("the new list", lambda: index is None or indexes["http-route"] > index)


def measure(server: Any, rounds: int) -> list[tuple[float, float]]:
    pod, meter = gateway_set_up(server), Processes([server])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    with RunningPods([pod], [(server.address, PORT)], context) as running:

        def costs(first: int, indexes: dict[str, int]) -> list[float]:
            wait_for("a quiet server", lambda: cpu_ms(meter, lambda: None) < 10, PATIENCE)
            return [
                cpu_ms(meter, functools.partial(change, server, running, number, indexes))
                for number in range(first, first + rounds)
            ]

        running.wait(has_all, limit=PATIENCE)
        alone = costs(0, {})
        with watches(server) as indexes:
            watched = costs(rounds, indexes)
        assert not running.ends, f"connections have ended: {running.ends}"
    return [*zip(alone, watched, strict=True)]


def lines(rows: list[str], options: argparse.Namespace) -> Iterator[Any]:
    """Yields the arguments of report()."""
    if "api-gateway" not in rows:
        return
    samples: list[Any]
    with Federation(Loopback(reserve())) as f:
        try:
            samples = measure(server_start(f, "ours"), options.rounds)
        except AssertionError as error:
            samples = [str(error)]
    yield f"api-gateway: 1 route of {COUNT:,}", {NAMES["ours"]: samples}, UNITS, TARGETS
