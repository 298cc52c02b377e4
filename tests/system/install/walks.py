"""What the tests share that take the walk in another place, such as an emulated machine."""

import re
import shutil
from pathlib import Path

from harness.programs import BUILD
from harness.supervisors import PROGRAMS

WALK = Path(__file__).resolve().parents[2] / "lib/walk"

LACKS = "is running with an incomplete sandbox: "  # the walk prints this warning of `status`


def programs_copy(folder):
    """Copies the programs of the ordinary build, and the walk."""
    for file in (WALK, *(BUILD / name for name in PROGRAMS)):
        shutil.copy(file, folder)


def cases_pass_on(tap, lines, may_skip=None):
    """Passes on the cases of a walk, and returns its other lines. A skipped case counts as
    failed, unless it matches the pattern `may_skip`."""
    others = ""
    for line in map(str.rstrip, lines):
        if case := re.fullmatch(r"(ok|not ok) \d+ - (.*)", line):
            is_whole = "# skip" not in line or (may_skip and re.search(may_skip, line))
            tap.case(case[1] == "ok" and bool(is_whole), case[2].replace("#", "-"))
        else:
            tap.note(line.removeprefix("# "))
            others += line + "\n"
    return others
