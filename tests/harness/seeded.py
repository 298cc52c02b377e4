"""Draws from a seeded random source."""


def shuffled(rng, items):
    """Yields all items in a random order, again and again."""
    while True:
        yield from rng.sample(items, len(items))
