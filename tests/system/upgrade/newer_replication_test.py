#!/usr/bin/env python3
"""Replication with a later Consul, without one: its requests, and its recorded replies.

tests/system/upgrade/newer_federation_test.py has the real program, and records newer_replies.txt.
"""

import contextlib
import io
import socket
import struct
import threading

from harness import newer_snapshot, wire
from harness.acls import MASTER, expect, manage, settings
from harness.cases import run_named_cases
from harness.comparisons import contains, same
from harness.newer_entries import (
    HTTP,
    MESH,
    REPLIES,
    RULES,
    allow,
    conditions,
    decisions,
    deny,
    intentions,
)
from harness.waits import soon

CONNECT = {"primary_datacenter": "dc1", "connect": {"enabled": True}}
FRAME = struct.Struct(">BBHII")  # of yamux: version, type, flags, stream, length
DATA, WINDOW, PING, SYN, ACK = 0, 1, 2, 1, 2


def reply_to(header, request, composed):
    """Returns the recorded reply, or nothing if the request would block."""
    recorded = dict(line.split() for line in REPLIES.read_text().splitlines()) | composed
    method = header["ServiceMethod"]
    if request and request.get("MinQueryIndex"):
        return b""
    if method == "ConfigEntry.ListAll" and "mesh" not in request.get("Kinds", ()):
        method = "a list without mesh"
    error = "" if method in (*recorded, "Status.Ping") else "not recorded: " + method
    return wire.pack(header | {"Error": error}) + bytes.fromhex(recorded.get(method, "80"))


def play(peer, composed):
    pending = {}
    with contextlib.suppress(OSError, struct.error), peer, peer.makefile("rb") as frames:
        frames.read(1)
        while True:
            _, kind, flags, stream, length = FRAME.unpack(frames.read(FRAME.size))
            if flags & SYN:
                head = (PING, ACK, 0, length) if kind == PING else (WINDOW, ACK, stream, 0)
                peer.sendall(FRAME.pack(0, *head))
            if kind != DATA:
                continue
            pending[stream] = pending.get(stream, b"") + frames.read(length)
            with contextlib.suppress(IndexError):  # the request is not complete
                call = io.BytesIO(pending[stream])
                reply = reply_to(wire.unpack(call), wire.unpack(call), composed)
                del pending[stream]
                peer.sendall(FRAME.pack(0, DATA, 0, stream, len(reply)) + reply)


def serve(listener, composed):
    while True:
        threading.Thread(target=play, args=(listener.accept()[0], composed), daemon=True).start()


def secondary_of_played(f, composed):
    """A server of ours does the gossip, from an address at which the replies are played."""
    address = f.network.address(f.first + 5)
    listener = socket.socket(socket.getaddrinfo(address, 8300)[0][0])
    listener.bind((address, 8300))
    listener.listen()
    threading.Thread(target=serve, args=(listener, composed), daemon=True).start()
    f.server("ours", "a1", "dc1", serf_wan=address, advertise_addr_wan=address)
    return f.server("ours", "b1", "dc2", retry_join_wan=[address], **CONNECT)


def its_primary(f):
    server = secondary_of_played(f, {})
    wanted = {("foe", "db"): "deny", ("web", "db"): RULES, ("*", "*"): "deny"}
    soon(
        lambda: server.get("/v1/connect/intentions") and decisions(server),
        wanted | {("old", "cache"): "allow"},
    )
    same(manage(server, "GET", "config/service-intentions/db")["Meta"], {"a": "b"})
    omitted = [
        "b1 cannot replicate some data: config entries: "
        'the field "SDS" of GatewayTLSConfig (Consul 1.11) "door"',
        "b1 cannot replicate some data: intentions: SourcePeer of db",
    ]
    soon(lambda: conditions(server, "replication-omits"), omitted)
    same(manage(server, "GET", "config/mesh/mesh")["TLS"], MESH["TLS"])
    same(manage(server, "GET", "config/ingress-gateway"), [])
    same(len(manage(server, "GET", "config/proxy-defaults")), 1)


def guarded_gateways(f):
    """These entries are composed, since no Consul with API gateways was recorded."""
    pack = newer_snapshot.pack
    jwt = {"JWT": {"Providers": [{"Name": "okta"}]}}
    status = {"Conditions": [{"Type": "Theirs"}]}

    def gateway(name, **fields):
        listeners = [{"Port": 443, "Protocol": "http", **fields}]
        return "api-gateway", {"Name": name, "Listeners": listeners, "Status": status}

    def route(name, parents, **filters):
        parents = [{"Name": parent} for parent in parents]
        return "http-route", {"Name": name, "Parents": parents, "Rules": [{"Filters": filters}]}

    entries = [
        gateway("clean", Default={"JWT": None}),
        gateway("edge"),
        gateway("later"),
        gateway("own", Override=jwt),
        route("admin", ["EDGE"], **jwt),
        route("novel", ["later"], Firewall={"Rules": "all"}),
        route("root", ["clean", "edge"], JWT={}),
        ("file-system-certificate", {"Name": "f", "Certificate": "/c", "PrivateKey": "/k"}),
    ]
    box = b"".join(pack(kind) + pack({"Hash": 7, **entry}) for kind, entry in entries)
    reply = pack(pack(len(entries)) + box + pack({"Index": 9}))
    server = secondary_of_played(f, {"ConfigEntry.ListAll": reply.hex()})
    soon(lambda: [one["Name"] for one in server.get("/v1/config/")], ["clean", "f", "root"])
    clean, certificate, _ = server.get("/v1/config/")
    assert certificate["CreateIndex"] < clean["CreateIndex"]
    assert "Theirs" not in str(clean)
    words = 'api-gateway "later" is not replicated, because one of its routes was rejected; '
    words += 'http-route "novel" has the'
    soon(lambda: words in " ".join(conditions(server, "replication-omits")), True)


def listed(server, **request):
    """Returns the service-intentions in the reply to ListAll, and its index."""
    reply = wire.call(server, "ConfigEntry.ListAll", **request)
    box = io.BytesIO(reply.encode("latin-1"))
    pairs = [(wire.unpack(box), wire.unpack(box)) for _ in range(wire.unpack(box))]
    found = {one["Name"]: one for kind, one in pairs if kind == "service-intentions"}
    return found, wire.unpack(box)["Index"]


def its_secondary(f):
    server = f.server("ours", "a1", "dc1", **CONNECT)
    server.settle()
    kinds = ["service-defaults", "service-intentions"]

    def sources():
        found, index = listed(server, Kinds=kinds)
        same(found["db"]["ModifyIndex"], index)
        return [(one["Name"], one["Action"], one["Precedence"]) for one in found["db"]["Sources"]]

    def permit(rules):
        entry = intentions("db", {"Name": "web", "Permissions": rules}, allow("*"))
        manage(server, "PUT", "config", entry)

    def apply(op, **fields):
        one = {"SourceName": "foe", "DestinationName": "db", **fields}
        return wire.call(server, "Intention.Apply", Op=op, Intention=one)

    permit(RULES)
    legacy = wire.call(server, "Intention.List", Legacy=True)
    same((legacy["Intentions"], legacy["Index"]), ([], listed(server, Kinds=kinds)[1]))
    same(listed(server)[0], {})
    same(sources(), [("web", "deny", 9), ("*", "allow", 8)])
    manage(server, "PUT", "config", HTTP)
    same(sources(), [("web", "", 9), ("*", "allow", 8)])
    apply("upsert", Action="allow")
    apply("upsert", Action="deny")
    same(sources()[1], ("foe", "deny", 9))
    apply("delete")
    same(len(sources()), 2)
    contains(apply("upsert", Action="allow", SourcePeer="east"), "SourcePeer must be omitted")
    newer = [{"Action": "allow", "HTTP": {"Header": [{"Name": "a", "Contains": "b"}]}}]
    permit(newer)
    same(sources()[0], ("web", "deny", 9))
    apply("create", SourceNS="*", SourceName="*", Action="deny")
    same(
        wire.call(server, "ConfigEntry.ListAll", Kinds=kinds),
        "cannot export the intentions, because one of them refers to a namespace",
    )
    for kind, one in (
        ("service-resolver", {"Name": "db", "Redirect": {"Service": "x", "Peer": "east"}}),
        ("service-intentions", {"Name": "db", "Sources": [deny("a") | {"Peer": "east"}]}),
    ):
        box = wire.pack(kind) + wire.pack({"Datacenter": "dc1", "Entry": one})
        contains(wire.call(server, "ConfigEntry.Apply", box), "Peer")


def moved_policy(f):
    """Its secondary fetches a policy whose hash changes, and refuses our built-in rules."""
    server = f.server("ours", "a1", "dc1", **settings())
    built_in = {"ID": newer_snapshot.MANAGEMENT_ID, "Name": "global-management", "Hash": b"abc"}
    policy = newer_snapshot.record(19, Rules='mesh = "write"', **built_in, **newer_snapshot.INDEXES)
    path = "acl/policy/" + built_in["ID"]
    expect("ok", server, MASTER, path)
    manage(server, "PUT", "snapshot", newer_snapshot.archive([policy]))
    expect("ok", server, MASTER, path)
    same(manage(server, "GET", path)["Hash"], "YWJj")


run_named_cases(
    {
        "the lists of its primary are copied": (its_primary,),
        "a gateway with a guard that we lack is not copied": (guarded_gateways,),
        "its secondary gets intentions, and may write them": (its_secondary,),
        "its built-in policy keeps its hash after a move": (moved_policy,),
    }
)
