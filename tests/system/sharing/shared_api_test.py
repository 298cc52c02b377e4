#!/usr/bin/env python3
"""The API of shared instances, as docs/use/shared-services.md promises it while all servers run."""

import contextlib
import gzip
import http.client
import itertools
import json
import socketserver
import subprocess
import tarfile
import threading
from concurrent.futures import ThreadPoolExecutor

from harness import acls, conditions, network, sharing
from harness.acls import MASTER
from harness.cases import run_cases
from harness.comparisons import contains, same, warnings_of
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.probe_services import Grpc
from harness.settling import settle
from harness.sharing import (
    ELSEWHERE,
    NAT,
    NODE,
    OWN_NODE,
    ask,
    beating,
    get,
    places,
    put,
    register,
    statuses,
)
from harness.waits import soon, wait_for

NEWER = {"consul_version": "1.22"}
TTL = {"TTL": "1h"}
WEB = {
    "ID": "w1",
    "Name": "web",
    "Address": ELSEWHERE,
    "Port": 80,
    "Tags": ["a", "b"],
    "Meta": {"version": "1"},
    "Weights": {"Passing": 3, "Warning": 2},
    "Checks": [TTL, {**TTL, "CheckID": "named", "Name": "Named", "Notes": "n"}],
}
EXTRA = {**TTL, "ID": "extra", "Name": "Extra", "ServiceID": "w1", "Status": "passing"}
REGISTER = "service/register"
# Requests below /v1/agent/, each with its body.
CHANGES = [
    (REGISTER, WEB),
    ("check/pass/service:w1:1?note=fine", None),
    ("check/warn/named", None),
    ("check/update/named", {"Status": "passing", "Output": "all is well"}),
    (REGISTER, WEB),
    ("check/register", EXTRA),
    ("check/register", {**EXTRA, "Status": "critical", "Notes": "again"}),
    (REGISTER, {**WEB, "Tags": ["c"], "Port": 81}),
    (REGISTER, {"Name": "db", "Address": "db.example.com"}),
    (REGISTER, beating("w2", Tags=["a"], TaggedAddresses={"wan": {"Address": "192.0.2.9"}})),
    ("service/maintenance/w1?enable=true&reason=work", None),
    ("service/maintenance/w1?enable=true&reason=other", None),
    (REGISTER, WEB),
    ("service/maintenance/w1?enable=false", None),
    ("service/maintenance/w1?enable=false", None),
    ("service/maintenance/db?enable=true", None),
    ("check/deregister/_service_maintenance:db", None),
    ("check/fail/extra?note=broken", None),
    ("check/update/named", {"Status": "wrong"}),
    ("check/deregister/named", None),
    ("service/maintenance/w1?enable=true", None),
    ("check/pass/_service_maintenance:w1", None),
    (REGISTER + "?replace-existing-checks", {**WEB, "Checks": [TTL, TTL]}),
    (REGISTER, {**WEB, "Checks": [{**TTL, "Status": "wrong"}]}),
    (REGISTER, {**WEB, "Checks": [{"TCP": ELSEWHERE + ":1"}]}),
    (REGISTER, {**WEB, "Meta": {"consul-x": "y"}}),
    ("check/register", {"Name": "empty", "ServiceID": "w1"}),
    ("service/deregister/w1", None),
    ("service/deregister/w1", None),
    ("check/pass/service:w1:1", None),
    ("check/update/service:w1:1", {"Status": "passing"}),
    ("check/deregister/service:w1:1", None),
    ("check/register", EXTRA),
    ("service/maintenance/w1?enable=true", None),
    ("service/maintenance/w1?enable=false", None),
    ("check/pass/SERVICE:W2", None),
    ("service/maintenance/W2?enable=true", None),
    ("service/deregister/W2", None),
    ("service/deregister/w2", None),
    ("service/deregister/db", None),
]
READS = [
    "services",
    "services?filter=a+in+Tags",
    "checks",
    "checks?filter=Status!=passing",
    "service/w1",
    "health/service/id/w1",
    "health/service/id/w2?format=text",
    "health/service/name/web",
]


def outcome(server, method, path, body=None):
    """Returns the status and the body of an answer, without the names of node and datacenter."""
    answer = ask(server, method, "agent/" + path, body)
    text = (
        answer.body.decode().replace(OWN_NODE, "alone").replace(NODE, "alone").replace("dc1", "dc2")
    )
    is_json = answer.headers["Content-Type"] == "application/json"
    return path, answer.status, json.loads(text) if is_json else text


def compare_with_one_agent(f, servers, **settings):
    """Send each request to the next server, and to an agent without the key."""
    alone = f.server("ours", "alone", "dc2", **settings)
    settle(alone)
    turns = itertools.cycle(servers)
    for path, body in CHANGES:
        same(outcome(next(turns), "PUT", path, body), outcome(alone, "PUT", path, body))
        for read in READS:
            same((path, outcome(next(turns), "GET", read)), (path, outcome(alone, "GET", read)))
    return alone


def nothing_is_shared_at(server):
    register(server, beating("w1"))
    soon(lambda: places(server), [("w1", server.name)])
    same(sharing.nodes(server), [server.name])
    same([tag for tag in get(server, "agent/members")[0]["Tags"] if "shar" in tag], [])
    session = put(server, "session/create", TTL)["ID"]
    same(get(server, "session/info/" + session)[0]["Node"], server.name)


def no_copy_is_made(servers):
    for server in servers:
        register(server, beating("w1"))
        same(places(server), [("w1", OWN_NODE)])
    soon(lambda: lookup(servers[1], "web"), (NOERROR, [ELSEWHERE]))


def registering_again_changes_the_weight(servers):
    register(servers[0], beating("weighed", "scale", Tags=["a"]))
    put(servers[0], "agent/check/warn/service:weighed")
    weights = {"Passing": 5, "Warning": 1}
    register(servers[1], beating("weighed", "scale", Weights=weights))
    (row,) = get(servers[2], "health/service/scale")
    same((row["Service"]["Weights"], row["Service"]["Tags"]), (weights, []))
    same(statuses(servers[2], "scale"), {"service:weighed": "warning"})
    put(servers[2], "agent/service/deregister/weighed")


def a_read_blocks_on_its_hash(servers):
    before = ask(servers[0], "GET", "agent/service/w1").headers["X-Consul-ContentHash"]
    path = f"agent/service/w1?hash={before}&wait="
    same(get(servers[1], path + "50ms")["ContentHash"], before)
    with ThreadPoolExecutor() as pool:
        reads = [pool.submit(get, server, path + "10m") for server in servers]
        register(servers[0], beating("other", "other"))
        put(servers[1], "agent/service/deregister/other")
        register(servers[2], beating("w1", Port=2))
        same([read.result()["Port"] for read in reads], [2, 2, 2])
        path = f"agent/service/w1?hash={reads[0].result()['ContentHash']}&wait=10m"
        reads = [pool.submit(ask, server, "GET", path) for server in servers]
        register(servers[0], beating("w1", Port=2))
        put(servers[1], "agent/service/deregister/w1")
        same([read.result().status for read in reads], [404, 404, 404])


def equal_heartbeats_write_nothing(servers):
    def last_index():
        return get(leader, "agent/self")["Stats"]["raft"]["last_log_index"]

    def is_quiet():
        before = last_index()
        for server in servers * 3:
            put(server, "agent/check/pass/service:w1?note=fine")
        return last_index() == before

    leader = settle(*servers)
    register(leader, beating("w1"))
    wait_for("heartbeats without an entry, such as one of coordinates", is_quiet)


def an_instance_is_taken_out(servers):
    def health():
        return [ask(s, "GET", "agent/health/service/id/w1?format=text").body for s in servers]

    put(servers[0], "agent/maintenance?enable=true")
    same(health(), [b"passing"] * 3)
    same(len(get(servers[0], "health/service/web?passing")), 1)
    put(servers[0], "agent/maintenance?enable=false")
    name = "-service=w1@" + ELSEWHERE
    for words in [name], [name, "-node=" + NODE], ["-service=w1", "-node=" + OWN_NODE]:
        same(warnings_of(servers[0].cli("maint", "-enable", *words)), "")
        register(servers[1], beating("w1"))
        same(health(), [b"maintenance"] * 3)
        soon(lambda: lookup(servers[2], "web"), (NXDOMAIN, []))
        same(warnings_of(servers[2].cli("maint", "-disable", *words)), "")
        same(health(), [b"passing"] * 3)


def the_catalog_removes_an_instance(servers):
    refusal = ask(servers[0], "PUT", "catalog/deregister", {"Node": NODE})
    contains(refusal.body.decode(), "cannot be removed")
    put(servers[1], "catalog/deregister", {"Node": OWN_NODE, "ServiceID": "w1"})
    for server in servers:
        same((get(server, "agent/services"), get(server, "agent/checks")), ({}, {}))


def a_reused_id_is_reported(servers):
    leader = settle(*servers)
    register(servers[0], beating("w1", Check=TTL), caller=NAT)
    register(servers[1], beating("w1", Address="192.0.2.2"), caller=NAT)
    put(servers[2], "agent/check/pass/service:w1", caller=NAT)
    same(conditions.found(leader, "shared-id-reused"), [])
    register(servers[2], beating("w1", Address="192.0.2.3"), caller=NAT)
    conditions.until(leader, "shared-id-reused", ".*log names both.*")
    leader.wait_for_log("service=w1 old=192.0.2.2 new=192.0.2.3")
    put(servers[0], "agent/service/deregister/w1", caller=NAT)


def sessions_find_their_node(servers):
    def node_of(body):
        session = put(servers[0], "session/create", body)["ID"]
        put(servers[1], "session/renew/" + session)
        node = get(servers[2], "session/info/" + session)[0]["Node"]
        put(servers[2], "session/destroy/" + session)
        return node

    put(servers[0], "agent/check/register", {**TTL, "Name": "own", "Status": "passing"})
    both = ["serfHealth", "service:w1"]
    for body in TTL, {**TTL, "Checks": []}:
        same((body, node_of(body)), (body, NODE))
    for caller, node in (NAT, NODE), (ELSEWHERE, OWN_NODE):
        register(servers[1], beating("w1"), caller=caller)
        for body in {"Checks": both}, {"ServiceChecks": [{"ID": both[1]}]}:
            same((body, node_of(body)), (body, node))
        put(servers[1], "agent/service/deregister/w1")
    for body in {}, {**TTL, "Node": "s1"}, {**TTL, "Checks": both[:1]}, {"Checks": ["own"]}:
        same((body, node_of(body)), (body, "s1"))
    put(servers[0], "agent/check/deregister/own")

    register(servers[1], beating("w1"))
    session = put(servers[0], "session/create", {"Checks": both})["ID"]
    same(put(servers[1], "kv/lock?acquire=" + session), True)
    put(servers[2], "agent/check/fail/service:w1")
    same(get(servers[0], "kv/lock")[0].get("Session"), None)
    put(servers[2], "agent/service/deregister/w1")


def some_instances_stay_local(servers, client):
    own, other = servers[:2]
    slow = {"Interval": "1h"}
    script = {"Args": ["true"], **slow}
    unshared = {"script": script, "alias": {"AliasService": "x"}}
    loopback = own.address if own.address.startswith("127.") else "127.0.0.1"
    unshared["probe"] = {"TCP": loopback + ":8300", **slow}
    local = {
        "bare": {"Address": ""},
        "loopback": {"Address": "127.0.0.9"},
        "proxy": {"Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "x"}},
        "meshed": {"Port": 1, "Connect": {"SidecarService": {"Check": TTL}}},
        **{name: {"Check": check} for name, check in unshared.items()},
    }
    for name, fields in local.items():
        register(own, beating(name, "local", **fields), caller=sharing.DIRECT)
    register(client, beating("client", "local"))
    wanted = sorted([("client", client.name), *((name, own.name) for name in local)])
    soon(lambda: places(other, "local"), wanted)
    same(get(other, "agent/services"), {})

    register(own, beating("w1"))
    for name, check in unshared.items():
        body = {"Name": name, "ServiceID": "w1", **check}
        contains(ask(other, "PUT", "agent/check/register", body).body.decode(), "is shared")
    same(list(get(client, "agent/services")), ["client"])

    alias = {"Name": "follower", "AliasNode": OWN_NODE, "AliasService": "w1"}
    put(client, "agent/check/register", alias)
    for verb, status in ("pass", "passing"), ("fail", "critical"):
        put(other, f"agent/check/{verb}/service:w1")
        soon(lambda: get(client, "agent/checks")["follower"]["Status"], status)


def three_servers(f):
    """three servers answer like one agent, and keep to themselves what is not shared"""
    servers = sharing.start(f, enable_script_checks=True)
    client = f.client("ours", "c1", "dc1")
    nothing_is_shared_at(compare_with_one_agent(f, servers))
    no_copy_is_made(servers)
    registering_again_changes_the_weight(servers)
    a_read_blocks_on_its_hash(servers)
    equal_heartbeats_write_nothing(servers)
    an_instance_is_taken_out(servers)
    the_catalog_removes_an_instance(servers)
    a_reused_id_is_reported(servers)
    sessions_find_their_node(servers)
    settle(*servers, client)
    some_instances_stay_local(servers, client)


def newer_version(f):
    """with a newer consul_version, answers and errors are those of one agent too"""
    compare_with_one_agent(f, sharing.start(f, 1, **NEWER), **NEWER)


# --- Checks that the servers run, and secrets. ---

HEADER = "header-7c1e90b4"


def rights_are_those_of_an_agent(servers, writer, reader):
    stranger = sharing.token_with(servers, "db", 'service "db" { policy = "write" }')["SecretID"]
    changes = [
        (REGISTER, beating("w1")),
        ("check/pass/service:w1", None),
        ("check/register", EXTRA),
        ("check/deregister/extra", None),
        ("service/maintenance/w1?enable=true", None),
        ("service/maintenance/w1?enable=false", None),
        ("service/deregister/w1", None),
    ]
    for (path, body), server in zip(changes, itertools.cycle(servers)):
        for token in "", reader, stranger, "no-such-token":
            same((path, ask(server, "PUT", "agent/" + path, body, token).status), (path, 403))
        put(server, "agent/" + path, body, token=writer)

    register(servers[0], beating("w1"), token=writer)
    for body in beating("w1", "db"), beating("d1", "db", Check={**TTL, "CheckID": "service:w1"}):
        same(ask(servers[1], "PUT", "agent/" + REGISTER, body, stranger).status, 403)
    for server in servers:
        for path in "agent/services", "agent/checks":
            same([len(get(server, path, token=token)) for token in (reader, stranger)], [1, 0])
        for path in "agent/service/w1", "agent/health/service/id/w1":
            same([ask(server, "GET", path, token=t).status for t in (reader, stranger)], [200, 403])
    same(places(servers[0]), [("w1", OWN_NODE)])


def the_session_rule_of_any_server_counts(servers, reader):
    token = sharing.token_with(servers, "s2", 'session "s2" { policy = "write" }')["SecretID"]
    same(ask(servers[0], "PUT", "session/create", TTL, reader).status, 403)
    for server in servers:
        session = put(server, "session/create", TTL, token=token)["ID"]
        same(get(servers[0], "session/info/" + session, token=token)[0]["Node"], NODE)
        same(get(servers[0], "session/list", token=reader), [])
        for verb in "renew", "destroy":
            same(ask(servers[2], "PUT", f"session/{verb}/{session}", token=reader).status, 403)
            put(servers[2], f"session/{verb}/{session}", token=token)


def all_changes(server):
    """Returns the stream of changes from its beginning up to a key that is written now."""
    put(server, "kv/last-change", "1")
    with contextlib.closing(http.client.HTTPConnection(server.address, 8500, timeout=60)) as link:
        link.request("GET", acls.with_token("/v1/changes?past&output", MASTER))
        lines = link.getresponse()
        return b"".join(itertools.takewhile(lambda line: b"last-change" not in line, lines))


def debug_archive(server):
    stem = server.data + "-debug"
    where = "-run-dir=" + server.find_run_dir(), "-token=" + MASTER
    done = server.cli("debug", "-duration=1s", "-interval=1s", "-output=" + stem, *where)
    assert done.returncode == 0, done.stderr
    with tarfile.open(stem + ".tar.gz") as archive:
        return b"".join(archive.extractfile(one).read() for one in archive if one.isfile())


def files_with(server, text):
    found = subprocess.run(["grep", "-rlF", text, server.data], capture_output=True, text=True)
    return found.stdout.splitlines()


def nothing_leaks(servers, token):
    leader = settle(*servers, token=MASTER)
    of_node = "catalog/node/", "health/node/", "internal/ui/node/"
    paths = [
        *("agent/" + path for path in ("services", "checks", "self", "status", "service/http")),
        *("agent/health/service/name/app", "health/service/app", "health/state/any"),
        *map("".join, itertools.product(of_node, (NODE, OWN_NODE))),
    ]
    shown = {path: ask(leader, "GET", path).body for path in paths}
    shown["why"] = leader.cli("why", "-token=" + MASTER, "app").stdout.encode()
    shown["changes"], shown["debug"] = all_changes(leader), debug_archive(leader)
    assert all(b"service:http" in shown[name] for name in ("changes", "agent/checks"))
    shown |= {server.log: server.logged().encode() for server in servers}
    same([name for name, text in shown.items() if HEADER.encode() in text], [])

    shown["snapshot"] = gzip.decompress(get(leader, "snapshot"))
    assert HEADER.encode() in shown["snapshot"]
    same([name for name, text in shown.items() if token.encode() in text], [])
    for server in servers:
        assert files_with(server, HEADER)
        same(files_with(server, token), [])


def secured(f):
    """with ACLs a call needs what it needs at an agent, and an instance outlives its token"""
    servers = sharing.start(f, **acls.settings())
    writer = sharing.token_with(servers, "write", 'service "web" { policy = "write" }')
    reader = sharing.token_with(servers, "read", 'service "web" { policy = "read" }')["SecretID"]
    rights_are_those_of_an_agent(servers, writer["SecretID"], reader)
    the_session_rule_of_any_server_counts(servers, reader)
    register(servers[1], beating("w1", Check={"TTL": "2s"}), token=writer["SecretID"])
    put(servers[2], "agent/check/pass/service:w1", token=writer["SecretID"])
    sharing.call(servers[0], "DELETE", "acl/token/" + writer["AccessorID"])
    soon(lambda: statuses(servers[0]), {"service:w1": "critical"})
    assert writer["SecretID"].encode() not in gzip.decompress(get(servers[0], "snapshot"))
    register(servers[0], beating("w1"))
    put(servers[1], "agent/check/pass/service:w1")
    same(statuses(servers[2]), {"service:w1": "passing"})


def grpc_is_checked(server):
    address = sharing.new_address()
    with network.server_at(socketserver.ThreadingTCPServer, address, 7001, Grpc) as service:
        service.daemon_threads = True
        threading.Thread(target=service.serve_forever, args=(0.1,), daemon=True).start()
        for name, first in ("good", "critical"), ("down", "passing"):
            target = f"{network.host(address)}:7001/{name}"
            check = {"GRPC": target, "Interval": "1s", "Status": first}
            register(server, beating(name, "rpc", Address=address, Check=check))
        wanted = {"service:good": "passing", "service:down": "critical"}
        soon(lambda: statuses(server, "rpc"), wanted)
        service.shutdown()


def probes(f):
    """the servers run the checks, and neither a token nor a header leaks"""
    with sharing.Application() as app:
        # With ACLs the data would have the token anyway. Agents store it without ACLs too.
        servers = sharing.start(f, 2, log_level="trace")
        token = "token-52d8a3f6"
        http = app.definition("http", "app", Header={"X-Key": [HEADER]})
        register(servers[0], http, token=token)
        register(servers[1], app.definition("tcp", "app", HTTP="", TCP=app.target), token=token)
        register(servers[1], beating("ttl", "app", Check={"TTL": "1s"}), token=token)
        put(servers[0], "agent/check/pass/service:ttl", token=token)

        def expect(http, tcp):
            wanted = {"service:http": http, "service:tcp": tcp, "service:ttl": "critical"}
            soon(lambda: statuses(servers[0], "app"), wanted)

        expect("passing", "passing")
        same(app.requests[0]["X-Key"], HEADER)
        for server in servers:
            answer = ask(server, "PUT", "agent/check/fail/service:http")
            refusal = b'CheckID "service:http" does not have associated TTL'
            same((answer.status, answer.body), (500, refusal))
        app.status = 429
        expect("warning", "passing")
        app.stop()
        expect("critical", "critical")
        app.status = 200
        app.start()
        expect("passing", "passing")
        grpc_is_checked(servers[1])
        nothing_leaks(servers, token)


def quota(f):
    """the definitions of checks count against the quota"""
    (server,) = sharing.start(f, 1, limits={"state_max_bytes": 2 << 20})
    with sharing.Application() as app:

        def status_of(number):
            large = app.definition(f"w{number}", Interval="1h", Body="x" * 100_000)
            return ask(server, "PUT", "agent/" + REGISTER, large).status

        register(server, beating("ttl"))
        refused = next(number for number in range(30) if status_of(number) == 507)
        assert refused > 15, refused
        put(server, "agent/check/fail/service:ttl")
        for number in range(10):
            put(server, f"agent/service/deregister/w{number}")
        soon(lambda: status_of(refused), 200)


def backup(f):
    """a fresh cluster that restores a backup runs the checks, and has the sessions"""
    with sharing.Application() as app:
        (old,) = sharing.start(f, 1, **NEWER)
        register(old, app.definition("http", Header={"X-Key": [HEADER]}))
        register(old, beating("ttl"))
        put(old, "agent/service/maintenance/ttl?enable=true")
        session = put(old, "session/create", TTL)["ID"]
        soon(lambda: statuses(old)["service:http"], "passing")
        before, saved = get(old, "agent/checks"), get(old, "snapshot")
        assert HEADER not in str([before, get(old, "health/service/web")])
        old.kill()
        app.requests.clear()

        new = f.server("ours", "fresh", "dc1", shared_services=True, retry_join=[], **NEWER)
        settle(new)
        put(new, "snapshot", saved)
        soon(lambda: get(new, "agent/checks"), before)
        put(new, "session/renew/" + session)
        put(new, "agent/check/warn/service:ttl")
        app.status = 500
        wanted = {"service:http": "critical", "service:ttl": "warning"}
        soon(lambda: statuses(new), {**wanted, "_service_maintenance:ttl": "critical"})
        same(app.requests[-1]["X-Key"], HEADER)


if __name__ == "__main__":
    run_cases(three_servers, secured, probes, newer_version, quota, backup)
