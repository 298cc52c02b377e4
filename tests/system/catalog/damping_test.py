#!/usr/bin/env python3
"""With check_damping, a flapping check is held critical."""

import json
import os
import re
import signal
import subprocess

from harness.agents import Cluster
from harness.network import Loopback
from harness.processes import restart_daemon
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for


def cli(agent, *words):
    environment = {**os.environ, "CONSUL_HTTP_ADDR": agent.host + ":8500"}
    done = subprocess.run(
        [OURS, *words], capture_output=True, text=True, timeout=60, env=environment, check=False
    )
    return done.stdout + done.stderr


def beat(agent, verb, note=""):
    assert agent.put(f"/v1/agent/check/{verb}/service:web?note={note}", timeout=60)


def local(agent):
    return wait_for("the checks", lambda: agent.get("/v1/agent/checks"))["service:web"]


def in_catalog(agent, words):
    def find():
        return [row for row in agent.get("/v1/health/checks/web") or [] if words in row["Output"]]

    return wait_for(f"an output with {words!r}", find)[0]


def hold(agent):
    """Flap until the check is held, and let it pass."""
    for _ in range(3):
        beat(agent, "pass", "up")
        beat(agent, "fail", "down")
        assert local(agent)["Status"] == "critical"
    beat(agent, "pass", "up")
    assert local(agent)["Output"].startswith("Held critical until "), local(agent)


def held_check_writes_nothing(agent):
    assert agent.put("/v1/agent/service/register", '{"Name": "web", "Check": {"TTL": "1h"}}')
    hold(agent)
    row = in_catalog(agent, "It failed with: down")
    for number, verb in enumerate(("fail", "warn", "pass")):
        beat(agent, verb, number)
    assert in_catalog(agent, "") == row
    assert row["Status"] == "critical"
    until = re.search(r"until (\S+Z),", row["Output"])[1]
    said = " ".join(cli(agent, "why", "web").split())
    assert f"it is flapping, so it is kept critical until {until}" in said, said


def hold_outlasts_a_restart(agent):
    before = local(agent)
    restart_daemon(agent, "healthd", signal.SIGTERM)
    beat(agent, "pass", "again")
    assert local(agent) == before


def crash_leaves_the_true_result(agent):
    restart_daemon(agent, "healthd", signal.SIGKILL)
    assert in_catalog(agent, "again")["Status"] == "passing"


def hold_ends(cluster):
    agent = cluster.servers[0]
    hold(agent)
    with open(cluster.config) as file:
        settings = json.load(file)
    with open(cluster.config, "w") as file:
        json.dump(settings | {"check_damping": "1s"}, file)
    assert agent.put("/v1/agent/reload", timeout=60)
    for verb in "pass", "fail", "pass":
        beat(agent, verb, "at-last")
    wait_for("the instance", lambda: agent.get("/v1/health/service/web?passing"), 20)


def wrong_values_are_refused(agent):
    for key, most in ("check_damping", "24h"), ("restart_grace", "1h"):
        for value in "-1s", "25h":
            said = cli(agent, "agent", "-dev", f'-hcl={key}="{value}"')
            assert f"{key} must be between 0s and {most}" in said, said


if __name__ == "__main__":
    ours = Cluster("ours", Loopback(), 1, settings={"check_damping": "1h"})
    server = ours.servers[0]
    with Tap() as tap:
        try:
            ours.start()
            ours.settle()
            tap.test(
                "a held check writes nothing, and why tells", held_check_writes_nothing, server
            )
            tap.test("a hold outlasts a restart of healthd", hold_outlasts_a_restart, server)
            tap.test("after kill -9 the true result applies", crash_leaves_the_true_result, server)
            tap.test("a reload shortens holds, and they end", hold_ends, ours)
            tap.test("wrong values are refused", wrong_values_are_refused, server)
        finally:
            ours.end()
