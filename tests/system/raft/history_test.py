#!/usr/bin/env python3
"""Tests the judge of histories: with histories made by hand, and with random ones
from a register that is right and from one that lies."""
import itertools
import random

from histories import BAD, GOOD, any_history

from harness.linearizability import ABSENT, Op, check, check_key, effect
from harness.tap import Tap


def is_good(ops):
    verdict = check_key(ops)
    assert verdict.fine, verdict.why


def is_bad(ops):
    verdict = check_key(ops)
    assert not verdict.fine, "it was let through"
    assert "undecided" not in verdict.why, verdict.why


def random_history(rng, count, lies):
    """Overlapping operations on one register; each takes effect at a random moment."""
    moments, values = [], [None]
    for n in range(count):
        kind = rng.choice(["get", "get", "put", "cas", "acquire", "release", "delete"])
        begin = rng.uniform(0, count / 4)
        end = begin + rng.expovariate(1)
        moments.append((rng.uniform(begin, end), Op(
            kind, "k", value=f"v{n}", expected=None, session=rng.choice("ST"), invoked=begin,
            returned=end)))
    state, lie = ABSENT, rng.randrange(count // 2, count) if lies else -1
    old = []
    for n, (_, each) in enumerate(sorted(moments, key=lambda m: m[0])):
        each.expected = rng.choice(values[-3:])
        if lies and n >= lie and each.kind == "get" and ("ghost", None) not in old:
            each.answer = ("ghost", None)
            old.append(each.answer)
            continue
        if not lies and each.kind != "get" and rng.random() < 0.05:
            each.returned = None
            if rng.random() < 0.5:
                continue
        state, each.answer = effect(state, each)
        values.append(state[0])
    return [each for _, each in moments], bool(old)


def random_good():
    for seed in range(200):
        ops, _ = random_history(random.Random(seed), 80, False)
        verdict = check_key(ops)
        assert verdict.fine, f"seed {seed}: {verdict.why}"


def random_bad():
    for seed in range(200):
        ops, lied = random_history(random.Random(seed), 60, True)
        verdict = check_key(ops)
        assert verdict.fine != lied, f"seed {seed}: {verdict.why}"


def by_all_orders(ops):
    """The definition itself: is there an order of all known and some unknown operations?"""
    unknown = [each for each in ops if each.returned is None]
    for count in range(len(unknown) + 1):
        for some in itertools.combinations(unknown, count):
            placed = [each for each in ops if each.returned is not None] + list(some)
            if any(is_order(order) for order in itertools.permutations(placed)):
                return True
    return False


def is_order(ops):
    state = ABSENT
    for n, each in enumerate(ops):
        if any(after.returned is not None and after.returned < each.invoked
               for after in ops[n + 1:]):
            return False
        state, answer = effect(state, each)
        if each.returned is not None and answer != each.answer:
            return False
    return True


def as_defined():
    found = {True: 0, False: 0}
    for seed in range(3000):
        ops = any_history(random.Random(seed))
        fine = check_key(ops).fine
        found[fine] += 1
        assert fine == by_all_orders(ops), f"seed {seed}"
    assert min(found.values()) > 300, found


def by_key():
    other = [Op("get", "other", answer=("a", None), invoked=2, returned=3)]
    found = check(GOOD["a delete"] + other)
    assert list(found) == ["other"], found


def main():
    with Tap() as tap:
        for name, ops in GOOD.items():
            tap.test("let through: " + name, is_good, ops)
        for name, ops in BAD.items():
            tap.test("caught: " + name, is_bad, ops)
        tap.test("random histories of a register are let through", random_good)
        tap.test("random histories with a value from nowhere are caught", random_bad)
        tap.test("small histories are judged as trying all orders does", as_defined)
        tap.test("each key is judged by itself", by_key)


if __name__ == "__main__":
    main()
