#!/usr/bin/env python3
"""A client that only resolves names leaves a server that cannot write within 3 s."""

import time

from harness import unwritable
from harness.api import register
from harness.lookups import NOERROR, lookup
from harness.unwritable import NEW
from harness.waits import wait_for

LIMIT = 3


def leaves(stage, client, fault):
    server, leader = unwritable.prepare(stage, client), stage.leader()
    mend = fault(stage, server)
    try:
        register(leader, "db", NEW)
        written = time.monotonic()
        wait_for("the new address", lambda: lookup(client, "db") == (NOERROR, [NEW]))
        took = time.monotonic() - written
    finally:
        mend()
    unwritable.recover(stage, server)
    print(f"# {fault.__name__}: {took:.1f} s", flush=True)
    assert took < LIMIT, f"too slow: {took:.1f} s"


def failing(stage, client):
    """a client's DNS shows a change within 3 s if the disk of its server fails"""
    leaves(stage, client, unwritable.failing_disk)


def hanging(stage, client):
    """or hangs"""
    leaves(stage, client, unwritable.hanging_disk)


def full(stage, client):
    """or is full"""
    leaves(stage, client, unwritable.full_disk)


if __name__ == "__main__":
    unwritable.main((failing, hanging, full))
