#!/usr/bin/env python3
"""An address that a reload adds to retry_join or retry_join_wan is joined, as at a start."""

import socket

from harness.agents import reload
from harness.cases import need_one_machine, run_cases
from harness.clusters import lone_server
from harness.comparisons import contains
from harness.federation import ALIVE
from harness.waits import soon, wait_for

JOINING, FAILED = "(WAN) joining", "Join cluster failed, will retry"


def federated(f, **settings):
    """Returns a server that has joined another datacenter, and the server of that one."""
    first = lone_server(f)
    second = f.server("ours", "s2", "dc2", wan=first, **settings)
    second.wait_for_log("Join cluster completed")
    second.wait_for_path("dc1")
    return second, first


def third_datacenter(f):
    """a federated server joins a third datacenter, but not again if its list only shrinks"""
    server, first = federated(f)
    third = f.server("ours", "s3", "dc3")
    third.settle()
    said = reload(server, retry_join_wan=[first.address, third.address])
    contains(said, "key=retry_join_wan status=applied")
    server.wait_for_path("dc3")
    soon(lambda: server.logged().count("Join cluster completed"), 2)

    reload(server, retry_join_wan=[third.address])
    reload(server, retry_join_wan=[third.host + ":8302"])
    server.wait_for_log(f"{JOINING}: wan_addresses=[{third.host}:8302]")
    assert f"wan_addresses=[{third.address}]" not in server.logged()


def answers_later(f):
    """a new address is tried until it answers, with warnings, and beyond retry_max"""
    server, _ = federated(f, retry_max_wan=2)
    before = server.logged().count(FAILED)
    reload(server, retry_join_wan=[f.network.address(f.first + 2)])
    wait_for("four failures", lambda: server.logged().count(FAILED) >= before + 4)
    third = f.server("ours", "s3", "dc3")
    soon(lambda: third.wan().get("s2.dc2"), ALIVE)


def during_a_join(f):
    """reloads during a join that hangs lead to one more join, of the last list"""
    need_one_machine()
    server, first = federated(f)
    third = f.server("ours", "s3", "dc3")
    third.settle()
    family = socket.AF_INET6 if ":" in first.address else socket.AF_INET
    with socket.create_server((first.address, 8999), family=family) as mute:
        mute.settimeout(90)
        hanging = first.host + ":8999"
        reload(server, retry_join_wan=[first.address, hanging])
        with mute.accept()[0]:
            reload(server, retry_join_wan=[first.host + ":8302"])
            reload(server, retry_join_wan=[third.address])
    server.wait_for_path("dc3")


def client_meets_more(f):
    """a client that knows a server joins an agent that is new in retry_join"""
    server = lone_server(f)
    client = f.client("ours", "c1", "dc1")
    client.settle()
    alone = f.client("ours", "c2", "dc1", retry_join=[])
    soon(lambda: len(alone.call("GET", "agent/members")), 1)
    reload(client, retry_join=[server.address, alone.address])
    alone.settle()


if __name__ == "__main__":
    run_cases(third_datacenter, answers_later, during_a_join, client_meets_more)
