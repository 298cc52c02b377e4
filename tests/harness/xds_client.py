"""Speaks to port 8502 as Envoy does, by Google's gRPC library, and decodes what comes."""
import functools
import os
import queue
import re
import struct
import threading
import time

import grpc

from harness.programs import ROOT
from harness.waits import wait_for

SCHEMA = os.path.join(ROOT, "httpd/xds/core/encoding/schema.def")
ADS = "/envoy.service.discovery.v2.AggregatedDiscoveryService/StreamAggregatedResources"
CHECK = "/envoy.service.auth.v2.Authorization/Check"
URL = "type.googleapis.com/envoy.api.v2."
TYPES = CLUSTERS, ENDPOINTS, ROUTES, LISTENERS = "Cluster", "ClusterLoadAssignment", "RouteConfiguration", "Listener"
DOMAIN = "11111111-2222-3333-4444-555555555555.consul"


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def put(number, *parts):
    """Returns one field: an integer, or texts and bytes joined."""
    if parts and isinstance(parts[0], int):
        return varint(number << 3) + varint(parts[0])
    content = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
    return varint(number << 3 | 2) + varint(len(content)) + content


def fields(data):
    """Yields number and value of each field. All numbers must have their shortest form."""
    at = 0

    def number():
        nonlocal at
        value = shift = 0
        while data[at] & 128:
            value, shift, at = value | (data[at] & 127) << shift, shift + 7, at + 1
        assert data[at] or not shift
        at += 1
        return value | data[at - 1] << shift

    while at < len(data):
        tag = number()
        if tag & 7 == 0:
            yield tag >> 3, number()
            continue
        size = number() if tag & 7 == 2 else 8
        at += size
        assert at <= len(data)
        yield tag >> 3, data[at - size:at] if tag & 7 == 2 else struct.unpack("<d", data[at - size:at])[0]


@functools.cache
def schema():
    """The fields of each message by number, under its identifier and its full name."""
    found = {}
    with open(SCHEMA) as file:
        for name, full, rows in re.findall(r'^MESSAGE\((\w+), "(.*)"\)\n((?:.+\n)*)', file.read(), re.M):
            rows = [row[6:-1].split(", ") for row in rows.splitlines()]
            found[name] = found[full] = {int(row[0]): row[1:] for row in rows}
    return found


def decode_json(data):
    (kind, value), = fields(data)
    return [None, lambda: None, lambda: value, lambda: value.decode(), lambda: bool(value),
            lambda: decode_value("STRUCT", "_", value), lambda: [decode_json(v) for _, v in fields(value)]][kind]()


def decode_value(kind, inner, value):
    if kind == "STRUCT":  # Consul writes the keys in random order
        entries = [dict(fields(entry)) for _, entry in fields(value)]
        return {e[1].decode(): decode_json(e[2]) for e in sorted(entries, key=lambda e: e[1])}
    if kind == "ANY":
        url, content = dict(fields(value))[1].decode(), dict(fields(value)).get(2)
        return [url, content if content is None else decode(url.split("/")[-1], content)]
    if kind in ("MESSAGE", "WRAPPER"):
        return decode(inner, value)
    return value.decode() if kind == "STRING" else value.hex() if isinstance(value, bytes) else value


def decode(message, data):
    """Returns a dict in the order of the wire, so only equal bytes give equal JSON."""
    found = {}
    for number, value in fields(data):
        name, form, kind, inner = schema()[message][number]
        if form == "LIST":
            found.setdefault(name, []).append(decode_value(kind, inner, value))
        elif form == "MAP":
            entry = dict(fields(value))
            found.setdefault(name, {})[entry[1].decode()] = decode_value(kind, inner, entry[2])
        else:
            assert name not in found
            found[name] = decode_value(kind, inner, value)
    return found


def connect(target, ca=None):
    """Returns a channel. Start streams on it with `wait_for_ready`.

    gRPC 1.51 can overwrite errno after connect(2), and then fails a good connection with "Invalid argument".
    A call that waits gets the next connection."""
    options = [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1), ("grpc.max_receive_message_length", -1)]
    if ca:
        return grpc.secure_channel(target, grpc.ssl_channel_credentials(ca), options)
    return grpc.insecure_channel(target, options)


def node(proxy, version=(1, 14, 5)):
    if version >= (1, 13):
        return put(2, put(1, proxy), put(6, "envoy"), put(8, put(1, *(put(n + 1, v) for n, v in enumerate(version)))))
    return put(2, put(1, proxy), put(5, "%s/%d.%d.%d/Clean/RELEASE/BoringSSL" % ("a" * 40, *version)))


def uri(service, dc="dc1"):
    return f"spiffe://{DOMAIN}/ns/default/dc/{dc}/svc/{service}"


def take_identities(cluster):
    """Removes and returns the names that a cluster demands of its peers."""
    return cluster["tls_context"]["common_tls_context"]["validation_context"].pop("verify_subject_alt_name", [])


def peers(source, destination):
    return put(1, put(1, put(4, source)), put(2, put(4, destination)))


def call(channel, request, token="", method=CHECK):
    """Returns the response of a unary call, or its status and reason."""
    for waits in False, True:
        try:
            return channel.unary_unary(method)(request, metadata=[("x-consul-token", token)], timeout=20, wait_for_ready=waits)
        except grpc.RpcError as error:
            outcome = f"{error.code().name}: {error.details()}"
        if not (outcome.startswith("UNAVAILABLE: failed to connect") and outcome.endswith(": Invalid argument")):
            break  # Only the library's own fault is tried again; see connect().
    return outcome


class Envoy:
    """One stream. It acknowledges each response, and keeps the last one of each type."""

    def __init__(self, channel, proxy, token="", types=TYPES, version=(1, 14, 5)):
        self.requests, self.last, self.names, self.end = queue.Queue(), {}, {}, None
        self.log = []  # type and time of each response
        for number, kind in enumerate(types):
            self.send(kind, b"" if number else node(proxy, version))
        self.call = channel.stream_stream(ADS)(iter(self.requests.get, None), metadata=[("x-consul-token", token)], wait_for_ready=True)
        threading.Thread(target=self.read, daemon=True).start()

    def send(self, kind, more=b""):
        last = dict(self.last.get(kind, ()))
        self.requests.put(put(1, last.get(1, "")) + b"".join(put(3, name) for name in self.names.get(kind, ())) +
                          put(4, URL + kind) + put(5, last.get(5, "")) + more)

    def read(self):
        try:
            for data in self.call:
                now, response = time.monotonic(), list(fields(data))
                kind = dict(response)[4].decode().removeprefix(URL)
                self.last[kind] = response
                self.send(kind)
                self.log.append((kind, now))
            self.end = "OK"
        except grpc.RpcError as error:
            self.end = f"{error.code().name}: {error.details()}"
        self.requests.put(None)

    def encoded(self, kind):
        wrapped = [dict(fields(value)) for number, value in self.last.get(kind, ()) if number == 2]
        assert all(one[1].decode() == URL + kind for one in wrapped)
        return [one[2] for one in wrapped]

    def resources(self, kind):
        return [decode(kind, data) for data in self.encoded(kind)]

    def wait(self, kind=LISTENERS):
        wait_for(kind, lambda: kind in self.last or self.end, every=0.005)
        assert not self.end, self.end
        return self

    def ending(self):
        return wait_for("the end of the stream", lambda: self.end, every=0.005)
