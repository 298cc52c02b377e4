#!/usr/bin/env python3
"""A download outlasts the deadline of 30 s and the keepalive, wherever the thin link is."""

from concurrent.futures import ThreadPoolExecutor

from harness import network
from harness.federation import Federation
from harness.settling import settle
from harness.tap import Tap
from harness.thin_links import download, fill, sent_once

MBITS, VALUES = 1, 12  # This takes 40 s.


def one_read(reader, limited, query):
    with sent_once(limited, MBITS, VALUES):
        download(reader, "large", VALUES, query)


def overlapping(client):
    """A ping waits behind the first windows of the replies for 25 s."""
    with sent_once(client, MBITS, VALUES), ThreadPoolExecutor(VALUES) as pool:
        list(pool.map(lambda number: download(client, f"many{number}", 1), range(VALUES)))


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("long downloads", network.can_unshare())
            return
        with Federation(network.Routed(8)) as f, ThreadPoolExecutor(5) as pool:
            servers = [f.server("ours", f"s{n}", "dc1", 3) for n in (1, 2, 3)]
            c1, c2, c3 = (f.client("ours", f"c{n}", "dc1") for n in (1, 2, 3))
            far = f.server("ours", "far", "dc2", wan=servers[0])
            behind = f.client("ours", "behind", "dc2")
            settle(*servers, c1, c2, c3)
            settle(far, behind)
            behind.wait_for_path("dc1")
            leader = c1.settle()
            fill(leader, "large", VALUES)
            for number in range(VALUES):
                fill(leader, f"many{number}", 1)
            reads = {
                "a default read": pool.submit(one_read, c1, c1, ""),
                "a stale read": pool.submit(one_read, c2, c2, "stale"),
                "twelve replies at once": pool.submit(overlapping, c3),
                "a client in another datacenter": pool.submit(one_read, behind, far, "dc=dc1"),
            }
            for name, read in reads.items():
                tap.test(name, read.result)
            follower = next(server for server in servers if server is not leader)
            tap.test("a follower", one_read, follower, follower, "")
            tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
