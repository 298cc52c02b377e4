#!/usr/bin/env python3
"""Renewals behind a transfer succeed although the server refuses a second connection."""

from concurrent.futures import ThreadPoolExecutor

from harness import network
from harness.background import Loop
from harness.comparisons import contains
from harness.federation import Federation
from harness.settling import settle
from harness.tap import Tap
from harness.thin_links import download, fill, limited

READS = 10


def refused(f):
    server = f.server("ours", "s1", "dc1", limits={"rpc_max_conns_per_client": 1})
    client = f.client("ours", "c1", "dc1")
    settle(server, client)
    for number in range(READS):
        fill(server, f"many{number}", 1)
    session = client.call("PUT", "session/create", {"TTL": "120s"})["ID"]

    def renew():
        answer = client.ask("PUT", "/v1/session/renew/" + session, timeout=60)
        assert answer.status == 200, answer.body

    with limited(client, 4), Loop("renewals", renew, rest=0.2), ThreadPoolExecutor(READS) as pool:
        list(pool.map(lambda n: download(client, f"many{n}", 1, ""), range(READS)))
    contains(server.logged(), "rpc_max_conns_per_client")
    assert "EOF" not in client.logged(), client.logged()
    f.check_no_crash()


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("thin links", network.can_unshare())
            return
        with Federation(network.Routed(2)) as f:
            tap.test("a refused bypass fails no call", refused, f)


if __name__ == "__main__":
    main()
