"""The form of a row in the tables of faults and actions, and the episodes that a seed makes."""

import random
from collections.abc import Callable
from typing import NamedTuple

from harness.seeded import shuffled

# The places of a row, each with the machines that it takes: so many servers, and so many clients.
PLACES = {
    "": (0, 0),
    "leader": (1, 0),
    "server": (1, 0),
    "two servers": (2, 0),
    "all servers": (3, 0),
    "client": (0, 1),
    "callee": (0, 1),  # the client of the service that the intention protects
    "all clients": (0, 2),
}
SHORT_S, LONG_S = (3, 15), (42, 48)
FLAPPING_S = 30  # a long episode lasts so much longer if a fault comes and goes


class Row(NamedTuple):
    """begin(world, rng, *machines) starts a step, and returns what ends it, or None.

    `harms` names the kinds of probes (observer.py) that may fail at or about those machines;
    without machines, anywhere. `uses` names what no other step of the episode may use.
    `status` must name one of those machines, or else have the words of `sign`.
    """

    place: str
    begin: Callable
    harms: str = ""
    uses: str = ""
    sign: str = ""
    flaps: bool = False


class Step(NamedTuple):
    name: str
    row: Row
    delay: float
    rng: random.Random


class Episode(NamedTuple):
    """Steps that overlap, and end after so many seconds."""

    steps: list[Step]
    seconds: float


def fit(rows):
    """Returns true if these rows can have machines of their own, and use nothing twice."""
    servers, clients = map(sum, zip(*(PLACES[row.place] for row in rows), strict=True))
    used = [word for row in rows for word in row.uses.split()]
    used += [row.place for row in rows if row.place in ("leader", "callee")]
    return servers <= 3 and clients <= 2 and len(used) == len(set(used))


def episodes(seed, faults, actions, long_share):
    """Yield episodes without end. They depend on the seed alone, not on what has happened.

    A long one has few steps, since any fault that `status` reports hides its silence on others.
    """
    rng, rows = random.Random(seed), faults | actions
    next_fault, next_action = (shuffled(rng, list(table) or [None]) for table in (faults, actions))
    while True:
        is_long = rng.random() < long_share
        names = [next(next_fault)]
        for source, share in (
            (next_action, 0.4 if is_long else 0.9),
            (next_fault, 0.7 - is_long / 2),
        ):
            name = next(source) if rng.random() < share else None
            if name and name not in names and fit([rows[one] for one in [*names, name]]):
                names.append(name)
        steps = [
            Step(name, rows[name], rng.uniform(0, 3), random.Random(rng.random())) for name in names
        ]
        more = FLAPPING_S * any(step.row.flaps for step in steps)
        yield Episode(steps, rng.uniform(*LONG_S) + more if is_long else rng.uniform(*SHORT_S))
