#!/usr/bin/env python3
"""Proxies and gateways: how they are registered and found (docs/consul/connect.md 9 to 11).

A server of ours has a real client, and a real server has a client of ours, so every read
also crosses the wire in both directions. Without the real Consul only our server runs.
"""

import concurrent.futures
import http.server
import json
import os
import subprocess
import sys
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "lib"))
from alike import HAS_REAL, Alike  # noqa: E402
from pair import SPAN, plain  # noqa: E402

from harness.agents import Cluster
from harness.waits import wait_for

NET = "127.%d.17." % SPAN
NAMES = ["web", "WEB", "api", "db", "late", "absent", "consul", "side"]
READS = [path + name for name in NAMES
         for path in ("catalog/connect/", "health/connect/", "health/ingress/")] + [
    path + name for name in ("in", "out", "none")
    for path in ("catalog/gateway-services/", "internal/ui/gateway-services-nodes/")] + [
    "health/connect/web?passing", "health/connect/web?tag=none", "health/connect/web?node-meta=a:b",
    "catalog/connect/web?filter=ServicePort==21000", "internal/ui/services"]
QUESTIONS = "web.connect api.connect.dc1 v1.db.connect absent.connect db.ingress side.ingress".split()
FEDERATED = {"Meta": {"consul-wan-federation": "1"}}


def service(name, port=80, **fields):
    return "catalog/register", {"Node": "far", "Address": NET + "99",
                                "Service": {"Service": name, "Port": port, **fields}}


def proxy(name, port, destination):
    return service(name, port, Kind="connect-proxy", Proxy={"DestinationServiceName": destination})


def check(name, status):
    return "catalog/register", {"Node": "far", "Address": NET + "99", "Check": {
        "Name": "of-" + name, "ServiceID": name, "Status": status}}


def gone(name):
    return "catalog/deregister", {"Node": "far", "ServiceID": name}


def entry(kind, name, **fields):
    return "config", {"Kind": kind, "Name": name, **fields}


def terminating(*services):
    return entry("terminating-gateway", "out", Services=services)


def listener(port, protocol, **fields):
    return {"Port": port, "Protocol": protocol, "Services": [fields]}


STEPS = {
    "proxies": [service("web"), proxy("side", 21000, "web"), proxy("other", 21001, "Web"),
                service("api", Connect={"Native": True}), check("other", "critical")],
    "gateways": [
        service("in", 8443, Kind="ingress-gateway"), service("out", 9443, Kind="terminating-gateway"),
        service("mesh", 443, Kind="mesh-gateway", **FEDERATED), service("plain", **FEDERATED),
        service("portless", 0, Kind="mesh-gateway"),
        entry("service-defaults", "api", Protocol="http"),
        entry("ingress-gateway", "in", Listeners=[
            listener(8080, "http", Name="*"), listener(8081, "tcp", Name="db"),
            listener(8082, "http", Name="api", Hosts=["api.example"])]),
        terminating({"Name": "*", "CAFile": "all"}, {"Name": "web", "SNI": "own"}, {"Name": "db"})],
    "a late service": [service("late"), entry("service-defaults", "late", Protocol="http")],
    "departures": [gone("late"), gone("other"), terminating({"Name": "db"})],
}
# Each write must end a blocking read with another answer.
WAKES = [
    ("health/connect/web", proxy("other", 21001, "web")),
    ("health/connect/web", check("side", "warning")),
    ("health/connect/web", check("", "warning")),
    ("catalog/connect/web", gone("other")),
    ("health/connect/web", proxy("side", 21000, "api")),
    ("health/connect/db", check("out", "warning")),
    ("health/connect/db", terminating({"Name": "*"}, {"Name": "named", "SNI": "own"})),
    ("health/connect/late", service("late")),
    ("catalog/gateway-services/out", service("later")),
    ("catalog/gateway-services/in", entry("service-defaults", "later", Protocol="http")),
    ("internal/ui/gateway-services-nodes/in", check("later", "passing")),
    ("catalog/gateway-services/in", gone("later")),
    ("health/ingress/late", gone("late")),
    ("health/ingress/db", gone("in")),
]


def put(agent, path, body):
    answer = agent.ask("PUT", "/v1/" + path, json.dumps(body))
    return answer.status, answer.body


def reads(agent):
    for path in READS:
        answer = agent.ask("GET", "/v1/" + path)
        yield path, plain(answer.json(), agent) if answer.status == 200 else answer.body
    text = subprocess.check_output(
        ["dig", "-p8600", "@" + agent.address, "+noall", "+answer",
         *(word for name in QUESTIONS for word in (name + ".consul", "SRV"))], text=True)
    yield "DNS", sorted(text.splitlines())


def compare(alike, step, real, ours):
    def compare_with(*agents):
        for agent in agents:
            for sides in zip(*expected, reads(agent)):
                alike.same("gateways: %s, %s" % (sides[0][0], step), [got for _, got in sides],
                           "%s, at %s (%s)" % (step, agent.name, agent.kind))

    expected = [list(reads(real.servers[0]))] if real else []
    compare_with(*ours.servers)
    alike.only_live(step + ", at clients of the other kind",
                    lambda: compare_with(*ours.clients, *real.clients))


def check_wakes(alike, agent):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for path, write in WAKES:
            before = agent.ask("GET", "/v1/" + path)
            blocked = pool.submit(
                agent.ask, "GET", "/v1/%s?index=%s" % (path, before.headers["X-Consul-Index"]))
            has_waited = not concurrent.futures.wait([blocked], 0.05).done
            put(agent, *write)
            alike.holds("%s wakes %s" % (write[0], path), has_waited and before.json() !=
                        blocked.result().json() == agent.get("/v1/" + path))
    put(agent, *service("named"))
    alike.holds("a named service keeps its settings beside a wildcard", ["own"] == [
        link.get("SNI") for link in agent.get("/v1/catalog/gateway-services/out")
        if link["Service"]["Name"] == "named"])


def check_federation(alike, real, ours):
    """Only a real leader writes federation states, so ours gets them in a snapshot."""
    def read(agent, path):
        """Consul prints null for empty lists of tags and checks here; we print [] as elsewhere."""
        return json.dumps(plain(agent.get("/v1/" + path), source)).replace("[]", "null")

    source = real.servers[0]
    wait_for("a federation state", lambda: source.get("/v1/internal/federation-states/mesh-gateways"))
    assert ours.servers[0].put("/v1/snapshot", source.ask("GET", "/v1/snapshot").body)
    for path in ["catalog/gateway-services/in", "health/connect/db", *(
            "internal/federation-state" + end for end in ("s", "s/mesh-gateways", "/dc1", "/dc2"))]:
        for agent in ours.agents + real.clients:
            alike.same("gateways: restored " + path, [read(source, path), read(agent, path)],
                       "a real snapshot")


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def check_exposed(alike, agents):
    def arrives(agent, port):
        return "HTTP GET http://%s98:%d/up?a=b: 200" % (NET, port) in agent.get(
            "/v1/agent/checks")["service:app"]["Output"]

    for port in (8080, 21500):
        server = http.server.HTTPServer((NET + "98", port), Healthy)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    app = {"Name": "app", "Port": 8080, "Address": NET + "98",
           "Check": {"HTTP": "http://%s98:8080/up?a=b" % NET, "Interval": "1s"},
           "Connect": {"SidecarService": {"Check": {"TTL": "1h"}, "Proxy": {"Expose": {"Checks": True}}}}}
    for path, port in (("register", 21500), ("deregister/app-sidecar-proxy", 8080)):
        for agent in agents:
            put(agent, "agent/service/" + path, app)
        alike.holds("after %s the check goes to port %d" % (path, port), wait_for(
            "the check", lambda port=port: all(arrives(agent, port) for agent in agents)))


class Addresses:
    def __init__(self, first):
        self.address = lambda n: NET + str(first + n)
        self.prefix = lambda n: []


def main():
    alike = Alike("http")
    settings = {"performance": {"raft_multiplier": 1}, "alt_domain": "other."}
    ours = Cluster("ours", Addresses(0), 1, int(HAS_REAL), (), "real", settings=settings)
    real = HAS_REAL and Cluster("real", Addresses(10), 1, 1, (), "ours", settings=settings)
    clusters = [real, ours] if real else [ours]
    try:
        for cluster in clusters:
            cluster.start()
        wait_for("the clusters", lambda: all(
            "lan_ipv4" in str(agent.get("/v1/health/service/consul"))
            for one in clusters for agent in one.agents))
        for step, writes in STEPS.items():
            for write in writes:
                answers = [put(cluster.servers[0], *write) for cluster in clusters]
                alike.same("gateways: %s %s" % write, answers, step)
            compare(alike, step, real, ours)
        check_wakes(alike, ours.servers[0])
        check_exposed(alike, [cluster.servers[0] for cluster in clusters])
        alike.only_live("a real snapshot", check_federation, alike, real, ours)
    finally:
        for cluster in clusters:
            cluster.end()
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
