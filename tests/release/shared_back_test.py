#!/usr/bin/env python3
"""Shared services beside release 19.0.0, and the way back to that release and to Consul."""

import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))

import conditions
import sharing
from acls import soon
from agents import ROOT, need_real
from federation import contains, same
from fixture import run_cases
from settling import settle
from sharing import NODE, beating, get, places, put, register, statuses, switch
from tap import Skip

RELEASE = "commit:da7e0f0f"
PARTIAL = "sharing-partial"
# A server that is replaced by another release must not be removed meanwhile.
KEPT = {"autopilot": {"cleanup_dead_servers": False}}


def need_earlier():
    if not os.environ.get("PROCONSUL_EARLIER"):
        folder = subprocess.check_output([ROOT + "/tests/lib/tool", RELEASE], text=True).strip()
        if not os.path.isdir(folder):
            raise Skip(folder)
        os.environ["PROCONSUL_EARLIER"] = folder + "/proconsul"


def replace(servers, server, kind, **settings):
    server.stop()
    server.kind = kind
    server.settings.update(settings)
    server.start()
    return settle(*servers)


def turn_off(servers, wanted):
    for server in servers:
        switch(server, False)
    soon(lambda: places(servers[0]), wanted)
    for server in servers:
        server.wait_for_log("Service belongs to this agent again")
    leader = settle(*servers)
    leader.wait_for_log("shared services are off")
    conditions.wait_until_cleared(leader, PARTIAL)


def save(server, *flags):
    """Save a backup. Returns its path, and what `snapshot inspect` says of it."""
    path = server.data + ".snap"
    done = server.cli("snapshot", "save", *flags, path)
    assert done.returncode == 0, done.stderr
    return path, server.cli("snapshot", "inspect", path).stdout


def an_earlier_server_is_kept_out(f, servers):
    leader = settle(*servers)
    late = f.client("earlier", "late", "dc1", server=True)
    conditions.until(leader, PARTIAL, ".*not set at late, so sharing stays on.*")
    leader.wait_for_log("not adding server to Raft")
    peers = get(leader, "operator/raft/configuration")["Servers"]
    same(sorted(peer["Node"] for peer in peers), ["s1", "s2", "s3"])
    put(servers[0], "agent/check/pass/service:s3")
    late.kill()
    put(leader, "agent/force-leave/late?prune")
    conditions.wait_until_cleared(leader, PARTIAL)


def earlier(f):
    """sharing waits for a server of 19.0.0, keeps one out, and leaves data on which 19.0.0 runs"""
    need_earlier()
    servers = [f.server("ours", n, "dc1", 3, shared_services=True, **KEPT) for n in ("s1", "s2")]
    servers.append(f.server("earlier", "s3", "dc1", 3, **KEPT))
    leader = settle(*servers)
    own = [(server.name, server.name) for server in servers]
    for server in servers:
        register(server, beating(server.name))
    soon(lambda: places(leader), own)
    if leader.kind == "earlier":
        leader.stop()
        leader = settle(*servers[:2])
        servers[2].start()
        settle(*servers)
    conditions.until(leader, PARTIAL, ".*not set at s3, so sharing stays off.*")
    same((places(leader), sharing.nodes(leader)), (own, ["s1", "s2", "s3"]))

    replace(servers, servers[2], "ours", shared_services=True)
    soon(lambda: places(servers[0]), [(name, NODE) for name, _ in own])
    an_earlier_server_is_kept_out(f, servers)

    turn_off(servers, own)
    soon(lambda: sharing.nodes(servers[0]), ["s1", "s2", "s3"])
    settle(*servers)
    for server in servers:
        assert "shared_services" not in save(server, "-stale")[1]
    for server in servers:
        replace(servers, server, "earlier")
    for server in servers:
        same(places(server), own)
        put(server, "agent/check/warn/service:" + server.name)
    soon(lambda: list(statuses(servers[0]).values()), ["warning"] * 3)
    same(sharing.nodes(servers[0]), ["s1", "s2", "s3"])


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
    run_cases(earlier, consul)
