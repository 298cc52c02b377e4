"""A catalogd with a planted crash, and a look at the children of the `snapshot` commands."""

import re
import shutil
from pathlib import Path

from harness.processes import DAEMONS
from harness.programs import BUILD

PLANTED = BUILD / "planted/catalogd"  # see tests/e2e/planted_crash.c


def suite_with(folder: Path, **others: Path) -> str:
    """Fill a new folder with our programs, or others of these names. Returns the command."""
    folder.mkdir()
    for name in "proconsul", "proconsul-parent", "healthd-prober", *DAEMONS:
        shutil.copy(others.get(name, BUILD / name), folder / name)
    return str(folder / "proconsul")


def is_confined(pid: int) -> bool:
    """Returns whether a process is not root's, and has one seccomp filter more than we have."""
    ours, its = (Path(f"/proc/{one}/status").read_text() for one in ("self", pid))
    before, after = (int(re.findall(r"Seccomp_filters:\t(\d+)", text)[0]) for text in (ours, its))
    return after == before + 1 and "Uid:\t0\t" not in its
