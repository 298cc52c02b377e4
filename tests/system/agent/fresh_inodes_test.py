#!/usr/bin/env python3
"""Data on a FUSE volume that gives a folder a new inode at each look-up."""

import base64
from pathlib import Path

from harness import conditions, fresh_inodes
from harness.cases import need_root, run_cases
from harness.comparisons import same
from harness.tap import Skip
from harness.waits import soon, wait_for

KEYS = [base64.b64encode(letter * 16).decode() for letter in (b"a", b"b")]


def settle(agent):
    wait_for("a leader, or the end", lambda: not agent.running() or agent.get("/v1/status/leader"))
    assert agent.running(), agent.logged()
    agent.settle()


def keeps_data(f):
    """a server starts with all of its sandbox, and has its data after a kill"""
    need_root()
    with fresh_inodes.mounted(Path(f.folder, "s1")) as is_mounted:
        if not is_mounted:
            raise Skip("needs FUSE")
        agent = f.server("ours", "s1", "dc1", encrypt=KEYS[0])
        try:
            settle(agent)
            agent.call("PUT", "kv/before", "1")
            agent.call("PUT", "snapshot", agent.call("GET", "snapshot"))
            agent.call("PUT", "kv/after", "2")
            agent.call("PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
            agent.call("PUT", "agent/check/pass/service:web")
            agent.call("POST", "operator/keyring", {"Key": KEYS[1]})
            wait_for("the check's file", lambda: list(Path(agent.data, "checks/state").iterdir()))
            agent.kill()
            agent.start()
            settle(agent)
            soon(lambda: agent.get("/v1/kv/?keys"), ["after", "before", "ready"])
            soon(lambda: agent.call("GET", "agent/checks")["service:web"]["Status"], "passing")
            same(set(agent.call("GET", "operator/keyring")[0]["Keys"]), set(KEYS))
            found = conditions.found(agent, "sandbox-incomplete")
            same([text for text in found if "rules for files" in text], [])
            assert "ermission denied" not in agent.logged(), agent.logged()
        finally:
            agent.kill()


run_cases(keeps_data)
