#!/usr/bin/env python3
"""`restart` warns of edited files, and with -in-turn restarts the keeper of supervisord.

enroll_turns_test.py has the warning under systemd."""

import json
import os
import re
from concurrent.futures import ThreadPoolExecutor

from harness import network
from harness.comparisons import contains, same
from harness.processes import DAEMONS, stopped
from harness.programs import BUILD
from harness.supervisors import Launcher, SupervisedCluster, Supervisord, run
from harness.tap import Tap
from harness.waits import wait_for

CHANGED = "the configuration files have changed, but this command does not reload them"


class Relative(Launcher):
    """Its -config-dir begins at a folder in which no command runs."""

    def command(self):
        script = f'cd {self.home} && exec "$0" agent -config-dir={self.config.name}'
        return ["sh", "-c", script, self.programs / "proconsul"]


def control(agent, *words):
    command = agent.tools / "supervisorctl", "-c", agent.conf, *words
    return run(*command, env={**os.environ, **agent.environment}).stdout


def pids(agent):
    return {name: agent.daemon(name) for name in DAEMONS}


def keeper(agent):
    return int(control(agent, "pid", "proconsul-keeper"))


def in_turn(agent, timeout="50s"):
    return agent.local("restart", "-in-turn", f"-timeout={timeout}", check=False)


def edited(stage):
    """edited files give a warning until a reload, but touched ones give none"""
    for agent in stage.server, stage.client:
        file = agent.config / "settings.json"
        file.touch()
        assert CHANGED not in agent.local("restart", "dnsd").stderr
        file.write_text(json.dumps({**json.loads(file.read_text()), "node_meta": {"a": "b"}}))
        contains(agent.local("restart", "dnsd").stderr, CHANGED)
        agent.cli("reload")
        assert CHANGED not in agent.local("restart", "dnsd").stderr


def with_keeper(stage):
    """the keeper and each daemon start exactly once"""
    agent = stage.server
    before, logged = pids(agent), len(agent.logged())
    done = in_turn(agent)
    assert done.returncode == 0, done
    contains(done.stdout, "keeper: restarted")
    printed = re.findall(r"(\w+): restarted in \d+ ms, pid (\d+)", done.stdout)
    same({name: int(pid) for name, pid in printed}, pids(agent))
    assert not before.items() & pids(agent).items()
    started = re.findall(r"spawned: '([\w-]+)'", agent.logged()[logged:])
    same(sorted(started), sorted([*DAEMONS, "proconsul-keeper"]))


def after_keeper(stage):
    """the command also works while a keeper that has just started restarts the daemons"""
    agent = stage.server
    before = pids(agent)
    # The keeper cannot get past this daemon, so it is still at work when it is stopped.
    with ThreadPoolExecutor(1) as pool:
        with stopped(before["healthd"]):
            control(agent, "restart", "proconsul-keeper")
            wait_for("gossipd", lambda: agent.daemon("gossipd") not in (None, before["gossipd"]))
            logged = len(agent.logged())
            command = pool.submit(in_turn, agent)
            wait_for("the stop", lambda: "stopped: proconsul-keeper" in agent.logged()[logged:])
        done = command.result()
    assert done.returncode == 0, done
    assert not before.items() & pids(agent).items()
    agent.cli("reload")


def broken_keeper(stage):
    """no daemon ends if the new keeper does not start, and the next run starts it"""
    agent = stage.server
    before = pids(agent)
    program = (agent.programs / "proconsul").rename(agent.programs / "away")
    agent.operator = lambda: [program]
    done = in_turn(agent)
    agent.install(BUILD / "proconsul")
    contains(done.stderr, "proconsul-keeper.log")
    same((done.returncode, pids(agent)), (1, before))
    done = in_turn(agent)
    assert done.returncode == 0, done


def no_control(stage):
    """without supervisorctl, only the daemons restart, with a warning"""
    agent = stage.server
    before, operator = keeper(agent), agent.operator
    agent.operator = lambda: ["env", "PATH=/nonexistent", *operator()]
    done = in_turn(agent)
    agent.operator = operator
    contains(done.stderr, "the process that starts the daemons was not restarted")
    contains(done.stdout, "dnsd: restarted")
    same((done.returncode, keeper(agent)), (0, before))


def one_down(stage):
    """the keeper stays while another server is down"""
    agent = stage.server
    before = pids(agent), keeper(agent)
    stage.servers[2].kill()
    done = in_turn(agent, "3s")
    contains(done.stderr, "Nothing was restarted")
    same((done.returncode, (pids(agent), keeper(agent))), (1, before))


CASES = edited, with_keeper, after_keeper, broken_keeper, no_control, one_down


def main():
    network.private()
    os.umask(0o022)
    stage = SupervisedCluster({"s1": Supervisord, "c1": Relative})
    with Tap() as tap:
        try:
            if tap.test("a secured cluster starts", stage.start):
                for case in CASES:
                    if not tap.test(case.__doc__, case, stage):
                        tap.note(stage.server.logged()[-3000:])
        finally:
            stage.end(None)


if __name__ == "__main__":
    main()
