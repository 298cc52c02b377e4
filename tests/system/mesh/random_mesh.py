"""Draws a small mesh from a seed: pods, configuration entries, and the proxies to compare.

Each entry is valid by itself. A few do not fit the earlier ones, as when a redirect closes a
circle, and both kinds of agent must then refuse them.
"""

import random

from harness.newer_mesh import BALANCERS, CHANGES, LIMITS, PASSIVE, PERMISSIONS, RETRIES
from harness.xds_mesh import SUBSETS, entry, route

CALLEES, CALLERS = ("api", "db", "rpc", "friend"), ("web", "friend")
HTTP = ("http", "http2", "grpc")
PORT, SERVICE_PORT, FIRST_LOCAL_PORT = 7000, 8080, 9000
NETWORK, OUTSIDE = "10.79.0.0/16", "10.79.255.1"
CLUSTER_IPS = {name: f"10.79.200.{n}" for n, name in enumerate((*CALLEES, "web"), 1)}
GATEWAYS = {"dc1": "10.79.250.1", "dc2": "10.79.250.2"}
MATCHES = (
    {"PathPrefix": "/v1"},
    {"PathExact": "/post", "Methods": ["POST"]},
    {"PathRegex": "/(open|admin)/.*"},
    {"Header": [{"Name": "x-role", "Exact": "staff"}]},
    {"Header": [{"Name": "x-role", "Present": True, "Invert": True}], "PathPrefix": "/v1/"},
    {"QueryParam": [{"Name": "debug", "Present": True}]},
    {"Methods": ["PUT", "POST"]},
)
# Each match above holds for one of these, and fails for another.
REQUESTS = (
    *("GET /", "GET /?debug=1", "GET /v1/x", "GET /v1/x x-role=staff"),
    *("POST /post", "GET /admin/x", "PUT /open/x"),
)


class RandomMesh:
    """`rows` and `entries()` are writes. `callers` has the proxies to compare, by their ID."""

    def __init__(self, seed):
        self.rng, self.rows, self.pods = random.Random(seed), [], {}
        self.global_protocol = self.pick("", "", "tcp", "http", "http", "grpc")
        usual = self.pick(*HTTP)
        self.protocols = {
            name: self.pick("", "", usual, usual, usual, "tcp", self.pick(*HTTP))
            for name in CLUSTER_IPS
        }
        self.has_subsets = {name: self.chance(0.4) for name in CALLEES}
        for dc, address in GATEWAYS.items():
            gateway = {"Kind": "mesh-gateway", "Service": "gateway", "Port": PORT}
            self.row_add(dc, "gateway", gateway | {"Address": address}, "passing")
            for name in CALLEES:
                for _ in range(self.pick(0, 1, 2, 2, 3) if dc == "dc1" else self.pick(0, 1)):
                    self.pod_add(dc, name)
        self.callers = {
            f"{name}-{place}": self.caller(name) for name in CALLERS for place in ("agent", "pod")
        }
        # The other proxy at an agent keeps the older names.
        self.callers["web-agent"]["Proxy"]["Config"]["envoy_stats_names"] = "consul-1.14"

    def pick(self, *choices):
        return self.rng.choice(choices)

    def chance(self, probability):
        return self.rng.random() < probability

    def some(self, probability, **fields):
        """Returns each of the fields with this probability."""
        return {key: value for key, value in fields.items() if self.chance(probability)}

    def several(self, choices, least, most):
        return self.rng.sample(choices, self.rng.randint(least, min(most, len(choices))))

    # --- Registrations. ---

    def row_add(self, dc, node, service, status):
        check = {"Name": "ready", "ServiceID": service["Service"], "Status": status}
        row = {"Datacenter": dc, "Node": node, "Address": "192.0.2.1", "Service": service}
        self.rows.append(("catalog/register", row | {"Check": check}))

    def sidecar(self, dc, name, **proxy):
        address = f"10.79.{dc[-1]}.{len(self.pods) + 1}"
        self.pods[address] = dc, name
        proxy |= {"DestinationServiceName": name, "LocalServicePort": SERVICE_PORT}
        proxy |= self.some(0.1, TransparentProxy={"DialedDirectly": True})
        return {
            "Kind": "connect-proxy",
            "Address": address,
            "Port": PORT,
            "Meta": {"v": self.pick("1", "2")},
            "Weights": {"Passing": self.pick(1, 1, 5), "Warning": 1},
            "TaggedAddresses": {"virtual": {"Address": CLUSTER_IPS[name], "Port": 80}},
            "Proxy": proxy,
        }

    def pod_add(self, dc, name):
        sidecar = self.sidecar(dc, name) | {"Service": name + "-sidecar-proxy"}
        status = self.pick("passing", "passing", "passing", "warning", "critical", "critical")
        for service in {"Service": name, "Port": SERVICE_PORT}, sidecar:
            self.row_add(dc, f"pod{len(self.pods)}", service, status)

    def gateway_mode(self):
        return {"Mode": self.pick("none", "local", "remote")}

    def mode(self):
        return self.pick("transparent", "transparent", "transparent", "direct")

    def upstream(self, port, name):
        config = self.some(0.12, protocol=self.pick("tcp", *HTTP), connect_timeout_ms=1500)
        upstream = {"DestinationName": name, "LocalBindPort": port, "Config": config}
        return upstream | self.some(0.15, Datacenter="dc2", MeshGateway=self.gateway_mode())

    def caller(self, name):
        others = [other for other in CALLEES if other != name]
        listed = enumerate(self.several(others, 0, 2), FIRST_LOCAL_PORT)
        proxy = {"Upstreams": [self.upstream(*one) for one in listed]}
        proxy["Config"] = {"bind_address": "0.0.0.0"} | self.some(0.1, protocol=self.pick(*HTTP))
        proxy |= self.some(0.6, Mode=self.mode()) | self.some(0.1, MeshGateway=self.gateway_mode())
        return self.sidecar("dc1", name, **proxy)

    # --- Entries. ---

    def protocol(self, name):
        return self.protocols[name] or self.global_protocol or "tcp"

    def target(self, name):
        """Returns a service that has the protocol of this one, and perhaps one of its subsets."""
        alike = [other for other in CALLEES if self.protocol(other) == self.protocol(name)]
        other = self.pick(*alike)
        return {"Service": other} | self.some(
            0.5 * self.has_subsets[other], ServiceSubset=self.pick(*SUBSETS)
        )

    def shared_defaults(self):
        transparency = self.some(0.5, DialedDirectly=True, OutboundListenerPort=15002)
        return self.some(0.4, Mode=self.mode()) | self.some(
            0.2, TransparentProxy=transparency, MeshGateway=self.gateway_mode()
        )

    def proxy_defaults(self):
        config = {"protocol": self.global_protocol} if self.global_protocol else {}
        config |= self.some(0.2, local_connect_timeout_ms=700, local_request_timeout_ms=900)
        return entry("proxy-defaults", "global", Config=config, **self.shared_defaults())

    def upstream_config(self):
        return self.some(0.12, Protocol=self.pick("tcp", *HTTP)) | self.some(
            0.3,
            ConnectTimeoutMs=self.pick(2000, 3000),
            Limits=LIMITS | {"MaxConnections": self.pick(30, 40)},
            PassiveHealthCheck=PASSIVE,
            MeshGateway=self.gateway_mode(),
        )

    def service_defaults(self, name):
        """Consul 1.14.3 takes an entry without a protocol for tcp, whatever the global one is."""
        protocol = self.protocols[name] or self.global_protocol
        fields = self.shared_defaults() | {"Protocol": protocol}
        if name in CALLERS:
            names = self.several(CALLEES, 1, 2)
            overrides = [{"Name": other, **self.upstream_config()} for other in names]
            fields["UpstreamConfig"] = self.some(
                0.4, Defaults=self.upstream_config(), Overrides=overrides
            )
        return entry("service-defaults", name, **fields)

    def failover(self, name):
        elsewhere = self.pick(self.target(name), {"Datacenter": "dc2"})
        return self.pick(
            self.target(name),
            {"Datacenters": ["dc2"]},
            self.target(name) | {"Datacenters": ["dc2"]},
            {"Targets": [self.target(name), elsewhere]},
        )

    def resolver(self, name):
        fields = self.some(0.3, ConnectTimeout=self.pick("4s", "7s"))
        if self.has_subsets[name]:
            fields |= {"Subsets": SUBSETS} | self.some(0.5, DefaultSubset=self.pick(*SUBSETS))
        if not self.has_subsets[name] and self.chance(0.35):
            fields["Redirect"] = self.target(name) | self.some(0.3, Datacenter="dc2")
        elif self.chance(0.6):
            keys = self.several(["*", *SUBSETS], 1, 2) if self.has_subsets[name] else ["*"]
            fields["Failover"] = {key: self.failover(name) for key in keys}
        fields |= self.some(0.2, LoadBalancer=self.pick(*BALANCERS.values()))
        return entry("service-resolver", name, **fields)

    def split_target(self, name):
        """A service without defaults takes the protocol of any service to which it leads."""
        if self.protocols[name] or self.chance(0.3):
            return self.target(name)
        return self.target(self.pick(*CALLEES))

    def splitter(self, name):
        weights = self.pick([100], [50, 50], [90, 10], [0, 100], [12.5, 37.5, 50])
        first = self.split_target(name)
        targets = [first, *(self.target(first["Service"]) for _ in weights[1:])]
        targets = list({str(one): one for one in targets}.values())
        weights = [*weights[: len(targets) - 1], sum(weights[len(targets) - 1 :])]
        splits = [
            {"Weight": weight, **target, **self.some(0.15, **CHANGES)}
            for weight, target in zip(weights, targets, strict=True)
        ]
        return entry("service-splitter", name, Splits=splits)

    def router(self, name):
        routes = []
        for match in self.several(MATCHES, 1, 3):
            destination = self.target(name) | self.some(0.2, RequestTimeout="9s", **RETRIES)
            destination |= self.some(0.15, **CHANGES)
            destination |= self.some(0.4 * ("PathPrefix" in match), PrefixRewrite="/new")
            routes.append(route(destination, **match))
        return entry("service-router", name, Routes=routes)

    def intentions(self, name):
        sources = []
        for source in self.several([*CALLERS, "foe", "*"], 1, 3):
            if name != "*" and self.protocol(name) in HTTP and self.chance(0.4):
                sources.append({"Name": source, "Permissions": self.several(PERMISSIONS, 1, 3)})
            else:
                sources.append({"Name": source, "Action": self.pick("allow", "allow", "deny")})
        return entry("service-intentions", name, Sources=sources)

    def entries(self):
        """Returns other entries at each call, which replace or add to the earlier ones."""
        found = [self.proxy_defaults()] if self.global_protocol or self.chance(0.5) else []
        for name, protocol in self.protocols.items():
            if protocol or self.chance(0.6 if name in CALLERS else 0.2):
                found.append(self.service_defaults(name))
        for name in CALLEES:
            if self.has_subsets[name]:
                found.append(entry("service-resolver", name, Subsets=SUBSETS))
        found += [self.resolver(name) for name in CALLEES if self.chance(0.5)]
        for name in CALLEES:
            is_http = self.protocol(name) in HTTP
            if self.chance(0.4 if is_http or not self.protocols[name] else 0):
                found.append(self.splitter(name))
            if self.chance(0.4 * is_http):
                found.append(self.router(name))
        found += [self.intentions(name) for name in (*CLUSTER_IPS, "*") if self.chance(0.3)]
        if self.chance(0.3):
            only = {"MeshDestinationsOnly": self.chance(0.7)}
            found.append(("config?", {"Kind": "mesh", "TransparentProxy": only}))
        return found
