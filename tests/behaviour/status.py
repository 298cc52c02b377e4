#!/usr/bin/env python3
"""Checks `proconsul status` under lasting network faults, and after everyday operations.

README.md describes it. The output is TAP, with one case for each scenario.
"""

import argparse
import json
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import honesty
from compare import STALL_S, play_apart, select
from play import conclude, prepare, steps_take
from scenarios import GENERATED, OPERATIONS, SEED, Scenario, generated

from harness import network, probe_ledger
from harness.programs import OURS
from harness.tap import Tap

MOMENTS_S = 60, 70  # so long after a fault has begun, the share of failed probes is taken
HOLD_S = 85  # until then, a further failure shows that the failures go on
# In the first 30 s of a cluster, which are no everyday state, its leader gives no name to another
# node. It may not know all members yet.
YOUTH_S = 30
# These misses are printed and counted like any other, but do not fail the test.
KNOWN = {
    "client-and-all-above200": "pings still pass, but the gossip that tells of faults is too large",
}
SUMMARY = """\
Of {faults} network faults, {harmful} did lasting harm, and status missed {missed} of those.
Of {operations} operations, {left} left a false fault a minute later, and {warned} a warning.
{dead} operations left a server dead, and {broken} scenarios could not be played."""


def cases(seed):
    """Faults that differ only in their duration are one case."""
    losses = [one.steps[0][1] for one in generated(seed, GENERATED).values()]
    return {str(loss): Scenario([("lose", loss)]) for loss in losses} | OPERATIONS


def arguments(words):
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    add = parser.add_argument
    add("patterns", nargs="*", default=["*"], help="names of scenarios, with * for any text")
    add("--list", action="store_true", help="only print the names")
    add("--seed", type=int, default=SEED, help="of the generated faults")
    add("--side-by-side", type=int, default=12, help="how many clusters run at a time")
    add("--keep", action="store_true", help="keep the logs of all runs, not only of failed ones")
    add("--play", help=argparse.SUPPRESS)
    options = parser.parse_args(words)
    options.scenarios = select(parser, cases(options.seed), options.patterns)
    return options


def sleep_until(moment):
    time.sleep(max(0, moment - time.monotonic()))


def ask(machines, events):
    """Run `status` as the operators of these machines would. Returns the answers by machine."""

    def run(machine):
        words = OURS, "status", "-run-dir=" + machine.find_run_dir()
        done = subprocess.run(words, capture_output=True, text=True, timeout=60)
        text = done.stdout + done.stderr
        events.append((time.monotonic(), f"status at {machine.name}:\n{text}"))
        return honesty.Said(machine.name, done.returncode, text)

    with ThreadPoolExecutor() as pool:
        return dict(zip(machines, pool.map(run, machines), strict=True))


def leaders_of(fleet):
    servers = fleet.holders("servers")
    return [one for one in servers if one.get("/v1/status/leader", 2) == one.host + ":8300"]


def hold_fault(scenario, fleet, probes):
    """A machine that is wholly cut off is like one that has vanished. So it is not probed, and
    the others are right to leave its instances out."""
    loss, doubts = scenario.steps[0][1], []
    cut_off = [one for role, one in fleet.roles.items() if honesty.is_cut_off(loss, role)]

    def samples_of(machine):
        return [one for each in probes.callers if each.machine is machine for one in each.samples]

    for machine in cut_off:
        machine.set_present(False)
    events = steps_take(scenario.steps, fleet, probes)
    begun, misses, is_judged = time.monotonic(), [], bool(cut_off)
    for seconds in MOMENTS_S:
        sleep_until(begun + seconds)
        shares = {
            one: honesty.failed_share(samples_of(one), time.monotonic()) for one in fleet.machines
        }
        failing = [one for one, share in shares.items() if share > honesty.SHARE_MAX]
        if not failing and not cut_off:
            continue
        leaders = leaders_of(fleet)
        said = ask({*failing, *cut_off, *leaders}, events)
        theirs = [said[one] for one in leaders]
        for one in cut_off:
            found = honesty.misses_of_cut_off(said[one], theirs)
            misses += [f"after {seconds} s, {one.name} is cut off, but {text}" for text in found]
        for one in failing:
            head = f"after {seconds} s, {shares[one]:.0%} of the probes at {one.name} fail, but "
            found = honesty.misses_of_failing(said[one], theirs)
            doubts.append((one, time.monotonic(), [head + text for text in found]))
    while time.monotonic() < begun + HOLD_S and not all(
        honesty.goes_on(samples_of(one), moment) for one, moment, _ in doubts
    ):
        time.sleep(1)
    for one, moment, found in doubts:
        if honesty.goes_on(samples_of(one), moment):
            misses, is_judged = misses + found, True
    return events, {"misses": misses, "notes": [], "counts": ["faults"] + ["harmful"] * is_judged}


def operate(scenario, fleet, probes):
    time.sleep(YOUTH_S)
    events = steps_take(scenario.steps, fleet, probes)
    probes.is_second_up = True
    time.sleep(probe_ledger.MINUTE_S)
    dead = [one.name for one in fleet.holders("servers") if not one.is_present]
    answers = ask([one for one in fleet.holders("all") if one.is_present], events).values()
    misses = [f"{one.agent}: {line}" for one in answers for line in honesty.faults_left(one, dead)]
    warnings = sorted({"warning: " + line for one in answers for line in one.findings("*")})
    rightly = sorted({"fault: " + line for one in answers for line in one.findings("!") if dead})
    counts = ["operations"] + ["warned"] * bool(warnings) + ["dead"] * bool(dead)
    return events, {"misses": misses, "notes": warnings + rightly, "counts": counts}


def play(name, scenario, folder):
    fleet, probes = prepare(scenario, "ours", folder)
    events, result = (operate if name in OPERATIONS else hold_fault)(scenario, fleet, probes)
    conclude(fleet, probes, events)
    if probes.stall > STALL_S:
        result["notes"].append(f"the machine stalled for {probes.stall:.1f} s")
    return result


def check_all(tap, options):
    counts, writing = Counter(), threading.Lock()

    def check(name):
        try:
            result, folder = play_apart(name, __file__, name, f"--seed={options.seed}", "--play")
        except AssertionError as error:
            with writing:
                counts["broken"] += 1
                tap.case(False, name)
                tap.note(str(error))
            return
        notes = result["misses"] + result["notes"]
        if result["misses"] and name in KNOWN:
            notes.append("this miss is known: " + KNOWN[name])
        if result["misses"] or options.keep:
            notes.append(f"see {folder}/timeline.txt")
        else:
            shutil.rmtree(folder)
        with writing:
            counts.update(result["counts"])
            counts["left" if name in OPERATIONS else "missed"] += bool(result["misses"])
            tap.case(not result["misses"] or name in KNOWN, name)
            tap.note("\n".join(notes))

    with ThreadPoolExecutor(options.side_by_side) as pool:
        list(pool.map(check, options.scenarios))
    tap.note(SUMMARY.format_map(counts))


def main(words):
    options = arguments(words)
    if options.list:
        print("\n".join(options.scenarios))
        return
    if options.play:
        print(json.dumps(play(*options.scenarios.popitem(), options.play)))
        return
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # the clusters die with this process
    with Tap() as tap:
        if why := network.can_unshare():
            tap.skip("status tells the truth", why)
        else:
            check_all(tap, options)


if __name__ == "__main__":
    main(sys.argv[1:])
