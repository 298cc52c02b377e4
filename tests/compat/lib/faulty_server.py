"""A server that plays given bytes to each client, and then cuts, resets or stalls.

Each exchange has a port of its own. The server knows of the protocols only when a request is
complete, so it can send anything. exchange_sets.py makes the exchanges.
"""

import contextlib
import dataclasses
import resource
import selectors
import socket
import ssl
import struct
import subprocess
import threading

CUT, RESET, STALL = "cut", "reset", "stall"
DATA, HEADERS, PRIORITY, RST_STREAM, SETTINGS, PUSH, PING, GOAWAY, WINDOW, CONTINUATION = range(10)
END_STREAM = ACK = 1
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
ECHO = b"<<echo>>"  # stands for the payload of the client's PING
GOOD = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"  # the answer for the path /good
HANDSHAKE, ANSWER = "handshake", "answer"


@dataclasses.dataclass(frozen=True)
class Exchange:
    name: str
    answer: bytes  # sent when the request is complete
    end: str = STALL  # what follows the last byte
    greeting: bytes = b""  # sent before the request is read
    kind: str = "HTTP"  # the check's field: HTTP, GRPC or H2PING
    method: str = "GET"
    tls: tuple[str, ...] | None = None  # the protocols for ALPN, or None without TLS
    # A fault in the records of TLS: HANDSHAKE or ANSWER, the position in their bytes, and
    # whether that byte is garbled. Otherwise the bytes end there.
    below: tuple[str, int, bool] | None = None
    words: str = ""  # what the check's output must contain
    ours: str = ""  # our status, if it must differ from Consul's


class Ended(Exception):
    """The exchange has nothing more to send."""


class Connection:
    """A socket with or without TLS. The records pass through here, so that they can be hurt."""

    def __init__(self, peer, exchange, context):
        self.peer, self.below = peer, exchange.below
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context and context.wrap_bio(self.incoming, self.outgoing, server_side=True)
        self.unread = b""

    def flush(self, stage=None):
        data = self.outgoing.read()
        if data and self.below and self.below[0] == stage:
            _, at, is_garbled = self.below
            rest = bytes([data[at] ^ 0x55]) + data[at:][1:] if is_garbled else b""
            self.peer.sendall(data[:at] + rest)
            raise Ended
        self.peer.sendall(data)

    def receive(self):
        if not (data := self.peer.recv(65536)):
            raise Ended
        return data

    def complete(self, step, stage=None):
        """Repeat a step of TLS until it has the bytes that it needs."""
        while True:
            try:
                return step()
            except ssl.SSLWantReadError:
                self.flush(stage)
                self.incoming.write(self.receive())

    def send(self, data, stage=None):
        if not self.tls:
            self.peer.sendall(data)
        elif data:
            self.flush()
            self.tls.write(data)
            self.flush(stage)

    def more(self):
        data = self.complete(lambda: self.tls.read(65536)) if self.tls else self.receive()
        if not data:
            raise Ended
        self.unread += data

    def take(self, size):
        while len(self.unread) < size:
            self.more()
        data, self.unread = self.unread[:size], self.unread[size:]
        return data


def request_read(connection, exchange):
    """Wait for the whole request, and return the bytes that answer it."""
    if exchange.kind == "HTTP":
        while b"\r\n\r\n" not in connection.unread:
            connection.more()
        return GOOD if b" /good " in connection.unread else exchange.answer
    if connection.take(len(PREFACE)) != PREFACE:
        raise Ended
    while True:
        head = connection.take(9)
        payload = connection.take(int.from_bytes(head[:3], "big"))
        if head[3] == PING:
            return exchange.answer.replace(ECHO, payload)
        if head[3] in (DATA, HEADERS) and head[4] & END_STREAM:
            return exchange.answer


def play(peer, exchange, context):
    with peer, contextlib.suppress(OSError):
        peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection = Connection(peer, exchange, context)
        with contextlib.suppress(Ended):
            if context:
                connection.complete(connection.tls.do_handshake, HANDSHAKE)
            connection.send(exchange.greeting)
            connection.send(request_read(connection, exchange), ANSWER)
        if exchange.end == RESET:
            peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            return
        if exchange.end == CUT:
            peer.shutdown(socket.SHUT_WR)
        while peer.recv(65536):
            pass


def contexts_make(folder, lists):
    """Returns a context of TLS for each list of protocols, all with one new certificate."""
    path = f"{folder}/server.pem"
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test"
    made = subprocess.run([*command.split(), "-keyout", "-"], check=True, capture_output=True)
    with open(path, "wb") as file:
        file.write(made.stdout)
    contexts = {}
    for protocols in lists:
        context = contexts[protocols] = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(path)
        context.num_tickets = 0
        if protocols:
            context.set_alpn_protocols(protocols)
    return contexts


def serve(address, folder, exchanges):
    """Serve until the program ends. Returns the port of each exchange by its name."""
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    contexts = contexts_make(folder, {one.tls for one in exchanges} - {None})
    selector, ports = selectors.DefaultSelector(), {}
    for exchange in exchanges:
        listener = socket.create_server((address, 0))
        selector.register(listener, selectors.EVENT_READ, exchange)
        ports[exchange.name] = listener.getsockname()[1]
    assert len(ports) == len(exchanges), "two exchanges have one name"

    def accept():
        while True:
            for key, _ in selector.select():
                arguments = (key.fileobj.accept()[0], key.data, contexts.get(key.data.tls))
                threading.Thread(target=play, args=arguments, daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return ports
