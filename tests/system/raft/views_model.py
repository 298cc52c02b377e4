"""A model of the views of a client agent, for chaos.py.

Askers record what the agent answers while replay.Writer makes a random history. A Chronicle
records the servers' stream of changes, which gives the state at each index. Then these must hold:

  an answer is that of the state at its index; one of DNS is that of some state;
  no answer goes back behind an earlier one of the same catalogd;
  a write through the agent is in its next stale answer, unless that knows no leader;
  in the end, every view has the last state.
"""

import bisect
import copy
import dataclasses
import math
import os
import random
import threading
import time
from unittest.mock import ANY

from harness import api, replay
from harness.agents import Http
from harness.lookups import NOERROR, NXDOMAIN, resolve
from harness.waits import Unanswered, wait_for

UNTOLD = ("CreateIndex", "ModifyIndex")
DNS = "svc1.service.consul"


def rows(state, kind):
    return [row for name, row in state.items() if name[0] == ("Kind", kind)]


def keys(state, test):
    return sorted((row for row in rows(state, "kv") if test(row["Key"])), key=lambda r: r["Key"])


def instances(state, service):
    """Return the node, the instance and the checks of each instance, by its node and ID."""
    found = {}
    for name, row in state.items():
        if name[0] == ("Kind", "service") and row["Service"] == service:
            node = dict(name)["Node"]
            checks = {
                one["CheckID"]: one
                for one in rows(state, "check")
                if one["Node"] == node and one["ServiceID"] in ("", row["ID"])
            }
            found[node, row["ID"]] = state[("Kind", "node"), ("Node", node)], row, checks
    return found


def addresses(state, service):
    return sorted(
        {
            node["Address"]
            for node, _, checks in instances(state, service).values()
            if all(one["Status"] != "critical" for one in checks.values())
        }
    )


def told(row):
    return {key: value for key, value in row.items() if key not in UNTOLD}


def health_of(answer):
    return {
        (row["Node"]["Node"], row["Service"]["ID"]): (
            told(row["Node"]),
            told(row["Service"]),
            {one["CheckID"]: told(one) for one in row["Checks"]},
        )
        for row in answer
    }


# What a state gives for each question.
MODELS = {
    "kv/m/a/1?": lambda state: keys(state, lambda key: key == "m/a/1"),
    "kv/m/b/?recurse": lambda state: keys(state, lambda key: key.startswith("m/b/")),
    "health/service/svc0?": lambda state: instances(state, "svc0"),
    "health/service/svc2?": lambda state: instances(state, "svc2"),
    DNS: lambda state: addresses(state, "svc1"),
}


class Chronicle(replay.Reader):
    """Notes what each question's answer is from which index on."""

    def __init__(self, addresses):
        super().__init__(addresses, "output&prefix=m/&node=ext0&node=ext1&node=ext2")
        self.indexes, self.answers = [0], [{path: model({}) for path, model in MODELS.items()}]

    def apply(self, write):
        super().apply(write)
        if write and self.index is None:  # after a reset, nothing is known of the gap
            self.answers.append(dict.fromkeys(MODELS, ANY))
            self.indexes.append(self.indexes[-1] + 1)
        if write:
            self.answers.append({path: model(self.state) for path, model in MODELS.items()})
            self.indexes.append(write[-1]["Index"])

    def place(self, index):
        return bisect.bisect_right(self.indexes, index) - 1


@dataclasses.dataclass
class Seen:
    path: str
    mode: str
    begun: float
    ended: float = 0.0
    catalogd: int | None = None  # its pid, if that was the same throughout
    index: int | None = None
    content: object = None
    has_leader: bool = False


def ask(link, path, mode):
    """Return what the agent answers, or None."""
    seen = Seen(path, mode, time.monotonic())
    if path == DNS:
        code, seen.content = resolve(link.address, path, link.timeout)
        seen.ended = time.monotonic()
        return seen if code in (NOERROR, NXDOMAIN) else None
    try:
        answer = link.ask("GET", f"/v1/{path}&{mode}")
    except Unanswered:
        return None
    if answer.status not in (200, 404):
        return None
    seen.ended, seen.content = time.monotonic(), answer.json() if answer.body else []
    seen.index, seen.has_leader = api.index_of(answer), api.has_leader(answer)
    if path.startswith("health/"):
        seen.content = health_of(seen.content)
    return seen


class Asker(threading.Thread):
    """Asks one question again and again, in all modes that views answer."""

    def __init__(self, agent, path, seed):
        super().__init__(daemon=True)
        self.agent, self.path, self.rng = agent, path, random.Random(f"{seed} {path}")
        self.link, self.going, self.seen, self.pid = Http(agent.address, 12), True, [], None

    def catalogd(self):
        if not os.path.exists(f"/proc/{self.pid}/exe"):
            try:
                self.pid = self.agent.daemon("catalogd")
            except AttributeError:  # the agent is not running
                self.pid = None
        return self.pid

    def once(self):
        wait = f"index={self.seen[-1].index if self.seen else 1}&wait=300ms"
        mode = self.rng.choice(("stale", "stale", "stale", "stale&" + wait, wait, "consistent"))
        return ask(self.link, self.path, "stale" if self.path == DNS else mode)

    def run(self):
        while self.going:
            pid, seen = self.catalogd(), self.once()
            if seen:
                seen.catalogd = pid if pid == self.catalogd() else None
                self.seen.append(seen)
            time.sleep(self.rng.uniform(0, 0.06))


class Owner(Asker):
    """Reads its own writes. The content is whether the last one is there."""

    def once(self):
        number = time.monotonic_ns()
        try:
            if self.link.ask("PUT", f"/v1/{self.path}flags={number}").status != 200:
                return None
        except Unanswered:
            return None
        seen = ask(self.link, self.path, "stale")
        if seen:
            seen.content = any(row["Flags"] == number for row in seen.content)
        return seen


def wrong_content(chronicle, seen):
    """As in Consul, an instance or a check that moves to another service leaves the index of
    the former as it is. So for services, any state before the next index will do."""
    indexes = [*sorted({one.index for one in seen}), math.inf]
    for one in seen:
        first = last = chronicle.place(one.index)
        if one.path.startswith("health/"):
            last = chronicle.place(indexes[bisect.bisect_right(indexes, one.index)] - 1)
        wanted = [answers[one.path] for answers in chronicle.answers[first : last + 1]]
        if one.content not in wanted:
            yield f"{one}, but the state at that index gives {wanted[0]}"


def gone_back(seen):
    """A default read may lie behind a follower; a stale one without a leader behind the leader."""
    highest = {}
    for one in seen:
        is_stale = "stale" in one.mode
        for was_stale in (True, False):
            before = highest.get((one.catalogd, was_stale))
            is_bound = was_stale == is_stale or (is_stale and one.has_leader)
            if one.catalogd and before and is_bound and one.index < before.index:
                yield f"{one} came after {before}"
        highest[one.catalogd, is_stale] = one


def wrong_dns(chronicle, seen):
    """Match each answer with the earliest state that does not lie before the last match."""
    states, places = [answers[DNS] for answers in chronicle.answers], {None: 0}
    for one in seen:
        try:
            place = states.index(one.content, places.get(one.catalogd, 0))
        except ValueError:
            yield f"{one} fits no state that is as late as the last answer"
            continue
        if one.catalogd:
            places[one.catalogd] = place


def missed_writes(seen):
    for one in seen:
        if one.catalogd and one.has_leader and not one.content:
            yield f"{one} lacks the write before it"


class Model:
    def __init__(self, cluster, seed):
        self.client, self.server = cluster.clients[0], cluster.servers[0]
        self.chronicle = Chronicle([server.address for server in cluster.servers])
        self.askers = [Asker(self.client, path, seed) for path in MODELS]
        self.owner = Owner(self.client, "kv/own?", seed)
        self.threads = [*self.askers, self.owner]
        self.chronicle.start()
        wait_for("the chronicle is ready", lambda: self.chronicle.index)

    def faults(self, records, own):
        found = list(missed_writes(own))
        for path, seen in records.items():
            if path == DNS:
                found += wrong_dns(self.chronicle, seen)
            else:
                # As in Consul, a service without instances may have any earlier index.
                seen = [one for one in seen if one.content != {}]
                found += [*wrong_content(self.chronicle, seen), *gone_back(seen)]
        return found

    def records(self):
        return {asker.path: asker.seen for asker in self.askers}

    def converge(self):
        """Only stale reads are made, since any other would refresh a view that is stuck."""
        wait_for("a last write", lambda: self.server.put("/v1/kv/m/last"))
        last = (("Kind", "kv"), ("Key", "m/last"))
        wait_for("the chronicle has it", lambda: last in self.chronicle.state)
        link, end = Http(self.client.address), time.monotonic() + 45
        for path in MODELS:
            while True:
                seen, wanted = ask(link, path, "stale"), self.chronicle.answers[-1][path]
                if seen and seen.content == wanted:
                    break
                assert time.monotonic() < end, f"in the end {seen}, but the state gives {wanted}"
                time.sleep(0.2)

    def check(self):
        """Return a summary."""
        self.converge()
        found = self.chronicle.faults + self.faults(self.records(), self.owner.seen)
        assert not found, f"{len(found)} faults:\n" + "\n".join(found[:4])
        counts = [len(thread.seen) for thread in self.threads]
        assert min(counts) > 0, f"a question was never answered: {counts}"
        return f"{sum(counts)} answers of views fit {len(self.chronicle.indexes)} states"

    def check_planted(self):
        """Spoil a history in each way that the model must notice."""
        path, states = "kv/m/b/?recurse", self.chronicle.answers
        last = Seen(path, "stale", 0, 0, 1, self.chronicle.indexes[-1], states[-1][path], True)
        place = next(n for n, state in enumerate(states) if state[path] != last.content)
        early, wrong = copy.copy(last), copy.copy(last)
        early.index, early.content = self.chronicle.indexes[place], states[place][path]
        wrong.content = early.content
        assert not self.faults({path: [early, last]}, [])
        assert self.faults({path: [last, early]}, []), "an index went back unnoticed"
        assert self.faults({path: [wrong]}, []), "an old answer with a new index went unnoticed"
        assert self.faults({DNS: [Seen(DNS, "stale", 0, content=["192.0.2.9"])]}, [])
        assert self.faults({}, [dataclasses.replace(last, content=False)])
