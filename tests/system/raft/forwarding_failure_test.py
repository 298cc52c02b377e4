#!/usr/bin/env python3
"""A client whose server answers, but cannot pass its calls on, turns to another server."""

import contextlib
import os
import signal
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from harness import delay, network
from harness.api import has_leader, key_set
from harness.comparisons import contains, same
from harness.federation import NO_PATH, UNREACHABLE, Federation
from harness.tap import Skip, Tap
from harness.waits import wait_for

MOVED = "RPC requests through one server keep failing"
GIVEN_UP = "the server does not answer"
# It takes 3 s on an idle machine. A call that is stuck would fail after 30 s.
LIMIT = 25


def timed(what, test):
    begun = time.monotonic()
    wait_for(what, test, LIMIT, 0.1)
    print(f"# {what} after {time.monotonic() - begun:.1f} s", flush=True)


@contextlib.contextmanager
def rules(inside, match, targets, *action):
    """Apply an action of `ip rule` to packets for port 8300 of the targets."""

    def change(verb):
        for target in targets:
            rule = (*match, "to", target.address, "ipproto", "tcp", "dport", "8300", *action)
            network.run(*inside, *network.ip(target.address), "rule", verb, *rule)

    change("add")
    try:
        yield
    finally:
        change("del")


def dropped(source, *targets):
    """Packets are lost on the way, on old and new connections."""
    return rules((), ("iif", f"v{network.NUMBERS[source.address]}"), targets, "blackhole")


def delayed(source, *targets, seconds):
    """Packets arrive late, on old and new connections. A test file may do this once."""
    if not delay.is_possible():
        raise Skip("needs /dev/net/tun")
    delay.table_start([target.address for target in targets], seconds)
    match = ("iif", f"v{network.NUMBERS[source.address]}")
    return rules((), match, targets, "lookup", delay.TABLE)


def rejected(source, *targets):
    """New connections fail at once."""
    return rules(source.prefix, (), targets, "prohibit")


def attach(servers, client):
    """Restart the client so that it uses a follower. Returns that, and the leader."""
    leader = client.settle()
    follower = next(s for s in servers if s is not leader)
    follower.wait_for_path("dc1")
    client.kill()
    with rejected(client, *(s for s in servers if s is not follower)):
        client.start()
        client.settle()
        client.wait_for_path("dc1")
    return follower, leader


def writes(client):
    return client.put("/v1/kv/a", b"1", timeout=1.5)


def leader_is_lost(servers, client):
    follower, leader = attach(servers, client)
    session = client.call("PUT", "session/create", {"TTL": "30s", "Checks": []})["ID"]

    def check_is(status):
        return any(c["CheckID"] == "t" for c in leader.call("GET", "health/state/" + status))

    client.call("PUT", "agent/check/register", {"Name": "t", "TTL": "1h", "Status": "passing"})
    wait_for("the check is in the catalog", lambda: check_is("passing"))
    before = len(client.logged())
    with dropped(follower, leader), ThreadPoolExecutor() as pool:
        pool.submit(client.put, "/v1/agent/check/fail/t", timeout=LIMIT)
        renewed = pool.submit(client.put, "/v1/session/renew/" + session, timeout=LIMIT)
        stuck = pool.submit(client.ask, "PUT", "/v1/session/create", '{"Name":"x"}', 40)
        timed("a write", lambda: writes(client))
        assert renewed.result(), "the renewal has not followed the client"
        timed("the check's result", lambda: check_is("critical"))
        stuck.result()
    # The result has not waited until the client gave up its other writes.
    wait_for("the log has the result", lambda: "Synced check" in client.logged()[before:])
    contains(client.logged()[before:].partition(GIVEN_UP)[0], "Synced check")
    client.call("PUT", "agent/check/deregister/t")
    follower.wait_for_path("dc1")
    assert sum(s["Name"] == "x" for s in leader.call("GET", "session/list")) <= 1


def nobody_calls_leader(servers, client):
    _, leader = attach(servers, client)
    question = ("+short", "s1.node.consul", network.record_type(servers[0].address))
    viewed, forwarded = "/v1/kv/b?stale&raw", "/v1/catalog/nodes?stale&near=s1"

    def read(path):
        # A confirmation that is stuck would fail after 12 s.
        answer = client.ask("GET", path, timeout=10)
        same(answer.status, 200)
        return answer

    wait_for("a view", lambda: client.dig(*question) == servers[0].address)
    for number, paths in enumerate([(viewed, forwarded), (forwarded, viewed)]):
        # A transaction counts as a write both to keys and to the catalog.
        write = [key_set("b", b"%d" % number)]
        wait_for("a write", lambda write=write: client.call("PUT", "txn", write))
        with contextlib.ExitStack() as faults:
            for agent in {client, *servers} - {leader}:
                faults.enter_context(dropped(agent, leader))
            answers = {path: read(path) for path in paths}
            assert answers[viewed].body == b"%d" % number or not has_leader(answers[viewed])
            same(client.dig(*question), servers[0].address)
        wait_for("the leader is known again", lambda: has_leader(read(viewed)))


def leader_cannot_be_dialled(servers, client):
    follower, _ = attach(servers, client)
    others = [s for s in servers if s is not follower]

    def is_turned_away():
        # A call reports the error of the last server that it has tried, which may be any.
        with ThreadPoolExecutor(9) as pool:
            calls = [pool.submit(client.ask, "PUT", "/v1/kv/a", timeout=40) for _ in range(9)]
        cause = b"takes no calls, as it cannot reach the leader"
        return any(cause in call.result().body for call in calls)

    # Whichever of the others leads, the follower cannot dial it.
    with rejected(follower, *others):
        follower.kill()
        client.kill()
        with rejected(client, *others):
            follower.start()
            client.start()
            wait_for("the follower names the cause", is_turned_away)
        timed("a write", lambda: writes(client))


def connections_close(client):
    """A new raftd has no connection, so a write waits for one before it is sent."""
    earlier = client.daemon("raftd")
    os.kill(earlier, signal.SIGTERM)
    wait_for("a new raftd", lambda: client.daemon("raftd") not in (None, earlier))


def server_cannot_be_dialled(servers, client):
    follower, _ = attach(servers, client)
    with dropped(client, follower):
        connections_close(client)
        begun = time.monotonic()
        assert client.put("/v1/kv/a", b"1", timeout=LIMIT), "the write has failed"
        waited = time.monotonic() - begun
    print(f"# a write after {waited:.1f} s", flush=True)
    assert waited < 9, "the write has waited for the ten seconds of Consul's dial"


def short_loss_of_all_servers(servers, client):
    with ThreadPoolExecutor() as pool:
        with dropped(client, *servers):
            connections_close(client)
            written = pool.submit(client.put, "/v1/kv/a", b"1", timeout=LIMIT)
            time.sleep(6)  # This outlasts the first dial, but would not outlast Consul's.
        assert written.result(), "the write has failed"


def long_round_trip(servers, client):
    """The client leaves a server that it has dialled while the link was fast. Then it connects
    anew, although two servers refuse it."""
    follower, leader = attach(servers, client)

    def writes_slowly(timeout=6):
        return client.put("/v1/kv/a", b"1", timeout=timeout)

    with delayed(client, *servers, seconds=4):
        with dropped(follower, leader):
            begun = time.monotonic()
            wait_for("a write through another server", writes_slowly, 120, 0.1)
        print(f"# a write through another server after {time.monotonic() - begun:.1f} s")
        follower.wait_for_path("dc1")
        with rejected(client, *(s for s in servers if s is not follower)):
            connections_close(client)
            begun = time.monotonic()
            assert writes_slowly(LIMIT), "the write on a new connection has failed"
            waited = time.monotonic() - begun
    print(f"# a write on a new connection after {waited:.1f} s", flush=True)
    assert waited > 4, "the packets were not delayed"


def datacenter_is_lost(servers, client, far):
    follower, _ = attach(servers, client)
    client.wait_for_path("dc2")
    question = ("+short", "far.node.dc2.consul", network.record_type(far.address))
    with dropped(follower, far):
        timed("a read", lambda: client.get("/v1/kv/ready?dc=dc2"))
        timed("DNS", lambda: client.dig(*question) == far.address)


def harmless_failures(servers, client, far):
    far.kill()
    attach(servers, client)
    before = client.logged().count(MOVED)
    wait_for("dc2 is dead", lambda: UNREACHABLE in client.error("GET", "kv/a?dc=dc2"))
    for _ in range(25):
        client.error("GET", "kv/a?dc=dc2")
        contains(client.error("GET", f"kv/a?dc={uuid.uuid4().hex}"), NO_PATH)
        client.error("PUT", "kv/a?acquire=none")
        client.call("GET", "session/list?index=999999&wait=50ms")
    same(client.logged().count(MOVED), before)


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("faults of one link", network.can_unshare())
            return
        with Federation(network.Routed(5)) as f:
            servers = [f.server("ours", f"s{n}", "dc1", 3) for n in (1, 2, 3)]
            home = servers, f.client("ours", "c1", "dc1")
            far = f.server("ours", "far", "dc2", wan=servers[0])
            for server in servers:
                server.wait_for_path("dc2")
            tap.test("a server loses its link to a datacenter", datacenter_is_lost, *home, far)
            tap.test("a dead datacenter and bad calls move nobody", harmless_failures, *home, far)
            tap.test("a follower loses its link to the leader", leader_is_lost, *home)
            tap.test("stale reads need no call to the leader", nobody_calls_leader, *home)
            tap.test("a follower cannot dial the leader", leader_cannot_be_dialled, *home)
            tap.test("a client cannot dial its server", server_cannot_be_dialled, *home)
            tap.test("a write outlasts 6 s without servers", short_loss_of_all_servers, *home)
            tap.test("a client moves with a round trip of 4 s", long_round_trip, *home)
            tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
