#!/usr/bin/env python3
"""A leader whose disk hangs steps down only if another server can lead."""

import time

from harness.background import Loop
from harness.cases import run_cases
from harness.comparisons import same
from harness.disks import Sync
from harness.raft import cluster, keys, term, write
from harness.waits import soon

STEPS_DOWN = "a write to the Raft log is stuck on the disk, stepping down as leader"
HANG_S = 14  # a leader judges its disk after 10 s


def servers_with_disks(f):
    def prepare(agent):
        agent.sync = Sync(f.folder, agent.name)
        agent.environment = agent.sync.environment

    return cluster(f, prepare=prepare, performance={"raft_multiplier": 5})


def serves_while_hanging(leader, followers):
    """The followers' disks stop one write later than the leader's."""
    asked = followers[0]
    session = asked.call("PUT", "session/create", {"TTL": "10s"})["ID"]

    def use():
        asked.call("PUT", "session/renew/" + session)
        for path in ("kv/k/old", "kv/k/old?consistent", "health/service/consul"):
            assert asked.call("GET", path)

    leader.sync.hang()
    assert not leader.put("/v1/kv/waits", timeout=1)
    for follower in followers:
        follower.sync.hang()
    with Loop("reads and renewals", use, rest=1.5) as user:
        time.sleep(HANG_S)
        assert STEPS_DOWN not in leader.logged()
        user.check()


def is_succeeded(leader, other):
    leader.wait_for_log(STEPS_DOWN)
    write(other, "new")
    leader.sync.mend()
    soon(lambda: keys(leader), ["new", "old"])


def one_disk(f):
    """another server takes over if only the leader's disk hangs"""
    leader, other, _ = servers_with_disks(f)
    leader.sync.hang()
    assert not leader.put("/v1/kv/waits", timeout=1)
    # Each of these reads sends heartbeats, so that the leader's timer never ends.
    with Loop("consistent reads", lambda: leader.get("/v1/kv/k/old?consistent"), rest=0.2):
        is_succeeded(leader, other)


def two_disks(f):
    """the leader serves while a second disk hangs, and steps down when that recovers"""
    leader, second, other = servers_with_disks(f)
    serves_while_hanging(leader, [second])
    second.sync.mend()
    is_succeeded(leader, other)


def all_disks(f):
    """reads and renewals go on while all disks hang, and writes resume without an election"""
    leader, *others = servers_with_disks(f)
    before = term(leader)
    serves_while_hanging(leader, others)
    leader.wait_for_log("kind=writes-fail")
    for server in (leader, *others):
        server.sync.mend()
    write(others[0], "new")
    same(term(leader), before)


if __name__ == "__main__":
    run_cases(one_disk, two_disks, all_disks)
