#!/usr/bin/env python3
"""Under random writes, tokens and policies, every read equals a consistent read with its token.

    tests/system/cache/views_random_test.py [SEED [ROUNDS]]

A round changes rights and moves rows between lists, and then writes other data (views_random.py).
After each half, reads at the client, a follower and the leader are compared with the reference: a
consistent read at the leader. That read may use views too, so it is itself compared with a read
that cannot use them, or with a model. Between the halves the clocks step by an hour, which lets
some tokens expire. The seed fixes the requests, but not their timing.
"""

import dataclasses
import gzip
import itertools
import json
import os
import random
import sys
import threading
from urllib.parse import parse_qs, quote

from views_random import Catalog, Keys, Rights, may_read

from harness import api, network
from harness.acls import MASTER, NOT_FOUND, manage
from harness.agents import Clock, Http
from harness.clusters import secured
from harness.comparisons import same
from harness.federation import MAKING, Federation
from harness.seeded import shuffled
from harness.tap import Tap
from harness.waits import NotYet, Unanswered, wait_for

SEED = int(sys.argv[1]) if sys.argv[1:] else 1
ROUNDS = int(sys.argv[2]) if sys.argv[2:] else 8
LARGE = (
    "kv/big/?recurse",
    "kv/?recurse",
    "health/state/any?",
    "health/state/passing?",
    "health/checks/big?",
    "health/service/big?",
    "health/service/big?passing",
    "health/service/big?filter=" + quote("Service.Port != 81"),
    "health/connect/big?",
    "health/connect/big?passing",
    "catalog/service/big?",
    "catalog/connect/big?",
    "catalog/nodes?",
    "catalog/services?",
)
SMALL = (
    *("kv/big/?keys", "kv/big/?keys&separator=/", "kv/big/3/?recurse", "kv/big/new/?recurse"),
    *("kv/small/?recurse", "kv/small/?keys", "kv/big/1/11?", "kv/small/b/1?"),
    *("health/state/critical?", "health/state/warning?node-meta=rack:r1", "health/node/n1?"),
    "health/state/any?filter=" + quote("ServiceName == web"),
    *("health/service/web?", "health/service/WEB?passing", "health/service/db?tag=blue"),
    *("health/connect/web?", "health/connect/db?passing", "health/checks/web?"),
    *("catalog/service/web?", "catalog/service/db?", "catalog/connect/web?"),
    *("catalog/node/n2?", "catalog/node-services/N3?", "catalog/nodes?node-meta=rack:r2"),
    "catalog/services?filter=" + quote("ServicePort == 80"),
)
# A single key is left out, because its watcher would end as soon as the key is denied.
WATCHED = [path for path in SMALL if not (path.startswith("kv/") and path.endswith("?"))]
CROWDED = ("health/service/web?", "health/service/WEB?passing", "kv/small/?recurse")
WATCHERS = 12  # of large lists, and as many of small ones
MODES = ("", "stale", "stale", "index={}&wait=5ms", "stale&index={}&wait=5ms")
GZIP = {"Accept-Encoding": "gzip"}


@dataclasses.dataclass
class Read:
    status: int
    filtered: str | None
    floor: str | None
    body: bytes = dataclasses.field(repr=False)
    index: int = dataclasses.field(compare=False)


def read(link, path, secret, mode="", is_gzip=False):
    headers = {"X-Consul-Token": secret} | (GZIP if is_gzip else {})
    answer = link.ask("GET", f"/v1/{path}&{mode}", None, headers)
    head, body = answer.headers, answer.body
    if head["Content-Encoding"] == "gzip":
        assert is_gzip, f"{path} is compressed without being asked to"
        body = gzip.decompress(body)
    if answer.status >= 400:
        body = body.replace(MAKING.encode(), b"")
    marks = head["X-Consul-Results-Filtered-By-ACLs"], head["X-Consul-Floor"]
    return Read(answer.status, *marks, body, int(head["X-Consul-Index"] or 0))


def difference(got, wanted):
    at = max(0, len(os.path.commonprefix([got.body, wanted.body])) - 150)
    return "\n".join(
        f"{name} {one}, {len(one.body)} bytes, from byte {at}: {one.body[at : at + 300]}"
        for name, one in (("got   ", got), ("wanted", wanted))
    )


class BlockingQuery(threading.Thread):
    """Repeats a blocking query, which only a change can end, until it is refused."""

    def __init__(self, agent, *request):
        super().__init__(daemon=True, name=f"the watcher at {agent.name} of {request}")
        self.link, self.request = Http(agent.address, 700), request
        self.path, self.secret = request[:2]
        self.last = read(self.link, *request)
        self.start()

    def run(self):
        path, secret, mode, is_gzip = self.request
        while self.last.status in (200, 404):
            wait = f"{mode}&index={self.last.index}&wait=10m"
            try:
                self.last = read(self.link, path, secret, wait, is_gzip)
            except Unanswered as error:
                self.last = Read(0, None, None, str(error).encode(), 0)

    def converge(self, wanted):
        """As in Consul, the index of the mesh's instances need not rise when one of them goes."""

        def is_there():
            last = self.last
            if last != wanted and not ("/connect/" in self.path and last.index >= wanted.index):
                raise NotYet(difference(last, wanted))
            return True

        wait_for(self.name + " has the last change", is_there)


class SteppedFederation(Federation):
    """All agents share one wall clock."""

    def client(self, *words, **settings):
        return super().client(*words, prepare=self.clock_give, **settings)

    def clock_give(self, agent):
        self.clock = Clock(agent, self.folder)


class Run:
    def __init__(self, f):
        stage, self.client = secured(f)
        self.clock = f.clock
        self.leader, self.follower = stage.leader(), stage.follower()
        self.agents = [self.client, self.follower, self.leader]
        self.links = {agent: Http(agent.address, 60) for agent in self.agents}
        self.rng = rng = random.Random(SEED)
        self.rights, self.keys, self.catalog = Rights(rng), Keys(rng), Catalog(rng)
        self.history, self.accepted, self.count = [], set(), 0
        self.references, self.names = {}, None  # Both are dropped at each write.
        self.large, self.small = shuffled(rng, LARGE), shuffled(rng, SMALL)
        self.watchers, self.ended = [], []
        operations = self.keys.first() + self.catalog.first()
        for first in range(0, len(operations), 64):
            manage(self.leader, "PUT", "txn", operations[first : first + 64])
        for change in self.rights.first():
            self.rights.learn(self.write(change))
        stage.settle()
        for key in "ready", "settled":  # of the fixture
            manage(self.leader, "DELETE", "kv/" + key)

    def write(self, make, agent=None):
        """A write to the catalog may be refused, since the rows that it names may have gone."""
        method, path, body = make()
        agent = agent or self.rng.choice(self.agents)
        data = body if body is None or isinstance(body, bytes) else json.dumps(body)
        answer = self.links[agent].ask(method, "/v1/" + path, data, {"X-Consul-Token": MASTER})
        self.history.append(f"{agent.name}: {answer.status} for {method} {path} {body!r:.200}")
        self.references, self.names = {}, None
        is_fine = answer.status == (409 if make == self.keys.keys_refused else 200)
        assert is_fine or make.__self__ is self.catalog, answer.body
        self.accepted.update([make] * is_fine)
        return answer.json() if answer.status == 200 and path.startswith("acl/") else None

    def consistent(self, path, secret, more=""):
        return read(self.links[self.leader], path, secret, "consistent" + more)

    def reference(self, path, secret):
        if (path, secret) not in self.references:
            self.references[path, secret] = self.consistent(path, secret)
        return self.references[path, secret]

    def keys_check(self, path, secret, got):
        prefix, _, query = path.removeprefix("kv/").partition("?")
        options, rules = parse_qs(query, keep_blank_values=True), self.rights.rules_of(secret)
        is_list = "keys" in options or "recurse" in options
        if not is_list and not may_read(rules, "key", prefix):
            return same(got.status, 403)
        there = [k for k in self.keys.values if (k.startswith(prefix) if is_list else k == prefix)]
        shown = sorted(key for key in there if may_read(rules, "key", key))
        same(got.filtered, "true" if secret and len(shown) < len(there) else None)
        same(got.status, 200 if shown else 404)
        rows = json.loads(got.body) if shown else []
        if "keys" not in options:
            rows = [(row["Key"], row["Value"]) for row in rows]
            shown = [(key, self.keys.values[key]) for key in shown]
        elif "separator" in options:
            folders = (key.removeprefix(prefix).partition("/")[:2] for key in shown)
            shown = list(dict.fromkeys(prefix + "".join(parts) for parts in folders))
        assert rows == shown, f"these differ from the model: {list(set(rows) ^ set(shown))[:5]}"

    def names_check(self, secret, got):
        """The list of names follows from the dump of all nodes."""
        if self.names is None:
            self.names = {}
            for node in json.loads(self.consistent("internal/ui/nodes?", MASTER).body):
                for one in node["Services"] or ():
                    self.names.setdefault(one["Service"], set()).update(one["Tags"] or ())
        rules = self.rights.rules_of(secret)
        shown = {(n, *sorted(t)) for n, t in self.names.items() if may_read(rules, "service", n)}
        rows = {(name, *sorted(tags)) for name, tags in json.loads(got.body).items()}
        assert rows == shown, f"these differ from the model: {list(rows ^ shown)[:5]}"
        same(got.filtered, "true" if secret and len(shown) < len(self.names) else None)

    def reference_check(self, path, secret):
        """A list with ?near is read whole. A node without a coordinate leaves its order alone."""
        got = self.reference(path, secret)
        try:
            if secret in self.rights.deleted:
                same((got.status, got.body), (403, NOT_FOUND.encode()))
            elif path.startswith("kv/"):
                self.keys_check(path, secret, got)
            elif path.removesuffix("&pretty") == "catalog/services?":
                self.names_check(secret, got)
            else:
                plain = self.consistent(path, secret, "&near=nowhere")
                assert got == plain and got.status == 200, difference(got, plain)
        except AssertionError as error:
            raise AssertionError(f"the reference for {path} with '{secret}': {error}") from None

    def compare(self, agent, path, secret, mode, wanted):
        """A stale read may lag. It is repeated alone, since other reads could refresh its view."""
        is_gzip, mode = self.rng.random() < 0.4, mode.format(wanted.index)
        what = f"{path}&{mode} at {agent.name} with '{secret}', gzip {is_gzip}"

        def is_equal():
            if (got := read(self.links[agent], path, secret, mode, is_gzip)) != wanted:
                raise NotYet(difference(got, wanted))
            return True

        wait_for(what, is_equal, None if "stale" in mode else 0)
        self.count += 1

    def reads_check(self):
        """Several tokens read each list in turn, so that one could get another's answer."""
        for path in (*itertools.islice(self.large, 2), *itertools.islice(self.small, 5)):
            path += "&pretty" * (self.rng.random() < 0.1)
            secrets = self.rng.sample(self.rights.secrets(), 4) + self.rights.deleted[-1:]
            for secret in secrets:
                self.reference_check(path, secret)
            for agent, secret in itertools.product(self.agents, secrets):
                mode = self.rng.choice(MODES)
                self.compare(agent, path, secret, mode, self.reference(path, secret))

    def expiry_check(self):
        """No write comes between the reads, so only the expiry can end their cached answers."""
        expiring = self.rights.expiring()
        paths = (next(self.large), next(self.small)) if expiring else ()
        secrets = [*expiring, self.rng.choice(self.secrets)]
        reads = list(itertools.product(self.agents, paths, secrets, ("", "stale")))
        for agent, path, secret, mode in reads:
            read(self.links[agent], path, secret, mode)
        self.rights.hour_pass()
        self.clock.set(self.rights.hour * 3600)
        self.references = {}
        for agent, path, secret, mode in reads:
            if secret in expiring:
                got = read(self.links[agent], path, secret, mode)
                assert got.status == 403, f"{path}&{mode} at {agent.name} after the expiry: {got}"
                self.count += 1
            else:
                self.compare(agent, path, secret, mode, self.reference(path, secret))
        for _ in expiring:
            self.rights.learn(self.write(self.rights.token_create))

    def own_write_check(self, make):
        """The list has a view beforehand. A follower promises this only for default reads."""
        agent, secret = self.rng.choice([self.client, *self.agents]), self.rng.choice(self.secrets)
        paths = [path for path in LARGE if path.startswith("kv/") == (make.__self__ is self.keys)]
        path, mode = self.rng.choice(paths), "" if agent is self.follower else "stale"
        read(self.links[agent], path, secret, mode)
        self.write(make, agent)
        got = read(self.links[agent], path, secret, mode)
        wanted = self.reference(path, secret)
        assert got == wanted, f"{path} at {agent.name} after its write:\n{difference(got, wanted)}"

    @property
    def secrets(self):
        return self.rights.secrets()

    def watch(self, agent, path):
        options = self.rng.choice(("", "stale")), self.rng.random() < 0.3
        self.watchers.append(BlockingQuery(agent, path, self.rng.choice(self.secrets), *options))

    def watchers_start(self):
        """The watchers of a large list come in pairs, which may share it.

        At each agent, all tokens watch one short list. Some of them have equal rights."""
        places = itertools.cycle([self.client, *self.agents])
        for path in self.rng.sample(LARGE, WATCHERS // 2):
            agent = next(places)
            self.watch(agent, path)
            self.watch(agent, path)
        for path in self.rng.sample(WATCHED, WATCHERS):
            self.watch(next(places), path)
        for agent, path in zip(self.agents, self.rng.sample(CROWDED, len(CROWDED)), strict=True):
            is_gzip = self.rng.random() < 0.5
            self.watchers += [BlockingQuery(agent, path, one, "", is_gzip) for one in self.secrets]

    def watchers_replace(self):
        """The watchers of deleted and expired tokens stay, and must never see a later write."""
        gone = [one for one in self.watchers if one.secret in self.rights.deleted]
        index = self.consistent("acl/tokens?", MASTER).index
        for watcher in gone:
            self.watchers.remove(watcher)
            self.ended.append((watcher, index))
            agent = next(one for one in self.agents if one.address == watcher.link.address)
            self.watch(agent, watcher.path)

    def watchers_check(self, before):
        """New rights and moves need not wake a watcher, but the next change of its list does."""
        for watcher, was in zip(self.watchers, before, strict=True):
            wanted = self.reference(watcher.path, watcher.secret)
            if wanted != was and wanted.index > was.index:
                watcher.converge(wanted)
                self.count += 1
            assert watcher.is_alive(), f"{watcher.name} got {watcher.last}: {watcher.last.body}"
        for watcher, index in self.ended:
            assert watcher.last.index <= index, f"{watcher.name} reads on: {watcher.last}"

    def rounds(self):
        """reads, watchers and an agent's own writes equal the reference"""
        steps, moves = shuffled(self.rng, self.rights.steps()), self.catalog.moves()
        writes = self.keys.writes() + self.catalog.writes()
        some_moves, some_writes = shuffled(self.rng, moves), shuffled(self.rng, writes)
        self.watchers_start()
        for _ in range(ROUNDS):
            self.write(next(some_moves))
            for change in (*next(steps), *next(steps)):
                self.rights.learn(self.write(change))
            self.own_write_check(next(some_moves))
            self.reads_check()
            self.expiry_check()
            self.watchers_replace()
            before = [self.reference(one.path, one.secret) for one in self.watchers]
            for make in itertools.islice(some_writes, 7):
                self.write(make)
            for make in itertools.islice(some_writes, 3):
                self.own_write_check(make)
            self.watchers_check(before)
            self.reads_check()
        refused = [make.__name__ for make in (*moves, *writes) if make not in self.accepted]
        assert len(refused) < 3 or ROUNDS < 6, f"these writes were always refused: {refused}"

    def lists_are_large(self):
        """the large lists have over 1,024 rows and 128 KiB"""
        for path in (path for path in LARGE if "passing" not in path and "filter" not in path):
            body = self.reference(path, MASTER).body
            assert len(body) > 128 * 1024 and len(json.loads(body)) > 1024, path

    def notices_faults(self):
        """the answer for another token is noticed, and so is a key that the model lacks"""
        path, wrong = LARGE[0], self.rights.uuid()
        manage(self.leader, "PUT", "acl/token", {"SecretID": wrong})
        api.put(self.leader, "big/unknown", "1")
        self.references = {}
        for check in (
            lambda: self.compare(self.client, path, MASTER, "", self.reference(path, wrong)),
            lambda: self.reference_check(path, MASTER),
        ):
            try:
                check()
            except AssertionError:
                continue
            raise AssertionError("a planted fault went unnoticed")


network.private()
with Tap() as tap, SteppedFederation(network.Loopback()) as federation:
    tap.note(f"seed {SEED}, {ROUNDS} rounds")
    run = Run(federation)
    for case in run.lists_are_large, run.rounds, run.notices_faults:
        if not tap.test(case.__doc__, case):
            tap.note("the last writes:\n" + "\n".join(run.history[-16:]))
    tap.note(f"{run.count} answers were compared, after {len(run.history)} writes")
    tap.test("no daemon has crashed", federation.check_no_crash)
