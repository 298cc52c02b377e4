#!/usr/bin/env python3
"""The benchmark's rows of scale run to their end, at small sizes. Its counts repeat, and stay
within bounds of those of the previous release."""

import os
import platform
import re
import subprocess
import textwrap
from argparse import Namespace
from pathlib import Path

import bench_cluster
import via

from harness.programs import OURS, previous_commit, tool
from harness.tap import Skip, Tap

TESTS = Path(__file__).resolve().parent.parent

SIZES = "--tokens 3 --nodes 200 --store-mib 8 --wait-seconds 1 --streams 30 --services 10"
COUNT_LINE = r"counts: (.+?) +(instructions|system calls) .*?\[([\d.]+)-.*?\[([\d.]+)-"
CALLS_NOISE = 0.03
# These are multiples of the previous release's counts. Two counts of one build differ by up to 3 %,
# and by 0.5 % for writes.
INSTRUCTIONS_DEFAULT = 1.05
INSTRUCTIONS_MAX = {"KV PUT": 1.02, "registration": 1.02}


def runs():
    command = [TESTS / "bench/bench.py", "--systems", "ours", *SIZES.split()]
    command += ["scale", "read-once"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0 and "idle: " in done.stdout, done.stdout + done.stderr
    assert "a new service, besides sending" in done.stdout, done.stdout
    assert "read-once: gained" in done.stdout, done.stdout


def runs_uncached():
    command = [TESTS / "bench/bench.py", *"--systems ours --rounds 1 txn-large uncached".split()]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0 and "new leaf" in done.stdout, done.stdout + done.stderr


def runs_caches():
    catalog = [write for one in via.SERVICES.items() for write in bench_cluster.instances(*one)]
    with bench_cluster.staged(["ours"], 3, 1, True, catalog) as stages:
        lines = list(via.lines_of_caches(stages, Namespace(rounds=1, seconds=0.1)))
    assert len(lines) == 5, lines
    for title, samples, units in lines:
        (sample,) = samples[via.NAMES["ours"]]
        assert isinstance(sample, tuple) and len(sample) == len(units), f"{title}: {sample}"


def runs_from_source():
    command = [TESTS / "bench/bench.py", *"--systems ours --rounds 1 https-source".split()]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0 and "8300, from source" in done.stdout, done.stdout + done.stderr
    assert "proconsul has the system's OpenSSL" in done.stdout, done.stdout


def counts_beside(program):
    """Returns the counts of that program and of ours, by request and unit."""
    command = [TESTS / "bench/bench.py", "--systems", "earlier,ours", "counts"]
    environment = os.environ | {"PROCONSUL_EARLIER": str(program)}
    done = subprocess.run(command, capture_output=True, text=True, env=environment)
    rows = re.findall(COUNT_LINE, done.stdout)
    assert len(rows) >= 20, done.stdout + done.stderr
    print(textwrap.indent(done.stdout, "# "), end="")
    return {(title, unit): (float(earlier), float(ours)) for title, unit, earlier, ours in rows}


def emulator_require():
    if platform.machine() != "x86_64":
        raise Skip("needs x86-64")


def counts_repeat():
    emulator_require()
    for name, (first, second) in counts_beside(OURS).items():
        assert 0.9 < second / first < 1.1, f"{name}: {first}, then {second}"


def most_allowed(title, unit, earlier):
    if unit == "instructions":
        return earlier * INSTRUCTIONS_MAX.get(title, INSTRUCTIONS_DEFAULT)
    return earlier + max(0.5, earlier * CALLS_NOISE)


def costs_no_more():
    emulator_require()
    if not (folder := tool("optimized:" + previous_commit())).is_dir():
        raise Skip(str(folder))
    excesses = [
        f"{title}: {ours} {unit}, after {earlier}"
        for (title, unit), (earlier, ours) in counts_beside(folder / "proconsul").items()
        if ours > most_allowed(title, unit, earlier)
    ]
    assert not excesses, "\n".join(excesses)


with Tap() as tap:
    tap.test("each row gives its figures", runs)
    tap.test("so do the rows without a cache hit", runs_uncached)
    tap.test("so do the rows that compare the clients' caches", runs_caches)
    tap.test("so does mutual TLS in the build from source", runs_from_source)
    tap.test("one build gets the same counts twice", counts_repeat)
    tap.test("requests take hardly more work than in the previous release", costs_no_more)
