#!/usr/bin/env python3
"""Figures for calls between datacenters, of the real Consul and of ours. Needs root.

    tests/bench/wan.py [real] [newer] [ours]
"""
import statistics
import sys
import time

from harness import delay, network
from harness.agents import Http
from harness.federation import Federation
from harness.programs import have

ROUND_TRIPS_MS = (30, 100, 250)
READS = 3000


def read_ms(connection, dc, status=200):
    begun = time.monotonic()
    assert connection.ask("GET", "/v1/kv/ready?dc=" + dc).status == status
    return (time.monotonic() - begun) * 1e3


def rows(kind, f):
    home = f.server(kind, "home", "home")
    far = [f.server(kind, f"ms{ms}", f"ms{ms}", wan=home) for ms in (*ROUND_TRIPS_MS, 0)]
    for server in far:
        home.wait_for_path(server.dc)
    connection = Http(home.address, 120)
    for ms in ROUND_TRIPS_MS:
        yield (f"read at a round trip of {ms} ms, median ms",
               statistics.median(read_ms(connection, f"ms{ms}") for _ in range(15)))
    before = home.cpu_fine() + far[-1].cpu_fine()
    for _ in range(READS):
        read_ms(connection, "ms0")
    yield ("CPU of both servers for a read, us",
           (home.cpu_fine() + far[-1].cpu_fine() - before) / READS * 1e6)
    f.network.isolate(5, range(1, 5))
    yield "first read after a cut fails, ms", read_ms(connection, "ms0", 500)
    yield "second read fails, ms", read_ms(connection, "ms0", 500)
    f.network.heal()


def main():
    network.private()
    if not network.is_private() or not delay.is_possible():
        sys.exit("wan.py needs namespaces and /dev/net/tun")
    net = network.Routed(5)
    delay.start(net, {n: ms / 1e3 for n, ms in enumerate((0, *ROUND_TRIPS_MS), 1)})
    for kind in sys.argv[1:] or filter(have, ("real", "newer", "ours")):
        with Federation(net) as f:
            for name, value in rows(kind, f):
                print(f"{kind}  {name:45} {value:9.1f}", flush=True)


if __name__ == "__main__":
    main()
