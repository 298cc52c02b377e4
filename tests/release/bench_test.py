#!/usr/bin/python3
"""The benchmark's rows of scale run to their end, at small sizes, and its counts repeat."""

import os
import platform
import re
import subprocess
from pathlib import Path

from harness.programs import OURS
from harness.tap import Skip, Tap

TESTS = Path(__file__).resolve().parent.parent

SIZES = "--tokens 3 --nodes 200 --store-mib 8 --wait-seconds 1"


def runs():
    command = [TESTS / "bench/bench.py", "--systems", "ours", *SIZES.split(), "scale"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0 and "idle: " in done.stdout, done.stdout + done.stderr


def counts_repeat():
    if platform.machine() != "x86_64":
        raise Skip("needs x86-64")
    command = [TESTS / "bench/bench.py", "--systems", "earlier,ours", "counts"]
    environment = os.environ | {"PROCONSUL_EARLIER": OURS}
    done = subprocess.run(command, capture_output=True, text=True, env=environment)
    ratios = [float(ratio) for ratio in re.findall(r"instructions .* ratio (\S+)", done.stdout)]
    assert len(ratios) >= 10, done.stdout + done.stderr
    assert all(0.9 < ratio < 1.1 for ratio in ratios), done.stdout


with Tap() as tap:
    tap.test("each row gives its figures", runs)
    tap.test("one build gets the same counts twice", counts_repeat)
