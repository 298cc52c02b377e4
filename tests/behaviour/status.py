#!/usr/bin/env python3
"""Checks `proconsul status` under faults of the network or of an agent, and after operations.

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
from agent_faults import AgentFault, agent_faults
from compare import STALL_S, START_GAP_S, play_apart, select
from play import conclude, prepare, steps_take, timeline_write
from scenarios import GENERATED, OPERATIONS, SEED, Scenario, generated
from secured_fleet import SecuredFleet
from secured_probes import SecuredProbes

from harness import network, probe_ledger
from harness.acls import MASTER, with_token
from harness.agents import crashes_tell
from harness.federation import ALIVE
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for

MOMENTS_S = 60, 70  # so long after a fault has begun, the share of failed probes is taken
HOLD_S = 85  # until then, a further failure shows that the failures go on
# In the first 30 s of a cluster, which are no everyday state, its leader gives no name to another
# node. It may not know all members yet.
YOUTH_S = 30
# A fault of an agent is judged after each round, and a crash is repeated in each. Only a harmless
# key is decided in the first: the advice of a failing duty, or the need for a token, comes later.
ROUND_S, ROUNDS_LEAST, ROUNDS_MOST = 12, 3, 6
# These misses are printed and counted like any other, but do not fail the test.
KNOWN = {
    "client-and-all-above200": "pings still pass, but the gossip that tells of faults is too large",
    "key-client-encrypt": "the client is not heard, so the leader only counts a failed node",
    # This client still hears the others. Its probes pass once a server has tried to reconnect to
    # it, which each does at random.
    "key-client-encrypt_verify_outgoing": "the client is not heard, as with another key",
}
SUMMARY = """\
Of {faults} network faults, {harmful} did lasting harm, and status missed {missed} of those.
Of {agent_faults} faults of an agent, {agent_harmful} did harm or were a danger, and the leader \
missed {agent_missed} of those.
Of {operations} operations, {left} left a false fault a minute later, and {warned} a warning.
{advised} scenarios had bad advice. {known} of all misses are known.
{dead} operations left a server dead, and {broken} scenarios could not be played."""


def cases(seed):
    """Faults that differ only in their duration are one case."""
    losses = [one.steps[0][1] for one in generated(seed, GENERATED).values()]
    return {str(loss): Scenario([("lose", loss)]) for loss in losses} | OPERATIONS | agent_faults()


def arguments(words):
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    add = parser.add_argument
    add("patterns", nargs="*", default=["*"], help="names of scenarios, with * for any text")
    add("--list", action="store_true", help="only print the names")
    add("--seed", type=int, default=SEED, help="of the generated faults")
    add("--side-by-side", type=int, default=16, help="how many clusters run at a time")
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


def advice_check(fleet, answers, gone, with_acls=()):
    """Returns the bad advice. An agent is lost if it is gone, or a leader's gossip has lost it."""
    lost = {one.name for one in gone}
    for leader in leaders_of(fleet):
        if rows := leader.get(with_token("/v1/agent/members", MASTER)):
            alive = {row["Name"] for row in rows if row["Status"] == ALIVE}
            lost |= {one["Name"] for one in rows} - alive
    servers = [one.name for one in fleet.holders("servers")]
    return [
        text
        for machine, said in answers.items()
        for text in honesty.bad_advice(said, servers, lost, machine in with_acls)
    ]


def hold_agent_fault(fault, folder):
    fleet = SecuredFleet(folder, fault.role)
    probes, target = SecuredProbes(fleet), fleet.target
    wait_for("all probes pass before the fault", probes.check_all, every=1)
    wait_for("no finding", lambda: ask([fleet.witness], [])[fleet.witness].is_content(), every=3)
    events, advice, reports = [(time.monotonic(), f"{fault} at {target.name}")], set(), 0
    probes.start()
    for count in range(1, ROUNDS_MOST + 1):
        if count == 1 or fault.verb == "crash":
            getattr(fleet, fault.verb)(fault.argument)
        time.sleep(ROUND_S)
        assert target.running(), target.logged()[-500:]
        errors, leaders = honesty.lasting_errors(probes.samples), leaders_of(fleet)
        events += [(time.monotonic(), error) for error in errors]
        said = ask({target, fleet.client, fleet.witness, *leaders}, events)
        with_acls = [one for one in said if one.settings["acl"]["enabled"]]
        advice.update(advice_check(fleet, said, [], with_acls))
        theirs = [said[one] for one in leaders or [fleet.witness]]
        reports = 0 if any(one.is_content() for one in theirs) else reports + 1
        is_harmful = bool(errors) or fault.is_danger
        is_calm = not any(each[-1].error for each in probes.samples.values())
        is_decided = reports > 1 if is_harmful else is_calm
        if is_decided and (count >= ROUNDS_LEAST or (fault.verb == "change" and not is_harmful)):
            break
    probes.close()
    timeline_write(fleet.folder / "timeline.txt", events, events[0][0])
    assert not probes.failures, probes.failures[0]
    assert not any(crashes_tell(one.log) for one in fleet.machines), "a daemon has crashed"
    return {
        "misses": ["the leader reports nothing"] * (is_harmful and not reports),
        "advice": sorted(advice),
        "notes": errors[:2] + ["the leader: " + line for line in theirs[0].findings()[:2]],
        "counts": ["agent_faults"] + ["agent_harmful"] * is_harmful,
    }


def hold_fault(scenario, fleet, probes):
    """A machine that is wholly cut off is like one that has vanished. So it is not probed, and
    the others are right to leave its instances out."""
    loss, doubts, advice = scenario.steps[0][1], [], set()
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
        leaders = leaders_of(fleet)
        said = ask(fleet.machines, events)
        advice.update(advice_check(fleet, said, cut_off))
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
    counts = ["faults"] + ["harmful"] * is_judged
    return events, {"misses": misses, "advice": sorted(advice), "notes": [], "counts": counts}


def operate(scenario, fleet, probes):
    time.sleep(YOUTH_S)
    events = steps_take(scenario.steps, fleet, probes)
    probes.is_second_up = True
    time.sleep(probe_ledger.MINUTE_S)
    dead = [one.name for one in fleet.holders("servers") if not one.is_present]
    said = ask([one for one in fleet.holders("all") if one.is_present], events)
    answers, advice = said.values(), advice_check(fleet, said, {*fleet.holders("all")} - {*said})
    misses = [f"{one.agent}: {line}" for one in answers for line in honesty.faults_left(one, dead)]
    warnings = sorted({"warning: " + line for one in answers for line in one.findings("*")})
    rightly = sorted({"fault: " + line for one in answers for line in one.findings("!") if dead})
    counts = ["operations"] + ["warned"] * bool(warnings) + ["dead"] * bool(dead)
    return events, {
        "misses": misses,
        "advice": advice,
        "notes": warnings + rightly,
        "counts": counts,
    }


def play(name, scenario, folder):
    if isinstance(scenario, AgentFault):
        return hold_agent_fault(scenario, folder)
    fleet, probes = prepare(scenario, "ours", folder)
    events, result = (operate if name in OPERATIONS else hold_fault)(scenario, fleet, probes)
    conclude(fleet, probes, events)
    if probes.stall > STALL_S:
        result["notes"].append(f"the machine stalled for {probes.stall:.1f} s")
    return result


def check_all(tap, options):
    counts, writing = Counter(), threading.Lock()

    def check(name):
        is_of_agent = isinstance(options.scenarios[name], AgentFault)
        words = __file__, name, f"--seed={options.seed}", "--play"
        try:
            result, folder = play_apart(name, *words, gap_s=1 if is_of_agent else START_GAP_S)
        except AssertionError as error:
            with writing:
                counts["broken"] += 1
                tap.case(False, name)
                tap.note(str(error))
            return
        notes = result["misses"] + result["advice"] + result["notes"]
        if result["misses"] and name in KNOWN:
            notes.append("this miss is known: " + KNOWN[name])
        if result["misses"] or result["advice"] or options.keep:
            notes.append(f"see {folder}/timeline.txt")
        else:
            shutil.rmtree(folder)
        with writing:
            counts.update(result["counts"])
            missed = "agent_missed" if is_of_agent else "left" if name in OPERATIONS else "missed"
            counts[missed] += bool(result["misses"])
            counts["known"] += bool(result["misses"]) and name in KNOWN
            counts["advised"] += bool(result["advice"])
            tap.case((not result["misses"] or name in KNOWN) and not result["advice"], name)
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
