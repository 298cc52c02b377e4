"""The header that Go's HTTP client adds to each request, and so nearly all callers of an agent.

`bench.py --no-gzip` empties HEADERS.
"""

import gzip

from harness.agents import Answer

HEADERS = {"Accept-Encoding": "gzip"}


def lines() -> list[str]:
    return [f"{name}: {value}" for name, value in HEADERS.items()]


def flags() -> list[str]:
    """Returns the headers as arguments of wrk or h2load."""
    return [word for line in lines() for word in ("-H", line)]


def body_of(answer: Answer) -> bytes:
    is_gzip = answer.headers["Content-Encoding"] == "gzip"
    return gzip.decompress(answer.body) if is_gzip else answer.body
