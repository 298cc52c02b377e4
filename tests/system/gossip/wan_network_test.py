#!/usr/bin/env python3
"""Datacenters that are 30, 100 and 250 ms away, each in a network namespace, and a
line that is cut (docs/consul/datacenters.md 3, 8, 10, 11).
"""
import time

from harness import delay, network
from harness.comparisons import contains, same
from harness.federation import ALIVE, FAILED, NO_PATH, UNREACHABLE, Federation
from harness.tap import Tap
from harness.waits import wait_for

# Round trips from home. The order of the names is the opposite.
FAR = {"zurich": 0.03, "montreal": 0.1, "auckland": 0.25}
QUICK = {"gossip_wan": {"probe_interval": "600ms", "probe_timeout": "400ms",
                        "gossip_interval": "100ms", "suspicion_mult": 3}}
PUBLIC = "10.77.1.5"


class World:
    def __init__(self, f):
        self.f = f
        self.home = f.server("ours", "h1", "home", translate_wan_addrs=True, **QUICK)
        self.far = [f.server("ours", dc[0] + "1", dc, wan=self.home, **QUICK) for dc in FAR]

    def one_round_trip(self):
        """The best time counts, because load on the machine can only add to it."""
        for dc, round_trip in FAR.items():
            self.home.wait_for_path(dc)

            def is_quick():
                begun = time.monotonic()
                self.home.call("GET", "kv/ready?dc=" + dc)
                return round_trip <= time.monotonic() - begun < 1.5 * round_trip

            wait_for(f"a read of {dc} in one round trip", is_quick)

    def distance(self):
        self.home.call("POST", "query", {
            "Name": "near", "Service": {"Service": "web", "Failover": {"NearestN": 2}}})
        for server in self.far[1:]:
            server.call("PUT", "agent/service/register", {"Name": "web"})

        def is_sorted():
            found = self.home.call("GET", "query/near/execute")
            return ((found["Datacenter"], found["Failovers"]) == ("montreal", 2) and
                    self.home.call("GET", "catalog/datacenters") == ["home", *FAR])

        wait_for("the order of distance", is_sorted, every=0.3)

    def cut(self):
        self.f.network.isolate(2, (1, 3, 4))
        begun = time.monotonic()
        same(self.home.error("GET", "kv/ready?dc=zurich"), UNREACHABLE)
        assert time.monotonic() - begun < 15
        same(self.home.error("GET", "operator/keyring"), UNREACHABLE)
        self.far[0].call("PUT", "kv/alone", b"1")
        self.home.call("GET", "kv/ready?dc=montreal")
        self.f.network.heal()
        wait_for("zurich is back", lambda: self.home.get("/v1/kv/alone?dc=zurich"), every=0.2)

    def public_address(self):
        """Other datacenters reach this server only at its advertise_addr_wan."""
        net = self.f.network
        network.run(*net.prefix(5), "ip", "addr", "add", PUBLIC, "dev", "eth0")
        network.run("ip", "route", "add", PUBLIC, "dev", "v5")
        self.f.server("ours", "p1", "public", bind_addr="0.0.0.0", advertise_addr=net.address(5),
                      advertise_addr_wan=PUBLIC, serf_wan=PUBLIC,
                      start_join_wan=[self.home.address], **QUICK)
        self.home.wait_for_path("public")
        same(self.home.wan()["p1.public"], ALIVE)
        net.cut(1, 5)
        contains(self.home.cli("members", "-wan").stdout, PUBLIC + ":8302")
        wait_for("the node", lambda: self.home.dig("+short", "p1.node.public.consul") == PUBLIC)

    def force_leave(self):
        self.far[2].kill()
        wait_for("failed", lambda: self.home.wan()["a1.auckland"] == FAILED)
        contains(self.home.call("GET", "catalog/datacenters"), "auckland")
        self.home.call("PUT", "agent/force-leave/a1.auckland?prune")
        wait_for("pruned", lambda: "a1.auckland" not in self.far[1].wan())
        wait_for(NO_PATH, lambda: self.far[1].error("GET", "kv/a?dc=auckland") == NO_PATH)


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private() or not delay.is_possible():
            tap.skip("datacenters at a distance", network.can_unshare() or "needs /dev/net/tun")
            return
        net = network.Routed(5)
        delay.start(net, dict(enumerate([0, *FAR.values()], 1)))
        with Federation(net) as f:
            world = World(f)
            tap.test("a default read costs one round trip", world.one_round_trip)
            tap.test("datacenters and NearestN go by distance", world.distance)
            tap.test("a cut is known in seconds, and heals", world.cut)
            tap.test("advertise_addr_wan, serf_wan and start_join_wan", world.public_address)
            tap.test("force-leave removes a dead server of another datacenter", world.force_leave)
            tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
