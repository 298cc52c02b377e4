#!/usr/bin/env python3
"""A secured server takes the walk under gVisor, which has no Landlock and refuses some limits.

Its /proc hides some of what `audit` reads, so that step need only find no difference.
"""

import subprocess
import tempfile
from pathlib import Path

from walks import LACKS, cases_pass_on, programs_copy

from harness.network import can_unshare
from harness.programs import tool
from harness.tap import Skip, Tap

USERS = {"root": "", "user": "setpriv --reuid=100 --regid=100 --clear-groups"}


def walks(tap, become):
    if why := can_unshare():
        raise Skip(why)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)
        programs_copy(folder)
        script = f"dmesg | head -n 1; WALK_PATIENCE=90 {become} {folder}/walk {folder}/proconsul"
        command = [tool("runsc") / "usr/bin/runsc", f"--root={folder}/state", "--network=none"]
        command += ["--ignore-cgroups", "do", "sh", "-c", script]
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, text=True, cwd="/", **streams) as sandbox:
            others = cases_pass_on(tap, sandbox.stdout, may_skip="audit finds")
    assert "Starting gVisor" in others, "this is another kernel"
    assert sandbox.returncode == 0, "the walk has failed"
    assert LACKS + "Landlock" in others, "status does not say what is missing"


if __name__ == "__main__":
    with Tap() as tap:
        for user, become in USERS.items():
            tap.prefix = f"{user}: "
            tap.test("the whole walk passes under gVisor", walks, tap, become)
