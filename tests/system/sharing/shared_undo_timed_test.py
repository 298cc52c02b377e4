#!/usr/bin/env python3
"""A dead replica that is put back does not get a whole TTL again.

This needs a quiet machine, because a healthd that stands still renews all TTLs.
"""

import time

from harness import sharing
from harness.cases import run_cases
from harness.sharing import beating, put, register, statuses
from harness.waits import soon

OLD, NEW = "192.0.2.11", "192.0.2.12"


def dead_predecessor(f):
    """a replica that was put back turns critical once it has missed two heartbeats"""
    (server,) = sharing.start(f, 1)
    register(server, beating("w", Address=OLD), caller=OLD)
    for _ in range(4):
        time.sleep(0.5)  # the pace of its heartbeats
        put(server, "agent/check/pass/service:w", caller=OLD)
    put(server, "agent/service/deregister/w", caller=NEW)
    # healthd has seen it go once it takes a heartbeat of an instance that came later.
    register(server, beating("z", "witness"))
    put(server, "agent/check/pass/service:z")
    register(server, beating("w", Address=NEW), caller=NEW)
    soon(lambda: statuses(server), {"service:w": "passing", f"service:w@{OLD}": "critical"})


if __name__ == "__main__":
    run_cases(dead_predecessor)
