#!/usr/bin/env python3
"""Another datacenter dies, hangs, is renamed, comes back with other data, or leaves
(docs/consul/datacenters.md 5, 10, 14). Gossip has its default timers, which take
more than half a minute to notice a failure, so these tests see the router's own work.
"""
import os
import re
import shutil
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from harness import network
from harness.comparisons import contains, same
from harness.federation import ALIVE, LEFT, MAKING, NO_PATH, UNREACHABLE, Federation
from harness.programs import kinds
from harness.settling import settle
from harness.tap import Tap
from harness.waits import wait_for

SOON = 15  # seconds; 5 on an idle machine
CACHED = "health/service/old?cached&dc=dc3"


class World:
    def __init__(self, f, kind):
        self.f = f
        self.a1 = f.server("ours", "a1", "dc1")
        self.client = f.client("ours", "c1", "dc1")
        self.far = [f.server("ours", f"b{n}", "dc2", 3, wan=self.a1) for n in (1, 2, 3)]
        self.lone = f.server("ours", "n1", "dc3", wan=self.a1)
        self.other = f.server(kind, "r1", "dc4", wan=self.a1)
        # These three only know each other.
        self.twin = f.server("ours", "t1", "twin", reconnect_timeout_wan="1s", gossip_wan={
            "probe_interval": "500ms", "probe_timeout": "250ms"})
        self.doomed = f.server("ours", "d1", "doomed", wan=self.twin)
        f.server("ours", "t2", "twin", wan=self.twin, retry_join=[])

    def join(self):
        wait_for("all servers", lambda: list(self.a1.wan().values()) == [ALIVE] * 6)
        for dc in ("dc1", "dc2", "dc3", "dc4"):
            self.client.wait_for_path(dc)
        self.twin.wait_for_path("doomed")
        settle(*self.far)
        self.doomed.kill()

    def sent_to(self, server):
        sockets = subprocess.run(
            ["ss", "-Htni", "src", self.a1.host, "dst", server.host + ":8300"],
            capture_output=True, text=True).stdout
        return sum(map(int, re.findall(r"bytes_acked:([0-9]+)", sockets)))

    def in_use(self):
        """The server of dc2 that gets a1's calls. After errors, a1 is connected to others too."""
        def takes_a_write():
            before = [self.sent_to(server) for server in self.far]
            is_written = self.a1.put("/v1/kv/probe?dc=dc2", bytes(20_000))
            takers = [s for s, old in zip(self.far, before) if self.sent_to(s) - old > 20_000]
            return is_written and len(takers) == 1 and takers[0]

        return wait_for("a write that one server takes", takes_a_write)

    def server_dies(self):
        victim = self.in_use()
        index = self.a1.call("GET", "kv/ready?dc=dc2")[0]["ModifyIndex"]
        with ThreadPoolExecutor() as pool:
            blocked = pool.submit(self.a1.call, "GET", f"kv/ready?dc=dc2&raw&stale&index={index}")
            time.sleep(0.3)
            victim.kill()
            survivor = next(s for s in self.far if s is not victim)
            wait_for("a write", lambda: survivor.put("/v1/kv/ready", b"2"))
            same(blocked.result(), b"2")
        victim.start()
        victim.wait_for_path("dc2")

    def write_not_sent(self):
        victim = self.in_use()
        victim.kill()
        for server in self.far:
            if server is not victim:
                server.wait_for_path("dc2")
        same(self.a1.call("PUT", "kv/once?cas=0&dc=dc2", b"1"), True)
        self.a1.wait_for_log(f"server is unreachable: server={victim.name}.dc2")

    def hangs(self):
        victim = self.in_use()
        self.a1.call("POST", "query", {"Name": "q", "Service": {
            "Service": "consul-less", "Failover": {"Datacenters": ["dc4", "dc3"]}}})
        index = self.a1.call("GET", "kv/ready?dc=dc4")[0]["ModifyIndex"]
        victim.pause()
        self.lone.pause()
        with ThreadPoolExecutor() as pool:
            slow = pool.submit(self.a1.call, "GET", f"kv/ready?dc=dc4&raw&wait=6s&index={index}")
            moved = pool.submit(self.a1.call, "GET", "kv/ready?dc=dc2&raw&stale")
            lost = pool.submit(self.a1.error, "GET", "kv/ready?dc=dc3")
            same([job.result(SOON) for job in (moved, lost, slow)], [b"1", UNREACHABLE, b"1"])
        for server in self.far:
            server.kill()

    def errors(self):
        same(self.client.error("PUT", "kv/a?dc=dc3"), MAKING + UNREACHABLE)
        same(self.client.error("GET", "snapshot?dc=dc3"), NO_PATH)
        contains(self.client.dig("web.service.dc3.consul"), "SERVFAIL")
        contains(self.client.call("GET", "catalog/datacenters"), "dc3")
        found = self.client.call("GET", "query/q/execute")
        same((found["Datacenter"], found["Failovers"]), ("dc4", 2))
        self.lone.resume()
        wait_for("dc3 is back", lambda: self.a1.get("/v1/kv/ready?dc=dc3"), SOON)

    def write_in_doubt(self):
        self.lone.call("PUT", "catalog/register",
                       {"Node": "x", "Address": "192.0.2.1", "Service": {"Service": "old"}})
        same(len(self.client.call("GET", CACHED)), 1)
        self.lone.pause()
        with ThreadPoolExecutor() as pool:
            write = pool.submit(self.a1.error, "PUT", "kv/doubt?dc=dc3", b"in-doubt" * 1000)
            wait_for("the write has arrived", lambda: self.unread(self.lone) > 8000)
            self.lone.kill()
            same(write.result(), MAKING + "EOF")

    @staticmethod
    def unread(server):
        sockets = subprocess.run(["ss", "-Htn", "src", server.host + ":8300"],
                                 capture_output=True, text=True).stdout
        return sum(int(line.split()[1]) for line in sockets.splitlines())

    def refuses(self):
        self.other.kill()
        same(self.a1.error("GET", "kv/a?dc=dc4"),
             "rpc error getting client: failed to get conn: dial tcp "
             f"{self.a1.host}:0->{self.other.host}:8300: connect: connection refused")
        same(self.a1.error("GET", "kv/a?dc=dc4"), UNREACHABLE)

    def other_data(self):
        wait_for("the cache notices the outage",
                 lambda: self.client.ask("GET", "/v1/" + CACHED).headers["Age"] != "0")
        shutil.rmtree(self.lone.data)
        self.lone.start()
        wait_for("the key is gone",
                 lambda: self.client.ask("GET", "/v1/kv/ready?dc=dc3").status == 404)
        wait_for("the cache follows", lambda: self.client.get("/v1/" + CACHED) == [], 20)

    def restarts(self):
        for daemon in ("catalogd", "gossipd", "raftd"):
            old = self.a1.daemon(daemon)
            os.kill(old, signal.SIGKILL)
            wait_for("a new " + daemon, lambda: self.a1.daemon(daemon) not in (None, old))
            self.a1.call("GET", "catalog/nodes?dc=dc3")
        self.a1.stop()
        self.a1.start()
        self.a1.wait_for_log("serf.wan: serf: Re-joined to previously known node")
        self.a1.wait_for_path("dc3")

    def renamed(self):
        self.lone.kill()
        self.lone.settings["datacenter"] = "dc5"
        # By default a leave is sent to four members, which may all be dead ones here.
        self.lone.settings["gossip_wan"] = {"gossip_nodes": 10, "retransmit_mult": 20}
        time.sleep(0.3)
        self.lone.start()
        self.a1.wait_for_path("dc5")
        for agent in (self.a1, self.lone):
            same(agent.error("GET", "kv/a?dc=dc3"), NO_PATH)
        # A new catalogd hears of both names at once, so it has to ask.
        os.kill(self.a1.daemon("catalogd"), signal.SIGKILL)
        self.a1.wait_for_path("dc5")
        contains(self.a1.error("GET", "kv/a?dc=dc3"), NO_PATH)

    def leaves(self):
        with ThreadPoolExecutor() as pool:
            pool.submit(self.lone.cli, "leave")
            wait_for("left", lambda: self.a1.wan()["n1.dc5"] == LEFT)
            self.lone.kill()
        # gossipd lists the members, and catalogd hears of them a moment later.
        wait_for("no dc5", lambda: "dc5" not in self.a1.call("GET", "catalog/datacenters"))
        same(self.a1.error("GET", "kv/a?dc=dc5"), NO_PATH)

    def reaped(self):
        wait_for("reaped", lambda: "event=member-reap server=d1.doomed" in self.twin.logged())
        wait_for(NO_PATH, lambda: self.twin.error("GET", "kv/a?dc=doomed") == NO_PATH)

    def namesake(self):
        self.twin.wait_for_log("two clusters must not share a name: server=t2.twin")
        assert "must not share" not in self.far[0].logged()


def run(tap, kind):
    with Federation(network.Loopback()) as f:
        world = World(f, kind)
        for name, step in (
                ("four datacenters join", world.join),
                ("a blocking read survives the death of its server", world.server_dies),
                ("a write that was not sent goes to the next server", world.write_not_sent),
                ("hanging servers are known in seconds, slow answers awaited", world.hangs),
                ("errors for an unreachable datacenter, and its return", world.errors),
                ("a write that may have arrived is not repeated", world.write_in_doubt),
                ("a datacenter that refuses connections", world.refuses),
                ("a datacenter comes back with other data", world.other_data),
                ("routes survive restarts of daemons and of the agent", world.restarts),
                ("calls for the old name of a datacenter do not loop", world.renamed),
                ("a datacenter that has left is unknown", world.leaves),
                ("so is a dead one after reconnect_timeout_wan", world.reaped),
                ("another cluster with our name is reported", world.namesake)):
            if not tap.test(name, step):
                tap.note(world.a1.logged()[-4000:])
                break
        tap.test("no daemon has crashed", f.check_no_crash)


def main():
    network.private()
    with Tap() as tap:
        for kind in kinds(tap, "faults in a federation with a real datacenter"):
            tap.prefix = "beside Consul: " if kind == "real" else ""
            run(tap, kind)


if __name__ == "__main__":
    main()
