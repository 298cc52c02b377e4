#!/usr/bin/env python3
"""`consul install` on a bare machine with systemd: install, start, upgrade and undo.

e2e/install.bats has the cases that need no running systemd."""

import json
import re
import tempfile

from harness import network
from harness.bare_machine import BareMachine
from harness.processes import DAEMONS
from harness.tap import Tap

UNITS = "systemctl list-units --plain --no-legend 'proconsul*'"


def boots(machine):
    """a machine boots"""
    machine.prepare()


def installs(machine):
    """install starts nothing, and warns of nothing"""
    said = machine.shell("/root/consul install")
    assert "\n    consul enroll" in said and "Warning" not in said, said
    assert machine.shell(UNITS) == ""
    assert machine.shell("systemctl is-enabled proconsul.target", False)[0] == "disabled"
    assert machine.shell("consul version") == machine.shell("proconsul version")


def starts(machine):
    """the units run the installed copy, and the audit is clean"""
    machine.shell("mv /root/consul /root/zipped; systemctl enable --now proconsul.target")
    machine.eventually("consul kv put kept yes")
    for name, pid in machine.daemon_pids().items():
        assert machine.shell(f"ps -o user:20= {pid}") == "_" + name
        assert machine.shell(f"readlink /proc/{pid}/exe") == "/usr/local/bin/proconsul"
    machine.shell("consul audit")


def repeats(machine):
    """the installed command repeats the installation, and restarts nothing"""
    before = machine.daemon_pids()
    assert "is already installed" in machine.shell("consul install")
    result = json.loads(machine.shell("consul install -format=json 2>/dev/null"))
    assert result == {"Changed": False, "NeedsRestart": False}, result
    assert machine.daemon_pids() == before


def upgrades(machine):
    """a newer file replaces the program, and the commands that it prints restart all daemons"""
    before = machine.daemon_pids()
    said = machine.shell("cd /root; cp zipped consul; echo newer >>consul; ./consul install")
    assert "still runs the previously installed" in said and machine.daemon_pids() == before, said
    machine.shell("\n".join(re.findall(r"(?m)^    (.*)", said)))
    for pid in machine.daemon_pids().values():
        machine.shell(f"cmp /proc/{pid}/exe /root/consul")
    machine.eventually("consul kv get kept")
    machine.shell("consul audit")


def undoes(machine):
    """-undo stops and disables all, and a new installation finds the data"""
    assert "/var/lib/proconsul: the data" in machine.shell("consul install -undo")
    assert machine.shell(UNITS) == ""
    left = machine.shell("ps -eo stat=,comm=,args=")
    assert not re.search("|".join([*DAEMONS, "consul"]), left), left
    assert machine.shell("find /usr/local /etc/systemd -name '*consul*' -newer /root/zipped") == ""
    assert machine.shell("systemctl list-unit-files --no-legend 'proconsul*'", False)[0] == ""
    machine.shell("/root/consul install; systemctl start proconsul.target")
    machine.eventually("consul kv get kept")


def purges(machine):
    """-undo -purge leaves no file"""
    machine.shell("consul install -undo -purge")
    assert machine.shell("find /etc /var/lib /run -name '*consul*' ! -path '/run/systemd/*'") == ""


network.private()
with Tap() as tap, tempfile.TemporaryDirectory(prefix="machine-") as folder:
    one = BareMachine("machine", "127.0.0.1", folder)
    try:
        for step in boots, installs, starts, repeats, upgrades, undoes, purges:
            if not tap.test(step.__doc__, step, one) or not one.first:
                break
    finally:
        one.kill()
