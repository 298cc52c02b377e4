#!/usr/bin/env python3
"""A list that fits no cache is still answered, and `status` names the caches that stay full."""

import conditions
import network
import views
from acls import MASTER, manage
from agents import wait_for
from federation import Federation, same
from tap import Tap
from views import get, key_set

FOLDER = "kv/config/?recurse&stale&index=1"
SMALL = {"limits": {"cache_max_bytes": 1 << 20}}


class SmallStage(views.Stage):
    def settings(self, role, **acl):
        return {**super().settings(role, **acl), **SMALL}


def stays_full(stage, client):
    """a cache that lacks room for a minute raises cache-full, and reads go on"""
    server = stage.leader()
    for first in range(0, 600, 60):
        keys = [key_set(f"config/{n}", bytes(1000)) for n in range(first, first + 60)]
        manage(server, "PUT", "txn", keys)

    def warnings():
        for agent in (client, server):
            same(len(get(agent, FOLDER).json()), 600)
        return sorted(conditions.found(server, "cache-full", MASTER))

    same(warnings(), [])
    found = wait_for("two warnings", lambda: len(seen := warnings()) >= 2 and seen, 180, 2)
    assert any("fed views: 0.5 MiB are not enough" in text for text in found), found
    assert any("lists in httpd" in text for text in found), found
    same(conditions.command(server, token=MASTER).returncode, 0)


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        stage = SmallStage(f, multiplier=1, size=1)
        views.run(tap, f, (stays_full,), stage, stage.client("c1"))


if __name__ == "__main__":
    main()
