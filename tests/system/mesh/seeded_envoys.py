"""Makes the calls of a random mesh through a real Envoy, and compares with xds_calls.py.

The caller's sidecar runs in a namespace with redirection. A second Envoy stands in for all pods
and mesh gateways: it shows their certificates, and answers with how the call has arrived.
"""

import re

from random_mesh import CLUSTER_IPS, GATEWAYS, NETWORK, PORT, REQUESTS
from xds_calls import CLOSED, DIALED, request_parse

from harness import network
from harness.envoy_bootstraps import PLAIN, URL, at, dynamic_resources, servers_cluster
from harness.envoys import PORTS, Envoy, fetch
from harness.namespaces import Namespace
from harness.waits import NotYet, wait_for
from harness.xds_client import DOMAIN

ARRIVAL = "%DOWNSTREAM_LOCAL_ADDRESS% %DOWNSTREAM_TLS_VERSION% %PROTOCOL% %REQ(:PATH)%"
# The scopes that are named after a listener, a filter or an upstream.
SCOPES = r"^(http|tcp|listener|cluster|connect_authz|connection_limit)\."
# A cluster has hundreds of statistics, and one of them shows its name.
MARKS = r"(upstream_cx_total|downstream_cx_total|downstream_rq_2xx|rbac.*allowed)$"
# The outcomes have these hashes too, and say when they may differ.
HASH = re.compile(r"\b[0-9a-f]{8}~")


def extension(name, **fields):
    return {"name": name, "typed_config": {"@type": URL + name, **fields}}


def answering_chain(match=None, leaf=None):
    """No route fits any request, so each gets the reply for that case."""
    reply = {"filter": {"not_health_check_filter": {}}, "status_code": 200}
    manager = extension(
        "filters.network.http_connection_manager.v3.HttpConnectionManager",
        stat_prefix="pods",
        route_config={},
        http_filters=[extension("filters.http.router.v3.Router")],
        local_reply_config={
            "mappers": [reply],
            "body_format": {"text_format_source": {"inline_string": ARRIVAL}},
        },
    )
    if not leaf:
        return {"filters": [manager]}
    pair = {
        "certificate_chain": {"inline_string": leaf["CertPEM"]},
        "private_key": {"inline_string": leaf["PrivateKeyPEM"]},
    }
    socket = extension(
        "transport_sockets.tls.v3.DownstreamTlsContext",
        common_tls_context={"tls_certificates": [pair]},
    )
    match = match | {"transport_protocol": "tls"}
    return {"filter_chain_match": match, "transport_socket": socket, "filters": [manager]}


def pods_listener(servers, pods):
    """`servers` has an agent of each datacenter, which gets the certificates."""
    chains = []
    for dc, server in servers.items():
        for name in CLUSTER_IPS:
            path = "/v1/agent/connect/ca/leaf/" + name
            leaf = wait_for(path, lambda s=server, p=path: s.get(p))
            sni = f"{name}.default.{dc}.internal.{DOMAIN}"
            own = [address for address, pod in pods.items() if pod == (dc, name)]
            for addresses, names in (own, []), (GATEWAYS.values(), [sni, "*." + sni]):
                ranges = [{"address_prefix": one, "prefix_len": 32} for one in addresses]
                match = {"prefix_ranges": ranges, "server_names": names}
                chains += [answering_chain(match, leaf)] if ranges else []
    return at("0.0.0.0", PORT) | {
        "listener_filters": [extension("filters.listener.tls_inspector.v3.TlsInspector")],
        "filter_chains": chains,
        "default_filter_chain": answering_chain(),
    }


def arrivals(outcome, address, request):
    """Returns the answers that a call may get."""
    routed = outcome if outcome == CLOSED else outcome.get(request, outcome)
    if routed == CLOSED:
        return {CLOSED}
    path, route = request_parse(request)[1], routed.get("route")
    if route and "prefix_rewrite" in route["route"]:
        path = route["route"]["prefix_rewrite"] + path.removeprefix(route["match"]["prefix"])
    found = set()
    for target in routed["targets"]:
        if target["instances"] == CLOSED or target["tls"] == "refused":
            found.add(CLOSED)
            continue
        version = "HTTP/2" if route and "http2_protocol_options" in str(target) else "HTTP/1.1"
        security = "plain" if target["tls"] == "none" else "tls"
        for instance in (*target["instances"], *target.get("spill", ())):
            reached = f"{address}:{PORT}" if instance == DIALED else instance
            found.add(f"{reached} {security} {version} {path}")
    return found


def arrival(address, port, request):
    method, target, headers = request_parse(request)
    status, body = fetch(port, target, method, headers, address)
    if status != 200:
        return CLOSED
    reached, version, rest = body.split(" ", 2)
    return f"{reached} {'plain' if version == '-' else 'tls'} {rest}"


class Started(Envoy):
    def __init__(self, owner, name, which, bootstrap):
        self.name, self.admin = name, next(PORTS)
        self.run(owner, which, bootstrap | {"admin": at("127.0.0.1", self.admin)})


class RealCalls:
    """`f` has the folder for Envoy's files. `count` is the number of calls so far."""

    def __init__(self, f):
        self.f, self.envoys, self.bootstrap, self.space, self.count = f, [], {}, Namespace(), 0
        for addresses in NETWORK, "240.0.0.0/16":  # a call that passes through is answered too
            network.run("ip", "route", "add", "local", addresses, "dev", "lo")

    def statistics(self, world, proxy, which):
        """Checks each call of a proxy, and returns the names of its Envoy's statistics."""
        agent, node = world.place(proxy)
        listener = pods_listener(dict(zip(GATEWAYS, world.agents, strict=False)), world.mesh.pods)
        servers = servers_cluster([agent.address], PLAIN, self.space.address, "")
        bootstrap = {
            "node": {"id": proxy, "cluster": proxy, "metadata": {"node_name": node}},
            "static_resources": {"clusters": [servers]},
            "dynamic_resources": dynamic_resources(""),
        }
        port = world.sidecar(proxy).redirected_port() or 15001
        self.space.redirect(f"-proxy-inbound-port={PORT}", f"-proxy-outbound-port={port}")
        try:
            pods = Started(self, "pods", which, {"static_resources": {"listeners": [listener]}})
            with self.space.entered():
                sidecar = Started(self, proxy, which, bootstrap)
            pods.wait_until_ready()
            with self.space.entered():
                sidecar.wait_until_ready()
                wait_for(f"{world.kind}: calls as predicted", lambda: self.agree(world, proxy))
                assert not any(sidecar.stats("update_rejected").values()), sidecar.complaints()
                names = sidecar.stats(MARKS)
        finally:
            while self.envoys:
                self.envoys.pop().stop()
        names = (HASH.sub("", name).replace(DOMAIN, "DOMAIN") for name in names)
        return {name: "kept" for name in names if re.match(SCOPES, name)}

    def agree(self, world, proxy):
        outcomes, count = world.outcomes(proxy), 0
        for name, (address, port) in world.destinations(proxy).items():
            outcome = outcomes[name]
            for request in REQUESTS if REQUESTS[0] in outcome else REQUESTS[:1]:
                wanted, got = arrivals(outcome, address, request), arrival(address, port, request)
                if got not in wanted:
                    raise NotYet(f"{proxy}/{name}/{request}: {got}, but predicted were {wanted}")
                count += 1
        self.count += count
        return True
