"""Unusual callers of port 8300, for tls_cluster.bats: tls_peer.py ADDRESS CASE"""

import gzip
import socket
import ssl
import sys
import time


def late_reader(address):
    """Asks for a snapshot, half-closes a moment later, and reads slowly."""
    conn = socket.socket()
    conn.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 32768)
    conn.settimeout(30)
    conn.connect(address)
    conn.sendall(b"\x05\x83\xaaAllowStale\xc3\xaaDatacenter\xa3dc1\xa2Op\x00")
    reply = bytearray(conn.recv(1))
    conn.shutdown(socket.SHUT_WR)
    while part := conn.recv(32768):
        reply += part
        time.sleep(0.004)
    assert len(gzip.decompress(reply[reply.index(b"\x1f\x8b\x08"):])) > 6000000


def half_handshakes(address):
    """The server must close each of these connections by itself."""
    out = ssl.MemoryBIO()
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(
            ssl.MemoryBIO(), out, server_hostname="x").do_handshake()
    except ssl.SSLWantReadError:
        pass
    hello = out.read()
    conns = []
    for first in (b"\x03", b""):
        for rest in (b"", hello[:3], hello[:60], hello, hello + hello, hello + bytes(99),
                     b"GET / HTTP/1.0\r\n\r\n", b"\x16\x03\x03\xff\xff" + bytes(99)):
            with socket.create_connection(address, 30) as dropped:
                dropped.sendall(first + rest)
            conns.append(socket.create_connection(address, 30))
            conns[-1].sendall(first + rest)
    for conn in conns:
        try:
            while conn.recv(65536):
                pass
        except ConnectionResetError:
            pass


CASES = {one.__name__: one for one in (late_reader, half_handshakes)}

if __name__ == "__main__":
    CASES[sys.argv[2]]((sys.argv[1], 8300))
