#!/usr/bin/env python3
"""Compares the metrics of the real Consul and of ours after the same requests.

Both are started with the same telemetry stanza and get the same requests. Then
Prometheus' text of each is parsed. The metrics' names, types and labels are compared,
the counts that must be equal, and the structure of the JSON form. Those named
proconsul.* are ours alone.
"""

import json
import os
import re
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "lib"))
from alike import Alike              # noqa: E402  (beside this file)
from pair import Agent, Pair, until  # noqa: E402

CONFIG = {"telemetry": {
    "prometheus_retention_time": "60s", "disable_hostname": True,
    "prefix_filter": ["-consul.session.apply", "+consul.session"]}}

TRAFFIC = [
    ("PUT", "/v1/kv/a", "x"), ("GET", "/v1/kv/a", None),
    ("GET", "/v1/kv/a?consistent", None), ("GET", "/v1/kv/none", None),
    ("DELETE", "/v1/kv/a", None), ("PUT", "/v1/kv/c?cas=0", "x"),
    ("DELETE", "/v1/kv/c?recurse", None),
    ("PUT", "/v1/agent/service/register", '{"Name":"web","Port":80}'),
    ("GET", "/v1/catalog/nodes", None), ("GET", "/v1/catalog/services", None),
    ("GET", "/v1/catalog/datacenters", None),
    ("GET", "/v1/catalog/service/web", None),
    ("GET", "/v1/catalog/service/web?tag=a", None),
    ("GET", "/v1/catalog/service/none", None),
    ("GET", "/v1/catalog/node/n1", None),
    ("GET", "/v1/catalog/node-services/n1", None),
    ("GET", "/v1/catalog/nodes?index=x", None),
    ("PUT", "/v1/catalog/nodes", None), ("OPTIONS", "/v1/catalog/nodes", None),
    ("PUT", "/v1/catalog/register", '{"Node":"x","Address":"1.2.3.4"}'),
    ("PUT", "/v1/catalog/register", '{"Node":"x"}'),
    ("PUT", "/v1/catalog/deregister", '{"Node":"x"}'),
    ("GET", "/v1/health/service/web", None),
    ("GET", "/v1/health/service/web?tag=a", None),
    ("GET", "/v1/health/service/none", None),
    ("PUT", "/v1/txn", '[{"KV":{"Verb":"get","Key":"c"}}]'),
    ("PUT", "/v1/txn", '[{"KV":{"Verb":"set","Key":"t","Value":"eA=="}}]'),
    ("PUT", "/v1/session/renew/adf4238a-882b-9ddc-4a9d-5b6758e4159e", None),
    ("POST", "/v1/query", '{"Name":"q","Service":{"Service":"web"}}'),
    ("GET", "/v1/query/q/execute", None), ("GET", "/v1/query/q/explain", None),
    ("PUT", "/v1/config", '{"Kind":"service-defaults","Name":"web"}'),
    ("PUT", "/v1/config?cas=0", '{"Kind":"service-resolver","Name":"web"}'),
    ("GET", "/v1/config/service-defaults/web", None),
    ("GET", "/v1/config/service-defaults", None),
    ("GET", "/v1/discovery-chain/web", None),
    ("PUT", "/v1/config",
     '{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}'),
    ("PUT", "/v1/config",
     '{"Kind":"service-splitter","Name":"global","Splits":[{"Weight":100}]}'),
    ("PUT", "/v1/config", '{"Kind":"service-router","Name":"global"}'),
    ("PUT", "/v1/config", '{"Kind":"ingress-gateway","Name":"in"}'),
    ("PUT", "/v1/config", '{"Kind":"terminating-gateway","Name":"out"}'),
    *(("DELETE", f"/v1/config/{entry}", None) for entry in (
        "service-router/global", "service-splitter/global", "ingress-gateway/in",
        "terminating-gateway/out", "proxy-defaults/global")),
    ("PUT", "/v1/event/fire/deploy", None),
    ("PUT", "/v1/agent/check/pass/none", None),
    ("GET", "/v1/agent/self", None), ("GET", "/v1/status/leader", None),
    ("BREW", "/v1/kv/a", None), ("HEAD", "/v1/kv/a", None),
    ("GET", "/v1/kv//a", None), ("GET", "/nothing", None),
    ("PUT", "/v1/session/create", '{"TTL":"20s"}'),
    # Consul has no gauge of blocking queries before the first, and its own may come later.
    ("GET", "/v1/health/node/n1?index=1", None),
]

# Metrics of later versions, which tests/system/*/today_*_test.py look at.
NEWER = re.compile(r"_(server_isLeader|ca_expiry|state_(nodes|services|service_instances|kv_entries)|"
                   r"members_(servers|clients)|lastRestoreDuration)$|^consul_version$")

# Metrics whose counts must be equal.
COUNTED = re.compile(
    r"consul_(http_|client_api_|kvs_|txn_|fsm_(kvs|txn|prepared)|"
    r"(fsm_)?config_entry_|discovery_chain_|"
    r"prepared_query|(health|catalog)_service_(query|not))")


class Measured(Agent):
    """An agent with telemetry."""

    def config(self):
        return CONFIG

    def ask(self, method, path, body=None):
        return self.call(method, path, body)[1]

    def is_ready(self):
        """The leader has finished its first tasks. This request is sent so often that
        its metrics are not compared."""
        return "serfHealth" in self.ask("GET", "/v1/health/node/n1")

    def traffic(self):
        for method, path, body in TRAFFIC:
            self.ask(method, path, body)
        for question in (["web.service.consul"], ["n1.node.consul"],
                         ["-x", self.address], ["example.com"]):
            subprocess.run(["dig", "+short", "+tries=1", "+time=30", "-p",
                            "8600", "@" + self.address] + question,
                           stdout=subprocess.DEVNULL, check=False)


def take_apart(text):
    """Two dicts by name: (type, sets of labels), and counts by labels."""
    kinds, labels, counts = {}, {}, {}
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            name, kind = line.split()[2:]
            kinds[name] = kind
        elif not line.startswith("#"):
            match = re.fullmatch(r"([\w:]+?)(?:\{(.*)\})? (\S+)", line)
            name, inside, value = match.groups()
            pairs = tuple(p for p in re.findall(
                r'(\w+)="([^"]*)"', inside or "") if p[0] != "quantile")
            family = name if name in kinds else re.sub(
                r"_(sum|count)$", "", name)
            labels.setdefault(family, set()).add(pairs)
            if kinds[family] == "counter" or name.endswith("_count"):
                counts[family, pairs] = float(value)
    return {name: (kind, labels[name]) for name, kind in kinds.items()
            if re.match("consul_(?!proconsul_)", name) and not NEWER.search(name)}, counts


def shape(value):
    """The structure of JSON: types instead of values, and only the first of a list."""
    if isinstance(value, dict):
        return {key: "labels" if key == "Labels" else shape(inner)
                for key, inner in value.items()}
    if isinstance(value, list):
        return [shape(value[0])] if value else []
    return "number" if isinstance(value, (int, float)) else (
        type(value).__name__)


def label_names(kind_and_labels):
    kind, sets = kind_and_labels
    return kind, sorted({tuple(name for name, _ in one) for one in sets})


def compare(alike, pair):
    kinds, counts = zip(*(
        take_apart(agent.ask("GET", "/v1/agent/metrics?format=prometheus"))
        for agent in pair))
    for name in sorted(set().union(*kinds)):
        alike.same("metric " + name,
                   [label_names(one[name]) if name in one else None for one in kinds],
                   group="names, kinds and labels of metrics")
    for key in sorted(set().union(*counts)):
        if COUNTED.match(key[0]) and "health_node" not in key[0]:
            alike.same("counted %s%s" % (key[0], dict(key[1]) or ""),
                       [one.get(key) for one in counts], group="how often")

    def shapes():
        return [shape(agent.json("/v1/agent/metrics")) for agent in pair]

    until("an interval with all kinds of metrics", lambda: all(
        one[kind] for one in shapes() for kind in ("Gauges", "Counters", "Samples")))
    alike.soon("shape of /v1/agent/metrics", shapes)
    for agent in pair:
        pretty = agent.ask("GET", "/v1/agent/metrics?pretty")
        names = [one["Name"] for one in json.loads(pretty)["Gauges"]]
        alike.holds("gauges are sorted at " + agent.name,
                    names == sorted(names), str(names))


def main():
    alike = Alike("http")
    with Pair("metrics", ["-dev"], Measured) as pair:
        for agent in pair:
            agent.traffic()
        compare(alike, pair)
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
