#!/usr/bin/env python3
"""What the runner keeps of the agent's environment, and who reaps the finders.

It runs without ASan, whose runtime keeps a copy of the environment.
"""

import ctypes
import os
import subprocess
from pathlib import Path
from subprocess import DEVNULL

from harness.cases import run_cases
from harness.cloud import SAFE, Server
from harness.cloud_ec2 import agent_start, instances, line
from harness.process_memory import memory
from harness.programs import OURS
from harness.waits import wait_for

PR_SET_CHILD_SUBREAPER = 36


def runner_environment(f):
    """the runner wipes the variables that scripts do not get"""

    def prepare(agent):
        agent.environment = {"AWS_SESSION_TOKEN": "planted-secret", "PASSED_ON": "planted-plain"}

    agent = f.client("ours", "a", "dc1", prepare, script_environment=["PASSED_ON"])
    agent.wait_for_log("Consul agent running")
    runner = agent.daemon("healthd-runner")
    assert b"planted-plain" in memory(runner)
    wait_for("the runner wipes it", lambda: b"planted-secret" not in memory(runner))


def zombies_in(session):
    """Returns the finders of this session that have ended, and that nobody has reaped.

    An orphan keeps its session. Its parent would not tell whose it is: this process also gets
    the finders that another case leaves behind when it kills its launcher or keeper."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            name, state, _, _, its_session = Path("/proc", pid, "stat").read_text().split()[1:6]
        except OSError:
            continue
        if name == "(gossipd-finder)" and state == "Z" and its_session == str(session):
            found.append(pid)
    return found


def all_reaped(ec2, leader):
    assert os.getsid(leader) == leader
    wait_for("some look-ups", lambda: len(ec2.requests) > 5)
    wait_for("no zombies", lambda: not zombies_in(leader))


def under_the_launcher(f):
    """the launcher reaps its finders"""
    with Server(lambda _: instances()) as ec2:
        all_reaped(ec2, agent_start(f, "c1", retry_join=[line(ec2)]).process.pid)


def under_the_keeper(f):
    """the keeper reaps its finders"""
    with Server(lambda _: instances()) as ec2:
        run_dir = Path(f.folder, "run")
        flags = ["-run-dir", run_dir, f"-data-dir={f.folder}/data", "-retry-interval=100ms"]
        flags += ["-bind=" + f.network.address(f.first), "-retry-join=" + line(ec2)]
        keeper = [OURS, "daemon", "keeper", *flags]
        started = [subprocess.Popen(keeper, stdout=DEVNULL, start_new_session=True)]
        try:
            wait_for("the keeper", (run_dir / "keeper").exists)
            environment = {**os.environ, "NOTIFY_SOCKET": str(run_dir / "keeper")}
            program = Path(OURS).with_name("gossipd")
            started.append(subprocess.Popen([program, *flags], env=environment, stdout=DEVNULL))
            all_reaped(ec2, started[0].pid)
        finally:
            for process in started:
                process.kill()
                process.wait()


if __name__ == "__main__":
    os.environ.update(SAFE)
    # Orphans now come to this process, which like a careless PID 1 does not reap them.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    run_cases(runner_environment, under_the_launcher, under_the_keeper)
