#!/usr/bin/env python3
"""How /v1/changes reaches its clients: formats, protocols, resuming, crowds and faults."""
import base64
import contextlib
import json
import os
import signal
import sys

from harness import acls
from harness.cases import run_named_cases as tell
from harness.comparisons import contains, same
from harness.https_client import Http2, Server, certificates
from harness.network import FAMILY
from harness.programs import OURS, ROOT, have
from harness.tap import Skip
from harness.waits import soon, wait_for

sys.path.append(os.path.join(ROOT, "tests/browser"))
from driver import Browser

from harness.change_streams import Stream

EVENTS = {"Accept": "text/event-stream"}


def alone(f, **settings):
    server = f.server("ours", "s", "dc1", limits={"http_max_conns_per_client": 0},
                      telemetry={"prometheus_retention_time": "1h", "disable_hostname": True}, **settings)
    server.settle()
    return server


def write(agent, keys, size=8):
    """Give the keys a new value in one write; returns its index."""
    value = base64.b64encode(os.urandom(size)).decode()
    done = agent.call("PUT", "txn", [{"KV": {"Verb": "set", "Key": key, "Value": value}} for key in keys])
    return done["Results"][0]["KV"]["ModifyIndex"]


def metric(agent, name):
    lines = agent.call("GET", "agent/metrics?format=prometheus").decode().splitlines()
    return sum(float(line.split()[1]) for line in lines if line.startswith(f"consul_proconsul_changes_{name} "))


def refused(stream, status, words):
    same(stream.answer.status, status)
    contains(stream.answer.read().decode(), words)


def formats(f):
    server = alone(f, http_config={"response_headers": {"Access-Control-Allow-Origin": "*"}})
    lines = Stream(server, "key=a&pretty", {"Accept-Encoding": "gzip"}).ready()
    events = Stream(server, "key=a", {"Accept": "text/html, Text/Event-Stream;q=0.9"}).ready()
    old = Stream(server, "key=a", {"Connection": "keep-alive"}, "1.0").ready()
    same(lines.answer.headers["Content-Type"], "application/x-ndjson")
    same(events.answer.headers["Content-Type"], "text/event-stream")
    same(events.answer.headers["Access-Control-Allow-Origin"], "*")
    same([old.answer.headers[name] for name in ("Transfer-Encoding", "Connection")], [None, None])
    index = write(server, "ab")
    change = lines.next()
    same((change["Index"], change["Key"]), (index, "a"))
    same((events.next(), events.id, old.next()), (change, index, change))
    same(lines.answer.readline(), b"\n")
    same(events.answer.read(4), b"\n:\n\n")
    write(server, "a")
    same([stream.keys(1) for stream in (lines, events, old)], [["a"]] * 3)


def parameters(f):
    server = alone(f)
    for query, words in (("kind=cheese", "cheese"), ("index=-1", 'index "-1": invalid syntax'),
                         ("index=" + "9" * 20, "out of range"), ("initial=maybe", "true or false"),
                         ("past=x", 'past "x": invalid syntax'), ("past&initial", "cannot be combined"),
                         ("history=ab", "requires the index parameter"), ("index=1&history=a%0A", "be a History"),
                         ("index=1@" + "a" * 65, "be a History"), ("index=@a", "invalid syntax"),
                         ("filter=%3D%3D", "Invalid request"), ("key=%zz", "URL escape"),
                         ("stale&consistent", "stale"), ("ns=a", "Namespaces"), ("key=a&" * 16384, "16384")):
        refused(Stream(server, query), 400, words)
    refused(Stream(server, "", {"Last-Event-ID": "x"}), 400, "Last-Event-ID")
    failed = Stream(server, "dc=none")
    refused(failed, 500, "No path to datacenter")
    Stream(server, "initial=false", connection=failed.socket).ready()
    many = Stream(server, "&".join(f"key={n}" for n in range(3000))).ready()
    write(server, ["3000", "2999"])
    same(many.keys(1), ["2999"])


def erased(f):
    """Keys under vault/ are excluded, and k is forgotten."""
    def told(stream, count):
        return [(c["Index"], c["Key"], c["Action"], c.get("More", False), bool(c["New"] and c["New"]["Value"]))
                for c in (stream.next() for _ in range(count))]

    server = alone(f)
    start = write(server, "a")
    first = write(server, ["a", "k", "vault/gone", "vault/k"])
    write(server, ["vault/k"])
    last = write(server, ["k", "vault/k"])
    server.call("DELETE", "kv/vault/gone")
    server.call("PUT", "forget/k")
    end = int(server.ask("GET", "/v1/kv/vault/gone").headers["X-Consul-Index"])
    for more in "", "&progress", "&filter=Key+!%3D+x":
        stream = Stream(server, f"key=a&key=k&prefix=vault/&index={start}{more}")
        same(told(stream, 4), [(first, "a", "set", False, True), (last, "k", "set", True, True),
                               (last, "vault/k", "set", False, True), (end, "vault/gone", "delete", False, False)])
        stream.ready()
    for _ in range(3):
        index = write(server, ["vault/k"])
        same(told(stream, 1), [(index, "vault/k", "set", False, True)])


def past(f):
    server = alone(f)
    indexes = [write(server, keys) for keys in ("a", "bc", "d")]
    for query, keys in (("past", "abcd"), ("past=99", "abcd"), ("past=2", "bcd"), ("past=1", "d"), ("past=0", ""),
                        (f"past&index={indexes[1]}", "d")):
        stream = Stream(server, "key=a&key=b&key=c&key=d&" + query)
        same(stream.keys(len(keys)), list(keys))
        stream.ready()
    stream = Stream(server, "kind=kv&past=1")
    write(server, "e")
    same(stream.keys(3), ["d", None, "e"])


def resuming(f):
    """Break off after every event of the state, and of a write that fills several pages."""
    server = alone(f)
    write(server, ["k/a", "k/b"])
    stream = Stream(server, "prefix=k/&initial", EVENTS)

    def resumed():
        return Stream(server, "prefix=k/&initial", {**EVENTS, "Last-Event-ID": stream.id})

    for key in "k/a", "k/b":
        same(stream.keys(1), [key])
        again = resumed()
        same([again.next()["Kind"] for _ in range(4)], ["reset", "kv", "kv", "ready"])
    stream.ready()
    keys = [f"k/{n}" for n in range(6)]
    index = write(server, keys, 60_000)
    for key in keys:
        same(resumed().keys(len(keys)), keys)
        change = stream.next()
        same((change["Key"], "More" in change), (key, key != keys[-1]))
    same(stream.id, index)
    resumed().ready()


def https(f):
    address = f.network.address(f.first)
    certificates(f.folder, address)
    server = Server("ours", address, f.folder)
    server.configure()
    server.start()
    with contextlib.ExitStack() as held:
        held.callback(server.kill)
        server.wait()
        one = Stream(server, "key=a", connection=server.connect()).ready()
        two = held.enter_context(Http2(server, window=1000))
        fast, slow, gone = (two.open("/v1/changes?key=a") for _ in range(3))
        two.until(lambda: all(b"ready" in two.bodies[stream] for stream in (fast, slow, gone)))
        for _ in range(3):
            assert server.put("/v1/kv/a", os.urandom(200_000))
        changes = [one.next() for _ in range(3)]
        two.cancel(gone)
        for stream in fast, slow:
            two.grant(stream, 1 << 30)
            two.until(lambda: two.bodies[stream].count(b"}\n") == 4)
            assert [json.loads(line) for line in two.bodies[stream].split()[1:]] == changes


def sharing(f):
    server = alone(f)
    streams = [Stream(server, query).ready() for query in ("prefix=k&key=a", "key=a&prefix=k") * 50]
    write(server, "a")
    same([stream.keys(1) for stream in streams], [["a"]] * 100)
    before, keys = metric(server, "reads"), [f"k{n:04}" for n in range(640)]
    for at in range(0, len(keys), 64):
        write(server, keys[at:at + 64])
    same(metric(server, "streams"), 100)
    for stream in streams:
        same(stream.keys(len(keys)), keys)
        stream.close()
    assert 0 < metric(server, "reads") - before < 50
    wait_for("no streams", lambda: metric(server, "streams") == 0)


def stalled(f, count, kept, is_reset):
    """Write more than httpd keeps, while all streams but one do not read."""
    server = alone(f, history={"max_bytes": kept})
    fast, *slow = [Stream(server, "key=a").ready() for _ in range(1 + count)]
    before, indexes = server.pss_mib(), []
    for _ in range(40):
        indexes.append(write(server, "a", 150_000))
        same(fast.next()["Index"], indexes[-1])
    # A copy for each stream would take 2,000 MiB. ASan keeps 256 MiB of freed memory in each daemon.
    assert server.pss_mib() - before < (1000 if "asan" in OURS else 300), "each stream has a copy"
    told = [slow[0].next()]
    while told[-1]["Index"] < indexes[-1]:
        told.append(slow[0].next())
    if is_reset:
        same(told.pop()["Kind"], "reset")
        same(slow[0].next()["New"]["ModifyIndex"], indexes[-1])
        slow[0].ready()
        del indexes[len(told):]
    same([change["Index"] for change in told], indexes)
    index = write(server, "a")
    same([stream.next()["Index"] for stream in (fast, slow[0])], [index] * 2)


def large_request(f):
    """The text fits into what httpd keeps for a slow reader; a request for each page would not."""
    server = alone(f)
    query = "key=a" + "".join(f"&key={n:0800}" for n in range(1000))
    fast, slow = (Stream(server, query).ready() for _ in range(2))
    for _ in range(30):
        write(server, "a", 50_000)
        same(fast.keys(1), ["a"])
    before = metric(server, "reads")
    same(slow.keys(30), ["a"] * 30)
    assert metric(server, "reads") - before < 4, "pages were dropped"


def blocked(f):
    server = alone(f, http_config={"block_endpoints": [
        "/v1/kv/sec", "/v1/session/list", "/v1/health/service/db", "/v1/catalog/node/m", "/v1/event/fire"]})
    for query in "prefix=sec/&initial", "key=a&key=secret", "kind=session", "service=db", "node=m":
        refused(Stream(server, query), 403, "blocked by agent configuration")
    Stream(server, "kind=event&service=web&prefix=se").ready()
    wait_for("the server's node", lambda: server.get("/v1/health/node/s"))
    live = Stream(server).ready()
    server.call("PUT", "session/create")
    for node, service in ("m", "db"), ("n", "web"):
        server.call("PUT", "catalog/register", {"Node": node, "Address": "127.0.0.1", "Service": {"Service": service}})
    write(server, ["se", "sec/a"])
    write(server, "z")
    for stream in live, Stream(server, "initial"), Stream(server, "past"):
        told = [stream.next()]
        while told[-1].get("Key") != "z":
            told.append(stream.next())
        names = {line.get("Key") or line.get("ID") or line.get("Service") or line["Node"] for line in told}
        same(names - {"s", "consul", "ready"}, {"n", "web", "se", "z"})
        assert not any("More" in line for line in told if "Key" in line)


def faults(f):
    servers = [f.server("ours", f"s{n}", "dc1", 3) for n in range(3)]
    client = f.client("ours", "c", "dc1")
    for agent in f.agents:
        agent.settle()
    streams = [(agent, Stream(agent, query).ready()) for agent in f.agents
               for query in ("prefix=k", "prefix=k&stale")]

    def leader():
        address = wait_for("a leader", lambda: client.get("/v1/status/leader"))
        return next(server for server in servers if address == server.host + ":8300")

    def kill(agent, daemon):
        os.kill(agent.daemon(daemon), signal.SIGKILL)

    for number, fault in enumerate((
            lambda: client.call("PUT", "agent/reload"), lambda: kill(client, "catalogd"),
            lambda: kill(client, "raftd"), lambda: kill(leader(), "catalogd"), lambda: leader().kill())):
        fault()
        wait_for("a write", lambda: client.put(f"/v1/kv/k{number}", b"1"))
        for agent, stream in streams:
            if agent.running():
                change = stream.next()
                assert change.get("Key") == f"k{number}", f"{agent.name}, fault {number}: {change}"


def tokens(f):
    server = alone(f, **acls.settings({"default": acls.MASTER}))
    token = acls.token(server, acls.policy(server, "b", 'key "b" { policy = "read" }'))
    secret = {"X-Consul-Token": token["SecretID"]}
    full, narrow = Stream(server, "kind=kv").ready(), Stream(server, "kind=kv", secret).ready()
    write(server, "ab")
    same((full.keys(2), narrow.keys(1)), (["a", "b"], ["b"]))
    server.call("DELETE", "acl/token/" + token["AccessorID"])
    same(narrow.next(), {"Kind": "error", "Reason": acls.NOT_FOUND})
    same(narrow.answer.read(), b"")
    refused(Stream(server, "", secret), 403, acls.NOT_FOUND)


def under_consul(f):
    if not have("real"):
        raise Skip("needs the real Consul")
    f.server("real", "s", "dc1")
    client = f.client("ours", "c", "dc1")
    client.settle()
    refused(Stream(client), 501, "/v1/changes is not available, because the servers")
    assert client.put("/v1/kv/after")


def event_source(f):
    if os.environ.get("TESTS_LEVEL") == "check":
        raise Skip("needs check-all")
    if FAMILY in ("ipv6", "both"):
        raise Skip("the browser may reach only 127.0.0.0/8")
    server = alone(f)
    write(server, ["k1"])
    with Browser() as browser:
        browser.open(f"http://{server.host}:8500/")
        browser.run("""
            window.told = [];
            const source = new EventSource("/v1/changes?prefix=k&initial");
            for (const kind of ["kv", "reset"])
                source.addEventListener(kind, event => told.push(JSON.parse(event.data).Key));""")
        soon(lambda: browser.run("return told"), ["k1"])
        write(server, ["k2", "k3"])
        soon(lambda: browser.run("return told"), ["k1", "k2", "k3"])
        os.kill(server.daemon("httpd"), signal.SIGKILL)
        wait_for("a write", lambda: server.put("/v1/kv/k4", b"1"))
        soon(lambda: browser.run("return told"), ["k1", "k2", "k3", "k4"])


if __name__ == "__main__":
    tell({
        "lines, events and HTTP/1.0 tell the same, with heartbeats": [formats],
        "streams outlive a reload, and kill -9 of daemons and the leader": [faults],
        "a browser's EventSource resumes by itself": [event_source],
        "bad parameters are refused by name": [parameters],
        "a stream begins in the past, with whole writes": [past],
        "a late reader gets no erased value, and the last change of its key": [erased],
        "resuming at any event loses nothing": [resuming],
        "HTTPS and HTTP/2, with a closed window": [https],
        "100 equal streams share their calls": [sharing],
        "a stalled stream catches up from the log": [stalled, 1, 64 << 20, False],
        "1,000 stalled streams delay nobody, and are reset": [stalled, 1000, 2 << 20, True],
        "pages share a large request": [large_request],
        "things of blocked endpoints are not told": [blocked],
        "tokens share nothing, and a deleted one ends its stream": [tokens],
        "under Consul's servers the stream is refused": [under_consul]})
