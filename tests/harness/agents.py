"""One agent: its process, its files, its clock, and what it calls members and errors."""

import json
from pathlib import Path

from agents import Agent, Clock, crashes_tell
from federation import ALIVE, FAILED, LEFT, MAKING, NO_PATH, UNREACHABLE, Member

from harness.comparisons import contains, same

__all__ = [
    "ALIVE",
    "Agent",
    "Clock",
    "FAILED",
    "LEFT",
    "MAKING",
    "Member",
    "NO_PATH",
    "UNREACHABLE",
    "crashes_tell",
    "refuses_to_start",
    "reload",
]


def refuses_to_start(agent, text):
    same(agent.process.wait(120), 1)
    contains(agent.logged(), text)


def reload(agent: Member, *flags: str, **settings: object) -> str:
    """Change these keys of an agent's file, and reload. Returns the command's output."""
    agent.settings.update(settings)
    Path(agent.file).write_text(json.dumps(agent.settings))
    done = agent.cli("reload", *flags)
    assert done.returncode == 0, done
    return done.stdout
