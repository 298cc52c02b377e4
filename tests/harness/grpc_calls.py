"""The calls over gRPC that the programs of consul-k8s make, for a server of either kind."""

import socket
import struct
import time
from pathlib import Path

from harness.acls import manage
from harness.identity_provider import Key
from harness.xds_client import put

DATAPLANE = "/hashicorp.consul.dataplane.DataplaneService/"
FEATURES = DATAPLANE + "GetSupportedDataplaneFeatures"
LOGIN = "/hashicorp.consul.acl.ACLService/Login"
LOGOUT = "/hashicorp.consul.acl.ACLService/Logout"
DATA, HEADERS, RESET, SETTINGS = 0, 1, 3, 4
END_STREAM, END_HEADERS = 1, 4


def auth_method(server):
    """Makes the auth method `m`, which admits the app `sync`. Returns a maker of bearer tokens."""
    key = Key(Path(server.file).parent, "P-256")
    config = {"JWTValidationPubKeys": [key.pem], "JWTSupportedAlgs": ["ES256"]}
    config["ClaimMappings"] = {"app": "app"}
    manage(server, "PUT", "acl/auth-method", {"Name": "m", "Type": "jwt", "Config": config})
    rule = {"AuthMethod": "m", "BindType": "service", "BindName": "sync"}
    manage(server, "PUT", "acl/binding-rule", rule | {"Selector": "value.app == sync"})
    now = int(time.time())
    return lambda app="sync": key.sign("ES256", {"iat": now, "exp": now + 3600, "app": app})


def login(bearer, *more, method="m"):
    return put(1, method) + put(2, bearer) + b"".join(more)


def meta(key, value):
    return put(3, put(1, key), put(2, value))


def token_of(response):
    """Returns the accessor and the secret of a LoginResponse, which has nothing else."""
    assert isinstance(response, bytes), response
    accessor, secret = response[4:40].decode(), response[42:].decode()
    assert response == put(1, put(1, accessor), put(2, secret)), response
    return accessor, secret


def head(path, authority=""):
    fields = {":method": "POST", ":scheme": "http", ":path": path, ":authority": authority}
    return [*fields.items(), ("content-type", "application/grpc"), ("te", "trailers")]


def frame(kind, flags, content, stream=1):
    return struct.pack(">IBBI", len(content), kind, flags, stream)[1:] + content


def raw_call(address, fields, request=b"", context=None):
    """Calls with these very fields. Returns the response, or the number of a reset's error."""
    block = "".join(f"\0{len(k):c}{k}{len(v):c}{v}" for k, v in fields).encode()
    sent = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, b"", 0)
    sent += frame(HEADERS, END_HEADERS, block)
    sent += frame(DATA, END_STREAM, struct.pack(">BI", 0, len(request)) + request)
    plain, data = socket.create_connection(address, 60), b""
    with context.wrap_socket(plain) if context else plain as raw, raw.makefile("rb") as file:
        raw.sendall(sent)
        while True:
            size, kind, flags = struct.unpack(">IBB4x", b"\0" + file.read(9))
            content = file.read(size)
            if kind == RESET:
                return int.from_bytes(content, "big")
            if kind == DATA:
                data += content
            if kind in (DATA, HEADERS) and flags & END_STREAM:
                return data[5:] if data else None
