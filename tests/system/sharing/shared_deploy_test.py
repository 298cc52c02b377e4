#!/usr/bin/env python3
"""Replicas with one ID go through a rolling deploy and a restore, behind nginx.

The applications and the servers are those of balanced_cluster.py. Each machine runs a replica of
both applications, and Spring keeps its default ID.
"""

import contextlib
import functools
import os
import re
import subprocess
import sys
import urllib.parse

from harness import balanced_cluster, balancer, network
from harness.balanced_cluster import PORTS, BalancedCluster, by_dns
from harness.comparisons import same
from harness.setups import PATIENCE, wait_for
from harness.sharing import node_of, places
from harness.tap import Tap
from harness.waits import soon

OLD, NEW = (4, 5), (6, 7)  # the machines of the two deployments
SPRING = re.sub(r" *instance-id: .*\n", "", balancer.SPRING)

# A program whose start has failed, or that cleans up before it registers.
STRANGER = """
import contextlib, sys, consul
agent = consul.Consul(host=sys.argv[1]).agent
for name in sys.argv[2:]:
    with contextlib.suppress(consul.ConsulException):
        agent.check.ttl_fail("service:" + name)
    assert not agent.service.maintenance(name, "true")
    assert agent.check.deregister("service:" + name)
    assert agent.service.deregister(name)
"""


class Deployment:
    """Starts and stops replicas, and judges the answers that list them."""

    def __init__(self, site, net):
        self.site, self.net, self.backup = site, net, str(site.folder / "backup.snap")
        # An address is in `started` once it has been listed, and stays there. It is in `stopped`
        # from before its applications get their signal, and in `gone` once no server lists it.
        self.started, self.stopped, self.gone, self.revived = [], [], [], []
        self.reads = dict(self.ways_to_read())

    def ways_to_read(self):
        """Yields the name of each way to discover an application, and its function."""

        def by_http(name):
            rows = self.site.get(f"{self.site.url}/v1/health/service/{name}?passing")
            return [row["Service"]["Address"] for row in rows]

        def by_program(program, name):
            urls = self.site.get(f"http://{self.started[-1]}:{PORTS[program]}/instances/{name}")
            return [urllib.parse.urlsplit(url).hostname for url in urls]

        for name, program in zip(PORTS, reversed(PORTS), strict=True):
            yield f"{name} by HTTP", functools.partial(by_http, name)
            yield f"{name} by {program}", functools.partial(by_program, program, name)
            for server in self.site.servers():
                yield f"{name} by DNS at {server.name}", functools.partial(by_dns, server, name)

    def listed(self):
        """Returns each distinct answer of the servers' DNS."""
        return {tuple(by_dns(one, name)) for one in self.site.servers() for name in PORTS}

    def watch(self):
        def sample(name):
            gone = set(self.gone)
            found = self.reads[name]()
            self.revived += [f"{name} has {address}" for address in gone & set(found)]
            return [*found, *self.stopped]

        for name in self.reads:
            self.site.watcher.watch(name, functools.partial(sample, name), self.started)

    def check(self):
        self.site.watcher.check(self.reads)
        same(self.revived[:10], [])

    def start(self, number):
        address, prefix = self.net.address(number), self.net.prefix(number)
        balanced_cluster.spring_start(self.site, f"shop{number}", prefix, SPRING)
        balanced_cluster.python_start(self.site, f"myapp{number}", prefix, address)
        wait_for(f"{address} is listed", lambda: all(address in one for one in self.listed()))
        self.started.append(address)

    def stop(self, number):
        address = self.net.address(number)
        self.stopped.append(address)
        for name in PORTS:
            self.site.programs[f"{name}{number}"].terminate()
        for name in PORTS:
            self.site.programs[f"{name}{number}"].wait(PATIENCE)
        wait_for(f"{address} has left", lambda: all(address not in one for one in self.listed()))
        self.gone.append(address)

    def registered(self):
        """Returns the addresses in the catalog, whether healthy or not, by application."""
        rows = {name: self.site.get(f"{self.site.url}/v1/catalog/service/{name}") for name in PORTS}
        return {name: sorted(row["ServiceAddress"] for row in rows[name]) for name in PORTS}

    def snapshot(self, verb):
        done = self.site.servers()[0].cli("snapshot", verb, self.backup)
        assert done.returncode == 0, done.stderr


def starts(d):
    d.start(OLD[0])
    names = [f"{name}-{port}@{d.started[0]}" for name, port in PORTS.items()]
    same(sorted(d.site.get(d.site.url + "/v1/agent/services")), names)
    d.watch()
    d.start(OLD[1])
    d.check()
    d.snapshot("save")


def strangers(d):
    """The second time, another server leads."""
    ids = [f"{name}-{port}" for name, port in PORTS.items()]
    words = [*d.net.prefix(NEW[0]), sys.executable, "-c", STRANGER, balanced_cluster.HOME, *ids]
    library = os.environ | {"PYTHONPATH": str(balanced_cluster.TOOLS["py-consul"])}
    for _ in range(2):
        subprocess.run(words, env=library, check=True)
        d.check()
        d.site.settle().call("POST", "operator/raft/transfer-leader")
        d.site.settle()
    for name, port in PORTS.items():
        wanted = [(f"{name}-{port}", node_of(address)) for address in d.started]
        same(places(d.site.servers()[0], name), wanted)


def deploys(d):
    for old, new in zip(OLD, NEW, strict=True):
        d.start(new)
        d.check()
        d.stop(old)
        d.check()
    same(d.registered(), dict.fromkeys(PORTS, [d.net.address(number) for number in NEW]))


def restores(d):
    """Waits for more heartbeats than fit into a TTL, so that any that go astray show."""
    d.snapshot("restore")
    d.site.settle()
    count = len(d.site.heartbeats())
    wait_for("heartbeats", lambda: len(d.site.heartbeats()) > count + 8 * len(NEW))
    same({status for status, _ in d.site.heartbeats()[count:]}, {"200"})
    d.check()


def ends(d):
    d.stop(NEW[0])
    d.check()
    soon(d.listed, {(d.net.address(NEW[1]),)})


def main():
    net = network.Routed(NEW[-1])
    with Tap() as tap, contextlib.closing(BalancedCluster(net, 1, False, True)) as site:
        balanced_cluster.servers_start(site)
        d = Deployment(site, net)
        steps = {
            "two replicas with one ID are both listed": starts,
            "a machine without a replica changes none of another": strangers,
            "no answer lacks a running replica during a rolling deploy": deploys,
            "a restore keeps the running replicas, and revives no other": restores,
            "a replica that stops after the restore removes only itself": ends,
        }
        if not all(tap.test(name, step, d) for name, step in steps.items()):
            tap.note("\n".join(site.tails()))
        tap.test("no daemon has crashed", site.f.check_no_crash)
        tap.note(f"figure: {site.watcher.summary()}")


if __name__ == "__main__":
    balanced_cluster.prepare()
    main()
