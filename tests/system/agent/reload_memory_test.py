#!/usr/bin/env python3
"""A reload frees nothing that an open call still uses."""

import contextlib
import http.client
import json

from harness import sharing
from harness.cases import run_cases
from harness.comparisons import same
from harness.processes import stopped
from harness.settling import settle
from harness.waits import soon


def spoil_freed_memory(agent):
    """Have glibc overwrite freed memory, which would otherwise often keep its contents."""
    agent.environment = {"MALLOC_PERTURB_": "165"}


def second_try(f):
    """a list of services that waits for the leader is complete after a reload"""
    servers = sharing.start(f, 2, prepare=spoil_freed_memory)
    leader = settle(*servers)
    follower = next(server for server in servers if server is not leader)
    sharing.register(follower, sharing.beating("w1"), caller=sharing.DIRECT)
    soon(lambda: list(follower.call("GET", "agent/services")), ["w1"])
    soon(lambda: len(follower.get_own("/v1/catalog/service/web?stale") or []), 1)

    # After a second without an answer, healthd asks again for the instances of its node's name.
    link = http.client.HTTPConnection(follower.address, 8500, timeout=60)
    with stopped(leader.daemon("catalogd")), contextlib.closing(link):
        link.request("GET", "/v1/agent/services")
        follower.call("PUT", "agent/reload")
        answer = link.getresponse()
        same(answer.status, 200)
        same(list(json.load(answer)), ["w1"])


run_cases(second_try)
