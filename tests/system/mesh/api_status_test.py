#!/usr/bin/env python3
"""What servers derive for API gateways: status, the gateway's own read, and links."""

from concurrent.futures import ThreadPoolExecutor

from harness import acls, wire
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.merged_defaults import register, sidecar, write_entry
from harness.processes import restart_daemon
from harness.waits import soon, wait_for

HTTP = {"Name": "http", "Port": 80, "Protocol": "http"}
TCP = {"Name": "tcp", "Port": 22, "Protocol": "tcp"}
FILES = "file-system-certificate"
HTTPS = {
    "Name": "https",
    "Port": 443,
    "Protocol": "http",
    "TLS": {"Certificates": [{"Kind": FILES, "Name": "site"}]},
}


def guarded_server(f):
    server = f.server("ours", "s1", "dc1", **acls.settings())
    acls.expect("ok", server, MASTER, "acl/tokens")
    return server


def write_gateway(server, *listeners, name="gw"):
    write_entry(server, "api-gateway", name, Listeners=list(listeners))


def write_route(server, name, service, gateway="gw", **fields):
    rules = [{"Services": [{"Name": service}]}]
    write_entry(server, "http-route", name, Parents=[{"Name": gateway}], Rules=rules, **fields)


def write_tcp_route(server, name, service):
    write_entry(server, "tcp-route", name, Parents=[{"Name": "gw"}], Services=[{"Name": service}])


def write_certificate(server, name="site"):
    write_entry(server, FILES, name, Certificate="/c.pem", PrivateKey=f"/{name}.key")


def reasons(entry):
    return [one["Reason"] for one in entry["Status"]["Conditions"]]


def inputs(server, secret=MASTER, name="gw", **fields):
    return wire.call(server, "Internal.APIGateway", Name=name, Token=secret, **fields)


def after(server, path, change):
    """Returns what a blocking read gets for a change, which must raise the ModifyIndex."""
    before = server.ask("GET", f"/v1/config/{path}?token={MASTER}")
    blocking = f"config/{path}?index={before.headers['X-Consul-Index']}"
    old = manage(server, "GET", "config/" + path)
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(manage, server, "GET", blocking)
        change()
        new = waiting.result()
    assert new["ModifyIndex"] > old["ModifyIndex"], (old, new)
    assert new in manage(server, "GET", "config/" + new["Kind"])
    assert new in manage(server, "GET", "config/")
    return reasons(new)


def status(f):
    """each change of a status wakes readers and raises the ModifyIndex, for good"""
    server = guarded_server(f)
    write_route(server, "r", "web")
    route = "http-route/r"
    first = manage(server, "GET", "config/" + route)
    same(reasons(first), ["InvalidDiscoveryChain", "GatewayNotFound"])
    contains(first["Status"]["Conditions"][0]["Message"], '500: service "web" needs the protocol')
    same(after(server, route, lambda: write_gateway(server, HTTPS))[1], "Bound")
    speak = lambda: write_entry(server, "service-defaults", "web", Protocol="http")  # noqa: E731
    same(after(server, route, speak), ["Accepted", "Bound"])

    gateway = "api-gateway/gw"
    valid = after(server, gateway, lambda: write_certificate(server))
    same(valid, ["Accepted", "ResolvedRefs", "NoConflict"])
    lost = after(server, gateway, lambda: manage(server, "DELETE", f"config/{FILES}/site"))
    same(lost, ["InvalidCertificates", "InvalidCertificateRef", "NoConflict"])
    broken = after(server, route, lambda: manage(server, "DELETE", "config/service-defaults/web"))
    same(broken, ["InvalidDiscoveryChain", "Bound"])

    shown = manage(server, "GET", "config/")
    manage(server, "GET", "snapshot")
    restart_daemon(server, "catalogd")
    wait_for("an answer", lambda: isinstance(inputs(server), dict))
    same(manage(server, "GET", "config/"), shown)


def compare_and_set(f):
    """a compare-and-set takes any index that was shown since the last write, and no other"""
    server = guarded_server(f)
    write_route(server, "r", "web")
    old = manage(server, "GET", "config/http-route/r")
    write_gateway(server, HTTP)
    shown = manage(server, "GET", "config/http-route/r")
    write_entry(server, "service-defaults", "web", Protocol="http")
    latest = manage(server, "GET", "config/http-route/r")["ModifyIndex"]
    for index in 0, old["ModifyIndex"] - 1, latest + 1:
        same(manage(server, "PUT", f"config?cas={index}", shown), False)
    same(manage(server, "PUT", f"config?cas={shown['ModifyIndex']}", shown), True)
    same(manage(server, "PUT", f"config?cas={latest}", shown), False)
    same(manage(server, "DELETE", f"config/http-route/r?cas={latest}"), False)

    manage(server, "DELETE", "config/api-gateway/gw")
    latest = manage(server, "GET", "config/http-route/r")["ModifyIndex"]
    same(manage(server, "DELETE", f"config/http-route/r?cas={latest}"), True)


def replicated(f):
    """a secondary datacenter derives its own status, and a new status is no write there"""
    server = guarded_server(f)
    write_route(server, "r", "web")
    secondary = acls.second_datacenter(f, server)
    copy = wait_for("the copy", lambda: manage(secondary, "GET", "config/http-route"))[0]
    write_gateway(server, HTTP)
    soon(lambda: reasons(manage(secondary, "GET", "config/http-route/r"))[1], "Bound")
    stored = inputs(secondary, Datacenter="dc2")["HTTPRoutes"][0]
    same(stored["ModifyIndex"], copy["ModifyIndex"])
    same(stored["Status"]["Conditions"], None)


def own_read(f):
    """only a token that may act as the gateway gets its routes and keys"""
    server = guarded_server(f)
    own = acls.token_with_rules(server, "own", 'service "gw" { policy = "write" }')
    same(inputs(server, own["SecretID"])["Gateway"], None)
    write_gateway(server, HTTPS, TCP)
    write_certificate(server)
    write_certificate(server, "foreign")
    write_route(server, "r", "web")
    write_route(server, "foreign", "gw", gateway="other")
    write_tcp_route(server, "t", "db")
    reply = inputs(server, own["SecretID"])
    same([one["Name"] for one in reply["HTTPRoutes"] + reply["TCPRoutes"]], ["r", "t"])
    same([one["PrivateKey"] for one in reply["Certificates"]], ["/site.key"])
    same({one["Name"]: one["Protocol"] for one in reply["Services"]}, {"db": "tcp", "web": "tcp"})

    reader = acls.token_with_rules(server, "reader", acls.READ_ALL + ' mesh = "read"')
    contains(inputs(server, reader["SecretID"]), "Permission denied")
    alike = acls.token_with_rules(server, "alike", 'service "GW" { policy = "write" }')
    contains(inputs(server, alike["SecretID"], "GW"), "Permission denied")
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(inputs, server, own["SecretID"], MinQueryIndex=reply["Index"])
        manage(server, "DELETE", "acl/policy/" + own["Policies"][0]["ID"])
        contains(waiting.result(), "Permission denied")


def many(f):
    """reads that need a worker are whole, and wake for a route and for a protocol"""
    server = guarded_server(f)
    write_gateway(server, HTTP)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda n: write_route(server, f"r{n}", f"s{n}"), range(300)))
        reply = inputs(server)
        same((len(reply["HTTPRoutes"]), len(reply["Services"])), (300, 300))
        waiting = pool.submit(inputs, server, MinQueryIndex=reply["Index"])
        write_route(server, "foreign", "web", gateway="other")
        write_entry(server, "service-defaults", "web", Protocol="http")
        manage(server, "DELETE", "config/http-route/r1")
        reply = waiting.result()
        same(len(reply["HTTPRoutes"]), 299)

        waiting = pool.submit(inputs, server, MinQueryIndex=reply["Index"])
        listing = pool.submit(manage, server, "GET", f"config/http-route?index={reply['Index']}")
        write_entry(server, "service-defaults", "s99", Protocol="grpc")
        same(waiting.result()["Services"][-1]["Protocol"], "grpc")
        valid = [one["Name"] for one in listing.result() if reasons(one) == ["Accepted", "Bound"]]
        same(valid, ["r99"])


def links(f):
    """a gateway is linked to the services of its routes, also in the web UI's routes"""
    server = guarded_server(f)
    register(server, {"Service": "gw", "Kind": "api-gateway"})
    for name in "web", "db":
        register(server, {"Service": name})
        register(server, sidecar(name))
    write_gateway(server, HTTP, TCP)
    write_route(server, "a", "web", Hostnames=["a.example"])
    write_route(server, "b", "web", Hostnames=["b.example"])
    write_tcp_route(server, "old", "db")
    write_tcp_route(server, "new", "loser")

    def linked(secret):
        rows = server.call("GET", f"catalog/gateway-services/gw?token={secret}")
        return [(one["Service"]["Name"], one["Port"], one.get("Hosts")) for one in rows]

    same(linked(MASTER), [("db", 22, None), ("web", 80, ["a.example", "b.example"])])
    reader = acls.token_with_rules(server, "reader", 'service_prefix "" { policy = "read" }')
    same(linked(reader["SecretID"]), [("db", 22, None), ("web", 80, None)])
    summaries = manage(server, "GET", "internal/ui/gateway-services-nodes/gw")
    addresses = [one["GatewayConfig"].get("Addresses") for one in summaries]
    same(addresses, [None, ["a.example:80", "b.example:80"]])

    topology = "internal/ui/service-topology/"
    upstreams = manage(server, "GET", topology + "gw?kind=api-gateway")["Upstreams"]
    same([one["Name"] for one in upstreams], ["db", "web"])
    callers = manage(server, "GET", topology + "web?kind=")["Downstreams"]
    same([one["Name"] for one in callers], ["gw"])
    same(manage(server, "GET", topology + "loser?kind=")["Downstreams"] or [], [])

    # Unlike an ingress gateway, a route never makes the entry of a service fail.
    write_entry(server, "service-defaults", "db", Protocol="http")
    write_entry(server, "service-splitter", "db", Splits=[{"Weight": 100}])
    same(reasons(manage(server, "GET", "config/tcp-route/old"))[0], "InvalidDiscoveryChain")


run_cases(status, compare_and_set, replicated, own_read, many, links)
