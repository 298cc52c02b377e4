#!/usr/bin/env python3
"""A repeated `enroll join` brings the present gossip key to an agent that runs under systemd."""

import re

from harness.comparisons import same
from harness.turns import Servers, walk
from harness.waits import wait_for

SERF = "/var/lib/proconsul/serf"


def common_key(s):
    """Returns the key that all members of both pools have, or None."""
    keys = re.findall(r"(\S{43}=) \[3/3\]", s.manage("keyring -list || :"))
    return keys[0] if len(keys) == 2 else None


def missed_change(s):
    """an agent that has missed a change of the key joins again, and restarts only gossipd"""
    third = s.machines[2]
    old, new = wait_for("the old key", lambda: common_key(s)), s.manage("keygen")
    third.shell(f"cp -a {SERF} /root")
    for flag in f"-install={new}", f"-use={new}", f"-remove={old}":
        s.manage("keyring " + flag)
    third.shell(f"""systemctl stop proconsul-gossipd
        rm {SERF}/*; cp -a /root/serf/* {SERF}; systemctl start proconsul-gossipd""")
    before = third.daemon_pids()
    same(s.enroll(third), "restart")
    same([name for name, pid in third.daemon_pids().items() if pid != before[name]], ["gossipd"])
    wait_for("the new key", lambda: common_key(s) == new)


walk(Servers.grow, missed_change)
