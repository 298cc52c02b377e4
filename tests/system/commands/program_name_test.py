#!/usr/bin/env python3
"""Advice uses the name by which the program was called, and the texts of users stay."""

import json
import subprocess
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import call_consul, kinds
from harness.programs import OURS
from harness.waits import wait_for

WORDS = "run proconsul status, see raftd(8)"


def run(name, agent, *words):
    """Returns all that a command prints if the program is called by this name."""
    return subprocess.run(
        [name, *words],
        executable=OURS,
        env={"CONSUL_HTTP_ADDR": agent.host + ":8500"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    ).stdout


def advice_of_an_agent(f):
    """each command line shows an agent's advice under its own name, and JSON does not change"""
    agent = f.server("ours", "s1", "dc1", prepare=call_consul)
    agent.settle()
    Path(agent.file).write_text("{")
    agent.cli("reload")
    wait_for("a refused reload", lambda: "reload-refused" in kinds(agent))
    for name in "consul", "proconsul", "consul-18":
        contains(run(name, agent, "status"), f"then run `{name} reload`.")
        contains(run(name, agent, "status"), f" in {name} help operating.")
    seen = json.loads(run("consul", agent, "status", "-format=json"))
    (fault,) = seen["Faults"]
    contains(fault["Advice"], "then run `proconsul reload`.")


def texts_of_users(f):
    """a key, a value, a service's ID and a reason stay as they are"""
    agent = f.server("ours", "s1", "dc1")
    agent.settle()
    run("consul", agent, "kv", "put", WORDS, WORDS)
    same(run("consul", agent, "kv", "get", "-recurse", "run"), f"{WORDS}:{WORDS}\n")
    agent.call("PUT", "agent/service/register", {"Name": "web", "ID": WORDS})
    run("consul", agent, "maint", "-enable", "-service=" + WORDS, "-reason=so " + WORDS)
    wanted = f"run on s1: consul maint -disable -service='{WORDS}'"
    wait_for("the advice of why", lambda: wanted in run("consul", agent, "why", "web"))
    contains(run("consul", agent, "why", "web"), "so " + WORDS)


def texts_of_daemons(f):
    """the daemons of an agent that is called consul say so in their errors"""
    limits = {"state_max_bytes": 1 << 20}
    agent = f.server("ours", "s1", "dc1", prepare=call_consul, limits=limits)
    agent.settle()
    answers = [agent.ask("PUT", f"/v1/kv/big{n}", b"x" * 400_000) for n in range(4)]
    contains(answers[-1].body.decode(), "; `consul top` shows what uses")


def pages(f):
    """advice leads from a manual page to `help`, unless the program is called proconsul"""
    path = Path(f.folder, "wrong.hcl")
    path.write_text("zzzzzzzz = 1\n")
    for name, wanted in ("consul", "`consul help conf`"), ("proconsul", "proconsul.conf(5)"):
        words = [name, "validate", path]
        done = subprocess.run(words, executable=OURS, capture_output=True, text=True, check=False)
        contains(done.stderr, f"Remove it, or see {wanted}.")


run_cases(advice_of_an_agent, texts_of_users, texts_of_daemons, pages)
