#!/usr/bin/env python3
"""A leader that loses only its gossip hands over, and harms no other node."""

from harness import network
from harness.comparisons import same
from harness.conditions import until
from harness.federation import ALIVE, Federation
from harness.settling import settle
from harness.tap import Tap
from harness.waits import wait_for


def failed(agent):
    return {m["Name"] for m in agent.call("GET", "agent/members") if m["Status"] != ALIVE}


def leader_of(servers):
    address = servers[0].call("GET", "status/leader")
    return next((s for s in servers if s.host + ":8300" == address), None)


def gossip_cut(f, agent, verb="add"):
    number = f.agents.index(agent) + 1
    for address in f.network.addresses(number):
        for way in ("iif", f"v{number}"), ("to", address):
            network.run(*network.ip(address), "rule", verb, *way, "dport", "8301", "blackhole")


def health_of(client):
    return wait_for("the checks", lambda: client.call("GET", "health/node/" + client.name))


def lead_give(heir, asked):
    path = "operator/raft/transfer-leader?id=" + heir.call("GET", "agent/self")["Config"]["NodeID"]
    wait_for("the lead goes back", lambda: asked.call("POST", path))


def await_autopilot(server):
    """Wait until autopilot has finished a round, and then another."""

    def index():
        rows = server.call("GET", "operator/autopilot/health")["Servers"]
        return max(row["LastIndex"] for row in rows)

    first = wait_for("a round of autopilot", index)
    server.wait_for_path("dc1")
    wait_for("the next round", lambda: index() > first)


def check_grace_is_kept(f, old, client):
    """The failure that the former leader once saw must not end a later grace."""
    gossip_cut(f, old, "del")
    for agent in f.agents:
        old.put("/v1/agent/join/" + agent.address)
    leader = settle(*f.agents)
    assert client.stop(limit=60)
    wait_for("only the client has failed", lambda: failed(old) == {client.name})
    if leader is not old:
        lead_give(old, leader)
    await_autopilot(old)
    (check,) = wait_for("the checks", lambda: old.call("GET", "health/node/" + client.name))
    same(check["Status"], "passing")


def hands_over(f):
    servers = [f.server("ours", name, "dc1", expect=3) for name in "abc"]
    client = f.client("ours", "client", "dc1", restart_grace="10m")
    settle(*f.agents)
    old = wait_for("a leader", lambda: leader_of(servers))
    before = health_of(client)
    gossip_cut(f, old)
    wait_for("all fail at the former leader", lambda: len(failed(old)) == 3)
    same(health_of(client), before)
    wait_for("another leader", lambda: leader_of(servers) not in (old, None))

    # Now the server begins to lead with members that have failed already.
    lead_give(old, client)
    wait_for("another leader", lambda: leader_of([old, *servers]) not in (old, None))
    same(health_of(client), before)
    same(len(wait_for("the voters", lambda: client.call("GET", "status/peers"))), 3)
    other = next(s for s in servers if s is not old)
    until(other, "server-impaired", old.name + " is not fully working: .* not gossip from .*")
    check_grace_is_kept(f, old, client)
    f.check_no_crash()


def main():
    network.private()
    with Tap() as tap:
        name = "a leader without gossip hands over, fails no client, and stays a voter"
        if not network.is_private():
            tap.skip(name, network.can_unshare())
            return
        with Federation(network.Routed(4)) as f:
            tap.test(name, hands_over, f)


if __name__ == "__main__":
    main()
