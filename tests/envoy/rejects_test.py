#!/usr/bin/env python3
"""One bad value harms only itself: what Envoy cannot take is left out, and what it rejects all
the same is held back alone. Both are conditions.

To provoke rejections, the bootstraps allow only small patterns.
"""

from types import SimpleNamespace

from gateway_setup import HOSTS, gateway, second_datacenter
from rejections import DENIED, TOO_LONG, limit_patterns, restart, run, shows, why

from harness import api
from harness.acls import manage
from harness.comparisons import contains, same
from harness.envoys import (
    NEWEST,
    OLDEST,
    PORTS,
    Backend,
    Instance,
    answers,
    fetch,
    main,
    no_complaints,
)
from harness.waits import soon

ODD = {"name": "api2.test", "octal": "010.0.0.1", "zone": "fe80::1%eth9", "url": "http://a:1"}
HOST = HOSTS[OLDEST]


def put(agent, node, **service):
    body = {"Node": node, "Address": "127.0.0.1", "Service": {"ID": node, "Port": 1, **service}}
    manage(agent, "PUT", "catalog/register", body)


def put_proxy(agent, node, service, **fields):
    proxy = {"DestinationServiceName": service}
    put(agent, node, Kind="connect-proxy", Service=service + "-proxy", Proxy=proxy, **fields)


def remove(agent, *nodes):
    for node in nodes:
        manage(agent, "PUT", "catalog/deregister", {"Node": node})


def has_endpoint(envoy, address):
    soon(lambda: f"::{address}::" in fetch(envoy.admin, "/clusters")[1], True)


def prepare(stage):
    limit_patterns(stage, 250)
    for name in "api", "db":
        stage.entry("service-defaults", name, Protocol="http")
    mesh = SimpleNamespace(api=Instance(stage, "api").start(OLDEST), port=next(PORTS))
    mesh.db, mesh.outside = Backend("db"), Backend("outside")
    api.register(stage.agent, "db", "127.0.0.1", Port=mesh.db.port)
    stage.entry("terminating-gateway", "terminating", Services=[{"Name": "db"}])
    services = [{"Name": name, "Hosts": [name + ".test"]} for name in ("api", "db")]
    listener = {"Port": mesh.port, "Protocol": "http", "Services": services}
    stage.entry("ingress-gateway", "ingress", Listeners=[listener])
    mesh.web = Instance(stage, "web", ["api", "db"]).start(NEWEST)
    mesh.exit = gateway(stage, "terminating", NEWEST, linked=["db"])
    mesh.entrance = gateway(stage, "ingress", OLDEST)
    for source in "web", "ingress":
        for destination in "api", "db":
            stage.allow(source, destination)
    for name in "api", "db":
        reach(mesh, name, (200, name))
    return mesh


def reach(mesh, name, wanted, path="/"):
    """Wait for this answer at the sidecar of web, and at the ingress gateway."""
    answers(mesh.web.to[name], wanted, path)
    answers(mesh.port, wanted, path, headers={"Host": name + ".test"}, host=HOST)


def odd_addresses(stage, mesh):
    """instances with odd addresses are left out, and a failed one still loses its traffic"""
    for node, address in ODD.items():
        put_proxy(stage.agent, node, "api", Address=address, Weights={"Passing": 65535})
    put_proxy(stage.agent, "port", "api", Port=70000)
    mesh.api.set_health("fail")
    reach(mesh, "api", (503, "no healthy upstream"))
    mesh.api.set_health("pass")
    reach(mesh, "api", (200, "api"))
    reach(mesh, "db", (200, "db"))
    shows(
        stage, "proxy-omits", *(f"{node} of the service api is omitted" for node in (*ODD, "port"))
    )
    seen = run(stage, "status")[0]
    for proxy in "web-sidecar-proxy of service web", "of service ingress":
        contains(next(c["Cause"] for c in seen["Warnings"] if "api2.test" in c["Cause"]), proxy)
    assert "proxy-omits" in why(stage, "api")
    assert "proxy-omits" not in why(stage, "db") | why(stage, "api", mesh.api.secret)
    remove(stage.agent, *ODD, "port")
    shows(stage, "proxy-omits")


def localhost(stage, mesh):
    """localhost will do as the address of a sidecar, and of its service"""
    sidecar = mesh.api.definition["Connect"]["SidecarService"]
    sidecar.update(Address="localhost", Port=next(PORTS))
    sidecar["Proxy"].update(LocalServiceAddress="localhost", LocalServicePort=mesh.outside.port)
    mesh.api.register()
    reach(mesh, "api", (200, "outside"))
    del sidecar["Proxy"]["LocalServicePort"]
    mesh.api.register()
    reach(mesh, "api", (200, "api"))


def behind_a_gateway(stage, mesh):
    """a terminating gateway leaves out what is neither an address nor a name"""
    put(stage.agent, "octal", Service="db", Address="010.0.0.1")
    put(stage.agent, "port", Service="db", Address="db.test", Port=70000)
    api.register(stage.agent, "db", "127.0.0.1", Port=mesh.outside.port)
    reach(mesh, "db", (200, "outside"))
    shows(stage, "proxy-omits", "octal of the service db", "port of the service db")
    remove(stage.agent, "octal", "port")
    api.register(stage.agent, "db", "127.0.0.1", Port=mesh.db.port)
    reach(mesh, "db", (200, "db"))


def other_datacenter(stage, mesh):
    """odd WAN addresses are left out, and a mesh gateway leaves out odd instances"""
    far = second_datacenter(stage)
    for node, address, port in ("good", "127.0.2.1", 1), ("bad", "far.test", 2):
        tagged = {"TaggedAddresses": {"wan": {"Address": address, "Port": port}}}
        put_proxy(far, node, "far", **tagged)
        tagged["TaggedAddresses"]["wan"]["Port"] += 10
        put(far, node + "-gateway", Kind="mesh-gateway", Service="mesh", **tagged)
    for name in "connect/far", "service/mesh":
        path = f"health/{name}?dc=dc2"
        soon(lambda p=path: b"far.test" in api.get(stage.agent, p, mesh.web.secret).body, True)
    put_proxy(stage.agent, "name", "api", Address="api2.test")
    upstreams = mesh.web.definition["Connect"]["SidecarService"]["Proxy"]["Upstreams"]
    for name, mode in ("far", "none"), ("beyond", "remote"):
        upstreams.append({"DestinationName": name, "Datacenter": "dc2"})
        upstreams[-1].update(LocalBindPort=next(PORTS), MeshGateway={"Mode": mode})
    mesh.web.register()
    has_endpoint(mesh.web.envoy, "127.0.2.1:1")
    has_endpoint(mesh.web.envoy, "127.0.2.1:11")
    envoy = gateway(stage, "mesh", NEWEST)
    port = mesh.api.definition["Connect"]["SidecarService"]["Port"]
    has_endpoint(envoy, f"127.0.0.1:{port}")
    envoy.stop()
    del upstreams[2:]
    mesh.web.register()
    remove(stage.agent, "name")
    shows(stage, "proxy-omits")


def quiet(stage, mesh):
    """so far, no Envoy has rejected anything"""
    no_complaints(stage)


def route(stage, name, match, rewrite):
    routes = [{"Match": {"HTTP": match}, "Destination": rewrite}]
    stage.entry("service-router", name, Routes=routes)


def routes(stage, mesh):
    """the rejected routes of one service hold back no others, also after a restart"""
    route(stage, "api", {"PathRegex": TOO_LONG}, {})
    route(stage, "db", {"PathPrefix": "/moved"}, {"Service": "api"})
    reach(mesh, "db", (200, "api"), "/moved")
    same(fetch(mesh.web.to["api"]), (200, "api"))
    shows(stage, "proxy-rejects", "Envoy rejects api: ", f"Envoy rejects {mesh.port}: ")
    same(run(stage, "status")[1], 1)
    assert "proxy-rejects" in why(stage, "web") & why(stage, "api")
    restart(mesh.web, NEWEST)
    reach(mesh, "db", (200, "api"), "/moved")
    manage(stage.agent, "DELETE", "config/service-router/api")
    reach(mesh, "api", (200, "api"))
    shows(stage, "proxy-rejects")


def two_faulty(stage, mesh):
    """two services with rejected routes on one port hold back no third"""
    stage.entry("service-defaults", "third", Protocol="http")
    services = [{"Name": name, "Hosts": [name + ".test"]} for name in ("api", "db", "third")]
    listener = {"Port": mesh.port, "Protocol": "http", "Services": services}
    for name in "db", "third":
        route(stage, name, {"PathRegex": TOO_LONG}, {})
    stage.entry("ingress-gateway", "ingress", Listeners=[listener])
    route(stage, "api", {"PathPrefix": "/moved"}, {"Service": "db"})
    answers(mesh.port, (200, "db"), "/moved", headers={"Host": "api.test"}, host=HOST)
    for name in "api", "db", "third":
        manage(stage.agent, "DELETE", "config/service-router/" + name)
    reach(mesh, "db", (200, "db"))
    shows(stage, "proxy-rejects")


def intend(stage, web, ingress):
    sources = [{"Name": "web", **web}, {"Name": "ingress", "Action": ingress}]
    stage.entry("service-intentions", "api", Sources=sources)


def rules(stage, mesh):
    """after rejected rules, sources with patterns are denied and later denials take effect"""
    allow = {"Action": "allow", "HTTP": {"PathPrefix": "/"}}
    patterned = {"Permissions": [{"Action": "deny", "HTTP": {"PathRegex": TOO_LONG}}, allow]}
    outsider = {"headers": {"Host": "api.test"}, "host": HOST}
    intend(stage, patterned, "deny")
    reach(mesh, "api", DENIED)
    intend(stage, patterned, "allow")
    answers(mesh.port, (200, "api"), **outsider)
    same(fetch(mesh.web.to["api"]), DENIED)
    shows(stage, "proxy-rejects", "Envoy rejects intentions:http:api: ")
    intend(stage, {"Permissions": [allow]}, "allow")
    reach(mesh, "api", (200, "api"))
    shows(stage, "proxy-rejects")


def no_rules(stage, mesh):
    """an Envoy that starts, and rejects all rules that allow, denies everybody"""
    limit_patterns(stage, 1)
    restart(mesh.api, NEWEST)
    reach(mesh, "api", DENIED)
    shows(stage, "proxy-rejects", "Envoy rejects intentions:http:api: ")
    mesh.api.envoy.stop()
    shows(stage, "proxy-rejects")


def logs(stage, mesh):
    """listeners whose access logs are rejected come without them"""
    proxy = mesh.web.definition["Connect"]["SidecarService"]["Proxy"]
    proxy["AccessLogs"] = {"Enabled": True, "Type": "file", "Path": "/nonexistent/access.log"}
    port = proxy["Upstreams"][1]["LocalBindPort"] = next(PORTS)
    mesh.web.register()
    answers(port, (200, "db"))
    shows(stage, "proxy-rejects", *(f"rejects {x}:" for x in ("api", "db", "public_listener")))
    del proxy["AccessLogs"]
    mesh.web.register()
    shows(stage, "proxy-rejects")


def refused(stage, mesh):
    """a configuration that cannot be built is a condition until it is corrected"""
    proxy = mesh.web.definition["Connect"]["SidecarService"]["Proxy"]
    proxy["Config"] = {"envoy_local_cluster_json": "{}"}
    mesh.web.register()
    shows(stage, "proxy-rejects", "is not updated: envoy_local_cluster_json")
    del proxy["Config"]
    mesh.web.register()
    shows(stage, "proxy-rejects")


def stop(stage, mesh):
    """no condition is left"""
    shows(stage, "proxy-omits")
    shows(stage, "proxy-rejects")
    for envoy in stage.envoys:
        envoy.stop()


if __name__ == "__main__":
    addresses = (odd_addresses, localhost, behind_a_gateway, other_datacenter, quiet)
    main((*addresses, routes, two_faulty, rules, no_rules, logs, refused, stop), prepare)
