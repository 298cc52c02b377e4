"""Entries and questions that the tests of federations with Consul 1.14.3 share."""

from pathlib import Path

from harness.acls import manage
from harness.programs import ROOT

REPLIES = Path(ROOT, "tests/vectors/newer/newer_replies.txt")
RULES = [
    {"Action": "deny", "HTTP": {"PathPrefix": "/admin"}},
    {"Action": "allow", "HTTP": {"Header": [{"Name": "x-role", "Exact": "staff"}]}},
]
MESH = {"Kind": "mesh", "TLS": {"Incoming": {"TLSMinVersion": "TLSv1_3"}}}
HTTP = {"Kind": "service-defaults", "Name": "db", "Protocol": "http"}


def entry(kind, name, **fields):
    return {"Kind": kind, "Name": name, **fields}


def intentions(name, *sources, **fields):
    return entry("service-intentions", name, Sources=list(sources), **fields)


def allow(name):
    return {"Name": name, "Action": "allow"}


def deny(name):
    return {"Name": name, "Action": "deny"}


def decisions(server):
    """The Action or the Permissions of each intention, by its ends."""
    return {
        (one["SourceName"], one["DestinationName"]): one.get("Action") or one["Permissions"]
        for one in manage(server, "GET", "connect/intentions")
    }


def conditions(server, kind):
    seen = manage(server, "GET", "agent/status")
    return sorted(one["Text"] for one in seen["Faults"] + seen["Warnings"] if one["Kind"] == kind)
