#!/usr/bin/env python3
"""While one team makes seeded random mistakes, and Envoy restarts, the other teams of its port
keep their answers and certificates.

API_MISTAKES_SEEDS=FIRST-LAST chooses other seeds. Callers send their host as the SNI. Without
one, they would depend on the team that has the default filter chain.
"""

import contextlib
import os
import random

from api_setup import listener, rule, small_cluster
from api_teams import (
    FILES,
    INLINE,
    MUST_STAPLE,
    PATH,
    PORT,
    SERVICES,
    Gateway,
    Link,
    Team,
    visit,
    write_gateway,
)

from harness.background import Loop
from harness.comparisons import same
from harness.envoys import NEWEST, OLDEST, main
from harness.waits import soon, wait_for

FIRST_SEED, LAST_SEED = map(int, os.environ.get("API_MISTAKES_SEEDS", "1-2").split("-"))
RESTARTS = 2  # for each seed, which makes every mistake once
REFUSED = 0, "ConnectionRefusedError", None


class Culprit:
    """The team that makes the mistakes. It has a certificate of each kind."""

    def __init__(self, stage, rng, others):
        self.stage, self.rng, self.others = stage, rng, others
        self.inline = Team(stage, "x", "x.test", INLINE, "left")
        self.files = Team(stage, "y", "y.test", FILES, "right")
        self.hostnames = ["x.test", "X.test", "*.x.test", "*.test"]
        if all(team.listener["Hostname"] for team in others):
            self.hostnames += ["", "*"]
        self.listeners = {}
        for team in self.inline, self.files:
            self.listen(team.listener)

    def listen(self, written):
        """Add a listener or replace the one of its name, at any place among the others."""
        self.listeners[written["Name"]] = written
        listeners = [team.listener for team in self.others]
        for one in self.listeners.values():
            listeners.insert(self.rng.randint(0, len(listeners)), one)
        write_gateway(self.stage, *listeners)

    def change(self, **fields):
        team = self.rng.choice([self.inline, self.files])
        self.listen(team.listener | {"Hostname": self.rng.choice(self.hostnames)} | fields)

    def add(self, **fields):
        self.listen(listener("extra", PORT, self.rng.choice(self.hostnames)) | fields)

    def mistakes(self):
        x, y = self.inline, self.files
        strict = x.listener_with(MinVersion="TLSv1_3")["TLS"]
        claims = ",DNS:".join(team.host for team in self.others)
        return {
            "other limits": lambda: self.change(TLS=strict),
            "a missing entry": lambda: self.change(TLS={"Certificates": [{"Name": "lost"}]}),
            "another protocol": lambda: self.change(Protocol=self.rng.choice(["http2", "grpc"])),
            "small headers": lambda: self.change(MaxRequestHeadersKB=1),
            "a plain listener": self.add,
            "a tcp listener": lambda: self.add(Protocol="tcp", Hostname=""),
            "limits alone": lambda: self.add(TLS={"MaxVersion": "TLSv1_2"}),
            "a conflict": lambda: self.add(TLS=strict, Hostname=y.host),
            "a deleted entry": self.rng.choice([x, y]).delete_certificate,
            "must-staple": lambda: x.renew(MUST_STAPLE),
            "the others' names": lambda: self.rng.choice([x, y]).renew(names=claims),
            "a forgotten key": y.renew_without_key,
            "a missing file": y.files[1].unlink,
            "an unknown service": lambda: x.route(rule(PATH, f"lost-{self.rng.randrange(99)}")),
            "a route for all listeners": lambda: y.route(rule("/", y.service), section=""),
        }


@contextlib.contextmanager
def watched(teams):
    """Each team gets requests on new connections and on a lasting one, and none may differ."""
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(contextlib.closing(Link(team.host))) for team in teams]

        def step():
            for team, link in zip(teams, links, strict=True):
                same((team.host, visit(team.host)), (team.host, team.wanted()))
                same((team.host, link.ask(team.host)), (team.host, team.wanted()))

        yield stack.enter_context(Loop("requests", step, 0.02))


def first_answer(team):
    """Returns the first answer of an Envoy that is starting."""
    return wait_for("an open port", lambda: (got := visit(team.host)) != REFUSED and got)


def draw_teams(stage, rng):
    hostnames = ["a.test", "*.b.test", rng.choice(["", "c.b.test"]), "d.test"]
    teams = [
        Team(stage, name, hostname, rng.choice([INLINE, FILES]), rng.choice(SERVICES))
        for name, hostname in zip("abcd", hostnames, strict=True)
    ]
    teams[0].listener = teams[0].listener_with(MinVersion="TLSv1_3")
    return rng.sample(teams, len(teams))


def goes_on(team, marker):
    """A team's new route and renewal must arrive. So then has what was written before them."""
    team.route(rule(PATH, team.service), rule(marker, team.service))
    team.renew()
    soon(lambda: visit(team.host, marker), team.wanted())


def play(stage, gateway, seed, made):
    rng = random.Random(seed)
    teams = draw_teams(stage, rng)
    busy, *steady = teams
    culprit = Culprit(stage, rng, teams)
    mistakes = list(culprit.mistakes().items())
    rng.shuffle(mistakes)

    def make(name, mistake):
        made.append(name)
        mistake()

    for life in range(RESTARTS + 1):
        first, *rest = mistakes[life :: RESTARTS + 1]
        made.append("a start of Envoy")
        gateway.restart(rng.choice([OLDEST, NEWEST]))
        make(*first)
        same(first_answer(steady[0]), steady[0].wanted())
        with watched(steady) as loop:
            for one in rest:
                make(*one)
                goes_on(busy, f"/{len(made)}")
                loop.check()


def others_are_unharmed(stage, gateway):
    """no request to another team's host changes its answer or its certificate"""
    for seed in range(FIRST_SEED, LAST_SEED + 1):
        made = []
        try:
            play(stage, gateway, seed, made)
        except AssertionError as error:
            error.add_note(f"seed {seed}, after {made}")
            raise
        finally:
            gateway.envoy.stop()


if __name__ == "__main__":
    main([others_are_unharmed], Gateway, small_cluster)
