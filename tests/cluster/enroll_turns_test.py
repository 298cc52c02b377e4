#!/usr/bin/env python3
"""A repeated `enroll` does the least that suffices, and servers restart one at a time.

release/enroll_turns_faults_test.py has the cases that wait or measure time."""

from itertools import pairwise

from harness.comparisons import contains, same
from harness.turns import Servers, walk
from harness.waits import wait_for

TIMES = "systemctl show --value -p {}TimestampMonotonic proconsul-raftd"


def alone(s):
    """a single server restarts without waiting, and only the daemon that needs it"""
    first = s.machines[0]
    before = first.daemon_pids()
    same(s.enroll(first, "-host=consul.example"), "restart")
    same([name for name, pid in first.daemon_pids().items() if pid != before[name]], ["catalogd"])


def mistakes(s):
    """refused files restart nothing, and starting a stopped daemon counts as an action"""
    first = s.machines[0]
    before, own = first.daemon_pids(), first.path("/etc/proconsul.d/own.hcl")
    own.write_text('service { name = "x" check { args = ["true"] interval = "10s" } }')
    same(s.enroll(first), "manual")
    contains(s.said(first), "Scripts are disabled")
    own.unlink()
    first.shell("proconsul reload")
    same(first.daemon_pids(), before)
    first.shell("systemctl stop proconsul-dnsd")
    same(s.enroll(first), "start")


def reloads(s):
    """a longer list of servers is reloaded, and the next run does nothing"""
    before = s.pids()
    same(s.at_once(s.enroll)[:2], ["reload"] * 2)
    same(s.at_once(s.enroll), ["none"] * 3)
    same(s.pids(), before)


def take_turns(s):
    """servers that all need a restart are never down together, even after a reload by hand"""
    s.need_restart(*s.machines)
    s.machines[1].shell("proconsul reload")
    same(s.at_once(s.enroll), ["restart"] * 3)
    gaps = sorted(
        [int(machine.shell(TIMES.format(event))) for event in ("ActiveExit", "ActiveEnter")]
        for machine in s.machines
    )
    assert all(0 < one[0] < one[1] < other[0] for one, other in pairwise(gaps)), gaps
    same(s.tickets(), [])
    same(s.at_once(s.enroll), ["none"] * 3)


def by_hand(s):
    """restart -in-turn waits for an older ticket, unless that is the server's own"""
    _, second, third = s.machines
    s.manage(
        "acl token create -local -service-identity=x -description='Turn to restart the server s3'"
    )
    before = second.daemon_pids()
    said, status = second.shell("proconsul restart -in-turn -timeout=1s", False)
    contains(said, "Nothing was restarted")
    same((status, second.daemon_pids()), (1, before))
    contains(third.shell("proconsul restart -in-turn raftd"), "raftd: restarted")
    same(s.tickets(), [])


def old_policy(s):
    """with the policy of 19.0.0, a server still does not restart while another is down"""
    first, _, third = s.machines
    s.manage("acl policy update -name=backup -rules='acl = \"write\"'")
    third.shell("systemctl stop proconsul.target")
    wait_for("s3 is dropped", lambda: "autopilot dropped" in s.manage("status || :"), every=1)
    before = first.daemon_pids()
    said, status = first.shell("proconsul restart -in-turn -timeout=8s dnsd", False)
    contains(said, "now has operator:read")
    contains(said, "only 2 of 3 servers have a vote")
    same((status, first.daemon_pids()), (1, before))


def two_left(s):
    """one of two servers restarts once the third is removed"""
    s.manage("enroll remove s3")
    contains(s.machines[0].shell("proconsul restart -in-turn dnsd"), "dnsd: restarted")


walk(alone, mistakes, Servers.grow, reloads, take_turns, by_hand, old_policy, two_left)
