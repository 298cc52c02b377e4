#!/usr/bin/env python3
"""The methods by which a transparent proxy learns its upstreams from intentions."""

from concurrent.futures import ThreadPoolExecutor

from harness import acls, intention_upstreams, wire
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.intention_upstreams import intend
from harness.merged_defaults import register, sidecar, write_entry
from harness.processes import restart_daemon
from harness.waits import wait_for

CLUSTER_IP = "10.96.0.1"


def guarded_server(f, **keys):
    server = f.server("ours", "s1", "dc1", **acls.settings(), **keys)
    acls.expect("ok", server, MASTER, "acl/tokens")
    return server


def pod(name, cluster_ip=CLUSTER_IP):
    tagged = {"virtual": {"Address": cluster_ip, "Port": 80}}
    return {**sidecar(name, Mode="transparent"), "Port": 20000, "TaggedAddresses": tagged}


def read(server, secret=MASTER, **fields):
    return wire.call(server, "Internal.InferredUpstreams", Service="web", Token=secret, **fields)


def addresses(reply):
    return {u["Defaults"]["Upstream"]["ID"]: u["Addresses"] for u in reply["Upstreams"] or []}


def rights(f):
    """the token must write the caller, and sees only the upstreams that it may read"""
    server = guarded_server(f)
    register(server, pod("api"))
    register(server, pod("db"))
    same(addresses(read(server)), {})
    intend(server, "web", "*", Action="allow")
    same(addresses(read(server)), {"api": ["240.0.0.1"], "db": [CLUSTER_IP, "240.0.0.2"]})

    reader = acls.token_with_rules(server, "reader", acls.READ_ALL)
    contains(read(server, reader["SecretID"]), "Permission denied")
    rules = 'service "web" { policy = "write" } service "api" { policy = "read" }'
    narrow = acls.token_with_rules(server, "narrow", rules)
    reply = read(server, narrow["SecretID"], Listed=["db"])
    same(addresses(reply), {"api": [CLUSTER_IP, "240.0.0.1"]})
    same(reply["ResultsFilteredByACLs"], True)

    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(read, server, narrow["SecretID"], MinQueryIndex=reply["Index"])
        manage(server, "DELETE", "acl/policy/" + narrow["Policies"][0]["ID"])
        contains(waiting.result(), "Permission denied")


def many(f):
    """a long list has each upstream's own settings, and its reader wakes for a denial"""
    server = guarded_server(f, default_intention_policy="allow")
    register(server, pod("web"))
    for high in range(20):
        pods = [pod(f"s{high}-{low}", f"10.97.{high}.{low}") for low in range(50)]
        steps = [{"Service": {"Verb": "set", "Node": "n1", "Service": one}} for one in pods]
        manage(server, "PUT", "txn", steps)
    write_entry(server, "service-defaults", "s3-3", Protocol="http")
    override = {"Name": "s7-7", "ConnectTimeoutMs": 9}
    write_entry(server, "service-defaults", "web", UpstreamConfig={"Overrides": [override]})
    reply = read(server)
    settings = [one["Defaults"] for one in reply["Upstreams"]]
    same(len(settings), 1000)
    same(
        {one["Upstream"]["ID"]: one["Config"] for one in settings if one["Config"]},
        {"s7-7": {"connect_timeout_ms": 9}},
    )
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(read, server, MinQueryIndex=reply["Index"])
        intend(server, "web", "s9-9", Action="deny")
        same(addresses(reply).keys() - addresses(waiting.result()).keys(), {"s9-9"})


def check_reload(server, expected):
    before = read(server)
    same(addresses(before), expected)
    manage(server, "GET", "snapshot")
    restart_daemon(server, "catalogd")
    wait_for("an answer", lambda: isinstance(read(server), dict))
    after = read(server)
    same((addresses(after), after["Index"] >= before["Index"]), (expected, True))


def reloaded(f):
    """a server that starts from a snapshot has the same owners, and no lower index"""
    server = guarded_server(f, default_intention_policy="allow")
    register(server, pod("db"))
    register(server, pod("api"))
    check_reload(server, {"api": [CLUSTER_IP, "240.0.0.2"], "db": ["240.0.0.1"]})
    register(server, sidecar("db"))
    register(server, sidecar("api"))
    check_reload(server, {"api": ["240.0.0.2"], "db": ["240.0.0.1"]})


def for_consul(f):
    """an agent of a newer Consul gets the plain services that it may call"""
    intention_upstreams.check(guarded_server(f))


run_cases(rights, many, reloaded, for_consul)
