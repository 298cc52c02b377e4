#!/usr/bin/env python3
"""The last server of a cluster that is being stopped does not wait for a leader."""

import contextlib
import http.client

from harness.cases import run_cases
from harness.settling import settle
from harness.waits import wait_for

PATIENT = {"performance": {"rpc_hold_timeout": "60s"}}


def stops(f):
    """a server without a quorum stops although a client's write waits at it"""
    last, other = (f.server("ours", name, "dc1", expect=2, **PATIENT) for name in "ab")
    client = f.client("ours", "client", "dc1", **PATIENT)
    settle(*f.agents)
    other.kill()
    wait_for("no leader", lambda: client.get("/v1/status/leader") == "")
    with contextlib.closing(http.client.HTTPConnection(client.address, 8500)) as writer:
        writer.request("PUT", "/v1/kv/waits")
        assert not client.put("/v1/kv/waits-too", timeout=1)
        assert last.stop(), "the server does not end"
    assert "cannot wait any longer: process=raftd" not in last.logged(), "raftd has waited"


if __name__ == "__main__":
    run_cases(stops)
