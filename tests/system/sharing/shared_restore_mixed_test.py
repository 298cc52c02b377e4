#!/usr/bin/env python3
"""Restores with shared services beside release 19.1.0, and with 10,000 instances."""

import os
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import sharing
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.programs import OURS, ROOT, binary
from harness.settling import settle
from harness.shared_restores import BOTH, NEW, OLD, deploy, healthy, restore, save
from harness.sharing import ask, beating, get, put, register
from harness.virtual_restores import add as add_proxy
from harness.waits import wait_for

RELEASE = "commit:ac9a71c9"
MANY = 10_000


def followers(f):
    """followers of 19.1.0 install a snapshot that has kept the running instances"""
    kinds = {"s1": "ours", "s2": "earlier", "s3": "earlier"}
    servers = [f.server(kind, name, "dc1", 3, shared_services=True) for name, kind in kinds.items()]
    ours = servers[0]
    settle(*servers)
    sharing.wait_until_shared(*servers)
    backup = deploy(servers[1])
    node_id = get(ours, "agent/self")["Config"]["NodeID"]

    def leads():
        ask(ours, "POST", "operator/raft/transfer-leader?id=" + node_id)
        return settle(*servers) is ours

    wait_for("the lead of the upgraded server", leads, every=1)
    contains(restore(servers, backup), "kept running instances: 2")
    for server in servers:
        same(healthy(server), [NEW, BOTH])


def mixed_server(f, daemon):
    """Start a server of which one daemon is of 19.1.0."""
    folder = Path(f.folder, "programs")
    folder.mkdir()
    for name in "proconsul", "catalogd", "dnsd", "gossipd", "healthd", "httpd", "raftd":
        shutil.copy(Path(binary("earlier") if name == daemon else OURS).with_name(name), folder)

    def prepare(agent):
        words = agent.command()
        words[words.index(OURS)] = str(folder / "proconsul")
        agent.command = lambda: words

    server = f.server("ours", "s1", "dc1", shared_services=True, prepare=prepare)
    settle(server)
    sharing.wait_until_shared(server)
    return server


def earlier_raftd(f):
    """a raftd of 19.1.0 restores the backup's instances, and the command says so"""
    server = mixed_server(f, "raftd")
    done = server.cli("snapshot", "restore", deploy(server))
    same(done.returncode, 0)
    contains(done.stderr, "raftd runs an older release")
    settle(server)
    same(healthy(server), [OLD, BOTH])


def earlier_raftd_with_addresses(f):
    """a raftd of 19.1.0 restores nothing over virtual addresses"""
    server = mixed_server(f, "raftd")
    backup = server.call("GET", "snapshot")
    add_proxy(server, "api")
    contains(server.error("PUT", "snapshot", backup), "virtual IP addresses would be reused")
    same(add_proxy(server, "db"), "240.0.0.2")


def earlier_catalogd(f):
    """a catalogd of 19.1.0 restores the backup's instances"""
    server = mixed_server(f, "catalogd")
    same(restore([server], deploy(server)), "")
    same(healthy(server), [OLD, BOTH])


def many(f):
    """10,000 running instances outlast the restore of a backup with half of them"""
    servers = sharing.start(f)

    def add(numbers):
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda n: register(servers[n % 3], beating(f"web{n}")), numbers))

    add(range(MANY // 2))
    backup = save(servers[0])
    add(range(MANY // 2, MANY))
    begun = time.monotonic()
    same(restore(servers, backup), f"Shared services: the restore kept running instances: {MANY}\n")
    print(f"# restored and settled in {time.monotonic() - begun:.1f} s")
    for server in servers:
        same(len(healthy(server)), MANY)
    put(servers[0], f"agent/check/pass/service:web{MANY - 1}")


if __name__ == "__main__":
    if not os.environ.get("PROCONSUL_EARLIER"):
        FOLDER = subprocess.check_output([f"{ROOT}/tests/lib/tool", RELEASE], text=True)
        os.environ["PROCONSUL_EARLIER"] = FOLDER.strip() + "/proconsul"
    run_cases(followers, earlier_raftd, earlier_raftd_with_addresses, earlier_catalogd, many)
