#!/usr/bin/env python3
"""A server that hears its leader, but cannot write: it and its clients never call old data fresh.

Nothing here bounds how long a step takes; tests/system/dns/failing_server_test.py does.
"""

import contextlib
import time

from harness import api
from harness.acls import MASTER, manage
from harness.api import age_of, get, put, register, value
from harness.change_streams import Stream, after
from harness.comparisons import same
from harness.lookups import NOERROR, lookup
from harness.unwritable import (
    MAX_STALE,
    NEW,
    OLD,
    failing_disk,
    full_disk,
    hanging_disk,
    main,
    prepare,
    recover,
)
from harness.waits import soon, wait_for

RULES = 'key_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }'


# --- Cases. ---


def stream(agent, more=""):
    return Stream(agent, f"key=k&stale&token={MASTER}{more}").ready()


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
    waiting = api.block(stage.pool, server, "kv/never?stale", secret)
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


if __name__ == "__main__":
    main((failing, hanging, full, cut_off))
