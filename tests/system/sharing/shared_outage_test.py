#!/usr/bin/env python3
"""An outage of the load balancer removes no shared instance. It takes two minutes."""

from harness import conditions, sharing
from harness.cases import run_cases
from harness.comparisons import same
from harness.sharing import beating, put, register, statuses
from harness.waits import soon, wait_for

MACHINES = {"a": "192.0.2.11", "b": "192.0.2.12"}
REMOVAL = {"DeregisterCriticalServiceAfter": "1m"}
KIND = "heartbeats-stopped"


def outage(f):
    """instances whose heartbeats stop together turn critical, stay, and pass again"""
    (server,) = sharing.start(f, 1)
    with sharing.Application() as dead:
        register(server, dead.definition("probed", "other", **REMOVAL))
    for name, address in MACHINES.items():
        definition = beating(name, Address=address, Check={"TTL": "10s", **REMOVAL})
        register(server, definition, caller=address)

    def beat():
        for name, address in MACHINES.items():
            put(server, "agent/check/pass/service:" + name, caller=address)
        same(statuses(server), {"service:a": "passing", "service:b": "passing"})

    def is_judged():
        return conditions.found(server, KIND) or len(statuses(server)) < len(MACHINES)

    beat()
    wait_for("the time of the removal", is_judged, 180, 2)
    same(statuses(server), {"service:a": "critical", "service:b": "critical"})
    conditions.until(server, KIND, ".*2 machines stopped sending heartbeats at the same time.*")
    server.wait_for_log("several machines stopped sending heartbeats at the same time")
    soon(lambda: statuses(server, "other"), {})
    wait_for("the end of the warning", lambda: beat() or not conditions.found(server, KIND), 60, 1)


if __name__ == "__main__":
    run_cases(outage)
