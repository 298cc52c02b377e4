#!/usr/bin/env python3
"""A server that has lost its log helps no one to lose acknowledged writes."""

import shutil
from pathlib import Path

from harness.cases import run_named_cases
from harness.comparisons import contains, same
from harness.conditions import own_fault
from harness.programs import need_real
from harness.raft import cluster, elections, keys, own_keys, write
from harness.raft_logs import empty, peers_write, restart
from harness.waits import soon, wait_for


def loses_elections(candidate):
    """Wait until the candidate has stood twice more. It must not have won."""
    before, wins = elections(candidate), candidate.logged().count("election won")
    wait_for("two elections", lambda: elections(candidate) >= before + 2)
    same(candidate.logged().count("election won"), wins)


def one_emptied(f):
    a, b, c = cluster(f)
    c.kill()
    write(a, "new")
    a.kill()
    empty(b)
    b.start()
    c.start()
    contains(wait_for("the fault", lambda: own_fault(b, "log-incomplete"))["Advice"], "help repair")
    loses_elections(c)
    c.kill()
    restart(b)
    wait_for("the fault after kill -9", lambda: own_fault(b, "log-incomplete"))
    c.start()
    loses_elections(c)
    a.start()
    soon(lambda: (own_keys(b), own_fault(b, "log-incomplete")), (["new", "old"], None))
    a.kill()
    soon(lambda: keys(c, "consistent"), ["new", "old"])


def way_out(f):
    """The survivor lacks a write, which its former leader still has when it comes back."""
    a, b, c = cluster(f, raft_snapshot_threshold=1, raft_snapshot_interval="1s")
    snapshots = Path(a.data, "raft/snapshots")
    wait_for("a snapshot", lambda: [s for s in snapshots.iterdir() if s.suffix != ".tmp"])
    restart(a, raft_snapshot_threshold=10000)
    write(a, "shared")
    soon(lambda: keys(c), ["old", "shared"])
    c.kill()
    write(a, "new")
    soon(lambda: keys(a), ["new", "old", "shared"])
    empty(b)
    a.stop()
    b.start()
    c.start()
    wait_for("the fault", lambda: own_fault(b, "log-incomplete"))
    peers_write(c, a, b, c)
    c.start()
    write(c, "later")
    soon(lambda: (own_keys(b), own_fault(b, "log-incomplete")), (["later", "old", "shared"], None))

    a.start()
    cause = wait_for("the fault", lambda: own_fault(a, "committed-erased"))["Cause"]
    soon(lambda: own_keys(a), ["later", "old", "shared"])
    same([own_fault(s, "committed-erased") for s in (b, c)], [None, None])
    (copy,) = Path(a.data, "raft").glob("erased-*")
    contains(cause, str(copy))
    restart(a)
    wait_for("the fault after kill -9", lambda: own_fault(a, "committed-erased"))

    # The copy is opened as docs/operate/repair.md says.
    reader = f.server("ours", "reader", "dc1", retry_join=[])
    reader.wait_for_path("dc1")
    empty(reader)
    shutil.move(copy, Path(reader.data, "raft"))
    Path(reader.data, "raft/peers.info").touch()
    peers_write(reader, reader)
    reader.start()
    soon(lambda: keys(reader, "consistent"), ["new", "old", "shared"])
    soon(lambda: a.get("/v1/agent/status") and own_fault(a, "committed-erased"), None)


def mark_as_unconfirmed(server):
    """Leave the file that a crash leaves while its removal waits for the disk."""
    names = [path.name.split("-") for path in Path(server.data, "raft/snapshots").glob("*[0-9]")]
    term, index = max((int(name[0]), int(name[1])) for name in names)
    Path(server.data, "raft/restore.unconfirmed").write_text(f"{term}-{index}\n")


def lost_restore(f, has_stale_mark=False):
    a, b, c = cluster(f)
    archive = a.call("GET", "snapshot")
    c.kill()
    wait_for("a restore", lambda: a.put("/v1/snapshot", archive, 60))
    if has_stale_mark:
        write(a, "acknowledged")
    for server in a, b:
        server.kill()
    if has_stale_mark:
        mark_as_unconfirmed(a)
    empty(b)
    b.start()
    peers_write(c, a, b, c)
    c.start()
    write(c, "later")
    a.start()
    wait_for("the fault", lambda: own_fault(a, "committed-erased"))
    soon(lambda: own_keys(a), ["later", "old"])
    assert "restore-erased" not in a.logged()


def pair(f):
    a, b = cluster(f, ("ours",) * 2)
    empty(a)
    a.start()
    write(b, "new")
    soon(lambda: own_keys(a), ["new", "old"])


def under_consul(f):
    need_real()
    servers = cluster(f, ("real", "real", "ours"))
    ours = next(s for s in servers if s.kind == "ours")
    real = [s for s in servers if s.kind == "real"]
    empty(ours)
    write(real[0], "new")
    Path(ours.log).unlink()
    ours.start()
    ours.wait_for_log("received all missing log entries from the leader")
    leader = ours.get("/v1/status/leader")
    next((s for s in real if s.host + ":8300" == leader), real[0]).kill()
    soon(lambda: keys(ours, "consistent"), ["new", "old"])


if __name__ == "__main__":
    run_named_cases(
        {
            "an emptied server elects nobody until it is filled, also after kill -9": (
                one_emptied,
            ),
            "peers.json ends the wait, and committed entries are copied before they go": (way_out,),
            "the loss of a restore that was acknowledged is critical": (lost_restore,),
            "so is the loss of a later write, though a file calls the restore unconfirmed": (
                lost_restore,
                True,
            ),
            "one of two servers is emptied, and the other leads": (pair,),
            "a leader of Consul fills an emptied server": (under_consul,),
        }
    )
