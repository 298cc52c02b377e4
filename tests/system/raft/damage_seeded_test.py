#!/usr/bin/env python3
"""Makes seeded damages to the files of a cluster of three, one after the other.

None may give a wrong answer or lose an acknowledged write, and each must be mended without an
operator. DAMAGE_SEEDS (1000) is their number, and DAMAGE_FIRST (0) the first seed.
"""

import os

from harness import damage, network
from harness.tap import Tap


def run(tap, trial, seeds):
    salvages = 0
    trial.start()
    for seed in seeds:
        done, was_salvaged = trial.seeded(seed)
        salvages += was_salvaged
        tap.note(f"seed {seed}: {done}{', salvaged' * was_salvaged}")
    tap.note(f"{salvages} needed a salvage; the others hit nothing that was in use")
    assert salvages >= len(seeds) // 4, "too few damages were noticed"


def main():
    network.private()
    first = int(os.environ.get("DAMAGE_FIRST", "0"))
    seeds = range(first, first + int(os.environ.get("DAMAGE_SEEDS", "1000")))
    trial = damage.Trial(network.Loopback())
    with Tap() as tap:
        try:
            if not tap.test(f"{len(seeds)} damages are mended", run, tap, trial, seeds):
                tap.note("\n".join(trial.cluster.tails(40)))
        finally:
            trial.cluster.end()


if __name__ == "__main__":
    main()
