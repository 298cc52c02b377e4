#!/usr/bin/env python3
"""A cluster of the real Consul becomes ours, agent by agent, under writes.

Each agent stops, and ours starts with the same flags on the same data directory.
At the end one server goes back to Consul as docs/start/migrate-in-place.md says. Two other
datacenters, a real one and one of ours, use the cluster all the while.
"""
import itertools
import os
import sys
import threading
import time

from harness import network
from harness.agents import Cluster
from harness.federation import Federation
from harness.programs import NO_REAL, have
from harness.tap import Tap
from harness.waits import wait_for

# Early snapshots, so that each server has some, and a log that was trimmed.
SETTINGS = {"performance": {"raft_multiplier": 1, "leave_drain_time": "100ms"},
            "encrypt": "MDEyMzQ1Njc4OWFiY2RlZg==",
            "raft_snapshot_threshold": 50, "raft_snapshot_interval": "1s",
            "raft_trailing_logs": 100, "autopilot": {"cleanup_dead_servers": False}}


class Move:
    def __init__(self):
        self.cluster = Cluster("real", network.Loopback(), 3, 1, settings=SETTINGS)
        self.client = self.cluster.clients[0]
        self.others = Federation(self.cluster.network, first=10)
        self.acknowledged = []

    def write(self, agent):
        for number in itertools.count():
            key = f"load/{agent.name}/{number}"
            if agent.put(f"/v1/kv/{key}?dc=dc1", b"x", timeout=2):
                self.acknowledged.append(key)
            time.sleep(0.02)

    def nothing_is_lost(self):
        """Writes go on, and each server has all that were acknowledged."""
        count = len(self.acknowledged)
        self.cluster.wait_for_write()
        for other in self.others.agents:
            other.wait_for_path("dc1")
            for server in self.cluster.servers:
                wait_for(f"{server.name} reads {other.dc}",
                         lambda s=server, o=other: s.get("/v1/catalog/nodes?dc=" + o.dc))
        wait_for("more writes", lambda: len(self.acknowledged) > count + 50)
        wanted = set(self.acknowledged)
        for server in self.cluster.servers:
            wait_for(f"all {len(wanted)} writes on {server.name}", lambda s=server:
                     wanted <= set(s.get("/v1/kv/load/?keys&stale") or []))

    def begin(self):
        if network.FAMILY in ("ipv6", "both"):
            # The real servers cannot join each other's WAN pool at an IPv6 address by themselves.
            for server in self.cluster.servers:
                server.flags += ["-retry-interval-wan=1s"] + [
                    f"-retry-join-wan={other.host}:8302"
                    for other in self.cluster.servers if other is not server]
        self.cluster.start()
        for kind in ("real", "ours"):
            self.others.server(kind, kind, "dc-" + kind, wan=self.cluster.servers[0],
                               encrypt=SETTINGS["encrypt"])
        self.cluster.settle()
        assert self.client.put("/v1/agent/service/register",
                               b'{"Name": "web", "Check": {"TTL": "1h"}}')
        assert self.client.put("/v1/agent/check/pass/service:web")
        for other in self.others.agents:
            other.wait_for_path("dc1")
        for agent in self.cluster.agents + self.others.agents:
            threading.Thread(target=self.write, args=(agent,), daemon=True).start()
        for server in self.cluster.servers:
            wait_for("a snapshot", lambda s=server: os.listdir(s.data + "/raft/snapshots"))

    def replace(self, agent):
        agent.kill()
        agent.kind = "ours"
        # The other members must be found in serf/.
        agent.flags = [flag for flag in agent.flags if not flag.startswith("-retry-join")]
        agent.start()
        self.nothing_is_lost()

    def servers(self):
        leader = self.cluster.wait_for_leader()
        first, last = (server for server in self.cluster.servers if server is not leader)
        for server in first, leader, last:
            self.replace(server)
            with open(server.log, encoding="utf-8") as log:
                assert "took over Consul's Raft data" in log.read(), server.name

    def the_client(self):
        self.replace(self.client)
        assert self.client.get("/v1/agent/checks")["service:web"]["Status"] == "passing"
        wait_for("the service", lambda: self.client.get("/v1/health/service/web?passing"))

    def back(self):
        leader = self.cluster.wait_for_leader()
        server = next(s for s in self.cluster.servers if s is not leader)
        assert server.put("/v1/agent/leave", timeout=30)
        server.process.wait(30)
        wait_for("two peers", lambda: len(leader.get("/v1/status/peers") or []) == 2)
        os.rename(server.data + "/raft", server.data + "/raft.old")
        server.kind = "real"
        server.flags.append("-retry-join=" + leader.address)
        if network.FAMILY in ("ipv6", "both"):
            server.flags.append(f"-retry-join-wan={leader.host}:8302")
        server.start()
        self.nothing_is_lost()


def main():
    network.private()
    with Tap() as tap:
        if not have("real"):
            tap.skip("a cluster moves from Consul", NO_REAL)
            return
        move = Move()
        try:
            for name, step in (("real servers take writes and snapshots", move.begin),
                               ("three servers are replaced without a lost write", move.servers),
                               ("the client is replaced and keeps its service", move.the_client),
                               ("a server goes back to Consul with an empty log", move.back)):
                if not tap.test(name, step):
                    tap.note("\n".join(move.cluster.tails()))
                    break
        finally:
            move.others.end()
            move.cluster.end()


if __name__ == "__main__":
    sys.exit(main())
