#!/usr/bin/env python3
"""Kills a cluster of three, makes seeded damages at two servers, and starts all again.

No acknowledged write may be lost. The servers must elect a leader exactly if the rule of
raftd/core/repair.h allows one. PAIRS_SEEDS (200) is the number of pairs, and PAIRS_FIRST (0) the
first seed.
"""

import os
import random
import re
import shutil
from collections import Counter
from pathlib import Path
from typing import NamedTuple

from harness import damage, network, raft
from harness.conditions import own_fault
from harness.tap import Tap
from harness.waits import wait_for

PAIRS_PER_COPY = 10
WHOLE, OWING, BLIND = "whole", "knows its end", "blind"


class Log(NamedTuple):
    """A server's log. The server votes only for a log that reaches `end`, a term and an index."""

    kind: str
    end: tuple = ()


def copy_make(trial, number):
    """Write more, kill all, and keep their data. In each fourth copy one server lacks writes.

    Returns whether that is so."""
    rng = random.Random(number)
    has_laggard = number % 4 == 3
    trial.start()
    leader, _, laggard = trial.roles()
    for _ in range(3):
        trial.write(leader, rng.randrange(5, 30), rng.choice([20, 300, 3000, 9000]))
    wait_for("a snapshot", lambda: all(map(damage.newest_snapshot, trial.servers)) or more(trial))
    for server in trial.servers:
        # A planned end moves the write-ahead log into raft.db.
        if rng.random() < 0.5:
            server.stop()
            server.start()
        trial.wait_until_whole(server)
    trial.write(leader, rng.randrange(1, 10))
    for server in trial.servers:
        trial.check_one(server)
    if has_laggard:
        laggard.kill()
        trial.write(leader, 5)
    for server in trial.servers:
        server.pause()
    trial.cluster.stop()
    for server in trial.servers:
        damage.forget(server)
        folder_copy(server.data, server.data + ".copy")
    return has_laggard


def more(trial):
    trial.write(trial.servers[0], 1)


def folder_copy(source, target):
    shutil.rmtree(target, ignore_errors=True)
    network.run("cp", "-a", source, target)


def copy_put_back(trial):
    trial.cluster.stop()
    for server in trial.servers:
        folder_copy(server.data + ".copy", server.data)
        Path(server.log).write_text("")


def log_of(server):
    """Returns None until the server has loaded its log."""
    assert server.running(), f"{server.name} refuses to start"
    stats = (server.get("/v1/agent/self") or {}).get("Stats", {}).get("raft")
    if not stats or not int(stats.get("term", 0)) + damage.is_incomplete(server):
        return None
    if not damage.is_incomplete(server):
        return Log(WHOLE, (int(stats["last_log_term"]), int(stats["last_log_index"])))
    found = own_fault(server, "log-incomplete")
    if not found:
        return None
    owed = re.search(r"reaches entry (\d+) of term (\d+)", found["Cause"])
    return Log(OWING, (int(owed[2]), int(owed[1]))) if owed else Log(BLIND)


def may_elect(logs):
    """Does a whole server get a quorum, with its own vote?"""
    return any(
        sum(voter.kind != BLIND and voter.end <= candidate.end for voter in logs) >= 2
        for candidate in logs
        if candidate.kind == WHOLE
    )


def has_leader(trial):
    return any("election won" in Path(s.log).read_text(errors="replace") for s in trial.servers)


def outcome(trial):
    """Returns "elects", or the logs that explain why nobody can be elected, or None for now."""
    if has_leader(trial):
        return "elects"
    logs = [log_of(server) for server in trial.servers]
    return logs if all(logs) and not may_elect(logs) else None


def elects_nobody(trial):
    def elections():
        return sum(map(raft.elections, trial.servers))

    begun = elections()
    wait_for("two more elections", lambda: has_leader(trial) or elections() >= begun + 2)
    assert not has_leader(trial), "a server was elected against the rule"


def pair(tap, trial, seed):
    """Returns the outcome in words."""
    rng = random.Random(seed)
    copy_put_back(trial)
    victims = rng.sample(trial.servers, 2)
    for victim in victims:
        how = rng.choice([damage.garble, damage.garble, damage.shorten])
        tap.note(f"seed {seed}: {victim.name}: {how(victim, rng)}")
    trial.cluster.start()
    found = wait_for("a leader, as the rule allows", lambda: outcome(trial))
    if found != "elects":
        elects_nobody(trial)
        return "elects nobody: " + ", ".join(sorted(log.kind for log in found))
    wait_for("a consistent read", lambda: trial.has_all(victims[0], "consistent"))
    for victim in victims:
        trial.check_one(victim)
        wait_for("a whole log", lambda v=victim: not damage.is_incomplete(v))
    salvages = sum(Path(victim.data, "raft/damaged.txt").exists() for victim in victims)
    return f"elects after {salvages} salvages"


def run(tap, trial, seeds):
    outcomes = Counter()
    for seed in seeds:
        if seed == seeds[0] or seed % PAIRS_PER_COPY == 0:
            if seed != seeds[0]:
                copy_put_back(trial)
            has_laggard = copy_make(trial, seed // PAIRS_PER_COPY)
        said = pair(tap, trial, seed) + "; one server lagged" * has_laggard
        tap.note(f"seed {seed} {said}")
        outcomes[said] += 1
    for said, count in sorted(outcomes.items()):
        tap.note(f"{count:4} {said}")
    harmless = sum(count for said, count in outcomes.items() if "after 0" in said)
    assert harmless <= len(seeds) * 2 // 3, "too few damages were noticed"


def main():
    network.private()
    first = int(os.environ.get("PAIRS_FIRST", "0"))
    seeds = range(first, first + int(os.environ.get("PAIRS_SEEDS", "200")))
    trial = damage.Trial(network.Loopback())
    with Tap() as tap:
        try:
            if not tap.test(f"{len(seeds)} pairs of damages lose no write", run, tap, trial, seeds):
                tap.note("\n".join(trial.cluster.tails(40)))
        finally:
            trial.cluster.end()


if __name__ == "__main__":
    main()
