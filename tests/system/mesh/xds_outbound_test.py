#!/usr/bin/env python3
"""The outbound listener of a transparent proxy, as a client of xDS gets it."""

from harness import acls
from harness.acls import AGENT_MASTER, MASTER, manage
from harness.api import metric
from harness.cases import run_cases
from harness.clusters import MEASURED
from harness.comparisons import contains, same
from harness.conditions import until
from harness.dataplane import NODE, sidecar
from harness.delta_client import CLUSTERS, ENDPOINTS, LISTENERS, ROUTES, DeltaStream
from harness.waits import soon, wait_for
from harness.xds_client import Envoy, connect, decode_value, put

OUTBOUND, CLOSED = "outbound_listener:127.0.0.1:15001", "closed"
ALWAYS = {"240.0.0.0/12": CLOSED, "127.0.0.1": CLOSED}
DEFAULT = {"default": "original-destination"}


def server_start(f):
    settings = acls.settings(tokens={"agent_master": AGENT_MASTER}) | MEASURED
    server = f.server(
        "ours", "s1", "dc1", **settings, connect={"enabled": True}, ports={"grpc": 8502}
    )
    wait_for("a leaf", lambda: manage(server, "GET", "agent/connect/ca/leaf/first"))
    return server


def entry(server, kind, name, **fields):
    manage(server, "PUT", "config", {"Kind": kind, "Name": name, **fields})


def intend(server, name, action):
    entry(server, "service-intentions", name, Sources=[{"Name": "web", "Action": action}])


def register(server, name, fields=None, **proxy):
    row = sidecar(name, **{"Mode": "transparent", **proxy})
    row["Service"] |= fields or {}
    manage(server, "PUT", "catalog/register", row)


def upstream(server, name, fields=None, **proxy):
    """Registers a service that web may call, and returns its virtual address."""
    register(server, name, fields, **proxy)
    intend(server, name, "allow")
    row = manage(server, "GET", "catalog/connect/" + name)[0]
    return row["ServiceTaggedAddresses"]["consul-virtual"]["Address"]


def cluster_ip(address):
    return {"TaggedAddresses": {"virtual": {"Address": address, "Port": 80}}}


def caller(server, identifier="web-1", **proxy):
    register(server, "web", {"ID": identifier}, **proxy)
    token = acls.token(server, ServiceIdentities=[{"ServiceName": "web"}])["SecretID"]
    return DeltaStream(connect(f"{server.host}:8502"), identifier, token, NODE)


def decoded(data):
    return decode_value("ANY", "_", data)[1]


def chains_in(data):
    """Returns a listener's filter chains by the address that they match."""
    listener, found = decoded(data), {}
    for chain in listener["filter_chains"]:
        (match,) = chain["filter_chain_match"]["prefix_ranges"]
        bits = match["prefix_len"]["value"]
        key = match["address_prefix"] + ("" if bits in (32, 128) else f"/{bits}")
        assert key not in found, f"{key} is matched twice"
        found[key] = chain
    if "default_filter_chain" in listener:
        found["default"] = listener["default_filter_chain"]
    return found


def target_of(chain):
    if "filters" not in chain:
        return CLOSED
    config = chain["filters"][0]["typed_config"][1]
    if "rds" in config:
        return "routes of " + config["rds"]["route_config_name"]
    return config["cluster"].split(".")[0]


def expect(stream, wanted, name=OUTBOUND):
    def targets():
        data = stream.held.get((LISTENERS, name))
        return data and {key: target_of(chain) for key, chain in chains_in(data).items()}

    soon(targets, ALWAYS | wanted)


def clusters(stream):
    return {name.split(".")[0]: decoded(data) for name, data in stream.resources(CLUSTERS).items()}


def addresses(f):
    """each address leads to its upstream, and the mesh entry decides on all others"""
    server = server_start(f)
    web = caller(server)
    expect(web, DEFAULT)
    entry(server, "service-defaults", "api", Protocol="http")
    api = upstream(server, "api", cluster_ip("2001:db8::1"))
    fields = cluster_ip("198.51.100.1") | {"Address": "192.0.2.7"}
    db = upstream(server, "db", fields, TransparentProxy={"DialedDirectly": True})
    of_api = {api: "routes of api", "2001:db8::1": "routes of api"}
    of_db = {db: "db", "198.51.100.1": "db", "192.0.2.7": "passthrough~db"}
    expect(web, DEFAULT | of_api | of_db)
    contains(str(clusters(web)["passthrough~db"]["transport_socket"]), "/dc/dc1/svc/db")
    web.subscribe(ROUTES, "api")
    wait_for("the routes", lambda: web.resources(ROUTES))
    intend(server, "db", "deny")
    entry(server, "mesh", "mesh", TransparentProxy={"MeshDestinationsOnly": True})
    expect(web, of_api)
    soon(lambda: set(clusters(web)), {"local_app", "api"})
    register(server, "web", Mode="direct")
    soon(lambda: (set(clusters(web)), len(web.resources(LISTENERS))), ({"local_app"}, 1))


def claims(f):
    """only upstreams compete for an address, which may be in 240.0.0.0/4 beyond the block"""
    server = server_start(f)
    fields, direct = cluster_ip("241.0.0.7") | {"Address": "241.0.0.8"}, {"DialedDirectly": True}
    api, web = upstream(server, "api", fields, TransparentProxy=direct), caller(server)
    register(server, "shop", fields, TransparentProxy=direct)
    steady = DEFAULT | {api: "api", upstream(server, "db", {"Address": "241.0.0.8"}): "db"}
    expect(web, steady | {"241.0.0.7": "api", "241.0.0.8": "passthrough~api"})
    shop = upstream(server, "shop", fields, TransparentProxy=direct)
    expect(web, steady | {shop: "shop", "241.0.0.7": "shop", "241.0.0.8": "passthrough~shop"})


def direct_timeout(f):
    """a call to an instance has the connect timeout of its resolver, or of the caller's override"""
    server = server_start(f)
    upstream(server, "db", {"Address": "192.0.2.7"}, TransparentProxy={"DialedDirectly": True})
    web = caller(server)

    def expect_seconds(seconds):
        encoded = put(1, seconds).hex()
        soon(lambda: clusters(web).get("passthrough~db", {}).get("connect_timeout"), encoded)

    expect_seconds(5)
    entry(server, "service-resolver", "db", ConnectTimeout="20s")
    expect_seconds(20)
    overrides = [{"Name": "db", "ConnectTimeoutMs": 7000}]
    entry(server, "service-defaults", "web", UpstreamConfig={"Overrides": overrides})
    expect_seconds(7)


def steady_chains(f):
    """a chain stays as it is when its timeout changes, or another upstream comes or changes"""
    server = server_start(f)
    db, web = upstream(server, "db"), caller(server)
    expect(web, DEFAULT | {db: "db"})
    api = upstream(server, "api")
    expect(web, DEFAULT | {db: "db", api: "api"})
    before = clusters(web)["db"]["connect_timeout"]
    overrides = [{"Name": "db", "ConnectTimeoutMs": 7000}]
    entry(server, "service-defaults", "web", UpstreamConfig={"Overrides": overrides})
    wait_for("the timeout", lambda: clusters(web)["db"]["connect_timeout"] != before)
    entry(server, "service-defaults", "api", Protocol="http")
    entry(server, "service-router", "api", Routes=[{"Match": {"HTTP": {"PathPrefix": "/a"}}}])
    expect(web, DEFAULT | {db: "db", api: "routes of api"})
    versions = [data for _, name, data in web.log if name == OUTBOUND]
    same(len({str(chains_in(data)[db]) for data in versions}), 1)
    same(len({str(decoded(data) | {"filter_chains": None}) for data in versions}), 1)


def protocols(f):
    """an upstream has the protocol of its chain, unless the caller's UpstreamConfig has one"""
    server = server_start(f)
    entry(server, "proxy-defaults", "global", Config={"protocol": "http"})
    entry(server, "service-defaults", "rpc2", Protocol="grpc")
    entry(server, "service-splitter", "rpc", Splits=[{"Weight": 100, "Service": "rpc2"}])
    rpc, db = upstream(server, "rpc"), upstream(server, "db")
    # The newer names add a filter for gRPC that this client cannot decode.
    web = caller(server, Config={"envoy_stats_names": "consul-1.8"})
    expect(web, DEFAULT | {rpc: "routes of rpc", db: "routes of db"})
    soon(lambda: set(clusters(web)), {"local_app", "original-destination", "rpc2", "db"})
    contains(str(clusters(web)["rpc2"]), "http2_protocol_options")
    entry(server, "proxy-defaults", "global", Config={"protocol": "tcp"})
    expect(web, DEFAULT | {rpc: "routes of rpc", db: "db"})
    overrides = [{"Name": "db", "Protocol": "http"}]
    entry(server, "service-defaults", "web", UpstreamConfig={"Overrides": overrides})
    both = DEFAULT | {rpc: "routes of rpc", db: "routes of db"}
    expect(web, both)
    # The chain of a service whose defaults have no protocol says tcp, but the global one counts.
    entry(server, "proxy-defaults", "global", Config={"protocol": "http"})
    entry(server, "service-defaults", "api", Meta={"team": "shop"})
    expect(web, both | {upstream(server, "api"): "routes of api"})


def common_cluster(f):
    """an upstream keeps its cluster when others lead to one of the same name"""
    server = server_start(f)
    entry(server, "service-resolver", "work", DefaultSubset="v1", Subsets={"v1": {}})
    entry(server, "service-resolver", "alias", Redirect={"Service": "db"})
    overrides = [{"Name": "db", "Limits": {"MaxConnections": 4321}}]
    entry(server, "service-defaults", "web", UpstreamConfig={"Overrides": overrides})
    targets = {"alias": "db", "db": "db", "v1.work": "v1", "work": "v1"}
    wanted = {upstream(server, name): target for name, target in targets.items()}
    web = caller(server)
    expect(web, DEFAULT | wanted)
    found = clusters(web)
    has_limit = "4321" in str(found["db"].get("circuit_breakers"))
    same((has_limit, "/svc/work" in str(found["v1"]["transport_socket"])), (True, True))


def invalid_upstream(f):
    """the addresses of an invalid upstream are closed, and the other upstreams are updated"""
    server = server_start(f)
    api = upstream(server, "api", cluster_ip("198.51.100.1"))
    wrong = {"DestinationName": "api", "Config": {"envoy_cluster_json": "{"}}
    row = sidecar("web", Mode="transparent", Upstreams=[wrong])["Service"]
    row["Name"] = row.pop("Service")
    manage(server, "PUT", "agent/service/register", row)
    web = DeltaStream(connect(f"{server.host}:8502"), "web-1", MASTER)
    closed = DEFAULT | {api: CLOSED, "198.51.100.1": CLOSED}
    expect(web, closed)
    expect(web, closed | {upstream(server, "db"): "db"})
    wait_for("the reason", lambda: "upstream api is not updated" in server.logged())


def listed_upstreams(f):
    """a listed upstream needs no intention, and one with a port is served only there"""
    server = server_start(f)
    api, db = upstream(server, "api"), upstream(server, "db")
    intend(server, "api", "deny")
    listed = [{"DestinationName": "api"}, {"DestinationName": "db", "LocalBindPort": 9000}]
    web = caller(server, Upstreams=listed, TransparentProxy={"OutboundListenerPort": 15002})
    name = "outbound_listener:127.0.0.1:15002"
    expect(web, DEFAULT | {api: "api", db: CLOSED}, name)
    wanted = {name, "db:127.0.0.1:9000", "public_listener:0.0.0.0:20000"}
    soon(lambda: set(web.resources(LISTENERS)), wanted)


def shared(f):
    """a further transparent pod with a token of its own costs one lookup"""
    server = server_start(f)
    wanted = DEFAULT | {upstream(server, "db"): "db"}
    first = caller(server)
    expect(first, wanted)
    wait_for("an instance", lambda: b"192.0.2.1" in b"".join(first.resources(ENDPOINTS).values()))
    lookups = metric(server, "xds_lookups")
    second = caller(server, "web-2")
    expect(second, wanted)
    soon(lambda: metric(server, "xds_lookups"), lookups + 1)


def reused_parts(f):
    """after each change, a stream has what a first build gives"""
    server, names = server_start(f), ["api", "db", "work"]
    entry(server, "proxy-defaults", "global", Config={"protocol": "http"})
    entry(server, "service-defaults", "db", Protocol="tcp")
    for name in names:
        upstream(server, name)
    web = caller(server)
    web.subscribe(ROUTES, "api", "work")
    rules = acls.READ_ALL + ' service "web" { policy = "write" } node "none" { policy = "deny" }'
    unshared = acls.policy(server, "unshared", rules)

    def used(stream):
        held = stream.held
        return {k: v for k, v in held.items() if k[0] != ENDPOINTS or (CLUSTERS, k[1]) in held}

    def equals_first_build():
        fresh = DeltaStream(channel, "web-1", acls.token(server, unshared)["SecretID"], NODE)
        fresh.subscribe(ROUTES, "api", "work")
        wait_for("the listener", lambda: (LISTENERS, OUTBOUND) in fresh.held)
        soon(lambda: {key for key, _ in used(web).items() ^ used(fresh).items()}, set())
        fresh.close()

    limits = {"Overrides": [{"Name": "db", "Limits": {"MaxConnections": 4321}}]}
    newest_tls = {"Outgoing": {"TLSMinVersion": "TLSv1_3"}}
    changes = [
        lambda: upstream(server, "cache"),
        lambda: register(server, "api", {"ID": "other"}, DestinationServiceName="API"),
        lambda: register(server, "db", TransparentProxy={"DialedDirectly": True}),
        lambda: entry(server, "service-resolver", "db", ConnectTimeout="7s"),
        lambda: entry(server, "service-resolver", "work", Redirect={"Service": "api"}),
        lambda: entry(server, "service-router", "api", Routes=[{"Match": {"HTTP": {}}}]),
        lambda: entry(server, "service-defaults", "web", UpstreamConfig=limits),
        lambda: entry(server, "mesh", "mesh", TLS=newest_tls),
    ]
    channel = connect(f"{server.host}:8502")
    equals_first_build()
    for change in changes:
        before = used(web)
        change()
        wait_for("a change", lambda before=before: used(web) != before)
        equals_first_build()


def version_2(f):
    """an Envoy with version 2 of xDS is not transparent, and status says so"""
    server = server_start(f)
    row = sidecar("web", Mode="transparent")["Service"]
    row["Name"] = row.pop("Service")
    manage(server, "PUT", "agent/service/register", row)
    Envoy(connect(f"{server.host}:8502"), "web-1", MASTER)
    until(server, "proxy-omits", ".*transparent.* needs xDS version 3.*", token=MASTER)


if __name__ == "__main__":
    run_cases(
        addresses,
        claims,
        direct_timeout,
        steady_chains,
        protocols,
        common_cluster,
        invalid_upstream,
        listed_upstreams,
        shared,
        reused_parts,
        version_2,
    )
