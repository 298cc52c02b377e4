#!/usr/bin/env python3
"""A server that hears its leader, but cannot write: it and its clients never call old data fresh.

Nothing here bounds how long a step takes; tests/release/leaving_test.py does.
"""

import contextlib
import os
import subprocess
import time
from pathlib import Path
from unittest import mock

import disks
import network
import views
from acls import MASTER, manage, soon, with_token
from agents import wait_for
from federation import Federation, same
from stream_outage_test import after
from stream_test import Stream
from tap import Tap
from views import NOERROR, age_of, get, lookup, put, register, value
from views_lag_test import feed_by_follower

OLD, NEW = "192.0.2.1", "192.0.2.2"
MAX_STALE = 1.5
RULES = 'key_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }'


class Machines(Federation):
    """Each server has a small disk whose syncs can be made to fail or hang."""

    def __init__(self):
        super().__init__(network.Routed(4))
        self.syncs = {}

    def server(self, kind, name, dc, expect=1, wan=None, **settings):
        data, most = Path(self.folder, name), f"{MAX_STALE}s"
        data.mkdir()
        network.run("mount", "-t", "tmpfs", "-o", "size=32m,mode=755", "none", str(data))
        self.syncs[name] = disks.Sync(self.folder, name)
        settings.update(discovery_max_stale=most, dns_config={"max_stale": most})
        with mock.patch.dict(os.environ, self.syncs[name].environment):
            return super().server(kind, name, dc, expect, wan, **settings)

    def end(self):
        for name in self.syncs:
            subprocess.run(["umount", "-l", Path(self.folder, name)], check=False)
        super().end()


# --- Faults: each begins one at a server, and returns what ends it. ---


def failing_disk(stage, server):
    stage.f.syncs[server.name].fail()
    return stage.f.syncs[server.name].mend


def hanging_disk(stage, server):
    stage.f.syncs[server.name].hang()
    return stage.f.syncs[server.name].mend


def full_disk(stage, server):
    """The log's files have room of their own, which must be used up too."""
    mend, leader = disks.fill(server.data), stage.leader()

    def is_refused():
        put(leader, "ballast", "x" * 400_000)
        return "failed to store logs" in server.logged()[known:]

    known = len(server.logged())
    wait_for("a write fails", is_refused, every=0.2)
    return mend


# --- Cases. ---


def stream(agent, more=""):
    return Stream(agent, f"key=k&stale&token={MASTER}{more}").ready()


def prepare(stage, client):
    """Give the client views of the old state. Returns their server."""
    server = feed_by_follower(stage, client)
    register(stage.leader(), "db", OLD)
    put(stage.leader(), "k", OLD)
    stage.settle()
    soon(lambda: lookup(client, "db"), (NOERROR, [OLD]))
    return server


def is_truthful(server, written):
    """Ask the server in each way. Returns whether it has left plain stale reads to the leader."""
    behind = time.monotonic() - written
    answer = get(server, "kv/k?raw&stale")
    if answer.body.decode() == OLD:
        assert age_of(answer) > behind - 0.01, f"{age_of(answer)} s claimed, {behind:.1f} s old"
    for query, most in ("?max_stale=100ms", 0.1), ("", MAX_STALE):
        address = get(server, "catalog/service/db" + query).json()[0]["ServiceAddress"]
        assert address == NEW or behind <= most, f"{behind:.1f} s old with {query!r}"
    assert lookup(server, "db") == (NOERROR, [NEW]) or behind <= MAX_STALE, "DNS is too old"
    return answer.body.decode() == NEW


def cannot_write(stage, client, fault):
    _, doomed = stage.token(fault.__name__, RULES)
    server, secret = prepare(stage, client), doomed["SecretID"]
    leader = stage.leader()
    for agent in client, server:
        soon(lambda a=agent: value(a, "k", secret=secret), OLD)
    same(get(server, "agent/self", secret).status, 200)
    streams = [stream(client), stream(server)]
    waiting = views.block(stage.pool, server, "kv/never?stale", secret)
    mend = fault(stage, server)
    try:
        register(leader, "db", NEW)
        put(leader, "k", NEW)
        manage(leader, "DELETE", "acl/token/" + doomed["AccessorID"])
        written = time.monotonic()
        at_server = stage.pool.submit(
            wait_for, "the leader answers", lambda: is_truthful(server, written), 90, 0.5
        )
        # Only DNS until here: no other answer may tell the client that it is behind.
        soon(lambda: lookup(client, "db"), (NOERROR, [NEW]))
        soon(lambda: value(client, "k"), NEW)
        soon(lambda: value(client, "k", secret=secret), 403)
        same([one.next()["Key"] for one in streams], ["k", "k"])
        at_server.result()
        soon(lambda: value(server, "k", secret=secret), 403)
        soon(lambda: get(server, "agent/self", secret).status, 403)
        soon(lambda: get(server, "agent/self").status, 200)
        same(waiting.result().status, 403)
    finally:
        mend()
        for one in streams:
            one.close()
    recover(stage, server)


def recover(stage, server):
    mark, path = time.monotonic_ns(), "/v1/" + with_token("kv/mended?raw&stale", MASTER)
    put(stage.leader(), "mended", str(mark))
    wait_for(f"{server.name} catches up", lambda: server.get_own(path) == mark, every=0.2)


def failing(stage, client):
    """with a failing disk, a server shows its age, loses its client, and then asks the leader"""
    cannot_write(stage, client, failing_disk)


def hanging(stage, client):
    """so it does with a disk that hangs"""
    cannot_write(stage, client, hanging_disk)


def full(stage, client):
    """and with one that is full"""
    cannot_write(stage, client, full_disk)


def cut_off(stage, client):
    """a stale stream stalls at a server that is cut off, and a client's goes elsewhere"""
    server = prepare(stage, client)
    with (
        contextlib.closing(stream(client)) as moving,
        contextlib.closing(stream(server, "&progress")) as staying,
    ):
        stage.f.network.isolate(stage.servers.index(server) + 1, (1, 2, 3))
        put(stage.leader(), "k", NEW)
        assert any(b"stalled" in staying.answer.readline() for _ in range(8)), "it looks healthy"
        same(moving.next()["Key"], "k")
        stage.f.network.heal()
        same(after(staying, "stalled", "progress")["Key"], "k")


def main(cases):
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("a server that cannot write", network.can_unshare())
            return
        with Machines() as f:
            stage = views.Stage(f)
            views.run(tap, f, cases, stage, stage.client("c1"))
            tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main((failing, hanging, full, cut_off))
