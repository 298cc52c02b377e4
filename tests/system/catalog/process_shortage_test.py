#!/usr/bin/env python3
"""A check that cannot start for want of processes fails, and `status` names the shortage."""

import contextlib
import resource
import subprocess
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import is_content, until
from harness.lookups import lookup
from harness.processes import table
from harness.tap import Skip
from harness.users import Lock
from harness.waits import soon, wait_for

FAILS = "s1 has a failing task: running checks: "
USUAL = resource.getrlimit(resource.RLIMIT_NPROC)[0]


def register(server, **check):
    check = {"Interval": "1s", "Status": "warning", **check}
    service = {"Name": "db", "Address": "127.0.0.1", "Check": check}
    server.call("PUT", "agent/service/register", service)


def result(server, field="Status"):
    return server.call("GET", "agent/checks")["service:db"][field]


def limit(server, name, count):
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


def no_script(f):
    """a service whose script cannot be forked leaves DNS and loses its lock, and returns"""
    server = f.server("ours", "s1", "dc1", enable_script_checks=True)
    is_content(server)
    register(server, Args=["true"])
    wait_for("db", lambda: server.get("/v1/health/service/db?passing"))
    Lock(server, Checks=["service:db"])
    same(len(lookup(server, "db")[1]), 1)

    assert limit(server, "healthd-runner", 0)
    wait_for("the end of the spares", lambda: not limit(server, "healthd-keeper", 0), every=0.5)
    soon(lambda: lookup(server, "db")[1], [])
    soon(lambda: server.call("GET", "kv/lock")[0].get("Session"), None)
    # Only a check that has failed at once has the error of its run.
    contains(result(server, "Output"), "true: resource temporarily unavailable")
    contains(result(server, "Output"), "the limit on the number of processes has been reached")
    until(
        server,
        "duty-fails",
        FAILS
        + "the process that runs scripts: the limit on the number of processes has been reached",
    )

    limit(server, "healthd-runner", USUAL)
    soon(lambda: len(lookup(server, "db")[1]), 1)
    is_content(server)


def no_prober(f):
    """a check whose prober cannot be forked keeps its result for a while, and then fails"""
    server = f.server("ours", "s1", "dc1")
    is_content(server)
    healthd, cause = (
        server.daemon("healthd"),
        "cannot start healthd-prober: out of memory, or too many processes",
    )
    assert limit(server, "healthd-runner", 0)
    register(server, TCP=f"{server.host}:8500")
    server.wait_for_log(cause)
    same(result(server), "warning")
    until(server, "duty-fails", FAILS + "healthd-prober: " + cause)
    soon(lambda: result(server), "critical")
    contains(result(server, "Output"), cause)

    limit(server, "healthd-runner", USUAL)
    soon(lambda: result(server), "passing")
    same(server.daemon("healthd"), healthd)


if __name__ == "__main__":
    run_cases(no_script, no_prober)
