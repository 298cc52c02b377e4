#!/usr/bin/env python3
"""An agent that ends for a restart keeps its node, its services and its locks."""

import signal

from harness.agents import Cluster
from harness.grace import Holder
from harness.network import Loopback
from harness.tap import Tap
from harness.waits import wait_for

AWAITED = "Agent restarts, and is awaited until "


def begin(cluster, grace):
    """Start the client, and take a lock by a server that does not lead."""
    client = cluster.clients[0]
    client.kill()
    client.flags.append(f'-hcl=restart_grace="{grace}"')
    client.start()
    leader = cluster.settle()
    return Holder(client, next(s for s in cluster.servers if s is not leader and s.running()))


def end(holder, how=signal.SIGTERM):
    process = holder.agent.process
    assert holder.agent.stop(how, 60)
    assert process.returncode == 0


def wait_for_failure(holder):
    wait_for("the member fails", lambda: holder.status() == "failed", every=0.2)


def grace_holds_across_leaders(cluster):
    holder = begin(cluster, "10m")
    end(holder)
    wait_for_failure(holder)
    output = wait_for("the grace", lambda: AWAITED in holder.output() and holder.output())
    old = cluster.wait_for_leader()
    old.kill()
    wait_for("another leader", lambda: cluster.leader() not in (None, old), every=0.2)
    cluster.wait_for_write()
    assert holder.output() == output
    assert holder.is_passing()
    holder.agent.start()
    holder.wait_for_return()
    assert holder.has_lock()

    # The agent that has returned gets no grace for a crash.
    holder.agent.kill()
    wait_for("the lock is freed", lambda: not holder.has_lock(), every=0.2)


def force_leave_acts_at_once(cluster):
    holder = begin(cluster, "10m")
    end(holder)
    assert holder.server.put("/v1/agent/force-leave/c1")
    holder.wait_for_removal()


def leave_acts_at_once(cluster):
    holder = begin(cluster, "10m")
    assert holder.agent.put("/v1/agent/leave", timeout=60)
    holder.wait_for_removal()


def overdue_node_goes(cluster):
    holder = begin(cluster, "1s")
    end(holder, signal.SIGUSR2)
    holder.wait_for_removal()
    wait_for("the member has left", lambda: holder.status() == "left")


if __name__ == "__main__":
    ours = Cluster("ours", Loopback(), 3, 1)
    with Tap() as tap:
        try:
            for server in ours.servers:
                server.start()
            tap.test("leave acts at once", leave_acts_at_once, ours)
            tap.test("force-leave acts at once", force_leave_acts_at_once, ours)
            tap.test("a node that does not return goes as after a leave", overdue_node_goes, ours)
            tap.test("the grace holds across a change of leader", grace_holds_across_leaders, ours)
        finally:
            ours.end()
