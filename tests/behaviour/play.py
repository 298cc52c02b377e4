"""Plays one scenario on one program, and turns the results of the probes into figures."""

import contextlib
import hashlib
import itertools
import threading
import time

from ailments import Ailments
from fleet import Fleet
from probes import GRACE_S, LATE_S, LOCK_WAIT_S, PAUSES_S, SPREAD_S, Probes
from readers import Readers

from harness.agents import crashes_tell
from harness.waits import wait_for

METHOD = 1  # Raise this after a change to what a step does, or to what a probe counts.
HEALTH_S = 1  # so long after the first step, one instance of each client goes down
CALM_S = 5  # all is right again when no probe has failed for so long
WATCH_S = 12, 60  # the least and the most time for which the probes go on after the last step


def key_of(scenario):
    """Returns a digest of all that a recording depends on.

    The spread of the pauses matters only where syncs take a fixed time."""
    method = METHOD, HEALTH_S, CALM_S, WATCH_S, PAUSES_S, LATE_S, LOCK_WAIT_S, GRACE_S
    if any(step[0] == "slow_disks" and step[2] for step in scenario.steps):
        method += (SPREAD_S,)
    played = scenario.steps, scenario.settings, scenario.has_remote
    return hashlib.sha256(repr((played, method)).encode()).hexdigest()[:6]


def figures_of(callers, begun, ended):
    """A failed probe counts from its start until the next is due."""
    figures = dict.fromkeys([*PAUSES_S, "missing", "recovery"], 0)
    for caller in callers:
        kind = caller.probe.kind
        for sample in caller.samples:
            if sample.error and sample.ended > begun:
                seconds = sample.ended - sample.begun + PAUSES_S[kind]
                figures[kind] += seconds
                figures["missing"] += seconds * sample.missing * (kind == "dns")
                figures["recovery"] = max(figures["recovery"], sample.ended - ended)
    figures["sessions"] = sum(caller.sessions_lost for caller in callers)
    return {name: round(value) for name, value in figures.items()}


def failures_of(callers):
    """Yields the start and a description of each stretch in which a probe failed in one way."""
    for caller in callers:
        for error, group in itertools.groupby(caller.samples, lambda sample: sample.error):
            if error:
                samples = list(group)
                seconds = samples[-1].ended - samples[0].begun
                yield samples[0].begun, f"  {caller.probe} for {seconds:.0f} s: {error}"


def timeline_write(path, events, begun):
    offset = time.time() - time.monotonic()
    with open(path, "w") as file:
        for at, text in sorted(events):
            clock = time.strftime("%T", time.localtime(at + offset))
            print(f"{clock} {at - begun:5.1f} s {text}", file=file)


def is_calm(probes):
    return probes.have_passed_since(time.monotonic() - CALM_S)


def prepare(scenario, kind, folder):
    """Returns a fleet and its running probes, which all pass.

    The agents end with the namespaces of this process."""
    fleet = Fleet(kind, folder, dict(scenario.settings), scenario.steps)
    fleet.set_up(scenario.has_remote)
    probes = Probes(fleet)
    probes.start()
    time.sleep(GRACE_S + 1)
    wait_for("all probes pass before the first step", lambda: is_calm(probes), every=1)
    return fleet, probes


def steps_take(steps, fleet, probes, *actors):
    """Returns the events for the timeline. The second instances stay down afterwards."""
    roles = ", ".join(f"{role} is {one.name}" for role, one in fleet.roles.items())
    events = [(time.monotonic(), roles)]
    threading.Timer(HEALTH_S, setattr, (probes, "is_second_up", False)).start()
    for verb, *arguments in steps:
        events.append((time.monotonic(), " ".join([verb, *map(str, arguments)])))
        getattr(next(one for one in (fleet, *actors) if hasattr(one, verb)), verb)(*arguments)
    return events


def conclude(fleet, probes, events):
    """Stop the probes, and write timeline.txt."""
    probes.stop()
    path, begun = fleet.folder / "timeline.txt", events[0][0]
    timeline_write(path, [*events, *failures_of(probes.callers)], begun)
    assert not probes.failures, probes.failures[0]
    assert not any(crashes_tell(one.log) for one in fleet.machines), "a daemon has crashed"


def play(scenario, kind, folder):
    """Returns the figures, and leaves the logs and timeline.txt in the folder."""
    fleet, probes = prepare(scenario, kind, folder)
    begun, elections = time.monotonic(), fleet.elections()
    assert elections, "no log tells of the first election"
    readers = Readers(fleet)
    with Ailments(fleet) as ailments:
        events = steps_take(scenario.steps, fleet, probes, readers, ailments)
        ended, probes.is_second_up = time.monotonic(), True
        time.sleep(WATCH_S[0])
        with contextlib.suppress(AssertionError):  # the figure `recovery` tells
            wait_for("calm", lambda: is_calm(probes), WATCH_S[1] - WATCH_S[0], every=1)
    conclude(fleet, probes, events)
    figures = figures_of(probes.callers, begun, ended) | readers.figures | ailments.figures()
    return figures | {"elections": fleet.elections() - elections, "stall": probes.stall}
