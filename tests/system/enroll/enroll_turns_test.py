#!/usr/bin/env python3
"""A repeated `enroll` does the least that suffices, and servers restart one at a time.

system/enroll/enroll_turns_faults_test.py has the cases that wait or measure time."""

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


def edited(s):
    """restart warns of files that were edited and not reloaded"""
    first = s.machines[0]
    first.write("/etc/proconsul.d/own.hcl", 'log_level = "debug"\n')
    contains(first.shell("proconsul restart dnsd"), "the configuration files have changed")
    first.shell("proconsul reload")
    assert "have changed" not in first.shell("proconsul restart dnsd")


def denied(s):
    """a policy that denies the operator's right stays as it is, and the restart works"""
    s.manage('acl policy update -name=backup -rules=\'acl = "write" operator = "deny"\'')
    before = s.manage("acl policy read -meta -name=backup")
    contains(s.machines[0].shell("proconsul restart -in-turn dnsd"), "dnsd: restarted")
    same(s.manage("acl policy read -meta -name=backup"), before)
    same(s.tickets(), [])


def repairs(s):
    """enroll starts a stopped catalogd for its turn, and needs no turn while raftd is stopped"""
    second = s.machines[1]
    for daemon in "catalogd", "raftd":
        second.shell(f"systemctl stop proconsul-{daemon}")
        s.need_restart(second)
        same(s.enroll(second), "restart")
        s.await_voters()
    contains(s.said(second), "while its raftd is down")


def old_policy(s):
    """with the policy of 19.0.0 and HTTPS on loopback, a server waits for one that is down"""
    first, _, third = s.machines
    s.manage("acl policy update -name=backup -rules='acl = \"write\"'")
    policy = s.manage("acl policy read -meta -name=backup")
    third.shell("systemctl stop proconsul.target")
    wait_for("s3 is dropped", lambda: "autopilot removed" in s.manage("status || :"), every=1)
    first.write("/etc/proconsul.d/z.hcl", 'addresses { https = "127.0.0.1" }\n')
    first.shell("proconsul reload; proconsul restart httpd")
    before = first.daemon_pids()

    def refusal():
        said, status = first.shell("proconsul restart -in-turn -timeout=3s dnsd", False)
        return status != 1 or "only 2 of 3 servers are voters" in said

    wait_for("the refusal", refusal)
    same(first.daemon_pids(), before)
    first.shell("rm /etc/proconsul.d/z.hcl; proconsul reload; proconsul restart httpd")
    same(s.manage("acl policy read -meta -name=backup"), policy)


def two_left(s):
    """one of two servers restarts once the third is removed"""
    s.manage("enroll remove s3")
    contains(s.machines[0].shell("proconsul restart -in-turn dnsd"), "dnsd: restarted")


def refused_pair(s):
    """it does so too if its token is refused"""
    first = s.machines[0]
    refused = 'enroll { backup_token = "unknown" }\n'
    first.write("/etc/proconsul.d/z.hcl", refused)
    said = first.shell("proconsul reload; proconsul restart -in-turn dnsd")
    contains(said, "cannot coordinate their restarts")
    contains(said, "dnsd: restarted")


walk(
    alone,
    mistakes,
    edited,
    Servers.grow,
    reloads,
    take_turns,
    by_hand,
    denied,
    repairs,
    old_policy,
    two_left,
    refused_pair,
)
