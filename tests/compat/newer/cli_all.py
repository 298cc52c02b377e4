#!/usr/bin/env python3
"""The scenarios of cli.py, judged as a script would: by exit status and standard output."""

import sys
import tempfile
from pathlib import Path

from alike import Alike
from cli import PURE, compare_worlds, results_of

from harness.cases import CasePool


def without_errors(result):
    """A command's result is its status, its output, and its errors."""
    return result[:2] if isinstance(result, tuple) and len(result) == 3 else result


alike = Alike("cli")
with tempfile.TemporaryDirectory(prefix="compat-cli.") as folder:
    Path(folder).chmod(0o755)
    with CasePool() as pool:
        sides = list(pool.map(lambda name: results_of(name, folder, None), PURE))
sides = [[(name, without_errors(result)) for name, result in side] for side in sides]
compare_worlds(alike, PURE[-1], *sides)
sys.exit(alike.done())
