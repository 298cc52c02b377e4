#!/usr/bin/env python3
"""A check without a local port fails, and says why."""

import subprocess
import sys

from harness import network
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.tap import Tap
from harness.waits import soon, wait_for

PORTS = "20000-20003"
HUNG = """
import socket, sys
at = "127.0.0.1", 8998
held = [socket.create_server(at), *(socket.create_connection(at) for _ in range(4))]
print("full", flush=True)
sys.stdin.read()
"""


def configure(server, key, value):
    network.run(*server.prefix, "sh", "-c", f"echo {value} >/proc/sys/net/ipv4/ip_local_{key}")


def register(server, target):
    body = {"Name": "web", "Interval": "1s", "Status": "warning", "TCP": target}
    server.call("PUT", "agent/check/register", body)


def status(server):
    return server.call("GET", "agent/checks")["web"]["Status"]


def output(server):
    return server.call("GET", "agent/checks")["web"]["Output"]


def none_free(server):
    """without any free local port, a check fails, and status names the shortage"""
    configure(server, "reserved_ports", PORTS)
    register(server, "127.0.0.1:8999")
    text = "running checks: healthd-prober: no local port is free"
    wait_for("the fault", lambda: text in str(server.call("GET", "agent/status")["Faults"]))
    same(status(server), "critical")
    contains(output(server), "connect: cannot assign requested address")
    contains(output(server), "no local port is free")
    configure(server, "reserved_ports", "")
    wait_for("a refused connection", lambda: "connection refused" in output(server))
    server.call("PUT", "agent/check/deregister/web")


def hung_target(server):
    """a check fails if all local ports are connected to its target"""
    command = [*server.prefix, sys.executable, "-c", HUNG]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as hung:
        same(hung.stdout.readline(), b"full\n")
        register(server, "127.0.0.1:8998")
        soon(lambda: status(server), "critical")


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("local ports", network.can_unshare())
            return
        with Federation(network.Routed(1)) as f:
            server = f.server("ours", "s1", "dc1")
            server.settle()
            configure(server, "port_range", PORTS.replace("-", " "))
            for case in none_free, hung_target:
                tap.test(case.__doc__, case, server)
            f.check_no_crash()


if __name__ == "__main__":
    main()
