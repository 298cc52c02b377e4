#!/usr/bin/env python3
"""raftd's event loop never waits for the data directory, so a frozen volume delays only writes."""

import contextlib
import io
import os
import re
import signal
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import damage
from harness.acls import MASTER
from harness.background import Loop
from harness.cases import run_cases
from harness.comparisons import same
from harness.conditions import wait_for_kind
from harness.disks import MIB
from harness.loop_trace import LoopTrace
from harness.processes import restart_daemon
from harness.raft import cluster, elections, own_keys, term, write
from harness.volumes import Volume
from harness.waits import soon, wait_for

HANG = "accessing the data directory"
TIMING = {"raft_multiplier": 3}
TRACED_TIMING = {"raft_multiplier": 10}  # since each system call waits for the tracer
VALUE_BYTES = 256 * 1024


@contextlib.contextmanager
def servers_on_volumes(f, folder="", **settings):
    """Yields three servers with the leader first. Each has a `volume` for a folder of its data."""
    with contextlib.ExitStack() as stack:

        def prepare(agent):
            Path(agent.data).mkdir(exist_ok=True)
            agent.volume = stack.enter_context(Volume(Path(agent.data, folder), 256))

        yield cluster(f, prepare=prepare, performance=TIMING, **settings)


def fill(server, mib):
    """Write one value at a time. raftd would take a burst in one turn of its loop, and with ASan
    on a busy machine that turn can outlast the leader's lease."""
    for number in range(mib * MIB // VALUE_BYTES):
        answer = server.ask("PUT", f"/v1/kv/big/{number}", os.urandom(VALUE_BYTES), timeout=90)
        same((answer.status, answer.body.strip()), (200, b"true"))


def memory(server):
    status = Path(f"/proc/{server.daemon('raftd')}/status").read_text()
    return int(re.search(r"RssAnon:\s*(\d+)", status)[1]) * 1024


def state_of(archive):
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        return files.extractfile("state.bin").read()


def hangs(server):
    return server.logged().count(HANG)


def use_until_hang(frozen, reported, asked, session):
    """Read and renew until `frozen` reports its disk, which takes 5 s.

    `reported` is the result of hangs() before the freeze."""

    def use():
        for method, path in (("PUT", "session/renew/" + session), ("GET", "kv/k/old?consistent")):
            same(asked.ask(method, "/v1/" + path, timeout=5).status, 200)

    with Loop("reads and renewals", use, rest=0.3):
        wait_for(f"{frozen.name} reports its disk", lambda: hangs(frozen) > reported)


def all_frozen(f):
    """while all servers are frozen and a snapshot is saved, the leader serves reads and renewals"""
    with ThreadPoolExecutor(1) as pool, servers_on_volumes(f) as servers:
        leader, other, _ = servers
        fill(leader, 16)
        session = other.call("PUT", "session/create", {"TTL": "1h"})["ID"]
        before, used, reported = term(leader), memory(leader), hangs(leader)
        for server in servers:
            server.volume.freeze()
        save = pool.submit(leader.call, "GET", "snapshot")
        leader.wait_for_log("starting snapshot up to")
        assert not leader.put("/v1/kv/waits", timeout=1)
        use_until_hang(leader, reported, other, session)
        assert not save.done()
        assert memory(leader) < used + 12 * MIB
        for server in servers:
            server.volume.thaw()
        assert len(state_of(save.result())) > 16 * MIB
        write(other, "new")
        same(term(leader), before)
        wait_for_kind(leader, "duty-fails", is_raised=False)


def frozen_follower(f):
    """a frozen follower that is sent a snapshot follows on, and recovers from kill -9"""
    with servers_on_volumes(f, "raft", raft_trailing_logs=1) as (leader, _, late):
        session = leader.call("PUT", "session/create", {"TTL": "1h"})["ID"]
        late.kill()
        fill(leader, 16)
        write(leader, "new")
        leader.call("GET", "snapshot")
        before = term(leader)
        with snapshot_withheld(leader):
            late.start()
            wait_for("the follower hears its leader", lambda: late.get("/v1/status/leader"))
            stood, used, reported = elections(late), memory(late), hangs(late)
            late.volume.freeze()
        use_until_hang(late, reported, leader, session)
        assert memory(late) < used + 12 * MIB
        same((elections(late), term(late)), (stood, before))
        late.send_signal(signal.SIGKILL, [late.daemon("raftd")])
        late.volume.thaw()
        soon(lambda: own_keys(late), ["new", "old"])
        same(list(Path(late.data).glob("raft/snapshots/*.tmp")), [])
        same(term(leader), before)


@contextlib.contextmanager
def snapshot_withheld(leader):
    """Let the leader fail to open its snapshot, with an error that does not count as damage."""
    file = damage.newest_snapshot(leader)
    aside = file.with_name("aside")
    os.link(file, aside)
    loop = file.with_name("loop")
    loop.symlink_to(file.name)
    loop.rename(file)
    try:
        yield
    finally:
        aside.rename(file)


def restarted_catalogd(f):
    """a frozen server loads its snapshot into a new catalogd, while another waits to be written"""
    with Volume(Path(f.folder, "s1")) as volume:
        server = f.server("ours", "s1", "dc1")
        write(server, "old")
        damage.snapshot(server)
        with ThreadPoolExecutor(1) as pool:
            write(server, "new")
            with volume.frozen():
                pool.submit(damage.saves, server)
                server.wait_for_log(HANG)
                restart_daemon(server, "catalogd", signal.SIGKILL)
                soon(lambda: own_keys(server), ["new", "old"])
        assert b"k/new" in state_of(server.call("GET", "snapshot"))


def saves_damaged(server, text):
    """Damage the newest snapshot and save it, unless a damaged one has been set aside.

    The save reads that snapshot only if no entry has arrived since it was taken. Otherwise it
    takes a new one, so the caller tries again."""
    if list(Path(server.data).glob("raft/snapshots/*.damaged")):
        return True
    damage.flip(damage.snapshot(server), text)
    damage.saves(server)
    return False


def traced(f):
    """raftd's event loop uses no file at a leader, a follower or a client"""
    acl = {"enabled": True, "default_policy": "allow", "enable_token_persistence": True}
    acl["tokens"] = {"master": MASTER, "default": MASTER}
    leader, follower, _ = cluster(f, performance=TRACED_TIMING, raft_trailing_logs=1, acl=acl)
    client = f.client("ours", "c1", "dc1", acl=acl)
    write(client, "new")
    with contextlib.ExitStack() as stack:
        for agent in (leader, follower, client):
            stack.enter_context(LoopTrace(agent, ["raftd"]))
            agent.call("PUT", "agent/token/replication", {"Token": "secret"})
            agent.call("PUT", "agent/reload")
        fill(leader, 3)
        archive = client.call("GET", "snapshot")
        leader.call("GET", "snapshot")  # which searches the same snapshot again
        same(leader.ask("PUT", "/v1/snapshot", archive[: len(archive) // 2]).status, 500)
        client.call("PUT", "snapshot", archive)  # which the followers then install
        follower.wait_for_log("Installed remote snapshot")
        fill(leader, 2)  # more than is cached
        write(leader, "last")
        restart_daemon(follower, "catalogd", signal.SIGKILL)
        soon(lambda: own_keys(follower), ["last", "new", "old"])
        wait_for("a damaged snapshot is set aside", lambda: saves_damaged(follower, b"k/last"))


if __name__ == "__main__":
    run_cases(all_frozen, frozen_follower, restarted_catalogd, traced)
