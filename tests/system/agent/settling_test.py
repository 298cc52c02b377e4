#!/usr/bin/env python3
"""What all other tests rely on: settle(), the waits, and Agent.get()."""

from unittest import mock

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.settling import Readiness, settle
from harness.waits import NotYet, Unanswered, soon, wait_for


def failure(function, *arguments):
    try:
        function(*arguments)
    except AssertionError as error:
        return str(error)
    raise AssertionError(f"{function.__name__} has not failed")


def tries(*outcomes):
    return mock.Mock(side_effect=outcomes)


def waits(_):
    """a wait outlasts transient errors and reports the last, but ends at a broken assertion"""
    soon(tries(NotYet("500"), Unanswered("reset", True), ConnectionRefusedError(), 0, 1), 1)
    contains(failure(soon, tries(NotYet("no leader"), 1), 1, -1), "the last try gave <no leader>")
    contains(failure(soon, tries(2, 1), 1, -1), "the result 1; the last try gave <2>")
    same(failure(wait_for, "", tries(AssertionError("a lost write"), True)), "a lost write")
    wait_for("many tries without a pause", tries(*[0] * 1000, 1), 20, every=0)


def reads(f):
    """get() tells a missing key from an error and from a dead agent"""
    server = f.server("ours", "s1", "dc1")
    server.settle()
    same(server.get("/v1/kv/none"), None)
    refused = server.get("/v1/kv/none?dc=other")
    server.kill()
    for got, cause in (refused, "500 b'No path"), (server.get("/v1/kv/none"), "ConnectionRefused"):
        assert not got and got not in (None, [], server.get("/v1/kv/none")), got
        contains(failure(list, got), cause)


def lacking(f):
    """settle() returns the leader, and each of its checks names what is lacking"""
    leader = f.server("ours", "s1", "dc1", autopilot={"server_stabilization_time": "1h"})
    client = f.client("ours", "c1", "dc1")
    same(settle(client, leader), leader)
    same([row["Node"] for row in leader.get("/v1/catalog/nodes")], ["c1", "s1"])

    late = f.server("ours", "s2", "dc1", 0, retry_join=[])
    late.call("GET", "agent/self")
    both = Readiness([leader.address, late.address], "")
    wait_for("the split", lambda: "the leaders are" in failure(both.check_all))
    contains(failure(both.check_members, {"s1", "s2"}), "does not see ['s2'] alive")
    contains(failure(both.check_catalog, leader.address, {"s1", "s2"}), "not have s2 alive")
    lag = both.check_applied, leader.address, [late.address]
    wait_for("the lag", lambda: "has applied 0 of" in failure(*lag))

    wait_for("the join", lambda: late.put("/v1/agent/join/" + leader.address))
    soon(lambda: failure(both.check_all), "['s2'] do not vote")
    late.kill()
    contains(failure(both.check_all), "ConnectionRefused")
    same(settle(client, leader), leader)


if __name__ == "__main__":
    run_cases(waits, reads, lacking)
