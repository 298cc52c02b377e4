#!/usr/bin/env python3
"""The sweep knows every route and command, and fails for a slow one. No agent runs."""

import contextlib
import io

import results
import sweep
import sweep_table

from harness.comparisons import contains, same
from harness.tap import Tap

NAMES = ["GET /v1/kv/KEY", "PUT /v1/kv/KEY", "GET /v1/query/ID", "GET /v1/query/ID/explain"]
NAMES += ["proconsul connect envoy", "proconsul connect envoy pipe-bootstrap"]


def step(line):
    return sweep_table.cycles(line + "\n", NAMES)[0][0]


def complete():
    declared = sweep_table.declared()
    assert "GET /v1/kv/KEY" in declared and "proconsul kv get" in declared
    timed = {one.name for one in sweep_table.timed(sweep_table.load())}
    same(timed | set(sweep_table.untimed(sweep_table.UNTIMED.read_text())), set(declared))


def names():
    same(step("GET /v1/kv/a/b?recurse").name, "GET /v1/kv/KEY")
    same(step("GET /v1/query/web/explain").name, "GET /v1/query/ID/explain")
    same(step("proconsul connect envoy pipe-bootstrap p").title, "connect envoy pipe-bootstrap")
    whole = step("ours manual:\nfails A=ID PUT /v1/kv/a # twice < one\n    two")
    same(whole[1:4], ("PUT /v1/kv/KEY, twice", "PUT /v1/kv/a", "one two"))
    same(whole[4:], ({"ours", "manual", "fails"}, "A", "ID"))


def forgotten():
    steps = [step("GET /v1/kv/a"), step("GET /v1/kv/b")]
    found = "\n".join(sweep_table.mistakes(NAMES[:3], steps, [NAMES[0], NAMES[2], "GET /gone"]))
    contains(found, "'PUT /v1/kv/KEY' needs a step")
    contains(found, "'GET /v1/kv/KEY' is timed")
    contains(found, "'GET /gone' does not exist")
    contains(found, "two steps are called 'GET /v1/kv/KEY'")
    same(found.count("\n"), 3)


def passes(line, ours, consul=None, sizes=(100, 100)):
    """`ours` and `consul` are microseconds at both sizes, or a text that tells of a failure."""

    def figures(at):
        times = {"newer": consul, "ours": ours} if consul else {"ours": ours}
        return {
            kind: taken if isinstance(taken, str) else sweep.Figure([taken[at]], sizes[at])
            for kind, taken in times.items()
        }

    with contextlib.redirect_stdout(io.StringIO()):
        arguments = sweep.line_of(step(line), figures(0), figures(1), sweep.Simplest(600, 200))
        return results.Results(ceilings={}).report(*arguments)


def beside_consul():
    assert passes("GET /v1/kv/a", (200, 5100), (200, 10000))
    assert not passes("GET /v1/kv/a", (210, 5100), (200, 10000))
    assert not passes("GET /v1/kv/a", (200, 5110), (200, 10000))
    assert passes("manual GET /v1/kv/a", (1000, 5100), (200, 10000))
    assert not passes("manual GET /v1/kv/a", (1010, 5100), (200, 10000))
    assert passes("PUT /v1/kv/a", (600, 1100), (500, 1600))
    assert not passes("PUT /v1/kv/a", (610, 1100), (500, 1600))
    assert not passes("PUT /v1/kv/a", (600, 1110), (500, 1600))


def beside_itself():
    assert passes("ours GET /v1/kv/a", (1000, 3000))
    assert not passes("ours GET /v1/kv/a", (1000, 3100))
    assert passes("ours GET /v1/kv/a", (1000, 300_000), sizes=(100, 10_000))
    assert passes("ours GET /v1/kv/a", (100, 1000))
    assert passes("ours linear GET /v1/kv/a", (1000, 100_000))
    assert not passes("ours linear GET /v1/kv/a", (1000, 101_000))


def failures():
    assert not passes("GET /v1/kv/a", "refused", (200, 200))
    assert not passes("GET /v1/kv/a", (1, 1), "refused")


with Tap() as tap:
    tap.test("each route and command has a step or a reason", complete)
    tap.test("a step belongs to the route or command that fits it best", names)
    tap.test("a forgotten route is named, and so is an outdated reason", forgotten)
    tap.test("a step may take half of Consul's time, and a cheap one more", beside_consul)
    tap.test("what Consul lacks may grow only with its answer", beside_itself)
    tap.test("a step that fails in either system fails the sweep", failures)
