#!/usr/bin/env python3
"""Runs client libraries of Consul's users with the real Consul and with ours.

Debian's python3-consul and python3-consul2, and the npm client `consul`, all from
tests/lib/tool: the same steps with each, the results compared. Nothing is recorded.
"""

import json
import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "lib"))

from alike import Alike, real_or_skip
from pair import Pair, plain

PYTHON = "/usr/bin/python3"  # Debian's, which Debian's libraries are for
STEPS = os.path.join(HERE, "clients")


def run(*command, **kwargs):
    return subprocess.run(command, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=120, check=False,
                          **kwargs)


def tool(name):
    return subprocess.check_output(
        [os.path.join(HERE, "../lib/tool"), name], text=True).strip()


def python_client(package):
    """The command that runs the steps, and its environment."""
    return ([PYTHON, os.path.join(STEPS, "python_consul.py")],
            {"PYTHONPATH": os.path.join(tool(package),
                                        "usr/lib/python3/dist-packages")})


def clients():
    return {"python3-consul": python_client("python3-consul"),
            "python3-consul2": python_client("python3-consul2"),
            "npm consul": (["node", os.path.join(STEPS, "npm_consul.js"),
                            tool("npm:consul")], {})}


def steps(command, environment, agent):
    """The results of all steps, in order."""
    done = run(*command, agent.address,
               env=dict(os.environ, **environment))
    lines = done.stdout.decode().splitlines()
    if done.returncode != 0:
        return [["ended badly", lines]]
    return [json.loads(line) for line in lines]


def compare(alike, pair, name, client):
    real, ours = (steps(*client, agent) for agent in pair)
    alike.same(name + ": steps",
               [[step[0] for step in side] for side in (real, ours)])
    alike.holds(name + ": there are steps", len(real) > 20,
                json.dumps(real)[:600])
    for (step, theirs), (_, mine) in zip(real, ours):
        values = [plain(value, agent)
                  for value, agent in zip((theirs, mine), pair)]
        alike.same("%s: %s" % (name, step), values)


def main():
    real_or_skip()
    alike = Alike("http")
    found = clients()
    with Pair("clients") as pair:
        for agent in pair:
            agent.place()
        for name, client in found.items():
            alike.only_live(name, compare, alike, pair, name, client)
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
