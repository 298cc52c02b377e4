#!/usr/bin/env python3
"""Parameters, routes, headers, DNS names and commands that Consul has added since 1.8.7."""

import http.client
import json
import os
import re
import subprocess
import urllib.parse

from harness.acls import ANONYMOUS
from harness.agents import Answer, Cluster
from harness.comparisons import same
from harness.network import Loopback
from harness.programs import OURS, need_real
from harness.tap import Tap
from harness.waits import wait_for

MASTER = "5ec2e700-0000-4000-8000-00000000aaaa"
FILTERED = "X-Consul-Results-Filtered-By-ACLs"
RULES = """node_prefix "" { policy = "read" } node "n2" { policy = "deny" }
node "s1" { policy = "deny" } service "web" { policy = "read" }
key_prefix "open/" { policy = "read" }"""


def ask(method, path, body=None, token=MASTER, at=None, headers=None):
    connection = http.client.HTTPConnection((at or SERVER).address, 8500, timeout=60)
    text = body if body is None or isinstance(body, str) else json.dumps(body)
    connection.request(method, "/v1/" + path, text, {"X-Consul-Token": token, **(headers or {})})
    answer = connection.getresponse()
    whole = Answer(answer.status, answer.headers, answer.read())
    connection.close()
    return whole


def ok(*words, **options):
    answer = ask(*words, **options)
    assert answer.status == 200, f"{words}: {answer.status} {answer.body}"
    return answer.json() if answer.body else None


def refused(status, text, *words, **options):
    answer = ask(*words, **options)
    assert answer.status == status and text in answer.body.decode(), (
        f"{words}: {answer.status} {answer.body}"
    )


def run(*words, status=0, **variables):
    variables.update(CONSUL_HTTP_ADDR=SERVER.host + ":8500", CONSUL_HTTP_TOKEN=MASTER)
    done = subprocess.run(
        [OURS, *words], env={**os.environ, **variables}, capture_output=True, text=True, check=False
    )
    assert done.returncode == status, f"{words}: {done.returncode} {done.stdout} {done.stderr}"
    return done.stderr if status else done.stdout


def where(expression):
    return "?filter=" + urllib.parse.quote(expression)


def register(node, service, **fields):
    body = {"Node": node, "Address": "10.0.0." + node[1], "Service": {"Service": service, **fields}}
    ok("PUT", "catalog/register", body)


def fill():
    register("n1", "web", Tags=["a"])
    register("n2", "web", Tags=["b"])
    register("n1", "db", Connect={"Native": True})
    register("n1", "gate", Kind="mesh-gateway", Port=1)
    for key in ("open/a", "open/b/c", "shut/a"):
        ok("PUT", "kv/" + key, "1")
    ok("PUT", "agent/service/register", {"Name": "own", "Check": {"TTL": "1h"}}, at=CLIENT)
    wait_for("all nodes", lambda: len(ok("GET", "catalog/nodes")) == 4)
    wait_for("all services", lambda: len(ok("GET", "catalog/services")) == 5)


def parameters():
    for query in ("datacenter=other", "dc=&datacenter=other", "datacenter=dc1&dc=other"):
        refused(500, "No path to datacenter", "PUT", "kv/lost?" + query, "1")
    for query in ("peer=p", "partition=p", "ap=p", "namespace=n", "sameness-group=g"):
        name = query.split("=")[0]
        refused(400, name + " (Consul", "GET", "health/service/web?" + query)
        refused(400, name + " (Consul", "PUT", "kv/lost?" + query, "1")
    refused(400, "partitions", "PUT", "kv/lost", "1", headers={"X-Consul-Partition": "p"})
    refused(400, "Partition", "PUT", "txn", [{"KV": {"Verb": "set", "Partition": "p"}}])
    assert ask("GET", "kv/lost").status == 404
    assert len(ok("GET", "health/service/web?peer=&partition=default&datacenter=dc1")) == 2


def routes():
    refused(501, "cluster peering", "POST", "peering/token", {})
    refused(501, "partitions", "GET", "partitions")
    assert ok("GET", "session/info/" + "1" * 36) == []
    assert ask("GET", "coordinate/node/none").headers["X-Consul-Index"]
    assert ask("GET", "partitionsx").status == 404
    for path in ("peerings", "exported-services", "imported-services"):
        assert ok("GET", path) == []
    version, config = ok("GET", "agent/version", token=""), ok("GET", "agent/self")["Config"]
    assert version["HumanVersion"] == config["Version"] and config["PrimaryDatacenter"] == "dc1"
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT[\d:]{8}Z", version["BuildDate"]), version
    assert [one["Name"] for one in ok("GET", "agent/members" + where("Tags.role == node"))] == [
        "c1"
    ]
    refused(500, "No node found", "PUT", "agent/force-leave/c1?wan")


def services_filter():
    for agent in (SERVER, CLIENT):
        assert ok("GET", "catalog/services" + where("b in ServiceTags"), at=agent) == {"web": ["b"]}
    refused(500, "Nothing", "GET", "catalog/services" + where("Nothing == 1"))
    path = "catalog/services" + where("NodeMeta.rack == r1")
    before = ask("GET", path)
    assert before.json() == {}
    ok("PUT", "catalog/register", {"Node": "n2", "Address": "10.0.0.2", "NodeMeta": {"rack": "r1"}})
    assert ok("GET", f"{path}&index={before.headers['X-Consul-Index']}") == {"web": ["b"]}


def headers():
    for path in ("catalog/nodes", "kv/none", "status/leader"):
        assert ask("GET", path).headers["X-Consul-Default-ACL-Policy"] == "deny"
    assert ask("GET", "catalog/nodes").headers["X-Consul-Query-Backend"] == "blocking-query"
    links = {"Policies": [{"ID": ok("PUT", "acl/policy", {"Name": "p", "Rules": RULES})["ID"]}]}
    ok("PUT", "acl/token/" + ANONYMOUS, links)
    some = ok("PUT", "acl/token", links)["SecretID"]
    assert ok("GET", "catalog/services" + where("Node == n2"), token=some) == {}
    paths = ["catalog/nodes?", "catalog/services?", "catalog/node/n2?", "health/service/web?"]
    paths += ["kv/?recurse&", "kv/?keys&", "agent/members?", "internal/ui/services?"]
    asked = [
        (at, path + how) for at in (SERVER, CLIENT) for path in paths for how in ("", "stale")
    ] + [(CLIENT, "agent/services"), (CLIENT, "agent/checks"), (CLIENT, "catalog/services?cached")]
    # The anonymous token has the same rights, and the second round comes from the caches.
    for at, path in asked * 2:
        told = [ask("GET", path, token=t, at=at).headers[FILTERED] for t in (some, "", MASTER)]
        assert told == ["true", None, None], f"{path} at {at.name}: {told}"
    assert ask("GET", "kv/open/?recurse", token=some).headers[FILTERED] is None


def operator():
    state = ok("GET", "operator/autopilot/state", at=CLIENT)
    assert state["Voters"] == [state["Leader"]], state
    assert state["Servers"][state["Leader"]]["Status"] == "leader", state
    assert re.search(r"Name: +s1\n", run("operator", "autopilot", "state"))
    assert ok("GET", "operator/raft/configuration")["Servers"][0]["LastIndex"] > 0
    usage = ok("GET", "operator/usage", at=CLIENT)["Usage"]["dc1"]
    in_mesh = {kind for kind, count in usage.pop("ConnectServiceInstances").items() if count}
    assert in_mesh == {"connect-native", "mesh-gateway"}, in_mesh
    assert list(usage.values()) == [5, 6, 4, 4], usage
    refused(403, "denied", "GET", "operator/usage", token="")
    refused(400, "global", "GET", "operator/usage?global")
    for flags in ([], ["-all-datacenters"]):
        assert "dc1 Billable Service Instances: 4\n" in run(
            "operator", "usage", "instances", *flags
        )


def get_or_empty():
    reads = [{"KV": {"Verb": "get-or-empty", "Key": key}} for key in ("open/a", "open/none")]
    for more in ([], [{"KV": {"Verb": "set", "Key": "shut/b"}}]):
        results = ok("PUT", "txn", reads + more)["Results"]
        assert [one["KV"]["Value"] for one in results[:2]] == ["MQ==", None], results


def query_of(name, **failover):
    return {"Name": name, "Token": MASTER, "Service": {"Service": "db", "Failover": failover}}


def queries():
    ok("POST", "query", query_of("plain", Targets=None))
    targets = [{"Datacenter": "${name.suffix}", "Peer": ""}]
    template = {"Template": {"Type": "name_prefix_match"}}
    ok("POST", "query", query_of("far-", Targets=targets) | template)
    explained = ok("GET", "query/far-dc2/explain")["Query"]["Service"]["Failover"]
    assert explained["Targets"] == [{"Datacenter": "dc2"}], explained
    refused(400, "cluster peering", "POST", "query", query_of("x", Targets=[{"Peer": "p"}]))
    refused(500, "NearestN", "POST", "query", query_of("x", Targets=targets, NearestN=1))
    for name in ("_plain._tcp.query", "plain.query.dc1.dc", "n1.node.default.ap.dc1.dc"):
        dig = ["dig", "+short", "+time=30", "-p", "8600", "@" + SERVER.address, name + ".consul"]
        assert subprocess.check_output(dig, text=True) == "10.0.0.1\n", name


def commands():
    for words in ("peering list", "troubleshoot proxy", "services export", "members -peer p"):
        assert "is not supported by proconsul" in run(*words.split(), status=1), words
    assert "partitions" in run("kv", "put", "-flags", "1", "-partition=p", "lost", status=1)
    assert "partitions" in run("kv", "put", "lost", status=1, CONSUL_PARTITION="p")
    assert run("kv", "get", "-partition", "default", "-base64", "open/a") == "MQ==\n"
    assert "s1" not in run("members", "-filter", "Name == c1")
    assert json.loads(run("watch", "-type=services", "-filter=Node == n2")) == {"web": ["b"]}
    assert run("kv", "import", "-prefix=to/", '[{"key":"a/"}]') == "Imported: to/a/\n"
    assert "No node found" in run("force-leave", "-wan", "c1", status=1)


def contradictions():
    """The client has consul_version, and the server has not."""
    for words, old, new in (
        ("members", "DC   Segment", "DC   Partition  Segment"),
        ("operator raft list-peers", "RaftProtocol\n", "Commit Index  Trails Leader By\n"),
        ("kv get -keys -recurse open/", "open/b/\n", "open/b/c\n"),
    ):
        assert old in run(*words.split()), words
        assert new in run(*words.split(), PROCONSUL_CONSUL_VERSION="1.22"), words
    assert "Build Date" in run("version", PROCONSUL_CONSUL_VERSION="1.22")
    assert "consul-version" not in ok("GET", "agent/self")["Meta"]
    path = "catalog/nodes?node-meta=consul-version:1.22.0"
    wait_for("the version of the client", lambda: ok("GET", path))
    for key in ("a%20", "%20a", "a/%252e%252e/b"):
        assert ok("PUT", "kv/" + key, "1")
        refused(400, "disable_kv_key_validation", "PUT", "kv/" + key, "1", at=CLIENT)
        assert ok("DELETE", "kv/" + key, at=CLIENT)
    refused(400, "Invalid key", "PUT", "txn", [{"KV": {"Verb": "set", "Key": "../a"}}], at=CLIENT)
    assert ok("PUT", "kv/a..b/c%20d", "1", at=CLIENT)
    old, new = (ask("GET", "agent/metrics?format=prometheus", at=a).body for a in (SERVER, CLIENT))
    assert b"consul_http_PUT_v1_kv__" in old and b"consul_api_http" not in old
    assert b'consul_api_http_count{method="PUT",path="v1_kv__"}' in new, new
    assert b"consul_http_" not in new
    assert b"consul_server_isLeader 1" in old and b'consul_state_nodes{datacenter="dc1"} 4' in old


def two_datacenters():
    flags = ["-datacenter=dc2", "-retry-join-wan=" + SERVER.address]
    other = Cluster("ours", Loopback(), servers=1, flags=flags)
    try:
        other.start()
        other.settle()
        wait_for("dc2", lambda: ask("PUT", "kv/far?datacenter=dc2", "1").status == 200)
        assert ok("GET", "kv/far", at=other.servers[0]) and ask("GET", "kv/far").status == 404
        far = {"Node": "n9", "Address": "10.0.0.9", "Service": {"Service": "far"}}
        ok("PUT", "catalog/register", far, at=other.servers[0])
        query = query_of("away", Targets=[{"Datacenter": "dc9"}, {"Datacenter": "dc2"}])
        query["Service"]["Service"] = "far"
        ok("POST", "query", query)
        assert ok("GET", "query/away/execute")["Datacenter"] == "dc2"
        assert "Total: 5\n" in run("operator", "usage", "instances", "-all-datacenters")
    finally:
        other.end()
    run("force-leave", "-wan", "s1.dc2")


def quoted_values():
    for value in ("Bad request: x", "an Enterprise feature", "Reading keyring denied by ACLs"):
        text = f"Invalid Behavior setting '{value}'"
        refused(500, text, "PUT", "session/create", {"Behavior": value}, at=CLIENT)
    same(ask("GET", "discovery-chain/", at=CLIENT).body, b"Missing chain name")
    same(ask("GET", "discovery-chain/").body, b"Bad request: Missing chain name")
    refused(400, ", a Consul Enterprise feature", "GET", "kv/a?partition=x", at=CLIENT)
    refused(400, ", an Enterprise feature", "GET", "kv/a?partition=x")


def old_servers():
    need_real()
    mixed = Cluster("real", Loopback(), servers=1, clients=1, client_kind="ours")
    try:
        mixed.start()
        mixed.settle()
        for words in (
            ("GET", "catalog/services" + where("Node == s1")),
            ("GET", "operator/usage"),
            ("PUT", "txn", [{"KV": {"Verb": "get-or-empty", "Key": "a"}}]),
            ("POST", "query", query_of("q", Targets=[{"Datacenter": "dc2"}])),
        ):
            refused(500, "upgrade s1", *words, at=mixed.clients[0])
        ok("POST", "query", query_of("q", Targets=None), at=mixed.clients[0])
        assert ok("GET", "operator/autopilot/state", at=mixed.clients[0])
    finally:
        mixed.end()


with Tap() as TAP:
    CLUSTER = Cluster(
        "ours",
        Loopback(),
        servers=1,
        clients=1,
        settings={
            "primary_datacenter": "dc1",
            "telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True},
            "acl": {
                "enabled": True,
                "default_policy": "deny",
                "tokens": {"master": MASTER, "agent": MASTER},
            },
        },
    )
    SERVER, CLIENT = CLUSTER.agents
    CLIENT.flags.append('-hcl=consul_version="1.22"')
    try:
        CLUSTER.start()
        wait_for("ACLs", lambda: CLIENT.get("/v1/acl/policies?token=" + MASTER))
        fill()
        TAP.test("newer parameters are taken or refused by name", parameters)
        TAP.test("newer routes answer or are refused by name", routes)
        TAP.test("catalog/services filters by instances", services_filter)
        TAP.test("headers tell of hidden rows, but not the anonymous token", headers)
        TAP.test("autopilot's state, and usage", operator)
        TAP.test("get-or-empty", get_or_empty)
        TAP.test("targets of queries, and newer DNS names", queries)
        TAP.test("newer commands and flags work or are refused by name", commands)
        TAP.test("consul_version chooses columns, keys and metrics", contradictions)
        TAP.test("consul_version rewords an error, but not the value in it", quoted_values)
        TAP.test("parameters, targets and commands reach another datacenter", two_datacenters)
        if TAP.bad:
            TAP.note("\n".join(CLUSTER.tails()))
    finally:
        CLUSTER.end()
    TAP.test("what servers of Consul would ignore is refused", old_servers)
