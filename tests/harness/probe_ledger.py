"""Keeps what the probes have seen, and judges promises 2 and 4 from it as time goes by.

A probe that fails for too large a share of the last minute is a broken promise.
A step may excuse that, but only if `status` tells.
"""

import re
import threading
import time
from typing import NamedTuple

from harness.last_line import is_calm

# A probe is broken if it has failed for FAILING_S of the last minute, and began to do so
# PATIENCE_S ago. An election or two stay below that.
MINUTE_S, FAILING_S, PATIENCE_S = 60, 25, 30
# These probes ask about a truth that keeps changing, so their short failures do not count.
FOLLOWERS, FOLLOW_S = ("dns", "denial", "traffic"), 8
# What a probe sees may be so old, since checks and autopilot run every two seconds. So a probe
# contradicts a status only if it still fails this much later.
LAG_S = 4
# This allows for the 5 s that docs/mesh/envoy.md promises, a change of servers, and a busy machine.
DENIAL_LATE_S = 15


class Probe(NamedTuple):
    """`at` names the machine that was asked, and `of` the one that the answer is about."""

    kind: str
    at: str = ""
    of: str = ""

    def __str__(self):
        return self.kind + f" at {self.at}" * bool(self.at) + f" of {self.of}" * bool(self.of)


def names(line, word):
    return bool(re.search(rf"(?<![\w.-]){re.escape(word)}(?![\w-])", line))


class Status(NamedTuple):
    """`signs` are the words that name the present faults. Without any, no name is demanded."""

    begun: float
    ended: float
    agent: str
    is_server: bool
    text: str
    signs: frozenset = frozenset()

    def is_content(self):
        """The warnings of frequent elections and of flapping checks outlast their causes by up to
        ten minutes."""
        lasting = "reports frequent leader elections" in self.text
        lasting += self.text.count("A health check keeps failing and recovering")
        parts = f"No fault found, {lasting} warning", "none down"
        return is_calm(self.text) or all(part in self.text for part in parts)

    def tells(self):
        """A client, and a faulty machine itself, may know no more than their own trouble."""
        if not self.signs:
            return not self.is_content()
        is_own_enough = not self.is_server or self.agent in self.signs
        words = self.signs | {self.agent} if is_own_enough else self.signs
        failed = re.search(r"(?m)^Failed nodes: (.*)", self.text)
        if failed and any(names(failed[1], sign) for sign in self.signs):
            return True
        joined = self.text.replace("\n  Details: ", ": ")
        return any(
            any(names(line, word) for word in words) or (is_own_enough and mark != "*")
            for mark, line in re.findall(r"(?m)^([!*?]) (.*)", joined)
        )

    def covers(self, probe):
        return self.is_server or is_own(probe, self.agent)


def is_own(probe, agent):
    """Returns true if the probe asks this agent, and about no other."""
    return probe.at == agent and probe.of in ("", agent)


class Ledger:
    """Times are those at which a probe began, so a slow answer counts for no later state."""

    def __init__(self, say, clock=time.monotonic):
        self.say, self.clock, self.lock = say, clock, threading.RLock()
        self.passed = {}  # by probe: when it last passed
        self.failing = {}  # by probe: since when it has failed, and how it did last
        self.failed = {}  # by probe: the start and the end of its earlier failures
        self.excuses = {("*", "")}  # kinds of probes ("*": all but order), with a machine ("": all)
        self.strict_since = 0
        self.signs = frozenset()  # of the faults, until the first of them ends
        self.silences = {}  # by probe: each status that has not told of it while it was broken
        self.violations, self.told = [], set()

    def violate(self, promise, text, key=None):
        """Record a violation, but only one for each key."""
        with self.lock:
            if key is None or (promise, key) not in self.told:
                self.told.add((promise, key))
                self.violations.append(f"promise {promise}: {text}")
                self.say(f"VIOLATED promise {promise}: {text}")

    def excuse(self, kinds, machine=""):
        with self.lock:
            self.excuses |= {(kind, machine) for kind in kinds}

    def end_excuses(self):
        with self.lock:
            self.excuses, self.strict_since = set(), self.clock()
            self.failed, self.silences = {}, {}

    def is_excused(self, probe):
        kinds = ("order",) if probe.kind == "order" else ("*", probe.kind)
        with self.lock:
            return any(
                kind in kinds and machine in ("", probe.at, probe.of)
                for kind, machine in self.excuses
            )

    def record(self, probe, begun, error):
        """Record the result of a probe; `error` is None if it has passed."""
        with self.lock:
            if error is None:
                self.passed[probe] = begun
                since, last = self.failing.pop(probe, (begun, None))
                if last and self.counts(probe, since, begun):
                    self.failed.setdefault(probe, []).append((since, begun))
                if begun - since > DENIAL_LATE_S:
                    self.say(f"  {probe} has failed for {begun - since:.0f} s: {last}")
                return
            since = self.failing.get(probe, (self.clock(),))[0]
            self.failing[probe] = since, error
            if self.counts(probe, since, begun):
                self.judge(probe, since, begun, error)

    def counts(self, probe, start, end):
        return probe.kind not in FOLLOWERS or end - start > FOLLOW_S

    def failures(self, probe, now, floor=0):
        """Returns for how long a probe has failed in the last minute, and how long ago first."""
        floor, spans = max(floor, now - MINUTE_S), list(self.failed.get(probe, []))
        if probe in self.failing and self.counts(probe, self.failing[probe][0], now):
            spans.append((self.failing[probe][0], now))
        spans = [(max(a, floor), min(b, now)) for a, b in spans if b > floor and a < now]
        return sum(b - a for a, b in spans), now - spans[0][0] if spans else 0

    def is_broken(self, probe, now, floor=0):
        seconds, age = self.failures(probe, now, floor)
        return seconds >= FAILING_S and age > PATIENCE_S

    def broken(self):
        with self.lock:
            now = self.clock()
            return [probe for probe in {*self.failed, *self.failing} if self.is_broken(probe, now)]

    def hear(self, status):
        """Keep a status that is silent on a broken probe, until that probe fails again."""
        with self.lock:
            for probe in [] if status.tells() else self.broken():
                if status.covers(probe) and self.is_broken(probe, status.begun):
                    self.silences.setdefault(probe, []).append(status)

    def judge(self, probe, since, now, error):
        text = f"{probe} has failed for {self.failures(probe, now)[0]:.0f} s of a minute ({error})"
        is_late = probe.kind == "denial" and now - max(since, self.strict_since) > DENIAL_LATE_S
        is_broken = is_late or self.is_broken(probe, now, self.strict_since)
        if is_broken and not self.is_excused(probe):
            promise = 2 if probe.kind in FOLLOWERS else 3
            self.violate(promise, f"{text}, and no fault excuses that", (probe.kind, since // 20))
        for status in self.silences.get(probe, []):
            # The end of a step may cause a new failure, which an earlier status could not know.
            is_same_fault = since <= status.begun or self.signs
            if is_same_fault and status.ended + LAG_S <= now:
                lack = f"named none of {sorted(status.signs)}" if status.signs else "was content"
                said = f"but {now - status.begun:.0f} s ago status at {status.agent} {lack}"
                self.violate(4, f"{text}, {said}:\n{status.text}", self.strict_since)

    def forget(self, probe):
        """Drop the failures of a probe whose machine is gone, and so promises nothing."""
        with self.lock:
            for table in self.failing, self.failed, self.silences:
                table.pop(probe, None)

    def have_passed(self, probes, moment):
        return all(self.passed.get(probe, 0) > moment for probe in probes)

    def describe(self, probes):
        with self.lock:
            return "; ".join(
                f"{one}: {self.failing.get(one, (0, 'no result'))[1]}" for one in probes
            )
