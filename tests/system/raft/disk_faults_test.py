#!/usr/bin/env python3
"""Servers whose disks are full or slow, or whose files are deleted, do what they still can."""

import contextlib
import shutil
import time

from harness import damage, network
from harness.acls import outcome
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import command, is_content
from harness.disks import Sync, fill
from harness.raft import keys, term, write
from harness.repairs import (
    RENEWED,
    RESTARTS,
    SET_ASIDE,
    STEADY,
    have,
    kill_all,
    leader_of,
    never_logged,
    raft,
    share,
    start_all,
    still_leads,
    three,
    wait_for_log,
)
from harness.tap import Skip
from harness.waits import wait_for

# --- Full disks. ---


@contextlib.contextmanager
def small_disks(f):
    """Yields three servers, each with a small file system of its own."""
    if not network.is_private():
        raise Skip(network.can_unshare())
    with contextlib.ExitStack() as mounts:

        def mount(server):
            network.run(
                "mount", "--mkdir", "-t", "tmpfs", "-o", "size=8m,mode=755", "none", server.data
            )
            mounts.callback(network.run, "umount", "-l", server.data)

        yield three(f, STEADY, prepare=mount)


def refusal(server):
    """Returns the error of a write, or None if it succeeds."""
    said = outcome(server, "", "kv/refused", "PUT", "." * 20_000)
    return None if said == "ok" else said


def reads_go_on(servers, *wanted):
    for server in servers:
        same((keys(server, "default"), keys(server, "consistent")), (list(wanted),) * 2)


def all_disks_full(f):
    """with all disks full, the leader stays, reads go on, and writes fail with the cause"""
    with small_disks(f) as servers:
        leader = servers[0]
        before = term(leader)
        # The leader's disk comes last: it steps down if the others store a write that it cannot.
        frees = [fill(server.data) for server in reversed(servers)][::-1]
        contains(wait_for("a failed write", lambda: refusal(leader)), "disk is full")
        # Followers without a leader would have stood for election by then.
        until = time.monotonic() + 2 * STEADY["raft_multiplier"]

        def has_lasted():
            for server in servers:
                contains(refusal(server) or "", "disk is full")
            reads_go_on(servers, "old")
            return time.monotonic() >= until

        wait_for("the time of an election", has_lasted)
        still_leads(leader, before)
        for free in frees:
            free()  # from here on, followers that have room first may take over
        share(leader, servers, "new")
        kill_all(servers)
        start_all(servers)
        have(servers, "old", "new")


def leaders_disk_full(f):
    """if only the leader's disk is full, another server takes over"""
    with small_disks(f) as servers:
        full, *others = servers
        free = fill(full.data)
        wait_for("a failed write", lambda: refusal(full) or "disk is full" in full.logged())
        leader_of(others)
        share(others[0], others, "new")
        free()
        share(full, servers, "freed")
        have(servers, "old", "new", "freed")


# --- Deleted files. ---


def contents_deleted(f):
    """three running servers whose raft/ is emptied write their data again"""
    servers = three(f, STEADY)
    for server in servers:
        damage.empty(server, None)
    for server in servers:
        wait_for_log(server, RENEWED)
    share(servers[0], servers, "new")
    kill_all(servers)
    start_all(servers)
    have(servers, "old", "new")
    for server in servers:
        never_logged(server, SET_ASIDE, *RESTARTS)


def folder_deleted(f):
    """three running servers without raft/ refuse writes, report a fault, and go on with reads"""
    servers = three(f, STEADY)
    for server in servers:
        shutil.rmtree(raft(server))
    for server in servers:
        contains(refusal(server) or "", "deleted")
    for server in servers:

        def is_named(s=server):
            done = s.cli("status")
            return done.returncode != 0 and "deleted" in done.stdout

        wait_for("status names the fault", is_named)
    reads_go_on(servers, "old")
    for server in servers:
        contains(refusal(server) or "", "deleted")
        never_logged(server, *RESTARTS)


def followers_folder_deleted(f):
    """a follower without raft/ does not promise to recover; a new start refills it"""
    servers = three(f, STEADY)
    leader, follower, _ = servers
    shutil.rmtree(raft(follower))
    wait_for("a write", lambda: refusal(leader) is None)
    wait_for(
        "the advice", lambda: "but not from deleted files" in command(follower).stdout, every=1
    )
    assert follower.stop(limit=60)
    follower.start()
    have(servers, "old")
    is_content(follower)


# --- Slow disks. ---


def election_seconds(f, sync_ms):
    """Returns the time from the leader's death to the next leader."""
    sync = Sync(f.folder, "all")

    def preload(server):
        server.environment = sync.environment

    servers = three(f, prepare=preload)
    sync.delay(sync_ms)
    for key in ("first", "second"):
        wait_for("a slow write", lambda k=key: servers[0].put("/v1/kv/k/" + k, timeout=60), 120)
    leader = leader_of(servers)
    leader.kill()
    begun = time.monotonic()
    others = [server for server in servers if server is not leader]
    before = max(map(term, others))
    heir = leader_of(others)
    took = time.monotonic() - begun
    terms = term(heir) - before
    write(heir, "new")
    return took, terms


def slow_election(f):
    """servers whose syncs take a second elect a leader in few terms"""
    took, terms = election_seconds(f, 1000)
    assert terms <= 2 and took < 45, f"the election took {terms} terms and {took:.0f} s"


if __name__ == "__main__":
    run_cases(
        all_disks_full,
        slow_election,
        leaders_disk_full,
        folder_deleted,
        followers_folder_deleted,
        contents_deleted,
    )
