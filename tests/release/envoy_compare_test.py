#!/usr/bin/python3
"""Gives Consul 1.14.3 and our agents the same mesh (newer_mesh.py), in two datacenters.

A third cluster has our client under its servers, and is compared in the same way.
Compares the discovery chains, and what each proxy gets by version 3 of xDS (xds_effect.py).
envoy_differences.txt lists what may differ, and why. Any other difference fails, and so does a
line there that matches none.
"""

import contextlib
import tempfile
import time

from envoy_comparison import INTENDED, LIMIT, QUIET, ComparedMesh, differences
from newer_mesh import PHASES

from harness import envoy_schema, network
from harness.programs import fetch_newer
from harness.tap import Tap
from harness.waits import wait_for


def phase(worlds, unused, writes, proxies):
    for world in worlds:
        world.play(writes, proxies)
    end = time.monotonic() + LIMIT
    while True:
        wait_for("quiet streams", lambda: all(world.is_quiet() for world in worlds), 2 * LIMIT)
        theirs, *others = (world.seen() for world in worlds)
        found = [line for ours in others for line in differences([], theirs, ours)]
        unlisted = [line for line in found if not any(p.search(line) for p in INTENDED)]
        if not unlisted or time.monotonic() > end:
            break
        time.sleep(QUIET)
    unused -= {p for p in unused if any(map(p.search, found))}
    assert not unlisted, "\n".join(line[:1000] for line in unlisted)
    for name in proxies:
        assert all(ours[name]["listeners"] for ours in others), name


def all_occur(unused):
    assert not unused, "\n".join(p.pattern for p in unused)


def main(tap):
    fetch_newer()
    envoy_schema.package()  # while there is a network
    network.private()
    if network.is_private():
        network.run("ip", "link", "set", "lo", "up")
    net, unused = network.Loopback(), set(INTENDED)
    with contextlib.ExitStack() as stack:
        worlds = []
        for number, kind, client in (11, "newer", None), (21, "ours", None), (31, "newer", "ours"):
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            addresses = map(net.address, range(number, number + 3))
            worlds.append(ComparedMesh(kind, addresses, folder, client))
            stack.callback(worlds[-1].close)
        for number, one in enumerate(PHASES, 1):
            tap.test(f"phase {number} differs only as listed", phase, worlds, unused, *one)
        tap.test("each listed difference occurs", all_occur, unused)


if __name__ == "__main__":
    with Tap() as TAP:
        main(TAP)
