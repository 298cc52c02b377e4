"""Sends DNS questions to an agent."""

import re
import socket
import struct

from harness.network import udp_socket

NOERROR, SERVFAIL, NXDOMAIN = 0, 2, 3
A, AAAA = 1, 28


def question(name, number=1, kind=A):
    """Return a query with this ID, as it is on the wire."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack(">6H", number, 0x100, 1, 0, 0, 0) + labels + struct.pack(">x2H", kind, 1)


def kind_of(address):
    """Return the type of the record that holds this address."""
    return AAAA if ":" in address else A


def resolve(address, name, timeout=20, kind=A):
    """Return the code and the sorted addresses of a query; (None, []) without a reply."""
    query = question(name, kind=kind)
    try:
        with socket.create_connection((address, 8600), timeout) as peer:
            peer.sendall(struct.pack(">H", len(query)) + query)
            with peer.makefile("rb") as stream:
                reply = stream.read(int.from_bytes(stream.read(2), "big"))
    except OSError:
        return None, []
    if len(reply) < len(query):
        return None, []
    family, size = (socket.AF_INET, 4) if kind == A else (socket.AF_INET6, 16)
    record = b"(?s)\0%c\0\1.{4}\0%c(.{%d})" % (kind, size, size)
    found = re.findall(record, reply[len(query) :])
    return reply[3] & 15, sorted(socket.inet_ntop(family, packed) for packed in found)


def lookup(agent, service, kind=A):
    return resolve(agent.address, service + ".service.consul", kind=kind)


def has_address(agent, name):
    """Ask once over UDP. Returns true if the name has an address of the agent's own family."""
    with udp_socket(agent.address) as udp:
        udp.settimeout(20)
        try:
            udp.connect((agent.address, 8600))
            udp.send(question(name, kind=kind_of(agent.address)))
            _, flags, _, answers = struct.unpack_from(">4H", udp.recv(4096))
        except OSError:
            return False
    return flags & 15 == NOERROR and answers > 0
