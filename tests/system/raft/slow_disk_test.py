#!/usr/bin/env python3
"""A leader with a slow disk hands over, and says why. A follower with one catches up."""

from pathlib import Path

from harness.cases import run_named_cases
from harness.disks import Sync
from harness.raft import cluster, write
from harness.raft_logs import restart
from harness.settling import settle
from harness.waits import soon, wait_for


def slow_leader(f):
    sync = Sync(f.folder, "slow")
    _, slow, other = cluster(f)
    slow.environment = sync.environment
    restart(slow)

    def leads():
        return other.get("/v1/status/leader") == slow.host + ":8300"

    def warnings():
        """Returns the kinds of the slow server's warnings, after one more write."""
        write(other, "more")
        status = slow.get("/v1/agent/status")
        return status and [one["Kind"] for one in status["Warnings"] or []]

    def hands_over():
        """The server gets the lead with a fast disk, also after a stray election."""
        if not leads():
            if "much faster disks" in slow.logged():
                return True
            sync.delay(0)
            other.ask("POST", "/v1/operator/raft/transfer-leader?id=" + node_id, timeout=60)
            return False
        sync.delay(1100)
        write(other, "more")
        return False

    node_id = Path(slow.data, "node-id").read_text().strip()
    wait_for("the handover", hands_over, 180)
    sync.delay(1100)
    wait_for("another leader", lambda: other.get("/v1/status/leader") and not leads())
    slow.wait_for_log("a write to the Raft log was slow")
    wait_for("the warning", lambda: "disk-slow" in (warnings() or []), 120, 0.2)
    sync.delay(0)
    soon(lambda: "disk-slow" in warnings(), False)  # `in` raises the cause of a failed read


def slow_install(f):
    """The leader gives up waiting for the reply, and sends the same snapshot again."""
    sync = Sync(f.folder, "slow")
    first, slow, other = cluster(f)
    slow.environment = sync.environment
    slow.kill()
    write(other, "more")
    slow.start()
    leader = settle(first, slow, other)
    backup = leader.call("GET", "snapshot")
    sync.hang()
    leader.call("PUT", "snapshot", backup)
    leader.wait_for_log("failed to install snapshot")
    sync.mend()
    slow.wait_for_log("Installed remote snapshot")
    leader.settle()
    since = slow.logged().split("Installed remote snapshot")[1]
    assert "copied to local snapshot" not in since, "the same snapshot was written again"


if __name__ == "__main__":
    run_named_cases(
        {
            "a leader with a slow disk hands over, and warns until it is fast": (slow_leader,),
            "a follower catches up after a snapshot that it has stored too late": (slow_install,),
        }
    )
