"""Three real Envoys as transparent proxies, each in a namespace with redirection.

The steps hold for our agents and for Consul 1.14.3. web calls api by HTTP, and db by TCP.
"""

import contextlib
import http.client
import shutil
import socket
import ssl

from harness import acls, network
from harness.acls import MASTER, manage
from harness.comparisons import same
from harness.envoy_bootstraps import PLAIN, at, dynamic_resources, servers_cluster
from harness.envoys import NEWEST, OLDEST, PORTS, Backend, Envoy, fetch, isolate, program
from harness.federation import Federation
from harness.namespaces import GATE, Namespace
from harness.settling import settle
from harness.tap import Tap
from harness.waits import soon, wait_for

AGENTS, NODE = "10.78.1", "k1-virtual"
SERVICE_PORT, PUBLIC_PORT, PROBE_PORT = 8080, 20000, 20300
CLUSTER_IPS = {"web": "198.51.100.1", "api": "198.51.100.2", "db": "198.51.100.3"}
FAILS = "fails"


class Pod(Envoy):
    OPTIONS = (*Envoy.OPTIONS, "--drain-time-s", "1")

    def __init__(self, mesh, name, which, **proxy):
        self.mesh, self.name, self.admin, self.space = mesh, name, 19000, Namespace()
        self.register(proxy)
        agent, node = mesh.agent, "" if mesh.has_client else NODE
        token = acls.token(agent, ServiceIdentities=[{"ServiceName": name}])["SecretID"]
        flags = f"-http-addr={agent.host}:8500", f"-token={token}", f"-node-name={node}"
        self.space.redirect(f"-proxy-id={name}-proxy", *flags)
        servers = servers_cluster([agent.address], PLAIN, self.space.address, "")
        bootstrap = {
            "admin": at("127.0.0.1", self.admin),
            "node": {"id": name + "-proxy", "cluster": name, "metadata": {"node_name": node}},
            "static_resources": {"clusters": [servers]},
            "dynamic_resources": dynamic_resources(token),
        }
        with self.space.entered():
            Backend(name, SERVICE_PORT, "0.0.0.0")
            self.run(mesh, which, bootstrap)

    def register(self, settings):
        cluster_ip = {"virtual": {"Address": CLUSTER_IPS[self.name], "Port": 80}}
        service = {
            "Address": self.space.address,
            "Port": SERVICE_PORT,
            "TaggedAddresses": cluster_ip,
        }
        probe = {"Path": "/up", "LocalPathPort": SERVICE_PORT, "ListenerPort": PROBE_PORT}
        settings |= {"DestinationServiceName": self.name, "LocalServicePort": SERVICE_PORT}
        settings |= {"Mode": "transparent", "Expose": {"Paths": [probe]}}
        settings["DestinationServiceID"] = self.name
        proxy = service | {"Kind": "connect-proxy", "Port": PUBLIC_PORT, "Proxy": settings}
        for name, row in (self.name, service), (self.name + "-proxy", proxy):
            if self.mesh.has_client:
                manage(self.mesh.agent, "PUT", "agent/service/register", row | {"Name": name})
            else:
                body = {"Node": NODE, "Address": "192.0.2.1", "Service": row | {"Service": name}}
                manage(self.mesh.agent, "PUT", "catalog/register", body)

    def virtual_address(self):
        path = "catalog/connect/" + self.name
        rows = wait_for("the proxy's row", lambda: manage(self.mesh.agent, "GET", path))
        return rows[0]["ServiceTaggedAddresses"]["consul-virtual"]["Address"]

    def call(self, address, port=80):
        """Returns the name of the backend that answers the pod's service, or FAILS."""
        with self.space.entered():
            status, body = fetch(port, host=address)
        return body if status == 200 else FAILS

    def stats(self, pattern):
        with self.space.entered():
            return super().stats(pattern)

    def wait_for_chain(self, address, is_there=True):
        def has_chain():
            with self.space.entered():
                dump = fetch(self.admin, "/config_dump?resource=dynamic_listeners")[1]
            return f'"{address}"' in dump

        soon(has_chain, is_there)
        soon(lambda: set(self.stats("listener_manager.total_.*(warm|drain)ing").values()), {0})


class TransparentMesh:
    """A server with ACLs that deny. The proxies are at a client agent, or only in the catalog."""

    def __init__(self, f, kind, has_client):
        self.f, self.kind, self.has_client = f, kind, has_client
        self.envoys, self.bootstrap = [], {}

    def start(self):
        """the proxies start"""
        settings = acls.settings() | {"connect": {"enabled": True}, "ports": {"grpc": PLAIN}}
        settings["enable_central_service_config"] = True
        self.agent = self.f.server(self.kind, "s1", "dc1", **settings)
        if self.has_client:
            self.agent = self.f.client(self.kind, "c1", "dc1", **settings)
        settle(*self.f.agents, token=MASTER)
        wait_for("a leaf", lambda: manage(self.agent, "GET", "agent/connect/ca/leaf/first"))
        self.entry("service-defaults", "api", Protocol="http")
        self.intend("api", "allow")
        self.intend("db", "allow")
        self.outside = Backend("outside", next(PORTS), "0.0.0.0")
        self.api = Pod(self, "api", OLDEST)
        self.db = Pod(self, "db", OLDEST, TransparentProxy={"DialedDirectly": True})
        self.web = Pod(self, "web", NEWEST if self.has_client else OLDEST)
        for pod in self.envoys:
            with pod.space.entered():
                pod.wait_until_ready()

    def entry(self, kind, name, **fields):
        manage(self.agent, "PUT", "config", {"Kind": kind, "Name": name, **fields})

    def intend(self, name, action):
        self.entry("service-intentions", name, Sources=[{"Name": "web", "Action": action}])

    def expect(self, wanted, *target):
        soon(lambda: self.web.call(*target), wanted)


def by_address(mesh):
    """a service is reached by its virtual address and its ClusterIP, on any port"""
    for pod in mesh.api, mesh.db:
        mesh.expect(pod.name, pod.virtual_address())
        mesh.expect(pod.name, CLUSTER_IPS[pod.name], 4321)


def directly(mesh):
    """a pod's own address needs DialedDirectly and an intention, but a probe passes"""
    mesh.expect("db", mesh.db.space.address, SERVICE_PORT)
    same(mesh.web.call(mesh.api.space.address, SERVICE_PORT), FAILS)
    same(mesh.api.call(mesh.db.space.address, SERVICE_PORT), FAILS)
    same(fetch(SERVICE_PORT, host=mesh.db.space.address)[0], 0)
    soon(lambda: fetch(PROBE_PORT, "/up", host=mesh.db.space.address), (200, "db"))


def passthrough(mesh):
    """other hosts are reached, unless MeshDestinationsOnly is set"""
    mesh.expect("outside", GATE, mesh.outside.port)
    for is_closed in True, False:
        entry = {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": is_closed}}
        manage(mesh.agent, "PUT", "config", entry)
        mesh.expect(FAILS if is_closed else "outside", GATE, mesh.outside.port)
        same(mesh.web.call(CLUSTER_IPS["api"]), "api")


def lasting_connections(mesh):
    """connections stay open while another upstream goes and comes"""
    targets = (
        (CLUSTER_IPS["db"], 80),
        (mesh.db.space.address, SERVICE_PORT),
        (GATE, mesh.outside.port),
    )
    links = [http.client.HTTPConnection(*target, timeout=20) for target in targets]

    def answer(link):
        with mesh.web.space.entered():
            link.request("GET", "/")
        return link.getresponse().read(), link.sock.getsockname()

    first = [answer(link) for link in links]
    for action in "deny", "allow":
        mesh.intend("api", action)
        mesh.web.wait_for_chain(CLUSTER_IPS["api"], action == "allow")
        same([answer(link) for link in links], first)
    mesh.expect("api", CLUSTER_IPS["api"])
    for link in links:
        link.close()


def denied(mesh):
    """a denied virtual address fails; only under Consul does Envoy try to connect to it"""
    address, attempts = mesh.db.virtual_address(), "original-destination.upstream_cx_total"
    mesh.intend("db", "deny")
    mesh.web.wait_for_chain(address, is_there=False)
    (before,) = mesh.web.stats(attempts).values()
    same(mesh.web.call(address), FAILS)
    if mesh.kind == "ours":
        same(mesh.web.call("127.0.0.1", 15001), FAILS)
    (after,) = mesh.web.stats(attempts).values()
    same(after - before, 0 if mesh.kind == "ours" else 1)


def local_port(mesh):
    """an upstream with a local port is served only there"""
    mesh.web.register({"Upstreams": [{"DestinationName": "api", "LocalBindPort": 9000}]})
    mesh.expect("api", "127.0.0.1", 9000)
    mesh.expect(FAILS, mesh.api.virtual_address())


def client_hello(name):
    """Returns the first bytes of a caller that uses TLS of its own."""
    sent = ssl.MemoryBIO()
    link = ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), sent, server_hostname=name)
    with contextlib.suppress(ssl.SSLWantReadError):
        link.do_handshake()
    return sent.read()


def permissive(mesh):
    """permissive mode admits plain callers, while intentions still judge those in the mesh"""
    manage(mesh.agent, "PUT", "config", {"Kind": "mesh", "AllowEnablingPermissiveMutualTLS": True})
    mesh.entry("proxy-defaults", "global", MutualTLSMode="permissive")
    for pod in mesh.api, mesh.db:
        soon(lambda pod=pod: fetch(SERVICE_PORT, host=pod.space.address), (200, pod.name))
        same(fetch(PUBLIC_PORT, host=pod.space.address)[0], 0)
    mesh.intend("db", "allow")
    mesh.web.wait_for_chain(mesh.db.space.address)
    mesh.expect("db", mesh.db.space.address, SERVICE_PORT)
    counter = "permissive_public_listener.*downstream_cx_total"
    (before,) = mesh.db.stats(counter).values()
    with socket.create_connection((mesh.db.space.address, SERVICE_PORT)) as link:
        link.sendall(client_hello("db.service.consul"))
        soon(lambda: list(mesh.db.stats(counter).values()), [before + 1])
    mesh.expect("api", "127.0.0.1", 9000)
    mesh.intend("api", "deny")
    mesh.expect(FAILS, "127.0.0.1", 9000)
    mesh.entry("service-defaults", "db", MutualTLSMode="strict")
    soon(lambda: fetch(SERVICE_PORT, host=mesh.db.space.address)[0], 0)
    same(fetch(SERVICE_PORT, host=mesh.api.space.address), (200, "api"))


def accepted(mesh):
    """no Envoy has rejected an update, and no daemon has crashed"""
    for pod in mesh.envoys:
        same(set(pod.stats("update_rejected").values()), {0})
        if mesh.kind == "ours":
            same(pod.complaints(), [])
    mesh.f.check_no_crash()


STEPS = by_address, directly, passthrough, lasting_connections, denied, local_port, accepted
# Permissive mode came with Consul 1.16.
OUR_STEPS = *STEPS[:-1], permissive, accepted


def steps_run(tap, mesh, steps):
    place = "at an agent" if mesh.has_client else "without an agent"
    for step in TransparentMesh.start, *steps:
        if not tap.test(f"{place}: {step.__doc__}", step, mesh):
            tap.note("\n".join(agent.logged()[-1000:] for agent in mesh.f.agents))
            break
    for pod in mesh.envoys:
        pod.stop()


def main(kind, *further, steps=STEPS):
    """`further` are cases that set up all that they need."""
    for which in OLDEST, NEWEST:
        program(which)  # while there is a network
    with Tap() as tap:
        if not isolate(tap, "transparent proxies"):
            return
        if not shutil.which("iptables-restore"):
            tap.skip("transparent proxies", "needs iptables")
            return
        network.run("ip", "address", "add", AGENTS + ".254/24", "dev", "lo")
        for first, has_client in (1, False), (11, True):
            with Federation(network.Loopback(AGENTS), first) as f:
                steps_run(tap, TransparentMesh(f, kind, has_client), steps)
        for case in further:
            tap.test(case.__doc__, case)
