"""Reads and writes recorded.txt, which has one line for each run of another program."""

from typing import NamedTuple

from verdict import ALLOWANCES

HEAD = (
    "# Written by `compare.py --record`. README.md explains the figures; those not named are 0.\n"
)


class Run(NamedTuple):
    scenario: str
    key: str
    subject: str
    figures: dict


def describe(figures):
    return " ".join(f"{name}={figures[name]}" for name in ALLOWANCES if figures[name])


def parse(text):
    runs = []
    for line in text.splitlines():
        if line and not line.startswith("#"):
            scenario, key, subject, *words = line.split()
            figures = {name: int(value) for name, value in (word.split("=") for word in words)}
            if unknown := figures.keys() - ALLOWANCES.keys():
                raise ValueError(f"there is no figure {min(unknown)}: {line}")
            runs.append(Run(scenario, key, subject, dict.fromkeys(ALLOWANCES, 0) | figures))
    return runs


def render(runs):
    lines = [
        f"{run.scenario:44} {run.key} {run.subject:8} {describe(run.figures)}".rstrip() + "\n"
        for run in sorted(runs, key=lambda run: (run.scenario, run.subject))
    ]
    return HEAD + "".join(lines)


def select(runs, scenario, key, subject):
    """Returns the figures of each run. A run under another key was of another scenario."""
    return [run.figures for run in runs if run[:3] == (scenario, key, subject)]
