#!/usr/bin/env python3
"""Runs chaos.py as a short test: three servers and two clients under faults and load.

FAULT_SECONDS (40) is its length, FAULT_SEED its seed; `make chaos` runs longer, and
also spoils files and breaks disks, which damage_test.py and unwritable_server_test.py do here.
Only `make chaos` has shared instances.
"""
import os
import random
import sys

import chaos

from harness import network
from harness.tap import Tap

WITHOUT = [*chaos.DISK_FAULTS, "cannot_write", "shared"]


def main():
    os.environ.setdefault("FAULT_SEED", str(random.randrange(1 << 31)))
    network.private()
    options = chaos.arguments(["--seed", os.environ["FAULT_SEED"],
                               "--seconds", os.environ.get("FAULT_SECONDS", "40"),
                               "--without", ",".join(WITHOUT)])
    with Tap() as tap:
        tap.note(f"seed {options.seed}")
        if not network.is_private():
            tap.skip("partitions, full disks and clocks", network.can_unshare())
        run = chaos.Chaos(options, tap.note)
        try:
            if tap.test("a cluster works while agents are killed, stopped and cut off", run.run):
                tap.test("no write is lost, and every read is linearizable", run.check_history)
                tap.test("no term has two leaders", run.check_leaders)
                tap.test("all servers have the same state", run.check_equal)
                tap.test("each stream of changes replays to that state", run.check_streams)
                tap.test("the client's views have shown each state at its index", run.check_views)
                tap.test("the model of views notices planted faults", run.model.check_planted)
            if tap.bad:
                tap.note("\n".join(run.cluster.tails(40)))
        finally:
            run.end()


if __name__ == "__main__":
    sys.exit(main())
