"""Plays thousands of client agents in the gossip pool of real agents (docs/consul/gossip.md).

Each member has a loopback address of its own, and all share one port. The members answer pings
and exchanges of state, with the gossip key. They probe nobody, pass on no rumours and refute
none, so each real agent has to be joined by itself.
"""

import base64
import contextlib
import ctypes
import ctypes.util
import os
import re
import socket
import socketserver
import threading
from collections.abc import Iterator
from typing import BinaryIO

from bench_cluster import GOSSIP_KEY

from harness.waits import wait_for
from harness.wire import pack

PING, ACK, PUSH_PULL, COMPOUND, COMPRESSED, ENCRYPTED, CHECKSUM = 0, 2, 6, 7, 9, 10, 12
LZW_CLEAR, LZW_END = 256, 257
PING_BYTES = 64  # A ping has its sequence number within so many bytes.
GCM_GET_TAG = 0x10
PATIENCE = 60
CRYPTO = ctypes.CDLL(ctypes.util.find_library("crypto"))
CRYPTO.EVP_CIPHER_CTX_new.restype = CRYPTO.EVP_aes_128_gcm.restype = ctypes.c_void_p


def node(number: int) -> dict[str, str]:
    """Returns a member as the catalog has it."""
    return {
        "Node": f"node{number}",
        "ID": f"00000000-3333-4000-8000-{number:012}",
        "Address": f"127.64.{number // 250}.{number % 250 + 1}",
    }


def gcm(nonce: bytes, data: bytes, head: bytes = b"") -> bytes:
    """Returns the data encrypted, and then the tag. Encrypting twice gives the data again."""
    context, size = ctypes.c_void_p(CRYPTO.EVP_CIPHER_CTX_new()), ctypes.byref(ctypes.c_int())
    cipher = ctypes.c_void_p(CRYPTO.EVP_aes_128_gcm())
    out, tag = ctypes.create_string_buffer(len(data)), ctypes.create_string_buffer(16)
    CRYPTO.EVP_EncryptInit_ex(context, cipher, None, base64.b64decode(GOSSIP_KEY), nonce)
    CRYPTO.EVP_EncryptUpdate(context, None, size, head, len(head))
    CRYPTO.EVP_EncryptUpdate(context, out, size, data, len(data))
    CRYPTO.EVP_EncryptFinal_ex(context, tag, size)
    CRYPTO.EVP_CIPHER_CTX_ctrl(context, GCM_GET_TAG, len(tag), tag)
    CRYPTO.EVP_CIPHER_CTX_free(context)
    return out.raw + tag.raw


def sealed(message: bytes, head: bytes = b"") -> bytes:
    nonce = os.urandom(12)
    return head + b"\1" + nonce + gcm(nonce, message, head)


def sealed_for_stream(message: bytes) -> bytes:
    return sealed(message, bytes([ENCRYPTED]) + (len(message) + 29).to_bytes(4, "big"))


def stream_read(stream: BinaryIO) -> bytes:
    return stream.read(int.from_bytes(stream.read(5)[1:], "big"))


def expanded(data: bytes) -> bytes:
    """Returns the start of what LZW has compressed: as far as its codes have 9 bits."""
    bits, out, last = int.from_bytes(data[:280], "little"), b"", b""
    table = [bytes([byte]) for byte in range(256)] + [b"", b""]
    while bits and (code := bits & 511) != LZW_END:
        bits >>= 9
        if code != LZW_CLEAR:
            entry = table[code] if code < len(table) else last + last[:1]
            table += [last + entry[:1]] if last else []
            out, last = out + entry, entry
    return out


def first_message(packet: bytes) -> bytes:
    """Returns the start of the first message. The rumours that follow it are of no use here."""
    data = gcm(packet[1:13], packet[13:-16][:1024])[:-16]
    if data[0] == CHECKSUM:
        data = data[5:]
    if data[0] == COMPRESSED:
        data = data.partition(b"\xa3Buf")[2]
        data = expanded(data[{0xDA: 3, 0xDB: 5}.get(data[0], 1) :])
    return data[2 + 2 * data[1] :] if data[0] == COMPOUND else data


def ack_for(message: bytes) -> bytes | None:
    number = rb"\xa5SeqNo([\x00-\x7f]|\xcc.|\xcd..|\xce....)"
    found = message[:1] == bytes([PING]) and re.search(number, message[:PING_BYTES], re.S)
    return bytes([ACK]) + b"\x81" + found[0] if found else None


class Packet(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        packet, udp = self.request
        if ack := ack_for(first_message(packet)):
            udp.sendto(sealed(ack), self.client_address)


class Stream(socketserver.StreamRequestHandler):
    timeout = PATIENCE

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # An agent that is too busy gives up.
            if len(packet := stream_read(self.rfile)) > 29:
                answer = ack_for(first_message(packet)) or self.server.members.state(False)
                self.wfile.write(sealed_for_stream(answer))


class Members:
    def __init__(self, count: int, port: int) -> None:
        def record(number: int) -> bytes:
            one = node(number)
            tags = {"role": "node", "dc": "dc1", "segment": "", "id": one["ID"], "acls": "1"}
            tags |= {"vsn": "2", "vsn_min": "2", "vsn_max": "3", "build": "1.8.7:"}
            fields = {"Name": one["Node"], "Addr": socket.inet_aton(one["Address"]), "Port": port}
            fields |= {"Incarnation": 1, "State": 0, "Vsn": bytes([1, 5, 2, 2, 5, 4])}
            return pack(fields | {"Meta": b"\xff" + pack(tags)})

        self.count, self.records = count, b"".join(map(record, range(count)))

    def state(self, is_join: bool) -> bytes:
        head = pack({"Join": is_join, "Nodes": self.count, "UserStateLen": 0})
        return bytes([PUSH_PULL]) + head + self.records

    def join(self, address: str) -> None:
        with socket.create_connection((address, 8301), PATIENCE) as peer:
            peer.sendall(sealed_for_stream(self.state(True)))
            with peer.makefile("rb") as stream:
                stream_read(stream)


def listening() -> list[socketserver.BaseServer]:
    """Returns servers for TCP and UDP at a free port of every loopback address, or none."""
    tcp = socketserver.ThreadingTCPServer(("", 0), Stream, bind_and_activate=False)
    udp = socketserver.UDPServer(("", 0), Packet, bind_and_activate=False)
    tcp.daemon_threads = True
    for server in tcp, udp:
        server.socket.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"lo")
    tcp.server_bind()
    try:
        udp.socket.bind(tcp.server_address)
    except OSError:
        tcp.server_close()
        udp.server_close()
        return []
    tcp.server_activate()
    return [tcp, udp]


@contextlib.contextmanager
def played(count: int) -> Iterator[Members]:
    """Yields members that have yet to join."""
    servers = wait_for("a port that is free for TCP and UDP", listening)
    members = Members(count, servers[0].server_address[1])
    with contextlib.ExitStack() as held:
        for server in servers:
            server.members = members
            held.enter_context(server)
            threading.Thread(target=server.serve_forever, args=(0.2,), daemon=True).start()
            held.callback(server.shutdown)
        yield members
