"""The rows of bench.py for the way that applications take: through their own client agent.

via      one caller (caller.c) asks by DNS and HTTP; then 64 callers read keys, also at a
         follower. CPU is that of all agents. Without -secure the client has one server.
rollout  20 client agents each have a blocking query for a service of 2,000 instances, and
         one instance changes.

With -secure there are three servers, with TLS and ACLs (bench_cluster.py). The client of `via` then
has a follower as its server, as most have. With -busy the same cluster also takes 100 changes
a second, all to the service or the keys that are read; CPU includes their cost.

via-secure ends with rows in which both programs use a cache, or neither does: health with ?cached,
the first DNS question for a name, and DNS after the client was given dns_config.use_cache.
"""

import contextlib
import itertools
import os
import random
import re
import socket
import statistics
import subprocess
import time
from argparse import Namespace
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import go_client
import wake
from bench_cluster import (
    APPLICATION,
    PROGRAMS,
    BenchCluster,
    Processes,
    instance,
    instances,
    key,
    new_mark,
    staged,
)
from cluster import KEYS, follower, guarded, load, turns, wrk
from results import NAMES

from harness.agents import Http
from harness.waits import Unanswered, wait_for

ROWS = [row + variant for row in ("via", "rollout") for variant in ("", "-secure", "-busy")]
SERVICES = {"web": 10, "web100": 100}
WATCHERS = 20
WATCHED = 2000
PATIENCE = 120
CALL_UNITS = [("median us", 1), ("p99 us", 0), ("CPU us/req", 1)]
NEW_NAMES = 50  # for each of --seconds
NEW_NUMBERS = itertools.count()


def variants(row, rows):
    """Yields for each cluster that is needed whether it is secure, and its variants."""
    for is_secure, names in ((False, [""]), (True, ["-secure", "-busy"])):
        if wanted := [name for name in names if row + name in rows]:
            yield is_secure, wanted


def sockets(*words):
    return subprocess.check_output(["ss", "-Htin", "state", "established", *words], text=True)


def client_restart(stage: BenchCluster) -> None:
    client = stage.clients[0]
    client.kill()
    client.start()
    stage.wait_for_client(client)


def attach_to_follower(stage):
    """Restart the client until it has chosen a follower, which costs its calls a hop."""
    client = stage.clients[0]
    for _ in range(20):
        servers = set(re.findall(r"([\d.]+):8300", sockets("src", client.address)))
        # Consul 1.14.3 has a second connection for gRPC, which may go to another server.
        is_mixed = stage.kind == "newer" and stage.head.address in servers
        if servers - {stage.head.address} and not is_mixed:
            return
        client_restart(stage)
    raise AssertionError(f"the client of {NAMES[stage.kind]} always chooses the leader")


def dns_call(service):
    """Returns the arguments of caller.c. Without EDNS an answer has three addresses."""
    name = b"".join(wake.counted(label.encode()) for label in (service, "service", "consul", ""))
    return "dns", b"\0\1\1\0\0\1" + bytes(6) + name + b"\0\1\0\1", "\x04\x0a\x3c", 3


def http_call(stage, method, path, body, words, count):
    request = wake.request(method, stage.path(path, APPLICATION).encode(), body)
    return "http", request, words, count


def one_caller(call):
    def take(stage, seconds):
        protocol, request, words, count = call(stage)
        command = [os.path.join(PROGRAMS, "caller"), protocol, stage.clients[0].address]
        processes = Processes(stage.agents)
        before = processes.cpu_seconds()
        done = subprocess.run(
            [*command, str(seconds), words, str(count)], input=request, capture_output=True
        )
        assert done.returncode == 0, done.stderr.decode().strip()
        calls, median, p99 = map(float, done.stdout.split())
        return median, p99, (processes.cpu_seconds() - before) / calls * 1e6

    return take, CALL_UNITS


def services_add(stage: BenchCluster, count: int) -> list[str]:
    """Registers services like `web`, on other nodes. Returns their names once all servers have
    them."""
    names = {f"new{number}": number for number in itertools.islice(NEW_NUMBERS, count)}
    size, first = SERVICES["web"], max(SERVICES.values())
    stage.fill(
        [
            instance(name, first + number % 1000 * size + n)
            for name, number in names.items()
            for n in range(size)
        ]
    )
    stage.fill([last := key(new_mark())])
    path = stage.path(last[0] + "?stale", APPLICATION)
    wait_for("the new services", lambda: all(server.get(path) for server in stage.servers), 60)
    return list(names)


def first_questions(stage: BenchCluster, seconds: float) -> tuple[float, float, float]:
    """Asks once for each of some new services. Python adds little to so slow an answer."""
    calls = [dns_call(name) for name in services_add(stage, max(2, round(NEW_NAMES * seconds)))]
    processes, times = Processes(stage.agents), []
    time.sleep(0.2)  # for the last work of the registrations
    with socket.socket(type=socket.SOCK_DGRAM) as caller:
        caller.settimeout(PATIENCE)
        caller.connect((stage.clients[0].address, 8600))
        before = processes.cpu_seconds()
        for _, question, words, count in calls:
            begun = time.perf_counter()
            caller.send(question)
            answer = caller.recv(4096)
            times.append((time.perf_counter() - begun) * 1e6)
            assert answer.count(words.encode()) == count, f"a wrong DNS answer: {answer.hex()}"
    cpu = (processes.cpu_seconds() - before) / len(times) * 1e6
    return statistics.median(times), sorted(times)[len(times) * 99 // 100], cpu


def many_callers(agent_of):
    def take(stage, seconds):
        script = os.path.join(stage.folder, "load.lua")
        with open(script, "w") as file:
            file.write(load("GET", stage.path("", APPLICATION)))
        sample = wrk(stage, agent_of(stage), max(1, int(seconds)), script)
        assert not isinstance(sample, str), sample
        return sample[:2]

    return take, [("req/s", 0), ("CPU us/req", 1)]


def any_instance(service, count):
    """Leaves instance 0 alone, which `rollout` changes."""
    return lambda mark: instance(service, random.randrange(1, count), mark)


def any_key(mark):
    return key(random.randint(1, KEYS), mark)


def dns_loads(title: str) -> Iterator[tuple]:
    for service, count in SERVICES.items():
        call = one_caller(lambda _, service=service: dns_call(service))
        yield f"{title}, {count} inst.", call, any_instance(service, count)


def health_loads(title: str, query: str) -> Iterator[tuple]:
    for service, count in SERVICES.items():
        get = b"GET", f"/v1/health/service/{service}?{query}", b"", '"CheckID"', count
        call = one_caller(lambda stage, get=get: http_call(stage, *get))
        yield f"{title}, {count} inst.", call, any_instance(service, count)


def client_loads():
    """Yields a title, a load with its units, and the change that disturbs it."""
    yield from dns_loads("DNS A")
    yield from health_loads("health", "passing")
    for method, body, words in ((b"GET", b"", '"Key":"bench/1"'), (b"PUT", b"v" * 100, "true")):
        kv = method, "/v1/kv/bench/1", body, words, 1
        call = one_caller(lambda stage, kv=kv: http_call(stage, *kv))
        yield f"KV {method.decode()}", call, lambda mark: key(1, mark)
    yield "64 KV GET, client", many_callers(lambda stage: stage.clients[0]), any_key


FOLLOWER_LOAD = "64 KV GET, follower", many_callers(follower), any_key


def beside_changes(stage, change, take, *arguments):
    """Returns a sample; with a change, also the rate that it has reached."""
    begun = time.monotonic()
    with stage.changing(change) as marks:
        sample = take(stage, *arguments)
        rate = len(marks) / (time.monotonic() - begun)
    return (*sample, rate) if change else sample


def measured(stages, options, variant, title, load_, change):
    take, units = load_
    change = change if variant == "-busy" else None
    samples = {NAMES[stage.kind]: [] for stage in stages}
    for stage in stages:
        guarded(take, stage, 0.1)  # warm up
    for _, stage in itertools.product(range(options.rounds), stages):
        sample = guarded(beside_changes, stage, change, take, options.seconds)
        samples[NAMES[stage.kind]].append(sample)
    return f"via{variant}: {title}".ljust(31), samples, units + [("changes/s", 0)] * bool(change)


def lines_of_caches(stages: list[BenchCluster], options: Namespace) -> Iterator[tuple]:
    """These rows come last, because Consul would keep its caches up to date during the others."""
    first = "DNS A, first question", (first_questions, CALL_UNITS), None
    for one in first, *health_loads("health ?cached", "passing&cached"):
        yield measured(stages, options, "-secure", *one)
    for stage in stages:
        stage.clients[0].flags.append("-hcl=dns_config { use_cache = true }")
        client_restart(stage)
        attach_to_follower(stage)
    for one in dns_loads("DNS A, use_cache"):
        yield measured(stages, options, "-secure", *one)


def lines_via(kinds, options, is_secure, wanted):
    keys = [key(number) for number in range(1, KEYS + 1)]
    catalog = [write for service in SERVICES.items() for write in instances(*service)]
    with staged(kinds, 3 if is_secure else 1, 1, is_secure, keys + catalog) as stages:
        loads = list(client_loads())
        if is_secure:
            loads.append(FOLLOWER_LOAD)
            for stage in stages:
                attach_to_follower(stage)
        for variant, one in itertools.product(wanted, loads):
            yield measured(stages, options, variant, *one)
        if "-secure" in wanted:
            yield from lines_of_caches(stages, options)
    if not is_secure:
        with staged(kinds, 3, 0, False, keys) as stages:
            yield measured(stages, options, "", *FOLLOWER_LOAD)


class ServiceFollower:
    """An application that follows the large service with blocking queries."""

    def __init__(self, stage, client):
        self.stage, self.http, self.index = stage, Http(client.address, PATIENCE), 0

    def poll(self, query=""):
        """Returns when the answer came, and its body."""
        path = self.stage.path(f"/v1/health/service/web?index={self.index}{query}", APPLICATION)
        try:
            answer = self.http.ask("GET", path, None, go_client.HEADERS)
        except Unanswered as error:
            raise AssertionError(f"a watcher: {error}") from None
        now, body = time.monotonic(), go_client.body_of(answer)
        assert answer.status == 200, body.decode()
        self.index = answer.headers["X-Consul-Index"]
        return now, body

    def wait_for(self, mark):
        """Returns when the first answer with the mark came, and that answer."""
        while True:
            now, body = self.poll()
            if mark.encode() in body:
                return now, body


def sent_to_clients(stage):
    """Returns the bytes that the servers have sent to the clients on port 8300."""
    clients = " or ".join("dst " + client.address for client in stage.clients)
    text = sockets(f"sport = :8300 and ( {clients} )")
    return sum(map(int, re.findall(r"bytes_acked:(\d+)", text)))


def rollout(stage, watchers, is_busy):
    """Returns ms to the last answer, and the costs for each agent; if busy, for each second."""
    servers, clients, mark = Processes(stage.servers), Processes(stage.clients), new_mark()

    def costs():
        kib = sent_to_clients(stage) / 1024
        return kib, servers.cpu_seconds() * 1e3, clients.cpu_seconds() * 1e3

    with ThreadPoolExecutor(len(watchers)) as pool, stage.connect() as http:
        answers = pool.map(lambda watcher: watcher.wait_for(mark), watchers)
        if not is_busy:
            wake.rest(servers)
        before, counted = costs(), time.monotonic()
        time.sleep(is_busy)
        begun = time.monotonic()
        stage.write(http, *instance("web", 0, mark))
        times, bodies = zip(*answers, strict=True)
    after, divisor = costs(), len(watchers) * (time.monotonic() - counted if is_busy else 1)
    assert all(body.count(b'"CheckID"') == WATCHED for body in bodies), "instances are missing"
    each = [(new - old) / divisor for new, old in zip(after, before, strict=True)]
    return (max(times) - begun) * 1e3, *each


def lines_rollout(kinds, options, is_secure, wanted):
    """One system runs at a time, since 20 idle agents would slow the others."""
    samples = {variant: {} for variant in wanted}
    for kind, rounds in turns(kinds, options):
        cluster = [kind], 3 if is_secure else 1, WATCHERS, is_secure, instances("web", WATCHED)
        with staged(*cluster) as (stage,), contextlib.ExitStack() as held:
            watchers = [ServiceFollower(stage, client) for client in stage.clients]
            for watcher in watchers:
                held.callback(watcher.http.close)
                watcher.poll("&stale")
            guarded(rollout, stage, watchers, False)  # warm up: the agents subscribe
            for variant in wanted:
                change = any_instance("web", WATCHED) if variant == "-busy" else None
                samples[variant].setdefault(NAMES[kind], []).extend(
                    guarded(beside_changes, stage, change, rollout, watchers, bool(change))
                    for _ in range(rounds)
                )
    for variant, of in samples.items():
        per = "/s" if variant == "-busy" else ""
        units = [("ms to last", 0), (f"KiB{per} each", 2), (f"server ms{per}", 2)]
        units += [(f"client ms{per}", 1)] + [("changes/s", 0)] * bool(per)
        yield f"rollout{variant}", of, units


def lines(rows, kinds, options):
    """Yields the arguments of report()."""
    for row, lines_of in (("via", lines_via), ("rollout", lines_rollout)):
        for is_secure, wanted in variants(row, rows):
            yield from lines_of(kinds, options, is_secure, wanted)
