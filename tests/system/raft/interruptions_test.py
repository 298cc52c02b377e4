#!/usr/bin/env python3
"""Gives two equal clusters the same random calls, and interrupts one of them between the calls.

The answers to the calls, all reads, and the events that handlers get must agree. The clusters are
a server with a client, three servers, or an agent with -dev. interrupted_calls.py has the calls,
and interruptions.py the interruptions and what Consul forgets too.

The steps follow from the seed alone. A failure prints them, and the command that replays them.
Without a seed, the short form runs.
"""

import argparse
import collections
import random
from collections.abc import Callable
from typing import NamedTuple

import interrupted_calls as calls
from interrupted_clusters import KINDS, ComparedCluster
from interruptions import FORGOTTEN, INTERRUPTIONS

from harness import network
from harness.cases import CasePool
from harness.federation import Federation
from harness.seeded import shuffled
from harness.tap import Tap
from harness.waits import NotYet, wait_for

CALLS_A_ROUND = 6
DIFFERENCES_SHOWN = 12
# The short form has one seed, and leaves these daemons to the other kinds of clusters.
SHORT_SEED, SHORT_SKIPS = 1, {"servers": ["healthd", "httpd", "dnsd"]}


class Step(NamedTuple):
    action: Callable
    agent: str
    arguments: dict
    is_call: bool = True

    def __str__(self):
        words = " ".join(f"{key}={value!r}" for key, value in self.arguments.items())
        return (
            f"{'' if self.is_call else 'INTERRUPTION '}{self.action.__name__} {self.agent} {words}"
        )


def draw_steps(rng, kind, passes):
    """Yields a round of calls before each interruption. A pass has every interruption once.

    Whatever the seed, each agent has a sidecar from the API and a later one from a file through
    all interruptions, and loses the first at the end. An event follows each interruption, because
    a handler that has this event has also got any that were repeated."""
    names = KINDS[kind]
    draws = shuffled(rng, [row for row in calls.CALLS for _ in range(row[1])])
    rows = [row for row in INTERRUPTIONS if kind in row[2]]
    for name in names:
        yield Step(calls.register_service, name, {"service": "old", "has_sidecar": True})
        yield Step(calls.add_to_file, name, {"service": "filed", "has_sidecar": True})
    for session in calls.SESSIONS:
        fields = {"session": session, "behavior": "release", "checks": ["serfHealth"]}
        yield Step(calls.create_session, rng.choice(names), fields)
    yield Step(calls.fire_event, names[0], {})
    for _ in range(passes):
        for interruption, arguments, _ in rng.sample(rows, len(rows)):
            for _ in range(CALLS_A_ROUND):
                call, _, choices = next(draws)
                drawn = {key: rng.choice(values) for key, values in choices.items()}
                yield Step(call, rng.choice(names), drawn)
            yield Step(interruption, rng.choice(names), arguments, is_call=False)
            yield Step(calls.fire_event, rng.choice(names), {})
    for name in names:
        yield Step(calls.deregister_service, name, {"service": "old"})


def surplus(items, others):
    """Returns the items that remain once each of the others has removed one that equals it."""
    rest = list(items)
    for other in others:
        if other in rest:
            rest.remove(other)
    return rest


def differences(calm, interrupted, place):
    """Yields a line for each place in which two values differ."""
    if isinstance(calm, dict) and isinstance(interrupted, dict):
        for key in {**calm, **interrupted}:
            pair = calm.get(key, "nothing"), interrupted.get(key, "nothing")
            yield from differences(*pair, f"{place} / {key}")
    elif isinstance(calm, list) and isinstance(interrupted, list) and len(calm) == len(interrupted):
        for number, pair in enumerate(zip(calm, interrupted, strict=True)):
            yield from differences(*pair, f"{place} / {number}")
    elif calm != interrupted:
        if isinstance(calm, list) and isinstance(interrupted, list):
            calm, interrupted = surplus(calm, interrupted), surplus(interrupted, calm)
            place += " has in addition"
        yield f"{place}: {calm!r:.400} when calm, but {interrupted!r:.400} when interrupted"


def require_equal(calm, interrupted, place):
    lines = list(differences(calm, interrupted, place))
    if lines:
        raise NotYet("\n".join([f"{len(lines)} differences:", *lines[:DIFFERENCES_SHOWN]]))


class Run:
    def __init__(self, calm, interrupted):
        self.calm, self.interrupted = self.clusters = calm, interrupted
        self.history, self.counts = [], collections.Counter()

    def compare_reads(self):
        def agree():
            calm, interrupted = (c.read_all() for c in self.clusters)
            require_equal(calm, interrupted, "reads")
            return calm

        self.counts["compared reads"] += len(wait_for("all reads agree", agree))

    def call(self, number, step):
        calm, interrupted = (
            c.comparable(step.action(c, c.agents[step.agent], number, **step.arguments))
            for c in self.clusters
        )
        self.history[-1] += f" -> {calm!r:.60}"
        require_equal(calm, interrupted, "the answer")
        self.counts["calls"] += 1

    def interrupt(self, step):
        step.action(self.interrupted, self.interrupted.agents[step.agent], **step.arguments)
        self.interrupted.settle()
        for _, causes, forget in FORGOTTEN:
            if (step.action, step.arguments) in causes:
                forget(self.calm, self.interrupted, step.agent)
        self.compare_reads()
        self.counts["interruptions"] += 1

    def play(self, steps, skipped):
        for c in self.clusters:
            c.await_start()
        self.compare_reads()
        for number, step in enumerate(steps, 1):
            if any(words in str(step) for words in skipped):
                continue
            self.history.append(f"{number}: {step}")
            if step.is_call:
                self.call(number, step)
            else:
                self.interrupt(step)
        self.compare_reads()
        for c in self.clusters:
            c.f.check_no_crash()


def play_seed(loopback, kind, seed, options):
    """Returns the figures of a run."""
    rng = random.Random(f"{kind} {seed}")
    keeps_tokens = kind != "dev" and rng.random() < 0.5
    steps = list(draw_steps(rng, kind, options.passes))
    skipped = options.skip + (SHORT_SKIPS.get(kind, []) if options.seed is None else [])
    first = 10 + 10 * list(KINDS).index(kind)  # not 127.0.0.1, which every sidecar names
    # With both families of addresses, an even distance gives equal agents the same family.
    with Federation(loopback, first) as one, Federation(loopback, first + 4) as other:
        run = Run(*(ComparedCluster(f, kind, keeps_tokens) for f in (one, other)))
        try:
            run.play(steps, skipped)
        except Exception as error:
            tails = [f"{a.name}: {x}" for a in other.agents for x in a.logged().splitlines()[-8:]]
            flags = [f"--cluster={kind}", f"--passes={options.passes}"]
            flags += [f"--skip={words!r}" for words in skipped]
            replay = f"replay: tests/system/raft/interruptions_test.py {seed} 1 {' '.join(flags)}"
            cause = f"{type(error).__name__}: {error}"
            raise AssertionError("\n".join([*tails, *run.history, cause, replay])) from error
    return ", ".join(f"{count} {what}" for what, count in sorted(run.counts.items()))


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("seed", type=int, nargs="?", help="the first seed")
    parser.add_argument("count", type=int, nargs="?", default=1, help="the number of seeds")
    parser.add_argument("--cluster", choices=KINDS, action="append", help="only this kind")
    parser.add_argument("--passes", type=int, default=1, help="times that each interruption comes")
    parser.add_argument("--skip", action="append", default=[], help="omit steps with these words")
    options = parser.parse_args()
    network.private()
    loopback = network.Loopback()
    with Tap() as tap, CasePool(len(KINDS)) as pool:
        first = SHORT_SEED if options.seed is None else options.seed
        for seed in range(first, first + options.count):
            kinds = options.cluster or KINDS
            runs = {kind: pool.submit(play_seed, loopback, kind, seed, options) for kind in kinds}
            for kind, run in runs.items():
                if tap.test(f"interruptions change nothing: {kind}, seed {seed}", run.result):
                    tap.note("figure: " + run.result())


if __name__ == "__main__":
    main()
