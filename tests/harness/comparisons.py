"""Assertions whose failures show both values."""

import re
import subprocess

from federation import contains, same

__all__ = ["contains", "same", "warnings_of"]


def warnings_of(done: subprocess.CompletedProcess[str]) -> str:
    """Returns a command's standard error, without the note that its agent is on another machine.

    All agents are on other machines in the runs with both families of addresses."""
    return re.sub(r"\ANote: this (?:command )?acts on the agent .*\n", "", done.stderr)
