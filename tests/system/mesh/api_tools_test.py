#!/usr/bin/env python3
"""What `status` and `why` say of API gateways."""

import json
import tempfile
from pathlib import Path

from harness import acls, conditions, newer_snapshot
from harness.acls import MASTER, READ_ALL, manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.merged_defaults import write_entry
from harness.settling import settle
from harness.waits import wait_for

STATUS = {"allowed": 0, "found": 0, "refused": 1, "not-found": 1, "unknown": 2}
HTTP = {"Name": "http", "Port": 80, "Protocol": "http"}
HTTPS = {**HTTP, "Name": "https", "Port": 443, "TLS": {"Certificates": [{"Name": "site"}]}}
AGENT = 'agent_prefix "" { policy = "read" }'


def start(f):
    settings = {"connect": {"enabled": True}, **acls.settings(), **conditions.METRICS}
    server = f.server("ours", "s1", "dc1", **settings)
    settle(server, token=MASTER)
    return server


def register(server, name, kind, **fields):
    service = {"Kind": kind, "Service": name, "Port": 20000, **fields}
    node = {"Node": "n1", "Address": "192.0.2.1"}
    manage(server, "PUT", "catalog/register", {**node, "Service": service})


def write_route(server, name, *services, gateway="edge"):
    rules = [{"Services": list(services)}]
    write_entry(server, "http-route", name, Parents=[{"Name": gateway}], Rules=rules)


def write_certificate(server, age_days):
    """The certificate lasts 90 days."""
    with tempfile.TemporaryDirectory() as folder:
        text = Path(conditions.issued(Path(folder, "site.pem"), -24 * age_days)).read_text()
    end = text.index("-----BEGIN", 1)
    write_entry(server, "inline-certificate", "site", Certificate=text[:end], PrivateKey=text[end:])


def allow(server):
    write_entry(server, "service-intentions", "web", Sources=[{"Name": "edge", "Action": "allow"}])


def status(f):
    """status warns of gateways and routes, at a client too, and only of what the token may read"""
    server = start(f)
    client = f.client("ours", "c1", "dc1", **acls.settings())

    def expect(kind, *patterns, token=MASTER, agent=server):
        conditions.until(agent, kind, *(".*: " + one for one in patterns), token=token)

    write_route(server, "r", {"Name": "web"})
    broken = 'http-route "r": Rules.0. answers 500: service "web" needs the protocol .*'
    expect("route-broken", 'http-route "r" is not bound to "edge": gateway was not found', broken)
    write_entry(server, "api-gateway", "edge", Listeners=[HTTP, HTTPS])
    write_entry(server, "service-defaults", "web", Protocol="http")
    denied = 'http-route "r": intentions deny connections from edge to web'
    closed = 'api-gateway "edge", listener "https": .* "site" not found, so the port is closed'
    impaired = ('api-gateway "edge" has no registered instance', closed)
    for agent in (server, client):
        expect("route-broken", denied, agent=agent)
        expect("gateway-impaired", *impaired, agent=agent)
    same(conditions.command(server, token=MASTER).returncode, 0)

    reader = acls.token_with_rules(server, "reader", AGENT + READ_ALL)["SecretID"]
    expect("gateway-impaired", *impaired, token=reader)
    expect("route-broken", token=reader)
    stranger = acls.token_with_rules(server, "stranger", AGENT + 'mesh = "read"')["SecretID"]
    expect("gateway-impaired", token=stranger)
    expect("route-broken", token=stranger)

    register(server, "edge", "api-gateway")
    allow(server)
    write_certificate(server, 100)
    expect("gateway-impaired")
    expect("route-broken")
    expect("gateway-certificate-expired", 'inline-certificate "site" expired at .*')
    expect("gateway-certificate-expired", token=reader)
    write_certificate(server, -2)
    expect("gateway-certificate-expired", 'inline-certificate "site" is not valid before .*')
    write_certificate(server, 80)
    expect("gateway-certificate-expired")
    expect("gateway-certificate-expires", 'inline-certificate "site" expires at .*')
    write_certificate(server, 1)
    expect("gateway-certificate-expires")

    saved = manage(server, "GET", "snapshot")
    odd = newer_snapshot.entry("inline-certificate", Name="site", Certificate="x", PrivateKey="y")
    manage(server, "PUT", "snapshot", newer_snapshot.extended(saved, [odd]))
    expect("gateway-certificate-expired", 'inline-certificate "site" cannot be read.*')
    bare = HTTP | {"Name": "bare", "Port": 8444, "TLS": {"MinVersion": "TLSv1_2"}}
    write_entry(server, "api-gateway", "edge", Listeners=[HTTP, bare])
    closed = 'api-gateway "edge", listener "bare": .*no certificate, so the port is closed'
    expect("gateway-impaired", closed)

    for number in range(7):
        write_route(server, f"lost{number}", {"Name": "web"}, gateway="none")
    expect("route-broken", *[".*was not found"] * 4, r".* \(and 2 more of this kind\)")

    def gauge():
        text = manage(server, "GET", "agent/metrics?format=prometheus").decode()
        return 'consul_proconsul_condition{kind="route-broken"} 7' in text

    wait_for("the gauge", gauge)


def why(f):
    """why follows a gateway from its registration to a call that is allowed"""
    server = start(f)

    def expect(words, wanted, token=MASTER):
        """`wanted` is the verdict and the causes, without the remarks on missing agents."""
        done = server.cli("why", "-token=" + token, "-format=json", *words.split())
        report = json.loads(done.stdout)
        causes = [one["Cause"] for one in report["Findings"]]
        causes = [one for one in causes if one != "proxy-unserved" and "dns-token" not in one]
        same(" ".join([report["Verdict"], *causes]), wanted)
        same(done.returncode, STATUS[report["Verdict"]])
        return done.stdout

    call = "-from=edge web"
    manage(server, "PUT", "agent/token/default", {"Token": MASTER})
    register(server, "edge", "api-gateway")
    register(server, "web-proxy", "connect-proxy", Proxy={"DestinationServiceName": "web"})
    wait_for("DNS", lambda: server.cli("why", "-token=" + MASTER, "edge").returncode == 0)
    expect("edge", "found no-gateway-entry")
    expect(call, "refused no-gateway-entry")
    write_entry(server, "api-gateway", "edge", Listeners=[HTTPS])
    expect("edge", "found listener-broken no-route")
    write_route(server, "other", {"Name": "web"}, gateway="another")
    contains(expect(call, "refused listener-broken no-route"), "No route of edge refers to web")
    write_route(server, "r", {"Name": "web"})
    write_certificate(server, 1)
    contains(expect(call, "refused route-broken no-route"), "answers 500")
    write_entry(server, "proxy-defaults", "global", Config={"protocol": "http"})
    contains(expect("edge", "found intention-denies"), "deny edge =")
    expect(call, "refused intention-denies")
    allow(server)
    expect("edge", "found")
    expect(call, "allowed")

    reader = acls.token_with_rules(server, "reader", READ_ALL)["SecretID"]
    contains(expect(call, "unknown", reader), "is not allowed to read")
    contains(expect("edge", "found", reader), "is not allowed to read")

    # A call is judged without the backends of routes that do not lead to its callee.
    rules = 'mesh = "read" service_prefix "" { policy = "read" intentions = "read" }'
    rules += ' node_prefix "" { policy = "read" } service "db" { policy = "deny" }'
    neighbour = acls.token_with_rules(server, "neighbour", AGENT + rules)["SecretID"]
    to_db = [{"Services": [{"Name": "db"}]}]
    write_entry(
        server, "http-route", "db", Parents=[{"Name": "edge"}], Hostnames=["db.test"], Rules=to_db
    )
    expect(call, "allowed", neighbour)
    manage(server, "DELETE", "config/http-route/db")

    write_certificate(server, 100)
    expect("edge", "found certificate-expired")
    manage(server, "DELETE", "config/inline-certificate/site")
    contains(expect(call, "refused listener-broken no-route"), "the port is closed")
    write_entry(server, "api-gateway", "edge", Listeners=[HTTP])
    write_route(server, "r", {"Name": "web", "Weight": 0}, {"Name": "next", "Weight": 1})
    contains(expect(call, "refused no-route"), "has a valid routing rule")
    write_route(server, "r", {"Name": "web"})
    manage(server, "PUT", "catalog/deregister", {"Node": "n1", "ServiceID": "edge"})
    expect(call, "refused no-gateway")


if __name__ == "__main__":
    run_cases(status, why)
