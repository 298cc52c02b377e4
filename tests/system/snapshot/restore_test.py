#!/usr/bin/env python3
"""Restores snapshots of the real Consul 1.14.3: the CA, intentions, and the nodes' grace.

newer_snapshot_live_test.py --record writes them, and runs these checks on fresh ones.
"""

import gzip

from harness.cases import run_named_cases
from harness.comparisons import contains
from harness.newer_restores import (
    CONNECT_OFF,
    NO_KEY,
    TODAY,
    VECTORS,
    active_root,
    check_signs,
    faults,
    inspect,
    prepare_way_back,
    primary,
    start,
)
from harness.newer_snapshot import archive, record
from harness.waits import wait_for


def recorded_primary(f):
    prepare_way_back(f, primary(f, (VECTORS / "primary.tar.gz").read_bytes()))


def recorded_secondary(f):
    snapshot = (VECTORS / "secondary.tar.gz").read_bytes()
    assert NO_KEY not in inspect(f, snapshot)
    server = start(f, "ours", "b", "dc2", **TODAY)
    server.call("PUT", "snapshot", snapshot)
    check_signs(f, server, snapshot)


def without_key(f):
    server = start(f, "ours", "a", **TODAY)
    root = record(13, ID="ab", Active=True, RootCert=active_root(server))
    config = record(15, Provider="consul", ClusterID="11111111-2222-3333-4444-555555555555")
    snapshot = archive([root, config, record(31, Key="intention-format")])
    contains(inspect(f, snapshot), NO_KEY)
    contains(server.call("PUT", "snapshot", snapshot).decode(), NO_KEY)
    contains(wait_for("the fault", lambda: faults(server).get("ca-cannot-sign")), "has no key")
    change = {"Provider": "consul", "Config": {}, "ForceWithoutCrossSigning": True}
    server.call("PUT", "connect/ca/configuration", change)
    wait_for("the end of the fault", lambda: "ca-cannot-sign" not in faults(server))


def without_connect(f):
    server = start(f, "ours", "a")
    own = server.call("GET", "snapshot")
    answer = server.call("PUT", "snapshot", (VECTORS / "primary.tar.gz").read_bytes())
    contains(answer.decode(), CONNECT_OFF)
    assert b"proconsul-restore-time" in gzip.decompress(server.call("GET", "snapshot"))
    # A backup of the same cluster begins no grace.
    server.call("PUT", "snapshot", own)
    assert b"proconsul-restore-time" not in gzip.decompress(server.call("GET", "snapshot"))


if __name__ == "__main__":
    run_named_cases(
        {
            "a primary signs under the old root, and awaits its nodes": (recorded_primary,),
            "a secondary signs with its old intermediate": (recorded_secondary,),
            "a CA without its key is reported until it gets one": (without_key,),
            "a restore warns if Connect is off": (without_connect,),
        }
    )
