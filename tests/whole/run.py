#!/usr/bin/env python3
"""One test of the whole: a secured cluster with everything on, under a seed's faults and actions.

It checks four promises:

1. No acknowledged write is lost, and no agent's answers go back, except at a restore.
2. DNS follows the true health of services, and a denial reaches traffic.
3. The cluster recovers by itself when the faults end.
4. `status` names the faulty machine while a promise is broken, and is content again within 70 s
   of the recovery.

docs/developing.md describes it. The output is TAP, with one case for each seed.
"""

import argparse
import os
import platform
import random
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from itertools import islice

from actions import ACTIONS
from fault_run import FaultRun
from faults import FAULTS
from steps import episodes

from harness import network
from harness.envoys import NEWEST, program
from harness.tap import Tap


def arguments(words):
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    add = parser.add_argument
    add("--seed", type=int, default=random.randrange(1 << 31), help="the first seed")
    add("--seeds", type=int, default=1, help="how many seeds to run")
    add("--side-by-side", type=int, default=7, help="how many of them run at a time")
    add("--seconds", type=float, default=300, help="for how long a seed begins new episodes")
    add("--episodes", type=int, help="stop after so many episodes")
    add("--long", type=float, default=0.5, help="the share of episodes that last over 30 s")
    add("--only", default="", help="use only these faults and actions, with commas between")
    options = parser.parse_args(words)
    names = set(options.only.split(",")) if options.only else {*FAULTS, *ACTIONS}
    if not names <= {*FAULTS, *ACTIONS} or not names & {*FAULTS}:
        parser.error(f"--only needs a fault, and knows {', '.join([*FAULTS, *ACTIONS])}")
    options.tables = [
        {name: row for name, row in table.items() if name in names} for table in (FAULTS, ACTIONS)
    ]
    return options


def flags_of(options, seed):
    flags = [f"--seed={seed}", f"--seconds={options.seconds:g}", f"--long={options.long:g}"]
    optional = {"only": options.only, "episodes": options.episodes}
    return flags + [f"--{name}={value}" for name, value in optional.items() if value]


def run_here(tap, options):
    """Run one seed in the namespaces of this process. After a failure its folder is kept."""
    folder = tempfile.mkdtemp(prefix=f"proconsul-whole-{options.seed}-")
    os.chmod(folder, 0o755)
    world, violations = FaultRun(folder, options.seed, tap.note), ["the test itself has failed"]
    try:
        plan = episodes(options.seed, *options.tables, options.long)
        violations = world.run(islice(plan, options.episodes), options.seconds)
    finally:
        if violations:
            tap.note("\n".join(world.tails()))
            again = " ".join(["tests/whole/run.py", *flags_of(options, options.seed)])
            tap.note(f"kept: {folder}; again: {again}")
        world.site.end()
    assert not violations, "\n".join(violations)
    shutil.rmtree(folder)


def run_apart(options, seed):
    """Run one seed in new namespaces. Returns whether it has passed, and its notes."""
    done = subprocess.run(
        [*network.UNSHARE, sys.executable, __file__, *flags_of(options, seed)],
        env={**os.environ, network.MARK: "1"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    lines = [line for line in done.stdout.splitlines() if not line.startswith(("ok ", "not ok "))]
    return done.returncode == 0, "\n".join(line.removeprefix("# ") for line in lines[:-1])


def main(words):
    options = arguments(words)
    seeds = range(options.seed, options.seed + options.seeds)
    with Tap() as tap:
        if why := network.can_unshare() or (platform.machine() != "x86_64" and "needs x86-64"):
            tap.skip("the whole keeps its promises", why)
            return
        program(NEWEST)
        if len(seeds) == 1:
            network.private()
            tap.test(f"seed {options.seed} keeps the promises", run_here, tap, options)
            return
        with ThreadPoolExecutor(options.side_by_side) as pool:
            results = pool.map(lambda seed: run_apart(options, seed), seeds)
            for seed, (has_passed, notes) in zip(seeds, results, strict=True):
                tap.case(has_passed, f"seed {seed} keeps the promises")
                tap.note(notes)


if __name__ == "__main__":
    main(sys.argv[1:])
