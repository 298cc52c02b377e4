"""Reads an agent's conditions through `status`."""

import json
import re
import subprocess

from agents import OURS, wait_for


def command(agent, *words, token=None):
    """Run `status` on the agent's machine, or with a token through HTTP."""
    where = [f"-http-addr={agent.host}:8500", f"-token={token}"]
    flags = where if token else ["-run-dir=" + agent.find_run_dir()]
    return subprocess.run([OURS, "status", *flags, *words], capture_output=True, text=True)


def found(agent, kind, token=None):
    seen = json.loads(command(agent, "-format=json", token=token).stdout)
    return [one["Text"] for one in seen["Faults"] + seen["Warnings"] if one["Kind"] == kind]


def until(agent, kind, *patterns, token=None):
    """Wait until the conditions of a kind match these expressions, and there are no others."""

    def matches():
        texts = sorted(found(agent, kind, token))
        return len(texts) == len(patterns) and all(map(re.fullmatch, patterns, texts))

    try:
        wait_for("", matches, 120, 0.5)
    except AssertionError:
        raise AssertionError(f"wanted {patterns}, got {found(agent, kind, token)}") from None
