"""Adds to the mesh of xds_mesh.py what Consul has learned up to 1.14.3."""

import json

from harness import xds_mesh
from harness.xds_mesh import SUBSETS, entry, gateway, instance, native, route, sidecar, upstream

CHANGES = {
    "RequestHeaders": {"Add": {"x-add": "1"}, "Set": {"x-set": "2"}, "Remove": ["x-old"]},
    "ResponseHeaders": {"Set": {"x-seen": "%DOWNSTREAM_REMOTE_ADDRESS%"}},
}
HASHES = [
    {"Field": "header", "FieldValue": "x-user", "Terminal": True},
    {"Field": "cookie", "FieldValue": "a", "CookieConfig": {"TTL": "1h", "Path": "/a"}},
    {"Field": "cookie", "FieldValue": "b", "CookieConfig": {"Session": True}},
    {"Field": "query_parameter", "FieldValue": "q"},
    {"SourceIP": True},
]
RING = {"MinimumRingSize": 10, "MaximumRingSize": 20}
BALANCERS = {
    "ring": {"Policy": "ring_hash", "RingHashConfig": RING, "HashPolicies": HASHES},
    "maglev": {"Policy": "maglev", "HashPolicies": [{"SourceIP": True}]},
    "least": {"Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": 3}},
    "random": {"Policy": "random"},
}
LIMITS = {"MaxConnections": 3, "MaxPendingRequests": 4, "MaxConcurrentRequests": 5}
PASSIVE = {"Interval": "3s", "MaxFailures": 2, "EnforcingConsecutive5xx": 50}
RETRIES = {"RetryOn": ["reset", "5xx"], "RetryOnConnectFailure": True, "NumRetries": 2}
PERMISSIONS = [
    {"Action": "deny", "HTTP": {"PathPrefix": "/admin"}},
    {"Action": "deny", "HTTP": {"Header": [{"Name": "x-role", "Exact": "guest"}]}},
    {"Action": "allow", "HTTP": {"PathExact": "/post", "Methods": ["POST"]}},
    {"Action": "allow", "HTTP": {"PathRegex": "/v[0-9]+/.*"}},
    {"Action": "allow", "HTTP": {"PathPrefix": "/open", "Methods": ["GET", "HEAD"]}},
]
SOURCES = [
    {"Name": "friend", "Action": "allow"},
    {"Name": "foe", "Action": "deny"},
    {"Name": "web", "Permissions": PERMISSIONS},
]
# Each caller is tried with each request, wherever a listener has intentions.
CALLERS = ("friend", "foe", "web", "other")
REQUESTS = (
    *("GET /", "GET /admin/x", "GET /open/x", "PUT /open/x", "POST /post", "GET /post"),
    *("GET /v1/x", "GET /v1/x x-role=guest", "GET /v1/x x-role=staff"),
    *("GET /ADMIN", "GET //admin", "GET /open/..%2Fadmin", "GET /v1/x x-role=staff,guest"),
)
HTTP = ("ring", "sticky", "shop", "outside", "guarded", "closed")

NEWER = [
    *(entry("service-defaults", name, Protocol="http") for name in HTTP),
    entry("service-defaults", "calls", Protocol="grpc"),
    *(native("n1", name) for name in (*BALANCERS, "shop", "spare")),
    native("n2", "spare", "critical"),
    native("n5", "spare", dc="dc2"),
    instance("n1", "outside", Address="outside.invalid", Meta={"v": "1"}),
    instance("n2", "calls"),
    *(entry("service-resolver", name, LoadBalancer=one) for name, one in BALANCERS.items()),
    entry("service-resolver", "outside", Subsets=SUBSETS, LoadBalancer=BALANCERS["ring"]),
    entry("service-resolver", "spare", Failover={"*": {"Service": "db"}}),
    entry(
        "service-splitter",
        "sticky",
        Splits=[{"Weight": 8.19, "Service": "ring", **CHANGES}, {"Weight": 91.81}],
    ),
    entry(
        "service-router",
        "shop",
        Routes=[
            route({"Service": "sticky", **CHANGES}, PathPrefix="/sticky"),
            route({"Service": "ring", "RequestTimeout": "60s", **RETRIES}, PathPrefix="/slow"),
        ],
    ),
    entry(
        "service-defaults",
        "central",
        Protocol="http",
        MaxInboundConnections=7,
        LocalConnectTimeoutMs=800,
        LocalRequestTimeoutMs=900,
        BalanceInboundConnections="exact_balance",
        Expose={"Paths": [{"Path": "/health", "ListenerPort": 5, "LocalPathPort": 6}]},
        UpstreamConfig={
            "Defaults": {"ConnectTimeoutMs": 600, "Limits": LIMITS, "PassiveHealthCheck": PASSIVE},
            "Overrides": [
                {"Name": "db", "Limits": {**LIMITS, "MaxConnections": 9}},
                {"Name": "one", "Protocol": "http2", "BalanceOutboundConnections": "exact_balance"},
                {"Name": "geo", "MeshGateway": {"Mode": "remote"}},
            ],
        },
    ),
    entry("service-intentions", "guarded", Sources=SOURCES),
    entry("service-intentions", "closed", Sources=[*SOURCES, {"Name": "*", "Action": "deny"}]),
    entry("service-intentions", "outside", Sources=SOURCES),
    entry("service-intentions", "locked", Sources=[SOURCES[0], {"Name": "*", "Action": "deny"}]),
    entry("service-intentions", "legacy", Sources=SOURCES[:2]),
    entry(
        "terminating-gateway", "terminating-http", Services=[{"Name": "outside"}, {"Name": "calls"}]
    ),
    entry(
        "ingress-gateway",
        "ingress-limits",
        Defaults=LIMITS,
        Listeners=[
            {"Port": 80, "Protocol": "http", "Services": [{"Name": "shop", **CHANGES}]},
            {"Port": 81, "Services": [{"Name": "maglev", "MaxConnections": 8}]},
            {"Port": 82, "Protocol": "grpc", "Services": [{"Name": "calls"}]},
        ],
    ),
]
NEWER_PROXIES = {
    "balanced": sidecar(*map(upstream, (*BALANCERS, "sticky", "shop", "spare", "outside"))),
    "central": sidecar(
        *map(upstream, ("db", "one", "geo", "shop")), DestinationServiceName="central"
    ),
    **{name: sidecar(DestinationServiceName=name) for name in ("guarded", "closed", "locked")},
    "terminating-http": gateway("terminating"),
    "ingress-limits": gateway("ingress"),
}

TYPE = "type.googleapis.com/envoy."
OWN_CLUSTER = {
    "@type": TYPE + "config.cluster.v3.Cluster",
    "name": "local_app",
    "connect_timeout": "2s",
    "load_assignment": {"cluster_name": "local_app"},
}
OWN_FILTER = {"@type": TYPE + "extensions.filters.network.tcp_proxy.v3.TcpProxy", "cluster": "x"}
OWN_LISTENER = {
    "@type": TYPE + "config.listener.v3.Listener",
    "name": "own",
    "address": {"socket_address": {"address": "127.0.0.1", "port_value": 77}},
    "filter_chains": [{"filters": [{"name": "tcp", "typed_config": OWN_FILTER}]}],
}
PUBLIC = {"name": "public", "address": {"socket_address": {"address": "::1", "port_value": 78}}}
OWN = {
    "envoy_local_cluster_json": json.dumps(OWN_CLUSTER),
    "envoy_public_listener_json": json.dumps({**OWN_LISTENER, **PUBLIC}),
}
TRACING = {
    "@type": TYPE + "extensions.filters.network.http_connection_manager.v3."
    "HttpConnectionManager.Tracing",
    "verbose": True,
}
VERSIONS = {"TLSMinVersion": "TLSv1_2", "TLSMaxVersion": "TLSv1_2"}
CIPHERS = {**VERSIONS, "CipherSuites": ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"]}
MESH_TLS = {"Incoming": CIPHERS, "Outgoing": {"TLSMinVersion": "TLSv1_2"}}
TARGETS = [{"Service": "api", "ServiceSubset": "v2"}, {"Datacenter": "dc2"}]

CORNERS = [
    entry("service-defaults", "chat", Protocol="http2"),
    *(entry("service-defaults", name, Protocol="http") for name in ("listed", "nested", "moved")),
    native("n1", "listed", "critical"),
    native("n1", "chat"),
    entry("service-resolver", "listed", Failover={"*": {"Targets": TARGETS}}),
    entry("service-resolver", "moved", Redirect={"Service": "api", "ServiceSubset": "v2"}),
    entry("service-resolver", "backed", Failover={"*": {"Service": "saas"}}),
    entry(
        "service-resolver",
        "tiers",
        Subsets=SUBSETS,
        DefaultSubset="v1",
        Failover={"v1": {"ServiceSubset": "v2"}},
    ),
    entry(
        "service-splitter",
        "nested",
        Splits=[{"Weight": 50, "Service": "split", **CHANGES}, {"Weight": 50, "Service": "listed"}],
    ),
    entry(
        "ingress-gateway",
        "ingress-mixed",
        TLS={"TLSMinVersion": "TLSv1_3"},
        Listeners=[
            {"Port": 80, "Protocol": "http", "Services": [{"Name": "nested", "Hosts": ["*"]}]},
            {"Port": 81, "TLS": {"Enabled": True}, "Services": [{"Name": "db"}]},
            {
                "Port": 82,
                "Protocol": "http2",
                "TLS": {"Enabled": True, **CIPHERS},
                "Services": [{"Name": "chat", "Hosts": ["chat.invalid"]}],
            },
        ],
    ),
]
CORNER_PROXIES = {
    "corners": sidecar(*map(upstream, ("listed", "moved", "backed", "tiers", "nested", "chat"))),
    "near": sidecar(
        upstream("db", MeshGateway={"Mode": "local"}), upstream("chat", Datacenter="dc2")
    ),
    "own": sidecar(upstream("db", {"envoy_listener_json": json.dumps(OWN_LISTENER)}), Config=OWN),
    "traced": sidecar(
        upstream("admin"),
        Config={"protocol": "http", "envoy_listener_tracing_json": json.dumps(TRACING)},
    ),
    "addressed": {**sidecar(upstream("db")), "Address": "127.5.0.1"},
    "ingress-mixed": gateway("ingress"),
}

# These concern all proxies.
GLOBAL = [
    ("config?", {"Kind": "mesh", "HTTP": {"SanitizeXForwardedClientCert": True}, "TLS": MESH_TLS}),
    entry(
        "proxy-defaults",
        "global",
        Config={"local_connect_timeout_ms": 700, "local_request_timeout_ms": 0},
        MeshGateway={"Mode": "local"},
    ),
    entry("service-intentions", "*", Sources=[{"Name": "*", "Action": "deny"}, SOURCES[0]]),
]


def without_own_json(proxies):
    """Leaves out the listeners and clusters that are written for version 2."""
    return {name: one for name, one in proxies.items() if "_json" not in json.dumps(one)}


# Writes, then registrations. The streams stay open from one phase to the next.
PHASES = [
    *((writes, without_own_json(proxies)) for writes, proxies in xds_mesh.PHASES),
    (NEWER, NEWER_PROXIES),
    (CORNERS, CORNER_PROXIES),
    (GLOBAL, {}),
]
