#!/usr/bin/env python3
"""`status` knows of crashes, elections and hanging disks that their victim cannot report."""

import os
import shutil
from pathlib import Path

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.conditions import command, found, until
from harness.processes import kill_daemon
from harness.raft import cluster
from harness.settling import settle
from harness.waits import wait_for

CRASHES = r"has crashed or was killed 3 times within \d+ s"
AT_WORK = b"AtWork\xc3"  # true, in MessagePack
KEY = "A" * 43 + "="


def wait_until_at_work(agent):
    wait_for("the members", lambda: agent.get("/v1/agent/members"))
    record = Path(agent.data, "serf/crashes")
    wait_for("the record", lambda: record.exists() and AT_WORK in record.read_bytes())


def replace(agent, end):
    """End an agent, and start it without its run directory, as a new container does."""
    run_dir = agent.find_run_dir()
    end()
    shutil.rmtree(run_dir, ignore_errors=True)
    agent.start()
    wait_until_at_work(agent)


def killed_agent(f):
    """the third kill of a whole client is a fault at the leader, and stops do not count"""
    server = lone_server(f)
    client = f.client("ours", "c1", "dc1", retry_join=[server.address])
    settle(server, client)
    wait_until_at_work(client)
    for end in client.kill, client.stop, client.kill:
        replace(client, end)
    same(found(client, "daemon-restarts"), [])
    replace(client, client.kill)
    until(client, "daemon-restarts", "c1 keeps restarting: the whole agent " + CRASHES)
    until(server, "node-in-trouble", "c1 reports faults: .*daemon-restarts.*")
    same(command(server).returncode, 1)

    def become_another_node():
        client.kill()
        client.settings["node_id"] = "11111111-2222-3333-4444-555555555555"

    def damage_record():
        client.kill()
        Path(client.data, "serf/crashes").write_bytes(b"\x83\xa6Node")

    for end in become_another_node, damage_record:
        replace(client, end)
        same(found(client, "daemon-restarts"), [])


def lost_leaders(f):
    """leaders that are killed cause one warning, and those that are stopped cause none"""
    servers = cluster(f, performance={"raft_multiplier": 5})
    witness = servers[-1]  # The count is in memory, so one server must outlive the leaders.

    def other_leader():
        leader = settle(*servers)
        if leader is witness:
            witness.ask("POST", "/v1/operator/raft/transfer-leader")
        return leader is not witness and leader

    def replace_leader(is_planned):
        leader = wait_for("another leader", other_leader)
        (leader.stop if is_planned else leader.kill)()
        wait_for("a new leader", lambda: witness.put("/v1/kv/key"))
        leader.start()
        settle(*servers)
        return any("elections-frequent" in one.logged() for one in servers)

    assert not any(replace_leader(is_planned=True) for _ in range(3))
    for _ in range(3):
        replace_leader(is_planned=False)
    warning = (
        r". reports frequent leader elections: the cluster lost its leader 3 times within \d+ s"
    )
    until(settle(*servers), "elections-frequent", warning)


def hanging_start(f):
    """a daemon whose start hangs in a write names the disk"""
    client = f.client("ours", "c1", "dc1", encrypt=KEY)
    wait_until_at_work(client)
    # Opening a FIFO blocks, as opening a file does on a disk that hangs. gossipd opens this one
    # at its start if the keyring is missing.
    draft = Path(client.data, "serf/local.keyring.tmp")
    os.mkfifo(draft)
    draft.chmod(0o666)
    draft.with_suffix("").unlink()
    kill_daemon(client, "gossipd")

    def said():
        return " ".join(command(client).stdout.split())

    wait_for(
        "the cause",
        lambda: "daemon is waiting for the disk that contains the data directory" in said(),
    )
    contains(said(), "'A disk hangs'")
    assert "kill -9" not in said(), said()
    draft.unlink()
    kill_daemon(client, "gossipd")
    wait_for("the end of the fault", lambda: "for the disk" not in said())


run_cases(killed_agent, lost_leaders, hanging_start)
