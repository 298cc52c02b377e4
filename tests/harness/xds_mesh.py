"""A mesh that uses every setting which reaches Envoy, for xds_compare_test.py."""
import json

from harness.xds_client import URL


def instance(node, name, status="passing", dc="dc1", **service):
    number = int(node[1:])
    return "catalog/register?dc=" + dc, {
        "Datacenter": dc, "Node": node, "Address": f"127.9.0.{number}", "TaggedAddresses": {"wan": f"127.8.0.{number}"},
        "Service": {"Service": name, "Port": 1000 + number, **service},
        "Check": {"Name": name, "ServiceID": name, "Status": status}}


def native(*words, **service):
    return instance(*words, Connect={"Native": True}, **service)


def entry(kind, name, **rest):
    return "config?", {"Kind": kind, "Name": name, **rest}


def route(destination, **match):
    return {"Match": {"HTTP": match}, "Destination": destination}


def upstream(name, config=None, **rest):
    return {"DestinationName": name, "Config": config, **rest}


def sidecar(*upstreams, **proxy):
    return {"Kind": "connect-proxy", "Port": 21000, "Proxy": {
        "DestinationServiceName": "web", "DestinationServiceID": "web", "LocalServicePort": 8080, **proxy,
        "Upstreams": [{"LocalBindPort": 9000 + n, **one} for n, one in enumerate(upstreams)]}}


def gateway(kind, **config):
    return {"Kind": kind + "-gateway", "Address": "127.7.0.1", "Port": 8443, "Proxy": {"Config": config},
            "TaggedAddresses": {"wan": {"Address": "127.7.0.2", "Port": 443}}}


def check(name, **target):
    return "agent/check/register?", {"Name": name, "ServiceID": "checked", "Interval": "1000h", **target}


SUBSETS = {"v1": {"Filter": "Service.Meta.v == 1"}, "v2": {"Filter": "Service.Meta.v == 2", "OnlyPassing": True}}
# Consul's terminating gateway sees a resolver only while there is no other.
FIRST = [
    instance("n1", "legacy", Meta={"v": "1"}), instance("n2", "legacy", "warning", Meta={"v": "2"}),
    instance("n1", "saas", "critical", Address="a.invalid"), instance("n2", "saas", Address="b.invalid"),
    instance("n3", "saas"), instance("n1", "dead", "critical", Address="c.invalid"),
    entry("service-resolver", "legacy", Subsets=SUBSETS, DefaultSubset="v1", ConnectTimeout="2.5s"),
    entry("terminating-gateway", "terminating", Services=[
        {"Name": "legacy", "CAFile": "/ca", "CertFile": "/cert", "KeyFile": "/key", "SNI": "legacy.invalid"},
        {"Name": "saas", "CAFile": "/ca"}, {"Name": "dead"}, {"Name": "absent"}]),
    entry("terminating-gateway", "terminating-strict", Services=[{"Name": "saas"}]),
]
FIRST_PROXIES = {
    "terminating": gateway("terminating"),
    "terminating-strict": gateway("terminating", envoy_dns_discovery_type="STRICT_DNS", connect_timeout_ms=1234),
    "terminating-empty": {"Kind": "terminating-gateway", "Port": 1},
}

SECOND = [
    native("n1", "db", Weights={"Passing": 500, "Warning": 1}), native("n2", "db", "critical", Address="::1"),
    native("n3", "db", "warning", Weights={"Passing": 9, "Warning": 3}),
    native("n4", "db", "warning", Weights={"Passing": 9, "Warning": 0}),
    native("n1", "api", Meta={"v": "1"}), native("n2", "api", "warning", Meta={"v": "2"}),
    native("n1", "geo"), native("n1", "one"), native("n5", "geo", dc="dc2"),
    native("n6", "db", dc="dc2", TaggedAddresses={"wan": {"Address": "127.6.0.6", "Port": 66}}),
    native("n7", "db", dc="dc2", Address="127.6.0.7"), instance("n8", "far", dc="dc2", Kind="mesh-gateway"),
    *(entry("service-defaults", name, Protocol="http") for name in ("api", "site", "admin", "split")),
    entry("service-defaults", "rpc", Protocol="grpc"), entry("service-defaults", "outer", ExternalSNI="outer.invalid"),
    entry("service-resolver", "api", Subsets=SUBSETS, DefaultSubset="v1", ConnectTimeout="33s"),
    entry("service-resolver", "rpc", ConnectTimeout="1ms"),
    entry("service-resolver", "alias", Redirect={"Service": "db", "Datacenter": "dc2"}),
    entry("service-resolver", "geo", Failover={"*": {"Datacenters": ["dc2"]}}),
    entry("service-splitter", "split", Splits=[
        {"Weight": 95.5, "Service": "api"}, {"Weight": 4.5, "Service": "api", "ServiceSubset": "v2"},
        {"Weight": 0, "Service": "admin"}]),
    entry("service-router", "site", Routes=[
        route({"Service": "admin", "PrefixRewrite": "/", "RequestTimeout": "1.5s"}, PathPrefix="/ädmin\""),
        route({"Service": "split", "NumRetries": 3}, PathExact="/x", Methods=["GET", "put"]),
        route({"RetryOnConnectFailure": True}, PathRegex="/v[0-9]\\.x"),
        route({"RetryOnStatusCodes": [503, 401]}, Header=[
            {"Name": "a", "Present": True}, {"Name": "b", "Exact": "1", "Invert": True}, {"Name": "c", "Prefix": "2"},
            {"Name": "d", "Suffix": "3"}, {"Name": "e", "Regex": "4+"}]),
        route({"RetryOnConnectFailure": True, "RetryOnStatusCodes": [500]}, QueryParam=[
            {"Name": "a", "Present": True}, {"Name": "b", "Exact": "1"}, {"Name": "c", "Regex": "2+"}]),
        route(None, PathPrefix="/own"), {"Destination": {"Service": "api"}}]),
    entry("ingress-gateway", "ingress", Listeners=[
        {"Port": 81, "Services": [{"Name": "db"}]}, {"Port": 82, "Services": [{"Name": "geo"}]},
        {"Port": 83, "Protocol": "http", "Services": [
            {"Name": "api", "Hosts": ["a.invalid", "b.invalid", "b.invalid:83"]}, {"Name": "admin"}]},
        {"Port": 84, "Protocol": "grpc", "Services": [{"Name": "rpc"}]}, {"Port": 85, "Services": [{"Name": "db"}]}]),
    entry("ingress-gateway", "ingress-tls", TLS={"Enabled": True}, Listeners=[
        {"Port": 81, "Services": [{"Name": "db"}]},
        {"Port": 443, "Protocol": "http", "Services": [{"Name": "site", "Hosts": ["*.site.invalid"]}]}]),
    entry("ingress-gateway", "ingress-all", Listeners=[{"Port": 80, "Protocol": "http", "Services": [{"Name": "*"}]}]),
    ("query?", {"Name": "nearest", "Service": {"Service": "one"}}),
    ("agent/service/register?", {"Name": "checked", "Port": 8080}), check("c1", HTTP="http://127.0.0.1:8081/he-alth?x"),
]

OWN_CLUSTER = {"name": "own", "connectTimeout": "0.25s", "type": "EDS", "lb_policy": 2, "dnsLookupFamily": "AUTO",
               "eds_cluster_config": {"eds_config": {"ads": {}}}, "per_connection_buffer_limit_bytes": "0",
               "outlierDetection": {"consecutive5xx": 7}, "ring_hash_lb_config": {"minimum_ring_size": "5000000000"},
               "commonLbConfig": {"healthy_panic_threshold": {"value": 12.5}}, "tlsContext": {"sni": "replaced"},
               "health_checks": [{"tcp_health_check": {"send": {"binary": "AP8="}}}], "dns_resolvers": [], "hosts": None,
               "metadata": {"filter_metadata": {"f": {"a": [1, None, True, {}, ""], "b": -1.5e3}}}}
OWN_LISTENER = {"name": "own", "address": {"socketAddress": {"address": "127.0.0.1", "portValue": 0}},
                "socket_options": [{"level": -1, "int_value": 0}],
                "filterChains": [{"tlsContext": {"requireClientCertificate": False}, "filters": [
                    {"name": "envoy.tcp_proxy", "config": {"cluster": "own", "stat_prefix": "x"}}]}, {"filters": None},
                    {"filters": [{"name": "envoy.tcp_proxy", "typed_config": {
                        "@type": "type.googleapis.com/envoy.config.filter.network.tcp_proxy.v2.TcpProxy",
                        "cluster": "own", "idle_timeout": "60s"}}]}]}
OWN = {"envoy_cluster_json": json.dumps(OWN_CLUSTER), "envoy_listener_json": json.dumps(OWN_LISTENER)}
TUNED = {"connect_timeout_ms": "750", "protocol": "http2", "passive_health_check": [{"interval": "22s", "max_failures": 7}],
         "limits": {"max_connections": 0, "max_pending_requests": 5, "max_concurrent_requests": 6}}
BINDS = {"envoy_mesh_gateway_no_default_bind": "true", "envoy_gateway_bind_addresses": [
    {"a": [{"address": "127.7.0.3", "port": 1}], "b": {"Address": "::1", "Port": 2}}]}
SECOND_PROXIES = {
    "bare": sidecar(),
    "plain": sidecar(upstream("db"), upstream("nobody", LocalBindAddress="::1"), upstream("admin"), upstream("outer")),
    **{protocol: sidecar(upstream("db", {"protocol": protocol}), Config={"protocol": protocol.upper()})
       for protocol in ("http", "http2", "grpc")},
    "bound": sidecar(LocalServiceAddress="127.0.0.9", Config={
        "bind_address": "127.0.0.8", "Bind_Port": "99", "local_connect_timeout_ms": 1500}),
    "tuned": sidecar(upstream("db", TUNED), upstream("nearest", TUNED, DestinationType="prepared_query")),
    "query": sidecar(upstream("nearest", DestinationType="prepared_query", Datacenter="dc1"),
                     upstream("unknown", DestinationType="prepared_query")),
    "resolved": sidecar(upstream("api"), upstream("alias"), upstream("geo"), upstream("rpc"), upstream("legacy")),
    "split": sidecar(upstream("split")),
    "routed": sidecar(upstream("site")),
    "overridden": sidecar(upstream("site", {"protocol": "tcp"}), upstream("api", {"connect_timeout_ms": 9, **OWN})),
    **{mode: sidecar(upstream("db", Datacenter="dc2"), upstream("geo"), upstream("alias", MeshGateway={"Mode": "none"}),
                     MeshGateway={"Mode": mode}) for mode in ("local", "remote")},
    "nowhere": sidecar(upstream("db"), upstream("db", Datacenter="dc9")),
    "own-upstream": sidecar(upstream("db", OWN)),
    "own-public": sidecar(Config={
        "envoy_local_cluster_json": json.dumps({"@type": URL + "Cluster", **OWN_CLUSTER}),
        "envoy_public_listener_json": json.dumps({"@type": URL + "Listener", **OWN_LISTENER})}),
    "exposed": sidecar(DestinationServiceID="checked", Expose={"Checks": True, "Paths": [
        {"Path": "/metrics", "ListenerPort": 1, "LocalPathPort": 8080},
        {"Path": "/a.b/C", "ListenerPort": 2, "LocalPathPort": 9, "Protocol": "http2"}]}),
    "mesh": gateway("mesh", envoy_gateway_bind_tagged_addresses=True),
    "mesh-bound": gateway("mesh", **BINDS),
    "ingress": gateway("ingress"),
    "ingress-tls": gateway("ingress", **BINDS),
    "ingress-all": gateway("ingress"),
}

THIRD = [
    native("n1", "geo", "critical"), native("n2", "db"), native("n9", "admin"), check("c2", GRPC="127.0.0.1:8082/x"),
    instance("n8", "far", dc="dc2", Kind="mesh-gateway", Address="far.invalid"),
    entry("service-splitter", "split", Splits=[{"Weight": 50, "Service": "api"}, {"Weight": 50, "Service": "admin"}]),
    entry("ingress-gateway", "ingress-tls", TLS={"Enabled": True}, Listeners=[
        {"Port": 443, "Protocol": "http", "Services": [{"Name": "site", "Hosts": ["new.invalid"]}]}]),
    entry("terminating-gateway", "terminating", Services=[{"Name": name} for name in ("legacy", "saas", "dead")]),
]

# Writes, then registrations. The streams stay open from one phase to the next.
PHASES = [(FIRST, FIRST_PROXIES), (SECOND, SECOND_PROXIES), (THIRD, {"bare": sidecar(upstream("one"))})]
