"""Reads the steps of the sweep, and finds the route or command that each of them times.

The routes and commands come from the pages that `make reference` writes from the code's tables.
The head of sweep_steps.txt explains the form of a step.
"""

import itertools
import re
from pathlib import Path
from typing import NamedTuple

from harness.programs import ROOT

STEPS = Path(__file__).with_name("sweep_steps.txt")
UNTIMED = Path(__file__).with_name("sweep_untimed.txt")
MARKS = r"(?:(?:ours|manual|linear|fails|setup|early) ?)*"
STEP = re.compile(
    rf"(?P<marks>{MARKS})(?:(?P<variable>[A-Z_]+)=(?P<member>\w+) )?"
    r"(?P<line>(?:GET|PUT|POST|DELETE|proconsul) .*?)(?: # (?P<words>.*?))?(?: < (?P<body>.*))?"
)


class Step(NamedTuple):
    name: str  # of the route or command, as the reference has it
    title: str
    line: str
    body: str
    marks: frozenset[str]
    variable: str | None  # gets the value of `member` in the answer
    member: str | None


def declared() -> list[str]:
    """Returns the names of all routes and commands."""
    routes = Path(ROOT, "docs/reference/http.md").read_text()
    commands = Path(ROOT, "docs/reference/commands.md").read_text()
    return [
        *re.findall(r"(?m)^### ([A-Z]+ /.*)", routes),
        *("proconsul " + name for name in re.findall(r"(?m)^### (.*)", commands)),
    ]


def name_of(line: str, names: list[str]) -> str:
    """Returns the name that fits a request or a command. Of several, that is the most exact."""
    fitting = []
    for name in names:
        fixed = re.split(r"(?<=/)[A-Z_]+", name)
        end = r"(\?.*)?" if "/" in name else r"( .*)?"
        if re.fullmatch("[^?]*".join(map(re.escape, fixed)) + end, line):
            fitting.append((len("".join(fixed)), name))
    if not fitting:
        raise ValueError(f"{STEPS.name}: '{line}' is no route and no command")
    return max(fitting)[1]


def paragraphs(text: str) -> list[list[str]]:
    found = (part.splitlines() for part in re.sub(r"(?m)^#.*\n", "", text).split("\n\n"))
    return [kept for lines in found if (kept := [line for line in lines if line])]


def step_parse(line: str, shared_marks: str, names: list[str]) -> Step:
    if not (parts := STEP.fullmatch(line)):
        raise ValueError(f"{STEPS.name}: '{line}' is not a step")
    name = name_of(parts["line"], names)
    title = ", ".join(filter(None, [name.removeprefix("proconsul "), parts["words"]]))
    marks = frozenset(f"{shared_marks} {parts['marks']}".split())
    body = parts["body"] or ""
    return Step(name, title, parts["line"], body, marks, parts["variable"], parts["member"])


def cycles(text: str, names: list[str]) -> list[list[Step]]:
    """Returns the steps of each paragraph of a text like sweep_steps.txt."""
    found = []
    for lines in paragraphs(re.sub(r"\n +", " ", text)):
        marks = lines.pop(0).removesuffix(":") if re.fullmatch(MARKS + ":", lines[0]) else ""
        found.append([step_parse(line, marks, names) for line in lines])
    return found


def timed(steps: list[list[Step]]) -> list[Step]:
    return [step for step in itertools.chain(*steps) if "setup" not in step.marks]


def untimed(text: str) -> list[str]:
    """Returns the names in a text like sweep_untimed.txt."""
    names = []
    for lines in paragraphs(text):
        if not lines[-1].startswith(" "):
            raise ValueError(f"{UNTIMED.name}: '{lines[-1]}' has no reason below it")
        names += [line for line in lines if not line.startswith(" ")]
    return names


def mistakes(names: list[str], steps: list[Step], excused: list[str]) -> list[str]:
    """Each name must be timed or excused, and not both. Each step needs a title of its own."""
    has_step, titles = {step.name for step in steps}, [step.title for step in steps]
    return [
        *(
            f"'{name}' needs a step in {STEPS.name}, or a reason in {UNTIMED.name}"
            for name in names
            if name not in has_step and name not in excused
        ),
        *(f"{UNTIMED.name}: '{name}' is timed" for name in excused if name in has_step),
        *(f"{UNTIMED.name}: '{name}' does not exist" for name in excused if name not in names),
        *(f"two steps are called '{one}'" for one in sorted(set(titles)) if titles.count(one) > 1),
    ]


def load() -> list[list[Step]]:
    """Returns the cycles of the sweep, unless its two files are out of step with the code."""
    names = declared()
    steps = cycles(STEPS.read_text(), names)
    if found := mistakes(names, timed(steps), untimed(UNTIMED.read_text())):
        raise ValueError("\n".join(found))
    return steps
