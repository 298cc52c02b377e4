#!/usr/bin/env python3
"""malloc() stays within the sandbox however many threads need a heap."""

import re

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import same


def count_cores_early(agent):
    """Have glibc count the cores for its third heap, as it otherwise does for its tenth."""
    agent.environment = {"MALLOC_ARENA_TEST": "1"}


def many_heaps(f):
    """no daemon makes a forbidden call when its threads take further heaps"""
    server = lone_server(f, prepare=count_cores_early, connect={"enabled": True})
    for number in range(3):
        server.call("PUT", f"kv/large/{number}", bytes(400_000))
    same(len(server.call("GET", "kv/large/?recurse")), 3)
    server.call("PUT", "snapshot", server.call("GET", "snapshot"))
    same(re.findall(".*System call not allowed.*", server.logged()), [])


run_cases(many_heaps)
