#!/usr/bin/env python3
"""Snapshots and members of a Consul after 1.8.7."""

import json
import subprocess
from pathlib import Path

from harness import newer_snapshot
from harness.cases import run_named_cases
from harness.comparisons import contains, same
from harness.membership import announce
from harness.newer_snapshot import archive, entry, intentions, pack, policy, record
from harness.programs import binary
from harness.waits import soon, wait_for

LEFT_OUT = [
    'nodes, services and checks imported from cluster peers: 2, the first is "east"',
    'entries of the kind "sameness-group": 1, "edge"',
    'intentions that allow a peer: 1, "db"',
    "Consul's internal system metadata: 2",
    'peerings: 1, "east"',
]
JWT = {"Providers": [{"Name": "okta"}]}
NOTE = record(31, Key="intention-format", Value="config-entry")
VAULT = record(15, Provider="vault")
NAMESPACE = policy("p", 'namespace "a" { policy = "deny" }')
REFUSED = {
    '"db" has the field "JWT"': intentions("db", {"Name": "a", "Action": "allow"}, JWT=JWT),
    '"l7" has the field "JWT"': intentions("l7", {"Name": "a", "Permissions": [{"JWT": JWT}]}),
    'from "a" to "db" names a peer': intentions("db", {"Name": "a", "Action": "deny", "Peer": "e"}),
    "names a sameness group": intentions(
        "db", {"Name": "a", "Action": "deny", "SamenessGroup": "g"}
    ),
    '"global" has the field "EnvoyExtensions"': entry(
        "proxy-defaults", Name="global", EnvoyExtensions=[{"Name": "builtin/ext-authz"}]
    ),
    '"in" has the field "SDS"': entry(
        "ingress-gateway", Name="in", Listeners=[{"Port": 1, "TLS": {"SDS": {"ClusterName": "c"}}}]
    ),
    '"k" has the field "Namespace"': record(2, Key="k", Namespace="team"),
    'ACL policy "p": namespace': NAMESPACE,
    'the provider "vault"': VAULT,
    "in proconsul help migrate-vault.md": VAULT,
    'the kind "firewall" are unknown': entry("firewall", Name="f"),
    "TrafficPermissions": b"\x2a" + pack(b"\x1a\x12TrafficPermissions"),
    "Unrecognized msg type: 64": record(64),
}


def save(f, some):
    path = Path(f.folder, "later.snap")
    path.write_bytes(archive(some))
    return str(path)


def inspect(*words):
    command = [binary("ours"), "snapshot", "inspect", *words]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def stored_intentions(agent):
    rows = agent.get("/v1/connect/intentions?stale") or []
    return {(r["SourceName"], r["DestinationName"]): r for r in rows}


def check_state(agent):
    same(agent.call("GET", "kv/app/db/a")[0]["Session"], newer_snapshot.SESSION_ID)
    same([s["Node"] for s in agent.call("GET", "catalog/service/web")], ["old"])
    same(agent.ask("GET", "/v1/catalog/service/web").headers["X-Consul-Index"], "700")
    same(agent.ask("GET", "/v1/connect/intentions").headers["X-Consul-Index"], "900")
    same(agent.call("GET", "config/service-defaults/web")["Protocol"], "http")
    same(agent.call("GET", "config/service-defaults/web")["Mode"], "transparent")
    same(agent.call("GET", "config/proxy-defaults/global")["Config"], {"a": "b"})
    assert agent.call("GET", "config/mesh/mesh")["TransparentProxy"]["MeshDestinationsOnly"]
    same(stored_intentions(agent)["web", "db"]["ID"], newer_snapshot.LEGACY_ID)
    for pair, is_allowed in (("web db", True), ("other db", False), ("edge web", False)):
        query = "connect/intentions/check?source={}&destination={}".format(*pair.split())
        same(agent.call("GET", query)["Allowed"], is_allowed)


def restores(f):
    servers = [f.server("ours", n, "dc1", expect=2, connect={"enabled": True}) for n in "ab"]
    for server in servers:
        server.settle()
    leads = wait_for("a leader", lambda: servers[0].get("/v1/status/leader"))
    leader, follower = sorted(servers, key=lambda s: leads != s.host + ":8300")
    done = follower.cli("snapshot", "restore", save(f, newer_snapshot.records()))
    wanted = ["Restored snapshot"] + ["Left out " + line for line in LEFT_OUT]
    same(done.stdout.splitlines() or done.stderr, wanted)
    for line in LEFT_OUT:
        leader.wait_for_log("left out " + line)
    check_state(leader)
    same(len(stored_intentions(leader)), 3)
    soon(lambda: stored_intentions(follower), stored_intentions(leader))
    saved = leader.call("GET", "snapshot")
    follower.kill()
    files = [p for p in Path(follower.data, "raft").glob("**/*") if p.is_file()]
    stored = b"".join(p.read_bytes() for p in files)
    assert newer_snapshot.TOKEN.encode() in stored
    assert newer_snapshot.SECRET.encode() not in stored
    assert newer_snapshot.SECRET not in leader.logged()
    alone = f.server("ours", "c", "dc2", connect={"enabled": True})
    alone.settle()
    same(alone.call("PUT", "snapshot", saved), b"")
    check_state(alone)


def refuses(f):
    server = f.server("ours", "a", "dc1")
    server.settle()
    for cause, one in REFUSED.items():
        contains(server.error("PUT", "snapshot", archive([one, NOTE])), cause)
    same(server.call("GET", "kv/ready?raw"), b"1")
    # Consul 1.8.7 writes such snapshots too.
    same(server.call("PUT", "snapshot", archive([NAMESPACE, VAULT])), b"")


def gateway(name, **listener):
    listeners = [{"Name": "l", "Port": 80, "Protocol": "http", "Default": None, **listener}]
    status = {"Conditions": [{"Type": "Accepted", "Status": "Stale", "Resource": None}]}
    return entry("api-gateway", Name=name, Listeners=listeners, Status=status)


def route(name, *parents, **filters):
    rule = {"Filters": {"JWT": None, **filters}, "Services": [{"Name": "web", "Weight": 1}]}
    parents = [{"Kind": "api-gateway", "Name": one} for one in parents]
    return entry("http-route", Name=name, Parents=parents, Rules=[rule])


def gateways(f):
    server = f.server("ours", "a", "dc1", gossip_lan={"probe_interval": "1h"})
    server.settle()

    def restore(*some):
        done = server.cli("snapshot", "restore", save(f, some))
        same(done.returncode, 0)
        lists = (server.call("GET", "config/" + kind) for kind in ("api-gateway", "http-route"))
        return done.stdout + done.stderr, [row["Name"] for rows in lists for row in rows]

    whole = gateway("open"), entry("bound-api-gateway", Name="open"), route("all", "open", "shop")
    said, kept = restore(
        gateway("shop"),
        gateway("staff", Default={"JWT": JWT}),
        gateway("later"),
        *whole,
        route("admin", "Shop", JWT=JWT),
        route("novel", "later", Firewall={"Deny": True}),
    )
    same(kept, ["open", "all"])
    for text in (
        'gateway "shop", because',
        'gateway "later", because',
        '1, "staff"',
        "without the access restrictions",
    ):
        contains(said, text)
    assert "Stale" not in json.dumps(server.call("GET", "config/api-gateway/open"))
    same(restore(*whole, entry("tcp-route", Name="odd", Parents=7))[1], ["all"])
    same(restore(*whole), ("Restored snapshot\n", ["open", "all"]))

    outside = {"Addresses": ["a.test"], "Port": 443}
    newer = entry("service-defaults", Name="web", MutualTLSMode="permissive", Destination=outside)
    restore(newer)
    stored = server.call("GET", "config/service-defaults/web")
    same((stored["MutualTLSMode"], stored["Destination"]), ("permissive", outside))


def names_the_file(f):
    server = f.server("ours", "a", "dc1")
    server.settle()
    path = f.folder + "/b.snap"
    server.cli("snapshot", "save", "-append-filename=version,dc,node,status", path)
    same([p.name for p in Path(f.folder).glob("b*")], ["b-1.8.7-dc1-a-leader.snap"])
    contains(server.cli("snapshot", "save", "-append-filename=dc,day", path).stderr, '"day"')


def inspects(f):
    path = save(f, newer_snapshot.records())
    lines = inspect(path).stdout.splitlines()
    same(lines[2], "Index        900")
    same(next(line.split()[1] for line in lines if line.startswith(" KVS ")), "3")
    same(lines[-len(LEFT_OUT) :], [" " + line for line in LEFT_OUT])
    for flags, groups in (
        ([], {"app/db": 2, "top": 1}),
        (["-kvdepth=1"], {"app": 2, "top": 1}),
        (["-kvdepth=3", "-kvfilter=app/"], {"app/db/a": 1, "app/db/b": 1}),
    ):
        facts = json.loads(inspect("-format=json", "-kvdetails", *flags, path).stdout)
        same({row["Name"]: row["Count"] for row in facts["StatsKV"]}, groups)
        same(facts["TotalSize"], len(b"".join(newer_snapshot.records())))
    contains(inspect("-kvfilter=a", path).stderr, "need -kvdetails")
    bare = Path(f.folder, "state.bin")
    bare.write_bytes(newer_snapshot.state(newer_snapshot.records()))
    contains(inspect(bare).stderr, "state.bin cannot be inspected without a valid meta.json")
    bare.with_name("meta.json").write_bytes(newer_snapshot.meta(bare.read_bytes()))
    same(inspect(bare).stdout.splitlines(), lines)
    contains(inspect(save(f, [VAULT, NOTE])).stdout, "A restore would be refused: the CA")
    for real in (Path(__file__).resolve().parents[2] / "vectors").glob("**/*.snap"):
        done = inspect(real)
        assert done.returncode == 0 and "A restore" not in done.stdout, done


def among_others(f):
    server = f.server("ours", "a", "dc1", gossip_lan={"probe_interval": "1h"})
    server.settle()
    for number, build in enumerate(("1.9.17:ab", "1.10.0:ab", "1.19.2:ab"), 1):
        announce(f, server, number, "v" + build.split(".")[1], "node", build)
    rows = server.call("GET", "agent/status")["Faults"]
    faults = {row["Subject"]: row["Cause"] for row in rows if row["Kind"] == "node-too-new"}
    same(sorted(faults), ["v10", "v19"])
    contains(faults["v10"], "need the streaming backend")
    contains(faults["v19"], "mesh gateways get no configuration")
    server.wait_for_log("member=v19 version=1.19.2")

    plain = server.call("GET", "snapshot")
    server.call("PUT", "config", {"Kind": "mesh"})
    saved = server.call("GET", "snapshot")
    announce(f, server, 4, "lagging", "consul", "1.8.7:ab")
    server.wait_for_log("data contains mesh, which needs proconsul")
    needs = " needs proconsul on all servers; upgrade lagging"
    contains(server.error("PUT", "snapshot", saved), "mesh" + needs)
    contains(server.error("PUT", "snapshot", archive([NOTE])), "a newer Consul version" + needs)
    server.call("PUT", "snapshot", plain)


if __name__ == "__main__":
    run_named_cases(
        {
            "a restore converts for all servers, and lists what it leaves out": (restores,),
            "a restore that would lift a denial is refused": (refuses,),
            "an API gateway is restored, unless it or a route has a guard": (gateways,),
            "save puts facts into the name of the file": (names_the_file,),
            "inspect counts, and says what a restore would do": (inspects,),
            "later members are named, and a laggard gets no newer state": (among_others,),
        }
    )
