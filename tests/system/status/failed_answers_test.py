#!/usr/bin/env python3
"""`status` judges what callers get: the share of failed answers, and the health of the nodes."""

import contextlib
import json
import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from harness import acls, network
from harness.acls import MASTER, manage
from harness.api import attempt
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import METRICS, command, found, kinds, until, wait_until_cleared
from harness.last_line import is_calm
from harness.lookups import NOERROR, NXDOMAIN, resolve
from harness.settling import settle
from harness.tap import Skip
from harness.waits import soon, wait_for

SHARE = r"( \(\d+ of \d+ attempts in the last minute\))?"
UNKNOWN = "11111111-2222-3333-4444-555555555555"
READ_ALL = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'


def work_until(work, agent, kind, pattern):
    """Repeat the work until `status` at the agent has a condition that matches."""

    def is_reported():
        work()
        return any(re.fullmatch(pattern, text) for text in found(agent, kind))

    try:
        wait_for("", is_reported, 150, 1)
    except AssertionError:
        raise AssertionError(f"wanted {pattern}, got {command(agent).stdout}") from None


def work_until_well(work, *agents):
    def are_well():
        work()
        return all(is_calm(command(agent).stdout) for agent in agents)

    wait_for("all is well", are_well, 150, 1)


def ratio(agent, duty):
    text = agent.call("GET", "agent/metrics?format=prometheus").decode()
    row = re.search(rf'(?m)^consul_proconsul_duty_failed_ratio{{.*duty="{duty}"}} (.*)$', text)
    return row and float(row[1])


@contextlib.contextmanager
def firewall(agent, port):
    """Drop the packets to one port of an agent."""
    if not network.is_private():
        raise Skip("needs root")
    table, ip = "inet " + agent.name, "ip6" if ":" in agent.address else "ip"
    lines = [
        f"add table {table}",
        f"add chain {table} guard {{ type filter hook input priority 0; }}",
        f"add rule {table} guard {ip} daddr {agent.address} th dport {port} drop",
    ]
    machine = network.machine_with(agent.address) if network.FAMILY == "both" else ()
    network.run(*machine, "nft", "\n".join(lines))
    try:
        yield
    finally:
        network.run(*machine, "nft", "delete table " + table)


def code_of(agent, service):
    return resolve(agent.address, service + ".service.consul")[0]


def with_dns_policy(f, rules):
    """Returns a server, a client whose default token has these rules, and their policy."""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    acls.expect("ok", server, MASTER, "kv/ready", "PUT", 1)
    policy = acls.policy(server, "dns", rules)
    secret = acls.token(server, policy)["SecretID"]
    client = f.client("ours", "c1", "dc1", **acls.settings({"default": secret}))
    settle(server, client, token=MASTER)
    return server, client, policy


def dns_policy_is_deleted(f):
    """DNS that the agent's own token has emptied is a warning, there and at the server"""
    server, client, policy = with_dns_policy(f, READ_ALL)
    soon(lambda: code_of(client, "consul"), NOERROR)
    manage(server, "DELETE", "acl/policy/" + policy["ID"])
    cause = (
        "answers are empty, because the token acl.tokens.default is not allowed to read any node"
    )
    pattern = f"c1 has problems with a task: answering DNS: {cause}{SHARE}"

    def work():
        """An answer that needs no token must not hide the warning."""
        code_of(client, "consul")
        same(resolve(client.address, "7f000001.addr.dc1.consul")[0], NOERROR)

    work_until(work, client, "duty-falters", pattern)
    same(command(client).returncode, 0)
    work_until(work, server, "node-in-trouble", "c1 reports faults: duty-falters")
    manage(client, "PUT", "agent/token/default", {"Token": MASTER})
    work_until_well(lambda: code_of(client, "consul"), client, server)


def default_token_is_empty(f):
    """reads that a default token without rights has emptied are a warning"""
    _, client, _ = with_dns_policy(f, "")

    def work():
        same(client.call("GET", "health/service/consul"), [])

    pattern = (
        f"c1 has problems with a task: answering HTTP reads: .*default has no permissions{SHARE}"
    )
    work_until(work, client, "duty-falters", pattern)
    same(command(client).returncode, 0)


def default_token_is_gone(f):
    """an unknown token is a fault if the agent has supplied it, but not if the caller has"""
    server, client, _ = with_dns_policy(f, READ_ALL)
    manage(client, "PUT", "agent/token/default", {"Token": UNKNOWN})

    def work():
        attempt(client, "PUT", "kv/a?token=" + UNKNOWN)
        attempt(client, "GET", "kv/a")
        attempt(server, "GET", "kv/a")

    pattern = f"c1 has a failing task: answering HTTP reads: .*default does not exist{SHARE}"
    work_until(work, client, "duty-fails", pattern)
    contains(command(client, "-format=json").stdout, "a valid token")
    work_until(work, server, "node-in-trouble", "c1 reports faults: duty-fails")
    assert "answering HTTP writes" not in client.logged()
    assert "answering HTTP reads" not in server.logged()
    manage(client, "PUT", "agent/token/default", {"Token": MASTER})
    work_until_well(work, client, server)


def recursor_refuses(f):
    """errors of a client's recursor are a warning, there and at the server"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "c1", "dc1", recursors=[server.host + ":8600"])
    client.settle()

    def work():
        resolve(client.address, "outside.invalid")

    work_until(
        work,
        client,
        "duty-falters",
        "c1 has problems with a task: forwarding DNS queries to the recursors: .+",
    )
    work_until(work, server, "node-in-trouble", "c1 reports faults: duty-falters")
    for agent in client, server:
        wait_for("no fault", lambda agent=agent: command(agent).returncode == 0)


def hidden_on_purpose(f):
    """a hidden service is no fault, and DNS without any token is only a warning"""
    rules = 'node_prefix "" { policy = "read" } service "web" { policy = "read" }'
    server, client, _ = with_dns_policy(f, rules)

    def work():
        for agent in client, server:
            same(code_of(agent, "consul"), NXDOMAIN)
            attempt(agent, "GET", "kv/denied")

    cause = "answers are empty, because the anonymous token is not allowed to read any node"
    work_until(
        work, server, "duty-falters", f"s1 has problems with a task: answering DNS: {cause}{SHARE}"
    )
    end = time.monotonic() + 6  # the client would follow the server within a few pulses
    wait_for("more questions", lambda: work() or time.monotonic() > end, every=0.5)
    same(command(server).returncode, 0)
    assert "Condition raised" not in client.logged()


def datacenter_is_unreachable(f):
    """reads of another datacenter that fail among good ones are a fault, and have a metric"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "c1", "dc1", **METRICS)
    far = f.server("ours", "far", "dc2", wan=server)
    client.wait_for_path("dc2")

    def work():
        attempt(client, "GET", "kv/ready?dc=dc2")
        client.dig("+tries=1", "+time=2", "consul.service.dc2.consul")
        client.call("GET", "catalog/nodes")
        same(code_of(client, "consul"), NOERROR)

    far.kill()
    for duty in "HTTP reads", "DNS":
        share = r"\(\d+ of \d+ attempts in the last minute\)"
        pattern = f"c1 has a failing task: answering {duty}: .+ {share}"
        work_until(work, client, "duty-fails", pattern)
    work_until(work, server, "duty-fails", "s1 has a failing task: answering other agents: .+")
    same(command(client).returncode, 1)
    assert "token" not in command(client).stdout
    assert 0.05 < ratio(client, "http_read") < 0.9, ratio(client, "http_read")
    far.start()
    work_until_well(work, client, server)


def late_answers(f):
    """answers that keep coming late are a warning, at the client and at its server"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "c1", "dc1")
    client.settle()
    raftd = server.daemon("raftd")

    def work():
        with ThreadPoolExecutor(1) as pool:
            server.send_signal(signal.SIGSTOP, [raftd])
            write = pool.submit(client.call, "PUT", "kv/a", "late")
            time.sleep(2.5)
            server.send_signal(signal.SIGCONT, [raftd])
            write.result()

    pattern = (
        "c1 has problems with a task: answering HTTP writes: "
        f"the servers take more than 2 s .*{SHARE}"
    )
    work_until(work, client, "duty-falters", pattern)
    work_until(work, server, "node-in-trouble", "c1 reports faults: duty-falters")
    for agent in client, server:
        wait_for("no fault", lambda agent=agent: command(agent).returncode == 0)


def behind_a_firewall(f):
    """a client that others cannot reach names its address and port, and so does the leader"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "walled", "dc1")
    client.settle()
    port = re.escape(client.host) + ":8301"
    with firewall(client, 8301):
        cause = f"other agents cannot reach {port}, and have declared this node failed{SHARE}"
        until(client, "duty-fails", "walled .* task: staying reachable for other agents: " + cause)
        until(server, "node-flaps", f"walled keeps failing and recovering: no answer from {port}")
    client.cli("join", server.address)
    wait_until_cleared(client, "duty-fails")


def many_nodes_fail(f):
    """one failed node is only counted, and two of four are a warning until they are replaced"""
    server = f.server("ours", "s1", "dc1")
    survivor = f.client("ours", "c", "dc1")
    survivor.settle()
    clients = [f.client("ours", f"c{n}", "dc1") for n in range(2)]
    settle(server, survivor, *clients)
    clients[0].kill()
    wait_for("the count", lambda: command(server).stdout.endswith(" 1 node has failed.\n"))
    soon(lambda: is_calm(command(server).stdout), True)
    contains(command(server).stdout, "\nFailed nodes: c0\n")
    clients[1].kill()
    until(server, "nodes-failed", "Many nodes have failed: 2 of 4 nodes")
    soon(lambda: (command(server).returncode, kinds(server)), (0, ["nodes-failed"]))
    same(json.loads(command(server, "-format=json").stdout)["FailedNodes"], 2)
    f.client("ours", "new", "dc1")
    wait_until_cleared(server, "nodes-failed")


if __name__ == "__main__":
    run_cases(
        datacenter_is_unreachable,
        behind_a_firewall,
        dns_policy_is_deleted,
        late_answers,
        hidden_on_purpose,
        default_token_is_empty,
        default_token_is_gone,
        recursor_refuses,
        many_nodes_fail,
    )
