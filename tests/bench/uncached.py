"""The rows of bench.py for requests that no cache answers, at one server with TLS and ACLs.

cold       the first read of a folder of 100 KiB of random values or of text, later reads of it,
           and the first read of a key with 1 KiB of text. The last release runs too (releases.py)
txn-large  a transaction that writes 64 values of 4 KB
uncached   other reads, of which each follows a change or is the first of its kind

The figures are CPU times: of all threads, and of the busiest one, which limits an agent on a
machine with many cores. Go moves work between its threads, so for Consul only the total means
anything. Callers are on loopback. A "remote" one sends X-Forwarded-For.
"""

import argparse
import contextlib
import itertools
import json
import os
import statistics
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

import go_client
import releases
import wake
from acl import MASTER
from bench_cluster import WRITERS, BenchCluster, Processes, instance, instances, new_mark
from results import NAMES

from harness.agents import Agent
from harness.api import key_set
from harness.identity_provider import Key
from harness.processes import DAEMON_OF
from harness.waits import wait_for

ROWS = ["cold", "txn-large", "uncached"]
UNITS = [("us in all", 0), ("us busiest", 0)]
CONNECT = "connect { enabled = true ca_config { csr_max_per_second = 0 } }"
REMOTE = {"X-Forwarded-For": "192.0.2.9"}
NODES = 100
SERVICES = 50
FOLDERS = 20
COLD_TIMES_MAX = 2  # of the same read without gzip
REMOTE_SHARE_MAX = 0.25  # of Consul's time

Request = tuple[str, str, object]  # the method, the path below /v1/, and the body or None
Value = Callable[[int], bytes]  # makes a value of this size
Samples = dict[str, list[tuple[float, float]]]


def text(size: int) -> bytes:
    return os.urandom(size // 2).hex().encode()


class Used(NamedTuple):
    """Seconds of CPU time."""

    total: float
    busiest: float
    thread: str  # the busiest one, such as "httpd's loop"


class Threads:
    """Counts from its creation on."""

    def __init__(self, agents: Iterable[Agent]) -> None:
        self.processes = Processes(agents)
        self.total, self.each = self.processes.cpu_seconds(), self.seconds()

    def seconds(self) -> dict[tuple[int, int], float]:
        """Returns the time of each thread, by the numbers of its process and of itself."""
        found = {}
        for pid in self.processes.pids:
            for path in Path(f"/proc/{pid}/task").glob("*/schedstat"):
                with contextlib.suppress(OSError):  # the thread has ended
                    found[pid, int(path.parent.name)] = int(path.read_text().split()[0]) / 1e9
        return found

    def used(self) -> Used:
        each = {ids: now - self.each.get(ids, 0) for ids, now in self.seconds().items()}
        pid, thread = max(each, key=each.__getitem__)
        process = Path(f"/proc/{pid}/comm").read_text().strip()
        daemon = DAEMON_OF.get(process, process)
        name = f"{daemon}'s {'loop' if thread == pid else 'worker'}"
        return Used(self.processes.cpu_seconds() - self.total, each[pid, thread], name)


class Server:
    """Each method that returns requests first makes sure that no cache has their answers."""

    def __init__(self, cluster: BenchCluster) -> None:
        self.cluster, self.bearer = cluster, ""

    def send(self, requests: list[Request], headers: dict[str, str]) -> None:
        def part(first: int) -> None:
            with self.cluster.connect() as http:
                for method, path, body in requests[first::WRITERS]:
                    token = {} if path == "acl/login" else {"X-Consul-Token": MASTER}
                    data = body and json.dumps(body).encode()
                    answer = http.ask(method, "/v1/" + path, data, headers | token)
                    assert answer.status == 200, f"{path}: {answer.status} {answer.body[:200]!r}"

        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(part, range(WRITERS)))

    def measure(self, requests: list[Request], headers: dict[str, str]) -> Used:
        """Returns the time for one request."""
        wake.rest(Processes(self.cluster.agents))
        threads = Threads(self.cluster.agents)
        self.send(requests, headers)
        total, busiest, thread = threads.used()
        return Used(total / len(requests), busiest / len(requests), thread)

    def catalog_fill(self) -> None:
        services = (instances(f"small{number}", 20) for number in range(SERVICES))
        self.cluster.fill([*instances("wide", NODES), *itertools.chain(*services)])
        for number in range(NODES):
            place = {"Vec": [number / 1000] * 8, "Error": 0.1, "Height": 0.0001}
            self.send([("PUT", "coordinate/update", {"Node": f"node{number}", "Coord": place})], {})
        key, now = Key(self.cluster.folder, "P-256"), int(time.time())
        self.bearer = key.sign("ES256", {"iat": now, "exp": now + 86400})
        config = {"JWTValidationPubKeys": [key.pem], "JWTSupportedAlgs": ["ES256"]}
        rule = {"AuthMethod": "tasks", "BindType": "service", "BindName": "task"}
        for request in (
            ("POST", "query", {"Name": "wide", "Service": {"Service": "wide"}}),
            ("PUT", "acl/auth-method", {"Name": "tasks", "Type": "jwt", "Config": config}),
            ("PUT", "acl/binding-rule", rule),
        ):
            self.send([request], {})
        path = self.cluster.path("/v1/coordinate/nodes", MASTER)
        wait_for("coordinates", lambda: len(self.cluster.head.get(path) or []) >= NODES)

    def values_write(self, keys: list[str], size: int, value: Value = os.urandom) -> None:
        steps = [key_set(key, value(size)) for key in keys]
        self.cluster.fill([("/v1/txn", steps[at : at + 50]) for at in range(0, len(steps), 50)])

    def folders(self, value: Value = os.urandom) -> list[Request]:
        """The names are new, since a folder that was read before goes into the cache at once."""
        top = "f/" + new_mark()
        self.send([("DELETE", "kv/f/?recurse", None)], {})
        names = [f"{top}/{n}/{key}" for n in range(FOLDERS) for key in range(100)]
        self.values_write(names, 1024, value)
        return [("GET", f"kv/{top}/{number}/?recurse", None) for number in range(FOLDERS)]

    def cached_folder(self) -> list[Request]:
        reads = self.folders()[:1] * 1000
        self.send(reads, go_client.HEADERS)
        return reads

    def large_values(self) -> list[Request]:
        with self.cluster.connect() as http:
            for number in range(8):
                path = self.cluster.path(f"/v1/kv/large/{number}", MASTER)
                assert http.ask("PUT", path, os.urandom(512_000)).status == 200
        return [("GET", f"kv/large/{number}", None) for number in range(8)]

    def keys(self, value: Value = os.urandom) -> list[Request]:
        names = [f"k/{number}" for number in range(800)]
        self.values_write(names, 1024, value)
        return [("GET", "kv/" + name, None) for name in names]

    def reading_transactions(self) -> list[Request]:
        names = [f"t/{number}" for number in range(16)]
        self.values_write(names, 1024)
        return [("PUT", "txn", [{"KV": {"Verb": "get", "Key": name}} for name in names])] * 200

    def large_transactions(self) -> list[Request]:
        return [("PUT", "txn", [key_set(f"w/{n}", os.urandom(4000)) for n in range(64)])] * 40

    def from_each_node(self, path: str) -> list[Request]:
        self.cluster.fill([instance("wide", 0, new_mark())])
        return [("GET", f"{path}near=node{number}", None) for number in range(NODES)]

    def near(self) -> list[Request]:
        return self.from_each_node("health/service/wide?")

    def queries(self) -> list[Request]:
        return self.from_each_node("query/wide/execute?limit=3&")

    def services(self) -> list[Request]:
        names = [f"small{number}" for number in range(SERVICES)]
        self.cluster.fill([instance(name, 0, new_mark()) for name in names])
        return [("GET", "health/service/" + name, None) for name in names]

    def logins(self) -> list[Request]:
        return [("POST", "acl/login", {"AuthMethod": "tasks", "BearerToken": self.bearer})] * 200

    def leaves(self) -> list[Request]:
        name = "agent/connect/ca/leaf/" + new_mark().replace(".", "-")
        return [("GET", f"{name}{number}", None) for number in range(200)]


Load = Callable[[Server], list[Request]]
UNCACHED: dict[str, Load] = {
    "folder of 100 KiB": Server.folders,
    "value of 512 KB": Server.large_values,
    "txn, 16 reads": Server.reading_transactions,
    "key of 1 KiB": Server.keys,
    "near=, 100 instances": Server.near,
    "query, 3 of 100": Server.queries,
    "20 instances": Server.services,
    "login with a JWT": Server.logins,
    "new leaf": Server.leaves,
}


class Meter:
    """Measures a load on all servers in turn."""

    def __init__(self, servers: dict[str, Server], rounds: int) -> None:
        self.servers, self.rounds = servers, rounds

    def line(self, title: str, load: Load, headers: dict[str, str]) -> tuple[str, Samples, Any]:
        """Returns the arguments of report(), without targets."""
        samples: Samples = {name: [] for name in self.servers}
        for number, (name, server) in itertools.product(range(self.rounds), self.servers.items()):
            used = server.measure(load(server), headers)
            samples[name].append((used.total * 1e6, used.busiest * 1e6))
            if number == 0 and name == NAMES["ours"]:
                print(f"{title:31} the busiest thread is {used.thread}", flush=True)
        return title, samples, UNITS


def target_of(samples: Samples, kind: str, factor: float) -> int | None:
    """Returns a multiple of a system's total time, or None if that system has not run."""
    if NAMES[kind] not in samples:
        return None
    return round(statistics.median(total for total, _ in samples[NAMES[kind]]) * factor)


def cold_lines(meter: Meter) -> Iterator[Any]:
    yield (plain := meter.line("cold folder, no gzip", Server.folders, {}))
    most = target_of(plain[1], "ours", COLD_TIMES_MAX)
    yield *meter.line("cold folder", Server.folders, go_client.HEADERS), [most]
    remote = meter.line("cold folder, remote", Server.folders, go_client.HEADERS | REMOTE)
    yield *remote, [target_of(remote[1], "newer", REMOTE_SHARE_MAX)]
    yield meter.line("cold folder of text", lambda server: server.folders(text), go_client.HEADERS)
    yield meter.line("cold key of text, no gzip", lambda server: server.keys(text), {})
    yield meter.line("cold key of text", lambda server: server.keys(text), go_client.HEADERS)
    yield meter.line("cached folder", Server.cached_folder, go_client.HEADERS)


def lines(rows: list[str], kinds: list[str], options: argparse.Namespace) -> Iterator[Any]:
    """Yields the arguments of report()."""
    if not set(ROWS) & set(rows):
        return
    with contextlib.ExitStack() as held:
        servers = {}
        if "cold" in rows:
            kinds = held.enter_context(releases.beside(kinds, options))
        for kind in kinds:
            cluster = BenchCluster(kind, 1, 0, True)
            held.callback(cluster.end)
            cluster.servers[0].flags.append("-hcl=" + CONNECT)
            cluster.set_up([])
            servers[NAMES[kind]] = Server(cluster)
        meter = Meter(servers, options.rounds)
        if "cold" in rows:
            yield from cold_lines(meter)
        if "txn-large" in rows:
            yield meter.line("txn, 64 values", Server.large_transactions, go_client.HEADERS)
        if "uncached" in rows:
            for server in servers.values():
                server.catalog_fill()
            for title, load in UNCACHED.items():
                yield meter.line("uncached: " + title, load, go_client.HEADERS)
