#!/usr/bin/env python3
"""Servers notice damaged files, and mend them. damage_seeded_test.py has many more seeds."""

import os
import subprocess
from pathlib import Path

from harness import damage, network
from harness.agents import Cluster
from harness.conditions import wait_for_kind
from harness.damage import saves, snapshot
from harness.processes import kill_daemon
from harness.tap import Skip, Tap
from harness.waits import wait_for

# Snapshots are taken only when a test asks for one.
# The scrub, which empties the write-ahead log, begins only after 20 of these intervals.
SETTINGS = damage.SETTINGS | {
    "raft_snapshot_threshold": 100000,
    "raft_snapshot_interval": "10s",
    "raft_trailing_logs": 10,
}


def logged(server, text):
    return text in Path(server.log).read_text(errors="replace")


def reported_until_deleted(server):
    wait_for_kind(server, "disk-damaged")
    wait_for("the note of the damage", Path(server.data, "raft/damaged.txt").exists)
    assert damage.forget(server)
    wait_for_kind(server, "disk-damaged", False)


# --- Three servers. ---


def wrong_byte_in_wal(trial):
    def spoil(server, value):
        damage.flip(Path(server.data, "raft/raft.db-wal"), value)

    victim, _ = trial.with_one_copy_left(spoil)
    assert logged(victim, "has lost writes")
    reported_until_deleted(victim)


def wrong_entry_while_running(trial):
    """The entry has left both caches by the time that a new catalogd needs it."""
    leader, victim, _ = trial.roles()
    value = trial.write(leader, 1)
    trial.write(leader, 5, 300_000)
    trial.check(victim)
    damage.flip(Path(victim.data, "raft/raft.db-wal"), value)
    kill_daemon(victim, "catalogd")
    wait_for("the damage is found", lambda: logged(victim, "has a wrong checksum"))
    trial.check(victim)
    reported_until_deleted(victim)
    trial.write(leader, damage.KEYS)


def leader_replaces_its_snapshot(trial):
    """Whichever of the two leads, the server that lags needs a damaged snapshot."""
    leader, other, lagging = trial.roles()
    lagging.kill()
    value = trial.write(leader, 20)
    trial.check_one(other)
    for server in (leader, other):
        damage.flip(snapshot(server), value)
    lagging.start()
    trial.check(lagging)
    folders = [Path(server.data, "raft/snapshots") for server in (leader, other)]
    wait_for("a snapshot is set aside", lambda: any(list(f.glob("*.damaged")) for f in folders))
    trial.write(leader, 1)
    for server in (leader, other):  # one of them still has its damaged one
        trial.check_one(server)
        snapshot(server)


def snapshot_for_catalogd(trial):
    """catalogd must get no byte of it, or would end again and again."""
    victim = trial.roles()[1]
    trial.write(victim, 1)
    trial.check(victim)
    damage.forget(victim)
    damage.overwrite(snapshot(victim), 0, b"\xc1" * 64)
    kill_daemon(victim, "catalogd")
    wait_for_kind(victim, "disk-damaged")
    trial.check(victim)
    assert not logged(victim, "cannot restore the state")


def seeds(trial):
    for seed in range(4):
        trial.seeded(seed)


# --- One server. ---


def refusal(server):
    done = subprocess.run(server.command(), capture_output=True, text=True, timeout=90)
    assert done.returncode == 1, done
    return done.stdout + done.stderr


def lone_salvage(server):
    for key in ("early", "late", "last"):
        assert server.put("/v1/kv/" + key, b"value-" + key.encode())
    server.kill()
    wal = Path(server.data, "raft/raft.db-wal")
    damage.flip(wal, b"value-late")
    before = wal.read_bytes()
    said = refusal(server)
    assert "has lost writes" in said and wal.read_bytes() == before, said
    subprocess.run(said.split("`")[1], shell=True, check=True)
    server.start()
    wait_for("the intact key", lambda: server.get("/v1/kv/early"))
    assert server.ask("GET", "/v1/kv/late").status == 404
    assert Path(server.data, "raft/damaged-1.db-wal").read_bytes() == before
    assert not Path(server.data, "raft/salvage").exists()
    reported_until_deleted(server)


def lone_packs_its_snapshot(server):
    """Follows raftd(8) for a raft.db of which nothing is left."""
    kept = snapshot(server).parent.name
    server.stop()
    raft = Path(server.data, "raft")
    damage.overwrite(raft / "raft.db", 0, bytes(damage.PAGE))
    subprocess.run(refusal(server).split("`")[1], shell=True, check=True)
    assert "No part of the Raft log is intact" in refusal(server)
    old = raft.rename(raft.with_name("raft.old"))
    pack = "sha256sum * >SHA256SUMS; tar -czf ../last.snap *"
    subprocess.run(pack, shell=True, check=True, cwd=old / "snapshots" / kept)
    server.start()
    archive = (old / "snapshots/last.snap").read_bytes()
    wait_for("a restore", lambda: server.put("/v1/snapshot", archive))
    wait_for("the key", lambda: server.get("/v1/kv/early"))


def disk_fills(server):
    if not network.is_private():
        raise Skip(network.can_unshare())
    server.kill()
    network.run("mount", "-t", "tmpfs", "-o", "size=16m,mode=755", "none", server.data)
    try:
        server.start()
        wait_for("a write", lambda: server.put("/v1/kv/large", bytes(200_000)))
        wait_for_kind(server, "disk-full", False)
        room = os.statvfs(server.data)
        filler = Path(server.data, "filler")
        filler.write_bytes(bytes(room.f_bavail * room.f_frsize - 100_000))
        wait_for_kind(server, "disk-full")
        assert not saves(server)
        wait_for_kind(server, "snapshot-fails")
        filler.unlink()
        wait_for_kind(server, "disk-full", False)
        wait_for_kind(server, "snapshot-fails", False)
        room = os.statvfs(server.data)
        for spare in 4, 1000:
            inodes = room.f_files - room.f_ffree + spare
            network.run("mount", "-o", f"remount,nr_inodes={inodes}", server.data)
            wait_for_kind(server, "disk-full", spare == 4)
    finally:
        server.kill()
        network.run("umount", "-l", server.data)


def run(tap, cluster, subject, cases):
    """Each case builds on the one before."""
    try:
        if not all(tap.test(name, case, subject) for name, case in cases.items()):
            tap.note("\n".join(cluster.tails(30)))
    finally:
        cluster.end()


def main():
    network.private()
    net = network.Loopback()
    with Tap() as tap:
        trial = damage.Trial(net, SETTINGS)
        cases = {
            "three servers start": damage.Trial.start,
            "a wrong byte in a write-ahead log loses no write": wrong_byte_in_wal,
            "a running server applies no damaged entry": wrong_entry_while_running,
            "a leader replaces its damaged snapshot": leader_replaces_its_snapshot,
            "catalogd gets no damaged snapshot": snapshot_for_catalogd,
            "seeded damages are mended": seeds,
        }
        run(tap, trial.cluster, trial, cases)
        lone = Cluster("ours", net, servers=1, settings=SETTINGS)
        cases = {
            "a lone server starts": lambda _: (lone.start(), lone.settle()),
            "after damage it refuses to start, and its advice works": lone_salvage,
            "its snapshot can be restored if nothing else is left": lone_packs_its_snapshot,
            "a full disk and a failed snapshot are reported while they last": disk_fills,
        }
        run(tap, lone, lone.servers[0], cases)


if __name__ == "__main__":
    main()
