#!/usr/bin/env python3
"""A fault at one follower causes no election, and pre-votes hinder none that is needed."""

import contextlib
import itertools

from harness import network
from harness.cases import run_in_order
from harness.comparisons import same
from harness.federation import Federation
from harness.programs import need_real
from harness.raft import cluster, elections, keys, own_keys, term, write
from harness.raft_logs import restart
from harness.settling import settle
from harness.tap import Tap
from harness.waits import soon, wait_for

# A busy machine causes no election with the default timing.
PERFORMANCE = {"leave_drain_time": "1s"}


def roles(f):
    """Return the leader and a follower."""
    leader = settle(*f.agents)
    return leader, next(server for server in f.agents if server is not leader)


@contextlib.contextmanager
def raft_cut(f, *links):
    """Drop the packets from the first server of each pair to port 8300 of the second."""

    def change(verb):
        for source, target in links:
            rule = f"iif v{f.agents.index(source) + 1} to {target.address} ipproto tcp dport 8300"
            network.run(*network.ip(target.address), "rule", verb, *rule.split(), "blackhole")

    change("add")
    try:
        yield
    finally:
        change("del")


def check_return(leader, follower, old_term, key):
    """Each write succeeds until the follower has caught up, and no term has changed."""

    def has_caught_up():
        assert leader.put("/v1/kv/k/" + key), "a write has failed"
        return key in own_keys(follower)

    wait_for("the follower catches up", has_caught_up, every=0.2)
    same((term(leader), term(follower)), (old_term, old_term))


def cut_off(f):
    """a follower that was cut off returns without an election"""
    leader, follower = roles(f)
    old_term, before = term(leader), elections(follower)
    with raft_cut(f, *(pair for pair in itertools.permutations(f.agents, 2) if follower in pair)):
        wait_for("the follower misses its leader", lambda: elections(follower) > before)
    check_return(leader, follower, old_term, "cut")


def one_way(f):
    """a follower that the leader cannot call is refused by both others"""
    leader, follower = roles(f)
    old_term, before = term(leader), elections(follower)
    with raft_cut(f, (leader, follower)):
        wait_for("a second attempt", lambda: elections(follower) >= before + 2)
    check_return(leader, follower, old_term, "one-way")


def leaves(f):
    """a follower that leaves and returns gets its vote back without an election"""
    _, follower = roles(f)
    # It runs for longer than an election timeout after its removal.
    restart(follower, leave_on_terminate=True, performance={"leave_drain_time": "5s"})
    leader = settle(*f.agents)
    old_term = term(leader)
    follower.stop(limit=90)
    soon(lambda: len(leader.call("GET", "status/peers")), 2)
    follower.start()
    settle(*f.agents)
    check_return(leader, follower, old_term, "left")


def disabled(f):
    """with raft_prevote_disabled, a lone server raises its term"""
    for server in f.agents:
        server.kill()
    server = f.agents[0]
    restart(server, raft_prevote_disabled=True, performance={"raft_multiplier": 1})
    wait_for("the log is loaded", lambda: term(server))
    before = term(server)
    wait_for("a later term", lambda: term(server) > before)


def beside_consul(f):
    """a server with the newest log wins the vote of Consul, which knows no pre-vote"""
    need_real()
    cluster(f, ("ours", "ours", "real"))
    ours, other, real = f.agents
    real.kill()
    write(ours, "new")
    other.kill()
    restart(ours)
    real.start()
    soon(lambda: keys(real, "consistent"), ["new", "old"])


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("faults at one follower", network.can_unshare())
            return
        net = network.Routed(3)
        with Federation(net) as f:
            cluster(f, performance=PERFORMANCE)
            run_in_order(tap, f, (cut_off, one_way, leaves, disabled), f)
            f.check_no_crash()
        with Federation(net) as f:
            run_in_order(tap, f, (beside_consul,), f)
            f.check_no_crash()


if __name__ == "__main__":
    main()
