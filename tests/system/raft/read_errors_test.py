#!/usr/bin/env python3
"""A read error that passes is no damage, and one that lasts is mended like damage."""

from concurrent.futures import ThreadPoolExecutor

from harness import damage
from harness.cases import run_cases
from harness.conditions import wait_for_kind
from harness.damage import snapshot
from harness.disks import Reads
from harness.processes import kill_daemon
from harness.repairs import (
    RENEWED,
    RESTARTS,
    SET_ASIDE,
    STEADY,
    have,
    kill_all,
    lone,
    never_logged,
    put,
    raft,
    share,
    start_all,
    three,
    wait_until_whole,
)
from harness.waits import wait_for

BLOCK = 4096


def with_reads(f):
    def prepare(server):
        server.reads = Reads(f.folder, server.name)
        server.environment = server.reads.environment

    return {"prepare": prepare, "raft_trailing_logs": 1}


def log_files(server):
    return raft(server, "raft.db"), raft(server, "raft.db-wal")


def write_until_failed(servers):
    """Make ordinary writes, until one has caused a failed read at each server."""

    def have_failed():
        servers[0].put("/v1/kv/ballast", bytes(300_000))
        return all(server.reads.failures() for server in servers)

    wait_for("a failed read at each server", have_failed)


def undamaged(servers, *wanted):
    have(servers, *wanted)
    for server in servers:
        assert server.reads.failures() > 0
        wait_for_kind(server, "disk-damaged", False)
        assert not list(raft(server).glob("**/*damaged*"))
        never_logged(server, "disk-damaged", "log-incomplete", *RESTARTS)


# --- Errors that pass. ---


def errors_pass(servers):
    for server in servers:
        server.reads.fail(*log_files(server), times=1)
    write_until_failed(servers)
    share(servers[0], servers, "running")
    undamaged(servers, "old", "running")
    for server in servers:
        put(server, "ballast", b"")
        snapshot(server)
        server.stop()
        server.start()
        share(server, servers, "running")
    kill_all(servers)
    for server in servers:
        files = *log_files(server), raft(server, "raft.receipt"), damage.newest_snapshot(server)
        server.reads.fail(*files, spares_retry=True)
    start_all(servers)
    undamaged(servers, "old", "running")


def pass_at_three(f):
    """reads that fail once at three servers, as they run and as they start, are no damage"""
    errors_pass(three(f, **with_reads(f)))


def pass_at_lone(f):
    """nor are they at a lone server"""
    errors_pass([lone(f, **with_reads(f))])


def pass_in_sent_snapshot(f):
    """a read that fails once while a snapshot is sent is no damage"""
    leader, other, lagging = servers = three(f, STEADY, **with_reads(f))
    lagging.kill()
    for key in ("first", "second", "third"):
        share(leader, [other], key)
    for server in (leader, other):
        server.reads.fail(snapshot(server), times=1)
    lagging.start()
    have(servers, "old", "first", "second", "third")
    senders = [server for server in (leader, other) if server.reads.failures()]
    assert senders
    undamaged(senders, "old", "first", "second", "third")


# --- Errors that last. ---


def outage(f):
    """three servers that cannot read their logs renew them while writes arrive, and go on"""
    servers = three(f, **with_reads(f))
    for server in servers:
        server.reads.fail(*log_files(server))
    write_until_failed(servers)

    def have_ended():
        """Writes overlap, so that some come after any snapshot."""
        list(pool.map(lambda _: servers[0].put("/v1/kv/small"), range(16)))
        return all(RENEWED in s.logged() or RESTARTS[0] in s.logged() for s in servers)

    with ThreadPoolExecutor(4) as pool:
        wait_for("three renewals", have_ended, 120, 0.001)
    for server in servers:
        never_logged(server, "log-incomplete", *RESTARTS)
        wait_for_kind(server, "disk-damaged")
    share(servers[0], servers, "new")
    kill_all(servers)
    start_all(servers)
    have(servers, "old", "new")
    for server in servers:
        never_logged(server, SET_ASIDE)


def block_with(path, text):
    start = path.read_bytes().index(text) // BLOCK * BLOCK
    return start, start + BLOCK


def bad_block_at_start(f, find, stop=lambda server: server.kill()):
    """find(server) returns a file and a text in it, whose block then stays unreadable."""
    leader, victim, other = servers = three(f, **with_reads(f))
    share(leader, servers, "in-snapshot")
    snapshot(victim)
    share(leader, servers, "in-log")
    stop(victim)
    path, text = find(victim)
    victim.reads.fail(path, block=block_with(path, text))
    victim.start()
    share(leader, servers, "new")
    wait_until_whole(victim)
    failures = victim.reads.failures()
    assert failures > 0
    kill_all([victim, leader])
    victim.start()
    have([victim, other], "old", "in-snapshot", "in-log", "new")
    assert victim.reads.failures() == failures, "the bad block is still in use"
    return victim


def bad_block_in_db(f):
    """a bad block of raft.db is mended"""
    victim = bad_block_at_start(f, lambda s: (raft(s, "raft.db"), b"k/in-log"), lambda s: s.stop())
    wait_for_kind(victim, "disk-damaged")


def bad_block_in_wal(f):
    """a bad block of the write-ahead log is mended"""
    victim = bad_block_at_start(f, lambda s: (raft(s, "raft.db-wal"), b"k/in-log"))
    wait_for_kind(victim, "disk-damaged")


def bad_block_in_snapshot(f):
    """a bad block of the snapshot is mended"""
    victim = bad_block_at_start(f, lambda s: (damage.newest_snapshot(s), b"k/in-snapshot"))
    wait_for_kind(victim, "disk-damaged")


def bad_block_in_receipt(f):
    """a receipt with a bad block is written anew"""
    victim = bad_block_at_start(f, lambda s: (raft(s, "raft.receipt"), b"receipt"))
    never_logged(victim, SET_ASIDE)


def bad_snapshot_for_catalogd(f):
    """a bad block of the snapshot is mended if a new catalogd is the first to read it"""
    leader, victim, _ = servers = three(f, STEADY, **with_reads(f))
    share(leader, servers, "in-snapshot")
    victim.reads.fail(snapshot(victim))
    kill_daemon(victim, "catalogd")
    wait_for_kind(victim, "disk-damaged")
    share(leader, servers, "new")
    never_logged(victim, 'daemon=raftd status="exit status 1"')


if __name__ == "__main__":
    run_cases(
        pass_at_three,
        outage,
        bad_block_in_db,
        bad_block_in_wal,
        bad_block_in_snapshot,
        bad_block_in_receipt,
        bad_snapshot_for_catalogd,
        pass_in_sent_snapshot,
        pass_at_lone,
    )
