#!/usr/bin/env python3
"""A large transfer over a thin link succeeds, is sent once, and moves no client."""

import os
from concurrent.futures import ThreadPoolExecutor

from harness import network
from harness.comparisons import same
from harness.federation import Federation
from harness.programs import need_real
from harness.settling import settle
from harness.tap import Tap
from harness.thin_links import VALUE_BYTES, download, fill, limited, sent_once
from harness.waits import wait_for


def one_read(leader, client, query):
    fill(leader, "one", 12)
    with sent_once(client, 4, 12):
        download(client, "one", 12, query)


def overlapping(leader, client):
    """The first windows of the replies alone fill the link for 5 s."""
    for number in range(10):
        fill(leader, f"many{number}", 1)
    with sent_once(client, 4, 10), ThreadPoolExecutor(10) as pool:
        list(pool.map(lambda n: download(client, f"many{n}", 1, "stale" * (n % 2)), range(10)))


def consul_server(f):
    """Calls are given up before Consul has accepted their streams."""
    need_real()
    server, client = f.server("real", "consul", "dc2"), f.client("ours", "c2", "dc2")
    settle(server, client)
    overlapping(server, client)


def short_wait(leader, client):
    fill(leader, "watched", 6)
    with sent_once(client, 4, 6):
        download(client, "watched", 6, "index=1&wait=3s")


def uploads(client):
    def upload(number):
        answer = client.ask("PUT", f"/v1/kv/up/{number}", os.urandom(VALUE_BYTES), timeout=60)
        same(answer.body.strip(), b"true")

    with sent_once(client, 4, 10, is_upload=True), ThreadPoolExecutor(10) as pool:
        list(pool.map(upload, range(10)))


def sent_by(server):
    with open("/proc/net/dev") as devices:
        rows = {line.split()[0]: line.split()[1] for line in devices}
    return int(rows[f"v{network.NUMBERS[server.address]}:"])


def server_falls_silent(net, servers, leader, client):
    fill(leader, "cut", 6)
    for server in servers:
        wait_for("the last key", lambda server=server: server.get("/v1/kv/cut/5?stale"))
    before = {server: sent_by(server) for server in servers}
    with limited(client, 4) as sent, ThreadPoolExecutor() as pool:
        read = pool.submit(download, client, "cut", 6, "stale")
        wait_for("a part of the reply", lambda: sent() > VALUE_BYTES)
        sender = max(servers, key=lambda server: sent_by(server) - before[server])
        net.cut(network.NUMBERS[sender.address], network.NUMBERS[client.address])
        read.result(timeout=25)


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("thin links", network.can_unshare())
            return
        with Federation(network.Routed(6)) as f:
            servers = [f.server("ours", f"s{n}", "dc1", 3) for n in (1, 2, 3)]
            client = f.client("ours", "c1", "dc1")
            settle(*servers, client)
            both = client.settle(), client
            tap.test("a default read", one_read, *both, "")
            tap.test("a stale read", one_read, *both, "stale")
            tap.test("ten replies at once", overlapping, *both)
            tap.test("a blocking read whose wait ends during the reply", short_wait, *both)
            tap.test("ten writes at once", uploads, client)
            tap.test("a silent sender is left", server_falls_silent, f.network, servers, *both)
            tap.test("ten replies of Consul at once", consul_server, f)
            tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
