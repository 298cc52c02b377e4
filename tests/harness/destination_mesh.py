"""web calls hosts outside the catalog, through its transparent proxy and a terminating gateway.

The gateway has a namespace of its own, with the mocks of those hosts, which say "outside". A call
that passes through the proxy instead ends at a mock of the test's namespace, which says "direct".
The steps hold for our agents and for Consul 1.14.3, except where they say so.
"""

import socket
import ssl
import threading
from pathlib import Path

from harness import acls, destinations
from harness.acls import manage
from harness.comparisons import same
from harness.envoy_bootstraps import PLAIN, at, dynamic_resources, servers_cluster
from harness.envoys import NEWEST, OLDEST, Backend, Envoy, fetch
from harness.namespaces import GATE, Namespace
from harness.programs import run
from harness.transparent_mesh import CLUSTER_IPS, FAILS, NODE, accepted
from harness.waits import soon

HOST, ADDRESS = "localhost", "203.0.113.7"  # as the gateway reaches the mocks
DIRECT_PORTS = iter(range(7000, 8000, 10))


class Greeter:
    """Says its name to each caller, after a TLS handshake if it has a certificate."""

    def __init__(self, name, host, port, pem=None):
        self.name, self.pem, self.socket = name, pem, socket.create_server((host, port))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            threading.Thread(target=self.greet, args=self.socket.accept()[:1], daemon=True).start()

    def greet(self, link):
        try:
            if self.pem:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(self.pem)
                link = context.wrap_socket(link, server_side=True)
            link.sendall(self.name.encode())
        except OSError:
            pass  # the caller has given up
        link.close()


class Gateway(Envoy):
    def __init__(self, mesh):
        self.name, self.admin, self.space = "exit", 19000, Namespace()
        run(*self.space.prefix, "ip", "address", "add", ADDRESS, "dev", "lo")
        names = "by-address", "by-name", "by-host", "a-address", "a-name", "a-host"
        mesh.entry("terminating-gateway", "exit", Services=[{"Name": name} for name in names])
        row = {"Kind": "terminating-gateway", "Address": self.space.address, "Port": 8443}
        if mesh.has_client:
            manage(mesh.agent, "PUT", "agent/service/register", row | {"Name": "exit"})
        else:
            body = {"Node": NODE, "Address": "192.0.2.1", "Service": row | {"Service": "exit"}}
            manage(mesh.agent, "PUT", "catalog/register", body)
        rules = 'service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }'
        token = acls.token_with_rules(mesh.agent, "exit", rules)["SecretID"]
        servers = servers_cluster([mesh.agent.address], PLAIN, self.space.address, "")
        metadata = {"node_name": "" if mesh.has_client else NODE}
        bootstrap = {
            "admin": at("127.0.0.1", self.admin),
            "node": {"id": "exit", "cluster": "exit", "metadata": metadata},
            "static_resources": {"clusters": [servers]},
            "dynamic_resources": dynamic_resources(token),
        }
        with self.space.entered():
            self.run(mesh, OLDEST if mesh.has_client else NEWEST, bootstrap)

    def stats(self, pattern):
        with self.space.entered():
            return super().stats(pattern)


def greeting(mesh, host, port, tls_name=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    try:
        with mesh.web.space.entered(), socket.create_connection((host, port), 10) as link:
            if tls_name is None:
                return link.recv(100).decode() or FAILS
            with context.wrap_socket(link, server_hostname=tls_name) as secured:
                return secured.recv(100).decode() or FAILS
    except OSError:
        return FAILS


def page(mesh, host, path="/", address=GATE):
    """Returns the body of a page, or else its status."""
    with mesh.web.space.entered():
        status, body = fetch(mesh.http, path, headers={"Host": host}, host=address)
    return body if status == 200 else status


def allow(mesh, name, port, *addresses, **fields):
    destinations.write(mesh.agent, name, port, *addresses, **fields)
    mesh.intend(name, "allow")


def gateway_start(mesh):
    """a terminating gateway starts"""
    first = next(DIRECT_PORTS)
    mesh.tcp, mesh.tls, mesh.http = range(first, first + 3)
    pem = Path(mesh.f.folder, "mock.pem")
    key = "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pem
    run("openssl", "req", "-x509", "-subj", "/CN=mock", *key, "-out", pem)
    run("ip", "address", "replace", ADDRESS, "dev", "lo")
    Greeter("direct", "0.0.0.0", mesh.tcp)
    Greeter("direct", "0.0.0.0", mesh.tls, pem)
    Backend("direct", mesh.http, "0.0.0.0")
    with Gateway(mesh).space.entered():
        Greeter("outside", ADDRESS, mesh.tcp)
        Greeter("outside", "127.0.0.1", mesh.tls, pem)
        mesh.pages = Backend("outside", mesh.http, "0.0.0.0")


def by_address(mesh):
    """an IP address is reached through the gateway, at its port alone"""
    soon(lambda: greeting(mesh, ADDRESS, mesh.tcp), "direct")
    allow(mesh, "by-address", mesh.tcp, ADDRESS)
    soon(lambda: greeting(mesh, ADDRESS, mesh.tcp), "outside")
    same(greeting(mesh, ADDRESS, mesh.tls, HOST), "direct")
    same(greeting(mesh, GATE, mesh.tcp), "direct")


def by_tls_name(mesh):
    """a TLS name is reached through the gateway, and other names pass through"""
    allow(mesh, "by-name", mesh.tls, HOST)
    soon(lambda: greeting(mesh, GATE, mesh.tls, HOST), "outside")
    same(greeting(mesh, GATE, mesh.tls, "other.test"), "direct")


def by_host(mesh):
    """a Host is reached through the gateway, which judges each request"""
    allow(mesh, "by-host", mesh.http, HOST, ADDRESS, Protocol="http")
    soon(lambda: page(mesh, HOST), "outside")
    same(mesh.pages.last[2]["Host"], HOST)
    soon(lambda: page(mesh, ADDRESS, address=ADDRESS), "outside")
    permissions = [{"Action": "allow", "HTTP": {"PathPrefix": "/open"}}]
    sources = [{"Name": "web", "Permissions": permissions}]
    mesh.entry("service-intentions", "by-host", Sources=sources)
    soon(lambda: page(mesh, HOST), 403)
    same(page(mesh, HOST, "/open"), "outside")


def other_calls(mesh):
    """other calls work as before, except under Consul"""
    is_ours = mesh.kind == "ours"
    for port in mesh.tcp, mesh.tls, mesh.http:
        soon(lambda port=port: mesh.web.call(CLUSTER_IPS["api"], port) == "api", is_ours)
    same(page(mesh, "other.test"), "direct" if is_ours else 404)
    same(page(mesh, f"{HOST}:{mesh.http}", "/open"), "outside" if is_ours else 404)
    same(page(mesh, "other.test", "/open", ADDRESS), "outside" if is_ours else 404)
    same(greeting(mesh, ADDRESS, mesh.tcp), "outside" if is_ours else FAILS)


def twice(mesh):
    """later destinations with the same addresses and ports do no harm; Consul is not asked"""
    if mesh.kind != "ours":
        return
    allow(mesh, "a-address", mesh.tcp, ADDRESS)
    allow(mesh, "a-host", mesh.http, HOST.upper(), ADDRESS, Protocol="http")
    allow(mesh, "a-name", mesh.tls, HOST.upper(), "203.0.113.8")
    mesh.web.wait_for_chain("203.0.113.8")
    same(page(mesh, HOST), 403)
    same(greeting(mesh, GATE, mesh.tls, HOST), "outside")
    for name in "a-address", "a-host", "a-name":
        mesh.intend(name, "deny")


def denied(mesh):
    """a denied destination is an address like any other, which MeshDestinationsOnly closes"""

    def calls():
        by_name = greeting(mesh, GATE, mesh.tls, HOST)
        return greeting(mesh, ADDRESS, mesh.tcp), by_name, page(mesh, HOST, "/open")

    for name in "by-address", "by-name", "by-host":
        mesh.intend(name, "deny")
    soon(calls, ("direct",) * 3)
    closed = {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}}
    manage(mesh.agent, "PUT", "config", closed)
    soon(calls, (FAILS, FAILS, 0))
    mesh.intend("by-host", "allow")
    soon(lambda: (page(mesh, HOST), page(mesh, "other.test")), ("outside", 404))


STEPS = gateway_start, by_address, by_tls_name, by_host, other_calls, twice, denied, accepted
