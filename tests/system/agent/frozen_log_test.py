#!/usr/bin/env python3
"""A log on a frozen volume blocks nothing. Lines are dropped whole, and counted."""

import json
import os
import re
import signal
from pathlib import Path

from harness.agents import Http
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.loop_trace import LoopTrace
from harness.settling import settle
from harness.volumes import Volume
from harness.waits import wait_for

# Each request logs 1 KB, so these are more than a backlog holds.
REQUESTS = 2400
PADDING = "x" * 950
DROPPED = r"Dropped log lines that could not be written: lines=(\d+)"
SETTINGS = {"log_level": "debug", "enable_script_checks": True}


def flood(agent):
    connection = Http(agent.address, 20)
    for number in range(REQUESTS):
        same(connection.ask("GET", f"/v1/status/leader?n={number}&{PADDING}=end").status, 200)
    connection.close()


def works(agent):
    """Write a key, reload, and see a network check and a script pass in the catalog."""
    checks = [{"TCP": agent.host + ":8500"}, {"Args": ["true"]}]
    service = {"Name": "web", "Checks": [check | {"Interval": "1s"} for check in checks]}
    wait_for("a key is written", lambda: agent.put("/v1/kv/key", b"1"))
    wait_for("a registration", lambda: agent.put("/v1/agent/service/register", json.dumps(service)))
    wait_for("its checks pass", lambda: agent.get("/v1/health/service/web?passing"))
    agent.process.send_signal(signal.SIGUSR1)  # prints the metrics
    agent.call("PUT", "agent/reload")


def check_all_counted(read):
    wait_for("a note of dropped lines", lambda: re.search(DROPPED, read()))

    def lines():
        text = read()
        return text.count(PADDING + "=end") + sum(map(int, re.findall(DROPPED, text)))

    wait_for("each line is written or counted", lambda: lines() >= REQUESTS)
    numbers = [int(n) for n in re.findall(rf"\?n=(\d+)&{PADDING}=end", read())]
    same(numbers, sorted(numbers))
    assert 0 < len(numbers) < REQUESTS, f"{len(numbers)} lines were kept"


def server_with_output(f, volume, **settings):
    def redirect(agent):
        agent.log = str(volume.folder / "output")

    server = f.server("ours", "s1", "dc1", prepare=redirect, **SETTINGS, **settings)
    settle(server)
    return server


def standard_output(f):
    """standard output is a file on the frozen volume"""
    with Volume(Path(f.folder, "logs")) as volume:
        server = server_with_output(f, volume)
        with volume.frozen():
            flood(server)
            works(server)
        check_all_counted(server.logged)
        assert server.stop(), "the agent does not end"
        contains(server.logged(), "Exit code")


def log_file(f):
    """log_file is there too, and the launcher still replaces a daemon"""
    with Volume(Path(f.folder, "logs")) as volume:
        server = server_with_output(f, volume, log_file=f"{volume.folder}/copy")
        with volume.frozen():
            flood(server)
            old = server.daemon("dnsd")
            os.kill(old, signal.SIGKILL)
            wait_for("a new dnsd", lambda: server.daemon("dnsd") not in {None, old})
            works(server)
        check_all_counted(next(volume.folder.glob("copy-*")).read_text)


def quiet_loops(f):
    """no event loop writes to the file"""
    server = lone_server(f, **SETTINGS)
    with LoopTrace(server, ["httpd", "dnsd"], also=[server.log + ">"]):
        server.call("GET", "status/leader?traced")
        wait_for("the line", lambda: "?traced" in server.logged())


run_cases(standard_output, log_file, quiet_loops)
