#!/usr/bin/env python3
"""Under seeded faults, `proconsul deploy` keeps as many instances in traffic as it promises.

DEPLOY_SEED and DEPLOY_ROUNDS in the environment choose the run."""

import contextlib
import functools
import os
import random
import time

from harness.background import Loop
from harness.cases import need_one_machine, run_cases
from harness.comparisons import same
from harness.deployments import BLOCKED, CHECKS_FAILED, DEPLOYED, QUICK, Machine, in_traffic, marks
from harness.seeded import shuffled
from harness.settling import settle
from harness.waits import NotYet, Unanswered, soon, wait_for

SEED = int(os.environ.get("DEPLOY_SEED", "1"))
ROUNDS = int(os.environ.get("DEPLOY_ROUNDS", "12"))
MACHINES = 4
PROMISES = (1, 3), (2, 2), (3, 2)  # -parallel and -min-instances


class Rollouts:
    """Deployments from all machines at once, each with one kind of fault."""

    def __init__(self, servers, machines):
        self.servers, self.machines, self.rng = servers, machines, random.Random(SEED)
        self.parallel, self.least, self.wrongs = 1, 0, []

    def count(self):
        """A read that fails for lack of a leader shows nothing."""
        least = self.least
        with contextlib.suppress(NotYet, Unanswered):
            found = in_traffic(self.machines[0].agent)
            assert len(found) >= min(least, self.least), f"only {found} are in traffic"

    def restart(self, machine, is_broken):
        found = wait_for("the instances", lambda: [in_traffic(machine.agent)])[0]
        if machine.id in found or len(found) < self.least:
            self.wrongs.append(f"{machine.id} was restarted while {found} were in traffic")
        machine.stop_and_start(is_broken)

    def begin(self, machines, *flags, is_broken=False):
        promise = f"-parallel={self.parallel}", f"-min-instances={self.least}"
        for machine in machines:
            machine.restart = functools.partial(self.restart, machine, is_broken)
        return [machine.deploy(*QUICK, *promise, *flags) for machine in machines]

    def broken_version(self):
        statuses = [one.wait() for one in self.begin(self.machines, "-timeout=4s", is_broken=True)]
        same(set(statuses), {BLOCKED, CHECKS_FAILED})
        assert statuses.count(CHECKS_FAILED) <= self.parallel, statuses

    def kills(self):
        runs = self.begin(self.machines)
        victims = self.rng.sample(runs, 2)
        for victim in victims:
            time.sleep(self.rng.uniform(0, 3))
            victim.process.kill()
        for one in runs:
            assert one.wait() in (DEPLOYED, BLOCKED) or one in victims, one.progress

    def new_leader(self):
        leader = settle(*self.servers)
        runs = self.begin(self.machines)
        time.sleep(self.rng.uniform(0, 4))
        leader.kill()
        for one in runs:
            one.ends(DEPLOYED)
        leader.start()
        settle(*self.servers)

    def repair(self):
        left_out = marks(self.machines[0].agent)
        for one in self.begin([machine for machine in self.machines if machine.id in left_out]):
            one.ends(DEPLOYED)
        same(marks(self.machines[0].agent), {})
        soon(lambda: len(in_traffic(self.machines[0].agent)), MACHINES)


def keeps_promise(f):
    """a broken version, kills and a new leader never take too many instances out"""
    need_one_machine()
    settings = {"autopilot": {"cleanup_dead_servers": False}}
    servers = [f.server("ours", f"s{n}", "dc1", 3, **settings) for n in range(3)]
    clients = [f.client("ours", f"c{n}", "dc1") for n in range(MACHINES)]
    for server in servers:
        server.settings["retry_join"] = [other.address for other in servers]
    settle(*servers, *clients)
    with contextlib.ExitStack() as stack:
        machines = [stack.enter_context(Machine(agent)) for agent in clients]
        for machine in machines:
            machine.start()
        soon(lambda: len(in_traffic(servers[0])), MACHINES)
        r = Rollouts(servers, machines)
        faults = shuffled(r.rng, [r.broken_version, r.kills, r.new_leader])
        watch = stack.enter_context(Loop("the count", r.count, rest=0.1))
        for number in range(ROUNDS):
            fault, (r.parallel, r.least) = next(faults), r.rng.choice(PROMISES)
            print(f"# seed {SEED}, round {number}: {fault.__name__}", r.parallel, r.least)
            fault()
            r.repair()
            watch.check()
            same(r.wrongs, [])


run_cases(keeps_promise)
