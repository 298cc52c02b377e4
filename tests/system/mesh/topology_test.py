#!/usr/bin/env python3
"""/v1/internal/ui/service-topology. topology_compare_test.py compares it with Consul's."""

import json
from concurrent.futures import ThreadPoolExecutor

from harness import acls, wire
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.intention_upstreams import intend
from harness.merged_defaults import register, sidecar, write_entry
from harness.processes import restart_daemon
from harness.waits import soon

ROUTE = "internal/ui/service-topology/"
DECLARED, SPECIFIC, WILDCARD = "proxy-registration", "specific-intention", "wildcard-intention"


def guarded_server(f, **keys):
    server = f.server("ours", "s1", "dc1", **acls.settings(), **keys)
    acls.expect("ok", server, MASTER, "acl/tokens")
    return server


def pod(server, name, *upstreams, node="n1", **proxy):
    """An upstream is a name, or its fields."""
    fields = [one if isinstance(one, dict) else {"DestinationName": one} for one in upstreams]
    bound = [{"LocalBindPort": 9000 + n, **one} for n, one in enumerate(fields)]
    register(server, {"Service": name}, node)
    register(server, sidecar(name, Upstreams=bound, **proxy), node)


def read(server, name):
    return manage(server, "GET", f"{ROUTE}{name}?kind=")


def sources(server, name, side):
    return {one["Name"]: one["Source"] for one in read(server, name)[side]}


def inferred(f):
    """a transparent proxy calls what intentions allow, and its callees know it"""
    server = guarded_server(f)
    for name in "db", "pay", "mail":
        pod(server, name)
    pod(server, "web", "mail", Mode="transparent")
    write_entry(server, "service-defaults", "pay", Protocol="http")
    intend(server, "web", "pay", Permissions=[{"Action": "allow", "HTTP": {"PathPrefix": "/"}}])
    allowed = [{"Name": name, "Action": "allow"} for name in ("web", "mail")]
    write_entry(server, "service-intentions", "db", Sources=allowed)

    same(sources(server, "web", "Upstreams"), {"db": SPECIFIC, "mail": DECLARED, "pay": SPECIFIC})
    decisions = [one["Intention"] for one in read(server, "web")["Upstreams"]]
    flags = [(one["Allowed"], one["HasPermissions"], one["Default"]) for one in decisions]
    same(flags, [(True, False, False), (False, False, True), (False, True, False)])
    same(sources(server, "db", "Downstreams"), {"web": SPECIFIC})
    same(read(server, "pay")["Protocol"], "http")

    write_entry(server, "service-defaults", "mail", Mode="transparent")
    same(sources(server, "db", "Downstreams"), {"mail": SPECIFIC, "web": SPECIFIC})
    intend(server, "*", "*", Action="allow")
    same(sources(server, "web", "Downstreams"), {"mail": WILDCARD})
    same(sources(server, "mail", "Upstreams"), {"db": SPECIFIC, "pay": WILDCARD, "web": WILDCARD})
    given = wire.call(server, "Internal.InferredUpstreams", Service="mail", Token=MASTER)
    same([one["Defaults"]["Upstream"]["ID"] for one in given["Upstreams"]], ["db", "pay", "web"])


def declared(f):
    """routing, gateways and upstreams without instances, also after a restart"""
    server = guarded_server(f)
    long_name = "x" * 200
    query = {"DestinationName": "db", "DestinationType": "prepared_query"}
    pod(server, "db")
    pod(server, "web", "old", "absent", query, {"DestinationName": "db", "Datacenter": "dc2"})
    pod(server, long_name + "a", "DB")
    pod(server, long_name + "b")
    write_entry(server, "service-resolver", "old", Redirect={"Service": "db"})
    listener = {"Port": 80, "Protocol": "tcp", "Services": [{"Name": "db"}]}
    write_entry(server, "ingress-gateway", "door", Listeners=[listener])
    register(server, {"Service": "door", "Kind": "ingress-gateway"})

    same(sources(server, "web", "Upstreams"), {"old": "routing-config"})
    others = read(server, "web")["OtherUpstreams"]
    same(
        [(one["Name"], one["Datacenter"], "PreparedQuery" in one) for one in others],
        [("absent", "dc1", False), ("db", "dc1", True), ("db", "dc2", False)],
    )
    same(sources(server, "door", "Upstreams"), {"db": DECLARED})
    same(sources(server, "old", "Downstreams"), {})
    same(sources(server, "old", "OtherDownstreams"), {"web": DECLARED})
    same(list(sources(server, "db", "Downstreams")), ["door", "web", long_name + "a"])

    pod(server, long_name + "a")
    restart_daemon(server, "catalogd")
    soon(lambda: list(sources(server, "db", "Downstreams")), ["door", "web"])
    for path, words in ("?kind=", "name"), ("db", "Missing service kind"), ("db?kind=x", '"x"'):
        answer = server.ask("GET", f"/v1/{ROUTE}{path}")
        same(answer.status, 400)
        contains(answer.body.decode(), words)


def rights(f):
    """the token must read the service, and learns no other name that it may not read"""
    server = guarded_server(f)
    pod(server, "web", "db", "secret-db", "secret-alias")
    pod(server, "db")
    pod(server, "secret-db")
    pod(server, "secret-caller", "web")
    write_entry(server, "service-resolver", "secret-alias", Redirect={"Service": "db"})
    rules = 'node_prefix "" { policy = "read" } service "db" { policy = "read" }'

    def ask(name, more):
        secret = acls.token_with_rules(server, name, rules + more)["SecretID"]
        return wire.call(server, "Internal.Topology", ServiceName="web", Token=secret)

    contains(ask("stranger", ""), "Permission denied")
    narrow = ask("narrow", ' service "web" { policy = "read" }')
    same([one["Name"] for one in narrow["Topology"]["Upstreams"]], ["db"])
    same((narrow["Topology"]["FilteredByACLs"], narrow["ResultsFilteredByACLs"]), (True, True))
    assert "secret" not in json.dumps(narrow, default=str), narrow

    owner = ask("owner", ' service_prefix "web" { policy = "read" }')["Topology"]
    others = [(one["Name"], one["InstanceCount"]) for one in owner["OtherUpstreams"]]
    same(others, [("secret-alias", 0), ("secret-db", 0)])
    assert "secret-caller" not in json.dumps(owner, default=str), owner


def blocking(f):
    """a blocking read waits through the changes of strangers, and ends for each of a neighbour"""
    server = guarded_server(f)
    pod(server, "db")
    pod(server, "web", "db")
    pod(server, "stranger", node="n2")

    def call(**fields):
        return wire.call(server, "Internal.Topology", ServiceName="db", Token=MASTER, **fields)

    def waiting_count():
        gauges = manage(server, "GET", "agent/metrics")["Gauges"]
        return sum(one["Value"] for one in gauges if one["Name"].endswith("queries_blocking"))

    def after(change):
        """Returns the critical checks of each caller, as a read that has waited shows them."""
        soon(waiting_count, idle)
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(call, MinQueryIndex=call()["Index"])
            soon(waiting_count, idle + 1)
            register(server, {"Service": "stranger", "Port": len(rounds) + 1}, "n2")
            rounds.append(change())
            callers = waiting.result()["Topology"]["Downstreams"] or []
        return {one["Name"]: one["ChecksCritical"] for one in callers}

    def job(**proxy):
        register(server, sidecar("job", **proxy))

    idle, rounds = waiting_count(), []
    upstreams = [{"DestinationName": "db", "LocalBindPort": 1}]
    check = {"Name": "port", "ServiceID": "web-sidecar-proxy", "Status": "critical"}
    same(after(lambda: job(Upstreams=upstreams)), {"job": 0, "web": 0})
    same(after(lambda: job(Mode="transparent")), {"web": 0})
    same(after(lambda: intend(server, "*", "db", Action="allow")), {"job": 0, "web": 0})
    failing = sidecar("web", Upstreams=upstreams)
    same(after(lambda: register(server, failing, Check=check)), {"job": 0, "web": 1})
    contains(after(lambda: register(server, sidecar("new", Mode="transparent"))), "new")


def many(f):
    """a list that needs a worker is whole, and its reader wakes"""
    server = guarded_server(f, default_intention_policy="allow")
    pod(server, "db")
    for high in range(6):
        pods = [{**sidecar(f"s{high}-{low}", Mode="transparent"), "Port": 1} for low in range(50)]
        steps = [{"Service": {"Verb": "set", "Node": "n1", "Service": one}} for one in pods]
        manage(server, "PUT", "txn", steps)
    question = {"ServiceName": "db", "Token": MASTER}
    first = wire.call(server, "Internal.Topology", **question)
    same([one["Source"] for one in first["Topology"]["Downstreams"]], ["default-allow"] * 300)
    with ThreadPoolExecutor() as pool:
        question["MinQueryIndex"] = first["Index"]
        waiting = pool.submit(wire.call, server, "Internal.Topology", **question)
        register(server, sidecar("s5-9", Mode="direct"))
        same(len(waiting.result()["Topology"]["Downstreams"]), 299)


run_cases(inferred, declared, rights, blocking, many)
