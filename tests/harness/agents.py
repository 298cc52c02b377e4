"""One agent: its process, its files, its clock, and what it calls members and errors."""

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
]


def refuses_to_start(agent, text):
    same(agent.process.wait(120), 1)
    contains(agent.logged(), text)
