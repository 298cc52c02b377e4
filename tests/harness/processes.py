"""Finds, measures, stops and restarts the processes of an agent."""

import contextlib
import os
import signal

from agents import DAEMONS, TICKS, await_stop, memory_mib, reap, table, tree

from harness.waits import wait_for

__all__ = [
    "DAEMONS",
    "FORKER",
    "PARSER",
    "TICKS",
    "kill_daemon",
    "memory_mib",
    "reap",
    "restart_daemon",
    "stopped",
    "table",
    "tree",
]

FORKER, PARSER = "catalogd-forker", "catalogd-parser"


def restart_daemon(agent, name, how=signal.SIGTERM):
    """Have a daemon restarted, and wait for the next."""
    pid = wait_for(f"{name} runs", lambda: agent.daemon(name))
    agent.send_signal(how, [pid])
    wait_for(f"a new {name} on {agent.name}", lambda: agent.daemon(name) not in (pid, None))


def kill_daemon(server, name):
    os.kill(wait_for(name + " runs", lambda: server.daemon(name)), signal.SIGKILL)


@contextlib.contextmanager
def stopped(*pids):
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    try:
        await_stop(pids)
        yield
    finally:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)
