#!/usr/bin/env python3
"""Prints what a client of TLS offers: client_hello.py ADDRESS PORT COMMAND...

It listens at that address, runs the command that makes a client connect, and reads the first
ClientHello (RFC 8446 4.1.2).
"""

import io
import socket
import subprocess
import sys
from typing import BinaryIO

# The extensions that are one list of codes, and how many bytes give its length.
LISTS = {10: ("groups", 2), 13: ("signatures", 2), 43: ("versions", 1)}
KEY_SHARE = 51
# This is no cipher, and newer clients send an extension in its place (RFC 5746 3.3).
RENEGOTIATION_SIGNAL = "00ff"


def vector(stream: BinaryIO, length_bytes: int) -> io.BytesIO:
    return io.BytesIO(stream.read(int.from_bytes(stream.read(length_bytes), "big")))


def codes(stream: BinaryIO) -> list[str]:
    return stream.read().hex(" ", 2).split()


def hello_print(stream: BinaryIO) -> None:
    assert stream.read(3)[0] == 22, "this is no handshake"
    hello = vector(stream, 2)
    hello.read(4 + 2 + 32)  # the header, the version and the random bytes
    vector(hello, 1)  # the session
    print("ciphers", *(code for code in codes(vector(hello, 2)) if code != RENEGOTIATION_SIGNAL))
    vector(hello, 1)  # the compression methods
    extensions = vector(hello, 2)
    while kind := extensions.read(2):
        number, body = int.from_bytes(kind, "big"), vector(extensions, 2)
        if number in LISTS:
            name, length_bytes = LISTS[number]
            print(name, *codes(vector(body, length_bytes)))
        elif number == KEY_SHARE:
            shares = vector(body, 2)
            while group := shares.read(2):
                print("key", group.hex(), "of", len(vector(shares, 2).read()), "bytes")


with socket.create_server((sys.argv[1], int(sys.argv[2]))) as listener:
    listener.settimeout(120)
    subprocess.run(sys.argv[3:], check=True, stdout=sys.stderr)
    with listener.accept()[0] as connection, connection.makefile("rb") as received:
        hello_print(received)
