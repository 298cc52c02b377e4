#!/usr/bin/env python3
"""Internal.ProxyConfig, from which a server configures a proxy that has no agent."""

from concurrent.futures import ThreadPoolExecutor

from harness import acls, raft, wire
from harness.acls import MASTER, manage, outcome
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.merged_defaults import MERGED, fill, register, sidecar, write_entry
from harness.waits import soon

NODE_ID = "aaaaaaaa-0000-4000-8000-000000000001"
PROXY = "web-sidecar-proxy"
UNKNOWN = "bbbbbbbb-0000-4000-8000-000000000001"


def read(server, secret=MASTER, **fields):
    request = {"Node": "n1", "ID": PROXY, "AllowStale": True, "Token": secret, **fields}
    return wire.call(server, "Internal.ProxyConfig", **request)


def token_of(server, name):
    return acls.token(server, ServiceIdentities=[{"ServiceName": name}])


def guarded_server(f):
    server = f.server("ours", "s1", "dc1", **acls.settings())
    acls.expect("ok", server, MASTER, "acl/tokens")
    return server


def contents(f):
    """a proxy gets its defaults, but no raw JSON or path from its own row"""
    server = guarded_server(f)
    fill(server)
    register(server, {"Service": "web"}, ID=NODE_ID, NodeMeta={"private": "yes"})
    for node in {"Node": "N1"}, {"Node": "", "NodeID": NODE_ID}:
        found = read(server, **node)
        same(found["Services"][0]["Proxy"]["Config"], MERGED)
        same([found["Node"][key] for key in ("Node", "Address", "Meta")], ["n1", "192.0.2.1", None])
    for missing in {"Node": "n2"}, {"ID": "none"}, {"Node": "", "NodeID": "no ID"}:
        same(read(server, **missing)["Services"], None)

    central = {"envoy_tracing_json": "central"}
    write_entry(server, "proxy-defaults", "global", Config=central)
    own = sidecar(
        "api",
        Config={"envoy_tracing_json": "own", "bind_port": 1},
        AccessLogs={"Enabled": True, "Type": "file", "Path": "/var/log/envoy"},
        Upstreams=[
            {"DestinationName": "db", "LocalBindPort": 1, "Config": {"ENVOY_cluster_json": "{}"}}
        ],
    )
    register(server, own)
    for is_stream in False, True:
        found = read(server, ID=own["Service"], ForProxy=is_stream)
        proxy = found["Services"][0]["Proxy"]
        same(found["Dropped"], ["AccessLogs.Path", "ENVOY_cluster_json", "envoy_tracing_json"])
        same(proxy["Config"], {"bind_port": 1, **central})
        same((proxy.get("AccessLogs"), proxy["Upstreams"][0]["Config"]), (None, {}))


def rights(f):
    """a stream must write the destination, also after a change; the bootstrap call only reads"""
    server = guarded_server(f)
    register(server, sidecar())
    web, db = (token_of(server, name)["SecretID"] for name in ("web", "db"))
    contains(read(server, "anonymous"), "Permission denied")
    contains(read(server, db, ForProxy=True), "Permission denied")
    same(read(server, db)["Services"][0]["ID"], PROXY)

    taken = {**sidecar("db"), "ID": PROXY, "Port": 1}
    body = {"Node": "n1", "SkipNodeUpdate": True, "Service": taken}
    contains(outcome(server, db, "catalog/register", "PUT", body), "Permission denied")
    operation = {"Service": {"Verb": "set", "Node": "n1", "Service": taken}}
    contains(outcome(server, db, "txn", "PUT", [operation]), "Permission denied")

    with ThreadPoolExecutor() as pool:

        def block():
            index = read(server, web, ForProxy=True)["Index"]
            return pool.submit(read, server, web, ForProxy=True, MinQueryIndex=index)

        waiting = block()
        manage(server, "PUT", "catalog/deregister", {"Node": "n1", "ServiceID": PROXY})
        same(waiting.result()["Services"], None)
        waiting = block()
        register(server, taken)
        contains(waiting.result(), "Permission denied")


def follows(f):
    """a follower knows a new row or token at once, and denies neither without a leader"""
    leader, follower, other = raft.cluster(f, **acls.settings({"default": MASTER}))
    for number in range(10):
        register(leader, sidecar(), node=f"n{number}")
        same(read(follower, Node=f"n{number}")["Services"][0]["ID"], PROXY)
        secret = token_of(leader, "web")["SecretID"]
        same(read(follower, secret, Node="n0", ForProxy=True)["Services"][0]["ID"], PROXY)
    same(read(follower, ID="none")["Services"], None)
    contains(read(follower, UNKNOWN), "ACL not found")

    leader.kill()
    other.kill()
    soon(lambda: read(follower, ID="none"), "No cluster leader")
    same(read(follower, UNKNOWN), "No cluster leader")
    same(read(follower, secret)["Services"][0]["ID"], PROXY)


run_cases(contents, rights, follows)
