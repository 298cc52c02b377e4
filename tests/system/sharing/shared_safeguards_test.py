#!/usr/bin/env python3
"""Removal, floors and damping of shared instances. It takes some minutes."""

import time

from harness import sharing
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.settling import settle
from harness.sharing import HOLD_CHECK, beating, get, put, register, statuses
from harness.waits import soon, wait_for

REMOVAL = {"TTL": "1h", "Status": "passing", "DeregisterCriticalServiceAfter": "1m"}


def removal(f):
    """an instance that is critical for too long goes, but only once its floor has let go"""
    s1, s2, s3 = servers = sharing.start(f)
    leader = settle(*servers)
    services = {"plain": "plain", "healed": "plain", "w1": "web", "w2": "web"}
    for name, service in services.items():
        register(s1, beating(name, service, Check=REMOVAL))
    put(s1, "catalog/floors/web?percent=50")
    begun = time.monotonic()
    for name in services:
        put(s2, "agent/check/fail/service:" + name)
    put(s3, "agent/check/pass/service:healed")

    def registered():
        return sorted(get(s3, "agent/services"))

    wait_for("the first removal", lambda: "plain" not in registered(), 180, 1)
    assert time.monotonic() - begun > 60
    leader.wait_for_log("the service has fewer healthy instances than the minimum")
    same(registered(), ["healed", "w1", "w2"])
    same(len(get(s1, "health/service/web?passing")), 2)
    put(s1, "agent/check/pass/service:w1")
    wait_for("the other removal", lambda: registered() == ["healed", "w1"], 120, 1)
    same(sorted(get(s1, "agent/checks")), ["service:healed", "service:w1"])


def hold(f):
    """the time of a hold counts for the removal, which no floor delays"""
    with sharing.Application() as app:
        (server,) = sharing.start(f, 1)
        old = app.definition("w1", DeregisterCriticalServiceAfter="1m")
        register(server, old, caller=app.address)
        put(server, "catalog/floors/web?percent=100")
        for change, status in (app.stop, "passing"), (app.start, "critical"):
            soon(lambda: statuses(server), {"service:w1": status})
            change()
        register(server, app.definition("p1", "pay"), caller=app.address)
        soon(lambda: statuses(server), {"service:w1": "passing", HOLD_CHECK + "w1": "critical"})
        wait_for("the removal", lambda: not statuses(server), 180, 1)
        same(statuses(server, "pay"), {"service:p1": "passing"})


def damping(f):
    """a check that flaps is held critical, whichever servers get its heartbeats"""
    servers = sharing.start(f, check_damping="10m")
    register(servers[0], beating("w1"))
    for number in range(3):
        same(statuses(servers[0]), {"service:w1": "passing"})
        begun = time.monotonic()
        put(servers[number], "agent/check/fail/service:w1")
        same(statuses(servers[0]), {"service:w1": "critical"})
        put(servers[number - 1], "agent/check/pass/service:w1")
    for server in servers:
        contains(get(server, "agent/checks")["service:w1"]["Output"], "Held critical until")
    soon(lambda: statuses(servers[0]), {"service:w1": "passing"}, 120)
    assert time.monotonic() - begun > 29


if __name__ == "__main__":
    run_cases(removal, hold, damping)
