#!/usr/bin/env python3
"""`restart -in-turn` spares the quorum also in a cluster without ACLs and enrollment."""

import os
import re
import subprocess
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.programs import OURS
from harness.raft import cluster
from harness.waits import wait_for

STEADY = {"raft_multiplier": 5}


def restart(server, timeout, port=8500):
    words = Path(f"/proc/{server.daemon('raftd')}/cmdline").read_text()
    run_dir = re.search(r"-run-dir[=\0]([^\0]+)", words)[1]
    command = [OURS, "restart", "-in-turn", f"-run-dir={run_dir}", f"-timeout={timeout}", "raftd"]
    environment = {**os.environ, "CONSUL_HTTP_ADDR": f"{server.host}:{port}"}
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


def is_refused(server, text, **options):
    before = server.daemon("raftd")
    done = restart(server, "1s", **options)
    contains(done.stderr, text)
    same((done.returncode, server.daemon("raftd")), (1, before))


def healthy(f):
    """a server restarts while the others are healthy"""
    first = min(cluster(f, performance=STEADY), key=lambda server: server.address)
    done = restart(first, "2m")
    assert done.returncode == 0, done
    contains(done.stdout, "raftd: restarted")


def one_dead(f):
    """it does not while another is dead"""
    leader, _, dead = cluster(f, performance=STEADY)
    dead.kill()

    def is_noticed():
        servers = leader.ask("GET", "/v1/operator/autopilot/health").json()["Servers"] or []
        return any(one["Name"] == dead.name and not one["Healthy"] for one in servers)

    wait_for("an unhealthy server", is_noticed)
    is_refused(leader, "too few other servers are healthy")


def one_dropped(f):
    """nor after the dead one has lost its vote, which leaves two healthy voters"""
    leader, _, dead = cluster(f, performance=STEADY)
    dead.kill()

    def is_dropped():
        leader.ask("PUT", "/v1/agent/force-leave/" + dead.name)
        servers = leader.ask("GET", "/v1/operator/autopilot/health").json()["Servers"] or []
        return [one["Healthy"] for one in servers] == [True, True]

    wait_for("two healthy voters", is_dropped, every=1)
    is_refused(leader, "only 2 of 3 servers have a vote")


def wrong_address(f):
    """an address that does not answer is not taken for a lost quorum"""
    server = f.server("ours", "s1", "dc1")
    server.settle()
    is_refused(server, "Check CONSUL_HTTP_ADDR", port=8499)


if __name__ == "__main__":
    run_cases(healthy, one_dead, one_dropped, wrong_address)
