#!/usr/bin/env python3
"""Reloads with a slow file under supervisord and systemd; slow_reload_test.py has the launcher."""

import json
import os
import signal
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import network
from harness.comparisons import same
from harness.lookups import NOERROR, lookup, resolve
from harness.programs import tool
from harness.slow_file import SlowFile
from harness.supervisors import Supervisord, Systemd, run
from harness.tap import Skip, Tap
from harness.waits import soon, wait_for

ADDRESS = "127.0.0.1"
FOUND = NOERROR, [ADDRESS]


def check_restart(agent):
    dnsd = agent.daemon("dnsd")
    os.kill(dnsd, signal.SIGKILL)
    wait_for("a new dnsd", lambda: agent.daemon("dnsd") not in (None, dnsd))
    soon(lambda: resolve(ADDRESS, "consul.service.consul", timeout=1), FOUND)


def check_reloads(agent, ways):
    """`ways` has, for each name, a function that reloads and how often it may open a file."""
    folder = agent.root / agent.config.relative_to("/")
    with SlowFile(folder / "settings.json") as slow, ThreadPoolExecutor() as pool:
        for name, (way, opens) in ways.items():
            (folder / "service.json").write_text(json.dumps({"service": {"name": name}}))
            before = slow.opens
            with slow.hanging(lambda way=way: pool.submit(way)) as pending:
                assert agent.put("/v1/kv/color", b"blue")
                same(lookup(agent, "consul"), FOUND)
                # systemd starts no unit while one that comes before it is reloading.
                if name != "target":
                    check_restart(agent)
            pending.result()
            same(list(agent.get("/v1/agent/services")), [name])
            same(slow.opens - before, opens)


def serve(kind, more_ways):
    if not network.is_private():
        raise Skip(network.can_unshare())
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        folder.chmod(0o755)
        (folder / "files").mkdir()
        agent = kind("s1", ADDRESS, folder)
        try:
            agent.prepare()
            settings = {"server": True, "bootstrap": True, "bind_addr": ADDRESS}
            agent.configure(folder / "files", settings)
            agent.start()
            soon(lambda: resolve(ADDRESS, "consul.service.consul", timeout=1), FOUND)
            api = {"api": (lambda: agent.put("/v1/agent/reload", timeout=60), 1)}
            check_reloads(agent, api | more_ways(agent))
        finally:
            agent.kill()


def by_command(agent):
    words = "daemon", "reload", f"-run-dir={agent.run_dir}"
    return {"command": (lambda: agent.cli(*words), 1)}


def by_target(agent):
    """proconsul-setup.service checks the files by itself."""
    return {"target": (lambda: run(*agent.inside(), "systemctl", "reload", "proconsul.target"), 2)}


def main():
    tool("supervisor")
    network.private()
    os.umask(0o022)
    if network.is_private():
        run("ip", "link", "set", "lo", "up")
    with Tap() as tap:
        name = "a reload reads once, and meanwhile the agent serves and dnsd restarts: "
        tap.test(name + "supervisord", serve, Supervisord, by_command)
        tap.test(name + "systemd", serve, Systemd, by_target)


if __name__ == "__main__":
    main()
