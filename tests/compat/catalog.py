#!/usr/bin/env python3
"""Sends the same writes and reads to the real Consul and to ours, and compares.

usage: catalog.py [SEED...]

Starts both on addresses of their own and sends both one mixture of writes that follows
from the seed (tests/catalogd/mixture.py). After each write some of the reads below are
compared: status, body and X-Consul-Index. The indexes themselves differ, so each is
replaced by the number of the write that made it. Prints TAP.
"""
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "catalogd"))
sys.path.insert(0, os.path.join(HERE, "lib"))

# pylint: disable=wrong-import-position
import json
import random
import re
import urllib.error
import urllib.request

from alike import PATIENCE, Alike
from mixture import Mixture
from pair import Agent, Pair

NODE_ID = "ffffffff-1111-2222-3333-444444444444"  # no question has a prefix of it
SESSION = "5e551000-0000-0000-0000-%012d"  # stands for the random id of the n-th
WRITES = 80
READS = 8  # after each write
FAR = 10**9
# Without serfHealth: once a minute a leader removes nodes that have it and are no members.
CHECKS = ["c1", "c2", "C1", "disk", "mem"]

QUESTIONS = [
    "kv/a", "kv/nope", "kv/dir?recurse", "kv/dir/?keys", "kv/?keys",
    "kv/?recurse", "kv/dir?keys&separator=/", "kv/lock/1", "kv/lock?recurse",
    "kv/nothing?recurse", "catalog/nodes", "catalog/nodes?node-meta=m:1",
    "catalog/services", "catalog/services?node-meta=m:1",
    "catalog/service/web", "catalog/service/WEB?tag=A",
    "catalog/service/none", "catalog/service/db?node-meta=m:1",
    "catalog/node/n2", "catalog/node/n1x", "catalog/node/zz",
    "catalog/node-services/db", "catalog/node-services/zz",
    "catalog/node/00", "catalog/node/000000", "catalog/node/00000001-1",
    "catalog/node/0000000", "health/node/n2", "health/node/zz",
    "health/checks/web", "health/checks/none",
    "health/checks/web?node-meta=m:1", "health/service/web",
    "health/service/web?passing", "health/service/api?tag=a&tag=b",
    "health/service/none", "health/service/db?node-meta=m:1",
    "health/state/any", "health/state/critical",
    "health/state/passing?node-meta=m:1", "session/list",
    "session/node/n2", "session/node/n1", "session/info/bad",
    "session/info/00000000-1111-2222-3333-000000000000",
]
# Fields of the agent's own node, which each agent fills in at its own time.
OWN = ("TaggedAddresses", "Meta", "NodeMeta", "ID", "Address")


class Side(Agent):
    """One agent, whose indexes and ids of sessions are replaced."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.marks = []  # the index after each write
        self.sessions = []

    def ask(self, method, path, data=None):
        request = urllib.request.Request(
            "http://%s:8500%s" % (self.address, path), data, method=method)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
                return answer.status, answer.read(), answer.headers
        except urllib.error.HTTPError as error:
            return error.code, error.read(), error.headers

    def mark(self, number):
        self.ask("PUT", "/v1/kv/zz/mark", str(number).encode())
        row = json.loads(self.ask("GET", "/v1/kv/zz/mark")[1])[0]
        self.marks.append(row["ModifyIndex"])

    def write_of(self, index):
        """The number of the write that made this index."""
        for number, mark in enumerate(self.marks):
            if index <= mark:
                return number
        return len(self.marks)

    def plain(self, value):
        """A value without the parts that may differ."""
        if isinstance(value, dict):
            own = value.get("Node") == "n1"
            return {k: ("write", self.write_of(v))
                    if k in ("CreateIndex", "ModifyIndex") and v else
                    self.plain(v) for k, v in value.items()
                    if not (own and k in OWN)}
        if isinstance(value, list):
            return [self.plain(v) for v in value]
        if isinstance(value, str):
            for number, session in enumerate(self.sessions):
                value = value.replace(session, SESSION % number)
            return re.sub(r"current modify index \d+", "current modify index",
                          value)
        return value

    def shown(self, method, path, text):
        """Send a request; returns status, body and index, as they are compared."""
        for number, session in enumerate(self.sessions):
            path = path.replace(SESSION % number, session)
            text = text and text.replace(SESSION % number, session)
        status, body, headers = self.ask(
            method, path, None if text is None else text.encode())
        if path == "/v1/session/create" and status == 200:
            self.sessions.append(json.loads(body)["ID"])
        try:
            value = self.plain(json.loads(body))
        except ValueError:
            value = self.plain(body.decode("latin1"))
        if path.startswith("/v1/session/") and isinstance(value, list):
            value.sort(key=str)  # by ids, which are random
        if path.startswith("/v1/catalog/services") and \
                isinstance(value, dict):
            value = {k: sorted(v) for k, v in value.items()}
        index = headers.get("X-Consul-Index")
        return (status, value, index and self.write_of(int(index)))


def names(side):
    """Returns the service name of each instance, by node and ID."""
    nodes = json.loads(side.ask("GET", "/v1/internal/ui/nodes")[1])
    return {(node["Node"].lower(), one["ID"].lower()): one["Service"].lower()
            for node in nodes for one in node["Services"] or []}


def compare(tally, seed, pair):
    verdicts = []

    def ask(method, path, body=None):
        text = body.decode() if isinstance(body, bytes) else \
            None if body is None else json.dumps(body)
        answers = [side.shown(method, path, text) for side in pair]
        verdicts.append(tally.same(
            "mixture %d %s %s %s" % (seed, method, path, (text or "")[:200]),
            answers, "a mixture of %d writes, seed %d" % (WRITES, seed)))
        return answers[0][0], json.dumps(answers[0][1])

    def come_and_go(name):
        ask("PUT", "/v1/catalog/register",
            {"Node": "gone", "Address": "10.0.0.9", "Service": {"Service": name}})
        ask("PUT", "/v1/catalog/deregister", {"Node": "gone"})

    rng = random.Random(seed)
    mixture = Mixture(seed, ask, ["n1x", "n2", "N1x", "n3", "db", "Web-4"],
                      "n1", FAR, CHECKS)
    for number in range(WRITES):
        for side in pair:
            side.mark(number)
        before = names(pair.ours)
        mixture.step()
        # Ours raises the index of a renamed instance's former service. The real one
        # needs a deregistration for that.
        for instance, name in names(pair.ours).items():
            if before.get(instance, name) != name:
                come_and_go(before[instance])
        for side in pair:
            side.mark(number)
        questions = rng.sample(QUESTIONS, READS)
        if mixture.sessions:
            questions.append("session/info/" + rng.choice(mixture.sessions))
        for question in questions:
            ask("GET", "/v1/" + question)
        if not all(verdicts):
            break  # later answers would differ, too


def main():
    tally = Alike("http", is_usual=not sys.argv[1:])
    for seed in [int(seed) for seed in sys.argv[1:]] or [1, 2]:
        with Pair("catalog", ["-node-id=" + NODE_ID], Side) as pair:
            compare(tally, seed, pair)
    return tally.done()


sys.exit(main())
