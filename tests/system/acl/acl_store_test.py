#!/usr/bin/env python3
"""ACL objects over time, on one server: bootstrap and its reset, blocking reads,
restarts, expiry, and snapshots from before ACLs were on."""
import concurrent.futures
import json
import os
import re
import tempfile
from pathlib import Path

from harness.agents import Agent, Clock
from harness.network import Loopback
from harness.programs import ROOT
from harness.tap import Tap
from harness.waits import wait_for

DEFAULT = "11111111-2222-3333-4444-555555555555"
LISTS = ("tokens", "policies", "roles", "binding-rules", "auth-methods")


class Server(Agent):
    token = "anonymous"

    def boot(self, tokens=""):
        self.kill()
        self.flags = ["-server", "-bootstrap", "-hcl=performance { raft_multiplier = 1 }",
                      "-hcl=acl { enabled = true tokens { %s } }" % tokens]
        self.start()
        wait_for("the token", lambda: self.get("/v1/acl/token/self?token=" + self.token))

    def acl(self, method, path, body=None, query=""):
        return self.ask(method, f"/v1/acl/{path}?token={self.token}{query}",
                        None if body is None else json.dumps(body), 30)

    def make(self, path, **body):
        answer = self.acl("PUT", path, body)
        assert answer.status == 200, answer.body
        return answer.json()

    def restore(self, name):
        assert self.put("/v1/snapshot?token=" + self.token,
                        Path(ROOT, "tests/vectors", name).read_bytes(), 30)


def one_bootstrap_wins(s):
    s.boot()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        answers = sorted(pool.map(lambda _: s.acl("PUT", "bootstrap"), range(8)),
                         key=lambda answer: answer.status)
    assert [answer.status for answer in answers] == [200] + [403] * 7
    s.token = answers[0].json()["SecretID"]


def reset_needs_a_safe_file(s):
    def refused(why):
        assert s.acl("PUT", "bootstrap").status == 403
        wait_for(why, lambda: why in Path(s.log).read_text())

    path, other = Path(s.data, "acl-bootstrap-reset"), Path(s.data, "other")
    other.write_bytes(re.search(rb"\d+", s.acl("PUT", "bootstrap").body)[0])
    path.symlink_to(other)
    refused("symbolic links")
    other.replace(path)
    path.chmod(0o666)
    refused("the file is world-writable")
    path.chmod(0o600)
    if os.getuid() == 0:
        os.chown(path, 54321, -1)
        refused("neither to root")
        os.chown(path, 0, -1)
    assert s.make("bootstrap")["SecretID"] != s.token
    assert not path.exists() and s.acl("PUT", "bootstrap").status == 403


def reads_block(s):
    role = s.make("role", Name="watched")
    path, query = "role/" + role["ID"], f"&index={role['ModifyIndex']}"
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        reads = [pool.submit(s.acl, "GET", p, None, query) for p in (path, "roles")]
        s.make("policy", Name="unrelated")
        assert not concurrent.futures.wait(reads, 0.3).done
        role = s.make(path, Name="changed")
        assert [read.result().json() for read in reads] == [role, [role]]


def updates_revive_no_token(s):
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        for _ in range(10):
            path = "token/" + s.make("token")["AccessorID"]
            for answer in pool.map(lambda method: s.acl(method, path, {}),
                                   ("PUT", "PUT", "DELETE", "PUT")):
                assert answer.status == 200 or b"Cannot find token" in answer.body
            assert s.acl("GET", path).status == 403


def restart_keeps_objects(s):
    token = s.make("token", SecretID=DEFAULT, Roles=[{"Name": "changed"}])
    s.boot(f'master = "root" default = "{DEFAULT}"')
    assert s.get("/v1/acl/token/self") == token
    wait_for("the master token", lambda: s.get("/v1/acl/tokens?token=root"))
    assert s.token not in Path(s.log).read_text()
    s.token = "root"


def snapshots_get_builtins(s):
    for name, lists in (("acl/consul-acl-records.snap", LISTS),
                        ("raft/consul-kv-services-sessions.snap", LISTS[:2])):
        s.restore(name)
        for path in lists:
            wait_for(path, lambda: s.get(f"/v1/acl/{path}?token=root"))
        assert s.acl("PUT", "bootstrap").status == 403


def tokens_expire(s):
    clock = Clock(s, os.path.dirname(s.data))
    s.boot()
    lasting = s.make("token", ExpirationTTL="2h")
    brief = [s.make("token", ExpirationTTL="10m", Local=i == 0) for i in range(140)]
    clock.sleep(3600)
    assert s.acl("GET", "token/" + brief[-1]["AccessorID"]).status == 403
    assert brief[-1]["AccessorID"] not in s.acl("GET", "tokens").body.decode()
    for token in (brief[0], brief[-1]):
        wait_for("a free accessor", lambda: s.acl(
            "PUT", "token", {"AccessorID": token["AccessorID"]}).status == 200)
    assert s.acl("GET", "token/" + lasting["AccessorID"]).json() == lasting


with Tap() as tap, tempfile.TemporaryDirectory(prefix="proconsul-acl-") as folder:
    os.chmod(folder, 0o755)
    server = Server("ours", "s1", Loopback().address(1), folder, [])
    try:
        for test in (one_bootstrap_wins, reset_needs_a_safe_file, reads_block,
                     updates_revive_no_token, restart_keeps_objects,
                     snapshots_get_builtins, tokens_expire):
            tap.test(test.__name__.replace("_", " "), test, server)
    finally:
        server.kill()
