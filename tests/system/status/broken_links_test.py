#!/usr/bin/env python3
"""`status` warns of broken links that fail no caller yet.

The cases run in order, on three servers and a client that each have a network of their own.
"""

import json
import re

from harness import network
from harness.comparisons import contains, same
from harness.conditions import command, found, until, wait_until_cleared
from harness.federation import Federation
from harness.settling import settle
from harness.tap import Tap
from harness.waits import wait_for


def seen_at(agent):
    done = command(agent, "-format=json")
    return {**json.loads(done.stdout), "Exit": done.returncode}


def warnings(agent):
    """Returns the kinds of the warnings, once there is no fault and nothing is unknown."""
    seen = seen_at(agent)
    return seen["Exit"] == 0 and [one["Kind"] for one in seen["Warnings"]]


def blames_own_path(agent, kind, code):
    """Waits for that exit code, with `kind` as the gravest finding, and checks all advice."""

    def findings():
        seen = seen_at(agent)
        rows = seen["Faults"] + seen["Warnings"]
        return seen["Exit"] == code and rows and rows[0]["Kind"] == kind and rows

    advice = [one["Advice"] for one in wait_for(f"{kind} with exit code {code}", findings)]
    contains(advice[0], "network connection from this agent")
    same(re.findall(r"force-leave|peers\.json|recovery", " ".join(advice)), [])


class Story:
    def __init__(self, f):
        self.f, self.rules = f, []
        self.leader = self.first = self.second = self.client = None

    def start(self):
        keep = {"cleanup_dead_servers": False}
        servers = [self.f.server("ours", n, "dc1", expect=3, autopilot=keep) for n in "abc"]
        self.client = self.f.client("ours", "client", "dc1")
        self.leader = settle(*self.f.agents)
        self.first, self.second = (s for s in servers if s is not self.leader)

    def drop(self, source, target, *match):
        link = f"v{self.f.agents.index(source) + 1}"
        for address in self.f.network.addresses(self.f.agents.index(target) + 1):
            rule = ("iif", link, "to", address, *match, "blackhole")
            network.run(*network.ip(address), "rule", "add", *rule)
            self.rules.append((address, rule))

    def heal(self):
        while self.rules:
            address, rule = self.rules.pop()
            network.run(*network.ip(address), "rule", "del", *rule)

    def followers_apart(self):
        """Nobody runs status at the follower that has the fault, until the leader has told."""
        first, second = self.first, self.second
        self.drop(first, second, "dport", "8300")
        text = f"{first.name} cannot reach another server: {second.name} at "
        for agent in self.leader, second:
            until(agent, "server-link-fails", text + re.escape(second.host) + ":8300: .+")
            wait_for("only a warning", lambda a=agent: warnings(a) == ["server-link-fails"])
        blames_own_path(first, "server-unreachable", 0)
        self.heal()
        wait_until_cleared(self.leader, "server-link-fails")

    def without_udp(self):
        self.heal()
        for server in self.leader, self.first, self.second:
            self.drop(self.client, server, "ipproto", "udp")
            self.drop(server, self.client, "ipproto", "udp")
        until(self.client, "duty-falters", ".*gossiping over UDP: .* not over UDP.*")
        same(seen_at(self.client)["Faults"], [])
        for server in self.leader, self.first, self.second:
            server.wait_for_log("Was able to connect to client but other probes failed")
            assert "gossiping over UDP" not in server.logged(), server.name
        self.heal()
        wait_until_cleared(self.client, "duty-falters")

    def client_without_leader(self):
        self.heal()
        self.drop(self.client, self.leader, "dport", "8300")
        wait_for("only a warning", lambda: "server-unreachable" in (warnings(self.client) or []))
        same(seen_at(self.client)["Leader"], self.leader.name)
        until(self.client, "server-unreachable", self.leader.name + " cannot be reached: .+")

    def client_without_servers(self):
        self.heal()
        self.drop(self.client, self.first, "dport", "8300")
        blames_own_path(self.client, "server-unreachable", 0)
        for server in self.leader, self.second:
            self.drop(self.client, server, "dport", "8300")
        blames_own_path(self.client, "no-leader", 1)
        self.heal()
        wait_for("a leader", lambda: seen_at(self.client)["Leader"])

    def dead_leader(self):
        """The followers still name a leader for some seconds if it falls silent."""
        self.heal()
        wait_until_cleared(self.client, "server-unreachable")
        self.leader.pause()
        seen = seen_at(self.client)
        assert seen["Leader"] != self.leader.name and seen["Exit"] == 1, seen
        until(self.first, "server-unreachable", self.leader.name + " cannot be reached: .+")
        same(found(self.first, "server-link-fails"), [])


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("broken links are warnings", network.can_unshare())
            return
        with Federation(network.Routed(4)) as f:
            story = Story(f)
            if not tap.test("the cluster forms", story.start):
                return
            tap.test("every server tells that a follower misses another", story.followers_apart)
            tap.test("an agent without UDP warns, and its peers do not", story.without_udp)
            tap.test("a client that misses only the leader warns", story.client_without_leader)
            tap.test("a client that is cut off blames its own path", story.client_without_servers)
            tap.test("a dead leader is not taken on the followers' word", story.dead_leader)
            tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
