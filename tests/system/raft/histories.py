"""Histories of operations on a key, for the tests of the programs that judge them."""

from harness.linearizability import Op

NEVER = None


def op(kind, begin, end, answer=True, **more):
    return Op(kind, "k", answer=answer, invoked=begin, returned=end, **more)


def put(begin, end, value):
    return op("put", begin, end, value=value)


def get(begin, end, value, holder=None):
    return op("get", begin, end, (value, holder))


def cas(begin, end, expected, value, answer=True):
    return op("cas", begin, end, answer, expected=expected, value=value)


GOOD = {
    "nothing": [],
    "one after the other": [put(0, 1, "a"), get(2, 3, "a"), put(4, 5, "b"), get(6, 7, "b")],
    "a read beside a write may see either": [
        put(0, 1, "a"),
        put(2, 9, "b"),
        get(3, 4, "a"),
        get(5, 6, "b"),
        get(7, 8, "b"),
    ],
    "an unknown write may have happened": [put(0, 1, "a"), put(2, NEVER, "b"), get(3, 4, "b")],
    "and may happen late": [put(0, 1, "a"), put(2, NEVER, "b"), get(3, 4, "a"), get(5, 6, "b")],
    "or never": [
        put(0, 1, "a"),
        put(2, NEVER, "b"),
        get(3, 4, "a"),
        put(5, 6, "c"),
        get(7, 8, "c"),
    ],
    "an unknown write that nobody saw fails a cas": [
        put(0, 1, "a"),
        put(2, NEVER, "b"),
        cas(3, 4, "a", "c", False),
    ],
    "an unknown cas": [put(0, 1, "a"), cas(2, NEVER, "a", "b"), get(3, 4, "b")],
    "of two cas one wins": [
        put(0, 1, "a"),
        cas(2, 5, "a", "b"),
        cas(3, 4, "a", "c", False),
        get(6, 7, "b"),
    ],
    "creation by cas": [cas(0, 1, None, "a"), cas(2, 3, None, "b", False), get(4, 5, "a")],
    "a delete": [put(0, 1, "a"), op("delete", 2, 3), get(4, 5, None), cas(6, 7, None, "b")],
    "a lock passes on": [
        op("acquire", 0, 1, value="a", session="S"),
        op("acquire", 2, 3, False, value="b", session="T"),
        get(4, 5, "a", "S"),
        op("release", 6, 7, value="c", session="S"),
        op("acquire", 8, 9, value="d", session="T"),
        get(10, 11, "d", "T"),
    ],
    "a plain put leaves the holder": [
        op("acquire", 0, 1, value="a", session="S"),
        put(2, 3, "b"),
        get(4, 5, "b", "S"),
    ],
    "an unknown release": [
        op("acquire", 0, 1, value="a", session="S"),
        op("release", 2, NEVER, value="b", session="S"),
        op("acquire", 3, 4, value="c", session="T"),
    ],
}


BAD = {
    "a stale default read after a newer acknowledged write": [
        put(0, 1, "a"),
        put(2, 3, "b"),
        get(4, 5, "a"),
    ],
    "an acknowledged write that is lost": [put(0, 1, "a"), get(2, 3, None)],
    "a value that nobody wrote": [put(0, 1, "a"), get(2, 3, "z")],
    "a read from the future": [get(0, 1, "a"), put(2, 3, "a")],
    "two reads that go back": [put(0, 1, "a"), put(2, 9, "b"), get(3, 4, "b"), get(5, 6, "a")],
    "an unknown write that comes and goes": [
        put(0, 1, "a"),
        put(2, NEVER, "b"),
        get(3, 4, "b"),
        get(5, 6, "a"),
    ],
    "two cas on one value": [put(0, 1, "a"), cas(2, 5, "a", "b"), cas(3, 4, "a", "c")],
    "a cas that fails for no reason": [put(0, 1, "a"), cas(2, 3, "a", "b", False)],
    "a cas that failed and happened": [put(0, 1, "a"), cas(2, 3, "z", "b", False), get(4, 5, "b")],
    "a deleted value comes back": [put(0, 1, "a"), op("delete", 2, 3), get(4, 5, "a")],
    "two hold a lock": [
        op("acquire", 0, 1, value="a", session="S"),
        op("acquire", 2, 3, value="b", session="T"),
    ],
    "a release by one who does not hold": [
        op("acquire", 0, 1, value="a", session="S"),
        op("release", 2, 3, value="b", session="T"),
    ],
    "a lock that is lost": [op("acquire", 0, 1, value="a", session="S"), get(2, 3, "a")],
}


def any_history(rng):
    """Five operations with random answers, so some histories are good and some bad."""
    ops = []
    for n in range(5):
        begin = rng.uniform(0, 4)
        each = Op(
            rng.choice(["get", "get", "put", "cas", "acquire", "release", "delete"]),
            "k",
            f"v{n}",
            rng.choice([None, "v0", "v1", "v2"]),
            rng.choice("ST"),
            invoked=begin,
            returned=begin + rng.expovariate(0.7),
        )
        each.answer = rng.random() < 0.7 or each.kind in ("put", "delete")
        if each.kind == "get":
            each.answer = (
                rng.choice([None, "v0", "v1", "v2", "v3"]),
                rng.choice([None, None, "S"]),
            )
        elif rng.random() < 0.2:
            each.returned = None
        ops.append(each)
    return ops
