#!/usr/bin/env python3
"""Followers elect early if the leader's process has died, but not if a firewall rejects them."""

import contextlib
import os
import signal

from harness import network
from harness.acls import MASTER, with_token
from harness.cases import need_one_machine, need_root, run_cases
from harness.clusters import SecuredCluster
from harness.processes import stopped
from harness.raft import cluster, write
from harness.settling import settle
from harness.waits import wait_for

EARLY = "leader has closed its connections"
PATIENT = 10  # as raft_multiplier, it gives a lease of 5 s


@contextlib.contextmanager
def rejecting(server, others):
    """Answer the packets of Raft and RPC from the others to this server with resets."""
    ip = "ip6" if ":" in server.address else "ip"
    sources = ", ".join(other.address for other in others)
    packets = f"{ip} daddr {server.address} {ip} saddr {{ {sources} }}"
    lines = [
        "add table inet resets",
        "add chain inet resets guard { type filter hook input priority 0; }",
        f"add rule inet resets guard {packets} tcp sport 8300 reject with tcp reset",
        f"add rule inet resets guard {packets} tcp dport 8300 reject with tcp reset",
    ]
    network.run("nft", "\n".join(lines))
    try:
        yield
    finally:
        network.run("nft", "delete table inet resets")


def rejected(f):
    """a leader behind a firewall that resets misses no acknowledged write"""
    need_root()
    need_one_machine()
    leader, *others = cluster(f, performance={"raft_multiplier": PATIENT})
    with rejecting(leader, others):
        write(others[0], "new")
        assert leader.get("/v1/kv/k/new", timeout=2) is not None, "the old leader answers 404"
    assert not any(EARLY in other.logged() for other in others)
    write(leader, "healed")


def dies_with_unread_replies(leader, others, token):
    """The followers answer an entry and a heartbeat only after the leader has stopped."""
    raftd = leader.daemon("raftd")
    path = "/v1/" + with_token("kv/unread", token)
    with stopped(*[other.daemon("raftd") for other in others]):
        leader.put(path, timeout=0.3)
        leader.get(path + "&consistent", timeout=0.3)
        os.kill(raftd, signal.SIGSTOP)
    for other in others:
        other.put(path, timeout=0.3)
    leader.kill()
    wait_for("a write", lambda: others[0].put(path))
    assert any(EARLY in other.logged() for other in others), "they have waited for the lease"


def killed(f):
    """a killed leader is replaced early, although its busy connections are reset"""
    leader, *others = cluster(f, performance={"raft_multiplier": PATIENT})
    dies_with_unread_replies(leader, others, "unused")


def killed_with_tls(f):
    """so it is with TLS"""
    secured = SecuredCluster(f, PATIENT)
    leader = secured.leader()
    dies_with_unread_replies(leader, [s for s in secured.servers if s is not leader], MASTER)


def killed_after_bootstrap(f):
    """so it is if the followers learn the members only after the first heartbeat"""
    servers = [
        f.server("ours", name, "dc1", expect=expect, performance={"raft_multiplier": PATIENT})
        for name, expect in (("a", 3), ("b", 0), ("c", 0))
    ]
    leader = settle(*servers)
    write(leader, "old")
    dies_with_unread_replies(leader, [s for s in servers if s is not leader], "unused")


if __name__ == "__main__":
    run_cases(killed, killed_with_tls, killed_after_bootstrap, rejected)
