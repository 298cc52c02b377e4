#!/usr/bin/env python3
"""A change that an agent could not send without a leader reaches the catalog afterwards."""

import contextlib

from harness import network
from harness.acls import manage
from harness.api import get, has_leader
from harness.cases import run_in_order
from harness.clusters import SecuredCluster, compare_now, lagging
from harness.comparisons import same
from harness.federation import Federation
from harness.processes import restart_daemon
from harness.tap import Tap
from harness.waits import soon, wait_for

# The regular comparison would mend the catalog too, but only after a minute or more.
SOONER_THAN_REGULAR_S = 40


def status_at(server, service):
    return [check["Status"] for check in get(server, f"health/checks/{service}?stale").json()]


def fail_unseen(stage, service, after_failure):
    """A check passes and fails again at a server that gets no entries from the leader."""
    agent, leader = stage.follower(), stage.leader()
    manage(agent, "PUT", "agent/service/register", {"Name": service, "Check": {"TTL": "1h"}})
    compare_now(*stage.servers)
    with lagging(stage, agent):
        manage(agent, "PUT", "agent/check/pass/service:" + service)
        same(status_at(leader, service), ["passing"])
        wait_for("the loss of the leader", lambda: not has_leader(get(agent, "kv/ready?stale")))
        same(status_at(agent, service), ["critical"])
        with logging_anew(agent, "failed to sync changes"):
            manage(agent, "PUT", "agent/check/fail/service:" + service)
        # Only a comparison with the leader fails here.
        with logging_anew(agent, "failed to sync remote state"):
            after_failure(agent)
    soon(lambda: status_at(stage.leader(), service), ["critical"], SOONER_THAN_REGULAR_S)


@contextlib.contextmanager
def logging_anew(agent, text):
    count = agent.logged().count(text)
    yield
    wait_for(text, lambda: agent.logged().count(text) > count, SOONER_THAN_REGULAR_S)


def outdated_catalog(stage):
    """a check that fails is sent, although the outdated catalog of its agent has it as failed"""
    fail_unseen(stage, "web", lambda _: None)


def restarted_healthd(stage):
    """also if healthd restarts meanwhile"""
    fail_unseen(stage, "db", lambda agent: restart_daemon(agent, "healthd"))


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("changes without a leader", network.can_unshare())
            return
        with Federation(network.Routed(3)) as f:
            run_in_order(tap, f, [outdated_catalog, restarted_healthd], SecuredCluster(f))


if __name__ == "__main__":
    main()
