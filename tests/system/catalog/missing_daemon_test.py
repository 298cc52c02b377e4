#!/usr/bin/env python3
"""A node fails serfHealth while healthd, catalogd or raftd is missing."""

import json
import os
import signal
import subprocess
from contextlib import contextmanager

from harness.agents import Cluster
from harness.clusters import started
from harness.network import Loopback
from harness.programs import OURS, need_real
from harness.tap import Tap
from harness.waits import wait_for

NETWORK = Loopback()
ALIVE = 1


def running(kind, servers):
    cluster = Cluster(kind, NETWORK, servers, 1, client_kind="ours")
    for agent in cluster.agents:
        if agent.kind == "ours":
            agent.flags.append('-hcl=missing_daemon_grace="3s"')
    return started(cluster)


@contextmanager
def without(agent, *daemons):
    """The launcher is stopped, so that it restarts nothing."""
    agent.send_signal(signal.SIGSTOP, [agent.process.pid])
    for daemon in daemons:
        os.kill(agent.daemon(daemon), signal.SIGKILL)
    try:
        yield
    finally:
        os.kill(agent.process.pid, signal.SIGCONT)


def wait_for_health(asked, node, status, words=""):
    def is_so():
        rows = asked.get(f"/v1/health/node/{node.name}") or []
        return any(
            (row["CheckID"], row["Status"]) == ("serfHealth", status) and words in row["Output"]
            for row in rows
        )

    wait_for(f"{node.name} is {status}: {words}", is_so, every=0.2)


def member(asked, node):
    return next(m for m in asked.get("/v1/agent/members") if m["Name"] == node.name)


def hold_lock(asked, node):
    wait_for_health(asked, node, "passing")
    body = json.dumps({"Node": node.name, "LockDelay": "1ms"})
    session = asked.ask("PUT", "/v1/session/create", body).json()["ID"]
    assert asked.put(f"/v1/kv/{node.name}?acquire={session}")


def has_lock(asked, node):
    return "Session" in wait_for("the key", lambda: asked.get(f"/v1/kv/{node.name}"))[0]


def client_lacks_healthd(cluster):
    server, client = cluster.wait_for_leader(), cluster.clients[0]
    healthy = "/v1/health/service/web?passing"
    assert client.put("/v1/agent/service/register", '{"Name": "web"}')
    hold_lock(server, client)
    wait_for("the instance", lambda: server.get(healthy))
    with without(client, "healthd"):
        wait_for_health(server, client, "critical", "Agent runs without healthd,")
        assert server.get(healthy) == []
        assert not has_lock(server, client)
        assert member(server, client)["Status"] == ALIVE
    wait_for("the instance", lambda: server.get(healthy))
    assert "missing" not in member(server, client)["Tags"]


def only_some_daemons_count(cluster):
    leader, client = cluster.wait_for_leader(), cluster.clients[0]
    follower, other = (s for s in cluster.servers if s is not leader)
    hold_lock(leader, other)
    with without(other, "httpd", "dnsd"), without(client, "raftd"), without(follower, "catalogd"):
        wait_for_health(leader, client, "critical", "Agent runs without raftd,")
        wait_for_health(leader, follower, "critical", "Agent runs without catalogd,")
        assert member(leader, follower)["Status"] == ALIVE
        assert len(leader.get("/v1/status/peers")) == 3
    for node in (client, follower):
        wait_for_health(leader, node, "passing")
    assert has_lock(leader, other)


def negative_grace_is_refused():
    command = [OURS, "agent", "-dev", '-hcl=missing_daemon_grace="-1s"']
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert "missing_daemon_grace cannot be negative" in done.stdout + done.stderr


def client_fails_under_consul():
    need_real()
    with running("real", 1) as cluster:
        server, client = cluster.agents
        hold_lock(server, client)
        with without(client, "healthd"):
            wait_for_health(server, client, "critical", "Agent not live")
            assert not has_lock(server, client)
            assert client.put("/v1/kv/still/served")
        wait_for_health(server, client, "passing")


if __name__ == "__main__":
    with Tap() as tap:
        with running("ours", 3) as ours:
            tap.test("without healthd a client loses its lock", client_lacks_healthd, ours)
            tap.test("raftd and catalogd count, httpd and dnsd not", only_some_daemons_count, ours)
        tap.test("a negative grace period is refused", negative_grace_is_refused)
        tap.test("under Consul's servers a client fails in gossip", client_fails_under_consul)
