#!/usr/bin/env python3
"""Each process of an agent logs where a fatal signal has met it, and `debug` collects that."""

import contextlib
import os
import re
import signal
import subprocess
import tempfile
from pathlib import Path

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.settling import settle
from harness.waits import wait_for

DAEMONS = "gossipd", "raftd", "catalogd", "healthd", "httpd", "dnsd"


@contextlib.contextmanager
def crashing(agent):
    """Empties the log in the end, since the harness fails a case for the crashes in it."""
    try:
        yield agent
    except BaseException:
        print("# " + agent.logged()[-3000:].replace("\n", "\n# "))
        raise
    finally:
        Path(agent.log).write_text("")
        agent.kill()


def report_of(agent, name, number):
    """Waits for the report of a process. Its groups are the build ID and the stack."""
    pattern = (
        rf"Process was told to abort: program={name} signal={number.name} release=[\d.]+ "
        rf'build_id=(\w+) at=\S+.*?Stack of the crash: program={name} stack="(.*?)"'
    )
    return wait_for(f"the report of {name}", lambda: re.search(pattern, agent.logged(), re.S))


def crash(agent, name):
    """Sends SIGSEGV to a process, and checks that the report resolves to its main()."""
    pid = wait_for(name, lambda: agent.daemon(name))
    file = Path(f"/proc/{pid}/exe").readlink()
    os.kill(pid, signal.SIGSEGV)
    build_id, stack = report_of(agent, name, signal.SIGSEGV).groups()
    contains(subprocess.check_output(["readelf", "-n", file], text=True), f"Build ID: {build_id}")
    offsets = [word for word in stack.split() if word.startswith("0x")]
    places = subprocess.check_output(["addr2line", "-fie", file, *offsets], text=True)
    # A main() that ends by calling daemon_main() leaves no frame in an optimized build.
    assert {"main", "daemon_main"} & set(places.split()), f"{name}: {places}"
    return stack


def crash_daemon(agent, name):
    stack = crash(agent, name)
    died = f'Daemon died, restarting: daemon={name} status="signal 11"'
    wait_for(died, lambda: died in agent.logged())
    settle(agent)
    return stack


def daemons(f):
    """each daemon reports its stack, dies of the same signal, and debug has the reports"""
    with crashing(lone_server(f)) as agent, tempfile.TemporaryDirectory() as folder:
        stacks = [crash_daemon(agent, name) for name in DAEMONS[1:]]
        flags = "-capture=agent", "-archive=false", f"-run-dir={agent.find_run_dir()}"
        same(agent.cli("debug", *flags, f"-output={folder}/all").returncode, 0)
        collected = Path(folder, "all/crashes.txt").read_text()
        contains(collected, "gossipd:\nno crash since the agent started\nraftd:\n")
        same(re.findall(r'stack="(.*)"', collected), stacks)
        same(len(re.findall(r"build_id=[0-9a-f]{16}", collected)), len(stacks))
        crash_daemon(agent, "gossipd")


def helpers(f):
    """the helper processes and the launcher report their stacks"""
    with crashing(lone_server(f, connect={"enabled": True})) as agent:
        check = {"Name": "self", "HTTP": f"http://{agent.host}:8500/", "Interval": "1s"}
        agent.call("PUT", "agent/check/register", check)
        wait_for("a probe", lambda: agent.get("/v1/agent/checks")["self"]["Output"])
        for name in "healthd-prober", "healthd-runner", "catalogd-parser", "catalogd-forker":
            crash(agent, name)
        assert "System call not allowed" not in agent.logged()
        assert re.search(
            r"parses certificate signing requests has exited: signal=11", agent.logged()
        )
        os.kill(agent.process.pid, signal.SIGSEGV)
        report_of(agent, "proconsul-parent", signal.SIGSEGV)
        same(agent.process.wait(), -signal.SIGSEGV)


def watchdog(f):
    """a daemon that hangs reports where, and is replaced"""
    agent = lone_server(f)
    agent.stop()
    agent.environment = {"PROCONSUL_WATCHDOG": "4"}
    agent.start()
    settle(agent)
    os.kill(agent.daemon("catalogd"), signal.SIGSTOP)
    report_of(agent, "catalogd", signal.SIGABRT)
    died = 'Daemon died, restarting: daemon=catalogd status="aborted by the watchdog"'
    wait_for(died, lambda: died in agent.logged())
    settle(agent)


run_cases(daemons, helpers, watchdog)
