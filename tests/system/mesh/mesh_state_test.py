#!/usr/bin/env python3
"""Agents and secondary datacenters keep up with the state: restores, replication, new tokens."""
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ca_test import active, body, new_key, openssl
from intention_calls import ALL, CONNECT, QUICK, intend
from intentions_test import ENTRIES, converged

from harness.acls import MASTER, expect, manage, outcome, policy, settings, token
from harness.cases import run_named_cases as tell
from harness.comparisons import contains, same
from harness.identity_provider import Key
from harness.programs import OURS, have
from harness.proxies import Mesh
from harness.tap import Skip
from harness.waits import soon, wait_for

LEAF, ROOTS = "agent/connect/ca/leaf/", "agent/connect/ca/roots"
GUARDED = {**settings({"replication": MASTER}, enable_token_replication=True), **CONNECT, **QUICK}


def index_of(agent, path):
    return int(agent.ask("GET", "/v1/" + path).headers["X-Consul-Index"])


def two_clusters(f, **more):
    """Returns two servers that were set up alike, and so have similar indexes."""
    old = f.server("ours", "old", "dc1", **CONNECT, **QUICK)
    new = f.server("ours", "new", "dc1", retry_join=[], **CONNECT, **QUICK, **more)
    active(old)
    active(new)
    return old, new


def leaves(f):
    old, new = two_clusters(f)
    client = f.client("ours", "c", "dc1", retry_join=[new.address], **CONNECT)
    saved, domain = old.call("GET", "snapshot"), old.call("GET", ROOTS)["TrustDomain"]
    wait_for("a leaf", lambda: client.get(f"/v1/{LEAF}a"))
    new.call("PUT", "snapshot", saved)
    contains(client.call("GET", LEAF + "b")["ServiceURI"], domain)
    wait_for("the renewal", lambda: domain in client.call("GET", LEAF + "a")["ServiceURI"], 10)


def polls(f):
    old, new = two_clusters(f)
    index, domain = index_of(new, ROOTS), old.call("GET", ROOTS)["TrustDomain"]
    with ThreadPoolExecutor() as pool:
        cached = pool.submit(new.call, "GET", f"{ROOTS}?index={index}")
        new.call("PUT", "snapshot", old.call("GET", "snapshot"))
        same(new.call("GET", f"connect/ca/roots?index={index}")["TrustDomain"], domain)
        same(cached.result()["TrustDomain"], domain)


def watches(f):
    """The key has the same index in both clusters."""
    def level():
        behind = min(old, new, key=lambda one: index_of(one, "kv/k"))
        # A write that changes nothing would keep the index.
        behind.call("PUT", f"kv/k?flags={index_of(behind, 'kv/k')}", behind.name)
        return index_of(old, "kv/k") == index_of(new, "kv/k")

    paths = [Path(f.folder, name) for name in ("by-agent", "by-command")]
    for path in paths:
        path.touch()
        path.chmod(0o666)
    old, new = two_clusters(f, watches=[{"type": "key", "key": "k", "args": ["tee", str(paths[0])]}])
    wait_for("equal indexes", level)
    with subprocess.Popen([OURS, "watch", f"-http-addr={new.host}:8500", "-type=key", "-key=k",
                           f"cat >{paths[1]}"]) as command:
        try:
            soon(lambda: ["bmV3" in path.read_text() for path in paths], [True, True])
            new.call("PUT", "snapshot", old.call("GET", "snapshot"))
            soon(lambda: ["b2xk" in path.read_text() for path in paths], [True, True], 20)
        finally:
            command.kill()


def bootstrap(f):
    def entry(kind, name, **rest):
        return {"Kind": kind, "Name": name, **rest}

    good = [entry("service-router", "web", Routes=[{"Destination": {"Service": "db", "ServiceSubset": "v1"}}]),
            ENTRIES[3], entry("service-resolver", "db", Subsets={"v1": {"OnlyPassing": True}}),
            entry("service-resolver", "a", Redirect={"Service": "b"}),
            *(entry("service-defaults", name, Protocol="grpc") for name in "ab"),
            entry("proxy-defaults", "global", Config={"protocol": "http"})]
    bad = entry("service-resolver", "bad", Redirect={"Service": "db", "ServiceSubset": "none"})
    server = f.server("ours", "a", "dc1", config_entries={"bootstrap": [bad, *good]}, **CONNECT, **QUICK)
    server.wait_for_log("Failed to apply configuration entry: entry=service-resolver/bad")
    for one in good:
        server.call("GET", "config/{Kind}/{Name}".format(**one))


def narrow_token(f, primary_kind):
    def grant(rules):
        manage(primary, "PUT", "acl/policy/" + own["ID"], {**own, "Rules": 'acl = "write"\n' + rules})

    if not have(primary_kind):
        raise Skip("needs the real Consul")
    primary = f.server(primary_kind, "a", "dc1", **GUARDED)
    expect("ok", primary, MASTER, "acl/tokens")
    enough = 'operator = "write"\nservice_prefix "" { policy = "read" intentions = "read" }'
    own = policy(primary, "replication", "")
    grant(enough)
    secondary = f.server("ours", "b", "dc2", wan=primary, **GUARDED | settings(
        {"replication": token(primary, own)["SecretID"]}))
    intend(primary, "web", "deny")
    visible = intend(primary, "api")
    manage(primary, "PUT", "config", ENTRIES[1])
    expect("ok", secondary, MASTER, ALL)
    converged(primary, secondary)
    active(secondary)

    grant('service "api" { policy = "read" }')
    manage(primary, "DELETE", f"{ALL}/{visible}")
    manage(primary, "PUT", "config", ENTRIES[0])
    for right in "intention", "service":
        secondary.wait_for_log(f"the replication token lacks {right}:read on db")
    converged(primary, secondary)
    manage(primary, "DELETE", "config/service-defaults/db")
    grant(enough)
    converged(primary, secondary)


def annexed(f):
    primary = f.server("ours", "a", "dc1", **GUARDED)
    server = f.server("ours", "b", "dc2", wan=primary, **GUARDED | {"primary_datacenter": "dc2"})
    expect("ok", server, MASTER, "acl/tokens")
    own = token(server, policy(server, "own", ""))
    intend(server, "web")
    manage(server, "PUT", "config", ENTRIES[1])
    server.kill()
    server.settings["primary_datacenter"] = "dc1"
    server.start()
    for name in "own", "web => db", "service-defaults/db":
        server.wait_for_log(f'count=1 names="{name}"')
    server.wait_for_log(own["AccessorID"])
    assert own["SecretID"] not in server.logged()


def new_tokens(f):
    primary = f.server("ours", "a", "dc1", **GUARDED)
    leader = f.server("ours", "b", "dc2", wan=primary, **GUARDED)
    follower = f.server("ours", "f", "dc2", expect=0, **GUARDED)
    client = f.client("ours", "c", "dc2", **settings())
    for agent in leader, follower, client:
        expect("ok", agent, MASTER, "acl/policy/name/global-management?stale")
    soon(lambda: manage(leader, "GET", "acl/replication")["ReplicatedTokenIndex"] > 0, True)
    for number, agent in enumerate([leader, follower, client] * 4):
        rules = policy(agent, f"p{number}", 'service "s" { policy = "write" } key "k" { policy = "write" }')
        secret = token(agent, rules, Local=number % 2 == 1)["SecretID"]
        same(outcome(agent, secret, "agent/service/register", "PUT", {"Name": "s"}), "ok")
        same(outcome(agent, secret, "kv/k", "PUT"), "ok")
    # A write is answered even if its copy never comes.
    manage(leader, "PUT", "agent/token/replication", {"Token": secret})
    same(policy(leader, "late", "")["Name"], "late")


def logins(f):
    servers = [f.server("ours", name, "dc1", 3, **settings()) for name in "abc"]
    for server in servers:
        expect("ok", server, MASTER, "acl/policy/name/global-management?stale")
    key = Key(f.folder, "P-256")
    manage(server, "PUT", "acl/auth-method", {"Name": "m", "Type": "jwt", "Config": {
        "JWTValidationPubKeys": [key.pem], "JWTSupportedAlgs": ["ES256"]}})
    manage(server, "PUT", "acl/binding-rule", {"AuthMethod": "m", "BindType": "service", "BindName": "web"})
    now = int(time.time())
    bearer = key.sign("ES256", {"iat": now, "exp": now + 3600})
    leader = server.call("GET", "status/leader")
    followers = [one for one in servers if one.host + ":8300" != leader]
    for number in range(20):
        follower = followers[number % 2]
        secret = follower.call("POST", "acl/login", {"AuthMethod": "m", "BearerToken": bearer})["SecretID"]
        same(outcome(follower, secret, "agent/service/register", "PUT", {"Name": "web", "ID": f"w{number}"}), "ok")


def namesakes(f):
    """Only signatures tell the two roots apart. The old proxies meet new ones in both directions."""
    def rotate():
        key = new_key()
        mesh.send("PUT", "connect/ca/configuration", body(PrivateKey=key, RootCert=openssl(
            "req", "-x509", "-days", "3650", "-subj", "/CN=Root", "-addext", "subjectKeyIdentifier=none",
            "-addext", "authorityKeyIdentifier=none", key=key)))

    echo, old_in, new_in, old_to_old, old_to_new, new_to_old = range(19000, 19006)
    with Mesh("ours", f.network.address(f.first)) as mesh:
        mesh.start()
        mesh.serve(echo)
        rotate()
        old = mesh.inbound("ours", "old", old_in, echo), mesh.outbound("ours", {"old": old_to_old, "new": old_to_new})
        mesh.wait(old_to_old)
        rotate()
        for proxy in old:
            proxy.expect("roots=3")
        assert mesh.reaches(old_to_old)
        mesh.inbound("ours", "new", new_in, echo)
        mesh.proxy("ours", "-service=late", f"-upstream=old:{mesh.host}:{new_to_old}")
        mesh.wait(old_to_new)
        mesh.wait(new_to_old)
        same([proxy.said("x509") for proxy in mesh.proxies], [0] * 4)


STORIES = {
    "copies that the replication token cannot read are kept": (narrow_token, "ours"),
    "they are kept under a real primary too": (narrow_token, "real"),
    "a new token works at once where it was handed out": (new_tokens,),
    "the token of a login at a follower works there at once": (logins,),
    "a new secondary logs what it loses": (annexed,),
    "leaves follow a restore into a new cluster": (leaves,),
    "proxies outlive a rotation to a root of the same name without key IDs": (namesakes,),
    "blocking reads with an index from before a restore are answered": (polls,),
    "watches tell other data under the same index": (watches,),
    "config_entries.bootstrap may have any order": (bootstrap,),
}

if __name__ == "__main__":
    tell(STORIES)
