#!/usr/bin/env python3
"""What the jobs, the injector and the controllers of consul-k8s 2.0.3 send over HTTP.

HashiCorp's chart does not set consul_version, so these servers do not either.
"""

import time
from urllib.parse import quote_plus

from harness import acls
from harness.api import index_of, request
from harness.cases import run_cases
from harness.comparisons import contains, same

NODE = "worker-virtual"
PROXY = "web-1-web-sidecar-proxy"
WATCHED = "api-gateway", "http-route", "tcp-route", "file-system-certificate", "jwt-provider"
INJECTOR = """
mesh = "write"
operator = "write"
acl = "write"
node_prefix "" { policy = "write" }
service_prefix "" { policy = "write" intentions = "write" }
identity_prefix "" { policy = "write" intentions = "write" }
"""
OF_SERVICE = {
    "k8s-service-name": "web",
    "k8s-namespace": "default",
    "managed-by": "consul-k8s-endpoints-controller",
}
OF_POD = {"pod-name": "web-1", "k8s-namespace": "default"}
SYNTHETIC = {"synthetic-node": "true"}
OWNER = {"consul.hashicorp.com/source-datacenter": "dc1", "external-source": "kubernetes"}
BLANK = {"MeshGateway": {}, "Expose": {}}
SOURCE = {"Name": "web", "Action": "deny", "Precedence": 0, "Type": ""}
RESOURCES = [
    {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}, **BLANK},
    {"Kind": "service-defaults", "Name": "web", "Protocol": "http", **BLANK},
    {"Kind": "service-intentions", "Name": "db", "Sources": [SOURCE]},
    {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}},
]


class Injector:
    """A server, and requests with the token that server-acl-init makes for the injector."""

    def __init__(self, f):
        mesh = {"connect": {"enabled": True}, "ports": {"grpc": 8502}}
        self.server = f.server("ours", "s1", "dc1", **mesh, **acls.settings())
        acls.expect("ok", self.server, acls.MASTER, "acl/tokens")
        self.secret = acls.token_with_rules(self.server, "injector", INJECTOR)["SecretID"]

    def ask(self, method, path, body=None, status=200):
        path += "&dc=dc1" if "?" in path else "?dc=dc1"
        return request(self.server, method, path, body, self.secret, status)

    def get(self, path):
        return self.ask("GET", path).json()


def where(**maps):
    terms = [f'{name}["{k}"] == "{v}"' for name, pairs in maps.items() for k, v in pairs.items()]
    return "filter=" + quote_plus(" and ".join(terms) + " ")


def registration(service_id, status, **service):
    """Go's client sends most fields that are not set, too."""
    definition = {
        **dict.fromkeys(("Interval", "Timeout", "DeregisterCriticalServiceAfter"), "0s"),
        **dict.fromkeys(("HTTP", "Method", "Body", "TLSServerName"), ""),
        **dict.fromkeys(("TCP", "UDP", "GRPC", "OSService"), ""),
        **dict.fromkeys(("TLSSkipVerify", "TCPUseTLS", "GRPCUseTLS"), False),
        "Header": None,
    }
    check = {
        **dict.fromkeys(("Node", "Notes", "ServiceName"), ""),
        "CheckID": "default/" + service_id,
        "Name": "Kubernetes Readiness Check",
        "Status": status,
        "ServiceID": service_id,
        "Type": "kubernetes-readiness",
        "ExposedPort": 0,
        "Definition": definition,
    }
    instance = {
        "ID": service_id,
        "Tags": None,
        "Meta": {**OF_SERVICE, **OF_POD, **SYNTHETIC},
        "Address": "192.0.2.9",
        "Weights": {"Passing": 0, "Warning": 0},
        "Locality": {"Region": "r1", "Zone": "r1a"},
        **service,
    }
    return {
        "ID": "",
        "Node": NODE,
        "Address": "192.0.2.1",
        "TaggedAddresses": None,
        "NodeMeta": SYNTHETIC if service else None,
        "Datacenter": "",
        "Service": instance if service else None,
        "Check": check,
        "Checks": None,
        "SkipNodeUpdate": True,
    }


def starts(f):
    """server-acl-init may run twice, and the injector's lists are empty and block"""
    injector = Injector(f)
    again = injector.ask("PUT", "acl/policy", {"Name": "injector", "Rules": INJECTOR}, 500)
    contains(again.body.decode(), 'Invalid Policy: A Policy with Name "injector" already exists')
    config = acls.manage(injector.server, "GET", "agent/self")["Config"]
    same((config["Datacenter"], config["PrimaryDatacenter"]), ("dc1", "dc1"))
    injector.ask("GET", "operator/license", status=404)
    for kind in WATCHED:
        first = injector.ask("GET", "config/" + kind)
        same(first.json(), [])
        begun = time.monotonic()
        same(injector.get(f"config/{kind}?index={index_of(first)}&wait=300ms"), [])
        assert time.monotonic() - begun > 0.15, f"the injector would spin on {kind}"

    rules = 'identity "web" { policy = "write" }\nidentity_prefix "" { policy = "write" }'
    secret = acls.token_with_rules(injector.server, "inert", rules)["SecretID"]
    request(injector.server, "PUT", "config", RESOURCES[1], secret, 403)


def syncs(f):
    """custom resources keep their owner, and the webhook finds AccessLogs"""
    injector = Injector(f)
    paths = [f"config/{one['Kind']}/{one.get('Name', 'mesh')}" for one in RESOURCES]
    for path, resource in zip(paths, RESOURCES, strict=True):
        injector.ask("GET", path, status=404)
        body = {**resource, "Meta": OWNER, "CreateIndex": 0, "ModifyIndex": 0}
        injector.ask("PUT", "config", body)
        same(injector.get(path)["Meta"], OWNER)
    same([injector.get(path).get("AccessLogs") for path in paths], [{}, None, None, None])
    same(injector.get("config/proxy-defaults"), [injector.get(paths[0])])
    address = {"Service": "web", "ManualVIPs": ["192.0.2.7"]}
    injector.ask("PUT", "internal/service-virtual-ip", address)
    for path in paths:
        injector.ask("DELETE", path)


def pod(f):
    """a pod is registered, found by its init container, taken out of traffic and removed"""
    injector = Injector(f)
    injector.ask("PUT", "config", RESOURCES[0])
    token = acls.token(injector.server, ServiceIdentities=[{"ServiceName": "web"}])

    def polled():
        path = f"catalog/node-services/{NODE}?merge-central-config=&" + where(Meta=OF_POD)
        return request(injector.server, "GET", path, token=token["SecretID"]).json()["Services"]

    same(polled(), None)
    upstream = {"DestinationType": "service", "DestinationName": "db", "LocalBindPort": 1234}
    proxy = {
        "DestinationServiceName": "web",
        "DestinationServiceID": "web-1-web",
        "LocalServiceAddress": "127.0.0.1",
        "LocalServicePort": 8080,
        "Upstreams": [{**upstream, "MeshGateway": {}}],
        **BLANK,
    }
    sidecar = {"Kind": "connect-proxy", "Service": "web-sidecar-proxy", "Proxy": proxy}
    for body in (
        registration("web-1-web", "passing", Service="web", Port=8080),
        registration(PROXY, "passing", Port=20000, **sidecar),
    ):
        injector.ask("PUT", "catalog/register", body)
    same([one["ID"] for one in polled()], ["web-1-web", PROXY])
    same(polled()[1]["Proxy"]["Config"], {"protocol": "http"})

    same(len(injector.get("health/connect/web?passing")), 1)
    injector.ask("PUT", "catalog/register", registration(PROXY, "critical"))
    same(injector.get("health/connect/web?passing"), [])

    names = injector.get("catalog/services?" + where(ServiceMeta=OF_SERVICE))
    same(sorted(names), ["web", "web-sidecar-proxy"])
    managed = where(NodeMeta=SYNTHETIC, ServiceMeta=OF_SERVICE)
    for name in names:
        (row,) = injector.get(f"catalog/service/{name}?{managed}")
        body = {"Node": NODE, "Datacenter": "", "ServiceID": row["ServiceID"], "CheckID": ""}
        injector.ask("PUT", "catalog/deregister", body)
    (listed,) = injector.get("acl/tokens?servicename=web")
    same(listed["AccessorID"], token["AccessorID"])
    injector.ask("DELETE", "acl/token/" + listed["AccessorID"])
    assert not injector.get(f"catalog/node-services/{NODE}?" + where(Meta=SYNTHETIC))["Services"]
    injector.ask("PUT", "catalog/deregister", {"Node": NODE})
    same(injector.get("catalog/node/" + NODE), None)


def probes(f):
    """the three probes of a pod may expose the same path"""
    injector = Injector(f)
    ports = 20300, 20400, 20500
    paths = [{"ListenerPort": port, "Path": "/health", "LocalPathPort": 8080} for port in ports]
    proxy = {"DestinationServiceName": "web", "Mode": "transparent", "Expose": {"Paths": paths}}
    fields = {"Kind": "connect-proxy", "Service": "web-sidecar-proxy", "Port": 20000}
    injector.ask("PUT", "catalog/register", registration("p", "critical", Proxy=proxy, **fields))
    (stored,) = injector.get("catalog/node-services/" + NODE)["Services"]
    same(stored["Proxy"]["Expose"]["Paths"], [one | {"ParsedFromCheck": False} for one in paths])


run_cases(starts, syncs, pod, probes)
