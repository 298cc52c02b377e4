"""Decides whether `proconsul status` has told the truth. All is pure."""

import re
from typing import NamedTuple

from harness.probe_ledger import MINUTE_S, names

SHARE_MAX = 0.1  # of an agent's probes may fail while `status` is content


class Said(NamedTuple):
    """One run of `status` at the agent of this name."""

    agent: str
    code: int
    text: str

    def joined(self):
        """Returns the text, with the details of each finding on the finding's own line."""
        return self.text.replace("\n  Details: ", ": ")

    def findings(self, marks="!*"):
        """Returns the lines of faults (!) and warnings (*), without their advice."""
        return re.findall(rf"(?m)^[{marks}] (.*)", self.joined())

    def advice(self):
        """Returns each finding with the indented lines below it, joined into one."""
        found = re.findall(r"(?m)^[!*] (.*)((?:\n +.*)*)", self.joined())
        return [(line, " ".join(below.split())) for line, below in found]

    def is_content(self):
        """The counts of the last line are no report: only a fault or a warning tells of harm."""
        return self.code == 0 and not self.findings()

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
    return [f"{said.agent} reports nothing" for said in {own, *leaders} if said.is_content()]


def misses_of_cut_off(own, leaders):
    """Autopilot drops a failed server, which then counts as having left. So a name will do."""
    return misses_of_failing(own, []) + [
        f"{said.agent} does not count it as failed"
        for said in leaders
        if not said.failed_nodes() and not any(names(line, own.agent) for line in said.findings())
    ]


def lasting_errors(samples_by_kind):
    """Returns the last error of each kind of probe that has failed in two of its last three."""
    recent = ([one.error for one in each[-3:] if one.error] for each in samples_by_kind.values())
    return [errors[-1] for errors in recent if len(errors) > 1]


def bad_advice(said, servers, lost, has_acls):
    """`lost` names the agents that are dead, or look so to the rest of the cluster."""
    healthy, found = {*servers} - {*lost}, []
    for line, advice in said.advice():
        is_bad = not has_acls and "token" in advice
        if re.search("force-leave|Replace a dead server", advice):
            blamed = [name for name in {*servers, *lost} if names(line, name)] or lost
            is_bad |= bool(healthy) and (said.agent in lost or not {*blamed} & {*lost})
        if re.search(r"peers\.json|(?<!dead server' in proconsul )help recovery", advice):
            is_bad |= len(healthy) > len(servers) / 2
        if is_bad:
            found.append(f"{said.agent} advises badly: {line} => {advice}")
    return found


def faults_left(said, dead_servers):
    """Returns the faults, except those that rightly tell of a server that is gone for good."""
    if said.code != 0 and not said.findings("!"):
        return [f"the exit code is {said.code}: {said.text.strip().splitlines()[-1:]}"]
    return [
        line
        for line in said.findings("!")
        if not any(
            names(line, name) or line.startswith("The cluster cannot") for name in dead_servers
        )
    ]
