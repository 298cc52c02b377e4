#!/usr/bin/env python3
"""Runs a part of restarts_test.py under systemd, and restarts a whole client there."""

import re
import sys
from pathlib import Path

from harness import acls, restarts
from harness.grace import Holder
from harness.programs import ROOT
from harness.supervisors import run
from harness.waits import wait_for


def systemctl(stage, *words):
    return run(*stage.client.inside(), "systemctl", *words).stdout


def restart_keeps_and_stop_leaves(stage, unit):
    holder = Holder(stage.client, stage.servers[1], acls.MASTER)
    systemctl(stage, "restart", unit)
    holder.wait_for_return()
    assert holder.has_lock(), "the lock is lost"
    systemctl(stage, "stop", unit)
    holder.wait_for_removal()
    wait_for("the server hears of the leave", lambda: holder.status() == "left")
    wait_for("the end of all units", lambda: not systemctl(stage, "list-jobs", "--no-legend"))


def consul_service(stage):
    """The shipped unit runs the same agent, with its files and its users."""
    text = Path(ROOT, "systemd/consul/consul.service").read_text()
    text = re.sub(r"(?m)^(User|Group|ConditionFileNotEmpty)=.*\n", "", text)
    text = text.replace("bin/consul", "bin/proconsul").replace("/consul.d", "/proconsul.d")
    (stage.client.root / "etc/systemd/system/consul.service").write_text(text)
    systemctl(stage, "daemon-reload")
    systemctl(stage, "start", "consul.service")
    stage.until("a leader", stage.client, "catalog/nodes")
    restart_keeps_and_stop_leaves(stage, "consul.service")


def whole_agent(tap, stage):
    name = "systemctl restart keeps services and locks, and stop leaves: "
    tap.test(name + "the target", restart_keeps_and_stop_leaves, stage, "proconsul.target")
    tap.test(name + "consul.service", consul_service, stage)


if __name__ == "__main__":
    restarts.main(["--supervisor=systemd", *sys.argv[1:]], whole_agent)
