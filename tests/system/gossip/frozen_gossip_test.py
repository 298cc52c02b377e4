#!/usr/bin/env python3
"""Gossip goes on while the data directory is frozen or full, and its files catch up."""

import base64
import contextlib
from pathlib import Path

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.conditions import found, wait_until_cleared
from harness.loop_trace import LoopTrace
from harness.processes import restart_daemon
from harness.settling import settle
from harness.users import Lock
from harness.volumes import Volume
from harness.waits import wait_for

OLD, NEW = (base64.b64encode(bytes([n]) * 32).decode() for n in (1, 2))


def members_file(agent):
    return Path(agent.data, "serf/local.snapshot").read_text()


def is_disk_named(agent):
    return any("accessing the data directory" in text for text in found(agent, "duty-fails"))


def frozen_client(f):
    """a frozen client keeps its lock while a node joins, and acknowledges no key"""
    server = f.server("ours", "s1", "dc1", encrypt=OLD)
    with Volume(Path(f.folder, "c1")) as volume:
        client = f.client("ours", "c1", "dc1", encrypt=OLD)
        settle(server, client)
        lock = Lock(client)
        keyring = Path(client.data, "serf/local.keyring")
        with volume.frozen():
            f.client("ours", "c2", "dc1", encrypt=OLD)
            wait_for("status names the disk", lambda: is_disk_named(client))
            # The second call finds the key in memory, and must wait as well.
            for _ in range(2):
                refused = server.cli("keyring", "-install", NEW)
                contains(refused.stdout + refused.stderr, "2/3 nodes reported success")
            listed = server.cli("keyring", "-list")
            contains(listed.stdout + listed.stderr, "2/3 nodes reported success")
            assert NEW not in keyring.read_text()
            same([one["Status"] for one in client.call("GET", "agent/members")], [1] * 3)
            lock.renew()
        same(server.cli("keyring", "-install", NEW).returncode, 0)
        contains(keyring.read_text(), NEW)
        wait_for("the new member", lambda: "alive: c2 " in members_file(client))
        wait_until_cleared(client, "duty-fails")
        assert "EventMemberFailed" not in server.logged()


def frozen_leave(f):
    """a client leaves on a frozen volume, and records that after the thaw"""
    server = lone_server(f)
    with Volume(Path(f.folder, "c1")) as volume:
        client = f.client("ours", "c1", "dc1")
        settle(server, client)
        with volume.frozen():
            server.call("PUT", "event/fire/tick")
            wait_for("status names the disk", lambda: is_disk_named(client))
            client.call("PUT", "agent/leave")
        wait_for("the end", lambda: not client.running())
        assert members_file(client).endswith("\nleave\n"), members_file(client)


def full_disk(f):
    """the file of members is written again after the disk was full"""
    server = lone_server(f)
    with Volume(Path(f.folder, "c1"), mib=4):
        client = f.client("ours", "c1", "dc1")
        settle(server, client)
        wait_for("the server's line", lambda: f"alive: {server.name} " in members_file(client))
        filler = Path(client.data, "filler")
        # An empty file has no block with room for another line.
        with Path(client.data, "serf/local.snapshot").open("r+b") as file:
            file.truncate(0)
        with contextlib.suppress(OSError), filler.open("ab", buffering=0) as file:
            while file.write(bytes(1024)):
                pass

        def has_failed():
            server.call("PUT", "event/fire/tick")
            return "Failed to update snapshot" in client.logged()

        wait_for("a failed write", has_failed)
        filler.unlink()
        wait_for("the rewrite", lambda: f"alive: {server.name} " in members_file(client))


def quiet_loops(f):
    """the event loops of gossipd, httpd, catalogd and dnsd leave the data directory alone"""
    pages = Path(f.folder, "s1/pages")
    pages.mkdir(parents=True)
    (pages / "index.html").write_text("my page")
    acl = {"enabled": True, "default_policy": "allow"}
    server = f.server("ours", "s1", "dc1", encrypt=OLD, ui_dir=str(pages), acl=acl)
    token = wait_for("the first token", lambda: server.call("PUT", "acl/bootstrap"))["SecretID"]
    with Path(server.data, "serf/local.snapshot").open("a") as lines:
        lines.write("not-alive: gone\n" * 10000)
    restart_daemon(server, "gossipd")
    settle(server, token=token)
    with LoopTrace(server, ["gossipd", "httpd", "catalogd", "dnsd"]):
        f.client("ours", "c1", "dc1", encrypt=OLD, acl=acl)
        wait_for("the new member", lambda: "alive: c1 " in members_file(server))
        for words in ("-install", NEW), ("-use", NEW), ("-remove", OLD):
            same(server.cli("keyring", "-token=" + token, *words).returncode, 0)
        same(server.ask("GET", "/ui/missing").body, b"my page")
        same(server.ask("GET", "/v1/agent/host?token=" + token).status, 200)
        same(server.ask("PUT", "/v1/acl/bootstrap").status, 403)
        restart_daemon(server, "gossipd")
    assert "gone" not in members_file(server)


run_cases(frozen_client, frozen_leave, full_disk, quiet_loops)
