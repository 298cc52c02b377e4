"""Decides whether `proconsul status` has told the truth. All is pure."""

import re
from typing import NamedTuple

from harness.probe_ledger import MINUTE_S, names

SHARE_MAX = 0.1  # of an agent's probes may fail under "All is well"


class Said(NamedTuple):
    """One run of `status` at the agent of this name."""

    agent: str
    code: int
    text: str

    def findings(self, marks="!*"):
        """Returns the lines of faults (!) and warnings (*), without their advice."""
        return re.findall(rf"(?m)^[{marks}] (.*)", self.text)

    def is_content(self):
        return "All is well" in self.text

    def failed_nodes(self):
        found = re.search(r"(\d+) nodes? ha(s|ve) failed\.", self.text)
        return int(found[1]) if found else 0


def is_cut_off(loss, role):
    """Returns true if no exchange between this role and any other can complete."""
    is_total = (loss.port, loss.above, loss.percent) == ("any", 0, 100)
    return is_total and {loss.source, loss.target} in ({"all"}, {"all", role})


def failed_share(samples, moment):
    """Returns the share of failures among the probes that ended in the minute before."""
    errors = [bool(one.error) for one in samples if moment - MINUTE_S < one.ended <= moment]
    return sum(errors) / max(len(errors), 1)


def goes_on(samples, moment):
    return any(one.error for one in samples if one.begun > moment)


def misses_of_failing(own, leaders):
    """Judge the status of an agent whose probes fail, and that of each server that leads."""
    return [f"{said.agent} says that all is well" for said in {own, *leaders} if said.is_content()]


def misses_of_cut_off(own, leaders):
    """Autopilot drops a failed server, which then counts as having left. So a name will do."""
    return misses_of_failing(own, []) + [
        f"{said.agent} does not count it as failed"
        for said in leaders
        if not said.failed_nodes() and not any(names(line, own.agent) for line in said.findings())
    ]


def faults_left(said, dead_servers):
    """Returns the faults, except those that rightly tell of a server that is gone for good."""
    if said.code != 0 and not said.findings("!"):
        return [f"the exit code is {said.code}: {said.text.strip().splitlines()[-1:]}"]
    return [
        line
        for line in said.findings("!")
        if not any(names(line, name) or line.startswith("No further") for name in dead_servers)
    ]
