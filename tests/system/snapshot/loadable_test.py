#!/usr/bin/env python3
"""What an agent or a server has accepted can be read, saved and loaded again."""

import json
from pathlib import Path

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.lookups import NOERROR, kind_of, lookup
from harness.programs import release
from harness.waits import soon, wait_for

SPOILING_RELEASE = "3520a574"
NAME_BYTES, PAIRS = 4096, 1024
LONG_ID = "i" * NAME_BYTES
REFUSAL = "TaggedAddresses would exceed its limit of 1024, which needs a release after 19.2.0"
QUICK_SNAPSHOTS = {"raft_snapshot_threshold": 1, "raft_snapshot_interval": "5s"}


def addresses(count):
    return {f"k{n}": {"Address": "192.0.2.1", "Port": 1} for n in range(count)}


def proxy(count):
    service = {
        "Kind": "connect-proxy",
        "ID": "p",
        "Service": "p",
        "Port": 1,
        "Proxy": {"DestinationServiceName": "web", "Mode": "transparent"},
        "TaggedAddresses": addresses(count),
    }
    return {"Node": "far", "Address": "192.0.2.1", "Service": service}


def check_whole(agent):
    """The proxy has its own addresses and the virtual one."""
    soon(
        lambda: len(agent.call("GET", "catalog/node/far")["Services"]["p"]["TaggedAddresses"]),
        PAIRS + 1,
    )
    same(len(agent.call("GET", "health/connect/web")), 1)
    same(lookup(agent, "p"), (NOERROR, ["192.0.2.1"]))


def restart(agent):
    agent.kill()
    agent.kind = "ours"
    agent.start()
    agent.wait_for_path("dc1")


def spoiled(f):
    """a data directory and a backup that 19.2.0 has spoiled open whole"""
    server = f.server(release(SPOILING_RELEASE), "s1", "dc1", **QUICK_SNAPSHOTS)
    server.settle()
    server.call("PUT", "catalog/register", proxy(PAIRS))
    written = int(server.ask("GET", "/v1/catalog/services").headers["X-Consul-Index"])
    backup = server.call("GET", "snapshot")
    contains(server.error("PUT", "snapshot", backup), "the snapshot is corrupt")
    wait_for(
        "a snapshot with the proxy",
        lambda: (
            int(server.call("GET", "agent/self")["Stats"]["raft"]["last_snapshot_index"]) >= written
        ),
    )
    restart(server)
    check_whole(server)
    server.call("PUT", "catalog/deregister", {"Node": "far"})
    server.call("PUT", "snapshot", backup)
    check_whole(server)
    saved = server.cli("snapshot", "save", "-for-consul", str(Path(f.folder, "for-consul.snap")))
    assert saved.returncode == 0, saved.stderr


def derived(f):
    """what an agent derives reaches the catalog, and survives a restore and a restart"""
    server = lone_server(f)
    client = f.client("ours", "c1", "dc1")
    client.settle()
    service = {
        "ID": LONG_ID,
        "Name": "web",
        "Address": client.address,
        "Port": 1,
        "TaggedAddresses": addresses(PAIRS),
        "Check": {"TTL": "1h", "Status": "passing"},
        "Connect": {"SidecarService": {"Proxy": {"LocalServiceAddress": client.address}}},
    }
    sidecar = LONG_ID + "-sidecar-proxy"
    checks = {f"service:{LONG_ID}", f"service:{sidecar}:1", f"service:{sidecar}:2"}

    def in_catalog():
        return {check["CheckID"] for check in client.call("GET", "health/node/c1")} - {"serfHealth"}

    def check_all():
        soon(lambda: set(client.call("GET", "agent/services")) == {LONG_ID, sidecar}, True)
        assert set(client.call("GET", "agent/checks")) == checks
        wait_for("the checks in the catalog", lambda: in_catalog() == checks)

    client.call("PUT", "agent/service/register", service)
    check_all()
    soon(lambda: lookup(client, "web", kind_of(client.address)), (NOERROR, [client.address]))
    server.call("PUT", "snapshot", server.call("GET", "snapshot"))
    client.call("PUT", "agent/service/deregister/" + LONG_ID)
    wait_for("the end of the checks", lambda: not in_catalog())
    client.call("PUT", "agent/service/register", service)
    restart(client)
    check_all()
    too_long = json.dumps({"ID": LONG_ID + "i", "Name": "web"})
    same(client.ask("PUT", "/v1/agent/service/register", too_long).status, 400)


def probed(f):
    """a check with a derived ID runs, also after a restart, and the commands read its node"""
    server = lone_server(f)
    check = {"TCP": f"{server.host}:8301", "Interval": "1s"}
    server.call("PUT", "agent/service/register", {"ID": LONG_ID, "Name": "web", "Check": check})

    def status():
        return server.call("GET", "agent/checks")["service:" + LONG_ID]["Status"]

    soon(status, "passing")
    server.call("PUT", "agent/service/register", {"ID": LONG_ID, "Name": "web", "Check": check})
    restart(server)
    soon(status, "passing")
    server.call("PUT", "catalog/register", proxy(PAIRS))
    for words in (("catalog", "services", "-node=far"), ("why", "web"), ("why", "p")):
        done = server.cli(*words)
        assert "larger than the limit" not in done.stdout + done.stderr, words
    contains(server.cli("catalog", "services", "-node=far").stdout, "p")
    assert "Malformed message" not in server.logged()


def mixed(f):
    """the leader refuses what a server of 19.2.0 could not load, until that is upgraded"""
    leader = lone_server(f, autopilot={"server_stabilization_time": "1h"})
    empty = leader.call("GET", "snapshot")
    leader.call("PUT", "catalog/register", proxy(PAIRS))
    backup = leader.call("GET", "snapshot")
    leader.call("PUT", "snapshot", empty)  # A snapshot replaces the log, which has the proxy.

    # Without a vote, it cannot take the lead.
    earlier = f.server(release(SPOILING_RELEASE), "earlier", "dc1", expect=0)
    earlier.wait_for_path("dc1")
    wait_for(
        "the new member",
        lambda: len(leader.call("GET", "operator/raft/configuration")["Servers"]) == 2,
    )
    leader.call("PUT", "catalog/register", proxy(PAIRS - 1))
    contains(leader.error("PUT", "catalog/register", json.dumps(proxy(PAIRS))), REFUSAL)
    contains(leader.error("PUT", "snapshot", backup), REFUSAL)
    soon(lambda: len(earlier.call("GET", "health/connect/web?stale")), 1)

    restart(earlier)
    wait_for("the proxy", lambda: leader.call("PUT", "catalog/register", proxy(PAIRS)))
    check_whole(earlier)


run_cases(spoiled, derived, probed, mixed)
