"""Assertions whose failures show both values."""

import re
import subprocess


def same(got, wanted):
    assert got == wanted, f"got {got!r}, wanted {wanted!r}"


def contains(text, part):
    assert part in text, f"{part!r} is not in {text[-2000:]!r}"


def warnings_of(done: subprocess.CompletedProcess[str]) -> str:
    """Returns a command's standard error, without the note that its agent is on another machine.

    All agents are on other machines in the runs with both families of addresses."""
    return re.sub(r"\ANote: this (?:command )?acts on the agent .*\n", "", done.stderr)
