"""The rows of bench.py for handshakes of the single file, which has an OpenSSL of its own.

https-mutual  connections with a client's certificate and one request each, at ports 8501 and 8300
https-check   HTTPS checks, which verify their server and make a new connection each time
https-source  https-mutual for the build from source, with the system's OpenSSL; it has no target

In the first two, ours is the program of `make dist`. The earlier one should be its release's own
single file, or a build from source on Debian 12. Certificates and key exchange use P-256.
"""

import argparse
import collections
import contextlib
import http.server
import json
import re
import shutil
import ssl
import statistics
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from results import NAMES
from uncached import Threads

from harness.https_client import Server, certificates
from harness.machines import dist
from harness.network import reserve
from harness.programs import binary, run
from harness.waits import wait_for

SINGLE_ROWS = ["https-mutual", "https-check"]
ROWS = [*SINGLE_ROWS, "https-source"]
UNITS = [("CPU us", 0), ("busiest us", 0)]
TARGET = 0.9  # of the CPU time of Consul 1.14.3
CHECKS = 200
RPC_PLAIN, RPC_TLS = b"\0", b"\3"
PING = b"\x82\xadServiceMethod\xabStatus.Ping\xa3Seq\0\x80"

Servers = dict[str, Server]  # by kind
Load = Callable[[Server, float], int]  # works for some seconds, and returns its count
Line = tuple[str, dict[str, list[tuple[float, float]]], list[tuple[str, int]], list[float]]


def openssl_of(program: str) -> str:
    """Returns the version in a single file, or else that of the system's library, which may
    differ from Python's."""
    found = re.search(rb"OpenSSL 3\.\d+\.\d+ \d+ \w+ \d+", Path(program).read_bytes())
    if found:
        return found[0].decode()
    return "the system's OpenSSL " + run("pkg-config", "--modversion", "openssl").strip()


@contextlib.contextmanager
def running(program: str, address: str, folder: str) -> Iterator[Server]:
    server = Server(program, address, folder)
    server.configure(verify_incoming=True)
    server.environment = {"SSL_CERT_FILE": server.pem("ca")}
    server.start()
    try:
        server.wait()
        yield server
    finally:
        server.kill()
        shutil.rmtree(server.data)


def measured(title: str, servers: Servers, load: Load, options: argparse.Namespace) -> Line:
    samples = {NAMES[kind]: [] for kind in servers}
    for _ in range(options.rounds):
        for kind, server in servers.items():
            threads = Threads([server])
            count = load(server, options.seconds)
            used = threads.used()
            busiest = used.busiest if kind in ("earlier", "ours") else used.total
            samples[NAMES[kind]].append((used.total / count * 1e6, busiest / count * 1e6))
    consul = [total for total, _ in samples.get(NAMES["newer"], [])]
    return title, samples, UNITS, [round(TARGET * statistics.median(consul))] if consul else []


def https_call(server: Server, context: ssl.SSLContext) -> None:
    with server.connect(context) as connection, connection.makefile("rb") as answer:
        connection.sendall(b"GET /v1/status/leader HTTP/1.0\r\n\r\n")
        assert b':8300"' in answer.read()


def rpc_call(server: Server, context: ssl.SSLContext) -> None:
    plain = server.dial(8300)
    plain.sendall(RPC_TLS)
    with context.wrap_socket(plain, server_hostname="localhost") as connection:
        connection.sendall(RPC_PLAIN + PING)
        assert b"Status.Ping" in connection.recv(1000)


def repeated(call: Callable[[Server, ssl.SSLContext], None]) -> Load:
    def load(server: Server, seconds: float) -> int:
        context, count, end = server.context(), 0, time.monotonic() + seconds
        while time.monotonic() < end:
            call(server, context)
            count += 1
        return count

    return load


class Checked(http.server.ThreadingHTTPServer):
    """A service with HTTPS. It counts the requests for each path."""

    request_queue_size = 1024

    class Handler(http.server.BaseHTTPRequestHandler):
        disable_nagle_algorithm = True

        def do_GET(self) -> None:
            self.server.counts[self.path] += 1
            self.send_response_only(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

    def __init__(self, folder: str) -> None:
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.counts = collections.Counter()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{folder}/server.pem", f"{folder}/server-key.pem")
        self.socket = context.wrap_socket(self.socket, True, do_handshake_on_connect=False)

    def handle_error(self, *_: object) -> None:
        """Prints nothing, since agents hang up when they end."""

    def register(self, server: Server) -> None:
        url = f"https://127.0.0.1:{self.server_port}/{server.name}"
        for number in range(CHECKS):
            check = {"Name": f"check{number}", "HTTP": url, "Interval": "1s"}
            assert server.put("/v1/agent/check/register", json.dumps(check).encode())

        def all_pass() -> bool:
            return len(server.get("/v1/health/state/passing") or []) > CHECKS

        wait_for(f"the checks of {server.kind} pass", all_pass, 120)

    def load(self, server: Server, seconds: float) -> int:
        before = self.counts["/" + server.name]
        time.sleep(seconds)
        return self.counts["/" + server.name] - before


def checks(servers: Servers, folder: str, options: argparse.Namespace) -> Line:
    with Checked(folder) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        for server in servers.values():
            service.register(server)
        line = measured("an HTTPS check", servers, service.load, options)
        for server in servers.values():
            server.kill()
        service.shutdown()
    return line


@contextlib.contextmanager
def started(kinds: list[str], is_single: bool) -> Iterator[tuple[Servers, str]]:
    """Yields a server of each kind, and the folder of their certificates."""
    programs = {kind: binary(kind) for kind in kinds}
    if is_single and "ours" in kinds:
        programs["ours"] = str(dist() / "consul")
    for kind in sorted({"earlier", "ours"} & set(kinds)):
        print(f"{NAMES[kind]} has {openssl_of(programs[kind])}")
    net = reserve()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as held:
        addresses = {kind: f"{net}.{number}" for number, kind in enumerate(kinds, 1)}
        certificates(folder, *addresses.values())
        servers = {
            kind: held.enter_context(running(programs[kind], addresses[kind], folder))
            for kind in kinds
        }
        yield servers, folder


def mutual(servers: Servers, options: argparse.Namespace) -> Iterator[Line]:
    yield measured("mutual TLS, HTTPS", servers, repeated(https_call), options)
    yield measured("mutual TLS, port 8300", servers, repeated(rpc_call), options)


def lines(rows: list[str], kinds: list[str], options: argparse.Namespace) -> Iterator[Line]:
    if set(SINGLE_ROWS) & set(rows):
        with started(kinds, is_single=True) as (servers, folder):
            if "https-mutual" in rows:
                yield from mutual(servers, options)
            if "https-check" in rows:
                yield checks(servers, folder, options)
    if "https-source" in rows:
        with started(kinds, is_single=False) as (servers, _):
            for title, samples, units, _ in mutual(servers, options):
                yield title + ", from source", samples, units, []
