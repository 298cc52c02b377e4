#!/usr/bin/env python3
"""A reader that pauses in a large answer is closed only if another read needs its room."""

import contextlib
import http.client
import json
import time
from pathlib import Path

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.settling import settle

KEYS = 40
PAUSE_S = 13  # httpd takes a reader for stalled after 10 s


def fill(server):
    for number in range(KEYS):
        server.call("PUT", f"kv/large/{number}", f"{number:03}" * 102_400)


def small_client(f):
    """Return a client that sees 128 MiB of memory, and whose server has the keys."""
    server = lone_server(f)
    limit = ["prlimit", f"--data={128 << 20}"]
    client = f.client("ours", "small", "dc1", lambda agent: agent.prefix.extend(limit))
    settle(server, client)
    fill(server)
    return client


@contextlib.contextmanager
def unread_answer(agent, prefix="large/"):
    with contextlib.closing(http.client.HTTPConnection(agent.address, 8500, timeout=60)) as link:
        link.request("GET", f"/v1/kv/{prefix}?recurse")
        answer = link.getresponse()
        same(answer.status, 200)
        yield answer


def outlasts_pause(agent):
    with unread_answer(agent) as answer:
        time.sleep(PAUSE_S)
        same(len(agent.call("GET", "kv/large?recurse")), KEYS)
        same(len(json.load(answer)), KEYS)


def small_budget(f):
    """an answer above httpd's share of limits.cache_max_bytes outlasts a pause"""
    server = lone_server(f, limits={"cache_max_bytes": 32 << 20})
    fill(server)
    outlasts_pause(server)


def small_memory(f):
    """it does so at a client with 128 MiB"""
    outlasts_pause(small_client(f))


def gives_way(f):
    """readers that fill the reserve are closed once a read waits, and the log names the setting"""
    client = small_client(f)
    log = Path(client.log)
    with contextlib.ExitStack() as stack:
        for prefix in ("l", "la", "lar"):
            stack.enter_context(unread_answer(client, prefix))
        time.sleep(PAUSE_S)
        assert "closing stalled" not in log.read_text(), "closed although nobody waits"
        same(len(client.call("GET", "kv/large?recurse")), KEYS)
        contains(log.read_text(), "setting=limits.cache_max_bytes")


if __name__ == "__main__":
    run_cases(small_budget, small_memory, gives_way)
