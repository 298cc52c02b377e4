#!/usr/bin/env python3
"""Federations with Consul 1.14.3, open and secured; arguments select cases by name.

With --record it writes the replies that tests/system/upgrade/newer_replication_test.py plays.
"""

import socket
import subprocess
import sys
from types import SimpleNamespace

from harness import acls, wire
from harness.acls import MASTER, manage, outcome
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
    entry,
    intentions,
)
from harness.programs import OURS, fetch_newer
from harness.waits import soon, wait_for

ALL = "connect/intentions"
KINDS = "service-defaults", "proxy-defaults", "service-resolver", "mesh"
LIMITS = {"Defaults": {"Limits": {"MaxConnections": 7}}}
REPLICATOR = """acl = "write" operator = "write"
service_prefix "" { policy = "read" intentions = "read" }"""


class MixedFederation:
    def __init__(self, f, is_secured):
        self.f, self.is_secured, self.replicator = f, is_secured, MASTER
        if is_secured:
            words = "tls", "init", f"-dir={f.folder}/tls", "-server=dc1/s,dc2/s"
            subprocess.run([OURS, *words], check=True, capture_output=True)

    def server(self, kind, name, dc, wan=None):
        settings = {"primary_datacenter": "dc1", "connect": {"enabled": True}, "retry_join": []}
        if kind == "ours":
            settings["consul_version"] = "1.22"
        if self.is_secured:
            stem = f"{self.f.folder}/tls/{dc}/s/certs/agent"
            settings |= acls.settings(
                {"replication": self.replicator}, enable_token_replication=True
            )
            settings |= {
                "encrypt": "a" * 43 + "=",
                "ca_file": stem + "-ca.pem",
                "cert_file": stem + ".pem",
                "key_file": stem + "-key.pem",
                "verify_incoming": True,
                "verify_outgoing": True,
                "verify_server_hostname": True,
            }
        server = self.f.server(kind, name, dc, wan=wan, **settings)
        acls.expect("ok", server, MASTER, "kv/ready?dc=dc1", "PUT", 1)
        if self.is_secured and self.replicator == MASTER:
            policy = acls.policy(server, "replicator", REPLICATOR)
            self.replicator = acls.token(server, policy)["SecretID"]
        return server


def write(server, *entries):
    for one in entries:
        acls.expect("ok", server, MASTER, "config", "PUT", one)


def intend(server, source, destination, action, **fields):
    body = {"SourceName": source, "DestinationName": destination, "Action": action, **fields}
    return manage(server, "POST", ALL, body)["ID"]


def refusal(server, path, body):
    return outcome(server, MASTER, path, "PUT", body)


def filled(value):
    """Drops empty fields, indexes and the name of mesh, in which the programs may differ."""
    if isinstance(value, list):
        return [filled(one) for one in value]
    if not isinstance(value, dict):
        return value
    pairs = ((key, filled(one)) for key, one in value.items() if not key.endswith("Index"))
    return {key: one for key, one in pairs if one and (key, one) != ("Name", "mesh")}


def copied(server):
    return decisions(server), [filled(manage(server, "GET", "config/" + kind)) for kind in KINDS]


def converged(primary, secondary, count):
    same(len(decisions(primary)), count)
    soon(lambda: copied(secondary), copied(primary))


def may_connect(server, source, destination):
    return manage(server, "GET", f"{ALL}/check?source={source}&destination={destination}")[
        "Allowed"
    ]


def changes(writer, primary, secondary):
    """Make every kind of change through one server, and undo it."""
    count = len(decisions(primary))
    old = intend(writer, "old", "cache", "deny", Meta={"a": "b"})
    write(writer, HTTP, MESH, entry("service-defaults", "web", UpstreamConfig=LIMITS))
    write(writer, intentions("db", deny("foe"), {"Name": "web", "Permissions": RULES}, allow("*")))
    write(writer, intentions("*", deny("*"), allow("admin"), Meta={"team": "x"}))
    converged(primary, secondary, count + 6)
    same(manage(secondary, "GET", f"{ALL}/{old}")["Meta"], {"a": "b"})
    same(manage(secondary, "GET", "config/service-intentions/*")["Meta"], {"team": "x"})
    pairs = ("foe", "db"), ("any", "db"), ("admin", "other"), ("any", "other")
    same([may_connect(secondary, *pair) for pair in pairs], [False, True, True, False])
    exact = ALL + "/exact?source={}&destination=db"
    manage(writer, "PUT", exact.format("web"), {"Permissions": RULES[:1]})
    converged(primary, secondary, count + 6)
    manage(writer, "PUT", exact.format("guest"), {"Action": "allow"})
    converged(primary, secondary, count + 7)
    manage(writer, "DELETE", exact.format("guest"))
    converged(primary, secondary, count + 6)
    manage(writer, "DELETE", f"{ALL}/{old}")
    for path in "service-intentions/*", "service-intentions/db", "mesh/mesh", "service-defaults/db":
        manage(writer, "DELETE", "config/" + path)
    converged(primary, secondary, count)


def rights(primary, secondary):
    """The secondary judges by its own copies, and deletes them again."""
    policy = acls.policy(
        secondary, "mesh", 'mesh = "write" peering = "read" key "k" {policy="write"}'
    )
    if primary.kind == "newer":
        path = "acl/policy/00000000-0000-0000-0000-000000000001"
        manage(primary, "PUT", path, manage(primary, "GET", path) | {"Description": "all"})
        soon(lambda: manage(secondary, "GET", path)["Description"], "all")
    identities = {"NodeIdentities": [{"NodeName": "n", "Datacenter": "dc2"}]}
    role = manage(secondary, "PUT", "acl/role", {"Name": "r", "Policies": acls.links(policy)})
    token = acls.token(secondary, Roles=acls.links(role), ExpirationTTL="1h", **identities)
    acls.expect("ok", secondary, token["SecretID"], "kv/k", "PUT", 1)

    def names(server):
        lists = ("policies", "ID"), ("roles", "ID"), ("tokens", "AccessorID")
        return [{one[key] for one in manage(server, "GET", "acl/" + path)} for path, key in lists]

    soon(lambda: names(secondary), names(primary))
    path = "acl/token/" + token["AccessorID"]
    same(filled(manage(secondary, "GET", path)), filled(manage(primary, "GET", path)))
    manage(secondary, "DELETE", path)
    acls.expect(acls.NOT_FOUND, secondary, token["SecretID"], "kv/k", "PUT", 1)


def authority(primary, secondary):
    """The secondary signs under the primary's root, also after that has changed."""

    def root(server):
        return (server.get("/v1/connect/ca/roots") or {}).get("ActiveRootID")

    def signs(name):
        soon(lambda: root(secondary), root(primary))
        acls.expect("ok", secondary, MASTER, "agent/connect/ca/leaf/" + name)

    signs("before")
    old, config = root(primary), manage(primary, "GET", "connect/ca/configuration")
    words = "openssl", "ecparam", "-genkey", "-noout", "-name", "prime256v1"
    config["Config"]["PrivateKey"] = subprocess.check_output(words, text=True)
    manage(primary, "PUT", "connect/ca/configuration", config)
    wait_for("another root", lambda: root(primary) != old)
    signs("after")


def everything(world, primary, secondary):
    for writer in primary, secondary:
        changes(writer, primary, secondary)
    if world.is_secured:
        rights(primary, secondary)
    authority(primary, secondary)
    ours = primary if primary.kind == "ours" else secondary
    for kind in "replication-fails", "replication-omits":
        soon(lambda kind=kind: conditions(ours, kind), [])


def its_primary(f, is_secured):
    world = MixedFederation(f, is_secured)
    primary = world.server("newer", "a1", "dc1")
    secondary = world.server("ours", "b1", "dc2", primary)
    everything(world, primary, secondary)
    write(primary, intentions("db", {**allow("web"), "Peer": "east"}, deny("*")))
    soon(lambda: decisions(secondary), {("*", "db"): "deny"})
    omitted = "b1 cannot replicate some data: intentions: SourcePeer of db"
    soon(lambda: conditions(secondary, "replication-omits"), [omitted])


def forwarded_refusals(primary, secondary):
    """What we would drop is refused, also if it comes through Consul."""
    for field, one in (
        ("Peer", intentions("db", {**allow("web"), "Peer": "east"})),
        ("Peer", entry("service-resolver", "db", Redirect={"Service": "x", "Peer": "east"})),
    ):
        contains(refusal(secondary, "config", one), field)
    peer = {"Action": "allow", "SourcePeer": "east"}
    contains(refusal(secondary, ALL + "/exact?source=a&destination=b", peer), "SourcePeer")
    newer = entry("proxy-defaults", "global", AccessLogs={"Enabled": True})
    contains(refusal(primary, "config", newer), "AccessLogs is not supported by Consul 1.14.3")


def its_secondary(f, is_secured):
    world = MixedFederation(f, is_secured)
    primary = world.server("ours", "a1", "dc1")
    intend(primary, "early", "cache", "deny")
    secondary = world.server("newer", "b1", "dc2", primary)
    everything(world, primary, secondary)
    forwarded_refusals(primary, secondary)
    acls.expect("ok", primary, MASTER, "internal/federation-state/dc2")


def moved_primary(f, is_secured):
    world = MixedFederation(f, is_secured)
    old = world.server("newer", "a1", "dc1")
    secondary = world.server("newer", "b1", "dc2", old)
    write(old, entry("service-defaults", "shop", Protocol="http"), MESH)
    write(
        old, intentions("shop", deny("foe"), {"Name": "web", "Permissions": RULES}, Meta={"a": "b"})
    )
    intend(old, "old", "store", "deny", Meta={"c": "d"})
    converged(old, secondary, 3)
    path = "config/service-intentions"
    before = wait_for("entries", lambda: filled(manage(secondary, "GET", path)))
    acls.expect("ok", secondary, MASTER, "agent/connect/ca/leaf/web")
    saved = manage(old, "GET", "snapshot")
    old.kill()
    primary = world.server("ours", "a2", "dc1")
    manage(primary, "PUT", "snapshot", saved)
    manage(primary, "PUT", f"agent/join/{secondary.address}?wan=1")
    manage(secondary, "PUT", "agent/force-leave/a1.dc1?wan=1&prune=1")
    write(primary, entry("service-defaults", "moved", Protocol="tcp"))
    wait_for(
        "a copy", lambda: outcome(secondary, MASTER, "config/service-defaults/moved") == "ok", 180
    )
    same(filled(manage(secondary, "GET", path)), before)
    same(may_connect(secondary, "foe", "shop"), False)
    everything(world, primary, secondary)
    write(primary, intentions("plain", allow("web")))
    converged(primary, secondary, 4)
    write(primary, intentions("plain", {"Name": "web", "Permissions": RULES}))
    soon(lambda: decisions(secondary)["web", "plain"], "deny")
    write(primary, entry("service-defaults", "plain", Protocol="http"))
    converged(primary, secondary, 4)
    manage(primary, "DELETE", "config/service-defaults/plain")
    soon(lambda: decisions(secondary)["web", "plain"], "deny")
    acls.expect(
        'Config entry not found for "service-defaults" / "plain"',
        secondary,
        MASTER,
        "config/service-defaults/plain",
    )


def renamed_policy(f):
    world = MixedFederation(f, True)
    primary = world.server("ours", "a1", "dc1")
    secondary = world.server("newer", "b1", "dc2", primary)
    acls.expect("ok", secondary, MASTER, "acl/policy/name/replicator")
    path = "acl/policy/00000000-0000-0000-0000-000000000001"
    manage(primary, "PUT", path, manage(primary, "GET", path) | {"Name": "everything"})
    for name in "first", "second":
        acls.policy(primary, name, "")
        acls.expect("ok", secondary, MASTER, "acl/policy/name/" + name)
    (warning,) = wait_for("the warning", lambda: conditions(primary, "replication-omits"), 120)
    contains(warning, "name or description is not replicated to any secondary")


def late_secondary(f):
    """The primary has things already that the secondary lacks."""
    world = MixedFederation(f, False)
    primary = world.server("ours", "a1", "dc1")
    header = {"Header": [{"Name": "x-role", "Contains": "staff"}]}
    rules = [{"Action": "allow", "HTTP": header}]
    write(primary, HTTP, intentions("db", {"Name": "web", "Permissions": rules}))
    write(primary, entry("proxy-defaults", "global", AccessLogs={"Enabled": True}))
    secondary = world.server("newer", "b1", "dc2", primary)
    soon(lambda: decisions(secondary), {("web", "db"): "deny"})

    def lacks(*what):
        texts = [
            "a1 cannot replicate some data: Consul 1.14.3 does not support " + one for one in what
        ]
        soon(lambda: conditions(primary, "replication-omits"), texts, 120)

    lacks(
        "the Permissions that an intention uses, "
        "so the datacenter that runs Consul denies that traffic"
    )
    intend(primary, "*", "a", "deny", SourceNS="*")
    secondary.wait_for_log("one of them refers to a namespace")
    same(len(manage(secondary, "GET", "config/service-intentions")), 1)
    manage(primary, "DELETE", "config/service-intentions/db")
    lacks(
        "the namespaces that an intention uses, "
        "so the datacenter that runs Consul receives no config entries"
    )
    manage(primary, "DELETE", "config/service-intentions/a")
    lacks("AccessLogs")


def reply_of(server, method, request):
    """Returns the bytes of a reply."""
    taken = []

    def read(size):
        taken.append(stream.read(size))
        return taken[-1]

    with socket.create_connection((server.address, 8300)) as peer, peer.makefile("rb") as stream:
        head = wire.pack({"ServiceMethod": method})
        peer.sendall(b"\0" + head + wire.pack({"Datacenter": "dc1", **request}))
        same(wire.unpack(stream)["Error"], "")
        wire.unpack(SimpleNamespace(read=read))
    return b"".join(taken)


def record(f):
    server = MixedFederation(f, False).server("newer", "a1", "dc1")
    listener = {"Port": 80, "Protocol": "http", "Services": [{"Name": "db"}]}
    tls = {"SDS": {"ClusterName": "sds", "CertResource": "door"}}
    sources = deny("foe"), {**allow("foe"), "Peer": "east"}, {"Name": "web", "Permissions": RULES}
    write(
        server, HTTP, MESH, intentions("db", *sources, Meta={"a": "b"}), intentions("*", deny("*"))
    )
    write(server, entry("ingress-gateway", "door", Listeners=[listener], TLS=tls))
    write(server, entry("proxy-defaults", "global", Mode="transparent"))
    intend(server, "old", "cache", "allow", Meta={"c": "d"})
    requests = {
        "Intention.List": {},
        "ConfigEntry.ListAll": {"Kinds": [*KINDS, "ingress-gateway"]},
    }
    lines = (f"{m} {reply_of(server, m, q).hex()}\n" for m, q in requests.items())
    REPLIES.write_text("".join(lines))


fetch_newer()
STORIES = {
    f"{name}, {'secured' if is_secured else 'open'}": (story, is_secured)
    for name, story in (
        ("its primary and our secondary", its_primary),
        ("our primary and its new secondary", its_secondary),
        ("its secondary under a moved primary", moved_primary),
    )
    for is_secured in (False, True)
} | {
    "what its secondary lacks is reported": (late_secondary,),
    "a renamed global-management does not stop its secondary": (renamed_policy,),
}
run_named_cases({"--record": (record,)} if "--record" in sys.argv else STORIES)
