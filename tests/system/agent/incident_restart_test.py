#!/usr/bin/env python3
"""All clients of a secured cluster are restarted by SIGTERM, without and with restart_grace."""

import json
import math
import os
import signal
import time

from harness import acls, network
from harness.background import Loop
from harness.grace import Holder
from harness.supervisors import Launcher, SupervisedCluster
from harness.tap import Tap
from harness.waits import wait_for
from harness.workload import Connection


class InstanceCounter(Loop):
    """Follows the healthy instances at a server, and keeps their smallest number."""

    def __init__(self, server):
        self.connection = Connection(server.address, acls.MASTER)
        self.fewest, self.index = math.inf, 0
        self.read()
        super().__init__("the watcher at " + server.name, self.read, 0)

    def read(self):
        path = f"health/service/kept?passing&wait=1s&index={self.index}"
        answer = self.connection.open("GET", path)
        self.index = answer.headers["X-Consul-Index"]
        self.fewest = min(self.fewest, len(json.loads(answer.read())))


def restart_all(tap, stage, clients):
    """Returns the numbers of instances that watchers saw go, and of locks that were lost.

    The clients stay away until gossip misses them. Their successors have restart_grace."""
    holders = [Holder(client, stage.server, acls.MASTER) for client in clients]
    watchers = [InstanceCounter(server) for server in stage.servers]
    begun = time.monotonic()
    for client in clients:
        client.process.send_signal(signal.SIGTERM)
    for client in clients:
        assert client.process.wait(60) == 0
        (client.config / "grace.json").write_text('{"restart_grace": "5m"}')
    wait_for("all are missed", lambda: all(h.status() in ("left", "failed") for h in holders), 120)
    for client in clients:
        client.start()
    for holder in holders:
        holder.wait_for_return()
    for watcher in watchers:
        watcher.finish()
    gone = len(clients) - min(watcher.fewest for watcher in watchers)
    lost = sum(not holder.has_lock() for holder in holders)
    seconds = time.monotonic() - begun
    tap.note(f"figure: {len(clients)} clients, {seconds:.0f} s: {gone} went, {lost} locks lost")
    return gone, lost


def without_grace(tap, stage, clients):
    assert restart_all(tap, stage, clients) == (len(clients), len(clients))


def with_grace(tap, stage, clients):
    assert restart_all(tap, stage, clients) == (0, 0)


def main():
    network.private()
    os.umask(0o022)
    stage, net = SupervisedCluster({}), network.Loopback()
    stage.agents += [Launcher(f"c{n}", net.address(3 + n), stage.folder) for n in (2, 3)]
    clients = stage.agents[3:]
    with Tap() as tap:
        try:
            if tap.test("a secured cluster starts", stage.start):
                tap.test("without a grace all is lost", without_grace, tap, stage, clients)
                tap.test("with it no instance goes, nor a lock", with_grace, tap, stage, clients)
        finally:
            stage.end(None)


if __name__ == "__main__":
    main()
