#!/usr/bin/env python3
"""Plays the ailments of a client in each way to run it. README.md describes it.

tests/behaviour/each_deployment.py [--way=WAY]... [SHORTAGE...]
"""

import argparse
import contextlib
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import recordings
import verdict
from ailments import WITNESS, Ailments
from deployments import WAYS
from fleet import Fleet
from play import key_of
from scenarios import scenarios
from shortages import SHORTAGES

from harness import docker_engine, network
from harness.agents import Agent
from harness.processes import DAEMONS, table
from harness.programs import tool
from harness.settling import settle
from harness.tap import Skip, Tap
from harness.waits import wait_for

HERE = Path(__file__).resolve().parent


def daemons_of(agent: Agent) -> dict[str, int]:
    """Returns the pid of each daemon. A child that still has its parent's name does not count."""
    known = table()
    named = {known[pid][1]: pid for pid in reversed(agent.pids()) if pid in known}
    return {name: named.get(name) for name in DAEMONS}


def steps_take(fleet: Fleet, steps: list) -> dict[str, int]:
    """Returns the figures of the two services. The probes of a whole fleet are left out."""
    client = fleet.roles["client"]
    settle(fleet.roles[WITNESS], client)
    wait_for("six daemons", lambda: all(daemons_of(client).values()))
    before = daemons_of(client)
    with Ailments(fleet) as ailments:
        for verb, *arguments in steps:
            if verb in ("wait", "read_and_renew"):
                time.sleep(*arguments)
            elif verb != "create_session":
                getattr(ailments, verb)(*arguments)
    died = [name for name, pid in daemons_of(client).items() if pid != before[name]]
    ailments.withdraw_services()
    assert not died, f"these have died: {', '.join(died)}; {ailments.figures()}"
    return ailments.figures()


def ail(tap: Tap, fleet: Fleet, shortage: str) -> None:
    """The limits and the number of runs are those of compare.py. A daemon may die in no run."""
    name, ours = "ailing-client-" + shortage, []
    scenario, runs = scenarios()[name], recordings.parse((HERE / "recorded.txt").read_text())
    others = {"consul": recordings.select(runs, name, key_of(scenario), "consul")}
    excuses = verdict.excuses_parse((HERE / "exceptions.txt").read_text())
    for _ in range(verdict.RUNS):
        ours.append(dict.fromkeys(verdict.ALLOWANCES, 0) | steps_take(fleet, scenario.steps))
        tap.note(f"{tap.prefix}{shortage}: {recordings.describe(ours[-1])}")
        if not (worse := verdict.judge(name, ours, others, excuses)):
            return
    raise AssertionError("\n".join(map(str, worse)))


@contextlib.contextmanager
def small_fleet(tap: Tap, way: str) -> Iterator[Fleet]:
    """Yields one running server, which is also the witness, and a client that is not yet set up.

    If a case has failed, the end of the client's log is printed."""
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="way-")))
        folder.chmod(0o755)
        fleet = Fleet("ours", folder, {}, ())
        stack.callback(network.run, "umount", "--lazy", f"{folder}/disks")
        server = fleet.roles[WITNESS] = fleet.roles["leader"]
        server.start_with({"bootstrap_expect": 1})
        server.await_start()
        client = fleet.roles["client"] = WAYS[way](fleet.roles["client"], folder)
        stack.enter_context(client.volume)
        Path(client.log).touch()
        try:
            yield fleet
        finally:
            client.kill()
        if tap.bad:
            tap.note("\n".join(client.logged().splitlines()[-40:]))


def play(way: str, shortages: list[str]) -> None:
    """One agent goes through all shortages."""
    if way == "supervisord":
        tool("supervisor")  # while there is a network
    if way == "image":
        docker_engine.machine_enter()
    else:
        network.private()
    with Tap() as tap:
        tap.prefix = way + ": "
        try:
            with small_fleet(tap, way) as fleet:
                if tap.test("the agent starts", fleet.roles["client"].set_up, fleet.roles[WITNESS]):
                    for shortage in shortages:
                        tap.test(shortage, ail, tap, fleet, shortage)
        except Skip as why:
            tap.skip("the agent starts", why)


def play_all(ways: list[str], shortages: list[str]) -> None:
    """Each way has a process and namespaces of its own, and all run side by side."""

    def play_apart(way: str) -> subprocess.CompletedProcess:
        words = sys.executable, __file__, "--play=" + way, *shortages
        return subprocess.run(words, stdout=subprocess.PIPE, text=True)

    with Tap() as tap, ThreadPoolExecutor() as pool:
        if why := network.can_unshare():
            tap.skip("an agent withstands its ailments in each way", why)
            return
        for way, done in zip(ways, pool.map(play_apart, ways), strict=True):
            for line in done.stdout.splitlines():
                if case := re.fullmatch(r"(not )?ok \d+ - (.*)", line):
                    tap.case(not case[1], case[2])
                elif line.startswith("# "):
                    tap.note(line[2:])
                elif line.startswith("1..0 # skip "):
                    tap.skip(way, line.removeprefix("1..0 # skip "))
            if done.returncode and "not ok" not in done.stdout:
                tap.case(False, f"{way}: the test ends with status {done.returncode}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("shortages", nargs="*", help=", ".join(SHORTAGES))
    parser.add_argument("--way", action="append", choices=WAYS)
    parser.add_argument("--play", choices=WAYS, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.play:
        play(options.play, options.shortages)
    else:
        play_all(options.way or list(WAYS), options.shortages or list(SHORTAGES))
