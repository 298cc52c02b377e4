"""The requests of the impatient callers. They use only three names, so that they often meet."""

import json
import random
from typing import NamedTuple

from harness.dataplane import BOOTSTRAP, DNS, NODE, UDP, WATCH, named
from harness.delta_client import CLUSTERS, DELTA, LISTENERS, URL, node
from harness.grpc_calls import FEATURES
from harness.lookups import question
from harness.xds_client import put

NAMES = "ant", "bee", "cat"
POD = "pod-1"  # the proxy of the service `pod`, on a node without an agent
MANAGEMENT = "00000000-0000-0000-0000-000000000001"
ADS = "/envoy.service.discovery.v2.AggregatedDiscoveryService/StreamAggregatedResources"
LARGEST = 2**63 - 1
A, SRV, ANY = 1, 33, 255

# Each @ stands for one of the names.
READS = """
    kv/impatient/@  kv/impatient/?recurse  kv/impatient/?keys  session/list  event/list
    catalog/services  catalog/nodes  catalog/service/@  catalog/node/@  catalog/connect/@
    health/service/@  health/service/@?passing&near=_agent  health/service/@?cached
    health/service/@?filter=Service.Port==80  health/connect/@  health/checks/@  health/state/any
    agent/services  agent/services?shared=true  agent/checks  agent/service/@  agent/self
    agent/health/service/name/@  agent/members  agent/metrics  agent/monitor
    agent/connect/ca/leaf/@  agent/connect/ca/roots  connect/ca/roots  connect/intentions
    connect/intentions/match?by=destination&name=@  discovery-chain/@  config/service-defaults
    query/@/execute  query/@/execute?cached  acl/tokens  acl/token/self  coordinate/nodes
    internal/ui/services  internal/ui/nodes  operator/autopilot/health  snapshot
    changes?kv=impatient/  changes?service=@
""".split()
QUESTIONS = "@.service", "@.connect", "@.query", "@.node", "_@._tcp.service", "web.service"


class Request(NamedTuple):
    method: str
    path: str
    body: bytes = b""


def secret_of(name: str) -> str:
    """Returns the secret of a token that the callers keep making and deleting."""
    return f"5ec2e700-0000-4000-8000-00000000000{NAMES.index(name)}"


def read(rng: random.Random) -> Request:
    return Request("GET", rng.choice(READS).replace("@", rng.choice(NAMES)))


def instance(rng: random.Random, name: str, address: str) -> dict[str, object]:
    """Returns a service. Nothing listens at its port, so only a heartbeat makes it pass."""
    check = rng.choice(
        [
            {"TTL": "2s"},
            {"TCP": f"{address}:80", "Interval": "5s"},
            {"HTTP": f"http://{address}/", "Interval": "5s"},
        ]
    )
    counts = dict.fromkeys(
        ["FailuresBeforeCritical", "SuccessBeforePassing"], rng.choice([0, 2, LARGEST])
    )
    upstreams = [{"DestinationName": rng.choice(NAMES), "LocalBindPort": 9000}]
    sidecar = {"Checks": [{"TTL": "1h"}], "Proxy": {"Upstreams": upstreams}}
    mesh = rng.choice([{}, {"Connect": {"SidecarService": sidecar}}])
    return {"Name": name, "Address": address, "Port": 80, "Check": check | counts, **mesh}


def write(rng: random.Random, address: str, session: str) -> Request:
    """`address` is that of a machine of the run, and `session` the last that a caller has got."""
    name, other = rng.choice(NAMES), rng.choice(NAMES)
    key, value = "impatient/" + name, "v" * rng.choice([1, 700, 20_000])
    accessor = secret_of(name).replace("5ec2e7", "acce55")
    token = {"AccessorID": accessor, "SecretID": secret_of(name), "Policies": [{"ID": MANAGEMENT}]}
    external = {"Node": name, "Address": address, "Service": {"Service": other, "Port": 80}}
    defaults = {"Kind": "service-defaults", "Name": name, "Protocol": rng.choice(["tcp", "http"])}
    intention = f"connect/intentions/exact?source={other}&destination={name}"
    steps = [{"KV": {"Verb": verb, "Key": key}} for verb in ("set", "get-tree")]
    rows: list[tuple[str, str, object]] = [
        ("PUT", "kv/" + key, value),
        ("PUT", f"kv/{key}?{rng.choice(['acquire', 'release'])}={session}", value),
        ("DELETE", "kv/" + key, None),
        ("PUT", "txn", steps),
        ("PUT", "session/create", {"TTL": "10s", "LockDelay": "1ms"}),
        ("PUT", f"session/{rng.choice(['renew', 'destroy'])}/{session}", None),
        ("PUT", "agent/service/register", instance(rng, name, address)),
        ("PUT", "agent/service/register?shared=true", instance(rng, name, address)),
        ("PUT", "agent/service/deregister/" + name, None),
        ("PUT", f"agent/service/maintenance/{name}?enable={rng.choice(['true', 'false'])}", None),
        ("PUT", "agent/check/pass/service:" + name, None),
        ("PUT", "catalog/register", external),
        ("PUT", "catalog/deregister", {"Node": name}),
        ("PUT", "config", defaults),
        ("DELETE", "config/service-defaults/" + name, None),
        ("PUT", intention, {"Action": rng.choice(["allow", "deny"])}),
        ("DELETE", intention, None),
        ("PUT", "acl/token", token),
        ("DELETE", "acl/token/" + accessor, None),
        ("POST", "query", {"Name": name, "Service": {"Service": other}}),
        ("PUT", "event/fire/" + name, None),
    ]
    method, path, body = rng.choice(rows)
    return Request(method, path, b"" if body is None else json.dumps(body).encode())


def dns_question(rng: random.Random) -> bytes:
    name = rng.choice(QUESTIONS).replace("@", rng.choice(NAMES))
    return question(name + ".consul", rng.randrange(1 << 16), rng.choice([A, SRV, ANY]))


def delta(proxy: str, machine: str = "") -> tuple[str, list[bytes]]:
    """Returns the path and the messages of a stream of version 3 of xDS."""
    return DELTA, [put(2, URL + CLUSTERS) + node(proxy, machine), put(2, URL + LISTENERS)]


def ads(proxy: str) -> tuple[str, list[bytes]]:
    """Returns the same for version 2."""
    version = put(8, put(1, put(1, 1), put(2, 14), put(3, 5)))
    first = put(2, put(1, proxy), put(6, "envoy"), version)
    return ADS, [first + put(4, URL + "api.v2.Cluster"), put(4, URL + "api.v2.Listener")]


def grpc_call(rng: random.Random, is_server: bool) -> tuple[str, list[bytes]]:
    """Servers also get the calls of consul-dataplane."""
    proxy = rng.choice([*NAMES, "front", "api"]) + "-sidecar-proxy"
    calls = [delta(proxy), ads(proxy)]
    if is_server:
        proxy, machine = rng.choice([(proxy, "c1"), (POD, NODE)])
        calls += [
            delta(proxy, machine),
            (BOOTSTRAP, [named(proxy, machine)]),
            (DNS, [put(1, dns_question(rng)) + put(2, UDP)]),
            (FEATURES, [b""]),
            (WATCH, [b""]),
        ]
    return rng.choice(calls)
