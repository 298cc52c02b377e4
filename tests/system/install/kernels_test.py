#!/usr/bin/env python3
"""The files of `make dist` take the walk in emulated machines.

One is arm64, one has no Landlock, and one has Landlock's rights for UDP and Unix sockets. Only a
whole machine has the seccomp and Landlock of its kernel. Arguments select machines by name.
"""

import functools
import os
import re
import shutil
import sys
import zipfile

from walks import LACKS, WALK, cases_pass_on

from harness.emulator import console_lines, libraries_copy
from harness.programs import BUILD
from harness.tap import Tap

DIST = BUILD / "dist"
NEWEST = "debian14-amd64"  # also runs the test of Landlock's rights
# The name in tests/lib/tool, and what the kernel must say of itself.
MACHINES = {
    "debian12-arm64": r"Linux 6\.1\.\S+ aarch64 with Landlock",
    "debian11-amd64": r"Linux 5\.10\.\S+ x86_64 without Landlock",
    NEWEST: r"Linux \S+ x86_64 with Landlock",
}
SCRIPT = """
[ ! -d /rights ] || LD_LIBRARY_PATH=/rights /rights/privsep_landlock_test
/walk consul
echo "the walk has ended with $?"
"""


def fill(name, root):
    """Adds the program and the walk to the machine's root."""
    architecture = name.partition("-")[2]
    archives = sorted(DIST.glob(f"consul_*_linux_{architecture}.zip"), key=os.path.getmtime)
    assert archives, f"{DIST} has no zip for {architecture}; run `make dist`"
    with zipfile.ZipFile(archives[-1]) as files:
        os.chmod(files.extract("consul", root / "usr/local/bin"), 0o755)
    shutil.copy(WALK, root)
    if name == NEWEST:
        program = BUILD / "tests/common/privsep_landlock_test"
        (root / "rights").mkdir()
        shutil.copy(program, root / "rights")
        libraries_copy([program], root / "rights")


def walks(tap, name):
    others = cases_pass_on(tap, console_lines(name, functools.partial(fill, name), SCRIPT))
    assert re.search(f"kernel: {MACHINES[name]}\n", others), "this is another kernel"
    assert name != NEWEST or re.search(r"ABI is \d\d", others), "Landlock is older than ABI 10"
    assert "the walk has ended with 0\n" in others, "the walk has failed, or has not ended"
    assert (LACKS in others) == ("without" in MACHINES[name]), "status has the wrong warnings"


def main():
    os.umask(0o022)
    with Tap() as tap:
        for name in sys.argv[1:] or MACHINES:
            tap.prefix = f"{name}: "
            tap.test("the whole walk passes on this kernel", walks, tap, name)


if __name__ == "__main__":
    main()
