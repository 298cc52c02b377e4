"""An agent with HTTPS, and clients for it: TLS sockets, curl, and frames of HTTP/2."""
import collections
import http.client
import json
import os
import re
import socket
import ssl
import struct
import subprocess

from harness.agents import Agent
from harness.programs import ROOT
from harness.waits import wait_for

PORT = 8501
DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW, CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
ACK = 1  # a flag of SETTINGS and PING
END_STREAM, END_HEADERS = 1, 4
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
FRAME_BYTES = 16384
LARGEST_WINDOW = 2**31 - 1


def certificates(folder, *addresses):
    os.chmod(folder, 0o755)  # daemons with users of their own must get in
    subprocess.run([os.path.join(ROOT, "tests/lib/certificates"), folder, *addresses], check=True)


class Server(Agent):
    """A server on its own, whose folder holds certificates()."""

    def __init__(self, kind, address, folder, flags=("-server", "-bootstrap")):
        self.folder, self.config = folder, os.path.join(folder, address + ".json")
        super().__init__(kind, "n" + re.sub("[.:]", "-", address), address, folder,
                         [*flags, f"-https-port={PORT}", "-config-file=" + self.config])

    def pem(self, name):
        return os.path.join(self.folder, name + ".pem")

    def configure(self, **keys):
        """Write the configuration. A key that is None is left out."""
        keys = {"disable_update_check": True, "performance": {"raft_multiplier": 1},
                "ca_file": self.pem("ca"), "cert_file": self.pem("server"),
                "key_file": self.pem("server-key"), **keys}
        with open(self.config, "w") as file:
            json.dump({key: value for key, value in keys.items() if value is not None}, file)

    def wait(self):
        def is_writable():
            with open(self.log, errors="replace") as log:
                assert self.running(), f"{self.kind} has ended:\n{log.read()[-1000:]}"
            return self.curl("/v1/kv/ready", "-XPUT").stdout == b"true"

        wait_for(f"a write to {self.kind}", is_writable, every=0.1)

    def context(self, certificate="client", protocols=(), version=None):
        context = ssl.create_default_context(cafile=self.pem("ca"))
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.set_ecdh_curve("prime256v1")  # the system's first choice may be ten times slower
        if certificate:
            context.load_cert_chain(self.pem(certificate), self.pem(certificate + "-key"))
        if protocols:
            context.set_alpn_protocols(protocols)
        if version:
            context.minimum_version = context.maximum_version = version
        return context

    def dial(self, port=PORT):
        plain = socket.create_connection((self.address, port), 30)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return plain

    def connect(self, context=None, session=None, port=PORT):
        return (context or self.context()).wrap_socket(
            self.dial(port), server_hostname="localhost", session=session)

    def curl(self, path, *words, body=None):
        return subprocess.run(
            ["curl", "-sS", "-m60", "--noproxy", "*", "--cacert", self.pem("ca"),
             "--cert", self.pem("client"), "--key", self.pem("client-key"), *words,
             f"https://{self.host}:{PORT}{path}"], input=body, capture_output=True)


def ask(connection, path="/v1/status/leader", method="GET"):
    """Make a request of HTTP/1.1 on an open connection; returns status and body."""
    connection.sendall(f"{method} {path} HTTP/1.1\r\nHost: a\r\n\r\n".encode())
    with http.client.HTTPResponse(connection, method=method) as answer:
        answer.begin()
        return answer.status, answer.read()


def rest(connection):
    """Returns all that comes until the connection ends."""
    got = bytearray()
    try:
        while more := connection.recv(65536):
            got += more
    except ConnectionResetError:
        pass
    return bytes(got)


def frame(kind, flags, stream, payload=b""):
    return struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload


def literal(text):
    """A string of HPACK: RFC 7541 5.1, 5.2."""
    size, left = [min(len(text), 127)], len(text) - 127
    while left >= 128:
        size.append(left % 128 + 128)
        left //= 128
    return bytes(size + [left] * (left >= 0)) + text.encode()


def head(path, method="GET", fields=()):
    return b"".join(b"\0" + literal(name) + literal(value) for name, value in [
        (":method", method), (":scheme", "https"), (":authority", "a"), (":path", path), *fields])


class Http2:
    """A client that sends frames as it is told. It does not decode the heads of answers."""

    def __init__(self, server, window=LARGEST_WINDOW, context=None):
        self.socket = server.connect(context or server.context(protocols=["h2"]))
        self.file = self.socket.makefile("rb")
        self.bodies, self.heads = collections.defaultdict(bytearray), collections.Counter()
        self.ended, self.resets, self.goaway = set(), {}, None
        self.last, self.pongs = -1, 0
        self.socket.sendall(PREFACE + frame(SETTINGS, 0, 0, struct.pack(">HI", 4, window)))
        self.grant(0, LARGEST_WINDOW - 65535)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.file.close()
        self.socket.close()

    def send(self, *parts):
        self.socket.sendall(frame(*parts))

    def grant(self, stream, size):
        self.send(WINDOW, 0, stream, struct.pack(">I", size))

    def cancel(self, stream):
        self.send(RESET, 0, stream, struct.pack(">I", 8))

    def open(self, path, method="GET", fields=(), has_body=False, more=b""):
        self.last += 2
        kind, flags, block = HEADERS, 0 if has_body else END_STREAM, head(path, method, fields) + more
        while len(block) > FRAME_BYTES:
            self.send(kind, flags, self.last, block[:FRAME_BYTES])
            kind, flags, block = CONTINUATION, 0, block[FRAME_BYTES:]
        self.send(kind, flags | END_HEADERS, self.last, block)
        return self.last

    def until(self, test):
        while not test():
            start = self.file.read(9)
            assert len(start) == 9, f"the connection has closed, GOAWAY {self.goaway}"
            size, kind, flags, stream = struct.unpack(">IBBI", b"\0" + start)
            payload = self.file.read(size)
            if kind == DATA:
                self.bodies[stream] += payload
            elif kind == HEADERS:
                self.heads[stream] += 1
            elif kind == RESET:
                self.resets.setdefault(stream, int.from_bytes(payload, "big"))
            elif kind == GOAWAY:
                self.goaway = int.from_bytes(payload[4:8], "big")
            self.pongs += kind == PING
            if kind in (DATA, HEADERS) and flags & END_STREAM:
                self.ended.add(stream)

    def body(self, stream):
        self.until(lambda: stream in self.ended or stream in self.resets)
        assert stream in self.ended, f"stream {stream} was reset with {self.resets[stream]}"
        return bytes(self.bodies.pop(stream, b""))

    def ask(self, *request):
        return self.body(self.open(*request))

    def reset(self, stream):
        """Wait until the server resets the stream; returns the error code."""
        self.until(lambda: stream in self.resets)
        return self.resets[stream]

    def sync(self):
        """Wait until the server has read all that was sent."""
        before = self.pongs
        self.send(PING, 0, 0, bytes(8))
        self.until(lambda: self.pongs > before)
