#!/usr/bin/env python3
"""The HTTPS port of an agent that has no other: both versions of HTTP, faults and load.

tests/compat/https.py compares who is let in, and the answers, with the real Consul.
"""
import base64
import concurrent.futures
import contextlib
import json
import os
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time

from harness.https_client import (
    DATA,
    END_HEADERS,
    END_STREAM,
    HEADERS,
    PORT,
    RESET,
    SETTINGS,
    Http2,
    Server,
    ask,
    certificates,
    frame,
    head,
    literal,
    rest,
)
from harness.network import Loopback, host
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for

ADDRESS = Loopback().address(1)
HOST = host(ADDRESS)
VALUE = os.urandom(500_000)
VALUES = 12
VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)
NO_ERROR, PROTOCOL_ERROR, INTERNAL_ERROR, REFUSED_STREAM, ENHANCE_YOUR_CALM = 0, 1, 2, 7, 11


def configure(server, connections=0, **keys):
    server.configure(**{
        "ports": {"http": -1}, "verify_incoming_https": True,
        "watches": [{"type": "key", "key": "watched", "args": ["true"]}],
        "http_config": {"response_headers": {"Keep-Alive": "timeout=5"}},
        "limits": {"https_handshake_timeout": "3s", "http_max_conns_per_client": connections},
        **keys})


def curl(server, path, *words, body=None):
    done = server.curl(path, "-f", *words, body=body)
    assert done.returncode == 0, f"{path}: {done.stderr}"
    return done.stdout


def put(server, key, value, *words):
    assert curl(server, "/v1/kv/" + key, "-XPUT", "--data-binary", "@-", *words,
                body=value) == b"true"


def blocking(server, key):
    """Returns the path of a read that waits for the next change of the key."""
    put(server, key, b"old")
    return f"/v1/kv/{key}?raw&index={json.loads(curl(server, '/v1/kv/' + key))[0]['ModifyIndex']}"


def shown(server):
    with server.connect() as connection:
        return connection.getpeercert(True)


@contextlib.contextmanager
def load(server):
    """Make requests on lasting and on new connections meanwhile. None may fail."""
    stop, started, context = threading.Event(), threading.Barrier(4), server.context()

    def anew():
        with server.connect(context) as connection:
            return ask(connection)[1]

    def repeat(request):
        started.wait()
        while True:
            is_last = stop.wait(0.001)
            assert b":8300" in request()
            if is_last:
                return

    with server.connect() as one, Http2(server) as two, \
            concurrent.futures.ThreadPoolExecutor(3) as pool:
        runs = [pool.submit(repeat, request) for request in (
            anew, lambda: ask(one)[1], lambda: two.ask("/v1/status/leader"))]
        started.wait()
        try:
            yield
        finally:
            stop.set()
        for run in runs:
            run.result()


def large(server, version):
    for number in range(VALUES):
        put(server, f"large/{number}", VALUE, version)
    rows = json.loads(curl(server, "/v1/kv/large?recurse", version))
    assert [base64.b64decode(row["Value"]) for row in rows] == [VALUE] * VALUES
    assert curl(server, "/v1/kv/unsized", version, "-T-", body=VALUE) == b"true"
    assert curl(server, "/v1/kv/unsized?raw", version, "--compressed") == VALUE


def snapshot(server, version):
    put(server, "saved", version.encode())
    archive = curl(server, "/v1/snapshot", version)
    assert len(archive) > VALUES * len(VALUE)
    for how in (["-XPUT", "--data-binary", "@-"], ["-T-"]):
        put(server, "saved", b"later")
        curl(server, "/v1/snapshot", version, *how, body=archive)
        assert curl(server, "/v1/kv/saved?raw") == version.encode()


def pipelined(server):
    request = b"GET /v1/kv/large/0?raw HTTP/1.1\r\nHost: a\r\nX-Fill: " + b"x" * 9000 + b"\r\n"
    with server.connect() as connection:
        connection.suppress_ragged_eofs = False
        connection.sendall((request + b"\r\n") * 15 + request + b"Connection: close\r\n\r\n")
        time.sleep(0.3)  # the socket fills up
        assert rest(connection).count(VALUE) == 16


def monitor(server):
    with server.connect() as one, Http2(server) as two:
        one.sendall(b"GET /v1/agent/monitor HTTP/1.1\r\nHost: a\r\n\r\n")
        assert one.recv(4096).startswith(b"HTTP/1.1 200")
        stream = two.open("/v1/agent/monitor?logjson")
        two.until(lambda: two.heads[stream])
        two.ask("/v1/status/leader?marker", "DELETE")
        two.until(lambda: b"marker" in two.bodies[stream])
        assert all("@message" in json.loads(line) for line in two.bodies[stream].splitlines())
        assert any(b"marker" in line for line in one.makefile("rb"))


def many_blocking(server):
    first, second = blocking(server, "first"), blocking(server, "second")
    with Http2(server) as client, server.connect() as one:
        one.sendall(f"GET {first} HTTP/1.0\r\n\r\n".encode())
        streams = [client.open(path) for path in [first, second] * 125]
        assert client.reset(client.open(first)) == REFUSED_STREAM
        client.cancel(streams.pop())
        assert client.ask(first + "&wait=50ms") == b"old"
        put(server, "first", b"new")
        assert {client.body(stream) for stream in streams[::2]} == {b"new"}
        assert rest(one).endswith(b"\r\n\r\nnew")
        assert not client.ended & set(streams[1::2])
    put(server, "second", b"nobody waits")


def crowd(server):
    path, context = blocking(server, "crowd"), server.context()
    with contextlib.ExitStack() as held:
        connections = []
        for _ in range(200):  # each asks at once, or https_handshake_timeout would close it
            connections.append(held.enter_context(server.connect(context)))
            connections[-1].sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        put(server, "crowd", VALUE[:100_000])
        for connection in connections:
            assert rest(connection).partition(b"\r\n\r\n")[2] == VALUE[:100_000]


def flow_control(server):
    with Http2(server, window=1000) as client:
        slow = client.open("/v1/kv/large/0?raw")
        client.until(lambda: len(client.bodies[slow]) >= 1000)
        assert b":8300" in client.ask("/v1/status/leader")
        assert len(client.bodies[slow]) == 1000
        client.grant(slow, len(VALUE) - 1000)
        assert client.body(slow) == VALUE


def unread(server):
    def resident_mib():
        with open(f"/proc/{server.daemon('httpd')}/statm") as file:
            return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 2**20

    curl(server, "/v1/kv/large/0?raw")
    before = resident_mib()
    with Http2(server, window=0) as client:
        for _ in range(250):
            client.open("/v1/kv/large/0?raw")
        client.until(lambda: len(client.heads) == 250)
        assert resident_mib() - before < 40, "the answers, 120 MiB, were copied"


def resets(server):
    waits = blocking(server, "waits")
    for cancels in (True, False):
        with Http2(server, window=100) as client:
            streams = [client.open(path) for path in (
                "/v1/snapshot", "/v1/agent/monitor", "/v1/kv/large?recurse", waits,
                "/v1/health/service/consul?cached&index=999999")]
            client.until(lambda: len(client.heads) >= 3)
            for path in ("/v1/snapshot", "/v1/kv/half"):
                streams.append(client.open(path, "PUT", has_body=True))
                client.send(DATA, 0, streams[-1], b"\x1f\x8b")
            client.sync()
            for stream in streams if cancels else ():
                client.cancel(stream)
            assert b":8300" in client.ask("/v1/status/leader")
    put(server, "waits", b"new")
    with server.connect() as connection:
        assert ask(connection, "/v1/kv/half")[0] == 404


def bodies(server):
    with Http2(server) as client:
        stream = client.open("/v1/kv/body", "PUT", [("expect", "100-continue")], True)
        client.until(lambda: client.heads[stream])
        for piece in (b"a", b"", b"0\r\n\r\n"):
            client.send(DATA, 0, stream, piece)
        client.send(HEADERS, END_HEADERS | END_STREAM, stream, b"\0" + literal("x") + literal("y"))
        assert client.body(stream) == b"true"
        stream = client.open("/v1/kv/body", "PUT", [("content-length", "9999999")], True)
        assert b"too large" in client.body(stream)
        assert client.reset(stream) == NO_ERROR
        stream = client.open("/v1/kv/body", "PUT", [("content-length", "9")], True)
        client.send(DATA, END_STREAM, stream, b"short")
        assert client.reset(stream) == PROTOCOL_ERROR
        assert client.ask("/v1/kv/body?raw") == b"a0\r\n\r\n"


def malformed(server):
    with Http2(server) as client:
        for request in (("/ HTTP/1.1\r\n\r\n",), ("/a b",), ("/", "GET /"),
                        ("/", "GET", [("x", "a\r\ny: b")]), ("/", "GET", [("x: y", "b")]),
                        ("/", "GET", [("transfer-encoding", "chunked")])):
            assert client.reset(client.open(*request)) == PROTOCOL_ERROR, request
        assert client.ask("/%zz") == b"400 Bad Request"
        # The Location of this redirect is more than libnghttp2 will send.
        assert client.reset(client.open("//" + "<" * 30000)) == INTERNAL_ERROR
        # A field enters the table of HPACK, and each further byte repeats it.
        field = b"\x40" + literal("x") + literal("y" * 4000)
        assert client.body(client.open("/", more=field + b"\xbe" * 300)).startswith(b"431")
        client.open("/", more=b"\xbe" * 16000)
        client.until(lambda: client.goaway is not None)
        assert client.goaway == ENHANCE_YOUR_CALM
    with server.connect(server.context(protocols=["h2"])) as connection:
        connection.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        assert b"Consul" not in rest(connection)


def floods(server):
    cancelled = b"".join(frame(HEADERS, END_HEADERS | END_STREAM, stream, head("/")) +
                         frame(RESET, 0, stream, bytes(4)) for stream in range(1, 6000, 2))
    with load(server):
        for frames in (cancelled, frame(SETTINGS, 0, 0) * 100_000):
            with Http2(server) as client, contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                client.socket.sendall(frames)
                rest(client.socket)  # times out unless the server closes


def half_handshakes(server):
    wire = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        server.context().wrap_bio(ssl.MemoryBIO(), wire, server_hostname="a").do_handshake()
    hello = wire.read()
    with server.connect() as one, Http2(server) as two:
        ask(one)
        begun = time.monotonic()
        halves = [server.connect(), server.connect(server.context(protocols=["h2"]))]
        for sent in (b"", hello[:1], hello[:50], hello, hello + b"\x17\3\3", b"\x16" * 99) * 10:
            halves.append(server.dial())
            halves[-1].sendall(sent)
            with server.dial() as gone:
                gone.sendall(sent)
        for half in halves:
            with half:
                rest(half)
            assert time.monotonic() - begun > 3
        assert ask(one)[1] == two.ask("/v1/status/leader")


def broken_record(server):
    for protocol in ("http/1.1", "h2"):
        connection = server.connect(server.context(protocols=[protocol]))
        connection.sendall(b"PRI")
        with socket.socket(fileno=connection.detach()) as plain:
            plain.settimeout(30)
            plain.sendall(b"GET / HTTP/1.0\r\n\r\n")
            assert b"HTTP/" not in rest(plain)


def renegotiation(server):
    with subprocess.Popen(
            ["openssl", "s_client", "-tls1_2", "-connect", f"{HOST}:{PORT}", "-cert",
             server.pem("client"), "-key", server.pem("client-key")], stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, bufsize=0) as client:
        client.stdin.write(b"R\n")
        client.wait(30)
        assert b"no renegotiation" in client.stderr.read()


def is_served(server, context, session=None):
    try:
        with server.connect(context, session) as connection:
            return ask(connection)[0] == 200
    except (ssl.SSLError, ConnectionError):
        return False


def resumption(server):
    """A session must not outlast the trust in its client's CA."""
    sessions = []
    with server.connect() as operator:
        ask(operator)
        for version in VERSIONS:
            context = server.context(version=version)
            with server.connect(context) as first:
                ask(first)
                sessions.append((context, first.session))
            with server.connect(*sessions[-1]) as second:
                assert second.session_reused and ask(second)[0] == 200
        try:
            configure(server, ca_file=server.pem("other-ca"))
            assert ask(operator, "/v1/agent/reload", "PUT")[0] == 200
            wait_for("the other CA", lambda: not is_served(server, server.context()))
            assert not any(is_served(server, *session) for session in sessions)
        finally:
            configure(server)
            ask(operator, "/v1/agent/reload", "PUT")
            server.wait()


def bad_certificates(server):
    contexts = [server.context(name, version=version) for version in VERSIONS
                for name in (None, "stranger", "self-signed", "expired", "future", "server-only")]
    with load(server):
        assert not any(is_served(server, context) for context in contexts * 10)


def replaced(server):
    path, original = blocking(server, "lasting"), shown(server)
    with load(server), Http2(server) as client:
        stream = client.open(path)
        for name in ("renewed", "server") * 2:
            configure(server, cert_file=server.pem(name), key_file=server.pem(name + "-key"))
            server.process.send_signal(signal.SIGHUP)
            wait_for(name, lambda: (shown(server) == original) == (name == "server"))
        for part in ("", "-key"):
            shutil.copyfile(server.pem("renewed" + part), server.pem("server" + part))
        wait_for("the new files, without a signal", lambda: shown(server) != original)
        put(server, "lasting", b"new")
        assert client.body(stream) == b"new"


def connection_limit(server):
    with Http2(server) as first:
        try:
            configure(server, connections=1)
            first.ask("/v1/agent/reload", "PUT")
            wait_for("429", lambda: b"Too many" in server.curl("/", "--http1.1").stdout)
            with Http2(server) as second:
                assert b"Too many connections" in second.ask("/")
                assert second.goaway == NO_ERROR
            assert {first.body(s) for s in [first.open("/") for _ in range(9)]} == {b"Consul Agent"}
        finally:
            configure(server)
            first.ask("/v1/agent/reload", "PUT")
            server.wait()


def commands(server, httpd):
    assert server.daemon("httpd") == httpd, "httpd has been restarted"
    assert "ConnectionRefused" in repr(server.get("/v1/status/leader")), "the plain port is open"
    for command in ("reload", "leave"):
        subprocess.run([OURS, command, f"-http-addr=https://{HOST}:{PORT}",
                        "-ca-file=" + server.pem("ca"), "-client-cert=" + server.pem("client"),
                        "-client-key=" + server.pem("client-key")],
                       check=True, stdout=subprocess.DEVNULL, env={**os.environ, "no_proxy": "*"})
    assert server.process.wait(30) == 0


def run(tap, server):
    httpd = server.daemon("httpd")
    for version in ("--http1.1", "--http2"):
        tap.test(f"large bodies and answers, {version}", large, server, version)
        tap.test(f"a snapshot is saved and restored, {version}", snapshot, server, version)
    for name, test in (
            ("pipelined requests of a slow reader", pipelined),
            ("the log is streamed", monitor),
            ("250 blocking reads on one connection, and no more", many_blocking),
            ("one write ends the blocking reads of 200 connections", crowd),
            ("a stream without a window holds up no other", flow_control),
            ("unread answers take little memory", unread),
            ("every kind of request is reset, or loses its connection", resets),
            ("bodies with 100-continue, trailers and wrong lengths", bodies),
            ("malformed and huge heads are refused", malformed),
            ("floods of resets and settings end their connection only", floods),
            ("half handshakes time out, idle clients do not", half_handshakes),
            ("plain bytes after the handshake end the connection", broken_record),
            ("renegotiation is refused", renegotiation),
            ("sessions are resumed until the CA changes", resumption),
            ("bad certificates are refused under load", bad_certificates),
            ("the certificate is replaced under load", replaced),
            ("connections count against the limit, streams do not", connection_limit)):
        tap.test(name, test, server)
    tap.test("reload and leave without the plain port", commands, server, httpd)


def main():
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="proconsul-https-") as folder:
        certificates(folder, ADDRESS)
        server = Server("ours", ADDRESS, folder)
        server.flags.append("-hcl=performance{leave_drain_time=\"10ms\"}")
        configure(server)
        server.start()
        try:
            server.wait()
            run(tap, server)
        finally:
            server.stop()
            if tap.bad or not tap.count:
                with open(server.log, errors="replace") as log:
                    tap.note(log.read()[-6000:])


if __name__ == "__main__":
    sys.exit(main())
