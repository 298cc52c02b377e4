#!/usr/bin/env python3
"""A datacenter's join token serves only its first machine; see proconsul-enrollment(7)."""

from concurrent.futures import ThreadPoolExecutor

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.disks import Sync
from harness.enrollment import (
    REFUSED,
    TOKENS,
    EnrolledCluster,
    manage,
    managed,
    new_secret,
    refused,
)
from harness.waits import NotYet, wait_for

TAKEN = "another machine has used this join token"
RENAMED = "this machine has used this join token for another datacenter"


def found(site, token, secret, name="dc2"):
    """Repeats the call as the command does, and returns the reply or the final refusal."""

    def attempt():
        reply = site.join(token, name, secret, role="datacenter")
        if isinstance(reply, str) and REFUSED not in reply:
            raise NotYet(reply)
        return reply

    return wait_for("a final answer", attempt)


def lasts(f):
    """only the first machine may repeat its call, also after a restore and under a new leader"""
    site = EnrolledCluster(f, 3)
    token, secret = site.token("datacenter", Description="\u00e9" * 512), new_secret()
    unused = manage(site.leader(), "GET", "snapshot").body

    def check():
        refused(found(site, token, new_secret()), TAKEN)
        refused(found(site, token, secret, "dc3"), RENAMED)
        same(found(site, token, secret)["CAKey"], site.key)

    refused(found(site, token, new_secret(), "dc1"), "this is the name of the primary")
    same(found(site, token, secret)["CAKey"], site.key)
    check()
    same(manage(site.leader(), "PUT", "snapshot", unused).status, 200)
    check()
    site.leader().kill()
    site.wait_for_write(site.alive())
    check()
    (listed,) = managed(site.leader(), "GET", TOKENS)
    contains(listed["Description"], "\u00e9 [used for dc2 by machine ")


def races(f):
    """on a slow disk, one of several machines wins, and none undoes a revocation"""
    sync = Sync(f.folder, "slow")

    def preload(server):
        server.environment = sync.environment

    site = EnrolledCluster(f, prepare=preload)
    server, contested, revoked = site.alive(), site.token("datacenter"), site.token("datacenter")
    sync.delay(300)
    with ThreadPoolExecutor(3) as pool:
        replies = pool.map(lambda _: found(site, contested, new_secret()), range(3))
        same(sum(TAKEN in reply for reply in replies), 2)
        revocation = pool.submit(manage, server, "DELETE", f"{TOKENS}/{revoked.split('.')[1]}")
        found(site, revoked, new_secret())
        same(revocation.result().status, 200)
    same([token["ID"] for token in managed(server, "GET", TOKENS)], [contested.split(".")[1]])


run_cases(lasts, races)
