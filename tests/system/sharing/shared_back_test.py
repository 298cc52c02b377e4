#!/usr/bin/env python3
"""Shared services beside releases 19.0.0 and 19.1.0, and the way back to these and to Consul."""

from shared_releases import (
    KEPT,
    REPLICAS,
    WITH_SHARING,
    WITHOUT_SHARING,
    replace,
    replica,
    tell_apart,
)

from harness import conditions, sharing
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.programs import need_real, release
from harness.settling import settle
from harness.sharing import NODE, beating, get, places, put, register, statuses, switch
from harness.waits import soon

PARTIAL = "sharing-partial"


def turn_off(servers, wanted):
    for server in servers:
        switch(server, False)
    soon(lambda: places(servers[0]), wanted)
    for server in servers:
        server.wait_for_log("managed by this agent again")
    leader = settle(*servers)
    leader.wait_for_log("shared services are off")
    conditions.wait_until_cleared(leader, PARTIAL)


def save(server, *flags):
    """Save a backup. Returns its path, and what `snapshot inspect` says of it."""
    path = server.data + ".snap"
    done = server.cli("snapshot", "save", *flags, path)
    assert done.returncode == 0, done.stderr
    return path, server.cli("snapshot", "inspect", path).stdout


def is_kept_out(leader, late):
    """The leader refuses a new server, which then goes."""
    leader.wait_for_log("not adding server to Raft")
    peers = get(leader, "operator/raft/configuration")["Servers"]
    same(sorted(peer["Node"] for peer in peers), ["s1", "s2", "s3"])
    late.kill()
    put(leader, "agent/force-leave/late?prune")


def without_sharing(f):
    """sharing waits for a server of 19.0.0, keeps one out, and leaves data on which 19.0.0 runs"""
    earlier = release(WITHOUT_SHARING)
    servers = [f.server("ours", n, "dc1", 3, shared_services=True, **KEPT) for n in ("s1", "s2")]
    servers.append(f.server(earlier, "s3", "dc1", 3, **KEPT))
    leader = settle(*servers)
    own = [(server.name, server.name) for server in servers]
    for server in servers:
        register(server, beating(server.name))
    soon(lambda: places(leader), own)
    if leader.kind == earlier:
        leader.stop()
        leader = settle(*servers[:2])
        servers[2].start()
        settle(*servers)
    conditions.until(leader, PARTIAL, ".*not set on s3, so shared services stay off.*")
    same((places(leader), sharing.nodes(leader)), (own, ["s1", "s2", "s3"]))

    replace(servers, servers[2], "ours", shared_services=True)
    soon(lambda: places(servers[0]), [(name, NODE) for name, _ in own])
    leader = settle(*servers)
    late = f.client(earlier, "late", "dc1", server=True)
    conditions.until(leader, PARTIAL, ".*not set on late, so shared services stay on.*")
    put(servers[0], "agent/check/pass/service:s3")
    is_kept_out(leader, late)
    conditions.wait_until_cleared(leader, PARTIAL)

    turn_off(servers, own)
    soon(lambda: sharing.nodes(servers[0]), ["s1", "s2", "s3"])
    settle(*servers)
    for server in servers:
        assert "shared_services" not in save(server, "-stale")[1]
    for server in servers:
        replace(servers, server, earlier)
    for server in servers:
        same(places(server), own)
        put(server, "agent/check/warn/service:" + server.name)
    soon(lambda: list(statuses(servers[0]).values()), ["warning"] * 3)
    same(sharing.nodes(servers[0]), ["s1", "s2", "s3"])


def with_sharing(f):
    """replicas keep a server of 19.1.0 out until sharing is turned off, and then it shares again"""
    earlier = release(WITH_SHARING)
    servers = sharing.start(f, **KEPT)
    tell_apart(servers[0])
    for server, address in zip(servers, REPLICAS, strict=False):
        register(server, replica("web", address), caller=address)
    register(servers[2], beating("other"))
    is_kept_out(
        settle(*servers), f.client(earlier, "late", "dc1", server=True, shared_services=True)
    )

    own = [("other", "s3"), ("web", "s2"), ("web@" + REPLICAS[0], "s1")]
    turn_off(servers, own)
    settle(*servers)
    for server in servers:
        assert "shared_services" not in save(server, "-stale")[1]
    for server in servers:
        replace(servers, server, earlier)
    same(places(servers[0]), own)
    for server in servers:
        switch(server, True)
    soon(lambda: places(servers[0]), [(name, NODE) for name, _ in own])
    for name in statuses(servers[0]):
        put(servers[0], "agent/check/warn/" + name)
    soon(lambda: list(statuses(servers[1]).values()), ["warning"] * 3)


def consul(f):
    """Consul restores a backup from after sharing, with a session that the cluster had"""
    need_real()
    (ours,) = servers = sharing.start(f, 1)
    register(ours, beating("w1"))
    session = put(ours, "session/create", {"TTL": "1h"})["ID"]
    put(ours, "kv/lock?acquire=" + session, "held")
    contains(save(ours)[1], "after removing shared_services")
    turn_off(servers, [("w1", "s1")])
    path, told = save(ours)
    assert "shared_services" not in told, told
    ours.kill()

    real = f.server("real", "real", "dc1", retry_join=[])
    settle(real)
    done = real.cli("snapshot", "restore", path)
    assert done.returncode == 0, done.stderr
    same((places(real), statuses(real)), ([("w1", "s1")], {"service:w1": "passing"}))
    same(get(real, "kv/lock")[0]["Session"], session)
    put(real, "session/renew/" + session)


if __name__ == "__main__":
    run_cases(without_sharing, with_sharing, consul)
