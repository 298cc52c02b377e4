"""Uses each agent as an application would, and keeps every result.

write   a key is written through a client; every fifth value needs several packets
direct  the same at a server
lock    a client's session of 10 s is renewed, and holds its lock
health  a default read at a client has the instances that should get traffic, and no others
dns     so has its DNS
remote  a client reads from dc2
voters  a server knows each running server as a voter, and no more than three
"""

import json
import random
import time
from typing import NamedTuple

from fleet import CLIENTS, SERVERS

from harness.agents import Http
from harness.background import Repeater
from harness.lookups import NOERROR, NXDOMAIN, resolve
from harness.probe_ledger import Probe
from harness.waits import Unanswered

PAUSES_S = {"write": 1, "direct": 2, "lock": 3, "health": 2, "dns": 1, "remote": 1, "voters": 4}
SPREAD_S = 1  # the width of the range from which a pause is drawn, around its mean
LATE_S = 2  # an answer that takes longer has failed
LOCK_WAIT_S = 15  # the holder of a lock is the one caller that waits for a late answer
GRACE_S = 2  # for so long after a change, an answer may show either state
TICK_S = 0.25


class Sample(NamedTuple):
    """`missing` is the share of healthy instances that the caller did not get."""

    begun: float
    ended: float
    error: str = ""
    missing: float = 0


class Wrong(Exception):
    def __init__(self, text, missing=1):
        super().__init__(text)
        self.missing = missing


class RandomRepeater(Repeater):
    """Varies each pause. With fixed pauses, a caller falls into step with a slow disk."""

    def repeat(self, pause, run, *arguments):
        spread = min(pause, SPREAD_S)

        def run_later():
            if not self.stopping.wait(random.uniform(0, spread)):
                run(*arguments)

        super().repeat(pause - spread / 2, run_later)


class Caller:
    """Runs one kind of probe at the holder of one role, over a lasting connection."""

    def __init__(self, fleet, probe):
        self.fleet, self.probe, self.samples = fleet, probe, []
        self.link = Http(None, LOCK_WAIT_S if probe.kind == "lock" else LATE_S)
        self.process, self.session, self.sessions_lost = None, None, 0

    @property
    def machine(self):
        return self.fleet.roles[self.probe.at]

    def run(self):
        machine, begun, outcome = self.machine, time.monotonic(), ()
        if not machine.is_present:
            return
        if machine.process is not self.process:
            self.link.close()
            self.link.address, self.process = machine.address, machine.process
        try:
            getattr(self, self.probe.kind)()
            if time.monotonic() - begun > LATE_S:
                raise Wrong("late")
        except Wrong as error:
            outcome = str(error), error.missing
        except Unanswered as error:
            outcome = str(error), 1
        if machine.is_present:
            self.samples.append(Sample(begun, time.monotonic(), *outcome))

    def call(self, method, path, body=None):
        """Returns the decoded answer, or None for a 404."""
        answer = self.link.ask(method, "/v1/" + path, body)
        if answer.status not in (200, 404):
            raise Wrong(f"{answer.status} {answer.body[:160].decode(errors='replace')}")
        return answer.json() if answer.status == 200 else None

    def write(self):
        count = len(self.samples)
        value = str(count).ljust(0 if count % 5 else 4000).encode()
        if not self.call("PUT", "kv/beat/" + self.probe.at, value):
            raise Wrong("the write is refused")

    direct = write

    def lock(self):
        if not self.session:
            self.session = self.call("PUT", "session/create", json.dumps({"TTL": "10s"}))["ID"]
        elif not self.call("PUT", "session/renew/" + self.session):
            self.session, self.sessions_lost = None, self.sessions_lost + 1
            raise Wrong("the session is lost")
        if not self.call("PUT", f"kv/locks/{self.session}?acquire={self.session}"):
            raise Wrong("the lock is refused")

    def health(self):
        rows = self.call("GET", "health/service/web?passing")
        self.judge({row["Service"]["Address"] for row in rows})

    def dns(self):
        code, addresses = resolve(self.machine.address, "web.service.consul", LATE_S)
        if code not in (NOERROR, NXDOMAIN):
            raise Wrong("no reply" if code is None else f"the code is {code}")
        self.judge(set(addresses))

    def judge(self, found):
        up, down = set(), set()
        for one in self.fleet.machines:
            if one.instances and time.monotonic() - one.changed > GRACE_S:
                (up if one.is_present else down).add(one.instances[0])
                (up if one.is_present and one.is_second_up else down).add(one.instances[1])
        lacking, dead = sorted(up - found), sorted(down & found)
        if lacking or dead:
            raise Wrong(f"lacks {lacking}, has the dead {dead}", len(lacking) / max(len(up), 1))

    def remote(self):
        if not self.call("GET", "catalog/nodes?dc=dc2"):
            raise Wrong("dc2 has no nodes")

    def voters(self):
        rows = self.call("GET", "operator/raft/configuration?stale")["Servers"] or []
        voters = {row["Address"] for row in rows if row["Voter"]}
        present = {one.host + ":8300" for one in self.fleet.holders("servers") if one.is_present}
        if not present <= voters or len(voters) > len(SERVERS):
            raise Wrong(f"the voters are {sorted(voters)}")


class Probes(RandomRepeater):
    def __init__(self, fleet):
        self.fleet, self.failures, self.is_second_up = fleet, [], True
        super().__init__(self.failures.append)
        self.ticked, self.stall = None, 0
        kinds = ["write", "lock", "health", "dns"] + ["remote"] * ("remote" in fleet.roles)
        probes = [Probe(kind, role) for role in CLIENTS for kind in kinds]
        probes += [Probe(kind, role) for role in SERVERS for kind in ("direct", "voters")]
        self.callers = [Caller(fleet, probe) for probe in probes]

    def start(self):
        for role in CLIENTS:
            self.tell_health(role)
            Repeater.repeat(self, 1, self.tell_health, role)
        for caller in self.callers:
            caller.run()
            self.repeat(PAUSES_S[caller.probe.kind], caller.run)
        self.ticked = time.monotonic()
        Repeater.repeat(self, TICK_S, self.tick)

    def tick(self):
        """Measure the longest time for which a busy machine has kept the test waiting."""
        last, self.ticked = self.ticked, time.monotonic()
        self.stall = max(self.stall, self.ticked - last - TICK_S)

    def tell_health(self, role):
        """An agent takes the result at once, but may try to reach a server before it answers."""
        machine, is_up = self.fleet.roles[role], self.is_second_up
        if machine.is_present and machine.is_second_up != is_up:
            machine.changed, machine.is_second_up = time.monotonic(), is_up
            path = f"/v1/agent/check/{'pass' if is_up else 'fail'}/service:{machine.instances[1]}"
            machine.put(path, timeout=LATE_S)

    def have_passed_since(self, moment):
        """Returns true if each probe has run since this moment, and none has failed."""
        recent = [
            [sample.error for sample in caller.samples if sample.ended > moment]
            for caller in self.callers
            if caller.machine.is_present
        ]
        return all(errors and not any(errors) for errors in recent)
