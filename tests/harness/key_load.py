"""Clients that read, write and lock a few keys through random agents and record the
answers (linearizability.py); and a watcher that records which server leads in which term.
"""
import base64
import json
import random
import re
import threading
import time

from harness.agents import Http
from harness.linearizability import Op
from harness.waits import Unanswered

EPOCH = 3.0   # seconds; then other keys follow, so that each history stays short
KEYS = 4      # keys in use at a time
KINDS = ("get", "consistent", "put", "cas", "acquire", "release", "delete", "alone")
WEIGHTS = (30, 15, 20, 20, 8, 4, 3, 5)


class Worker(threading.Thread):
    """One client; its operations follow each other.

    After a write of unknown outcome it only reads that key, since each such write doubles
    the orders that a checker must try."""

    weights = WEIGHTS
    blocking_share = 0.3  # of its reads; a client agent answers these from a view

    def __init__(self, number, addresses, seed, reads, timeout, pause=0.02):
        super().__init__(daemon=True)
        self.name = f"w{number}"
        self.rng = random.Random(f"{seed} {number}")
        self.links = [Http(address, timeout) for address in addresses]
        self.reads, self.pause = reads, pause
        self.ops, self.alone, self.count = [], {}, 0
        self.seen = {}  # by key: value and index at the last read
        self.unsure = set()  # keys with a write of unknown outcome
        self.session, self.going, self.begun = None, True, time.monotonic()

    def value(self):
        self.count += 1
        return f"{self.name}.{self.count}"

    def run(self):
        while self.going:
            if self.session is None:
                self.session_create()
            kind = self.rng.choices(KINDS, self.weights)[0]
            epoch = int((time.monotonic() - self.begun) / EPOCH)
            key = f"lin/{epoch}/{self.rng.randrange(KEYS)}"
            if kind in ("get", "consistent"):
                self.read(key, kind)
            elif kind == "alone":
                self.write_alone()
            elif key in self.unsure:
                self.read(key, "get")
            else:
                self.write(key, kind)
            time.sleep(self.rng.uniform(0, 2 * self.pause))

    def session_create(self):
        """A session without checks, so no failure detector ends it."""
        link = self.rng.choice(self.links)
        try:
            answer = link.ask("PUT", "/v1/session/create", json.dumps(
                {"Node": "locks", "Checks": [], "NodeChecks": [], "LockDelay": "0s"}))
            if answer.status == 200:
                self.session = answer.json()["ID"]
        except Unanswered:
            time.sleep(0.1)

    def read(self, key, kind):
        mode = "default" if kind == "get" else kind
        if mode not in self.reads:
            mode = self.reads[-1]
        link = self.rng.choice(self.links)
        if self.rng.random() < self.blocking_share:
            mode += "&index=1"
        op = read(link, key, mode)
        if op:
            op.note = f"{self.name} {link.address} {mode}"
            self.seen[key] = op.answer[0], op.index
            self.ops.append(op)
        else:
            time.sleep(0.02)

    def write_alone(self):
        """Write a new key; if that was acknowledged, the key must be there at the end."""
        key, link = f"alone/{self.value()}", self.rng.choice(self.links)
        try:
            answer = link.ask("PUT", "/v1/kv/" + key, key)
            self.alone[key] = answer.status == 200 and answer.body == b"true"
        except Unanswered:
            self.alone[key] = False

    def write(self, key, kind):
        op = Op(kind, key, value=self.value(), session=self.session)
        method, query = "PUT", ""
        if kind == "cas":
            if key not in self.seen:
                return
            op.expected, index = self.seen[key]
            query = f"?cas={index}"
        elif kind in ("acquire", "release"):
            if self.session is None:
                return
            query = f"?{kind}={self.session}"
        elif kind == "delete":
            method, op.value = "DELETE", None
        self.send(op, method, f"/v1/kv/{key}{query}")

    def send(self, op, method, path):
        link = self.rng.choice(self.links)
        op.note = f"{self.name} {link.address}"
        op.invoked = time.monotonic()
        try:
            answer = link.ask(method, path, op.value if method == "PUT" else None)
            if answer.status == 200:
                op.returned, op.answer = time.monotonic(), answer.body.strip() == b"true"
            else:
                op.note += f" {answer.status} {answer.body[:60]!r}"
                self.unsure.add(op.key)
                time.sleep(0.02)
            self.ops.append(op)
        except Unanswered as error:
            if error.sent:
                op.note += f" {error}"
                self.unsure.add(op.key)
                self.ops.append(op)
            time.sleep(0.02)


class Spectator(Worker):
    """Only reads, and never through a view."""

    weights = (2, 1) + (0,) * (len(KINDS) - 2)
    blocking_share = 0


def read(link, key, mode):
    """An answered get as an Op, with .index for a later cas; or None."""
    op = Op("get", key, invoked=time.monotonic())
    try:
        answer = link.ask("GET", f"/v1/kv/{key}" + "?" + mode.removeprefix("default"))
    except Unanswered:
        return None
    op.returned, op.index = time.monotonic(), 0
    if answer.status == 404 and not answer.body:
        op.answer = None, None
        return op
    if answer.status != 200:
        return None
    row = answer.json()[0]
    op.answer = base64.b64decode(row["Value"] or "").decode(), row.get("Session") or None
    op.index = row["ModifyIndex"]
    return op


class Watcher(threading.Thread):
    """Asks every server again and again which term it is in, and whether it leads."""

    def __init__(self, servers):
        super().__init__(daemon=True)
        self.servers, self.going, self.leaders = servers, True, {}

    def run(self):
        while self.going:
            for server in self.servers:
                if not server.running() or server.paused:
                    continue
                said = server.get("/v1/agent/self", timeout=1)
                raft = (said or {}).get("Stats", {}).get("raft", {})
                if raft.get("state") == "Leader":
                    self.leaders.setdefault(int(raft["term"]), set()).add(server.name)
            time.sleep(0.1)


def leaders_logged(servers):
    """The servers that logged an election win, by term."""
    found = {}
    for server in servers:
        term = None
        with open(server.log, errors="replace") as log:
            for line in log:
                candidate = re.search(r"entering candidate state:.* term=(\d+)", line)
                if candidate:
                    term = int(candidate.group(1))
                elif "entering leader state" in line and term is not None:
                    found.setdefault(term, set()).add(server.name)
    return found


def leaders_logged_and_seen(servers, watcher):
    found = leaders_logged(servers)
    for term, names in watcher.leaders.items():
        found.setdefault(term, set()).update(names)
    return found


STATE = ("/v1/kv/?recurse", "/v1/catalog/nodes", "/v1/catalog/services", "/v1/session/list",
         "/v1/health/state/any")


def state_of(server):
    """A server's own state, or None."""
    found = {}
    for path in STATE:
        found[path] = server.get(path + ("&" if "?" in path else "?") + "stale")
    for service in found["/v1/catalog/services"] or []:
        path = "/v1/catalog/service/" + service
        found[path] = server.get(path + "?stale")
    return found


def differences(servers):
    """Describe differences between the states of servers; empty if all are equal."""
    states = [state_of(server) for server in servers]
    found = []
    for server, state in zip(servers[1:], states[1:]):
        for path in sorted(states[0].keys() | state.keys()):
            one, other = states[0].get(path), state.get(path)
            if one is None or one != other:
                found.append(f"{path}: {servers[0].name} {brief(one, other)}; "
                             f"{server.name} {brief(other, one)}")
    return found


def brief(rows, others):
    if not isinstance(rows, list) or not isinstance(others, list):
        return str(rows)[:200]
    return f"{len(rows)} rows, alone " + str([r for r in rows if r not in others])[:300]
