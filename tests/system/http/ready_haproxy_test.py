#!/usr/bin/env python3
"""/v1/status/ready behind HAProxy, without a method in its configuration."""

import csv
import socket
import subprocess
from pathlib import Path

from harness import balancer
from harness.cases import run_cases
from harness.federation import QUICK_ELECTIONS
from harness.waits import soon

HAPROXY = """
global
    stats socket {socket}
backend consul
    timeout connect 5s
    timeout server 5s
    option httpchk /v1/status/ready
    server s1 {address}:8500 check inter 200ms
frontend unused
    bind {socket}.front
    timeout client 5s
"""


def haproxy(f):
    """HAProxy's default probe, which sends OPTIONS, sees whether there is a leader"""
    first = f.server("ours", "s1", "dc1", 2, performance=QUICK_ELECTIONS)
    control = Path(f.folder, "haproxy.sock")
    file = Path(f.folder, "haproxy.cfg")
    file.write_text(HAPROXY.format(socket=control, address=first.address))

    def last_probe():
        with socket.socket(socket.AF_UNIX) as link:
            if link.connect_ex(str(control)) != 0:
                return None
            link.sendall(b"show stat -1 4 -1\n")
            return next(csv.DictReader(link.makefile()))["check_code"]

    with subprocess.Popen([*balancer.haproxy_program(), "-db", "-n", "50", "-f", file]) as process:
        try:
            soon(last_probe, "503")
            f.server("ours", "s2", "dc1", 2, performance=QUICK_ELECTIONS)
            soon(last_probe, "200")
        finally:
            process.kill()


run_cases(haproxy)
