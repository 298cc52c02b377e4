"""The load of the row `large-site` that goes through the client agent (README.md).

Changes and DNS questions are sent on schedule, whether or not the earlier ones have an answer.
A change carries a mark with a serial number, by which a watcher knows what it has seen.
"""

import asyncio
import collections
import contextlib
import itertools
import json
import random
import re
import time
from collections.abc import AsyncIterator, Coroutine, Iterator
from typing import Any

import members
from site_calls import DNS_PATIENCE, PATIENCE, PTR, A, Answer, Connection, Failed, Resolver, reverse
from site_stage import EACH, PROMETHEUS, TRAEFIK, WRITER, LargeCluster, address_of, passing, persist

WRITES_OPEN_MAX = 500  # with the probe. Further changes are left out, which lowers their rate.
DEPLOY_EVERY = 5  # Of so many changes one is a new version of an instance.
QUESTIONS_PER_SECOND = 100  # One of them is for a PTR record.
LOCKS, LOCK_SECONDS = 5, 0.5
PROBE_SECONDS = 1
WAIT = 120  # seconds of a blocking query
PROMETHEUS_SECONDS = 30  # its refresh_interval
TRAEFIK_SECONDS = 15  # its refreshInterval
ROUTED_EVERY = 20  # Traefik routes to one of so many services.
DECODED_PER_SECOND = 50e6  # bytes of JSON; a watcher asks again only when it has decoded a list
BURST = 100  # requests that are sent at once after this program was held up
SUBSCRIBERS = 16  # watches that begin at a time
SERVICE, SERVICES, CHECKS = "health/service", "catalog/services", "health/state/any"
MARK = re.compile(rb"mark(\d+)\.")
PROBE = re.compile(rb"probe(\d+)\.")


async def ticks(seconds: float, is_catching_up: bool = False) -> AsyncIterator[int]:
    """Yields at once, and then at this interval."""
    due = time.monotonic()
    for number in itertools.count():
        yield number
        now = time.monotonic()
        due = due + seconds if is_catching_up else max(due + seconds, now)
        if due > now or not is_catching_up or number % BURST == 0:
            await asyncio.sleep(due - now)


class Tally:
    """The seconds that requests and changes took, and the failures, by their kind."""

    def __init__(self) -> None:
        self.seconds: dict[str, list[float]] = collections.defaultdict(list)
        self.failures: collections.Counter[tuple[str, str]] = collections.Counter()

    def failed(self, kind: str) -> int:
        return sum(count for (of, _), count in list(self.failures.items()) if of == kind)

    def milliseconds(self, kind: str) -> tuple[float, float, float]:
        """Returns the median, the 99th percentile and the maximum."""
        ordered = sorted(self.seconds[kind]) or [0.0]
        median, high = (ordered[int(len(ordered) * share)] for share in (0.5, 0.99))
        return median * 1e3, high * 1e3, ordered[-1] * 1e3


class Watch:
    """A blocking query, and the changes that it has yet to see."""

    def __init__(self, kind: str, connection: Connection, path: str, wait: int = WAIT) -> None:
        self.kind, self.connection, self.index, self.answers = kind, connection, 0, 0
        self.path, self.patience = f"/v1/{path}{'?&'['?' in path]}wait={wait}s", wait + PATIENCE
        self.is_waiting, self.has_answer = False, asyncio.Event()
        self.unseen: dict[int, float] = {}  # when each was sent, by its serial number

    async def ask(self) -> Answer:
        self.is_waiting, path = self.index > 0, f"{self.path}&index={self.index}"
        try:
            answer = await self.connection.ask("GET", path, None, self.patience)
        finally:
            self.is_waiting = False
        self.index, self.answers = answer.index, self.answers + 1
        self.has_answer.set()
        return answer


def instances_check(answer: Answer) -> None:
    if (count := answer.body.count(b'"Service":{')) != EACH:
        raise Failed(f"{count} instances instead of {EACH}")


class Load:
    def __init__(self, site: LargeCluster, rate: float, list_pause: float) -> None:
        self.site, self.rate, self.list_pause = site, rate, list_pause
        self.tally, self.random, self.serial = Tally(), random.Random(1), itertools.count(1)
        self.tasks: set[asyncio.Task[None]] = set()
        self.mistakes: list[BaseException] = []
        self.writers = [site.connect(WRITER) for _ in range(WRITES_OPEN_MAX)]
        self.failing: collections.deque[int] = collections.deque()
        self.changing: set[int] = set()  # the services with a change that has no answer yet
        self.services: list[Watch] = []
        self.lists = [Watch(path, site.connect(TRAEFIK), path) for path in (SERVICES, CHECKS)]

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        def on_done(task: asyncio.Task[None]) -> None:
            self.tasks.remove(task)
            if not task.cancelled() and (mistake := task.exception()):
                self.mistakes.append(mistake)

        self.tasks.add(task := asyncio.create_task(work))
        task.add_done_callback(on_done)
        return task

    @contextlib.contextmanager
    def timed(self, kind: str) -> Iterator[None]:
        """Counts a request and swallows its failure. One that is given up counts with its age."""
        begun = time.monotonic()
        try:
            yield
        except Failed as error:
            self.tally.failures[kind, str(error)] += 1
        finally:
            self.tally.seconds[kind].append(time.monotonic() - begun)

    def seen(self, watch: Watch, latest: float) -> None:
        for serial in [serial for serial in watch.unseen if serial <= latest]:
            self.tally.seconds[watch.kind].append(time.monotonic() - watch.unseen.pop(serial))

    async def follow(self, watch: Watch, interval: float) -> None:
        async for _ in ticks(interval):
            pause = 1.0  # after a failure
            with self.timed("watch"):
                index, answer = watch.index, await watch.ask()
                mark = MARK if watch.kind == SERVICE else PROBE
                marks = mark.findall(answer.body) if watch.unseen else ()
                self.seen(watch, max(map(int, marks), default=0))
                if watch.kind == SERVICE and answer.index != index:
                    watch.unseen.clear()  # An earlier change has woken it, and now it pauses.
                    instances_check(answer)
                pause = answer.size / DECODED_PER_SECOND
            await asyncio.sleep(pause)

    async def subscribe(self) -> None:
        """Starts all watchers, and returns when each has had an answer."""

        async def begin(watch: Watch, interval: float) -> None:
            self.spawn(self.follow(watch, interval))
            await watch.has_answer.wait()

        async def some() -> None:
            for number in left:
                path = f"{SERVICE}/svc{number}?stale"
                self.services.append(Watch(SERVICE, self.site.connect(PROMETHEUS), path))
                await begin(self.services[-1], self.prometheus_seconds)

        left = iter(range(self.site.machines))
        await persist(self.writers[-1], "PUT", "/v1/catalog/register", probe(0))
        names = Watch(SERVICES, self.site.connect(PROMETHEUS), SERVICES + "?stale")
        await begin(names, self.prometheus_seconds)
        await asyncio.gather(*(some() for _ in range(SUBSCRIBERS)))
        for watch in self.lists:
            await begin(watch, self.list_pause)

    @property
    def prometheus_seconds(self) -> float:
        """A small site has few services, which would all be pausing nearly all of the time."""
        return min(PROMETHEUS_SECONDS, self.site.machines / self.rate)

    async def register(self, kind: str, body: object, serial: int, watches: list[Watch]) -> None:
        connection, is_written = self.writers.pop(), False
        for watch in watches:
            watch.unseen[serial] = time.monotonic()
        with self.timed(kind):
            await connection.ask("PUT", "/v1/catalog/register", body)
            is_written = True
        self.writers.append(connection)
        for watch in () if is_written else watches:
            watch.unseen.pop(serial, None)

    def is_free(self, instance: int) -> bool:
        """Two open changes of one service could overtake each other, and so hide a mark."""
        return instance % self.site.machines not in self.changing

    def any_instance(self) -> int:
        numbers = (self.random.randrange(self.site.machines * EACH) for _ in itertools.count())
        return next(filter(self.is_free, numbers))

    def change(self, serial: int) -> tuple[int, dict[str, Any]]:
        """Returns an instance and its change. A check that fails recovers some changes later."""
        is_deploy, mark = serial % DEPLOY_EVERY == 0, f"mark{serial}."
        is_due = len(self.failing) > self.site.machines // 10 and self.is_free(self.failing[0])
        number = self.failing.popleft() if is_due and not is_deploy else self.any_instance()
        body = self.site.instance(number, mark)
        body["Check"]["Output"] += " " + mark
        if not is_deploy:
            del body["Service"]
        if not is_deploy and not is_due:
            body["Check"]["Status"] = "critical"
            self.failing.append(number)
        return number, body

    async def changes(self) -> None:
        """A change counts for the watch of its service only if that is not in its pause."""

        async def send(service: int, body: object, serial: int) -> None:
            waiting = [one for one in self.services[service : service + 1] if one.is_waiting]
            await self.register("write", body, serial, waiting)
            self.changing.remove(service)

        async for _ in ticks(1 / self.rate, is_catching_up=True):
            if len(self.changing) < min(self.site.machines, WRITES_OPEN_MAX - 1):
                number, body = self.change(serial := next(self.serial))
                self.changing.add(service := number % self.site.machines)
                self.spawn(send(service, body, serial))

    async def probes(self) -> None:
        async for _ in ticks(PROBE_SECONDS):
            serial = next(self.serial)
            await asyncio.shield(
                self.spawn(self.register("probe", probe(serial), serial, self.lists))
            )

    async def routes(self) -> None:
        connection = self.site.connect(TRAEFIK)
        async for _ in ticks(TRAEFIK_SECONDS):
            with self.timed("read"):
                await connection.ask("GET", "/v1/" + SERVICES)
            for number in range(0, self.site.machines, ROUTED_EVERY):
                with self.timed("read"):
                    instances_check(await connection.ask("GET", f"/v1/{SERVICE}/svc{number}"))

    async def questions(self, resolver: Resolver) -> None:
        async def ask(kind: str, name: str, is_known: bool) -> None:
            with self.timed(kind):
                await resolver.ask(name, PTR if kind == "PTR" else A, is_known, DNS_PATIENCE)

        async for tick in ticks(1 / QUESTIONS_PER_SECOND, is_catching_up=True):
            number = self.random.randrange(self.site.machines)
            second, within = divmod(tick, QUESTIONS_PER_SECOND)
            if within:
                self.spawn(ask("DNS", f"svc{number}.service.consul", True))
                continue
            unknown = f"192.168.{number // 250}.{number % 250}"
            address = (unknown, members.node(number)["Address"], address_of(number))[second % 3]
            self.spawn(ask("PTR", reverse(address), address != unknown))

    async def sessions(self) -> list[str]:
        """Returns a session for each lock. They have no check, so that no overload ends them."""
        request = self.writers[-1], "PUT", "/v1/session/create", {"Checks": []}
        return [json.loads(await persist(*request))["ID"] for _ in range(LOCKS)]

    async def locks(self, session: str) -> None:
        connection, path = self.site.connect(WRITER), f"/v1/kv/leader/{session}"
        await asyncio.sleep(self.random.uniform(0, LOCK_SECONDS))
        async for _ in ticks(LOCK_SECONDS):
            for kind in "acquire", "release":
                with self.timed(kind):
                    if (
                        b"true"
                        not in (await connection.ask("PUT", f"{path}?{kind}={session}")).body
                    ):
                        raise Failed("refused")

    async def lateness(self) -> None:
        """Measures how late this program wakes up, which is part of every time that it takes."""
        while True:
            begun = time.monotonic()
            await asyncio.sleep(0.02)
            self.tally.seconds["late"].append(time.monotonic() - begun - 0.02)

    def unseen(self) -> int:
        return sum(len(watch.unseen) for watch in self.services + self.lists)

    async def settle(self) -> None:
        """Waits until the last changes are written and seen, but at most PATIENCE seconds."""
        async for tick in ticks(0.1):
            if len(self.writers) == WRITES_OPEN_MAX and not self.unseen() or tick > PATIENCE * 10:
                return

    async def end(self) -> None:
        """Ends all requests. Changes that no watcher has seen count with their age."""
        for watch in self.services + self.lists:
            self.seen(watch, float("inf"))
        for task in (tasks := list(self.tasks)):
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        if self.mistakes:
            raise self.mistakes[0]


def probe(serial: int) -> dict[str, Any]:
    """Returns a change that shows near the start of both lists, so the rest need not be read."""
    node, mark = "a-probe", f"probe{serial}."
    return {
        "Node": node,
        "Address": "10.63.0.1",
        "Service": {"Service": node, "Tags": [mark]},
        "Check": passing(node, node) | {"ServiceID": node, "Output": mark},
    }
