"""Calls a server on port 8300, as another agent does."""
import socket
import struct


def pack(value):
    """msgpack of small values."""
    if isinstance(value, dict):
        return bytes([0x80 + len(value)]) + b"".join(pack(k) + pack(v) for k, v in value.items())
    if isinstance(value, list):
        return bytes([0x90 + len(value)]) + b"".join(map(pack, value))
    if value is None:
        return b"\xc0"
    if isinstance(value, bool):
        return bytes([0xc2 + value])
    if isinstance(value, int):
        return bytes([value]) if value < 0x80 else b"\xcf" + value.to_bytes(8, "big")
    raw = value.encode() if isinstance(value, str) else value
    return b"\xda" + len(raw).to_bytes(2, "big") + raw


def unpack(stream):
    """Read nil, a boolean, a text, a number that is not negative, or a list or map of these."""
    def number(size):
        return int.from_bytes(stream.read(size), "big")

    first = stream.read(1)[0]
    if first < 0x80:
        return first
    if first < 0x90 or first == 0xde:
        count = number(2) if first == 0xde else first & 15
        return {unpack(stream): unpack(stream) for _ in range(count)}
    if first in (0xca, 0xcb):
        form = ">f" if first == 0xca else ">d"
        return struct.unpack(form, stream.read(struct.calcsize(form)))[0]
    if first < 0xa0 or first == 0xdc:
        return [unpack(stream) for _ in range(number(2) if first == 0xdc else first & 15)]
    if first in (0xc2, 0xc3):
        return first == 0xc3
    if 0xa0 <= first < 0xc0 or first == 0xda:
        return stream.read(number(2) if first == 0xda else first & 31).decode("latin-1")
    if 0xcc <= first <= 0xcf:
        return number(1 << (first - 0xcc))
    if 0xd1 <= first <= 0xd3:
        return number(1 << (first - 0xd0))
    assert first == 0xc0, hex(first)
    return None


def call(server, method, box=None, source=None, **request):
    """Returns the reply, or the text of the error. Entries are written in a box of bytes."""
    with socket.create_connection((server.address, 8300), 30, source and (source, 0)) as peer:
        peer.sendall(b"\0" + pack({"ServiceMethod": method}) +
                     pack(box or {"Datacenter": server.dc, **request}))
        with peer.makefile("rb") as stream:
            return unpack(stream)["Error"] or unpack(stream)
