"""Decides whether our figures are worse than those of the better other program. All is pure."""

from fnmatch import fnmatchcase
from statistics import median_high
from typing import NamedTuple

RUNS = 3  # a figure is worse only if it is so in this many runs, of as many

# The noise of each figure: a fixed amount, and a share of the other's figure.
ALLOWANCES = {
    "write": (6, 0.3),
    "direct": (8, 0.3),
    "lock": (10, 0.3),
    "health": (12, 0.3),
    "dns": (12, 0.3),
    "missing": (6, 0.3),
    "remote": (6, 0.3),
    "read": (6, 0.3),
    "large": (3, 0.3),
    "dead_dns": (4, 0),
    "dead_lock": (4, 0),
    "living_dns": (5, 0),
    "living_lock": (6, 0),
    "outdated": (0, 0),
    "sessions": (0, 0),
    "elections": (0, 0.5),
    "recovery": (10, 0.3),
}


class Worse(NamedTuple):
    figure: str
    ours: int
    other: str
    theirs: int

    def __str__(self):
        return f"{self.figure} is {self.ours}, but {self.theirs} with {self.other}"


class Excuse(NamedTuple):
    pattern: str
    figure: str
    most: int
    reason: str


def excuses_parse(text):
    """Read exceptions.txt: paragraphs of lines `SCENARIO FIGURE=MOST...` and an indented reason."""
    excuses = []
    for paragraph in text.split("\n\n"):
        lines = [line for line in paragraph.splitlines() if line and not line.startswith("#")]
        reason = " ".join(line.strip() for line in lines if line[0].isspace())
        for pattern, *words in (line.split() for line in lines if not line[0].isspace()):
            for figure, most in (word.split("=") for word in words):
                if figure not in ALLOWANCES or not reason:
                    raise ValueError(f"the exception {pattern} needs a known figure and a reason")
                excuses.append(Excuse(pattern, figure, int(most), reason))
    return excuses


def judge(scenario, ours, others, excuses=()):
    """Returns the figures that are worse in all our runs. `others` has the runs by program."""
    found = []
    for figure, (amount, share) in ALLOWANCES.items():
        best = min(run[figure] for run in ours)
        theirs, other = min(
            (median_high(run[figure] for run in runs), other) for other, runs in others.items()
        )
        is_excused = any(
            fnmatchcase(scenario, one.pattern) and one.figure == figure and best <= one.most
            for one in excuses
        )
        if best > theirs + amount + share * theirs and not is_excused:
            found.append(Worse(figure, best, other, theirs))
    return found
