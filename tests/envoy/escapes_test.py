#!/usr/bin/env python3
"""Upgrades, and connections from before a change of the protocol, do not escape Permissions."""

import http.client
import json
import time
from types import SimpleNamespace

import bootstrap_test
import web_socket
from rbac_test import ask, client_of, own_listener, rule, source
from stage import NEWEST, OLDEST, PORTS, Backend, Envoy, Instance, answers, fetch, main

# isort: split
import views
from acls import manage, soon
from agents import wait_for
from federation import same

HANDSHAKE = "Connection: Upgrade", "Sec-WebSocket-Key: " + web_socket.KEY


def prepare(stage):
    wait_for("a CA", lambda: manage(stage.agent, "GET", "connect/ca/roots")["Roots"])
    return SimpleNamespace(web=client_of(stage, "web"), **vars(bootstrap_test.prepare(stage)))


def permit(stage, name, *rules):
    stage.entry("service-intentions", name, Sources=[source("web", list(rules))])


def gateway_of(stage, name):
    """Put a service behind a terminating gateway. Returns the gateway's port and the SNI."""
    port = next(PORTS)
    views.register(stage.agent, name, "127.0.0.1", Port=Backend(name).port)
    stage.entry("terminating-gateway", "exit", Services=[{"Name": name}])
    service = {"Name": "exit", "Kind": "terminating-gateway", "Address": "127.0.0.1", "Port": port}
    manage(stage.agent, "PUT", "agent/service/register", service)
    rules = 'service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }'
    secret = stage.token("exit", rules)[1]["SecretID"]
    Envoy(stage, stage.agent, "exit", NEWEST, secret, "-gateway=terminating", "-proxy-id=exit")
    domain = manage(stage.agent, "GET", "connect/ca/roots")["TrustDomain"]
    return port, f"{name}.default.dc1.internal.{domain}"


def methods(stage, world):
    """only a GET opens a WebSocket: at a sidecar, a listener of one's own, and a gateway"""
    for name, protocol in ("chat", "http2"), ("legacy", "http"):
        stage.entry("service-defaults", name, Protocol=protocol)
        by_get = rule("allow", PathExact="/open", Methods=["GET"])
        permit(stage, name, by_get, rule("allow", Methods=["POST"]))
    backend, port = web_socket.Http2Backend("chat", next(PORTS)), next(PORTS)
    own = {"envoy_public_listener_json": json.dumps(own_listener(port)), "protocol": "http"}
    Instance(stage, "chat", proxy={"Config": own}, ID="own").start(NEWEST)
    sidecar = Instance(stage, "chat", Port=backend.port).start(OLDEST)

    def status(door, path, method, upgrade="websocket"):
        return world.web.status(
            door[0], path, method, *HANDSHAKE, "Upgrade: " + upgrade, sni=door[1]
        )

    doors = (sidecar.public, None), (port, None), gateway_of(stage, "legacy")
    for door in doors:
        soon(lambda door=door: status(door, "/open", "GET"), 101)
    same([status(door, "/", "GET") for door in doors], [403] * 3)
    for upgrade in "websocket", "WebSocket", "TLS/1.2, websocket":
        same([status(door, "/", "POST", upgrade) for door in doors], [403] * 3)
    same([world.web.status(port, "/", "POST", sni=sni) for port, sni in doors[1:]], [200] * 2)


def offer_of_tls(stage, world):
    """a request that offers an upgrade to TLS passes without the offer, and is still judged"""
    stage.entry("service-defaults", "shop", Protocol="http")
    permit(stage, "shop", rule("allow", PathExact="/"))
    shop = Instance(stage, "shop").start(NEWEST)
    port = Instance(stage, "web", ["shop"]).start(OLDEST).to["shop"]
    answers(port, (200, "shop"))
    offer = {"Connection": "Upgrade", "Upgrade": "TLS/1.2"}
    same(fetch(port, headers=offer), (200, "shop"))
    same(fetch(port, "/admin", headers=offer), (403, "RBAC: access denied"))
    same(world.web.status(shop.public, "/", "GET", *map(": ".join, offer.items())), 200)
    same(shop.backend.last[2]["Upgrade"], None)


def is_closed(link):
    try:
        return ask(link, "/admin") != 200
    except (OSError, http.client.HTTPException):
        return True


def from_tcp(stage, world):
    """a connection from before the change from tcp to http ends within seconds"""
    stage.allow("web", "api")
    links = []
    for which in OLDEST, NEWEST:
        api = Instance(stage, "api", agent=world.strict, ID=which)
        bootstrap_test.Executed(stage, world, api, which, *bootstrap_test.strict_flags(world))
        soon(lambda api=api: world.web.status(api.public, "/admin"), 200)
        links.append(world.web.connect(api.public))
    same([ask(link, "/admin") for link in links], [200] * 2)
    stage.entry("service-defaults", "api", Protocol="http")
    permit(stage, "api", rule("deny", PathPrefix="/admin"), rule("allow", PathPrefix="/"))
    begun = time.monotonic()
    for link in links:
        wait_for("the end of the old connection", lambda link=link: is_closed(link), 30, 0.05)
        link.close()
    print(f"# closed after {time.monotonic() - begun:.1f} s")
    same([world.web.status(api.public, path) for path in ("/", "/admin")], [200, 403])


if __name__ == "__main__":
    main((methods, offer_of_tls, from_tcp), prepare)
