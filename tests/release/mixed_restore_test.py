#!/usr/bin/env python3
"""Servers of 19.0.0 follow a restore that keeps the enrolled machines, and its backups serve."""

import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))

from acls import soon
from agents import ROOT, wait_for
from enroll_restore_test import MACHINES, enroll, is_known, restore, save
from enrolling import MASTER, Site, manage, managed
from federation import contains, same
from fixture import run_cases
from settling import settle


def mixed(f):
    """followers of 19.0.0 install the amended snapshot of a backup that they have made"""
    site = Site(f, 3, prepare=lambda agent: setattr(agent, "kind", "earlier"))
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
    contains(restore(site.servers[1], backup), "removed or replaced since: 1 (gone)")
    for one in site.servers:
        soon(lambda s=one: manage(s, "GET", "kv/color?raw&stale").body, b"old")
        same([is_known(one, m[1]) for m in (gone, late)], [False, True])
        same([m["Name"] for m in managed(one, "GET", MACHINES + "?stale")], ["late"])


if __name__ == "__main__":
    FOLDER = subprocess.check_output([f"{ROOT}/tests/lib/tool", "commit:da7e0f0f"], text=True)
    os.environ["PROCONSUL_EARLIER"] = FOLDER.strip() + "/proconsul"
    run_cases(mixed)
