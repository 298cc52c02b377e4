#!/usr/bin/python3
"""The benchmark's rows of scale run to their end, at small sizes."""

import subprocess
from pathlib import Path

from harness.tap import Tap

TESTS = Path(__file__).resolve().parent.parent

SIZES = "--tokens 3 --nodes 200 --store-mib 8 --wait-seconds 1"


def runs():
    command = [TESTS / "bench/bench.py", "--systems", "ours", *SIZES.split(), "scale"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0 and "idle: " in done.stdout, done.stdout + done.stderr


with Tap() as tap:
    tap.test("each row gives its figures", runs)
