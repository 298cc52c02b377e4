#!/usr/bin/env python3
"""`status` knows of crashes, elections and hanging disks that their victim cannot report."""

import contextlib
import hashlib
import os
import shutil
import socket
from pathlib import Path

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.conditions import command, found, until, wait_until_cleared
from harness.processes import kill_daemon
from harness.raft import cluster
from harness.waits import settle, wait_for

CRASHES = r"has crashed or was killed 3 times within \d+ s"
AT_WORK = b"AtWork\xc3"  # true, in MessagePack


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
    warning = r". has seen frequent elections: the leader was lost 3 times within \d+ s"
    until(settle(*servers), "elections-frequent", warning)


@contextlib.contextmanager
def registration(agent):
    """Register a service without waiting for the answer."""
    with socket.create_connection((agent.host, 8500)) as connection:
        connection.sendall(
            b"PUT /v1/agent/service/register HTTP/1.1\r\nHost: localhost\r\n"
            b'Content-Length: 14\r\n\r\n{"Name":"web"}'
        )
        yield


def hanging_disk(f):
    """a daemon that hangs in a write names the disk, also after it was killed for that"""
    server = lone_server(f)
    client = f.client("ours", "c1", "dc1", retry_join=[server.address])
    settle(server, client)
    for _ in range(2):
        wait_for("healthd", lambda: client.get("/v1/agent/services") == {})
        old = client.daemon("healthd")
        kill_daemon(client, "healthd")
        wait_for("a new healthd", lambda old=old: client.daemon("healthd") not in {None, old})
    wait_for("healthd", lambda: client.get("/v1/agent/services") == {})
    # Opening a FIFO blocks, as opening a file does on a disk that hangs.
    draft = Path(client.data, "services", hashlib.md5(b"web").hexdigest() + ".tmp")
    os.mkfifo(draft)
    draft.chmod(0o666)
    with registration(client):
        until(client, "daemon-hangs", "healthd hangs: it waits for the disk of the data directory")
        said = " ".join(command(client).stdout.split())
        contains(said, "'A disk hangs'")
        assert "kill -9" not in said, said
        draft.unlink()
        kill_daemon(client, "healthd")
    until(client, "daemon-restarts", f".* healthd {CRASHES}, the last time while it waited .* disk")
    wait_until_cleared(client, "daemon-hangs")


run_cases(killed_agent, lost_leaders, hanging_disk)
