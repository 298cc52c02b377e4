#!/usr/bin/env python3
"""A check that cannot start for want of processes is the agent's failure."""

import contextlib
import resource
import subprocess
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import same
from harness.conditions import is_content, until
from harness.processes import table
from harness.tap import Skip
from harness.waits import soon, wait_for

FAILS = "s1 fails at a duty: running checks: "


def register(server, **check):
    body = {"Name": "web", "Interval": "1s", "Status": "warning", **check}
    server.call("PUT", "agent/check/register", body)


def status(server):
    return server.call("GET", "agent/checks")["web"]["Status"]


def no_process(f):
    """a script that cannot be forked keeps its result, and runs again afterwards"""
    server = f.server("ours", "s1", "dc1", enable_script_checks=True)
    is_content(server)
    register(server, Args=["true"])
    soon(lambda: status(server), "passing")

    def limit(name, count):
        """Returns whether a process has that name. Its own user needs no capability for this."""
        pids = [pid for pid in server.pids() if table().get(pid, (0, ""))[1] == name]
        for pid in pids:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                words = Path(f"/proc/{pid}/status").read_text().split()
                user, group = (int(words[words.index(key) + 1]) for key in ("Uid:", "Gid:"))
                if user == 0:
                    raise Skip("root has no limit on processes")
                command = ["prlimit", f"--pid={pid}", f"--nproc={count}:"]
                subprocess.run(command, user=user, group=group, check=False)
        return bool(pids)

    assert limit("healthd-runner", 0)
    wait_for("the end of the spare processes", lambda: not limit("healthd-keeper", 0), every=0.5)
    until(server, "duty-fails", FAILS + "the runner of scripts: the limit on processes is reached")
    same(status(server), "passing")
    limit("healthd-runner", resource.getrlimit(resource.RLIMIT_NPROC)[0])
    is_content(server)


if __name__ == "__main__":
    run_cases(no_process)
