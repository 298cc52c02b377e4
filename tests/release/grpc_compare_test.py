#!/usr/bin/python3
"""Makes the calls of consul-k8s over gRPC to Consul 1.14.3 and to us, and compares the answers."""

from harness import acls
from harness.acls import MASTER, expect, manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.grpc_calls import (
    FEATURES,
    LOGIN,
    LOGOUT,
    auth_method,
    head,
    login,
    meta,
    raw_call,
    token_of,
)
from harness.programs import fetch_newer
from harness.waits import soon
from harness.xds_client import call, connect, put

PORTS = {"ports": {"grpc": 8502}}
KINDS = "ours", "newer"


def status(answer):
    return answer.split(":")[0] if isinstance(answer, str) else "OK"


def answers_with_acls(server):
    expect("ok", server, MASTER, "kv/ready", "PUT", 1)
    bearer = auth_method(server)
    with connect(server.host + ":8502") as channel:

        def ask(method, request=b"", token=""):
            return call(channel, request, token, method)

        more = meta("b", "old"), meta("a", "<é>"), meta("b", "new"), put(99, "unknown")
        accessor, secret = token_of(ask(LOGIN, login(bearer(), *more)))
        made = manage(server, "GET", "acl/token/" + accessor)
        fields = "Description", "AuthMethod", "Local", "ServiceIdentities"
        return {
            "token": [made["SecretID"] == secret, *(made[name] for name in fields)],
            "features": status(ask(FEATURES, token=secret)),
            "own datacenter": status(ask(LOGIN, login(bearer(), put(6, server.dc)))),
            "default namespace": status(ask(LOGIN, login(bearer(), put(4, "default")))),
            "no such datacenter": status(ask(LOGIN, login(bearer(), put(6, "dc9")))),
            "no such method": ask(LOGIN, login(bearer(), method="x")),
            "empty login": ask(LOGIN),
            "no binding": ask(LOGIN, login(bearer("other"))),
            "no bearer token": status(ask(LOGIN, login(""))),
            "wrong signature": status(ask(LOGIN, login(bearer()[:-8] + "A" * 8))),
            "cut login": status(ask(LOGIN, login(bearer())[:-1])),
            "not UTF-8": status(ask(LOGIN, login(b"\xff"))),
            "empty logout": ask(LOGOUT),
            "cut logout": status(ask(LOGOUT, b"\xff")),
            "logout of another token": status(ask(LOGOUT, put(1, MASTER))),
            "logout elsewhere": status(ask(LOGOUT, put(1, secret) + put(2, "dc9"))),
            "logout": ask(LOGOUT, put(1, secret)),
            "second logout": ask(LOGOUT, put(1, secret)),
        }


def with_acls(f):
    """logins and logouts end alike, and only Consul wants a token for its features"""
    servers = [
        f.server(kind, kind, kind, **acls.settings() | PORTS | {"primary_datacenter": kind})
        for kind in KINDS
    ]
    ours, theirs = map(answers_with_acls, servers)
    same({name: (got, theirs[name]) for name, got in ours.items() if got != theirs[name]}, {})
    for server, wanted in zip(servers, ("OK", "PERMISSION_DENIED"), strict=True):
        with connect(server.host + ":8502") as channel:
            same(status(call(channel, b"", method=FEATURES)), wanted)


def without_acls(f):
    """without ACLs both refuse a login, and take an empty authority; we announce no feature"""
    features = {}
    for kind in KINDS:
        server = f.server(kind, kind, kind, **PORTS)
        server.wait_for_path(kind)
        with connect(server.host + ":8502") as channel:
            soon(lambda c=channel: status(call(c, b"", method=FEATURES)), "OK")
            for method in LOGIN, LOGOUT:
                same(call(channel, b"", method=method), "FAILED_PRECONDITION: ACL support disabled")
        features[kind] = raw_call((server.address, 8502), head(FEATURES))
    same(features["ours"], b"")
    contains(features["newer"], put(1, put(1, 1), put(2, 1)))


fetch_newer()
run_cases(with_acls, without_acls)
