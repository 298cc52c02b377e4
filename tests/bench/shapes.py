"""The row `shapes` of bench.py: what one operation costs on a large site, beside what burdens it.

The site (site_stage.py) has one server. Figures are its CPU time unless a title says otherwise,
without what it uses when idle. The client restarts before each shape, so that no view of an
earlier one remains. One system runs at a time, once.
"""

import argparse
import asyncio
import contextlib
import functools
import itertools
import re
import statistics
import time
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path
from typing import Any

import via
from acl import MASTER, SECRET
from bench_cluster import Processes
from site_calls import PATIENCE, PTR, A, reverse
from site_load import CHECKS, SERVICES, Load, Watch, ticks
from site_stage import EACH, PROMETHEUS, LargeCluster, Write, on_site, samples_of, together

from harness.agents import Agent
from harness.processes import TICKS

ROWS = ["shapes"]
FLAGS = ["-enable-script-checks", "-hcl=connect { enabled = true }"]
CRITICAL = "health/state/critical"
ROUNDS, REPEATS = 3, 5
IDLE_SECONDS = 2
FORGET_SECONDS = 15
WAVE_RATE, WAVE_SECONDS = 1000, 10
SCRIPTS, SCRIPT_SECONDS = 50, 10
SERIAL = itertools.count(2)

Figure = tuple[float, ...]


class Gauge:
    """Measures the CPU time of agents, without what they use when idle."""

    def __init__(self, *agents: Agent) -> None:
        self.processes, self.idle = Processes(agents), 0.0

    async def share(self, seconds: float) -> float:
        before, begun = self.processes.cpu_seconds(), time.monotonic()
        await asyncio.sleep(seconds)
        return (self.processes.cpu_seconds() - before) / (time.monotonic() - begun)

    async def rest(self) -> None:
        """Waits until the agent is nearly idle. Gossip among many members keeps some of it busy."""
        until = time.monotonic() + PATIENCE
        while await self.share(0.5) > 0.03 + 2 * self.idle and time.monotonic() < until:
            pass

    async def calibrate(self) -> None:
        self.idle = 0.05
        await self.rest()
        self.idle = min([await self.share(IDLE_SECONDS) for _ in range(2)])

    async def milliseconds(self, work: Awaitable[object], count: int = 1) -> float:
        before, begun = self.processes.cpu_seconds(), time.monotonic()
        await work
        await self.rest()
        used = self.processes.cpu_seconds() - before - self.idle * (time.monotonic() - begun)
        return max(used, 0) * 1e3 / count


class Wave(Load):
    def change(self, serial: int) -> tuple[int, dict[str, Any]]:
        number = self.any_instance()
        body = self.site.instance(number)
        del body["Service"]
        body["Check"] |= {"Status": "critical", "Output": f"refused, try {serial}"}
        return number, body


class Shapes:
    def __init__(self, site: LargeCluster) -> None:
        self.site, self.server = site, Gauge(site.stage.head)
        self.writer = site.connect(MASTER, site.stage.head)

    def restart(self) -> None:
        client = self.site.client
        client.kill()
        client.start()
        self.site.stage.wait_for_client(client)

    async def cost_of(self, write: Callable[[int], Write], watch: Watch | None = None) -> Figure:
        """Returns the ms and the KiB sent to the client for each write; the first one warms up."""

        async def some(count: int) -> None:
            for _ in range(count):
                answer = asyncio.ensure_future(watch.ask() if watch else asyncio.sleep(0.1))
                await together([self.writer.ask("PUT", *write(next(SERIAL))), answer])

        await self.server.milliseconds(some(1))
        before = via.sent_to_clients(self.site.stage)
        used = [await self.server.milliseconds(some(REPEATS), REPEATS) for _ in range(ROUNDS)]
        sent = via.sent_to_clients(self.site.stage) - before
        return statistics.median(used), sent / 1024 / ROUNDS / REPEATS

    def deploy(self, serial: int) -> Write:
        """Returns a registration that changes each list of the catalog."""
        body = self.site.instance(1, str(serial))
        body["Service"]["Tags"].append(f"v{serial}")
        body["Check"] |= {"Status": "critical", "Output": str(serial)}
        return "/v1/catalog/register", body

    async def client_start(self) -> Figure:
        """Reads no list of members, which would cost the client more than its start."""
        client, path = self.site.client, self.site.stage.path("/v1/agent/self", MASTER)
        while int(client.get(path, PATIENCE)["Stats"]["serf_lan"]["members"]) < self.site.machines:
            await asyncio.sleep(0.5)
        gauge = Gauge(client)
        gauge.idle = self.server.idle
        await gauge.rest()
        return (gauge.processes.cpu_seconds() * 1e3,)

    async def registration(self) -> Figure:
        return (await self.cost_of(self.deploy))[:1]

    async def after_reverse(self) -> Figure:
        with self.site.resolver() as resolver:
            for number in range(100):
                await resolver.ask(reverse(f"192.168.0.{number}"), PTR, False, PATIENCE)
        return await self.registration()

    async def after_lists(self) -> Figure:
        """Changes go on meanwhile, since only they show that nobody reads again."""
        for path in SERVICES, CRITICAL, CHECKS:
            await self.site.connect(PROMETHEUS).ask("GET", f"/v1/{path}?stale")
        for _ in range(FORGET_SECONDS):
            await self.writer.ask("PUT", *self.deploy(next(SERIAL)))
            await asyncio.sleep(1)
        return await self.registration()

    async def watched(self, path: str, write: Callable[[int], Write] | None = None) -> Figure:
        watch = Watch(path, self.site.connect(MASTER), path + "?&"["?" in path] + "stale")
        await watch.ask()
        return await self.cost_of(write or self.deploy, watch)

    async def watched_keys(self) -> Figure:
        def transaction(first: int) -> Write:
            names = (f"app/{n % 50}/{n}" for n in range(first * EACH, (first + 1) * EACH))
            values = ({"Verb": "set", "Key": name, "Value": "dmFsdWUg" * 16} for name in names)
            return "/v1/txn", [{"KV": value} for value in values]

        await self.site.fill("filling keys", map(transaction, range(self.site.machines)))
        return await self.watched("kv/app/?recurse", lambda serial: ("/v1/kv/app/1/1", serial))

    async def beside(self, watches: list[Watch], write: Callable[[int], Write]) -> Figure:
        """Returns the cost of a write beside the watches, and the answers that it causes."""

        async def follow(watch: Watch) -> None:
            while True:
                await watch.ask()

        async def measure() -> Figure:
            await self.server.rest()
            before = sum(watch.answers for watch in watches)
            used, _ = await self.cost_of(write)
            return used, (sum(watch.answers for watch in watches) - before) / (1 + ROUNDS * REPEATS)

        for watch in watches:
            await watch.ask()
        followers = asyncio.ensure_future(together(map(follow, watches)))
        try:
            figure = await measure()
            assert not followers.done(), f"a watch has failed: {followers.exception()}"
            return figure
        finally:
            followers.cancel()

    def watch_at_server(self, token: str, path: str) -> Watch:
        return Watch(path, self.site.connect(token, self.site.stage.head), path, 600)

    async def new_token(self) -> Figure:
        def token(number: int) -> Write:
            identities = [{"NodeName": f"node{number}", "Datacenter": "dc1"}]
            links = {"Policies": [{"Name": "application"}], "NodeIdentities": identities}
            return "/v1/acl/token", {"SecretID": SECRET % number, **links}

        numbers = range(self.site.machines)
        await self.site.fill("making tokens", map(token, numbers))
        watches = [self.watch_at_server(SECRET % number, "kv/bench/ready") for number in numbers]
        return await self.beside(watches, lambda serial: token(len(numbers) + serial))

    async def new_entry(self) -> Figure:
        def entry(serial: int) -> Write:
            return "/v1/config", {"Kind": "service-defaults", "Name": f"other{serial}"}

        paths = (f"discovery-chain/svc{number}" for number in range(self.site.machines))
        return await self.beside([self.watch_at_server(MASTER, path) for path in paths], entry)

    async def questions(self) -> Figure:
        """Each service is asked for twice beforehand."""

        async def ask_all() -> None:
            for number in range(self.site.machines):
                await resolver.ask(f"svc{number}.service.consul", A, True, PATIENCE)

        with self.site.resolver() as resolver:
            for _ in range(3):
                used = await self.server.milliseconds(ask_all(), self.site.machines)
        return (used * 1e3,)

    async def wave(self) -> Figure:
        load = Wave(self.site, WAVE_RATE, 0)
        try:
            sources = [load.spawn(load.locks(session)) for session in await load.sessions()]
            sources.append(load.spawn(load.changes()))
            await asyncio.sleep(WAVE_SECONDS)
            rate = (len(load.tally.seconds["write"]) - load.tally.failed("write")) / WAVE_SECONDS
            for source in sources:
                source.cancel()
            await load.settle()
        finally:
            await load.end()
        return *(load.tally.milliseconds(kind)[2] for kind in ("acquire", "write")), rate

    async def script(self) -> Figure:
        """The time includes that of the scripts, which their parents have collected."""
        client, connection = self.site.client, self.site.connect(MASTER)

        async def used() -> float:
            before = with_children(client)
            await asyncio.sleep(SCRIPT_SECONDS)
            return with_children(client) - before

        await self.client_start()
        idle = await used()
        async for number in ticks(1 / SCRIPTS):
            check = {"Name": f"script{number}", "Args": ["/bin/true"], "Interval": "1s"}
            await connection.ask("PUT", "/v1/agent/check/register", check)
            if number + 1 == SCRIPTS:
                break
        while (await connection.ask("GET", "/v1/agent/checks")).body.count(b'"passing"') < SCRIPTS:
            await asyncio.sleep(1)
        return ((await used() - idle) * 1e3 / SCRIPTS / SCRIPT_SECONDS,)


def with_children(agent: Agent) -> float:
    """Returns the CPU seconds of an agent's processes, and of the children that they waited for."""
    ticks_used = 0
    for pid in agent.pids():
        with contextlib.suppress(OSError):
            fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            ticks_used += sum(map(int, fields[11:15]))
    return ticks_used / TICKS


def watched(path: str) -> Callable[[Shapes], Awaitable[Figure]]:
    return lambda shapes: shapes.watched(path)


CPU = [("CPU ms", 2)]
SENT = [*CPU, ("KiB sent", 2)]
WOKEN = [*CPU, ("answers", 0)]
SHAPES = {
    "a client's start, its own CPU": (Shapes.client_start, [("CPU ms", 0)]),
    "a registration": (Shapes.registration, CPU),
    "the same after 100 PTR questions": (Shapes.after_reverse, CPU),
    "the same after three lists": (Shapes.after_lists, CPU),
    **{f"a change in {path}": (watched(path), SENT) for path in (SERVICES, CRITICAL, CHECKS)},
    "a change in kv?recurse": (Shapes.watched_keys, SENT),
    "DNS, any service": (Shapes.questions, [("CPU us", 1)]),
    "a token beside blocking queries": (Shapes.new_token, WOKEN),
    "an entry beside watched chains": (Shapes.new_entry, WOKEN),
    "the slowest while checks fail": (
        Shapes.wave,
        [("lock ms", 0), ("write ms", 0), ("changes/s", 0)],
    ),
    "a script check, the client's CPU": (Shapes.script, CPU),
}


async def measure(site: LargeCluster, titles: list[str]) -> dict[str, Figure | str]:
    """Returns the figure of each shape, or a text that says why it has failed."""
    shapes, figures = Shapes(site), {}

    async def one(title: str) -> Figure:
        for connection in site.connections:
            connection.close()
        await asyncio.to_thread(shapes.restart)
        if title == titles[0]:
            await shapes.server.calibrate()
        await shapes.server.rest()
        return await SHAPES[title][0](shapes)

    for title in titles:
        try:
            figures[title] = await site.phase(title, one(title), limit=10 * PATIENCE)
        except AssertionError as error:
            figures[title] = str(error)
    return figures


def lines(rows: list[str], kinds: list[str], options: argparse.Namespace) -> Iterator[Any]:
    """Yields the arguments of report()."""
    if "shapes" not in rows:
        return
    titles = [title for title in SHAPES if re.search(options.shapes, title)]
    work = functools.partial(measure, titles=titles)
    of = {kind: on_site("shapes", kind, 1, options.machines, work, FLAGS) for kind in kinds}
    for title in titles:
        yield f"shapes: {title}", samples_of(of, title), SHAPES[title][1]
