#!/usr/bin/env python3
"""Facts and warnings that `status` at a server has about the other agents."""

from harness import acls
from harness.agents import reload
from harness.cases import run_cases
from harness.comparisons import same
from harness.conditions import METRICS, command, found, gauges, until, wait_until_cleared
from harness.waits import soon, wait_for

RULES = 'operator = "read" agent_prefix "" { policy = "read" } node "s1" { policy = "read" }'


def last_line(agent):
    return command(agent).stdout.splitlines()[-1]


def clients_leave(f):
    """a server shows the warning of a client, and counts the clients that live or have left"""
    server = f.server("ours", "s1", "dc1", **METRICS)
    first, second = (f.client("ours", name, "dc1") for name in ("c1", "c2"))
    covered = "No fault found. Checked this agent, 1 server (1 voter), "
    soon(lambda: last_line(server), covered + "2 clients and 1 service (none down).")
    reload(first, log_rotate_bytes=9)
    until(server, "node-warns", "c1 reports a warning: restart-awaited")
    soon(lambda: command(server).returncode, 0)
    wait_for("the gauge", lambda: "node-warns" in gauges(server), every=0.5)
    for client in first, second:
        client.cli("leave")
    soon(
        lambda: last_line(server),
        covered + "0 clients and 1 service (none down). 2 nodes have left.",
    )


def hidden_client(f):
    """a token that may not read a client sees none of its warnings"""
    settings = acls.settings({"agent": acls.MASTER})
    server = f.server("ours", "s1", "dc1", **settings)
    f.client("ours", "c1", "dc1", watches=[{"type": "nodes", "args": ["/no/such"]}], **settings)
    until(server, "node-warns", "c1 reports a warning: script-fails", token=acls.MASTER)
    narrow = acls.token(server, acls.policy(server, "narrow", RULES))
    same(found(server, "node-warns", narrow["SecretID"]), [])


def server_without_vote(f):
    """one voter among two servers is a warning, until the other has left"""
    leader = f.server("ours", "s1", "dc1", autopilot={"server_stabilization_time": "10h"})
    leader.settle()
    other = f.client("ours", "s2", "dc1", server=True)
    until(
        leader,
        "no-tolerance",
        "The cluster cannot tolerate another server failure: only 1 of 2 servers is a voter",
    )
    wait_for("the facts", lambda: ", 2 servers (1 voter), " in last_line(leader), every=0.5)
    soon(lambda: command(leader).returncode, 0)
    other.cli("leave")
    wait_until_cleared(leader, "no-tolerance")


if __name__ == "__main__":
    run_cases(clients_leave, hidden_client, server_without_vote)
