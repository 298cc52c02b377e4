#!/usr/bin/env python3
"""How a client confirms the pause of a move. The test plays `proconsul migrate`, by the key and
the tag that common/model/move_key.h describes."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

from harness.cases import run_cases
from harness.disks import Sync
from harness.waits import wait_for

KEY = "kv/proconsul/move"
SYNC_MS = 1500


def tag_of(client):
    """Returns the client's stage and its word."""
    members = client.call("GET", "agent/members")
    (tags,) = (member["Tags"] for member in members if member["Name"] == client.name)
    return tags.get("move", "").partition(" ")[::2]


def write_across_a_pause(old, client, sync, key):
    """Send a write through the client while the server's slow disk stores the pause, so that
    the write is stored one sync later. Returns whether the server had the write when the client
    confirmed the pause, and whether it had it in the end."""

    def has_write():
        return old.ask("GET", f"/v1/kv/{key}?stale").status == 200

    wait_for("a ready client", lambda: tag_of(client)[1] == "ready")
    stage = tag_of(client)[0]
    session = old.call("PUT", "session/create", {"Checks": [], "LockDelay": "0s"})["ID"]
    with ThreadPoolExecutor() as pool:
        sync.delay(SYNC_MS)
        pause = pool.submit(old.call, "PUT", f"{KEY}?acquire={session}", stage)
        time.sleep(SYNC_MS / 3000)
        write = pool.submit(client.put, "/v1/kv/" + key, b"1", 60)
        wait_for("the confirmation", lambda: tag_of(client)[1] == session, every=0.02)
        had_it = has_write()
        sync.delay(0)
        assert pause.result()
        old.call("PUT", "kv/barrier", "1")
        has_it = has_write()
        old.call("PUT", f"{KEY}?release={session}", stage)
        assert write.result()
    return had_it, has_it


def write_under_way(f):
    """a client confirms the pause only when its writes under way have ended"""
    sync = Sync(f.folder, "old")
    old = f.server("ours", "old", "dc1")
    old.kill()
    old.environment = sync.environment
    old.start()
    client = f.client("ours", "c1", "dc1")
    f.server("ours", "new", "dc1", successor=True)
    keys = map(str, itertools.count())

    def has_crossed():
        """On a busy machine the write may come too late, and is then held by the client."""
        had_it, has_it = write_across_a_pause(old, client, sync, next(keys))
        assert had_it == has_it, "a write has arrived after the client confirmed the pause"
        return has_it

    wait_for("a write that is under way when the pause begins", has_crossed, 120)


if __name__ == "__main__":
    run_cases(write_under_way)
