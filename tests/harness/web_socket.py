"""Both ends of a WebSocket (RFC 6455), and a server for one over HTTP/2 (RFC 8441).

A server greets with its name, and answers each short text in capitals.
"""

import base64
import contextlib
import hashlib
import http.client
import itertools
import socket
import struct
import threading

KEY, MASK, TEXT = "cHJvY29uc3VsLXRlc3RzIQ==", b"mask", b"\x81"
DATA, HEADERS, SETTINGS, PING = 0, 1, 4, 6  # types of frames in HTTP/2
ACK, END_HEADERS = 1, 4


def proof(key):
    digest = hashlib.sha1((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").encode()).digest()
    return base64.b64encode(digest).decode()


def masked(data):
    return bytes(a ^ b for a, b in zip(data, itertools.cycle(MASK)))


def frame(data):
    return TEXT + bytes([len(data)]) + data


def accept(handler, name):
    """Serve a request of http.server that asks for the upgrade."""
    handler.close_connection = True
    handler.send_response(101)
    handler.send_header("Connection", "Upgrade")
    handler.send_header("Upgrade", "websocket")
    handler.send_header("Sec-WebSocket-Accept", proof(handler.headers["Sec-WebSocket-Key"]))
    handler.end_headers()
    handler.wfile.flush()
    with contextlib.suppress(OSError):
        handler.connection.sendall(frame(name.encode()))
        while head := handler.rfile.read(6):
            text = masked(handler.rfile.read(head[1] & 127))
            handler.connection.sendall(frame(text.upper()))


class Http2Backend:
    """Takes each stream for a WebSocket, and so has no need to decode headers."""

    def __init__(self, name, port):
        self.name, self.port = name, port
        self.socket = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self):
        while True:
            threading.Thread(target=self.serve, args=self.socket.accept()[:1], daemon=True).start()

    def serve(self, link):
        def send(kind, flags, stream, data=b""):
            link.sendall(struct.pack(">IBI", len(data) << 8 | kind, flags, stream) + data)

        with contextlib.suppress(OSError), link, link.makefile("rb") as reader:
            reader.read(len("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"))
            send(SETTINGS, 0, 0, struct.pack(">HI", 8, 1))  # ENABLE_CONNECT_PROTOCOL
            while head := reader.read(9):
                first, flags, stream = struct.unpack(">IBI", head)
                kind, data = first & 255, reader.read(first >> 8)
                if kind in (SETTINGS, PING) and not flags & ACK:
                    send(kind, ACK, 0, data if kind == PING else b"")
                elif kind == HEADERS:
                    send(HEADERS, END_HEADERS, stream, b"\x88")  # :status 200
                    send(DATA, 0, stream, frame(self.name.encode()))
                elif kind == DATA and data:
                    send(DATA, 0, stream, frame(masked(data[6:]).upper()))


class Client:
    """Asks for the upgrade. After the status 101 it has the server's `greeting`."""

    def __init__(self, port, path="/", host="127.0.0.1", name="any.test"):
        self.link = socket.create_connection((host, port), 20)
        self.link.sendall(
            f"GET {path} HTTP/1.1\r\nHost: {name}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {KEY}\r\n\r\n".encode()
        )
        self.reader = self.link.makefile("rb")
        self.status = int(self.reader.readline()[9:12] or 0)
        self.headers = http.client.parse_headers(self.reader)
        self.greeting = self.read() if self.status == 101 else None

    def read(self):
        head = self.reader.read(2)
        return self.reader.read(head[1]).decode() if head.startswith(TEXT) else None

    def say(self, text):
        self.link.sendall(TEXT + bytes([128 | len(text)]) + MASK + masked(text.encode()))
        return self.read()

    def close(self):
        self.reader.close()
        self.link.close()


def talk(*where, **options):
    """Returns greeting and answer to "hello", or else the status; 0 if the connection fails."""
    try:
        with contextlib.closing(Client(*where, **options)) as client:
            return (client.greeting, client.say("hello")) if client.greeting else client.status
    except OSError:
        return 0
