#!/usr/bin/env python3
"""Runs the cluster tests with IPv4 alone, with IPv6, and with both (cluster/network.py).

usage: families_test.py [FAMILY]... [FILE]...

Each file in each family is a case, and its output is kept in BUILD/test-logs/. The files
are those that `make check` runs, and cluster/addresses.py.
"""

import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS), str(TESTS / "cluster")]

import network  # noqa: E402
from agents import OURS  # noqa: E402
from runner.plan import Plan, command_of  # noqa: E402
from tap import Tap  # noqa: E402

FAMILIES = ("ipv4", "ipv6", "both")
LIMIT = 1800  # seconds for one file
# Files that cannot run in a family: the families, the reason, and the files.
LEFT_OUT = [
    ("ipv4 ipv6 both", "it brings its own addresses", "host_names manual"),
    ("ipv6 both", "it is about the host's 127.0.0.1", "authorities resolvers"),
    ("ipv6 both", "the link that delays packets (delay.py) knows only IPv4", "wan_network"),
    ("ipv6 both", "its resolver, an agent, must have an address of loopback", "cloud_srv"),
    (
        "both",
        "it starts agents itself, each bound to one address",
        "backup_manual debug inherited init restarts",
    ),
    (
        "both",
        "it listens at an agent's address, which is on another machine",
        "acl_setup front_restart later_replication mesh_state proxy resume xds",
    ),
    ("ipv6 both", "the benchmark's callers know only IPv4", "crowd"),
    ("ipv6", "its recorded answers are those of an agent with IPv4", "xds_compare"),
    ("both", "it dials all agents from one address", "judge"),
    ("both", "an agent must reach the test at localhost", "cloud cloud_audit threads"),
    ("both", "it reads the sockets of an agent, which is on another machine", "views wan_faults"),
]


def reason_against(family, name):
    return next(
        (
            reason
            for families, reason, names in LEFT_OUT
            if family in families.split() and name.removesuffix("_test.py") in names.split()
        ),
        "",
    )


def files():
    plan = Plan("build", "")
    names = sorted(file.name for file in TESTS.glob("cluster/*_test.py"))
    return ["addresses.py", *(one for one in names if "system" in plan.parts_of("cluster/" + one))]


def run(family, name):
    """Runs a file in namespaces of its own. Returns what went wrong, or an empty text."""
    log = Path(OURS).parent / "test-logs" / f"families-{family}-{name}.log"
    log.parent.mkdir(exist_ok=True)
    # The shell stays as process 1, which adopts the orphans.
    script = 'ip link set lo up && "$@"; exit $?'
    command = [*network.UNSHARE, "sh", "-c", script, "sh", *command_of("cluster/" + name, "")]
    with log.open("w") as out:
        status = subprocess.run(
            ["timeout", "--signal=KILL", str(LIMIT), *command],
            stdout=out,
            stderr=out,
            stdin=subprocess.DEVNULL,
            env={**os.environ, network.MARK: "1", "PROCONSUL_TEST_FAMILY": family},
        ).returncode
    said = log.read_text(errors="replace")
    faults = re.findall(r"(?m)^(?:not ok|# crash: ).*", said)
    if status != 0 or not re.search(r"(?m)^1\.\.[1-9]", said):
        faults.append(f"exit status {status}; see {log}")
    return "\n".join(faults)


def main():
    os.chdir(TESTS.parent)
    families = [word for word in sys.argv[1:] if word in FAMILIES] or FAMILIES
    names = [word for word in sys.argv[1:] if word not in FAMILIES] or files()
    with Tap() as tap, ThreadPoolExecutor(int(os.environ.get("JOBS", "3"))) as pool:
        if why := network.can_unshare():
            tap.skip("the cluster tests in each family", why)
            return
        results = {}
        for name in names:
            for family in families:
                if reason := reason_against(family, name):
                    tap.note(f"{family}: {name} is left out: {reason}")
                else:
                    results[f"{family}: {name}"] = pool.submit(run, family, name)
        for case, result in results.items():
            tap.case(not result.result(), case)
            tap.note(result.result())


if __name__ == "__main__":
    main()
