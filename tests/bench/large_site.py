"""The row `large-site` of bench.py: three servers and a client under the load of a large site.

site_stage.py makes the cluster, and site_load.py and site_life.py the load
(README.md). One system runs at a time, once. CPU is in per cent of one core, and
memory is that at the end.

A system holds the load if it takes 95 % of the changes, fails at most one request in 1,000,
has no election, keeps its daemons running, and shows every change to its watchers.
"""

import argparse
import asyncio
import functools
import gc
import time
from collections.abc import Iterator
from typing import Any

from acl import MASTER
from site_calls import PATIENCE
from site_life import AT_SERVER, Life
from site_load import CHECKS, SERVICE, SERVICES, Load, Tally, ticks
from site_stage import PHASE_SECONDS, LargeCluster, on_site, samples_of

from harness.agents import Agent

ROWS = ["large-site"]
TIMES = [("median ms", 1), ("p99 ms", 1), ("slowest ms", 0)]
# The kinds of a Tally, and their titles.
TIMED = {
    "write": "a change",
    "acquire": "a lock",
    "DNS": "DNS A",
    "PTR": "DNS PTR",
    SERVICE: "seen in its service",
    SERVICES: "seen in services",
    CHECKS: "seen in state/any",
    AT_SERVER: "seen at a server",
    "login": "a login",
    "logout": "a logout",
    "local check": "a local check",
}
UNITS = {
    "holds the load": [("for s", 0)],
    "achieved": [("changes/s", 1)],
    "CPU": [("% leader", 1), ("% servers", 1), ("% client", 1), ("% all four", 1)],
    "memory": [("MiB leader", 0), ("MiB servers", 0), ("MiB client", 0)],
    "faults": [("elections", 0), ("restarts", 0), ("lost members", 0), ("unseen", 0)],
    "failed requests": [("HTTP", 0), ("DNS", 0)],
    **dict.fromkeys(TIMED.values(), TIMES),
    "state/any is read": [("per minute", 1)],
    "the generator": [("% own CPU", 1), ("ms late", 0)],
}
# These hold for the default sizes, however long the load lasts.
SIZES = {"machines": 10000, "changes": 100, "tokens": 100}
TARGETS = {"memory": (None, None, 600), "a change": (None, None, 100)}

Figures = dict[str, Any]


def term_of(site: LargeCluster) -> int:
    """Returns the highest term of Raft. Each election raises it, also one that nobody wins."""
    path = site.stage.path("/v1/agent/self", MASTER)
    selves = [server.get(path, PATIENCE) for server in site.stage.servers]
    assert any(selves), "no server answers"
    return max(int(one["Stats"]["raft"]["term"]) for one in selves if one)


class Meter:
    """Measures the agents from its making on."""

    def __init__(self, site: LargeCluster) -> None:
        self.site, self.term = site, term_of(site)
        self.leader: Agent = site.stage.wait_for_leader()
        self.cpu, self.own_cpu = site.cpu_seconds(), time.process_time()
        self.processes, self.begun = self.processes_seen(), time.monotonic()

    def processes_seen(self) -> int:
        return sum(map(len, self.site.cpu.values()))

    def by_role(self, of: dict[Agent, float]) -> tuple[float, float, float]:
        return of[self.leader], sum(of[s] for s in self.site.stage.servers), of[self.site.client]

    def shares(self) -> tuple[float, ...]:
        """Returns the CPU of the leader, the servers, the client, all agents, and this program."""
        now, scale = self.site.cpu_seconds(), 100 / (time.monotonic() - self.begun)
        used = {agent: (now[agent] - was) * scale for agent, was in self.cpu.items()}
        own = (time.process_time() - self.own_cpu) * scale
        return *self.by_role(used), sum(used.values()), own

    def progress(self, tally: Tally) -> str:
        writes = tally.seconds["write"]
        cpu = "leader {:.0f}, servers {:.0f}, client {:.0f}, all {:.0f}, generator {:.0f}"
        return (
            f"{len(writes):,} changes, slowest {max(writes, default=0) * 1e3:,.0f} ms; "
            f"{sum(tally.failures.values())} failures; % CPU: {cpu.format(*self.shares())}"
        )

    def aftermath(self, unseen: int) -> Figures:
        site, agents = self.site, self.site.stage.agents
        restarts = self.processes_seen() - self.processes
        memory = self.by_role({agent: agent.alone_mib() for agent in agents})
        lost = site.machines + len(agents) - site.alive(self.leader)
        return {"memory": memory, "faults": (term_of(site) - self.term, restarts, lost, unseen)}


def verdict(figures: Figures, tally: Tally, rate: float) -> str:
    """Returns why the load was not held, or an empty text."""
    (achieved,), (elections, restarts, _, unseen) = figures["achieved"], figures["faults"]
    requests = sum(len(tally.seconds[kind]) for kind in ("write", "DNS", "watch", "read"))
    failed = sum(figures["failed requests"])
    faults = {
        f"only {achieved:.0f} changes a second": achieved < 0.95 * rate,
        f"{failed:,} failed requests": failed > requests / 1000,
        f"{elections} elections": elections,
        f"{restarts} restarts of daemons": restarts,
        f"{unseen:,} changes that a watcher never saw": unseen,
    }
    return ", ".join(text for text, is_so in faults.items() if is_so)


async def last(tally: Tally, seconds: float) -> None:
    """Waits for these seconds, and then until each figure has a sample.

    A short run on a busy machine may end before the first logout. A change need not be seen in
    its service, whose watcher may be pausing.
    """
    await asyncio.sleep(seconds)
    async for tick in ticks(0.1):
        if all(tally.seconds[kind] for kind in TIMED.keys() - {SERVICE}) or tick > PATIENCE * 10:
            return


async def loaded(site: LargeCluster, load: Load, life: Life, seconds: float) -> Figures:
    await life.prepare()
    sessions = await site.phase("making sessions", load.sessions())
    await site.phase("starting watchers", load.subscribe(), lambda: f"{len(load.services):,}")
    await site.phase("starting tasks, and watchers at the servers", life.subscribe())
    meter = await site.phase("finding the leader", asyncio.to_thread(Meter, site))
    tally = load.tally = Tally()
    with site.resolver() as resolver:
        works = load.changes(), load.probes(), load.routes(), load.questions(resolver)
        works += life.settings(), life.logins(), life.local_checks()
        sources = list(map(load.spawn, (*works, *map(load.locks, sessions), load.lateness())))
        progress = functools.partial(meter.progress, tally)
        await site.phase("the load", last(tally, seconds), progress, seconds + PHASE_SECONDS)
        *cpu, own_cpu = await asyncio.to_thread(meter.shares)
        written = len(tally.seconds["write"]) - tally.failed("write")
        took, reads = time.monotonic() - meter.begun, load.lists[1].answers
        for source in sources:
            source.cancel()
        await site.phase("the last answers", load.settle())
    figures = await site.phase("counting", asyncio.to_thread(meter.aftermath, load.unseen()))
    dns = tally.failed("DNS") + tally.failed("PTR")
    return figures | {
        "achieved": (written / took,),
        "CPU": tuple(cpu),
        "failed requests": (tally.failures.total() - dns, dns),
        "state/any is read": ((reads - 1) * 60 / took,),
        "the generator": (own_cpu, tally.milliseconds("late")[2]),
    }


async def measure(site: LargeCluster, options: argparse.Namespace) -> Figures:
    load = Load(site, options.changes, options.list_pause)
    gc.disable()  # A collection among 10,000 watchers would count as a slow write.
    try:
        figures = await loaded(site, load, Life(load, options.tokens), options.site_seconds)
    finally:
        await load.end()
        gc.enable()
        for (kind, why), count in load.tally.failures.most_common(8):
            site.say(f"{count:,} times, {kind}: {why}")
    figures |= {title: load.tally.milliseconds(kind) for kind, title in TIMED.items()}
    why = verdict(figures, load.tally, options.changes)
    return figures | {"holds the load": why or (options.site_seconds,)}


def lines(rows: list[str], kinds: list[str], options: argparse.Namespace) -> Iterator[Any]:
    """Yields the arguments of report()."""
    if "large-site" not in rows:
        return
    work = functools.partial(measure, options=options)
    of = {kind: on_site("large-site", kind, 3, options.machines, work) for kind in kinds}
    is_default = all(getattr(options, name) == size for name, size in SIZES.items())
    for title, units in UNITS.items():
        targets = TARGETS.get(title, ()) * is_default
        yield f"large-site: {title}", samples_of(of, title), units, targets
