#!/usr/bin/env python3
"""Consul 1.14.3 gives what tests/system/mesh/merged_defaults_test.py expects of us."""

import os

from harness.cases import run_cases
from harness.merged_defaults import check, fill
from harness.programs import newer_consul
from harness.settling import settle


def merges(f):
    """Consul's server merges, also for our client"""
    server = f.server("newer", "s1", "dc1", connect={"enabled": True})
    client = f.client("ours", "c1", "dc1")
    settle(server, client)
    fill(server)
    check(server)
    check(client)


os.environ["CONSUL_NEWER"] = newer_consul()
run_cases(merges)
