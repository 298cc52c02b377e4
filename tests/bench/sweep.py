"""The row `sweep` of bench.py: the CPU time of every route and command, at two sizes of the state.

README.md has the method and the targets, sweep_steps.txt the steps, and sweep_state.py the state.
"""

import argparse
import collections
import contextlib
import itertools
import re
import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import members
import sweep_table
from results import NAMES, Unable
from sweep_meter import Cost, Meter
from sweep_state import SweptServer
from sweep_table import Step

ROWS = ["sweep"]
GROWTH = 100  # from the small state to the large one
SMALL_MIN = 10  # machines; the steps name some things by their numbers
UNITS = [("us small", 0), ("us large", 0)]
ROUNDS_MIN, ROUNDS_EACH = 3, 3  # the second for each of --rounds
CYCLE_SECONDS = 3  # A cycle that has taken so long ends after ROUNDS_MIN rounds.
SHARE = 0.5  # of Consul's time
CHEAP_US = 1000
GROWTH_ALLOWED = 3  # beyond that of the answer
WORST = 10
SERIAL = itertools.count(1)


class Figure(NamedTuple):
    """What a step has cost one system at one size."""

    samples: list[float]  # in microseconds
    size: int  # of the answer

    @property
    def median(self) -> float:
        return statistics.median(self.samples)


class Simplest(NamedTuple):
    """Consul's microseconds for the two steps of the first cycle."""

    write: float
    read: float


type Outcomes = dict[str, Figure | str]  # by the kind of system; a text tells of a failure
type Figures = dict[str, Outcomes]  # by title


def runs(kind: str, step: Step) -> bool:
    return "ours" not in step.marks or kind in ("ours", "earlier")


def figure_of(costs: list[Cost]) -> Figure:
    """Leaves out the first round, which loads code and fills the cache of tokens."""
    ended = statistics.mean(cost.ended_seconds for cost in costs[1:])
    return Figure([(cost.seconds + ended) * 1e6 for cost in costs[1:]], costs[-1].size)


def cycle_measure(steps: list[Step], meters: dict[str, Meter], rounds: int) -> Figures:
    """The systems take turns, so that a noisy machine affects all alike."""
    costs, failures = collections.defaultdict(list), {}
    until = time.monotonic() + CYCLE_SECONDS
    for done in range(1 + rounds):
        if done > ROUNDS_MIN and time.monotonic() > until:
            break
        serial = next(SERIAL)
        for (kind, meter), step in itertools.product(meters.items(), steps):
            try:
                if runs(kind, step):
                    costs[step, kind].append(meter.cost(step, serial))
            except AssertionError as error:
                failures.setdefault((step, kind), f"{step.line}: {error}")
    figures = {}
    for step in sweep_table.timed([steps]):
        figures[step.title] = {
            kind: failure_of(step, steps, kind, failures) or figure_of(costs[step, kind])
            for kind in meters
            if runs(kind, step)
        }
    return figures


def failure_of(
    step: Step, cycle: list[Step], kind: str, failures: dict[tuple[Step, str], str]
) -> str | None:
    """A step also fails with the setup of its cycle, since it has then timed other work."""
    causes = [*(one for one in cycle if "setup" in one.marks), step]
    return next((failures[one, kind] for one in causes if (one, kind) in failures), None)


def size_measure(cycles: list[list[Step]], kinds: list[str], machines: int, rounds: int) -> Figures:
    def say(text: str) -> None:
        print(
            f"# sweep, {machines:,} machines, {time.monotonic() - begun:.0f} s: {text}", flush=True
        )

    def measure(is_early: bool) -> None:
        for steps in (steps for steps in cycles if ("early" in steps[0].marks) == is_early):
            say(sweep_table.timed([steps])[0].title)
            figures.update(cycle_measure(steps, meters, rounds))

    figures, begun = {}, time.monotonic()
    with contextlib.ExitStack() as held, ThreadPoolExecutor() as pool:
        servers = [SweptServer(kind, machines) for kind in kinds]
        for server in servers:
            held.callback(server.end)
        list(pool.map(SweptServer.begin, servers))
        meters = {one.kind: held.enter_context(contextlib.closing(Meter(one))) for one in servers}
        measure(is_early=True)
        say("filling")
        crowds = [held.enter_context(members.played(machines)) for _ in servers]
        list(pool.map(SweptServer.grow, servers, crowds))
        measure(is_early=False)
    return figures


def target_beside(step: Step, consul: Figure, simplest: Simplest) -> float:
    """Returns half of Consul's time, but all of what its simplest request of that kind costs.

    That part is mostly the kernel's, which wakes the processes and writes to the disk.
    """
    fixed = simplest.read if step.line.startswith("GET") else simplest.write
    target = fixed + SHARE * max(consul.median - fixed, 0)
    return max(target, CHEAP_US) if "manual" in step.marks else target


def target_alone(step: Step, small: Figure, large: Figure) -> float:
    if "linear" in step.marks:
        return GROWTH * small.median
    answer_growth = max(large.size / max(small.size, 1), 1)
    return max(GROWTH_ALLOWED * answer_growth * small.median, CHEAP_US)


def line_of(step: Step, small: Outcomes, large: Outcomes, simplest: Simplest | None) -> Any:
    """Returns the arguments of report(). Only Consul 1.14.3 and proconsul must know each step."""
    samples, targets = {}, ()
    for kind in small:
        if errors := [one for one in (small[kind], large[kind]) if isinstance(one, str)]:
            samples[NAMES[kind]] = errors if kind in ("newer", "ours") else Unable(errors[0])
        else:
            samples[NAMES[kind]] = pairs(small[kind].samples, large[kind].samples)
    measured = [kind for kind in small if type(small[kind]) is type(large[kind]) is Figure]
    if simplest and "newer" in measured:
        targets = [round(target_beside(step, of["newer"], simplest)) for of in (small, large)]
    elif "ours" in measured and "ours" in step.marks:
        targets = [None, round(target_alone(step, small["ours"], large["ours"]))]
    return f"sweep: {step.title}", samples, UNITS, targets


def pairs(small: list[float], large: list[float]) -> list[tuple[float, float]]:
    """The sizes have different numbers of rounds, so each gives its least, median and most."""
    return [(pick(small), pick(large)) for pick in (min, statistics.median, max)]


def worst_tell(sizes: dict[str, Figures]) -> None:
    """Prints the highest ratios to Consul, among the figures that are not cheap."""
    found = []
    for size, figures in sizes.items():
        for title, of in figures.items():
            ours, consul = of.get("ours"), of.get("newer")
            if type(ours) is type(consul) is Figure and ours.median > CHEAP_US:
                found.append((ours.median / consul.median, ours.median, f"{title} ({size})"))
    for ratio, microseconds, title in sorted(found, reverse=True)[:WORST]:
        print(f"# sweep, the worst: {ratio:5.2f} {microseconds:9,.0f} us  {title}")


def cycles_choose(cycles: list[list[Step]], pattern: re.Pattern[str]) -> list[list[Step]]:
    """Returns the first cycle, and those in which a title matches."""

    def matches(steps: list[Step]) -> bool:
        return any(pattern.search(step.title) for step in sweep_table.timed([steps]))

    if not any(map(matches, cycles)):
        raise SystemExit(f"no step of the sweep matches '{pattern.pattern}'")
    return [cycles[0], *filter(matches, cycles[1:])]


def simplest_of(first_cycle: list[Step], figures: Figures) -> Simplest | None:
    found = [figures[step.title].get("newer") for step in first_cycle]
    is_measured = all(isinstance(one, Figure) for one in found)
    return Simplest(*(one.median for one in found)) if is_measured else None


def lines(rows: list[str], kinds: list[str], options: argparse.Namespace) -> Iterator[Any]:
    """Yields the arguments of report()."""
    if "sweep" not in rows:
        return
    cycles = cycles_choose(sweep_table.load(), options.sweep)
    rounds = ROUNDS_EACH * options.rounds
    small, large = (
        size_measure(cycles, kinds, machines, rounds)
        for machines in (max(options.sweep_machines // GROWTH, SMALL_MIN), options.sweep_machines)
    )
    simplest = simplest_of(cycles[0], small)
    for step in sweep_table.timed(cycles):
        if small[step.title]:
            yield line_of(step, small[step.title], large[step.title], simplest)
    worst_tell({"small": small, "large": large})
