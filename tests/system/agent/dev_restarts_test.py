#!/usr/bin/env python3
"""An agent with -dev keeps everything through a restart or a kill of any daemon."""

import base64
import os
import signal
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.processes import restart_daemon
from harness.raft import seats, seats_of
from harness.users import TolerantWriter
from harness.waits import soon, wait_for

DAEMONS = "raftd", "healthd", "gossipd", "catalogd", "httpd", "dnsd"
OLD_KEY, NEW_KEY = (base64.b64encode(letter * 32).decode() for letter in (b"o", b"n"))
WEB = {"Name": "web", "Port": 80, "Check": {"TTL": "1h"}}


def dev(f, name="d1", **settings):
    settings = {"retry_join": [], **settings}
    agent = f.client("ours", name, "dc1", lambda agent: agent.flags.append("-dev"), **settings)
    wait_for("a write", lambda: agent.put("/v1/kv/" + name, b"1"))
    return agent


def state_of(agent):
    checks = agent.call("GET", "agent/checks")
    return {
        "keys": agent.call("GET", "kv/?recurse&consistent"),
        "services": agent.call("GET", "agent/services"),
        "checks": {name: check["Status"] for name, check in checks.items()},
        "roots": agent.call("GET", "connect/ca/roots")["ActiveRootID"],
        "keyring": [list(ring["Keys"]) for ring in agent.call("GET", "operator/keyring")],
    }


def everything(f):
    """keys, services, checks, the CA and the keyring stay, and the next agent starts empty"""
    agent = dev(f, encrypt=OLD_KEY)
    for service in WEB, {"Name": "gone"}:
        agent.call("PUT", "agent/service/register", service)
    agent.call("PUT", "agent/service/deregister/gone")
    agent.call("PUT", "agent/check/warn/service:web")
    agent.call("PUT", "agent/maintenance?enable=true")
    for method, key in ("POST", NEW_KEY), ("PUT", NEW_KEY), ("DELETE", OLD_KEY):
        agent.call(method, "operator/keyring", {"Key": key})
    wait_for("the CA", lambda: state_of(agent)["roots"])
    before = state_of(agent)
    for how in signal.SIGTERM, signal.SIGKILL:
        for daemon in DAEMONS:
            restart_daemon(agent, daemon, how)
            soon(lambda: state_of(agent), before)
    assert agent.stop()
    agent.start()
    wait_for("a write", lambda: agent.put("/v1/kv/second", b"1"))
    same(agent.call("GET", "kv/?keys"), ["second"])
    same(agent.call("GET", "agent/services"), {})
    same(list(Path(agent.data).glob("**/*")), [])


def kills_under_writes(f):
    """no acknowledged write is lost if raftd and catalogd are killed between snapshots"""
    agent = dev(
        f, raft_snapshot_threshold=20, raft_snapshot_interval="100ms", raft_trailing_logs=10
    )
    with TolerantWriter(agent, rest=0) as writer:
        for _ in range(3):
            writer.wait_for_writes(100)
            os.kill(agent.daemon("catalogd"), signal.SIGKILL)
            restart_daemon(agent, "raftd", signal.SIGKILL)
        writer.wait_for_writes()
        writer.check_kept(agent)
    assert "snapshot complete up to" in agent.logged()


def restored(f):
    """a restored snapshot is found again, whichever of the two files holds it"""
    agent = dev(f)
    for value in b"first", b"second":
        agent.call("PUT", "kv/color", value)
        archive = agent.ask("GET", "/v1/snapshot").body
        agent.call("PUT", "kv/color", "later")
        agent.call("PUT", "snapshot", archive)
        restart_daemon(agent, "raftd", signal.SIGKILL)
        restart_daemon(agent, "catalogd", signal.SIGKILL)
        soon(lambda: agent.call("GET", "kv/color?raw&consistent"), value)


def joined(f):
    """two agents with -dev stay one cluster, though the first was told to join nobody"""
    first = dev(f)
    second = dev(f, "d2", retry_join=[first.address])
    soon(lambda: seats(first), seats_of([first, second]))
    for daemon in "gossipd", "raftd", "catalogd":
        restart_daemon(first, daemon)
    same(len(first.call("GET", "agent/members")), 2)
    soon(lambda: first.call("GET", "kv/?keys&consistent"), ["d1", "d2"])
    soon(lambda: seats(first), seats_of([first, second]))


def limited_files(f):
    """under a low limit on the size of files it warns, and still holds more than that"""

    def limit(agent):
        agent.flags.append("-dev")
        agent.prefix = ("prlimit", f"--fsize={2 << 20}", *agent.prefix)

    agent = f.client("ours", "d1", "dc1", limit, retry_join=[])
    wait_for("a write", lambda: agent.put("/v1/kv/first", b"1"))
    for number in range(8):
        agent.call("PUT", f"kv/{number}", b"x" * 500_000)
    contains(agent.logged(), "raise `ulimit -f`")


run_cases(everything, kills_under_writes, restored, joined, limited_files)
