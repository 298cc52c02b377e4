#!/usr/bin/env python3
"""tests/lint/harness_use refuses each way around the harness, and accepts its exceptions."""

import subprocess
import sys
import tempfile
from pathlib import Path

from harness.comparisons import contains, same
from harness.tap import Tap

LINTER = Path(__file__).resolve().with_name("harness_use")
NEW = "system/kv/new_test.py"
OTHERS = (
    "system/kv/other_test.py",
    "system/kv/near.py",
    "system/mesh/ca_test.py",
    "system/mesh/beside.py",
    "bench/far.py",
    "harness/federation.py",
)
# A file, its text, and a part of the complaint. Without that part the file must pass.
CASES = (
    (NEW, "import near, os.path; from harness import network", ""),
    (NEW, "import other_test", "import no test"),
    ("harness/new.py", "def f(): from ca_test import sign", "import no test"),
    (NEW, "importlib.import_module('other_test')", "import no test"),
    (NEW, "import runpy", "not by its path"),
    (NEW, "from importlib import util", "not by its path"),
    (NEW, "sys.path[:0] = ['x']", "leave sys.path"),
    (NEW, "from sys import path", "leave sys.path"),
    ("harness/__init__.py", "sys.path += ['x']", ""),
    ("bench/ui.py", "sys.path += ['x']", ""),
    (NEW, "from federation import same", "not from federation"),
    (NEW, "import far", "not from far"),
    (NEW, "import beside", "not from beside"),
    ("harness/new.py", "import far", "not from far"),
    ("harness/new.py", "import federation", "not from federation"),
    ("harness/acls.py", "import near", "not from near"),
    ("harness/new.py", "from harness import federation; from runner import permits", ""),
    ("bench/new.py", "class Site: pass", "the class Site"),
    (NEW, "while busy(): time.sleep(1)", "wait_for()"),
)


def judge(name: str, text: str, complaint: str) -> None:
    with tempfile.TemporaryDirectory() as top:
        for file, content in (dict.fromkeys(OTHERS, "") | {name: text}).items():
            path = Path(top, "tests", file)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(content)
        command = [sys.executable, LINTER, "tests/" + name]
        done = subprocess.run(command, cwd=top, capture_output=True, text=True)
    same((done.returncode, done.stderr), (1 if complaint else 0, ""))
    contains(done.stdout, complaint)


if __name__ == "__main__":
    with Tap() as tap:
        for name, text, complaint in CASES:
            verdict = "refused" if complaint else "accepted"
            tap.test(f"{verdict} in {name}: {text}", judge, name, text, complaint)
