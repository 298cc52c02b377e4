#!/usr/bin/env python3
"""Moves by snapshot from the real Consul 1.14.3, and back.

With --record it only rewrites the snapshots of tests/system/snapshot/restore_test.py. With
PROCONSUL_EARLIER naming 15.0.0, it also upgrades a server that has restored such a snapshot.
"""

import os
import subprocess
import sys
from pathlib import Path

from harness import network
from harness.acls import MASTER, manage, settings
from harness.comparisons import contains, same
from harness.enrolled_restores import way_back
from harness.federation import Federation
from harness.newer_restores import (
    PERMISSIONS,
    TODAY,
    VECTORS,
    active_root,
    check_leaf,
    check_signs,
    prepare_way_back,
    primary,
    save_for_consul,
    start,
)
from harness.programs import binary, fetch_newer, need_real
from harness.tap import Tap
from harness.virtual_restores import migrates
from harness.waits import soon, wait_for

SIZES = [("ec", 224), ("ec", 384), ("ec", 521), ("rsa", 2048), ("rsa", 4096), ("ec", 256)]
DENIAL = {"Name": "b", "Action": "deny"}
LATER = {"primary_datacenter": "dc1"}


def rotate(server, **config):
    old = active_root(server)
    server.call("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": config})
    assert active_root(server) != old
    return old


def ready(f, name, dc="dc1", **more):
    server = start(f, "newer", name, dc, **LATER, **more)
    check_leaf(f, server, "first", active_root(server))
    return server


def fill(server):
    """Write what restore_test.primary() looks for."""
    mesh = {"Kind": "mesh", "TLS": {"Incoming": {"TLSMinVersion": "TLSv1_2"}}}
    web = {"Kind": "service-defaults", "Name": "web", "Protocol": "http", "Mode": "transparent"}
    sources = [{"Name": "edge", "Permissions": PERMISSIONS}, {"Name": "*", "Action": "deny"}]
    rules = {"Kind": "service-intentions", "Name": "web", "Sources": sources}
    write(server, mesh, web, {**rules, "Meta": {"team": "shop"}})
    old = {"SourceName": "web", "DestinationName": "db", "Action": "allow", "Meta": {"by": "me"}}
    server.call("POST", "connect/intentions", old)
    alive = {"CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "passing"}
    for node, more in (("holder", {}), ("gone", {"Service": {"Service": "consul", "Port": 8300}})):
        row = {"Node": node, "Address": "192.0.2.1", "Check": alive, **more}
        server.call("PUT", "catalog/register", row)
    session = server.call("PUT", "session/create", {"Node": "holder"})["ID"]
    assert server.call("PUT", "kv/lock?acquire=" + session)


def write(server, *entries):
    """Consul refuses intentions until it has converted those of the old kind."""

    def is_written(entry):
        try:
            return server.call("PUT", "config", entry)
        except AssertionError as error:
            contains(str(error), "Intentions are read only")
            return False

    for entry in entries:
        wait_for("the write", lambda entry=entry: is_written(entry), every=0.2)


def two_datacenters(f):
    """Returns the snapshots of a primary whose root was rotated, and of its secondary."""
    first = ready(f, "a")
    second = ready(f, "b", "dc2", wan=first)
    old = rotate(first, PrivateKeyType="rsa", PrivateKeyBits=2048)
    soon(lambda: active_root(second), active_root(first))
    fill(first)
    snapshots = [server.call("GET", "snapshot") for server in (first, second)]
    first.kill()
    second.kill()
    return old, *snapshots


def record(f):
    VECTORS.mkdir(exist_ok=True)
    for name, snapshot in zip(("primary", "secondary"), two_datacenters(f)[1:], strict=True):
        (VECTORS / f"{name}.tar.gz").write_bytes(snapshot)


def own_root(f):
    key, root = Path(f.folder, "own.key"), Path(f.folder, "own.pem")
    words = ["-genkey", "-noout", "-name", "secp384r1"]
    subprocess.run(["openssl", "ecparam", *words, "-out", key], check=True)
    words = ["-x509", "-subj", "/CN=Own", "-addext", "keyUsage=keyCertSign,cRLSign"]
    subprocess.run(["openssl", "req", *words, "-key", key, "-out", root], check=True)
    return {"PrivateKey": key.read_text(), "RootCert": root.read_text().rstrip()}


def keys(f):
    """Each root is cross-signed by the one before. All three servers restore while they run."""
    theirs = ready(f, "a")
    ours = start(f, "ours", "b", retry_join=[], **TODAY)
    back = ready(f, "c", retry_join=[])
    changes = [{"PrivateKeyType": kind, "PrivateKeyBits": bits} for kind, bits in SIZES]
    changes += [own_root(f), {"PrivateKey": own_root(f)["PrivateKey"]}]
    for number, change in enumerate(changes):
        roots = rotate(theirs, **change), active_root(theirs)
        answer = ours.call("PUT", "snapshot", theirs.call("GET", "snapshot"))
        assert b"Warning" not in answer, answer
        check_leaf(f, ours, f"s{number}", *roots)
        back.call("PUT", "snapshot", ours.call("GET", "snapshot"))
        check_leaf(f, back, f"s{number}", *roots)
        for server in ours, back:
            same(active_root(server).rstrip(), roots[1].rstrip())


def datacenters(f):
    old, one, two = two_datacenters(f)
    with Federation(f.network, 11) as new:
        first = primary(new, one)
        root = active_root(first)
        second = start(new, "ours", "b", "dc2", **TODAY)
        second.call("PUT", "snapshot", two)
        check_signs(new, second, two)
        second.call("PUT", f"agent/join/{first.address}?wan=1")
        check_leaf(new, first, "crossed", old, root)
        check_leaf(new, second, "crossed", old, root)
        saved = save_for_consul(new, second)[0]
        kept = first.call("GET", "config/service-intentions/web")
        back = prepare_way_back(new, first)
        rotate(first, PrivateKey=own_root(f)["PrivateKey"])
        soon(lambda: active_root(second), active_root(first))
        check_leaf(new, second, "rotated", root, active_root(first))
        new.check_no_crash()
    with Federation(f.network, 21) as again:
        first = ready(again, "x")
        second = ready(again, "y", "dc2", wan=first)
        first.call("PUT", "snapshot", back)
        # Consul's secondary follows the new root first, or that work would overlap its restore.
        soon(lambda: active_root(second).rstrip(), root.rstrip())
        second.call("PUT", "snapshot", saved)
        write(first, kept)
        same(first.call("GET", "config/service-intentions/web")["Sources"], kept["Sources"])
        assert first.call("GET", "connect/intentions/check?source=web&destination=db")["Allowed"]
        for server in first, second:
            check_leaf(again, server, "back", root)


def secured(f):
    """A client with auto_encrypt gets its certificate from the restored CA."""
    for words in (["ca", "create"], ["cert", "create", "-server"]):
        subprocess.check_output([binary("ours"), "tls", *words], cwd=f.folder)
    tls = {"ca_file": f.folder + "/consul-agent-ca.pem", "verify_outgoing": True}
    tls |= {**settings(), "verify_server_hostname": True}
    server = {**tls, "verify_incoming": True, "auto_encrypt": {"allow_tls": True}}
    server["cert_file"] = f.folder + "/dc1-server-consul-0.pem"
    server["key_file"] = f.folder + "/dc1-server-consul-0-key.pem"
    leaf = "/v1/agent/connect/ca/leaf/web?token=" + MASTER
    theirs = f.server("newer", "a", "dc1", **server)
    wait_for("a leaf", lambda: theirs.get(leaf))
    root, snapshot = active_root(theirs), manage(theirs, "GET", "snapshot")
    theirs.kill()
    ours = f.server("ours", "b", "dc1", retry_join=[], consul_version="1.22", **server)
    wait_for("a leaf", lambda: ours.get(leaf))
    manage(ours, "PUT", "snapshot", snapshot)
    client = f.client("ours", "c", "dc1", auto_encrypt={"tls": True}, **tls, consul_version="1.22")
    check_leaf(f, client, "db?token=" + MASTER, root)


def to_the_oldest(f):
    need_real()
    theirs = ready(f, "a")
    ours = start(f, "ours", "c", retry_join=[], **TODAY)
    snapshot = theirs.call("GET", "snapshot")
    ours.call("PUT", "snapshot", snapshot)
    check_signs(f, ours, snapshot)
    for kind in filter(binary, ("real", "earlier")):
        old = start(f, kind, kind, retry_join=[], connect={"enabled": True})
        active_root(old)
        old.call("PUT", "snapshot", ours.call("GET", "snapshot"))
        check_leaf(f, old, "db", active_root(theirs))


def upgrade(f):
    snapshot = (VECTORS / "primary.tar.gz").read_bytes()
    server = start(f, "earlier", "a", **TODAY)
    active_root(server)
    server.call("PUT", "snapshot", snapshot)
    contains(server.error("GET", "agent/connect/ca/leaf/web"), "has no key")
    # This attempt leaves a useless key under the ID that we look for first.
    server.error("PUT", "connect/ca/configuration", '{"Provider": "consul", "Config": {}}')
    server.kill()
    server.kind = "ours"
    server.start()
    check_signs(f, server, snapshot)


def data_directory(f):
    server = ready(f, "a")
    write(server, {"Kind": "service-intentions", "Name": "a", "Sources": [DENIAL]})
    for has_snapshot in False, True:
        if has_snapshot:
            server.kind = "newer"
            server.start()
            server.wait_for_path("dc1")
            server.call("GET", "snapshot")
        server.kill()
        os.truncate(server.log, 0)
        server.kind = "ours"
        server.start()
        server.wait_for_log("this data was written by Consul 1.9 or later")
        assert "-stale" not in server.logged()
        server.kill()


STORIES = {
    "each kind of key signs under its root, there and back": keys,
    "two datacenters move, rotate the root, and go back": datacenters,
    "auto_encrypt works under the restored CA": secured,
    "the restored key also serves Consul 1.8.7": to_the_oldest,
    "it restores what -for-consul saves of an enrolled cluster": lambda f: way_back(f, "newer"),
    "virtual addresses survive a rehearsal, the move and the way back": lambda f: migrates(
        f, "newer"
    ),
    "its data directory is refused with advice that works": data_directory,
}


def main(tap):
    fetch_newer()
    network.private()
    net, stories = network.Loopback(), dict(STORIES)
    if binary("earlier"):
        stories["an upgrade mends the CA that 15.0.0 has restored"] = upgrade
    if sys.argv[1:] == ["--record"]:
        stories = {"--record": record}
    for name, story in stories.items():
        if " ".join(sys.argv[1:]) in name:
            with Federation(net) as f:
                tap.test(name, story, f)


if __name__ == "__main__":
    with Tap() as one_tap:
        main(one_tap)
