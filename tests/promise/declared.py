"""Lists the routes, flags, keys, metrics and conditions that a tree of sources declares.

The pages of docs/reference/ are made from the tables of the code, and
tests/system/http/reference_test.py checks that they are current and true.
"""

import re
from collections.abc import Callable, Iterator

from recording import Offer

SUBJECTS = ("routes", "commands", "keys", "newer", "metrics", "conditions")
# These are the routes below /v1/internal/ that Consul lacks (docs/reference/stability.md).
UNSTABLE = re.compile(r"/v1/internal/(why/|ui/(servers|privileges)|acl/(?!authorize))")


def sections(page: str) -> dict[str, str]:
    parts = re.split(r"(?m)^#+ (.*)\n", page)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


def routes(page: str) -> Iterator[Offer]:
    for title, text in sections(page).items():
        if not re.match(r"[A-Z]+ /", title) or UNSTABLE.search(title):
            continue
        method, path = title.split()
        path = re.sub(r"(?<=/)[A-Z_]+", "*", path)
        yield Offer("routes", path, "methods", method)
        names = re.findall(r"(?m)^\| `([\w.-]+)", text)
        for line in re.findall(r"(?m)^(?:Also|Parameters|Other fields): .*", text):
            names += re.findall(r"`([\w-]+)`", line)
        yield from (Offer("routes", path, f"{method} takes", name) for name in names)


def commands(page: str) -> Iterator[Offer]:
    for title, text in sections(page).items():
        if f"    proconsul {title}" in text:
            yield Offer("commands", title, "switch", "-h")
        for flag, value in re.findall(r"(?m)^\| `(-[\w-]+)(=?)", text):
            yield Offer("commands", title, "value" if value else "switch", flag)
        if common := re.search(r"Takes the \[common flags\].*", text):
            yield Offer("commands", title, "common", "flags")
            for flag in "-datacenter", "-stale":
                if flag not in common[0]:
                    yield Offer("commands", title, "common", flag)


def keys(page: str) -> Iterator[Offer]:
    types = dict(re.findall(r"(?m)^\| `(\S+)` \| ([\w ]+) \| (?!Refused)", page))
    for title, text in sections(page).items():
        if found := re.search(r"(?m)^Type: ([a-z ]+)", text):
            types[title] = found[1]
    for key, kind in types.items():
        stanza, _, name = key.rpartition(".")
        yield Offer("keys", stanza or "top level", kind, name)


def newer(table: str) -> Iterator[Offer]:
    """Yields the names of later Consuls that are accepted, since the pages omit some of them."""
    rows = re.findall(r'ROW\((\w+), "(.*?)", "(.*?)", ".*?", (?:BUILT|INERT)', table)
    for kind, place, name in rows:
        yield Offer("newer", place or "top level", kind.lower(), name.replace(" ", "+"))


def metrics(table: str) -> Iterator[Offer]:
    rows = re.findall(r'\tX\(\w+,\s*(\w+),\s*"([^"]+)",[\s\\]*"([^"]*)"', table)
    families = re.findall(r'\tX\((\w+),\s*"([^"]+)",\s*"[^"]+",\s*"([^"]*)"', table)
    rows += [(kind, prefix + "*", labels) for kind, prefix, labels in families]
    assert len(rows) == table.count("\tX("), "a row of the metrics is not understood"
    for kind, name, labels in rows:
        group, kind = re.split(r"[._]", name)[0], kind.replace("LEVEL", "GAUGE").lower()
        for label in "", *(f"{{{label}}}" for label in labels.split()):
            yield Offer("metrics", group, kind, name + label)


def conditions(table: str) -> Iterator[Offer]:
    for kind in re.findall(r'\tX\(\w+,\s*"([\w-]+)"', table):
        yield Offer("conditions", "status", "Kind", kind)


def offers(read: Callable[[str], str]) -> set[Offer]:
    """`read` returns the text of a file of the tree."""
    return {
        *routes(read("docs/reference/http.md")),
        *commands(read("docs/reference/commands.md")),
        *keys(read("docs/reference/configuration.md")),
        *newer(read("common/codec/newer_rows.h")),
        *metrics(read("common/metrics/metrics_table.h")),
        *conditions(read("common/model/condition_table.h")),
    }
