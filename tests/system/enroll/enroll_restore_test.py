#!/usr/bin/env python3
"""Restores in clusters with enrollment, and the way from such a cluster back to Consul."""

import contextlib
import itertools
import os
from hashlib import blake2b
from pathlib import Path

from harness.acls import outcome
from harness.background import Loop
from harness.cases import REAL, run_named_cases
from harness.comparisons import contains, same
from harness.enrolled_restores import enroll, is_known, restore, save, way_back
from harness.enrollment import (
    MACHINES,
    MASTER,
    TOKENS,
    EnrolledCluster,
    manage,
    managed,
    new_secret,
    read,
)
from harness.newer_snapshot import archive, extended, record
from harness.settling import settle
from harness.waits import NotYet, soon, wait_for


def token_new(agent, **fields):
    return managed(agent, "PUT", "acl/token", fields)


def policy_new(agent, name, rules):
    return {"ID": managed(agent, "PUT", "acl/policy", {"Name": name, "Rules": rules})["ID"]}


def revoke(agent, join_token):
    managed(agent, "DELETE", f"{TOKENS}/{join_token.split('.')[1]}")


def running(f):
    """machines, join tokens and their ACL tokens stay, on all servers and after kill -9"""
    site = EnrolledCluster(f, 3)
    server, line, revoked = site.leader(), site.token(), site.token()
    follower = next(s for s in site.servers if s is not server)
    stays, gone, former = (enroll(site, line, name) for name in ("stays", "gone", "twice"))
    dead = enroll(site, site.token("server"), "s9", "server")
    weak = policy_new(server, "admin", 'key "a" { policy = "read" }')
    deleted = token_new(server, Policies=[weak])
    managed(server, "PUT", "kv/color", "old")
    backup = save(f, server)

    managed(server, "PUT", "kv/color", "new")
    revoke(server, revoked)
    for name in "gone", "twice", "s9":
        managed(server, "DELETE", f"{MACHINES}/{name}")
    late, heir = enroll(site, line, "late"), enroll(site, line, "twice")
    managed(server, "DELETE", "acl/token/" + deleted["AccessorID"])
    managed(server, "DELETE", "acl/policy/" + weak["ID"])
    strong = policy_new(server, "admin", 'acl = "write" key_prefix "" { policy = "write" }')
    role = managed(server, "PUT", "acl/role", {"Name": "admins", "Policies": [strong]})
    mine, other = token_new(server, Roles=[{"ID": role["ID"]}]), token_new(server)
    machines, lines = site.machines(), managed(server, "GET", TOKENS)

    told = restore(follower, backup, mine["SecretID"])
    contains(told, "kept enrolled machines that are not in the snapshot: 1 (late)")
    contains(
        told, "kept enrolled machines that have replaced a machine of the same name: 1 (twice)"
    )
    contains(told, "replaced after the snapshot was taken: 2 (gone, s9)")
    contains(told, "skipped the join tokens in the snapshot: 1")
    secrets = [m[1] for m in (stays, late, heir, gone, former, dead)]
    secrets += [t["SecretID"] for t in (mine, deleted, other)]

    def check():
        settle(*site.servers, token=MASTER)  # a follower that lags also has the old color
        for one in site.servers:
            soon(lambda s=one: manage(s, "GET", "kv/color?raw&stale").body, b"old")
            same([int(is_known(one, s)) for s in secrets], [1, 1, 1, 0, 0, 0, 1, 1, 0])
            same({m["Name"]: m for m in managed(one, "GET", MACHINES + "?stale")}, machines)
            same(managed(one, "GET", TOKENS + "?stale"), lines)

    check()
    contains(site.certify("late", late[0], server=server), "IssuedCert")
    contains(site.certify("gone", gone[0], server=server), "not enrolled")
    assert isinstance(site.join(revoked, "intruder"), str)
    same(outcome(server, deleted["SecretID"], "kv/b", "PUT", 1), "Permission denied")
    for one in site.servers:
        one.kill()
    for one in site.servers:
        one.start()
    site.wait_for_write(server)
    check()


def racing(f):
    """no join or removal that is acknowledged during restores is lost"""
    site = EnrolledCluster(f)
    server, line = site.alive(), site.token()
    # The amendment then takes many pieces.
    many = [
        record(17, AccessorID=f"{n:08x}-0000-4000-8000-00000000abcd", SecretID=f"filler-{n}")
        for n in range(3000)
    ]
    backup = extended(save(f, server).read_bytes(), many)
    joined, removed, counts = set(), set(), itertools.count(1)

    def churn(prefix):
        count = next(counts)
        name = f"{prefix}{count}"
        if not isinstance(site.join(line, name), dict):
            return
        if count % 2:
            joined.add(name)
        elif manage(server, "DELETE", f"{MACHINES}/{name}").status == 200:
            removed.add(name)

    with contextlib.ExitStack() as users:
        for prefix in "abc":
            users.enter_context(Loop("the joins of " + prefix, lambda p=prefix: churn(p), 0))
        wait_for("some joins", lambda: joined and removed)
        for _ in range(5):
            same(manage(server, "PUT", "snapshot", backup).status, 200)
    names = site.machines().keys()
    same((joined - names, removed & names), (set(), set()))
    server.kill()
    server.start()
    site.wait_for_write(server)
    assert is_known(server, "filler-0") and is_known(server, "filler-2999")


def replaced(f):
    """the services of a new machine and of a replaced one come back by themselves"""
    site = EnrolledCluster(f)
    server, line = site.alive(), site.token()

    def start(name, service):
        agent = site.client(name, line, leave_on_terminate=True)
        same(manage(agent, "PUT", "agent/service/register", {"Name": service}).status, 200)
        return agent

    def services():
        return sorted(managed(server, "GET", "catalog/services"))

    old = start("app2", "former")
    soon(services, ["consul", "former"])
    backup = save(f, server)
    old.stop()
    managed(server, "DELETE", MACHINES + "/app2")
    soon(services, ["consul"])
    os.rename(old.data, old.data + ".old")
    new, late = start("app2", "heir"), start("app3", "late")
    soon(services, ["consul", "heir", "late"])
    for agent in new, late:  # Without a view, a client needs up to two minutes.
        managed(agent, "GET", "catalog/services?stale")
    restore(server, backup)
    soon(services, ["consul", "heir", "late"], 150)
    node_id = managed(new, "GET", "agent/self")["Config"]["NodeID"]
    same(managed(server, "GET", "catalog/node/app2")["Node"]["ID"], node_id)


def trusted(f):
    """the record of trust and the cluster's tokens stay, and replaced tokens stay away"""
    site = EnrolledCluster(f)
    server = site.alive()
    site.token()

    def trust_set(serial, **more):
        body = {"Serial": serial, "Step": "done", "Authority": read(site.ca), **more}
        managed(server, "PUT", "operator/enroll/trust", body)

    retired = token_new(server)["SecretID"]
    trust_set(1)
    backup = save(f, server)
    heir = token_new(server, Policies=[policy_new(server, "metrics", 'operator = "read"')])
    digest = blake2b(retired.encode(), digest_size=32).hexdigest()
    trust_set(2, Tokens={"prometheus": heir["AccessorID"]}, RetiredTokens=[digest])
    own = [{"ID": secret, "Type": "client"} for secret in ("for-dns", "for-backups")]
    for body in own:
        managed(server, "PUT", "acl/create", body)
    contains(
        restore(server, backup), "ACL tokens that were replaced after the snapshot was taken: 1"
    )
    soon(lambda: managed(server, "GET", "operator/enroll/trust")["Serial"], 2)
    same(outcome(server, heir["SecretID"], "operator/raft/configuration"), "ok")
    same([is_known(server, s) for s in (retired, "for-dns", "for-backups")], [False, True, True])


def changed_since(f):
    """a machine's former token stays deleted, and the token for backups keeps its new rights"""
    backups = "7c1d2e3f-4a5b-4c6d-8e7f-0a1b2c3d4e5f"
    site = EnrolledCluster(f, backup_token=backups)
    server, line = site.alive(), site.token()
    policy = policy_new(server, "backup", 'acl = "write"')
    token_new(server, SecretID=backups, Policies=[policy])
    secret, former = enroll(site, line, "again")
    backup = save(f, server)
    managed(server, "DELETE", MACHINES + "/again")
    present = site.join(line, "again", secret)["AgentToken"]
    wider = {"Name": "backup", "Rules": 'acl = "write"\noperator = "write"'}
    managed(server, "PUT", "acl/policy/" + policy["ID"], wider)
    restore(server, backup)
    same([is_known(server, token) for token in (former, present)], [False, True])
    same(outcome(server, backups, "operator/raft/configuration"), "ok")


def found_again(site, server):
    server.kill()
    os.rename(server.data, f"{server.data}.{new_secret()}")
    server.start()
    site.wait_for_write(server)
    settle(server, token=MASTER)  # a write needs no gossipd, but a join does


def total_loss(f):
    """new servers take the machines of a backup once, but none of its join tokens"""
    site = EnrolledCluster(f)
    server, line = site.alive(), site.token()
    lost = enroll(site, site.token("server"), "s2", "server")
    first, second = enroll(site, line, "first"), enroll(site, line, "second")
    older = save(f, server, "older")
    third = enroll(site, line, "third")
    newer = save(f, server, "newer")
    found_again(site, server)
    heir = enroll(site, site.token("server"), "s2", "server")

    contains(restore(server, older), "never enrolled with these servers: 2 (first, second)")
    same([is_known(server, m[1]) for m in (lost, heir, first, second)], [False, True, True, True])
    assert isinstance(site.join(line, "intruder"), str)
    managed(server, "DELETE", MACHINES + "/first")
    contains(restore(server, older), "replaced after the snapshot was taken: 1 (first)")
    contains(restore(server, newer), "never enrolled with these servers: 1 (third)")
    contains(site.certify("third", third[0]), "IssuedCert")

    # A snapshot without ACLs locks nobody out, lets nobody in, and erases no memory.
    recovered = save(f, server, "recovered")
    managed(server, "DELETE", MACHINES + "/second")
    Path(f.folder, "foreign").write_bytes(archive([record(2, Key="foreign", Value="1")]))
    restore(server, Path(f.folder, "foreign"))
    same(server.ask("PUT", "/v1/acl/bootstrap").status, 403)
    for backup in recovered, newer:
        restore(server, backup)
        same(sorted(site.machines()), ["s2", "third"])
    same([is_known(server, m[1]) for m in (first, second, third)], [False, False, True])


def heirs(f):
    """on new servers, a token that was replaced since the backup has the rights from there"""
    site = EnrolledCluster(f)
    server = site.alive()
    site.token()

    def create(rules):
        return token_new(server, Description="dns", Policies=[policy_new(server, "dns", rules)])

    old = create('operator = "read"')
    backup = save(f, server)
    found_again(site, server)
    heir = create('node_prefix "" { policy = "read" }')
    digest = blake2b(old["SecretID"].encode(), digest_size=32).hexdigest()
    trust = {"Serial": 1, "Step": "done", "Authority": read(site.ca), "RetiredTokens": [digest]}
    managed(server, "PUT", "operator/enroll/trust", trust | {"Tokens": {"dns": heir["AccessorID"]}})
    restore(server, backup)
    kept = managed(server, "GET", "acl/token/" + heir["AccessorID"])
    same((kept["SecretID"], kept["Policies"]), (heir["SecretID"], old["Policies"]))
    assert not any(p["Name"].startswith("dns-") for p in managed(server, "GET", "acl/policies"))
    assert not is_known(server, old["SecretID"])


def secondary(f):
    """a secondary datacenter tells a new founding from a removal too"""
    shared = {"primary_datacenter": "dc1"}
    site = EnrolledCluster(f, shared=shared)
    acl = {"enabled": True, "default_policy": "deny", "enable_token_replication": True}
    acl["tokens"] = {"agent": MASTER, "replication": MASTER}
    server = site.server("t1", dc="dc2", wan=site.alive(), acl=acl)

    def add(name, role):
        token = wait_for("a local token", lambda: token_new(server, Local=True))
        body = {"Role": role, "Secret": new_secret(), "AccessorID": token["AccessorID"]}
        managed(server, "PUT", f"{MACHINES}/{name}", body)

    def names():
        return [m["Name"] for m in managed(server, "GET", MACHINES)]

    add("t1", "server")
    add("app", "client")
    wait_for("the copy of the anonymous token", lambda: is_known(server, "anonymous"))
    backup = save(f, server)
    found_again(site, server)
    add("t1", "server")
    wait_for("the copy of the anonymous token", lambda: is_known(server, "anonymous"))
    restore(server, backup)
    same(names(), ["app", "t1"])
    managed(server, "DELETE", MACHINES + "/app")
    restore(server, backup)
    same(names(), ["t1"])


def migrates(f, kind):
    """migrate leaves our own records out of its copy for Consul"""
    old = f.server(kind, "old", "dc1")
    old.wait_for_path("dc1")
    new = f.server("ours", "new", "dc1", successor=True)
    new.wait_for_path("dc1")

    def migrate(source, target):
        done = new.cli("migrate", f"-http-addr={source.host}:8500", target.host + ":8500")
        if done.returncode != 0:
            raise NotYet(done.stdout + done.stderr)
        return done.stdout

    wait_for("the move", lambda: migrate(old, new))
    same(new.cli("limit", "-node=new", "-write=5000").returncode, 0)
    new.call("PUT", "kv/color", "blue")
    contains(
        wait_for("the way back", lambda: migrate(new, old)),
        "Left out rate limits and minimum percentages of healthy instances: 1",
    )
    same(old.ask("GET", "/v1/kv/color?raw").body, b"blue")


if __name__ == "__main__":
    CASES = running, racing, replaced, trusted, changed_since, total_loss, heirs, secondary
    run_named_cases(
        {
            **{case.__doc__: (case,) for case in CASES},
            "-for-consul leaves out our own records": (way_back, "ours"),
            "Consul 1.8.7 restores what -for-consul saves": (way_back, REAL),
            migrates.__doc__: (migrates, REAL),
        }
    )
