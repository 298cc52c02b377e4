#!/usr/bin/env python3
"""Streams of xDS share their builds, and each still gets the configuration of its own proxy."""

import itertools
import re

from harness import acls
from harness.acls import AGENT_MASTER
from harness.api import metric
from harness.cases import run_cases
from harness.comparisons import same
from harness.delta_client import CLUSTERS, ENDPOINTS, LISTENERS, DeltaStream
from harness.pods import Pod, registered
from harness.waits import soon, wait_for
from harness.xds_client import connect

SERVICES, UPSTREAMS, PORT = 4, 3, 8502
# The name of the other datacenter, which may also be a part of a random ID, or its gateway.
REMOTE = rb"\bdc2\b|\.9\.9"


def server_start(f):
    server = f.server(
        "ours",
        "s1",
        "dc1",
        **acls.settings(tokens={"agent_master": AGENT_MASTER}),
        connect={"enabled": True},
        ports={"grpc": PORT},
        telemetry={"prometheus_retention_time": "1h"},
    )
    wait_for("a leaf", lambda: acls.manage(server, "GET", "agent/connect/ca/leaf/first"))
    return server


def register(server, registration):
    acls.manage(server, "PUT", "catalog/register", registration)


def resolver_write(server, name, **settings):
    acls.manage(server, "PUT", "config", {"Kind": "service-resolver", "Name": name, **settings})


def stream_of(server, pod):
    return DeltaStream(connect(f"{server.host}:{PORT}"), pod.proxy, pod.token, pod.node)


def has(stream, kind, text):
    return any(text.encode() in data for data in stream.resources(kind).values())


def await_whole(stream):
    def counts():
        filled = [data for data in stream.resources(ENDPOINTS).values() if b"198.18." in data]
        return len(filled), len(stream.resources(LISTENERS))

    soon(counts, (UPSTREAMS, UPSTREAMS + 1))


def builds_during(server, work):
    before = metric(server, "xds_builds")
    work()
    return metric(server, "xds_builds") - before


def rollout(f):
    """an instance that comes and goes is built once each time, and changes only endpoints"""
    server = server_start(f)
    pods = registered(server, 3 * SERVICES, SERVICES, UPSTREAMS)
    streams = {pod: stream_of(server, pod) for pod in pods}
    for stream in streams.values():
        await_whole(stream)
    new = Pod(100, SERVICES, UPSTREAMS)
    address = new.registration()["Service"]["Address"]
    callers = [stream for pod, stream in streams.items() if new.service in pod.upstreams]

    def come_and_go():
        register(server, new.registration())
        soon(lambda: sum(has(s, ENDPOINTS, address) for s in callers), len(callers))
        acls.manage(server, "PUT", "catalog/deregister", {"Node": new.node, "ServiceID": new.proxy})
        soon(lambda: sum(has(s, ENDPOINTS, address) for s in callers), 0)

    # The first round may count the last builds of the start.
    soon(lambda: builds_during(server, come_and_go), 2)
    for stream in callers:
        stream.log.clear()
    come_and_go()
    for stream in callers:
        same([(kind, name[:3]) for kind, name, _ in stream.log], [(ENDPOINTS, "s0.")] * 2)

    # Its own unit is built twice: to learn which facts it needs, and with them.
    new.token = pods[0].token
    register(server, new.registration())
    wait_for("the new instance", lambda: has(callers[0], ENDPOINTS, address))
    same(builds_during(server, lambda: await_whole(stream_of(server, new))), 2)

    respelled = Pod(104, SERVICES, UPSTREAMS).registration()
    respelled["Service"]["Proxy"]["DestinationServiceName"] = "S0"
    register(server, respelled)
    soon(lambda: sum(has(s, CLUSTERS, "/svc/S0") for s in callers), len(callers))


def own_settings(f):
    """a change of one sidecar leaves the other sidecar of its service as it is"""
    server = server_start(f)
    pods = registered(server, SERVICES + 1, SERVICES, UPSTREAMS)
    changed, other = stream_of(server, pods[0]), stream_of(server, pods[-1])
    await_whole(changed)
    await_whole(other)
    before, row = other.held, pods[0].registration()
    upstreams = row["Service"]["Proxy"]["Upstreams"]
    kept = {"public_listener:198.18.0.1:20000", "s2:127.0.0.1:10001", "s3:127.0.0.1:10002"}

    upstreams[0].update(LocalBindAddress="198.18.0.1", LocalBindPort=20000)  # this is taken
    register(server, row)
    soon(lambda: set(changed.resources(LISTENERS)), kept)
    upstreams[0].update(LocalBindPort=9000)
    register(server, row)
    soon(lambda: set(changed.resources(LISTENERS)), kept | {"s1:198.18.0.1:9000"})
    same(other.held, before)


def count_with(streams, kind, text):
    return sum(has(stream, kind, text) for stream in streams)


def other_datacenter(f):
    """a failover to another datacenter adds no build to a change, however many tokens there are"""
    server = server_start(f)
    remote = acls.second_datacenter(f, server)
    pods = registered(server, 4 * SERVICES, SERVICES, UPSTREAMS)
    streams = {pod: stream_of(server, pod) for pod in pods}
    for stream in streams.values():
        await_whole(stream)
    first, second = ([streams[p] for p in pods if name in p.upstreams] for name in ("s1", "s2"))

    def come_and_go(agent):
        new = Pod(101, SERVICES, UPSTREAMS)
        register(agent, new.registration())
        soon(lambda: count_with(first, ENDPOINTS, "198.18.0.102"), len(first))
        acls.manage(agent, "PUT", "catalog/deregister", {"Node": new.node, "ServiceID": new.proxy})
        soon(lambda: count_with(first, ENDPOINTS, "198.18.0.102"), 0)

    def rebalance():
        before = [stream.resources(CLUSTERS) for stream in second]
        resolver_write(server, "s2", LoadBalancer={"Policy": next(policies)})
        for stream, old in zip(second, before, strict=True):
            wait_for("a new cluster", lambda s=stream, old=old: s.resources(CLUSTERS) != old)

    def check_builds(what, work, wanted):
        """The first rounds may count the last builds of an earlier change."""
        counts = [builds_during(server, work)]
        while counts[-1] != wanted and len(counts) < 10:
            counts.append(builds_during(server, work))
        assert counts[-1] == wanted, f"{what} takes {counts} builds"

    policies = itertools.cycle(["random", "least_request"])
    register(remote, Pod(105, SERVICES, UPSTREAMS).registration())
    resolver_write(server, "s1", Failover={"*": {"Datacenters": ["dc2"]}})
    soon(lambda: count_with(first, CLUSTERS, "/dc/dc2/svc/s1"), len(first))
    soon(lambda: count_with(first, ENDPOINTS, "198.18.0.106"), len(first))
    check_builds("another upstream's entry", rebalance, SERVICES - 1)
    check_builds("a local instance", lambda: come_and_go(server), 2)
    check_builds("a remote instance", lambda: come_and_go(remote), 2)

    acls.manage(server, "DELETE", "config/service-resolver/s1")
    soon(lambda: count_with(first, CLUSTERS, "/dc/dc2/"), 0)
    soon(lambda: count_with(first, ENDPOINTS, "198.18.0.106"), 0)
    check_builds("an entry after the failover", rebalance, SERVICES - 1)
    for stream in streams.values():
        await_whole(stream)


def through_gateway(f):
    """a failover through a mesh gateway changes the cluster only for a token that may read dc2"""
    server = server_start(f)
    remote = acls.second_datacenter(f, server)
    pods = registered(server, SERVICES + 1, SERVICES, UPSTREAMS)
    identity = [{"ServiceName": "s0", "Datacenters": ["dc1"]}]
    pods[-1].token = acls.token(server, ServiceIdentities=identity)["SecretID"]
    streams = [stream_of(server, pod) for pod in (pods[0], pods[-1])]
    gateway = {"Kind": "mesh-gateway", "Service": "gateway", "Port": 8443}
    register(remote, {"Node": "border", "Address": "198.18.9.9", "Service": gateway})
    register(remote, Pod(105, SERVICES, UPSTREAMS).registration())
    defaults = {"Kind": "service-defaults", "Name": "s1", "MeshGateway": {"Mode": "remote"}}
    acls.manage(server, "PUT", "config", defaults)
    resolver_write(server, "s1", Failover={"*": {"Datacenters": ["dc2"]}})
    for stream in streams:
        await_whole(stream)

    register(server, pods[1].registration("critical"))
    wait_for("the gateway", lambda: has(streams[0], ENDPOINTS, "198.18.9.9"))
    wait_for("its SNI", lambda: has(streams[0], CLUSTERS, "s1.default.dc2."))
    register(server, Pod(101, SERVICES, UPSTREAMS).registration())
    soon(lambda: count_with(streams, ENDPOINTS, "198.18.0.102"), 2)
    soon(lambda: count_with(streams, CLUSTERS, "s1.default.dc2."), 0)
    same([name for _, name, data in streams[1].log if re.search(REMOTE, data)], [])


def catalog_node(f):
    """a sidecar goes by its own node's address, and is told what needs an agent"""
    server = server_start(f)
    (pod,) = registered(server, 1, SERVICES, 0)
    stream, row = stream_of(server, pod), pod.registration()
    path = {"Path": "/up", "ListenerPort": 21500, "LocalPathPort": 8080, "ParsedFromCheck": True}
    row["Service"]["Proxy"]["Expose"] = {"Checks": True, "Paths": [path]}
    row["Service"]["Proxy"]["Config"] = {"envoy_local_cluster_json": "{}"}
    register(server, row)
    wait_for("the node's address", lambda: has(stream, LISTENERS, row["Address"]))
    register(server, row | {"Address": "node.test"})
    wait_for("its end", lambda: not has(stream, LISTENERS, row["Address"]))
    same((has(stream, LISTENERS, "/up"), has(stream, LISTENERS, "node.test")), (True, False))
    wait_for("a warning", lambda: "Expose.Checks is ignored" in server.logged())
    wait_for("another", lambda: "envoy_local_cluster_json is ignored" in server.logged())


def filter_on_upstreams(f):
    """a mesh gateway can select a subset by the upstreams of its instances"""
    server = server_start(f)
    (pod,) = registered(server, 1, SERVICES, UPSTREAMS)
    register(server, {"Node": "n", "Address": "192.0.2.2", "Service": {"Service": pod.service}})
    subsets = {"calling": {"Filter": "Service.Proxy.Upstreams is not empty"}}
    entry = {"Kind": "service-resolver", "Name": pod.service, "Subsets": subsets}
    acls.manage(server, "PUT", "config", entry)
    gateway = {"Kind": "mesh-gateway", "Name": "gateway", "Port": 8443}
    acls.manage(server, "PUT", "agent/service/register", gateway)
    stream = DeltaStream(connect(f"{server.host}:{PORT}"), "gateway", acls.MASTER)
    soon(lambda: sum(b"198.18.0.1" in data for data in stream.resources(ENDPOINTS).values()), 2)


run_cases(
    rollout, filter_on_upstreams, own_settings, other_datacenter, through_gateway, catalog_node
)
