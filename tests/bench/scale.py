"""The rows of bench.py for many tokens, large lists and a large store; `scale` names them all.

tokens         the memory of a server and a client while --tokens watch one folder of 1 MB
cached-dns     cached names, 2 s after a local check has changed or some task has logged out
watchers       the memory of both while the client's programs watch all checks and each service
server-watch   a change under a watch of health/state/any at the server's own port
connect-watch  a change under a watch of health/connect at the client
query-dns      a DNS question for a prepared query, and the same when the server has gone
backup, rewrites, deleted: scale_store.py
dataplane, dataplane-all, dataplane-inferred, dataplane-failover: dataplane.py

The catalog has --nodes nodes of 20 instances, and the mesh as many instances. A tenth of that is
the number of cached names, and of the query's instances. Memory is private memory. CPU time is
without what the agent uses when idle. Rows that follow each other in PARTS share a cluster of one
server and one client, and the client restarts between them. One system runs at a time, once.
"""

import argparse
import asyncio
import contextlib
import itertools
import re
import statistics
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Any, NamedTuple

import dataplane
import via
from acl import MASTER
from bench_cluster import BenchCluster, instance
from change import transactions
from results import NAMES
from scale_store import STORE_FLAGS, Store
from shapes import ROUNDS, Figure, Gauge, Shapes
from site_calls import PATIENCE, A, Failed, Resolver
from site_load import CHECKS, SERVICE, Watch, ticks
from site_stage import CONFIG, LargeCluster, Write, private_mib, samples_of, task_token, together

SIZES = {"tokens": 100, "nodes": 2000, "store_mib": 1024, "wait_seconds": 60, **dataplane.SIZES}
FOLDER_KEYS = 1000
CHANGES = 10  # before memory is measured, since earlier versions of a list may stay behind
AFTER_SECONDS = 2  # from an event to the next DNS question
SILENT_PATIENCE = 8
QUESTIONS = 300
QUERY = "web.query.consul"
SERIAL = itertools.count(1)


@contextlib.asynccontextmanager
async def following(watches: list[Watch]) -> AsyncIterator[None]:
    """Each watch has had an answer, and waits for the next."""

    async def follow(watch: Watch) -> None:
        while True:
            await watch.ask()

    for watch in watches:
        await watch.ask()
    followers = asyncio.ensure_future(together(map(follow, watches)))
    try:
        yield
        assert not followers.done(), f"a watch has failed: {followers.exception()}"
    finally:
        followers.cancel()


class Scale(Shapes):
    def __init__(self, site: LargeCluster, options: argparse.Namespace) -> None:
        super().__init__(site)
        self.options, self.has_catalog = options, False

    async def catalog(self) -> None:
        if not self.has_catalog:
            machines = (self.site.machine(n, is_member=False) for n in range(self.site.machines))
            await self.site.fill("filling the catalog", machines)
            await self.server.rest()
        self.has_catalog = True

    def failure(self, serial: int) -> Write:
        body = self.site.instance(21)
        del body["Service"]
        body["Check"] |= {"Status": "critical", "Output": f"refused, try {serial}"}
        return "/v1/catalog/register", body

    async def memory(self) -> tuple[float, float]:
        await self.server.rest()
        return private_mib(self.site.stage.head), private_mib(self.site.client)

    async def tokens(self) -> Figure:
        site, path = self.site, f"kv/{CONFIG}?recurse&stale"
        await site.tasks_make(self.options.tokens, FOLDER_KEYS)
        secrets = map(task_token, range(self.options.tokens))
        async with following([Watch(path, site.connect(secret), path) for secret in secrets]):
            server, client = await self.memory()
        return server + client, server, client

    async def watchers(self) -> Figure:
        await self.catalog()
        paths = [CHECKS, *(f"{SERVICE}/svc{number}" for number in range(self.site.machines))]
        watches = [Watch(path, self.site.connect(MASTER), path + "?stale", 600) for path in paths]
        async with following(watches):
            for _ in range(CHANGES):
                watches[0].has_answer.clear()
                await self.writer.ask("PUT", *self.failure(next(SERIAL)))
                await watches[0].has_answer.wait()
            return await self.memory()

    async def server_watch(self) -> Figure:
        await self.catalog()
        watch = self.watch_at_server(MASTER, CHECKS + "?stale")
        await watch.ask()
        return (await self.cost_of(self.failure, watch))[:1]

    async def connect_watch(self) -> Figure:
        def sidecar(service: dict[str, Any]) -> None:
            service |= {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "meshed"}}

        def deploy(serial: int) -> Write:
            path, body = instance("meshed-proxy", 1, str(serial))
            sidecar(body["Service"])
            return path, body

        writes = list(transactions(self.options.nodes, "meshed-proxy"))
        for step in (step for _, steps in writes for step in steps if "Service" in step):
            sidecar(step["Service"]["Service"])
        await self.site.fill("filling the mesh", writes)
        return await self.watched("health/connect/meshed", deploy)

    @contextlib.asynccontextmanager
    async def query(self) -> AsyncIterator[Resolver]:
        """Yields a resolver that has asked for the query before."""
        if b'"web"' not in (await self.writer.ask("GET", "/v1/query")).body:
            await self.site.fill("filling a service", transactions(self.options.nodes // 10))
            query = {"Name": "web", "Service": {"Service": "web", "OnlyPassing": True}}
            await self.writer.ask("POST", "/v1/query", query)
        with self.site.resolver() as resolver:
            for _ in range(3):
                await resolver.ask(QUERY, A, True, PATIENCE)
            yield resolver

    async def query_dns(self) -> Figure:
        async def ask_all() -> None:
            for _ in range(QUESTIONS):
                await resolver.ask(QUERY, A, True, PATIENCE)

        both = Gauge(self.site.stage.head, self.site.client)
        async with self.query() as resolver:
            await both.calibrate()
            used = [await both.milliseconds(ask_all(), QUESTIONS) for _ in range(ROUNDS)]
        return (statistics.median(used),)

    async def query_alone(self) -> Figure:
        """The server does not come back, so this is the last part of its cluster."""
        async with self.query() as resolver:
            await asyncio.to_thread(self.site.stage.head.kill)
            await asyncio.sleep(AFTER_SECONDS)
            try:
                await resolver.ask(QUERY, A, True, SILENT_PATIENCE)
            except Failed:
                return (1,)
        return (0,)

    async def local_check(self) -> Callable[[], Awaitable[object]]:
        """Returns an event that concerns no cached name: a check of the client fails."""
        connection, name = self.site.connect(MASTER), f"local{next(SERIAL)}"
        service = {"Name": name, "Check": {"TTL": "1h", "Status": "passing"}}

        async def shows(status: bytes) -> None:
            async for _ in ticks(0.05):
                if status in (await self.writer.ask("GET", f"/v1/health/checks/{name}")).body:
                    return

        async def fail() -> None:
            await connection.ask("PUT", f"/v1/agent/check/fail/service:{name}")
            await shows(b'"critical"')

        await connection.ask("PUT", "/v1/agent/service/register", service)
        await shows(b'"passing"')
        return fail

    async def logout(self) -> Callable[[], Awaitable[object]]:
        """Returns an event that concerns no cached name: a task at the server logs out."""
        await self.site.logins_allow()
        task = self.site.connect("", self.site.stage.head)
        task.token = await self.site.login(task)
        return lambda: task.ask("POST", "/v1/acl/logout")

    @contextlib.asynccontextmanager
    async def cached_names(self, prepare: Callable[..., Any]) -> AsyncIterator[Callable[..., Any]]:
        """Yields a function that asks for a name by its number, some time after the event."""

        async def ask(number: int, patience: float = PATIENCE) -> None:
            await resolver.ask(f"svc{number}.service.consul", A, True, patience)

        await self.catalog()
        event = await prepare(self)
        with self.site.resolver() as resolver:
            for number in 2 * list(range(self.site.machines)):
                await ask(number)
            await event()
            await asyncio.sleep(AFTER_SECONDS)
            yield ask

    def packets(self) -> int:
        """Returns the packets with data that the client has sent to the server's port of RPC."""
        text = via.sockets(f"src {self.site.client.address} and dport = :8300")
        return sum(map(int, re.findall(r"data_segs_out:(\d+)", text)))

    async def calls(self, prepare: Callable[..., Any]) -> Figure:
        """The questions follow each other, so each call needs one or two packets of its own."""
        async with self.cached_names(prepare) as ask:
            before = self.packets()
            for number in range(self.site.machines):
                await ask(number)
            return ((self.packets() - before) / self.site.machines,)

    async def silent(self, prepare: Callable[..., Any]) -> Figure:
        server = self.site.stage.head
        async with self.cached_names(prepare) as ask:
            server.pause()
            try:
                begun = time.monotonic()
                await ask(0, SILENT_PATIENCE)
                return ((time.monotonic() - begun) * 1e3,)
            finally:
                server.resume()


class Setting(NamedTuple):
    """A cluster. Its catalog has --nodes nodes, divided by `divisor`."""

    measures: Callable[[LargeCluster, argparse.Namespace], Any]
    is_secure: bool
    divisor: int = 1
    flags: tuple[str, ...] = ()


class Part(NamedTuple):
    row: str
    name: str
    setting: Setting
    measure: Callable[[Any], Awaitable[Figure]]
    units: list[tuple[str, int]]
    targets: tuple[float, ...]  # for the first units

    @property
    def title(self) -> str:
        return f"{self.row}: {self.name}"


SECURED, PLAIN = Setting(Scale, True, 10), Setting(Scale, False)
STORE = Setting(Store, False, flags=STORE_FLAGS)
MIB, CPU = [("MiB server", 0), ("MiB client", 0)], [("CPU ms", 2)]
EVENTS = {"a write": Scale.local_check, "a logout": Scale.logout}


def after(event: str) -> list[Part]:
    """Heartbeats are packets too, so the target of no call for each name is a little above 0."""
    row, prepare = "cached-dns", EVENTS[event]
    calls = lambda scale: scale.calls(prepare), [("packets each", 2)], (0.05,)
    silent = lambda scale: scale.silent(prepare), [("ms", 1)], (10,)
    return [
        Part(row, f"after {event}", SECURED, *calls),
        Part(row, f"after {event}, server silent", SECURED, *silent),
    ]


PARTS = [
    Part("tokens", "one folder", SECURED, Scale.tokens, [("MiB both", 0), *MIB], (40,)),
    *(part for event in EVENTS for part in after(event)),
    Part("watchers", "memory", PLAIN, Scale.watchers, MIB, (125, 125)),
    Part("server-watch", "a change", PLAIN, Scale.server_watch, CPU, (40,)),
    Part("connect-watch", "a change", PLAIN, Scale.connect_watch, [*CPU, ("KiB sent", 2)], (3,)),
    Part("query-dns", "a question", PLAIN, Scale.query_dns, [("CPU ms", 3)], (0.1,)),
    Part("query-dns", "without servers", PLAIN, Scale.query_alone, [("failures", 0)], (0,)),
    Part("backup", "of the store", STORE, Store.backup, [("s", 1), ("MiB", 0)], (8,)),
    Part("rewrites", "for a byte", STORE, Store.rewrites, [("B written", 1), ("PUTs", 0)], (17,)),
    Part("deleted", "memory", STORE, Store.deleted, [("MiB server", 0), ("MiB before", 0)], (100,)),
]
ROWS = [*dict.fromkeys(part.row for part in PARTS), *dataplane.ROWS]


async def measure(
    site: LargeCluster, parts: list[Part], options: argparse.Namespace
) -> dict[str, Any]:
    """Returns the figure of each part, or a text that says why it has failed."""
    measures, figures = parts[0].setting.measures(site, options), {}

    async def one(part: Part) -> Figure:
        if part is not parts[0] and isinstance(measures, Scale):
            await asyncio.to_thread(measures.restart)
        if part is parts[0]:
            await measures.server.calibrate()
        try:
            return await part.measure(measures)
        finally:
            for connection in site.connections:
                connection.close()

    for part in parts:
        try:
            figures[part.title] = await site.phase(part.title, one(part))
        except AssertionError as error:
            figures[part.title] = str(error)
    return figures


def on_stage(kind: str, parts: list[Part], options: argparse.Namespace) -> dict[str, Any] | str:
    setting = parts[0].setting
    stage = BenchCluster(kind, 1, 1, setting.is_secure)
    site = LargeCluster(stage, options.nodes // setting.divisor, NAMES[kind])
    for agent in stage.agents:
        agent.flags += setting.flags
    try:
        stage.set_up([])
        return asyncio.run(measure(site, parts, options))
    except AssertionError as error:
        return str(error)
    finally:
        stage.end()


def lines(rows: list[str], kinds: list[str], options: argparse.Namespace) -> Iterator[Any]:
    """Yields the arguments of report(). The targets hold for the default sizes."""
    is_default = all(getattr(options, name) == size for name, size in SIZES.items())
    wanted = (part for part in PARTS if part.row in rows)
    for _, group in itertools.groupby(wanted, lambda part: part.setting):
        parts = list(group)
        of = {kind: on_stage(kind, parts, options) for kind in kinds}
        for part in parts:
            yield part.title, samples_of(of, part.title), part.units, part.targets * is_default
    yield from dataplane.lines(rows, kinds, options)
