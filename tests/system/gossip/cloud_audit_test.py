#!/usr/bin/env python3
"""`proconsul audit` and the finder. tests/e2e/audit/all has a finder that stays unconfined."""

import json
import subprocess
import tempfile
import threading
from pathlib import Path

from harness import cloud, network
from harness.agents import Agent
from harness.programs import OURS
from harness.tap import Skip, Tap
from harness.waits import wait_for

LINE = "provider=aws tag_key=k tag_value=v region=r access_key_id=id secret_access_key=secret"


def audit(agent, form):
    """Returns the output of an audit that has seen everything, and found no difference."""
    words = [OURS, "audit", "-run-dir=" + agent.find_run_dir()]
    done = subprocess.run([*words, form], capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def facts_of(agent, name):
    """Returns what was found in each process of this name."""
    (suite,) = json.loads(audit(agent, "-format=json"))["Suites"]
    blocks = [block for block in suite["Blocks"] if block["Name"] == name and block["PID"]]
    return [{line["What"]: line["Found"] for line in block["Lines"]} for block in blocks]


def check_waiting(agent):
    rows = [line.split() for line in audit(agent, "-summary").splitlines()]
    assert ["finder*2", "_finder", "-", "out", "-", "cloud", "ok"] in rows, rows
    (gossipd,), finders = facts_of(agent, "gossipd"), facts_of(agent, "finder")
    assert len(finders) == 2, finders
    for finder in finders:
        assert finder["user"] not in ("0", gossipd["user"]), finder
        confined = {"seccomp": "filter", "effective set": "none", "environment": "empty"}
        assert finder.items() >= confined.items(), finder


def finders():
    if not network.is_private():
        raise Skip(network.can_unshare())
    network.run("ip", "link", "set", "lo", "up")
    released = threading.Event()

    def refuse_later(_):
        released.wait()
        return 403, ""

    with cloud.Server(refuse_later) as server, tempfile.TemporaryDirectory() as folder:
        line = f"{LINE} endpoint={server.url}"
        cloud.check_safe(line, cloud.SAFE)
        flags = ["-dev", "-retry-interval=100ms", "-retry-interval-wan=1h"]
        flags += ["-retry-join=" + line, "-retry-join-wan=" + line]
        agent = Agent("ours", "n1", "127.0.0.1", folder, flags, environment=cloud.SAFE)
        try:
            agent.start()
            wait_for("a request of each finder", lambda: len(server.requests) >= 2)
            audit(agent, "-quiet")
            check_waiting(agent)
            released.set()
            wait_for("more look-ups", lambda: len(server.requests) >= 4)
            for _ in range(3):
                audit(agent, "-quiet")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{Path(agent.log).read_text()[-2000:]}") from error
        finally:
            released.set()
            agent.stop()


network.private()
with Tap() as tap:
    tap.test("finders are shown confined, and those that come and go are no difference", finders)
