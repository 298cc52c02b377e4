"""A mesh of real Envoys that has each kind of listener, for tests of their statistics."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

import grpc

from harness.envoys import PORTS, Backend, Envoy, answers, fetch
from harness.programs import binary
from harness.waits import soon, wait_for
from harness.xds_client import DOMAIN, connect

SETTINGS = {
    "primary_datacenter": "dc1",
    "enable_central_service_config": True,
    "connect": {"enabled": True, "ca_config": {"cluster_id": DOMAIN[:36], "csr_max_per_second": 0}},
    "ports": {"grpc": 8502},
}
PROTOCOLS = {"web": "http", "db": "tcp", "rpc": "grpc", "site": "http", "queue": "tcp"}
NODE, METHOD = "bare", "/shop.Cart/Add"


class Proxy(Envoy):
    """Registers a proxy, with the server's agent or only in the catalog, and starts its Envoy."""

    def __init__(self, mesh, which, row, has_agent):
        self.mesh, self.row, self.has_agent = mesh, row, has_agent
        self.name, self.admin, server = row["ID"], next(PORTS), mesh.server
        self.register()
        words = [binary(server.kind), "connect", "envoy", "-bootstrap", "-proxy-id=" + self.name]
        words += [f"-http-addr={server.host}:8500", f"-grpc-addr={server.host}:8502"]
        words += [f"-admin-bind=127.0.0.1:{self.admin}", "-envoy-version=1.36.2"]
        if not has_agent:
            words.append("-no-central-config")
        bootstrap = json.loads(subprocess.check_output(words))
        if not has_agent:
            bootstrap["node"]["metadata"]["node_name"] = NODE
        self.run(mesh, which, bootstrap)

    def register(self):
        if self.has_agent:
            self.mesh.server.call("PUT", "agent/service/register", self.row)
        else:
            self.mesh.catalog(self.row)

    def deregister(self):
        if self.has_agent:
            self.mesh.server.call("PUT", "agent/service/deregister/" + self.name)
        else:
            body = {"Node": NODE, "ServiceID": self.name}
            self.mesh.server.call("PUT", "catalog/deregister", body)

    def port_to(self, name):
        upstreams = self.row["Proxy"]["Upstreams"]
        return next(u["LocalBindPort"] for u in upstreams if u["DestinationName"] == name)

    def prometheus(self):
        return fetch(self.admin, "/stats/prometheus")[1]


def grpc_server(port):
    handler = grpc.unary_unary_rpc_method_handler(lambda request, _: request)
    service = grpc.method_handlers_generic_handler("shop.Cart", {"Add": handler})
    server = grpc.server(ThreadPoolExecutor(1), handlers=[service])
    server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    return server


class CountedMesh:
    """The service web calls itself, db and rpc. site and queue are behind a gateway."""

    def __init__(self, f, kind):
        self.f, self.envoys, self.bootstrap, self.proxies = f, [], {}, {}
        self.server = f.server(kind, "s1", "dc1", **SETTINGS)
        far = f.server(kind, "s2", "dc2", wan=self.server, **SETTINGS)
        self.server.wait_for_path("dc2")
        wait_for("a leaf", lambda: self.server.get("/v1/agent/connect/ca/leaf/web"))
        self.ports = {name: Backend(name).port for name in PROTOCOLS if name != "rpc"}
        self.ports["rpc"] = next(PORTS)
        self.grpc_server = grpc_server(self.ports["rpc"])
        self.ingress_ports = {"http": next(PORTS), "tcp": next(PORTS)}
        self.entries_write()
        for name, port in self.ports.items():
            self.catalog({"Name": name, "Port": port})
        gateway = {"Kind": "mesh-gateway", "Name": "far", "Port": next(PORTS)}
        far.call("PUT", "agent/service/register", gateway)

    def close(self):
        self.grpc_server.stop(0)
        for envoy in self.envoys:
            envoy.stop()

    def catalog(self, row):
        service = {key: value for key, value in row.items() if key != "Name"}
        body = {"Node": NODE, "Address": "127.0.0.1", "Service": service | {"Service": row["Name"]}}
        self.server.call("PUT", "catalog/register", body)

    def entry(self, kind, name, **fields):
        self.server.call("PUT", "config", {"Kind": kind, "Name": name, **fields})

    def entries_write(self):
        for name, protocol in PROTOCOLS.items():
            self.entry("service-defaults", name, Protocol=protocol)
        exposed = {"http": {"Name": "web", "Hosts": ["*"]}, "tcp": {"Name": "db"}}
        listeners = [
            {"Port": port, "Protocol": protocol, "Services": [exposed[protocol]]}
            for protocol, port in self.ingress_ports.items()
        ]
        self.entry("ingress-gateway", "ingress", Listeners=listeners)
        linked = [{"Name": "site"}, {"Name": "queue"}]
        self.entry("terminating-gateway", "terminating", Services=linked)
        self.server.call("POST", "query", {"Name": "near", "Service": {"Service": "db"}})

    def intention(self, source, destination, action):
        self.entry("service-intentions", destination, Sources=[{"Name": source, "Action": action}])

    def sidecar(self, which, service, has_agent, **proxy):
        row = {"Kind": "connect-proxy", "Name": service + "-proxy", "ID": service + "-proxy"}
        row["Proxy"] = {"DestinationServiceName": service, "LocalServicePort": self.ports[service]}
        row["Proxy"] |= {"DestinationServiceID": service, **proxy}
        return Proxy(self, which, row | {"Address": "127.0.0.1", "Port": next(PORTS)}, has_agent)

    def start(self, which, has_agent):
        """Start the proxies, which are then in `proxies` by the names of services and kinds."""
        upstreams = [{"DestinationName": name} for name in ("web", "db", "rpc")]
        upstreams.append({"DestinationName": "near", "DestinationType": "prepared_query"})
        upstreams.append({"DestinationName": "abroad", "Datacenter": "dc2"})
        path = {"Path": "/up", "ListenerPort": next(PORTS), "LocalPathPort": self.ports["web"]}
        web = {
            "Upstreams": [u | {"LocalBindPort": next(PORTS)} for u in upstreams],
            "Expose": {"Paths": [path]},
            "Mode": "transparent",
            "TransparentProxy": {"OutboundListenerPort": next(PORTS)},
        }
        direct = {"TransparentProxy": {"DialedDirectly": True}}
        for name, proxy in ("db", direct), ("rpc", {}), ("web", web):
            self.proxies[name] = self.sidecar(which, name, has_agent, **proxy)
        for kind in "ingress", "terminating", "mesh":
            row = {"Kind": kind + "-gateway", "Name": kind, "ID": kind}
            row |= {"Address": "127.0.0.1", "Port": next(PORTS)}
            self.proxies[kind] = Proxy(self, which, row, has_agent)
        for proxy in self.proxies.values():
            proxy.wait_until_ready()

    def call_rpc(self):
        """Returns the answer, or the name of the status."""
        with connect(f"127.0.0.1:{self.proxies['web'].port_to('rpc')}") as channel:
            try:
                return channel.unary_unary(METHOD)(b"added", timeout=20)
            except grpc.RpcError as error:
                return error.code().name

    def call_all(self):
        for name in "web", "db":
            answers(self.proxies["web"].port_to(name), (200, name))
        answers(self.ingress_ports["http"], (200, "web"))
        answers(self.ingress_ports["tcp"], (200, "db"))
        soon(self.call_rpc, b"added")
