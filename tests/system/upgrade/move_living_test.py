#!/usr/bin/env python3
"""`proconsul migrate` while things happen: what the source does by itself, writes that go
straight to it, a slow copy, and clients that keep Consul.

A relay lets each thing happen between the snapshot and its restore.
"""

import subprocess
import threading
from pathlib import Path

from harness import acls, api
from harness.acls import MASTER, manage
from harness.background import Loop
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.membership import gossip
from harness.network import udp_socket
from harness.newer_snapshot import pack
from harness.programs import OURS
from harness.relay import relay
from harness.waits import soon, wait_for

RESTORE = b"PUT /v1/snapshot"
OUTSIDE = {"Node": "outside", "Address": "192.0.2.9"}
MOVED = "The clients use the target"


class RehearsedMigration:
    """An old server, a client and a successor, after a rehearsal. No member fails by itself."""

    source_kind = "ours"

    def __init__(self, f, **successor):
        self.f = f
        settings = {
            **acls.settings(),
            "ports": {"dns": -1},
            "session_ttl_min": "1s",
            "connect": {"enabled": True},
            "gossip_lan": {"probe_interval": "1h"},
        }
        self.old = f.server(self.source_kind, "old", "dc1", **settings)
        self.client = f.client("ours", "c1", "dc1", **settings)
        self.new = f.server("ours", "new", "dc1", successor=True, **{**settings, **successor})
        for agent in self.old, self.new, self.client:
            acls.expect("ok", agent, MASTER, "kv/ready", "PUT", 1)
        policy = acls.policy(self.old, "move", 'key "proconsul/move" { policy = "read" }')
        self.put("acl/token/" + acls.ANONYMOUS, {"Policies": acls.links(policy)})
        soon(lambda: bool(self.get("health/node/c1")), True)
        self.migrate(0, "-rehearse")

    def put(self, path, body=None):
        return manage(self.old, "PUT", path, body)

    def get(self, path, agent=None):
        return (agent or self.old).get("/v1/" + acls.with_token(path, MASTER))

    def migrate(self, status, *flags, meanwhile=lambda: None):
        """Returns the output of a run that must end with this status."""

        def happen():
            meanwhile()

        words = [OURS, "migrate", "-token=" + MASTER, f"-http-addr={self.old.host}:8500"]
        with relay(self.new, RESTORE, happen) as target:
            words += ["-max-pause=200s", *flags, target]
            done = subprocess.run(words, stdout=-1, stderr=subprocess.STDOUT, text=True)
        assert done.returncode == status, done.stdout
        return done.stdout

    def lock(self, key, **fields):
        session = self.put("session/create", {"Node": "c1", **fields})["ID"]
        same(self.put(f"kv/{key}?acquire={session}", "mine"), True)
        return session

    def await_end(self, session):
        soon(lambda: self.get("session/info/" + session), [])

    def join(self, number, name):
        """Announce a client of Consul that does not exist."""

        def is_alive():
            for agent in self.old, self.new:
                gossip(self.f, agent, number, name, "node", "1.14.3:ab")
            return self.statuses().get(name) == 1

        wait_for(f"{name} is alive", is_alive)

    def fail(self, name):
        def has_failed():
            dead = b"\x05" + pack({"Incarnation": 1, "Node": name, "From": "c1"})
            with udp_socket(self.old.address) as udp:
                udp.sendto(dead, (self.old.address, 8301))
            return self.statuses()[name] == 4

        wait_for(f"{name} has failed", has_failed)

    def statuses(self):
        return {member["Name"]: member["Status"] for member in self.get("agent/members")}

    def health(self, node):
        return [check["Status"] for check in self.get("health/node/" + node)]


def expiring(f):
    """a token that expires in the pause is no lost write"""
    s = RehearsedMigration(f)
    token = acls.token(s.old, ExpirationTTL="1m")

    def index():
        return api.index_of(s.old.ask("GET", "/v1/" + acls.with_token("acl/tokens", MASTER)))

    def expire():
        wait_for("the token is deleted", lambda: index() > token["CreateIndex"], every=1)

    contains(s.migrate(0, meanwhile=expire), MOVED)
    contains(s.migrate(0), MOVED)


def by_itself(f):
    """sessions and members that end are no lost writes, and do not live on in the copy"""
    s = RehearsedMigration(f, consul_clients=["gone"])
    s.join(5, "gone")
    soon(lambda: s.health("gone"), ["passing"])
    s.put("catalog/register", {**OUTSIDE, "Node": "gone", "Service": {"Service": "theirs"}})
    s.fail("gone")
    soon(lambda: s.health("gone"), ["critical"])
    s.put("agent/check/register", {"Name": "flaps", "TTL": "1h", "Status": "passing"})
    soon(lambda: s.health("old"), ["passing", "passing"])
    for n in range(250):  # more than are read one by one
        s.put(f"kv/wide/{n}", "1")
    checked = s.lock("checked", Node="old", Checks=["flaps"])
    reaped = s.lock("reaped", Node="gone", Checks=[])
    lasting = s.lock("lasting", TTL="2s")
    released = s.lock("deep/down/released", TTL="2s")
    deleted = s.lock("wide/deleted", TTL="2s", Behavior="delete")
    s.put("kv/deep/odd%20name?acquire=" + deleted, "1")
    manage(s.old, "POST", "query", {"Session": deleted, "Service": {"Service": "db"}})
    renewed = {lasting, released, deleted}

    def renew():
        for session in list(renewed):
            acls.outcome(s.client, MASTER, "session/renew/" + session, "PUT")

    def end():
        renewed.difference_update({released, deleted})
        s.put("agent/check/fail/flaps")
        s.put("agent/force-leave/gone?prune")
        for session in checked, reaped, released, deleted:
            s.await_end(session)

    with Loop("the renewals", renew, 0.3):
        contains(s.migrate(0, meanwhile=end), MOVED)
        for session in reaped, released, deleted:
            same(s.get("session/info/" + session, s.new), [])
        same(s.get("kv/deep/down/released", s.new)[0].get("Session"), None)
        same((s.get("kv/wide/deleted", s.new), s.get("query", s.new)), (None, []))
        s.await_end(lasting)  # at the source, where it is no longer renewed
        contains(s.migrate(0), MOVED)
        same(s.get("kv/lasting", s.new)[0]["Session"], lasting)


def direct(f):
    """each write straight to the source is named, in the pause and after the move"""
    s = RehearsedMigration(f)
    tokens = [acls.token(s.old, **fields)["AccessorID"] for fields in ({}, {"ExpirationTTL": "1h"})]
    held, plain = s.lock("held", TTL="1h"), s.put("session/create", {"Node": "c1"})["ID"]
    for key in "a/b/gone", "tree/1", "late/gone":
        s.put("kv/" + key, "1")
    s.lock("locked", TTL="1h")
    s.put("catalog/register", {**OUTSIDE, "Service": {"Service": "far"}, "Check": {"Name": "up"}})
    query = manage(s.old, "POST", "query", {"Name": "q", "Service": {"Service": "db"}})["ID"]
    autopilot = {**s.get("operator/autopilot/configuration"), "MaxTrailingLogs": 7}
    ca = s.get("connect/ca/configuration")
    ca["Config"]["LeafCertTTL"] = "50h"
    for named, *request in (
        ("a/b/gone (deleted)", "DELETE", "kv/a/b/gone"),
        ("tree/1 (deleted)", "DELETE", "kv/tr?recurse"),
        ("locked (deleted)", "DELETE", "kv/locked"),
        ("  held", "PUT", "kv/held", "other"),
        ("  held", "PUT", "kv/held?release=" + held, "other"),
        (tokens[0] + " (deleted)", "DELETE", "acl/token/" + tokens[0]),
        (tokens[1] + " (deleted)", "DELETE", "acl/token/" + tokens[1]),
        (plain + " (deleted)", "PUT", "session/destroy/" + plain),
        ("/v1/session/list", "PUT", "session/create", {"Node": "c1"}),
        ("q (deleted)", "DELETE", "query/" + query),
        ("outside far", "PUT", "catalog/register",
         {**OUTSIDE, "Service": {"Service": "far", "Port": 1}}),
        ("outside far (deleted)", "PUT", "catalog/deregister", {**OUTSIDE, "ServiceID": "far"}),
        ("outside up (deleted)", "PUT", "catalog/deregister", {**OUTSIDE, "CheckID": "up"}),
        ("outside (deleted)", "PUT", "catalog/deregister", OUTSIDE),
        ("/v1/operator/autopilot", "PUT", "operator/autopilot/configuration", autopilot),
        ("/v1/connect/ca/", "PUT", "connect/ca/configuration", ca),
    ):  # fmt: skip
        said = s.migrate(1, meanwhile=lambda r=request: manage(s.old, *r))
        for text in "was not copied", named, "Nothing was moved":
            contains(said, text)
    contains(s.migrate(0), MOVED)
    manage(s.client, "PUT", "kv/at-home", "1")
    manage(s.old, "DELETE", "kv/late/gone")
    s.put("kv/held", "late")
    s.put("catalog/register", OUTSIDE)
    said = s.migrate(1)
    lost = "on the source servers was not copied to the target servers: "
    contains(said, f"/v1/kv/ {lost}\n  held\n  late/gone (deleted)\n")
    contains(said, f"/v1/catalog/nodes {lost}\n  outside\n")


def ahead(f):
    """writes resume at once, even if the source's index has run far ahead of the copy"""
    s = RehearsedMigration(f)
    s.put("kv/same", "1")

    def raise_index():
        for _ in range(50):
            s.put("kv/same", "1")  # changes nothing, but takes an index

    contains(s.migrate(0, "-max-pause=40s", meanwhile=raise_index), MOVED)
    at_source, at_target = (s.get("kv/proconsul/move", agent)[0] for agent in (s.old, s.new))
    assert at_target["ModifyIndex"] >= at_source["ModifyIndex"]
    # The command has not just waited until the end of the session changed the key.
    assert at_target["ModifyIndex"] < at_source["ModifyIndex"] + 50, (at_source, at_target)


def unchecked(f):
    """an old server that was copied before it had its serfHealth does not stay in the catalog"""
    s = RehearsedMigration(f)
    s.put("catalog/register", OUTSIDE)
    s.put("catalog/deregister", {"Node": "old", "CheckID": "serfHealth"})
    same(s.health("old"), [])
    contains(s.migrate(0), MOVED)
    same({node["Node"] for node in s.get("catalog/nodes", s.new)} - {"new"}, {"c1", "outside"})


def slow(f):
    """a copy that outlasts the pause stops with it, and a rehearsal warns of that"""
    s = RehearsedMigration(f)
    has_ended = threading.Event()
    words = [OURS, "migrate", "-token=" + MASTER, f"-http-addr={s.old.host}:8500", "-max-pause=7s"]
    with relay(s.new, RESTORE, has_ended.wait) as target:
        try:
            done = subprocess.run([*words, target], capture_output=True, text=True, timeout=30)
        finally:
            has_ended.set()
    same(done.returncode, 1)
    for text in "Still restoring", "the copy had", "-max-pause=20s", "Nothing was moved":
        contains(done.stderr, text)
    same(s.get("kv/proconsul/move")[0].get("Session"), None)

    def linger():
        s.await_end(s.put("session/create", {"TTL": "2s"})["ID"])

    said = s.migrate(0, "-rehearse", "-max-pause=4s", meanwhile=linger)
    for text in "will pause writes for about", "above the limit of 4 s", "Give -max-pause=":
        contains(said, text)
    assert "Warning" not in s.migrate(0, "-rehearse")

    def destroy():
        s.put("session/destroy/" + s.get("kv/proconsul/move")[0]["Session"])

    said = s.migrate(1, "-max-pause=10s", meanwhile=destroy)
    contains(said, "Writes resumed before -max-pause had passed")


def cut(f):
    """a cut snapshot is blamed on the source, and the refusal of a whole one on the target"""
    s = RehearsedMigration(f)
    saved = Path(f.folder, "whole.snap")
    same(s.old.cli("snapshot", "save", "-token=" + MASTER, str(saved)).returncode, 0)
    whole = saved.read_bytes()

    def failure(sign, status, body, size):
        answer = b"HTTP/1.0 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, size, body)
        with relay(s.old, sign, lambda: answer) as old, relay(s.new, sign, lambda: answer) as new:
            words = [OURS, "migrate", "-token=" + MASTER, "-http-addr=" + old, "-max-pause=200s"]
            done = subprocess.run([*words, new], capture_output=True, text=True)
        same(done.returncode, 1)
        contains(done.stderr, "Nothing was moved")
        return done.stderr

    for sent, promised in (500, 500), (0, 0), (500, len(whole)):
        said = failure(b"GET /v1/snapshot", 200, whole[:sent], promised)
        for text in "Error with snapshot at the source", "EOF":
            contains(said, text)
    contains(failure(RESTORE, 500, b"no", 2), "Error with snapshot at the target")
    contains(s.migrate(0), MOVED)


def kept(f):
    """clients that keep Consul pass a rehearsal, and must be away during the move"""
    s = RehearsedMigration(f, consul_clients=["win*"])
    s.join(4, "win1")
    contains(s.migrate(0, "-rehearse"), "just before the move:\n  The client win1 runs Consul")
    contains(s.migrate(1, "-max-pause=2s"), "win1 runs Consul and has not been stopped")
    s.fail("win1")
    others = [f"other{n}" for n in range(10)]
    for name in others:
        s.join(5, name)
        s.fail(name)
    said = s.migrate(1, "-max-pause=2s")
    same((said.count("has failed"), "win1" in said), (8, False))
    for text in "and 2 more", "proconsul force-leave":
        contains(said, text)
    for name in others:
        s.put("agent/force-leave/" + name)
    said = s.migrate(1, meanwhile=lambda: s.join(6, "win2"))
    for text in "win2 runs Consul and has not been stopped", "Nothing was moved":
        contains(said, text)
    s.fail("win2")
    contains(s.migrate(0), MOVED)
    s.join(7, "win3")
    contains(s.migrate(0), "until you stop those servers:\n  The client win3")


def tokenless(f):
    """a rehearsal warns of a successor whose agent token is missing or unknown"""
    s = RehearsedMigration(f, **acls.settings({"agent": ""}))

    def warns(cause, warning):
        wait_for(cause, lambda: cause in str(s.get("agent/status", s.new)), 120, 0.5)
        contains(s.migrate(0, "-rehearse"), warning)

    warns("cannot register its node", "-node-identity=new:")
    secret = "11111111-2222-4333-8444-555555555555"
    manage(s.new, "PUT", "agent/token/agent", {"Token": secret})
    warns("the agent token is refused", "the agent token of new was unknown")
    acls.token(s.old, SecretID=secret, NodeIdentities=[{"NodeName": "new", "Datacenter": "dc1"}])
    s.migrate(0, "-rehearse")
    wait_for("no fault", lambda: "duty-fails" not in str(s.get("agent/status", s.new)), 120, 0.5)
    assert "Warning" not in s.migrate(0, "-rehearse")


if __name__ == "__main__":
    run_cases(expiring, tokenless, by_itself, direct, ahead, unchecked, slow, cut, kept)
