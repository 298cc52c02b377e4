#!/usr/bin/env python3
"""Has porcupine judge planted histories, and a short run of chaos.py in which daemons stay
away or restart and the leader hands over. FAULT_SEED gives the run another seed."""

import dataclasses
import os
import random
import tempfile

import chaos
import porcupine
from histories import BAD, GOOD, NEVER, any_history, get, put

from harness import network
from harness.linearizability import Op, check_key
from harness.setups import tool_or_skip
from harness.tap import Tap

RUN = [
    "--seconds=22",
    "--faults=away_daemon,restart_daemon,transfer_leader",
    "--targets=leader:catalogd,leader:raftd,follower:catalogd",
    "--without=shared",
]


def source_is_clean():
    changes = porcupine.go("gofmt", "-d", ".")
    assert not changes, changes
    porcupine.go("go", "vet", ".")


def is_refused(ops, folder, why, limit="1m"):
    try:
        porcupine.check(ops, folder, limit)
    except AssertionError as error:
        assert why in str(error), str(error)
    else:
        raise AssertionError("it was let through")


def agrees_with_ours(folder):
    histories = {str(seed): any_history(random.Random(seed)) for seed in range(1000)}
    histories |= {name: ops for name, ops in GOOD.items() if ops}
    ops = [dataclasses.replace(op, key=key) for key, ops in histories.items() for op in ops]
    found = porcupine.verdicts(ops, folder)
    for key, ops in histories.items():
        assert found[key] == ("Ok" if check_key(ops).fine else "Illegal"), f"{key}: {found[key]}"


def timeout_is_no_pass(folder):
    """Only a search through all sets of the 60 writes shows that none explains the read."""
    ops = [put(n, NEVER, f"v{n}") for n in range(60)] + [get(60, 61, "z")]
    is_refused(ops, folder, "k is Unknown", "100ms")


def stale_read_is_found(ops, folder):
    """Add to a real history a last read of a value that was overwritten."""
    puts = [op for op in ops if op.kind == "put" and op.returned is not None]
    old = next(a for a in puts if any(a.key == b.key and a.returned < b.invoked for b in puts))
    ops = [op for op in ops if op.key == old.key]
    end = max(op.returned or op.invoked for op in ops)
    stale = Op("get", old.key, answer=(old.value, None), invoked=end + 1, returned=end + 2)
    is_refused([*ops, stale], folder, f"{old.key} is Illegal")


def real_run(tap, folder):
    options = chaos.arguments([*RUN, "--seed", os.environ.get("FAULT_SEED", "1")])
    tap.note(f"seed {options.seed}")
    run, bad_before = chaos.Chaos(options, tap.note), tap.bad
    try:
        if tap.test("a cluster works while daemons stay away and restart", run.run):
            tap.test("no write is lost, and every read is linearizable", run.check_history)
            tap.test("no term has two leaders", run.check_leaders)
            tap.test("all servers have the same state", run.check_equal)
            tap.test("each stream of changes replays to that state", run.check_streams)
            tap.test("porcupine passes the history", run.check_porcupine)
            tap.test("caught: a stale read in that history", stale_read_is_found, run.ops, folder)
        if tap.bad > bad_before:
            tap.note("\n".join(run.cluster.tails(40)))
    finally:
        run.end()


def main():
    tool_or_skip("porcupine")
    porcupine.program()
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory() as folder:
        tap.test("the Go source passes gofmt and go vet", source_is_clean)
        for name, ops in BAD.items():
            tap.test("caught: " + name, is_refused, ops, folder, "k is Illegal")
        tap.test(
            "good and random histories are judged as by linearizability.py",
            agrees_with_ours,
            folder,
        )
        tap.test("a search that runs out of time is no pass", timeout_is_no_pass, folder)
        tap.test("an empty history is no pass", is_refused, [], folder, "the history is empty")
        real_run(tap, folder)


if __name__ == "__main__":
    main()
