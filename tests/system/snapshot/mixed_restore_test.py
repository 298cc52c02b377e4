#!/usr/bin/env python3
"""Servers of 19.0.0 follow a restore that keeps the enrolled machines, and its backups serve."""

import os
import subprocess

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.enrolled_restores import enroll, is_known, restore, save
from harness.enrollment import MACHINES, MASTER, EnrolledCluster, manage, managed
from harness.programs import ROOT
from harness.settling import settle
from harness.waits import soon, wait_for


def mixed(f):
    """followers of 19.0.0 install the amended snapshot of a backup that they have made"""
    site = EnrolledCluster(f, 3, prepare=lambda agent: setattr(agent, "kind", "earlier"))
    ours, line = site.servers[0], site.token()
    gone = enroll(site, line, "gone")
    managed(ours, "PUT", "kv/color", "old")
    backup = save(f, ours)
    managed(ours, "PUT", "kv/color", "new")
    managed(ours, "DELETE", MACHINES + "/gone")
    late = enroll(site, line, "late")
    ours.stop()
    ours.kind = "ours"
    ours.start()
    settle(*site.servers, token=MASTER)
    node_id = managed(ours, "GET", "agent/self")["Config"]["NodeID"]

    def leads():
        manage(ours, "POST", "operator/raft/transfer-leader?id=" + node_id)
        return site.leader() is ours

    wait_for("the lead of the upgraded server", leads, every=1)
    contains(restore(site.servers[1], backup), "replaced after the snapshot was taken: 1 (gone)")
    for one in site.servers:
        soon(lambda s=one: manage(s, "GET", "kv/color?raw&stale").body, b"old")
        same([is_known(one, m[1]) for m in (gone, late)], [False, True])
        same([m["Name"] for m in managed(one, "GET", MACHINES + "?stale")], ["late"])


if __name__ == "__main__":
    FOLDER = subprocess.check_output([f"{ROOT}/tests/lib/tool", "commit:da7e0f0f"], text=True)
    os.environ["PROCONSUL_EARLIER"] = FOLDER.strip() + "/proconsul"
    run_cases(mixed)
