#!/usr/bin/env python3
"""Runs the commands of the README as they are printed, and checks its counts of lines."""

import re
from pathlib import Path

from harness import network
from harness.manual import HAS_STARTED, PROGRAM, follow, report, step
from harness.programs import ROOT
from harness.tap import Tap

TOLERANCE = 0.05
FOLDERS = "catalogd common dnsd gossipd healthd httpd proconsul raftd".split()
# The audit shows an agent that the user alice has started. The test itself is root.
ALICE = """
{ echo alice:x:60123:60123::/:/bin/sh; cat /etc/passwd; } >passwd
mount --bind passwd /etc/passwd
sudo() { "$@"; }
"""
AS_ALICE = "setpriv --reuid=alice --regid=60123 --clear-groups"


def make_run(shell):
    """The build is mounted, because the folders above it may be closed to alice."""
    for folder in (shell.home.parent, shell.home):
        folder.chmod(0o755)
    step(shell, f"{ALICE}mkdir build; mount --bind {PROGRAM.parent} build", "")
    step(shell, f"{AS_ALICE} build/proconsul agent -dev -ui >agent.log &", "")
    shell.run(HAS_STARTED)


def counts_of_lines():
    page = Path(ROOT, "README.md").read_text()
    shown = dict(re.findall(r"(?m)^\| (\w+) \|.* \| ([\d,]+) \|$", page))
    shown |= {name: count for count, name in re.findall(r"([\d,]+) lines of `(\w+)/`", page)}
    assert sorted(shown) == FOLDERS, shown
    for name, count in shown.items():
        lines = sum(path.read_bytes().count(b"\n") for path in Path(ROOT, name).rglob("*.[ch]"))
        error = abs(int(count.replace(",", "")) - lines)
        assert error <= TOLERANCE * lines, f"{name}/ has {lines:,} lines, and not {count}"


def main():
    with Tap() as tap:
        tap.test("README.md gives the lines of each folder", counts_of_lines)
        if why := network.can_unshare():
            tap.skip("the commands of README.md", why)  # they use 127.0.0.1
            return
        report(tap, "README.md", follow("README.md", make_run))


if __name__ == "__main__":
    main()
