#!/usr/bin/env python3
"""Answers for a token that expires are cached, and none is given after it has expired.

Tokens last for an hour, and the tests move the clocks. After a step, the leader deletes no expired
token for minutes, so only the expiry itself can end an answer.
"""

import contextlib
import signal
from concurrent.futures import ThreadPoolExecutor

from harness import acls, api
from harness.acls import AGENT_MASTER, MASTER, READ_ALL, manage
from harness.agents import Clock
from harness.api import get, metric, put
from harness.cases import run_cases
from harness.clusters import MEASURED
from harness.comparisons import same
from harness.lookups import NOERROR, SERVFAIL, lookup
from harness.settling import settle
from harness.waits import soon, wait_for

SETTINGS = {**acls.settings({"agent_master": AGENT_MASTER}), **MEASURED}
RULES = READ_ALL + ' key_prefix "" { policy = "read" }'
HEALTH, KEY = "health/service/web?", "kv/key?raw"
FOUND = NOERROR, ["192.0.2.7"]
FAILED = SERVFAIL, []
LATER = 2 * 3600
READS = 20


def start(f, make, name, *words, clock_name=None):
    def prepare(agent):
        agent.clock = Clock(agent, f.folder, clock_name or name + ".clock")

    return make("ours", name, "dc1", *words, prepare=prepare, **SETTINGS)


def fill(*agents):
    settle(*agents, token=MASTER)
    acls.expect("ok", agents[0], MASTER, "kv/key", "PUT", 1)
    api.register(agents[0], "web", "192.0.2.7")
    return acls.policy(agents[0], "reader", RULES)


def token(server, policy, ttl="1h"):
    return acls.token(server, policy, ExpirationTTL=ttl)["SecretID"]


def give_dns(agent, secret):
    manage(agent, "PUT", "agent/token/default", {"Token": secret})
    soon(lambda: lookup(agent, "web"), FOUND)


def status(agent, path, secret):
    return get(agent, path, secret).status


def are_hits(servers, succeeds):
    """Return whether most repetitions of a read cost the servers no query."""

    def queries():
        return sum(metric(server, "rpc_query") for server in servers)

    before = queries()
    return all(succeeds() for _ in range(READS)) and queries() - before < READS / 2


def are_cached(servers, agent, paths, secret):
    return all(are_hits(servers, lambda p=p: status(agent, p, secret) == 200) for p in paths)


def reads_hit(server, agent, paths, secret):
    wait_for(f"hits of {paths} at {agent.name}", lambda: are_cached([server], agent, paths, secret))


def at_server(f):
    """a server caches HTTP, shared answers, ?cached of a service and DNS until the expiry"""
    server = start(f, f.server, "s")
    policy = fill(server)
    lasting = acls.token(server, policy)["SecretID"]
    paths = HEALTH, KEY, "catalog/nodes?stale", HEALTH + "cached"
    for move in server.clock.set, server.clock.sleep:
        brief, longer = token(server, policy), token(server, policy, "3h")
        give_dns(server, brief)
        for secret in brief, longer, lasting:
            reads_hit(server, server, paths, secret)
        # The pass of the brief token now leads to an answer that the lasting one has fetched.
        api.register(server, "web", "192.0.2.7", Tags=[brief[:8]])
        for secret in lasting, brief:
            reads_hit(server, server, paths, secret)
        wait_for("hits of DNS", lambda: are_hits([server], lambda: lookup(server, "web") == FOUND))
        move(LATER)
        same(lookup(server, "web"), FAILED)
        for secret, wanted in (brief, 403), (longer, 200), (lasting, 200):
            same([status(server, path, secret) for path in paths], [wanted] * len(paths))


def at_followers(f):
    """both followers cache default and stale reads until the expiry"""
    servers = [start(f, f.server, f"s{n}", 3, clock_name="clock") for n in range(3)]
    brief = token(servers[0], fill(*servers))
    paths = KEY, KEY + "&stale"
    # A leader with followers gives hits only while it has a lease, so it need not count.
    wait_for("hits", lambda: sum(are_cached(servers, one, paths, brief) for one in servers) >= 2)
    servers[0].clock.set(LATER)
    for server in servers:
        for path in paths:
            assert status(server, path, brief) != 200, f"{path} at {server.name}"
            acls.expect(acls.NOT_FOUND, server, brief, path)


def pair(f):
    server, client = start(f, f.server, "s"), start(f, f.client, "c")
    return server, client, fill(server, client)


def server_steps(f):
    """a client's answers end if only the server's clock steps, whatever its own shows"""
    server, client, policy = pair(f)
    client.clock.set(5 * LATER)
    brief, longer = token(server, policy), token(server, policy, "3h")
    forwarded, blocking = "catalog/nodes?", KEY + "&index=1"
    for secret in brief, longer:
        reads_hit(server, client, (forwarded, blocking, HEALTH + "stale"), secret)
    give_dns(client, brief)
    server.clock.set(LATER)
    same([status(client, path, brief) for path in (blocking, forwarded)], [403, 403])
    soon(lambda: lookup(client, "web"), FAILED)
    reads_hit(server, client, (forwarded, blocking, HEALTH + "stale"), longer)

    # Stale reads ask for no confirmation, so it takes the next heartbeat.
    server.clock.set(2 * LATER)
    soon(lambda: status(client, HEALTH + "stale", longer), 403)


@contextlib.contextmanager
def stopped(agent, name):
    pids = [agent.daemon(name)]
    agent.send_signal(signal.SIGSTOP, pids)
    try:
        yield
    finally:
        agent.send_signal(signal.SIGCONT, pids)


def client_sleeps(f):
    """a client's views end if it was suspended, and come back if only its clock was wrong"""
    server, client, policy = pair(f)
    brief, stale = token(server, policy), HEALTH + "stale"
    reads_hit(server, client, [stale], brief)
    client.clock.set(LATER)
    reads_hit(server, client, [stale], brief)

    # A change waits in the client's socket while the token expires.
    with ThreadPoolExecutor() as pool:
        waiting = api.block(pool, client, KEY + "&stale", brief)
        with stopped(client, "catalogd"):
            put(server, "key", "2")
            client.clock.sleep(LATER)
            server.clock.set(LATER)
        assert waiting.result().status != 200

    brief = token(server, policy)
    give_dns(client, brief)
    for secret in brief, MASTER:
        reads_hit(server, client, [stale], secret)
    server.kill()
    soon(lambda: status(client, stale, brief), 200)
    client.clock.sleep(LATER)
    same(lookup(client, "web")[1], [])
    same(status(client, stale, brief), 500)
    soon(lambda: status(client, stale, MASTER), 200)


run_cases(at_server, at_followers, server_steps, client_sleeps)
