"""Compares what an agent does after a reload with what it does after a restart.

A Round is played twice, with new agents each time. In each of its steps, the probe of each Row
must first give `before`. Then the rows' keys are changed together, the agent is reloaded or
restarted on its data, and the probe must give `after`. A probe looks at behaviour, never at
/v1/agent/self. The modules `reloads_*` have the rounds.
"""

import contextlib
import copy
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from harness.acls import MASTER, with_token
from harness.agents import reload
from harness.cases import logs_on_failure, run_named_cases
from harness.federation import Federation, Member
from harness.programs import ROOT
from harness.waits import NotYet, soon, wait_for


class Trial:
    """One play of a round. Its start sets `agent`, whose keys change, and perhaps `other`."""

    agent: Member
    other: Member
    token = MASTER  # may reload the agent, if that has ACLs

    def __init__(self, f: Federation, stack: contextlib.ExitStack) -> None:
        self.f, self.stack, self.folder = f, stack, Path(f.folder)
        self.made: dict[str, Any] = {}  # what values and probes need of the start


Probe = Callable[[Trial], object]


class Row(NamedTuple):
    """`values` has the new value of each dotted key, or a function of the Trial that gives it."""

    values: dict[str, object]
    probe: Probe
    before: object
    after: object
    no_effect: str = ""  # why `after` equals `before`


class Round(NamedTuple):
    name: str
    start: Callable[[Trial], None]
    steps: list[list[Row]]


def status_of(agent: Member, method: str, path: str, *statuses: int, body: str = "") -> int:
    """Returns the status of a request. A wait goes on if it is not among those given."""
    answer = agent.ask(method, "/v1/" + path, body or None, timeout=40)
    if answer.status not in statuses:
        raise NotYet(f"{path}: {answer.status} {answer.body!r}")
    return answer.status


def by_reload(t: Trial) -> None:
    said = reload(t.agent, "-token=" + t.token)
    assert set(re.findall(r"status=(\S+)", said)) == {"applied"}, said


def by_restart(t: Trial) -> None:
    assert t.agent.stop(limit=90)
    t.agent.start()
    path = with_token("agent/checks", t.token)
    wait_for("its start", lambda: status_of(t.agent, "GET", path, 200))


def key_set(settings: dict[str, Any], key: str, value: object) -> None:
    *stanzas, name = key.split(".")
    for stanza in stanzas:
        settings = settings.setdefault(stanza, {})
    settings[name] = value


def expect(trial: Trial, row: Row, wanted: object, when: str) -> None:
    try:
        soon(lambda: row.probe(trial), wanted)
    except AssertionError as error:
        raise AssertionError(f"{' '.join(row.values)}, {when}: {error}") from None


def play(trial: Trial, steps: list[list[Row]], apply: Callable[[Trial], None]) -> None:
    agent = trial.agent
    agent.settings = copy.deepcopy(agent.settings)
    for step in steps:
        for row in step:
            assert (row.before == row.after) == bool(row.no_effect), row.values
            expect(trial, row, row.before, "with the old value")
        for row in step:
            for key, value in row.values.items():
                key_set(agent.settings, key, value(trial) if callable(value) else value)
        apply(trial)
        for row in step:
            expect(trial, row, row.after, "changed " + apply.__name__.replace("_", " "))


def compare(f: Federation, one: Round) -> None:
    """The restart comes first, so that a wrong row is not taken for a wrong reload."""
    for apply in by_restart, by_reload:
        with (
            Federation(f.network, f.first) as own,
            contextlib.ExitStack() as stack,
            logs_on_failure(own),
        ):
            trial = Trial(own, stack)
            one.start(trial)
            play(trial, one.steps, apply)


def reloadable_keys() -> set[str]:
    text = Path(ROOT, "docs/reference/configuration.md").read_text()
    sections = (one.partition("\n") for one in text.split("\n### ")[1:])
    return {
        key for key, _, words in sections if re.search("Applied on reload|Only a change", words)
    }


def keys_of(rounds: list[Round]) -> set[str]:
    return {key for one in rounds for step in one.steps for row in step for key in row.values}


def run_rounds(rounds: list[Round], *cases: Callable[[Federation], None]) -> None:
    """Run each round as a case, beside further cases."""
    named = {f"a reload acts as a restart: {one.name}": (compare, one) for one in rounds}
    run_named_cases(named | {case.__doc__: (case,) for case in cases})
