#!/usr/bin/env python3
"""Composes snapshots in the layout of Consul 1.22. None comes from a real one.

As a program it prints the state.bin that is in the corpus of snapshot_fuzz.
"""

import hashlib
import io
import json
import struct
import sys
import tarfile

INDEX = 900
SECRET = "5ec2e700-0000-4000-8000-000000000031"
TOKEN = "70ce0000-0000-4000-8000-000000000017"
POLICY_ID = "90110000-0000-4000-8000-000000000019"
LEGACY_ID = "1e9ac000-0000-4000-8000-000000000012"
SESSION_ID = "5e550000-0000-4000-8000-000000000003"
MANAGEMENT_ID = "00000000-0000-0000-0000-000000000001"
INDEXES = {"CreateIndex": 5, "ModifyIndex": 7}


def pack(value):
    """Returns msgpack in Consul's dialect."""
    if value is None or isinstance(value, bool):
        return {None: b"\xc0", False: b"\xc2", True: b"\xc3"}[value]
    if isinstance(value, int):
        if not 0 <= value < 2**32:
            return b"\xd3" + value.to_bytes(8, "big", signed=True)
        return b"\xce" + value.to_bytes(4, "big")
    if isinstance(value, float):
        return b"\xcb" + struct.pack(">d", value)
    if isinstance(value, dict):
        pairs = b"".join(pack(k) + pack(v) for k, v in sorted(value.items()))
        return b"\xde" + len(value).to_bytes(2, "big") + pairs
    if isinstance(value, list):
        return b"\xdc" + len(value).to_bytes(2, "big") + b"".join(map(pack, value))
    raw = value.encode() if isinstance(value, str) else value
    if len(raw) >= 2**16:
        return b"\xdb" + len(raw).to_bytes(4, "big") + raw
    return b"\xda" + len(raw).to_bytes(2, "big") + raw


def record(kind, /, **fields):
    return bytes([kind]) + pack(fields)


def entry(kind, **fields):
    body = {"Hash": 77, **INDEXES, **fields}
    if kind == "proxy-defaults":
        body = pack(body)
    return b"\x16" + pack(pack(kind) + pack({"Datacenter": "", "Entry": body, "Op": ""}))


def intentions(name, *sources, **fields):
    return entry("service-intentions", Name=name, Sources=list(sources), **fields)


def policy(name, rules, policy_id=POLICY_ID):
    return record(19, ID=policy_id, Name=name, Rules=rules, **INDEXES)


def register(node, peer="", **fields):
    common = {"Address": "192.0.2.1", "Locality": None, "Partition": "default"}
    return record(0, Node=node, PeerName=peer, **common, **INDEXES, **fields)


def service(name, **fields):
    return {"ID": name, "Service": name, "Port": 80, **INDEXES, **fields}


def records():
    allow, deny = {"Action": "allow", "Peer": ""}, {"Action": "deny", "Peer": ""}
    permission = {"Action": "allow", "HTTP": {"PathPrefix": "/v1"}, "JWT": None}
    templated = {"TemplateName": "builtin/service", "TemplateVariables": {"Name": "web"}}
    return [
        record(32, Service={"ServiceName": {"Name": "web"}, "Peer": ""}, IP=b"\0\0\0\1"),
        record(33, IP=b"\0\0\0\2", IsCounter=True),
        register("old"),
        register("old", Service=service("web", Ports=[{"Name": "http", "Port": 80}])),
        register("old", Service=service("db", Ports=None)),
        register("far", "east"),
        register("far", "east", Service=service("web")),
        record(3, ID=SESSION_ID, Node="old", Behavior="release", **INDEXES),
        record(17, AccessorID=POLICY_ID, SecretID=TOKEN, TemplatedPolicies=[templated]),
        policy("global-management", 'identity_prefix "" { policy = "write" }', MANAGEMENT_ID),
        record(2, Key="app/db/a", Value="1", Session=SESSION_ID, LockIndex=1, **INDEXES),
        record(2, Key="app/db/b", Value="2", **INDEXES),
        record(2, Key="top", Value="3", **INDEXES),
        entry("service-defaults", Name="web", Protocol="http", Mode="transparent"),
        entry("proxy-defaults", Name="global", Config={"a": "b"}, MutualTLSMode="strict"),
        entry("mesh", TransparentProxy={"MeshDestinationsOnly": True}, TLS=None),
        entry("sameness-group", Name="edge"),
        intentions(
            "db",
            {"Name": "web", "LegacyID": LEGACY_ID, **allow},
            {"Name": "web", **allow, "Peer": "east"},
            {"Name": "*", **deny},
            JWT=None,
        ),
        intentions("web", {"Name": "edge", "Permissions": [permission]}),
        record(31, Key="intention-format", Value="config-entry"),
        record(31, Key="server-management-token", Value=SECRET),
        record(16, Key="connect-intentions", Value=2),
        record(16, Key="peer.east:service.web", Value=800),
        record(16, Key="peer.~:node.old", Value=7),
        record(16, Key="peer.~:service.web", Value=700),
        record(16, Key="service.web", Value=3),
        record(35, Name="east"),
    ]


def state(some):
    return pack({"LastIndex": INDEX}) + b"".join(some)


def meta(body):
    facts = {"Version": 1, "ID": "2-900-1", "Index": INDEX, "Term": 2, "Size": len(body)}
    return json.dumps(facts).encode()


def archive(some):
    return bundle({"meta.json": meta(state(some)), "state.bin": state(some)})


def extended(saved, more):
    """Returns a saved snapshot with more records."""
    with tarfile.open(fileobj=io.BytesIO(saved)) as tar:
        facts, body = (tar.extractfile(name).read() for name in ("meta.json", "state.bin"))
    body += b"".join(more)
    facts = json.dumps({**json.loads(facts), "Size": len(body)}).encode()
    return bundle({"meta.json": facts, "state.bin": body})


def bundle(files):
    sums = "".join(f"{hashlib.sha256(v).hexdigest()}  {k}\n" for k, v in files.items())
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz", format=tarfile.USTAR_FORMAT) as tar:
        for name, body in {**files, "SHA256SUMS": sums.encode()}.items():
            info = tarfile.TarInfo(name)
            info.size = len(body)
            tar.addfile(info, io.BytesIO(body))
    return out.getvalue()


if __name__ == "__main__":
    sys.stdout.buffer.write(state(records()))
