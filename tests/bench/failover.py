#!/usr/bin/env python3
"""What performance.raft_multiplier gains and costs, with three servers. Needs root.

tests/bench/failover.py [MULTIPLIER...]
"""

import multiprocessing
import os
import statistics
import sys
import time

from cluster import failover

from harness import delay, network
from harness.agents import Cluster
from harness.waits import wait_for

FAILOVERS = 7
IDLE_SECONDS = 30
TRIES = 3
# Pauses and round trips in seconds, for a multiplier of 1.
STEPS = (0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 1.0)


class Line(list):
    """Positions for delay.py at equal distances, which can change while it runs."""

    round_trip = multiprocessing.RawValue("d")

    def __getitem__(self, number):
        return number * self.round_trip.value


def packets():
    """Counts the packets that the servers have sent, each through its link to this namespace."""
    with open("/proc/net/dev") as file:
        return sum(int(line.split()[2]) for line in file if line.strip().startswith("v"))


def idle(cluster):
    """Returns the CPU seconds a minute and the packets a second of all servers together."""
    cpu, sent = sum(s.cpu_fine() for s in cluster.servers), packets()
    time.sleep(IDLE_SECONDS)
    cpu = sum(s.cpu_fine() for s in cluster.servers) - cpu
    return cpu * 60 / IDLE_SECONDS, (packets() - sent) / IDLE_SECONDS


def term(cluster):
    cluster.wait_for_write()
    stats = wait_for("statistics", lambda: cluster.wait_for_leader().get("/v1/agent/self"))
    return stats["Stats"]["raft"]["term"]


def elections(cluster, disturb, seconds):
    """Counts the tries in which a disturbance has led to a new term."""
    count = 0
    for _ in range(TRIES):
        before = term(cluster)
        time.sleep(1)
        disturb(cluster, seconds)
        time.sleep(1)
        count += term(cluster) != before
    return count


def pause(cluster, seconds):
    leader = cluster.wait_for_leader()
    leader.pause()
    time.sleep(seconds)
    leader.resume()


def slow_down(_, seconds):
    Line.round_trip.value = seconds
    time.sleep(2 + 4 * seconds)
    Line.round_trip.value = 0


def rows(cluster, multiplier):
    cluster.start()
    cluster.wait_for_write()
    time.sleep(15)  # until all servers vote
    yield "idle: CPU s/min {:.2f}, packets/s {:.0f}".format(*idle(cluster))
    stop = (lambda leader: leader.pause(), lambda leader: leader.resume())
    took = sorted(failover(cluster, *stop)[0] for _ in range(FAILOVERS))
    yield f"SIGSTOP to PUT, s: {statistics.median(took):.2f} ({took[0]:.2f} to {took[-1]:.2f})"
    for name, disturb in ("pause of the leader", pause), ("round trip", slow_down):
        for seconds in (step * multiplier for step in STEPS):
            count = elections(cluster, disturb, seconds)
            yield f"{name} of {seconds:.1f} s: elections in {count} of {TRIES} tries"
            if count == TRIES:
                break


def main():
    network.private()
    if not network.is_private() or not delay.is_possible():
        sys.exit("failover.py needs namespaces and /dev/net/tun")
    net = network.Routed(3)
    delay.start(net, Line([1, 2, 3]))
    for multiplier in map(int, sys.argv[1:] or (5, 1)):
        cluster = Cluster("ours", net, settings={"performance": {"raft_multiplier": multiplier}})
        try:
            for row in rows(cluster, multiplier):
                print(f"{multiplier}  {row}  (load {os.getloadavg()[0]:.1f})", flush=True)
        finally:
            cluster.end()


if __name__ == "__main__":
    main()
