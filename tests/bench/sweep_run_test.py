#!/usr/bin/env python3
"""Every step of the sweep works beside Consul 1.14.3, and a planted slowdown fails it."""

import os
import re
import subprocess
import tempfile
from pathlib import Path

import sweep_table

from harness.comparisons import contains, same
from harness.programs import PROGRAM, ROOT, fetch_newer
from harness.tap import Tap

# Stands in for the program, and wastes about a second before one command.
SLOWED = f"""#!/bin/sh
[ "$1" != members ] || head -c 400M /dev/zero | sha256sum >/dev/null
exec {PROGRAM} "$@"
"""


def swept(pattern, **environment):
    command = [ROOT + "/tests/bench/bench.py", "--rounds=1", "--sweep-machines=10"]
    command += ["--sweep", pattern, "sweep"]
    return subprocess.run(command, capture_output=True, text=True, env=os.environ | environment)


def all_steps():
    done = swept("")
    same(re.findall(r".*FAILED.*", done.stdout) + done.stderr.splitlines(), [])
    same(done.stdout.count(" us large "), len(sweep_table.timed(sweep_table.load())))


def planted():
    plain = swept("^members$")
    assert plain.returncode == 0, plain.stdout + plain.stderr
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "proconsul").write_text(SLOWED)
        Path(folder, "proconsul").chmod(0o755)
        slowed = swept("^members$", PROCONSUL_BUILD=folder)
    same(slowed.returncode, 1)
    same(set(re.findall(r"(?m)^sweep: (\S+) .*MISSED", slowed.stdout)), {"members"})
    contains(slowed.stdout, "# sweep, the worst: ")


fetch_newer()
with Tap() as tap:
    tap.test("each step gives its figures", all_steps)
    tap.test("a command that wastes time fails the sweep", planted)
