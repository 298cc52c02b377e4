#!/usr/bin/env python3
"""Callers without a token cannot exhaust an agent's memory or descriptors (httpd/conn/budget.h).

A client agent and its server deny by default, and each of their processes has 256 MiB.
An argument selects the cases that have it in their names.
"""
import contextlib
import http.client
import json
import os
import re
import select
import signal
import socket
import struct
import sys
import tempfile
from urllib.parse import quote

from harness import acls, network
from harness import https_client as h2
from harness.processes import DAEMONS
from harness.programs import FILES, ROOT
from harness.tap import Skip, Tap
from harness.waits import wait_for

MIB = 1 << 20
KEY = b"limits.http_request_memory"
TOKEN = f"X-Consul-Token: {acls.MASTER}\r\n"
FOREVER = "index=999999999"
ADS = "/envoy.service.discovery.v2.AggregatedDiscoveryService/StreamAggregatedResources"
OPEN = contextlib.ExitStack()  # the connections of the running case


def dial(source=10, port=8500, agent=None):
    return OPEN.enter_context(socket.create_connection(
        ((agent or CLIENT).address, port), 60, (NET.address(source), 0)))


def send(method, path, body=b"", headers="", length=None, **where):
    """Returns a connection on which the request was sent, as far as the agent has taken it."""
    connection = dial(**where)
    if "chunked" not in headers:
        headers += f"Content-Length: {length or len(body)}\r\n"
    with contextlib.suppress(ConnectionError):
        connection.sendall(f"{method} {path} HTTP/1.1\r\nHost: a\r\n{headers}\r\n".encode() + body)
    return connection


def answer(connection):
    with connection, http.client.HTTPResponse(connection) as got:
        got.begin()
        return got.status, b"" if got.chunked else got.read()


def ask(*request, **more):
    return answer(send(*request, **more))


def readable(connections):
    poll = select.poll()
    for connection in connections:
        poll.register(connection, select.POLLIN)
    ready = dict(poll.poll(0))
    return [connection for connection in connections if connection.fileno() in ready]


def refused(connections, words=b"this address"):
    """Wait until one of the connections is refused by the budget, and leave all open."""
    def is_refusal(connection):
        text = connection.recv(1000, socket.MSG_PEEK)
        return text.startswith(b"HTTP/1.1 429") and KEY in text and words in text
    wait_for("a 429 that names the limit", lambda: any(map(is_refusal, readable(connections))))


def others_are_served(size=500_000):
    """Another address may write a large value, and the same address a small one."""
    assert ask("PUT", "/v1/kv/other", bytes(size), TOKEN, source=9) == (200, b"true")
    assert ask("PUT", "/v1/kv/same", b"x", TOKEN) == (200, b"true")


def routes():
    """Returns method and path of all routes that can take a body."""
    with open(os.path.join(ROOT, "httpd/route_rows.h")) as file:
        rows = re.findall(r'^\tX\("([^"]+)",\s+(\w+),', file.read(), re.MULTILINE)
    found = [(method, path + "x" * path.endswith("/")) for path, methods in rows
             for method in methods.split("_") if method != "GET"]
    assert len(found) > 60
    return found


@contextlib.contextmanager
def stopped(agent, name):
    pids = [agent.daemon(name)]
    agent.send_signal(signal.SIGSTOP, pids)
    try:
        yield
    finally:
        agent.send_signal(signal.SIGCONT, pids)


def wait_for_write():
    wait_for("a write", lambda: CLIENT.put(acls.with_token("/v1/kv/ready", acls.MASTER)))


def many(before, item, count, after):
    return (before + ",".join([item] * count) + after).encode()


# --- Single requests. ---

def growing_bodies():
    for path, body in (
            ("catalog/register", many('{"Node":"a","Address":"a","Checks":[', "{}", 260_000, "]}")),
            ("catalog/register", many('{"Node":"a","Address":"a","Checks":[', "{}", 40_000, "]}")),
            ("agent/service/register", many('{"Name":"a","Checks":[', "{}", 260_000, "]}")),
            ("config", many('{"Kind":"service-router","Name":"a","Routes":[', "{}", 260_000, "]}")),
            ("agent/service/register", b"{%s}" % b",".join(b'"Meta":{"%d":""}' % n for n in range(50_000))),
            ("acl/policy", b'{"Name":"a","Description":"%s"}' % (b"\xff" * 4_000_000))):
        status, text = ask("PUT", "/v1/" + path, body)
        assert status == 413 and KEY in text, (path, body[:60], status, text[:200])


def repeated_alias():
    before = CLIENT.cpu_seconds()
    assert ask("PUT", "/v1/agent/check/register", many("{", '"args":null', 100_000, "}"))[0] == 400
    assert CLIENT.cpu_seconds() - before < 5


def lists_in(*tables):
    names = set()
    for table in tables:
        with open(os.path.join(ROOT, f"common/model/{table}_types.h")) as file:
            names.update(re.findall(r'F\(\w*(?:LIST|PTRS)\w*, \w+, \w+, "(\w+)"', file.read()))
    return names


def fill(method, path, before, count, after):
    """Returns the answer to a list of empty objects. Another client is served meanwhile."""
    waiting = send(method, path, many(before, "{}", count, after))
    assert ask("GET", "/v1/status/leader", source=9)[0] == 200
    return answer(waiting)


def lists_of_every_route():
    """Finds the lists of each route by its complaints about a wrong type, and fills them."""
    def is_refusal(status, text):
        """A refusal for size names its limit; that of operations is in Consul's words."""
        return 400 <= status < 500 and (status not in (413, 429) or re.search(rb"limits\.|operations .* > 64", text))

    names = lists_in("rpc", "api", "acl", "local", "mesh/intention", "mesh/ca")
    filled = 0
    for method, path in routes():
        text = ask(method, path, b"1")[1]
        lists = [name for name in sorted(names) if b"unmarshal" in text
                 and b"unmarshal number" in ask(method, path, b'{"%s":1}' % name.encode())[1]]
        filled += len(lists)
        status, text = fill(method, path, "[", 20_000, "]")
        # Like Consul, some routes answer 500 to an unknown ID or a body of the wrong type.
        assert is_refusal(status, text) or (status, text) == ask(method, path, b"[{}]"), (path, status, text[:200])
        for name in lists:
            status, text = fill(method, path, f'{{"{name}":[', 170_000, "]}")
            assert is_refusal(status, text), (path, name, status, text[:200])
    assert filled >= 8, filled


def lists_of_entries():
    """The Kind of a configuration entry decides which lists it has."""
    match = '"Routes":[{"Match":{"HTTP":{'
    shapes = (("service-router", "", "Routes", ""), ("service-router", match, "Header", "}}}]"),
              ("service-router", match, "QueryParam", "}}}]"), ("service-splitter", "", "Splits", ""),
              ("ingress-gateway", "", "Listeners", ""), ("ingress-gateway", '"Listeners":[{', "Services", "}]"),
              ("terminating-gateway", "", "Services", ""), ("service-intentions", "", "Sources", ""),
              ("service-intentions", '"Sources":[{', "Permissions", "}]"),
              ("service-resolver", '"LoadBalancer":{', "HashPolicies", "}"),
              ("service-resolver", '"Failover":{"*":{', "Targets", "}}"),
              ("service-defaults", '"UpstreamConfig":{', "Overrides", "}"),
              ("api-gateway", '"Listeners":[{"TLS":{', "Certificates", "}}]"),
              ("api-gateway", '"Status":{', "Conditions", "}"),
              ("http-route", "", "Parents", ""), ("http-route", "", "Rules", ""),
              ("http-route", '"Rules":[{', "Matches", "}]"),
              ("http-route", '"Rules":[{"Matches":[{', "Headers", "}]}]"),
              ("http-route", '"Rules":[{"Matches":[{', "Query", "}]}]"))
    # Only replies have Entries. The items of ExtProc are so small that they fit into the budget.
    assert {shape[2] for shape in shapes} == lists_in("mesh/entry") - {"Entries", "ExtProc"}
    for kind, before, name, after in shapes:
        status, text = fill("PUT", "/v1/config", f'{{"Kind":"{kind}","Name":"a",{before}"{name}":[', 260_000,
                            f"]{after}}}")
        assert status == 413 and KEY in text, (kind, name, status, text[:200])


def chunked_bodies():
    chunked = "Transfer-Encoding: chunked\r\n"
    for size, status in ((524288, 200), (524289, 413), (8_000_000, 413)):
        got = ask("PUT", "/v1/kv/chunked", b"1\r\nx\r\n%x\r\n%s\r\n0\r\n\r\n" % (size - 1, bytes(size - 1)),
                  TOKEN + chunked)
        assert got[0] == status and (status == 200 or b"kv_max_value_size" in got[1]), (size, got)
    with h2.Http2(CLIENT) as client:
        stream = client.open(acls.with_token("/v1/kv/chunked", acls.MASTER), "PUT", has_body=True)
        for last in [False] * 32 + [True]:
            client.send(h2.DATA, h2.END_STREAM * last, stream, bytes(h2.FRAME_BYTES))
            client.sync()  # which keeps within the window
        assert b"kv_max_value_size" in client.body(stream)
    for method, path in routes():
        assert path == "/v1/snapshot" or ask(method, path, b"500000\r\n", chunked)[0] == 413, path
    assert ask("GET", "/v1/snapshot", length=10**10)[0] == 413
    refused([send("PUT", "/v1/kv/padded", b"1;%s\r\nx\r\n" % (b"x" * 4000) * 9000, chunked)])


# --- Many requests. ---

def unfinished_bodies():
    held = [send("PUT", "/v1/catalog/register", bytes(3 * MIB), length=4 * MIB) for _ in range(90)]
    refused(held)
    refused([send("PUT", "/v1/kv/a", length=100_000) for _ in range(50)])
    for method, path in routes():
        status, text = ask(method, path, length=500_000)
        assert status == 429 and KEY in text, (path, status, text)
    others_are_served()
    refused([send("PUT", "/v1/kv/a", length=500_000, source=11) for _ in range(50)], b"all clients")
    others_are_served(1000)
    refused([send("PUT", "/v1/kv/a", length=16_000) for _ in range(50)], b"")
    pipelined = send("PUT", "/v1/kv/a", b"xGET /" + b"x" * 40_000, TOKEN, length=1)
    assert re.findall(rb"HTTP/1.1 (\d+)", h2.rest(pipelined)) == [b"200", b"429"]


def time_limits():
    """Stalled uploads give way if memory is short, and a silent call of gRPC ends."""
    call, small = grpc_call(), send("PUT", "/v1/kv/slow", b"a", TOKEN, length=2)
    refused([send("PUT", "/v1/kv/a", length=400_000) for _ in range(150)])
    wait_for("room", lambda: ask("PUT", "/v1/kv/a", bytes(500_000), TOKEN)[0] == 200, every=0.5)
    grpc_end(call)
    small.sendall(b"b")
    assert answer(small) == (200, b"true")


def unfinished_heads():
    connections = [dial() for _ in range(300)]
    for connection in connections:
        connection.sendall(b"GET /" + b"x" * 1_000_000)
    refused(connections)
    others_are_served()


def unread_answers():
    held = [send("GET", "//?" + '"' * 1_000_000) for _ in range(60)]
    refused(held)


def heads_that_end_together():
    """Each has got room as a head, and its redirect is six times as long."""
    connections = [dial(source=10 + n % 2) for n in range(70)]
    for connection in connections:
        connection.sendall(b"GET //?" + b'"' * 1_000_000)
    refused(connections, b"all clients")

    def is_full():
        """Take the room that is left. A head that the agent refuses late gives some back."""
        for _ in range(50):
            send("PUT", "/v1/kv/a", length=20_000)
        return ask("GET", "//?" + "x" * 30_000)[0] == 429
    wait_for("a 429 for a head that comes in one read", is_full)
    for connection in connections:
        with contextlib.suppress(ConnectionError):
            connection.sendall(b" HTTP/1.1\r\nHost: a\r\n\r\n")
    assert {c.recv(12) for c in connections} == {b"HTTP/1.1 301", b"HTTP/1.1 429"}
    others_are_served(1000)


def calls_to_a_stopped_server():
    checks = many('{"Node":"a","Address":"a","Checks":[', "{}", 5000, "]}")
    for method, path, body, count in (("PUT", "/v1/kv/a", bytes(524288), 300),
                                      ("PUT", "/v1/catalog/register", checks, 100)):
        with stopped(SERVER, "catalogd"):
            held = [send(method, path, body, source=10 + n % 3) for n in range(count)]
            refused(held, b"all clients")
            assert ask("GET", "/", source=9)[0] == 200
        assert {answer(connection)[0] for connection in held} == {403, 429}


def streams():
    query = "&".join(f"key={n:050}" for n in range(16_000))
    held = [send("GET", f"/v1/changes?{query}&key={n}") for n in range(120)]
    refused(held)
    others_are_served()
    wait_for("an open stream", lambda: any(
        c.recv(12, socket.MSG_PEEK) == b"HTTP/1.1 200" for c in readable(held)))


def long_blocking_reads():
    for more in ("", "&cached"):
        query = FOREVER + more + f"&tag={'x' * 4000}" * 200
        with OPEN:
            refused([send("GET", f"/v1/health/service/s{n}?{query}") for n in range(150)])
            others_are_served()


def large_filters():
    """A short pattern compiles to a long program, which a waiting read must not keep."""
    query = FOREVER + "&filter=" + quote(" or ".join(['Name matches "a{999}b{999}"'] * 60))
    held = [send("GET", f"/v1/health/checks/s{n}?{query}") for n in range(200)]
    others_are_served()
    assert not readable(held), answer(readable(held)[0])


def http2_streams():
    """Any stream may be the one that is refused, since the agent reads the connections in turn."""
    def has_refusal(client):
        client.sync()
        return any(KEY in body for body in client.bodies.values())
    clients = []
    for number in range(8):
        clients.append(client := OPEN.enter_context(h2.Http2(CLIENT)))
        for n in range(250):
            client.open(f"/v1/health/service/s{number}-{n}?{FOREVER}" + f"&tag={'x' * 4000}" * 4)
    wait_for("a refusal that names the limit", lambda: sum(map(has_refusal, clients)))
    others_are_served()


def deaf_http2_clients():
    """Refusals hold memory too, while the client grants no window."""
    field = b"\x44" + h2.literal("//?" + '"' * 3900)  # :path, which HPACK then repeats by one byte
    heads = b"".join(h2.frame(h2.HEADERS, h2.END_HEADERS | h2.END_STREAM, n,
                              b"\x82\x87\x01\x01a" + (field if n == 1 else b"\xbe")) for n in range(1, 500, 2))
    for _ in range(100):
        client = OPEN.enter_context(h2.Http2(CLIENT, window=0))
        client.socket.sendall(heads)
    h2.rest(client.socket)  # times out unless the agent closes
    others_are_served(1000)


def grpc_call(data=b""):
    connection = dial(port=8502, agent=SERVER)
    connection.sendall(h2.PREFACE + h2.frame(h2.SETTINGS, 0, 0) +
                       h2.frame(h2.HEADERS, h2.END_HEADERS, 1, h2.head(ADS, "POST")) + data)
    return connection


def frame_await(connection, wanted, flag):
    """Wait for a frame of this kind that has the flag."""
    with connection.makefile("rb") as file:
        while True:
            size, kind, flags, _ = struct.unpack(">IBBI", b"\0" + file.read(9))
            file.read(size)
            if kind == wanted and flags & flag:
                return


def grpc_end(connection):
    """Wait for the end of the connection's first call."""
    frame_await(connection, h2.HEADERS, h2.END_STREAM)


def idle_grpc_calls():
    """The server may open 1024 files."""
    calls = [grpc_call() for _ in range(1100)]
    calls[-1].recv(1, socket.MSG_PEEK)
    assert ask("GET", "/v1/status/leader", agent=SERVER)[0] == 200
    assert h2.rest(calls[400])  # closed, so that half of the files stay for HTTP


def unfinished_grpc_messages():
    """The answer to a ping shows that the data has been read, before the writes take the room."""
    data = h2.frame(h2.DATA, 0, 1, struct.pack(">BI", 0, MIB)) + h2.frame(h2.DATA, 0, 1, bytes(16000)) * 4
    for call in [grpc_call(data + h2.frame(h2.PING, 0, 0, bytes(8))) for _ in range(400)]:
        frame_await(call, h2.PING, h2.ACK)
    refused([send("PUT", "/v1/config", length=4 * MIB, agent=SERVER) for _ in range(10)])


# --- Large use that must work. ---

def many_blocking_reads():
    if FILES < 11_000:
        raise Skip("too few files may be open")
    with contextlib.closing(http.client.HTTPConnection(CLIENT.address, 8500, timeout=60)) as first:
        assert ask("PUT", "/v1/kv/watched", b"old", TOKEN)[0] == 200
        first.request("GET", acls.with_token("/v1/kv/watched", acls.MASTER))
        path = acls.with_token("/v1/kv/watched?raw&index=" + first.getresponse().headers["X-Consul-Index"], acls.MASTER)
    plain = [send("GET", path) for _ in range(10_000)]
    clients = [OPEN.enter_context(h2.Http2(CLIENT)) for _ in range(40)]
    opened = [(client, client.open(path)) for client in clients for _ in range(250)]
    for client in clients:
        client.sync()
    value = b"new" * 2000
    assert ask("PUT", "/v1/kv/watched", value, TOKEN)[0] == 200
    assert {client.body(stream) for client, stream in opened} == {value}
    assert set(map(answer, plain)) == {(200, value)}


def large_writes():
    """The server's limits are raised."""
    ops = [{"Service": {"Verb": "set", "Node": "big", "Service": {"ID": f"s{n}", "Service": "s", "Port": 80}}}
           for n in range(16_383)]
    ops.insert(0, {"Node": {"Verb": "set", "Node": {"Node": "big", "Address": "a"}}})
    got = ask("PUT", "/v1/txn", json.dumps(ops).encode(), TOKEN, agent=SERVER)
    assert got[0] == 200, got
    assert ask("PUT", "/v1/kv/big", bytes(32 * MIB), TOKEN, agent=SERVER) == (200, b"true")
    held = [send("PUT", f"/v1/kv/big{n % 2}", bytes(524288), TOKEN) for n in range(64)]
    assert set(map(answer, held)) == {(200, b"true")}


def reloaded():
    configure(CLIENT, http_request_memory=16 * MIB)
    assert ask("PUT", "/v1/agent/reload", headers=TOKEN)[0] == 200
    wait_for("the new limit", lambda: ask("PUT", "/v1/event/fire/a", bytes(3 * MIB))[0] == 413)


# --- The agents. ---

def configure(agent, **limits):
    agent.configure(**acls.settings(), encrypt="A" * 43 + "=", verify_outgoing=True, verify_incoming_rpc=True,
                    connect={"enabled": True}, limits={"http_max_conns_per_client": 0, **limits})


def start(agent, *rlimits, **limits):
    agent.kill()
    configure(agent, **limits)
    agent.prefix = ["prlimit", *rlimits]
    agent.start()


def case(run):
    """Run a case, which no daemon may die of."""
    def pids():
        return {(agent.name, name): agent.daemon(name) for agent in (SERVER, CLIENT) for name in DAEMONS}
    wait_for_write()
    before = pids()
    try:
        with OPEN:
            run()
    finally:
        dead = [name for name, pid in pids().items() if pid != before[name]]
        assert not dead, f"have died: {dead}"


def cases(tap, *runs):
    for run in runs:
        if "".join(sys.argv[1:]) in run.__name__:
            tap.test(run.__name__.replace("_", " "), case, run)


def peak_mib(agent, name):
    with open(f"/proc/{agent.daemon(name)}/status") as file:
        return int(re.search(r"VmHWM:\s*(\d+)", file.read())[1]) // 1024


def main(tap):
    start(SERVER, f"--data={256 * MIB}", "--nofile=1024")
    start(CLIENT, f"--data={256 * MIB}")
    cases(tap, growing_bodies, repeated_alias, lists_of_every_route, lists_of_entries, chunked_bodies,
          unfinished_bodies, time_limits, deaf_http2_clients, heads_that_end_together,
          unfinished_heads, unread_answers, calls_to_a_stopped_server, streams, long_blocking_reads,
          large_filters, http2_streams, idle_grpc_calls, unfinished_grpc_messages, many_blocking_reads)
    for agent in (SERVER, CLIENT):
        tap.note(f"peak MiB of {agent.name}: " + ", ".join(f"{name} {peak_mib(agent, name)}" for name in DAEMONS))
    start(SERVER, kv_max_value_size=32 * MIB, txn_max_ops=16384)
    cases(tap, large_writes, reloaded)


if __name__ == "__main__":
    network.private()
    NET = network.Loopback()
    with tempfile.TemporaryDirectory() as folder, Tap() as report:
        h2.certificates(folder, NET.address(1), NET.address(2))
        SERVER = h2.Server("ours", NET.address(1), folder)
        SERVER.flags += ["-https-port=-1", "-grpc-port=8502"]
        CLIENT = h2.Server("ours", NET.address(2), folder, ["-retry-join=" + SERVER.address, "-retry-interval=200ms"])
        try:
            main(report)
        finally:
            CLIENT.kill()
            SERVER.kill()
