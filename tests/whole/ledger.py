"""Keeps what the probes have seen, and judges promises 2 and 4 from it as time goes by.

A probe that fails is a broken promise. A step may excuse that, but only if `status` tells.
"""

import threading
import time
from typing import NamedTuple

SILENCE_S = 30  # for so long `status` may be content with a broken promise
# What a probe sees may be so old, since checks and autopilot run every two seconds. So a probe
# contradicts a content status only if it still fails this much later.
LAG_S = 4
LATE_S = 30  # for so long a probe may fail without an excuse, as during an election
DENIAL_LATE_S = 15  # the 5 that docs/envoy.md promises, a change of servers, and a busy machine


class Probe(NamedTuple):
    """`at` names the machine that was asked, and `of` the one that the answer is about."""

    kind: str
    at: str = ""
    of: str = ""

    def __str__(self):
        return self.kind + f" at {self.at}" * bool(self.at) + f" of {self.of}" * bool(self.of)


class Status(NamedTuple):
    begun: float
    ended: float
    server: str
    text: str

    def is_content(self):
        return "All is well" in self.text


class Ledger:
    """Times are those at which a probe began, so a slow answer counts for no later state."""

    def __init__(self, say):
        self.say, self.lock = say, threading.RLock()
        self.passed = {}  # by probe: when it last passed
        self.failing = {}  # by probe: since when it has failed, and how it did last
        self.excuses = {("*", "")}  # kinds of probes ("*": all but order), with a machine ("": all)
        self.strict_since = 0
        self.contents = []  # each status that was content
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
            self.excuses, self.strict_since = set(), time.monotonic()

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
                if begun - since > DENIAL_LATE_S:
                    self.say(f"  {probe} has failed for {begun - since:.0f} s: {last}")
                return
            since = self.failing.get(probe, (time.monotonic(),))[0]
            self.failing[probe] = since, error
            self.judge(probe, since, begun, error)

    def judge(self, probe, since, now, error):
        text = f"{probe} has failed for {now - since:.0f} s ({error})"
        late = DENIAL_LATE_S if probe.kind == "denial" else LATE_S
        if now - max(since, self.strict_since) > late and not self.is_excused(probe):
            promise = 2 if probe.kind in ("dns", "denial", "traffic") else 3
            self.violate(promise, f"{text}, and no fault excuses that", (probe.kind, since // 20))
        for status in self.contents:
            if since + SILENCE_S <= status.begun and status.ended + LAG_S <= now:
                said = f"but status at {status.server} said after {status.begun - since:.0f} s"
                self.violate(4, f"{text}, {said}:\n{status.text}", self.strict_since)

    def forget(self, probe):
        """Drop the failure of a probe whose machine is gone, and so promises nothing."""
        with self.lock:
            self.failing.pop(probe, None)

    def longest_failure(self):
        with self.lock:
            now = time.monotonic()
            return max((now - since for since, _ in self.failing.values()), default=0)

    def have_passed(self, probes, moment):
        return all(self.passed.get(probe, 0) > moment for probe in probes)

    def describe(self, probes):
        with self.lock:
            return "; ".join(
                f"{one}: {self.failing.get(one, (0, 'no result'))[1]}" for one in probes
            )
