#!/usr/bin/env python3
"""What Envoy would reject is refused when it is written. tests/envoy/generated_test.py shows that
real Envoys take the rest."""

import json

from harness.cases import run_named_cases
from harness.comparisons import contains

REGISTER = "agent/service/register"
LONG = "a" * 300


def entry(kind, **fields):
    return "config", {"Kind": kind, "Name": "api", **fields}


def route(match=None, **to):
    return entry("service-router", Routes=[{}, {"Match": {"HTTP": match}, "Destination": to}])


def denial(**match):
    return [{"Action": "deny", "HTTP": match}]


def intentions(**match):
    return entry("service-intentions", Sources=[{"Name": "web", "Permissions": denial(**match)}])


def hosts(first, second=("b",), port=8080):
    services = [{"Name": "a", "Hosts": first}, {"Name": "b", "Hosts": second}]
    listener = {"Port": port, "Protocol": "http", "Services": services}
    return entry("ingress-gateway", Listeners=[listener])


def ring(least):
    balancer = {"Policy": "ring_hash", "RingHashConfig": {"MinimumRingSize": least}}
    return entry("service-resolver", LoadBalancer=balancer)


def logs(**fields):
    return entry("proxy-defaults", Config={"protocol": "http"}, AccessLogs=fields)


def sidecar(**proxy):
    return REGISTER, {"Name": "web", "Connect": {"SidecarService": {"Proxy": proxy}}}


def upstream(**fields):
    return sidecar(Upstreams=[{"DestinationName": "api", **fields}])


HAN = [{"Name": "a", "Regex": r"[\x{4e00}-\x{9fff}]+"}]
EXACT = "connect/intentions/exact?source=web&destination=api"
REFUSED = {
    "Sources[0].Permissions[0].HTTP.Header[0].Regex: error parsing": intentions(Header=HAN),
    "HTTP.PathRegex: the regular expression is too large": intentions(
        PathRegex=r"/[\pL\pN]{1,500}"
    ),
    "HTTP.Header[0].Name must not": intentions(Header=[{"Name": "a\n", "Present": True}]),
    r"escape sequences above \xFF: `\x{4e00}`": (EXACT, {"Permissions": denial(Header=HAN)}),
    "Route[1] PathRegex: error parsing regexp": route({"PathRegex": r"/\x{20AC}"}),
    "Route[1] Methods: error parsing regexp": route({"Methods": ["("]}),
    "Route[1] Header[0].Regex": route({"Header": HAN}),
    "Route[1] QueryParam[0].Regex": route({"QueryParam": HAN}),
    "QueryParam[0].Name must": route({"QueryParam": [{"Name": 4 * LONG, "Present": True}]}),
    "PrefixRewrite must not contain a line break": route({"PathPrefix": "/"}, PrefixRewrite="/\n"),
    "expressions is too large": route({"Header": 40 * [{"Name": "a", "Regex": r"\pL{50}"}]}),
    "not start a known variable": route(RequestHeaders={"Set": {"a": "%REQ(:)%"}}),
    "too long for a TLS server name": entry("service-resolver", Redirect={"Service": LONG}),
    "ExternalSNI must be": entry("service-defaults", ExternalSNI=LONG),
    "Services[0].SNI must be": entry("terminating-gateway", Services=[{"Name": "a", "SNI": "\0"}]),
    "ListenerPort must be": entry("service-defaults", Expose={"Paths": [{"ListenerPort": -1}]}),
    "Hosts must be unique": hosts(["a.example.com"], ["A.example.com"]),
    '"a.example.com" is used by two services': hosts(["a.example.com"], ["a.example.com:8080"]),
    "must not contain a line break": hosts(["a\n"]),
    "Listeners.Port must be": hosts(["a"], port=65536),
    "Upstreams[0].LocalBindPort is not a valid port": upstream(LocalBindPort=65536),
}
TAKEN = (
    logs(TextFormat="%STREAM_INFO_REQ(a)% %TYPED_CEL(request.path)% %METADATA(VIRTUAL_HOST:a)%"),
    logs(TextFormat="[%START_TIME(%s.%3f)%] %REQ(X-A?:PATH):80% 100%% %UPSTREAM_PEER_URI_SAN%"),
    route({"PathRegex": r"/é/[\pL\pN]{1,64}/\p{Greek}\C[^/]{1,900}\xff"}),
    route({"PathRegex": r"/\p{Cherokee}"}),
    route(RequestHeaders={"Set": {"a": "%REQ(:path)%"}}),
    intentions(PathRegex="/[一-龥]+"),
    hosts(["a.example.com", "a.example.com:8080"], ["a.example.com:80"]),
    ring(65536),
    upstream(LocalBindAddress="localhost", LocalBindPort=65535),
)


def refused(f):
    server = f.server("ours", "a", "dc1", connect={"enabled": True})
    server.settle()
    for path, body in TAKEN:
        server.call("PUT", path, body)
    for words, (path, body) in REFUSED.items():
        answer = server.ask("PUT", "/v1/" + path, json.dumps(body), 60)
        assert answer.status != 200, body
        contains(answer.body.decode(), words)
    assert "default format" not in server.logged()
    assert "MinimumRingSize" not in server.logged()
    # An agent of an earlier release must still be able to bring its services into the catalog.
    upstreams = [{"DestinationName": "api", "LocalBindPort": 65536}]
    proxy = {"DestinationServiceName": "web", "Upstreams": upstreams}
    service = {"Kind": "connect-proxy", "Service": "proxy", "Port": 1, "Proxy": proxy}
    server.call("PUT", "catalog/register", {"Node": "n", "Address": "::1", "Service": service})


if __name__ == "__main__":
    run_named_cases({"an error names the field and the cause": (refused,)})
