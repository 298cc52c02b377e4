#!/usr/bin/python3
"""Upgrades a mesh of 19.1.0 one agent at a time, while its real Envoys carry traffic.

The service front, at the client c1, calls api by HTTP and store by TCP, both at the client c2.
The service guest, at c1, has the same upstreams, and is the one that gets denied.
"""

import http.client

from rolling_upgrades import RELEASE_19_1, InstanceSampler, check_writes, levels, upgrade

from harness import network, sharing
from harness.acls import MASTER
from harness.background import Loop
from harness.cases import logs_on_failure, run_steps
from harness.clusters import Federation
from harness.comparisons import contains, same
from harness.envoy_bootstraps import PLAIN, TLS
from harness.envoys import (
    NEWEST,
    OLDEST,
    Envoy,
    EnvoyCluster,
    Instance,
    answers,
    fetch,
    isolate,
    no_complaints,
    program,
)
from harness.programs import release
from harness.tap import Tap
from harness.transparent_mesh import AGENTS, FAILS, Pod
from harness.users import Lock, TolerantWriter
from harness.waits import soon, wait_for

HOST = AGENTS + ".254"
UPSTREAMS = "api", "store"


class UpgradedMesh(EnvoyCluster):
    def settings(self, role, **acl):
        grace = {"restart_grace": "5m"} if role == "c" else {}
        return super().settings(role, **acl) | grace | {"ports": {"grpc": PLAIN, "grpc_tls": TLS}}

    def upgrade(self, agent):
        upgrade(agent, self.f.agents, self.writers, MASTER)
        check_denial(self)
        for loop in self.traffic:
            loop.check()


class ReachableInstance(Instance):
    """Its sidecar has an address that pods can reach from their namespaces."""

    def register(self):
        self.definition["Connect"]["SidecarService"]["Address"] = HOST
        super().register()

    def start(self, which):
        # The agents' certificates do not name their addresses.
        flags = "-sidecar-for=" + self.id, "-tls-server-name=localhost"
        self.envoy = Envoy(self.stage, self.agent, self.id, which, self.secret, *flags)
        return self


def traffic(name, port):
    """Returns a loop that calls an upstream on new connections, and on one that stays open."""
    link = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    link.connect()
    link.auto_open = False

    def call():
        same(fetch(port), (200, name))
        link.request("GET", "/")
        same(link.getresponse().read().decode(), name)

    return Loop("the traffic to " + name, call, rest=0.1)


def check_denial(mesh):
    ports = mesh.guest.to
    for name in UPSTREAMS:
        mesh.allow("guest", name)
        answers(ports[name], (200, name))
        mesh.allow("guest", name, "deny")
    answers(ports["api"], (403, "RBAC: access denied"))
    soon(lambda: fetch(ports["store"])[0], 0)


def starts(mesh):
    """a mesh of 19.1.0 carries traffic"""
    mesh.clients = mesh.agent, mesh.client("c2")
    same(levels(mesh.agent, MASTER), {"20"})
    mesh.entry("service-defaults", "api", Protocol="http")
    for name, which in zip(UPSTREAMS, (NEWEST, OLDEST), strict=True):
        mesh.allow("front", name)
        ReachableInstance(mesh, name, agent=mesh.clients[1]).start(which)
    front = ReachableInstance(mesh, "front", UPSTREAMS).start(NEWEST)
    mesh.guest = ReachableInstance(mesh, "guest", UPSTREAMS).start(OLDEST)
    for name, port in front.to.items():
        answers(port, (200, name))
    mesh.traffic = [traffic(name, port) for name, port in front.to.items()]
    mesh.writers = [TolerantWriter(client, 0.05, "w", "dc1") for client in mesh.clients]
    mesh.sampler = InstanceSampler(mesh.f.agents, "connect/api", {"api-sidecar-proxy"}, MASTER)
    mesh.lock = Lock(mesh.agent)


def client_first(mesh):
    """traffic goes on, and a denial acts, with a new client under old servers"""
    mesh.upgrade(mesh.clients[0])


def mixed_servers(mesh):
    """the same holds with servers of both releases, which refuse the mode transparent"""
    for server in mesh.servers[:2]:
        mesh.upgrade(server)
    entry = {"Kind": "service-defaults", "Name": "web", "Mode": "transparent"}
    answer = sharing.ask(mesh.agent, "PUT", "config", entry, caller=sharing.DIRECT)
    assert answer.status >= 400, answer.body
    contains(answer.body.decode(), mesh.servers[2].name)


def client_last(mesh):
    """the same holds with an old client under new servers, and after its upgrade"""
    mesh.upgrade(mesh.servers[2])
    mesh.upgrade(mesh.clients[1])
    soon(lambda: levels(mesh.agent, MASTER), {"22"})


def check_transparent(mesh, name, agent):
    mesh.agent, mesh.has_client = agent, agent in mesh.clients
    mesh.allow(name, "api")
    pod = Pod(mesh, name, OLDEST)
    address = wait_for("the address of api", lambda: agent.dig("+short", "api.virtual.consul"))
    soon(lambda: pod.call(address), "api")
    mesh.allow(name, "api", "deny")
    soon(lambda: pod.call(address), FAILS)


def transparent(mesh):
    """a transparent proxy at a client then reaches a service that 19.1.0 has registered"""
    check_transparent(mesh, "web", mesh.clients[0])


def without_agent(mesh):
    """so does a proxy without an agent"""
    check_transparent(mesh, "db", mesh.follower())


def nothing_lost(mesh):
    """no request, connection, write, instance or lock was lost"""
    for loop in mesh.traffic:
        loop.finish()
        print(f"# figure: {loop.name} had {2 * loop.count} requests", flush=True)
    for writer in mesh.writers:
        check_writes(writer, mesh.servers, MASTER)
    mesh.sampler.finish()
    mesh.lock.renew()


def nothing_drained(mesh):
    """no Envoy has changed a listener, whose connections it would close after its drain time"""
    for envoy in mesh.envoys:
        if not isinstance(envoy, Pod):
            counts = envoy.stats("listener_manager.listener_(modified|removed)")
            assert set(counts.values()) == {0}, f"{envoy.name}: {counts}"


STEPS = (
    starts,
    client_first,
    mixed_servers,
    client_last,
    transparent,
    without_agent,
    nothing_lost,
    no_complaints,
    nothing_drained,
)


def main():
    Envoy.bootstrapper = earlier = release(RELEASE_19_1)
    for which in OLDEST, NEWEST:
        program(which)  # while there is a network
    with Tap() as tap:
        if not isolate(tap, "the upgrade of a mesh"):
            return
        network.run("ip", "address", "add", HOST + "/24", "dev", "lo")
        with Federation(network.Loopback(AGENTS)) as f, logs_on_failure(f):
            mesh = UpgradedMesh(f, kind=earlier)
            try:
                run_steps(tap, STEPS, mesh)
            finally:
                for envoy in mesh.envoys:
                    envoy.stop()


main()
