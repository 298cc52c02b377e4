#!/usr/bin/env python3
"""Runs programs of this folder with consul_version = "1.22", against Consul 1.14.3.

    newer.py [NAME...]                    compares with the answers in newer/recorded/
    LIVE=1 newer.py [NAME...]             compares with the program, as `make check-release` does
    LIVE=1 RECORD=1 newer.py [NAME...]    also records its answers

A NAME is that of a program here or in newer/, without ".py". Deliberate differences are in
newer/differences.txt, and the fields of Consul after 1.14.3 in newer/added.txt; alike.py
explains both. Bodies are compared as JSON, so the order of members does not count.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

from harness.programs import newer_consul
from harness.tap import Tap

HERE = Path(__file__).resolve().parent
NEEDS = "# needs "
RECORDED = [
    # HTTP
    *("today", "http_api", "acl_objects", "config_entries", "intentions"),
    # DNS and the command line
    "cli_short",
    "dns_short",
    # Checks
    "exchanges",
]
# These take too long for `make check`.
ONLY_LIVE = [
    # HTTP
    *("filter", "query", "txn"),
    # DNS and the command line
    "cli_all",
    "cli_scripts",
    "dns",
]


def run(name, real, needed):
    """Run one program, and add the masks that it needs to a set. It fails with all that it
    prints, except the cases that pass."""
    path = HERE / f"newer/{name}.py"
    environment = os.environ | {
        "COMPAT_NEWER": "1",
        "CONSUL_REAL": real,
        "PROCONSUL_CONSUL_VERSION": "1.22",
        "PYTHONPATH": f"{HERE}:{HERE}/lib",
        "RECORD": os.environ.get("RECORD", "") if name in RECORDED else "",
    }
    done = subprocess.run(
        [sys.executable, path if path.exists() else HERE / path.name],
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        errors="replace",
    )
    lines = done.stdout.splitlines()
    needed.update(line.removeprefix(NEEDS) for line in lines if line.startswith(NEEDS))
    told = [line for line in lines if not line.startswith(("ok ", "1..", NEEDS))]
    assert done.returncode == 0, "\n".join(told)
    print(*told, sep="\n", flush=True)


def masks_check(needed):
    lines = (HERE / "newer/differences.txt").read_text(encoding="utf-8").splitlines()
    masks = {line.split("\t")[1] for line in lines if re.match(r"\w+\t~", line)}
    assert masks <= needed, "listed, and needed no more:\n" + "\n".join(sorted(masks - needed))


def main(names, is_live):
    real = newer_consul() if is_live else ""
    needed = set()
    with Tap() as tap:
        for name in names or RECORDED + ONLY_LIVE * is_live:
            tap.test(f"{name} answers as Consul 1.14.3 does", run, name, real, needed)
        if is_live and not names:
            tap.test("each mask of differences.txt is needed", masks_check, needed)


if __name__ == "__main__":
    main(sys.argv[1:], os.environ.get("LIVE") == "1")
