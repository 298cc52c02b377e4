"""The rows `token-watchers` and `beside-export` of bench.py, on a server and a client with ACLs.

token-watchers  the CPU time of a change that ten times --tokens watchers wait for, with one token,
                with a token each, and with tokens that each have other rights. They ask for the
                passing instances of a service, one of which fails
beside-export   the slowest read of a service, and the slowest new leaf, while 12 MiB of keys are
                exported. A leaf needs the same thread as the rules that deny a connection
"""

import argparse
import contextlib
import http.client
import itertools
import random
import resource
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from typing import Any

import go_client
from results import NAMES
from uncached import Threads

from harness import acls, api
from harness.acls import MASTER, READ_ALL, manage, with_token
from harness.agents import Agent, Http
from harness.clusters import SecuredCluster
from harness.federation import Federation
from harness.network import Loopback, reserve

ROWS = ["token-watchers", "beside-export"]
SIZES = 20, 100, 200  # instances
TIMES_MAX = 3  # of the CPU time with one token
EXPORT_VALUES, VALUE_BYTES = 192, 1 << 16
SHARE_MAX, WAIT_MAX_MS = 0.15, 20  # a wait may exceed one of these
# The pause before each request. The CA signs 50 leaves a second, so a leaf that came sooner would
# wait for that limit and not for the export.
PAUSE_SECONDS = 0.05
SERIAL = itertools.count()
VALUES: dict[str, Callable[[], bytes]] = {
    "random values": lambda: random.randbytes(VALUE_BYTES),
    "text": lambda: random.randbytes(VALUE_BYTES // 2).hex().encode(),
}


class WatchedCluster(SecuredCluster):
    def __init__(self, f: Federation, kind: str) -> None:
        super().__init__(f, size=1, kind=kind)
        self.server = self.servers[0]
        self.agents = {"server": self.server, "client": self.client("c")}
        for size in SIZES:
            for number in range(size):
                self.instance_put(size, number)

    def settings(self, role: str, **acl: Any) -> dict[str, Any]:
        more = {"limits": {"http_max_conns_per_client": 15000}, "connect": {"enabled": True}}
        return super().settings(role, **acl) | more

    def instance_put(self, size: int, number: int) -> None:
        name, status = f"web{size}", "critical" if number == 1 else "passing"
        service = {"Service": name, "Port": 80, "Tags": [str(next(SERIAL))]}
        check = {"Name": name, "ServiceID": name, "Status": status}
        node = {"Node": f"n{number}", "Address": "192.0.2.1"}
        manage(self.server, "PUT", "catalog/register", node | {"Service": service, "Check": check})

    def secrets(self, rules: str, count: int) -> list[str]:
        """Each token has a node identity too, so no two have the same rights."""
        policy = acls.policy(self.server, f"p{next(SERIAL)}", rules)
        names = ([{"NodeName": f"task{n}", "Datacenter": "dc1"}] for n in range(count))
        return [acls.token(self.server, policy, NodeIdentities=one)["SecretID"] for one in names]


@contextlib.contextmanager
def staged(kinds: list[str]) -> Iterator[dict[str, WatchedCluster]]:
    with contextlib.ExitStack() as held:
        yield {
            NAMES[kind]: WatchedCluster(held.enter_context(Federation(Loopback(reserve()))), kind)
            for kind in kinds
        }


# --- Watchers. ---


def quiet_await(stage: WatchedCluster) -> None:
    """Wait until the agents have taken all requests, or for ten seconds."""
    for _ in range(50):
        threads = Threads(stage.agents.values())
        time.sleep(0.2)
        if threads.used().busiest < 0.004:
            return


def change_costs(
    stage: WatchedCluster, agent: Agent, size: int, secrets: list[str]
) -> tuple[float, ...]:
    """Returns the milliseconds for one change: of the watchers' agent, of its busiest thread, and
    of the other agent. That includes the next requests of the watchers."""
    path = f"health/service/web{size}?passing"
    links = [http.client.HTTPConnection(agent.address, 8500, timeout=300) for _ in secrets]
    other = next(one for one in stage.agents.values() if one is not agent)

    def watch(indexes: list[int]) -> None:
        for link, secret, index in zip(links, secrets, indexes, strict=True):
            target = "/v1/" + with_token(f"{path}&index={index}", secret)
            link.request("GET", target, headers=go_client.HEADERS)
        quiet_await(stage)

    def change() -> None:
        stage.instance_put(size, 0)
        indexes = []
        for link in links:
            answer = link.getresponse()
            assert answer.read() and answer.status == 200, answer.status
            indexes.append(api.index_of(answer))
        watch(indexes)

    watch([api.index_of(api.get(agent, path))] * len(links))
    change()
    near, far = Threads([agent]), Threads([other])
    change()
    costs = near.used().total, near.used().busiest, far.used().total
    for link in links:
        link.close()
    return tuple(1e3 * seconds for seconds in costs)


def watcher_lines(stages: dict[str, WatchedCluster], options: argparse.Namespace) -> Iterator[Any]:
    count, rules = 10 * options.tokens, READ_ALL + 'node "n2" { policy = "deny" }'
    each = {name: stage.secrets(READ_ALL, count) for name, stage in stages.items()}
    shapes = {
        "one token": {name: secrets[:1] * count for name, secrets in each.items()},
        "a token each": each,
        "other rights each": {name: one.secrets(rules, count) for name, one in stages.items()},
    }
    units = [("CPU ms", 0), ("ms busiest", 0), ("ms other agent", 0)]
    for place, size in itertools.product(("server", "client"), SIZES):
        most = None
        for shape, secrets in shapes.items():
            samples: dict[str, list[tuple[float, ...]]] = {name: [] for name in stages}
            for _, (name, one) in itertools.product(range(options.rounds), stages.items()):
                samples[name].append(change_costs(one, one.agents[place], size, secrets[name]))
            title = f"{count} watchers of {size} at a {place}, {shape}"
            yield title, samples, units, [most] if shape == "a token each" else ()
            if ours := sorted(samples.get(NAMES["ours"], ())):
                most = round(TIMES_MAX * ours[len(ours) // 2][0])


# --- Exports. ---


def read_ms(agent: Agent, path: str) -> float:
    begun = time.monotonic()
    with contextlib.closing(Http(agent.address, 300)) as link:
        answer = link.ask("GET", "/v1/" + with_token(path, MASTER), headers=go_client.HEADERS)
    assert answer.status == 200, answer.status
    return (time.monotonic() - begun) * 1e3


def export_waits(stage: WatchedCluster, value: Callable[[], bytes]) -> tuple[float, ...]:
    """Returns the milliseconds of the slowest read, of the slowest leaf, and of the export."""

    def service_ms() -> float:
        stage.instance_put(SIZES[-1], 0)
        return read_ms(stage.server, f"health/service/web{SIZES[-1]}")

    def leaf_ms() -> float:
        return read_ms(stage.server, f"agent/connect/ca/leaf/app{next(SERIAL)}")

    def slowest(ask: Callable[[], float], export: Future[float]) -> float:
        worst = ask()
        while not export.done():
            time.sleep(PAUSE_SECONDS)
            worst = max(worst, ask())
        return worst

    for number in range(EXPORT_VALUES):
        api.request(stage.server, "PUT", f"kv/app/{number}", value())
    leaf_ms()
    time.sleep(PAUSE_SECONDS)
    export = stage.pool.submit(read_ms, stage.server, "kv/app/?recurse")
    waits = [stage.pool.submit(slowest, ask, export) for ask in (service_ms, leaf_ms)]
    return tuple(one.result() for one in (*waits, export))


def export_lines(stages: dict[str, WatchedCluster], options: argparse.Namespace) -> Iterator[Any]:
    for title, value in VALUES.items():
        samples: dict[str, list[tuple[float, ...]]] = {name: [] for name in stages}
        for _, (name, stage) in itertools.product(range(options.rounds), stages.items()):
            samples[name].append(export_waits(stage, value))
        exports = sorted(sample[-1] for sample in samples.get(NAMES["ours"], [(0,)]))
        most = round(max(SHARE_MAX * exports[len(exports) // 2], WAIT_MAX_MS))
        units = [("ms service", 0), ("ms leaf", 0), ("ms export", 0)]
        yield f"beside an export of {title}", samples, units, [most, most]


def lines(rows: list[str], kinds: list[str], options: argparse.Namespace) -> Iterator[Any]:
    """Yields the arguments of report()."""
    if not set(ROWS) & set(rows):
        return
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with staged(kinds) as stages:
        if "token-watchers" in rows:
            yield from watcher_lines(stages, options)
        if "beside-export" in rows:
            yield from export_lines(stages, options)
