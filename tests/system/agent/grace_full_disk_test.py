#!/usr/bin/env python3
"""A restart within the grace keeps the locks of a client whose disk is full."""

import signal
from pathlib import Path

from harness import disks, network
from harness.cases import run_cases
from harness.grace import Holder
from harness.tap import Skip
from harness.waits import wait_for


def is_in_step(holder):
    own = holder.read("agent/checks", holder.agent)
    rows = holder.read("health/checks/kept")
    return all(own[row["CheckID"]]["Status"] == row["Status"] for row in rows)


def restart(holder):
    """Restart the client, and check the lock once its new healthd has reached the catalog."""
    client = holder.agent
    assert client.stop(signal.SIGTERM, 60)
    client.settings["node_meta"]["run"] += "I"
    client.start()

    def has_synced():
        node = holder.read("catalog/node/" + client.name)["Node"]
        return node["Meta"]["run"] == client.settings["node_meta"]["run"]

    wait_for("the new run in the catalog", has_synced)
    wait_for("the same statuses", lambda: is_in_step(holder))
    assert holder.has_lock()
    assert holder.is_passing()


def restarts(f, data):
    server = f.server("ours", "s", "dc1")
    client = f.client("ours", "c", "dc1", restart_grace="10m", node_meta={"run": "I"})
    client.settle()
    holder = Holder(client, server)
    make_room = disks.fill(data)
    restart(holder)
    restart(holder)
    make_room()

    # The outputs of these checks together are larger than the reserve.
    checks = [{"CheckID": f"long{number}", "TTL": "1h"} for number in range(8)]
    client.call("PUT", "agent/service/register", {"Name": "talker", "Checks": checks})
    for check in checks:
        update = {"Status": "passing", "Output": "x" * 4000}
        client.call("PUT", "agent/check/update/" + check["CheckID"], update)
    disks.fill(data)
    restart(holder)
    assert "Failed to write checks/state" not in client.logged()


def full_disk(f):
    """locks outlast restarts on a full disk, also if the outputs of checks find no room"""
    if not network.is_private():
        raise Skip(network.can_unshare())
    data = Path(f.folder, "c")
    data.mkdir()
    network.run("mount", "-t", "tmpfs", "-o", "size=2m,mode=755", "none", str(data))
    try:
        restarts(f, data)
    finally:
        network.run("umount", "--lazy", str(data))


if __name__ == "__main__":
    run_cases(full_disk)
