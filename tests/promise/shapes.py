"""Turns answers into their members with types, and into names of metrics."""

import json
import re
import socket
from collections.abc import Iterator
from urllib.parse import quote

Found = Iterator[tuple[str, str, str]]  # the place, kind and name of each recording.Offer

TYPES = {
    dict: "object",
    list: "list",
    str: "string",
    int: "number",
    float: "number",
    bool: "boolean",
    type(None): "null",
}
UUID = r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"
# Whether these members exist depends on the machine or the moment.
BY_CHANCE = re.compile(
    r"""
    \.(Faults|Unknown)\[\] | \.(Unproven|BehindSeconds)$    # status
    | ^JSON\.(Counters|Samples)\[\] | \.Labels\.            # metrics
    | ^JSON\.(CPU|Errors)\b                                 # the host
    | \.Tags\.(faults|warnings)$                            # members
    | _ipv[46]$                                             # tagged addresses
    """,
    re.VERBOSE,
)
# declared.py has every metric. These always exist, and show how an agent forms the full names.
STEADY = re.compile(
    r"runtime|daemon.up|autopilot.healthy|kvs.apply|raft.apply$|^process|api.http|http.PUT.v1.kv"
)


def members(value: object, place: str = "answer", name: str = "JSON") -> Found:
    """Yields a value and all that is in it. The elements of a list `a` are named `a[]`."""
    path = name if place == "answer" else f"{place}.{name}"
    if BY_CHANCE.search(path):
        return
    yield place, TYPES[type(value)], name
    if isinstance(value, list):
        for element in value:
            yield from members(element, place, name + "[]")
    elif isinstance(value, dict):
        for key, member in value.items():
            yield from members(member, path, quote(re.sub(UUID, "UUID", key), "/:=*") or '""')


def metric(kind: str, name: str) -> Found:
    host = re.sub(r"\W", ".", socket.gethostname())
    if kind == "gauge":
        name = re.sub(rf"(?<=^consul.){host}(?=[._](runtime|proconsul|autopilot))", "HOST", name)
    if STEADY.search(name):
        yield "metrics", kind, name


def of_text(text: str) -> Found:
    """Yields what a body or a command's output has for programs. Other texts yield nothing."""
    for name, kind in re.findall(r"(?m)^# TYPE (\S+) (\w+)$", text):
        yield from metric(kind, name)
    try:
        value = json.loads(text)
    except ValueError:
        return
    yield from members(value)
    for gauge in value.get("Gauges", []) if isinstance(value, dict) else []:
        yield from metric("gauge", gauge["Name"])
