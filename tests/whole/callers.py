"""Callers that wait from 1 ms to 3 s, and then go away in one of several ways.

They write to sockets themselves, since a library would not break off a request, and its threads
would not be in the machine's network. calls.py has what they ask.
"""

import contextlib
import random
import re
import socket
import ssl
import struct
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from typing import NamedTuple

import calls
from calls import Request
from machines import Installation, Machine

from harness.grpc_calls import DATA, END_HEADERS, END_STREAM, HEADERS, RESET, SETTINGS, frame, head
from harness.https_client import PREFACE

HTTP, HTTPS, GRPC, GRPC_TLS, DNS, RELAY = 8500, 8501, 8502, 8503, 8600, 9292
PATIENCE_S = 0.001, 3
HASTY_S = 0.0001, 0.01  # for a third of the writes
OPEN_MAX = 40
FRAME_BYTES = 16384
CANCEL = struct.pack(">I", 8)


class Call(NamedTuple):
    """`is_answer` judges the bytes so far. `farewell` may be sent by a caller that gives up."""

    port: int
    sent: bytes
    is_answer: Callable[[bytes], object] = lambda _: False  # the agent closes the connection
    farewell: bytes = b""
    has_write: bool = False
    is_udp: bool = False


def between(rng: random.Random, least: float, most: float) -> float:
    """Each order of magnitude is as likely as the others."""
    return least * (most / least) ** rng.random()


def stream(number: int, fields: list[tuple[str, str]], body: bytes, is_whole: bool) -> bytes:
    """Returns the frames of a request of HTTP/2. No field may be longer than 126 bytes."""
    block = "".join(f"\0{len(k):c}{k}{len(v):c}{v}" for k, v in fields).encode("ascii")
    pieces = [body[at : at + FRAME_BYTES] for at in range(0, len(body), FRAME_BYTES)]
    frames = [frame(HEADERS, END_HEADERS, block, number)]
    frames += [frame(DATA, 0, piece, number) for piece in pieces]
    return b"".join(frames) + frame(DATA, END_STREAM, b"", number) * is_whole


def ended_streams(received: bytes) -> int:
    count = at = 0
    while at + 9 <= len(received):
        size, kind, flags = struct.unpack(">IBB", b"\0" + received[at : at + 5])
        count += kind == RESET or (kind in (DATA, HEADERS) and flags & END_STREAM)
        at += 9 + size
    return count


def http2_call(port: int, streams: list[bytes]) -> Call:
    sent = PREFACE + frame(SETTINGS, 0, b"", 0) + b"".join(streams)
    resets = b"".join(frame(RESET, 0, CANCEL, 2 * n + 1) for n in range(len(streams)))
    return Call(port, sent, lambda received: ended_streams(received) >= len(streams), resets)


def has_write(requests: list[Request]) -> bool:
    return any(request.method != "GET" for request in requests)


def http1(requests: list[Request], secret: str) -> Call:
    """The requests are sent at once, on one connection."""
    sent = b""
    for number, (method, path, body) in enumerate(requests, 1):
        lines = [f"{method} /v1/{path} HTTP/1.1", "Host: localhost", "X-Consul-Token: " + secret]
        lines += [f"Content-Length: {len(body)}"] + ["Connection: close"] * (
            number == len(requests)
        )
        sent += "\r\n".join([*lines, "", ""]).encode() + body
    return Call(HTTP, sent, has_write=has_write(requests))


def http2(requests: list[Request], secret: str) -> Call:
    streams = []
    for number, (method, path, body) in enumerate(requests):
        fields = [(":method", method), (":scheme", "https"), (":path", "/v1/" + path)]
        fields += [(":authority", "localhost"), ("x-consul-token", secret)]
        streams.append(stream(2 * number + 1, fields, body, True))
    return http2_call(HTTPS, streams)._replace(has_write=has_write(requests))


def grpc(path: str, messages: list[bytes], secret: str) -> Call:
    body = b"".join(struct.pack(">BI", 0, len(message)) + message for message in messages)
    fields = [*head(path, "localhost"), ("x-consul-token", secret)]
    return http2_call(GRPC, [stream(1, fields, body, len(messages) == 1)])


def dns(question: bytes, is_udp: bool) -> Call:
    sent = question if is_udp else struct.pack(">H", len(question)) + question
    return Call(DNS, sent, bool, is_udp=is_udp)


def relayed() -> Call:
    return Call(RELAY, b"GET / HTTP/1.1\r\nHost: api\r\nConnection: close\r\n\r\n")


class Callers:
    """`counts` has the calls, and those that were given up. A call is one connection."""

    def __init__(self, site: Installation, seed: int) -> None:
        self.site, self.rng = site, random.Random(f"{seed} callers")
        self.counts: Counter[str] = Counter()
        self.room, self.lock = threading.Semaphore(OPEN_MAX), threading.Lock()
        self.indexes: dict[str, int] = {}  # by path: that of its last answer
        self.session = calls.MANAGEMENT  # any UUID will do at first
        admin = site.folder / "cluster/admin"
        self.tls = ssl.create_default_context(cafile=admin / "ca.pem")
        self.tls.load_cert_chain(admin / "cli.pem", admin / "cli-key.pem")
        self.tls.set_alpn_protocols(["h2"])

    # --- What is asked. ---

    def request(self, rng: random.Random) -> Request:
        if rng.random() < 0.35:
            return calls.write(rng, rng.choice(self.site.machines).address, self.session)
        path = calls.read(rng).path
        options = [] if "cached" in path else rng.choice([[], ["stale"], ["consistent"]])
        if path in self.indexes and rng.random() < 0.6:
            options += [f"index={self.indexes[path]}", f"wait={rng.choice([20, 500, 9000])}ms"]
        return Request("GET", "&".join([path + "?" * ("?" not in path), *options]))

    def choose(self, rng: random.Random, machine: Machine) -> Call:
        secret = (
            self.site.secret if rng.random() < 0.8 else calls.secret_of(rng.choice(calls.NAMES))
        )
        requests = [self.request(rng) for _ in range(rng.choice([1, 1, 1, 3]))]
        kind = rng.random()
        if kind < 0.15:
            return dns(calls.dns_question(rng), rng.random() < 0.5)
        if kind < 0.3:
            return grpc(*calls.grpc_call(rng, machine.is_server), secret)
        if kind < 0.5 and machine.is_server:
            return http2(requests, secret)
        if kind < 0.4 and machine is self.site.clients[0]:
            return relayed()
        return http1(requests, secret)

    def learn(self, call: Call, received: bytes) -> None:
        """Keep an index for a later blocking read, and a session for later locks."""
        path = re.match(rb"GET /v1/(\S+?)\??(&(stale|consistent|index=)\S*)? ", call.sent)
        index = re.search(rb"X-Consul-Index: (\d+)", received.partition(b"\r\n\r\n")[0])
        if path and index:
            self.indexes[path[1].decode()] = int(index[1])
        session = re.search(rb'"ID": ?"([-0-9a-f]{36})"', received)
        if session and call.sent.startswith(b"PUT /v1/session/create"):
            self.session = session[1].decode()

    # --- How it is asked. ---

    @contextlib.contextmanager
    def connection(self, machine: Machine, call: Call, seconds: float) -> Iterator[socket.socket]:
        port = GRPC_TLS if call.port == GRPC and machine.is_server else call.port
        with machine.inside():
            plain = socket.socket(type=socket.SOCK_DGRAM if call.is_udp else socket.SOCK_STREAM)
        with plain:
            plain.settimeout(seconds)
            plain.connect((machine.address if port == HTTPS else "127.0.0.1", port))
            if port in (HTTPS, GRPC_TLS):
                with self.tls.wrap_socket(plain, server_hostname="localhost") as secured:
                    yield secured
            else:
                yield plain

    def receive(self, peer: socket.socket, call: Call, seconds: float) -> bytes | None:
        """Returns the answer, or None if it has not come in time."""
        end, received = time.monotonic() + seconds, b""
        with contextlib.suppress(TimeoutError):
            while (left := end - time.monotonic()) > 0:
                peer.settimeout(left)
                received += (piece := peer.recv(65536))
                if not piece or call.is_answer(received):
                    return received
        return None

    def is_answered_with(self, machine: Machine, call: Call, text: bytes) -> bool:
        """Call patiently."""
        call = call._replace(is_answer=lambda received: text in received)
        with contextlib.suppress(OSError), self.connection(machine, call, 30) as peer:
            peer.sendall(call.sent)
            return text in (self.receive(peer, call, 30) or b"")
        return False

    def attempt(self, rng: random.Random, machine: Machine, seconds: float | None) -> str:
        """Make one call. Returns its outcome."""
        call = self.choose(rng, machine)
        if seconds is None and call.has_write:
            seconds = between(rng, *HASTY_S) if rng.random() < 1 / 3 else PATIENCE_S[1]
        is_cut = rng.random() < 0.05
        with self.connection(machine, call, PATIENCE_S[1]) as peer:
            peer.sendall(call.sent[: rng.randrange(1, len(call.sent))] if is_cut else call.sent)
            received = self.receive(peer, call, seconds or between(rng, *PATIENCE_S))
            if received is not None:
                self.learn(call, received)
                return "answered" if received else "failed"
            way = rng.choice(["close", "reset", "farewell"])
            if way == "reset":
                peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            elif way == "farewell" and not call.is_udp:
                if call.farewell:
                    peer.sendall(call.farewell)
                else:
                    peer.shutdown(socket.SHUT_WR)
                time.sleep(between(rng, *PATIENCE_S) / 10)
        return "given up"

    def call(self, rng: random.Random, machine: Machine, seconds: float | None) -> None:
        try:
            outcome = self.attempt(rng, machine, seconds)
        except OSError as error:
            outcome = "given up" if isinstance(error, TimeoutError) else "failed"
        finally:
            self.room.release()
        with self.lock:
            self.counts.update(["calls", outcome])

    def begin(self, machine: Machine | None = None, seconds: float | None = None) -> None:
        """Begin a call in a thread of its own, unless too many are open."""
        if self.room.acquire(blocking=False):
            rng = random.Random(self.rng.random())
            arguments = rng, machine or rng.choice(self.site.machines), seconds
            threading.Thread(target=self.call, args=arguments, daemon=True).start()
