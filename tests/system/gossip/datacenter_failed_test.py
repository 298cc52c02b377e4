#!/usr/bin/env python3
"""`status` warns of a datacenter that has failed."""

from harness.cases import run_cases
from harness.comparisons import same
from harness.conditions import METRICS, found, gauges, is_content, wait_until_cleared
from harness.waits import soon, wait_for

KIND = "datacenter-failed"
QUICK = {"probe_interval": "1s", "probe_timeout": "500ms", "suspicion_mult": 2}


def fails(f):
    """a failed datacenter is a warning until it is removed, and one that has left is none"""
    a = f.server("ours", "a", "dc1", gossip_wan=QUICK, **METRICS)
    b, c = (f.server("ours", name, dc, wan=a) for name, dc in (("b", "dc2"), ("c", "dc3")))
    for dc in "dc2", "dc3":
        a.wait_for_path(dc)
    c.cli("leave")
    soon(lambda: a.get("/v1/catalog/datacenters"), ["dc1", "dc2"])
    b.kill()
    wait_for("the gauge", lambda: KIND in gauges(a), 180, 1)
    text = "a cannot reach a datacenter: no server of dc2 is alive in the WAN pool"
    same(found(a, KIND), [text])
    is_content(a)
    a.cli("force-leave", "-prune", "b.dc2")
    wait_until_cleared(a, KIND)


run_cases(fails)
