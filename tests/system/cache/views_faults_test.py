#!/usr/bin/env python3
"""Views while daemons restart, servers fall silent or die, and the state is replaced."""

import shutil
import signal
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from harness import acls, network
from harness.acls import manage
from harness.api import (
    age_of,
    block,
    get,
    has_leader,
    index_of,
    metric,
    put,
    register,
    status_within,
    value,
)
from harness.cases import is_wanted, run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import same
from harness.federation import Federation
from harness.lookups import NOERROR, NXDOMAIN, SERVFAIL, lookup
from harness.processes import DAEMONS, restart_daemon
from harness.tap import Tap
from harness.views import feeder
from harness.waits import soon, wait_for

KEY = "kv/key?raw&stale"


def restarts(stage, client):
    """blocking reads outlast a planned restart of each daemon, at the client and at its server"""
    for name in DAEMONS:
        put(client, "key", "before")
        # httpd answers its blocking reads before it restarts.
        paths = (KEY, "kv/key?raw")
        waiting = [block(stage.pool, client, path) for path in paths]
        restart_daemon(feeder(stage.servers), name)
        restart_daemon(client, name)
        stage.wait_for_writes(*stage.servers, client)
        put(stage.leader(), "key", name)
        for one in waiting:
            answer = one.result()
            assert answer.body in (b"before", name.encode()), (name, answer.body)
        soon(lambda: value(client, "key"), name)


def silent(stage, client):
    """a server that falls silent is left, and the next goes on with the views"""
    put(client, "key", "heard")
    waiting = block(stage.pool, client, KEY)
    server = feeder(stage.servers)
    server.pause()
    try:
        stage.wait_for_writes(*(s for s in stage.servers if s is not server))
        put(stage.leader(), "key", "unheard")
        same(waiting.result(20).body, b"unheard")
        same(value(client, "key", ""), "unheard")
    finally:
        server.resume()
    stage.wait_for_writes(*stage.servers)


def shortcut(stage, client):
    """a client that checks at the leader directly goes on when that falls silent"""
    put(client, "key", "led")
    leader = stage.leader()
    for _ in range(200):
        same(value(client, "key", ""), "led")
    leader.pause()
    try:
        stage.wait_for_writes(*(s for s in stage.servers if s is not leader))
        put(stage.leader(), "key", "led anew")
        same(value(client, "key", ""), "led anew")
    finally:
        leader.resume()
    stage.wait_for_writes(*stage.servers)


def restore(stage, client):
    """a restore resets the views and ends blocking reads, whichever agent it comes through"""
    for through in (client, stage.leader()):
        put(client, "key", "saved")
        register(client, "web", "192.0.2.1")
        put(client, "untouched", "1")
        archive = manage(client, "GET", "snapshot")
        put(client, "key", "lost")
        register(client, "web", "192.0.2.2")
        same(lookup(client, "web"), (NOERROR, ["192.0.2.2"]))
        paths = (KEY, "kv/key?raw", "kv/untouched?raw&stale")
        waiting = [block(stage.pool, client, path) for path in paths]
        manage(through, "PUT", "snapshot", archive)
        if through is client:
            same(value(client, "key"), "saved")
            same(lookup(client, "web"), (NOERROR, ["192.0.2.1"]))
        same(value(client, "key", ""), "saved")
        same([one.result().body for one in waiting], [b"saved", b"saved", b"1"])
        soon(lambda: lookup(client, "web"), (NOERROR, ["192.0.2.1"]))


def outage(stage, client, begin, end):
    strict = stage.client(f"strict-{begin}", acl={"down_policy": "deny"})
    put(client, "key", begin)
    register(client, "web", "192.0.2.3")
    stage.settle()
    for agent in (client, strict):
        same((value(agent, "key"), lookup(agent, "web")), (begin, (NOERROR, ["192.0.2.3"])))
    before = get(client, KEY)
    waiting = block(stage.pool, client, KEY)
    for server in stage.servers:
        getattr(server, begin)()
    begun = time.monotonic()
    try:
        wait_for("answers without a leader", lambda: not has_leader(get(client, KEY)))
        soon(lambda: lookup(client, "unknown"), (SERVFAIL, []))
        time.sleep(1)
        gone, answer = time.monotonic() - begun, get(client, KEY)
        same((answer.body, index_of(answer)), (before.body, index_of(before)))
        assert gone - 1 <= age_of(answer) < gone + 30, (gone, age_of(answer))
        same(lookup(client, "web"), (NOERROR, ["192.0.2.3"]))
        same(metric(client, "views_current"), 0)
        same(get(client, KEY + "&max_stale=1h").body, before.body)
        for path in ("kv/key?max_stale=500ms", "kv/key?", "kv/unknown?stale"):
            assert status_within(client, path, 0.3) in (500, None), path
        assert status_within(client, KEY, 0.3, acls.ANONYMOUS) != 200
        soon(lambda: lookup(strict, "web"), (SERVFAIL, []))
        assert status_within(strict, KEY, 0.3) in (403, 500, None)
        assert not waiting.done()
    finally:
        for server in stage.servers:
            getattr(server, end)()
    path = "/v1/" + acls.with_token("kv/key", acls.MASTER)
    wait_for("a write", lambda: client.put(path, b"back"))
    same(value(client, "key"), "back")
    same(waiting.result().body, b"back")
    soon(lambda: (has_leader(got := get(client, KEY)), age_of(got)), (True, 0))
    soon(lambda: lookup(strict, "web"), (NOERROR, ["192.0.2.3"]))
    strict.stop()
    stage.wait_for_writes(*stage.servers)


def stopped(stage, client):
    """while all servers hang, views answer with their age, unless down_policy is deny"""
    outage(stage, client, "pause", "resume")


def killed(stage, client):
    """the same while all servers are dead"""
    outage(stage, client, "kill", "start")


def headless(stage, client):
    """views outlast servers whose catalogd has crashed, and one that has no quorum"""
    put(client, "key", "headless")
    same(value(client, "key"), "headless")
    for server in stage.servers:
        server.send_signal(signal.SIGSTOP, [server.process.pid])
        server.send_signal(signal.SIGKILL, [server.daemon("catalogd")])
    wait_for("answers without a leader", lambda: not has_leader(get(client, KEY)))
    same(value(client, "key"), "headless")
    for server in stage.servers:
        server.kill()
    stage.servers[0].start()
    try:
        get(stage.servers[0], "status/leader")
        for _ in range(30):
            same(value(client, "key"), "headless")
            time.sleep(0.1)
    finally:
        for server in stage.servers[1:]:
            server.start()
    stage.wait_for_writes(*stage.servers, client)


def wiped(stage, client):
    """new servers with a lower index reset the views and end blocking reads"""
    for number in range(200):
        put(client, "key", str(number))
    register(client, "web", "192.0.2.4")
    same(lookup(client, "web"), (NOERROR, ["192.0.2.4"]))
    waiting = block(stage.pool, client, KEY)
    for server in stage.servers:
        server.kill()
        shutil.rmtree(server.data)
    for server in stage.servers:
        server.settings["retry_join"] = [client.address]
        server.start()
    stage.open_catalog()
    assert waiting.result().status in (403, 404), waiting.result().body
    soon(lambda: value(client, "key"), 404)
    soon(lambda: lookup(client, "web"), (NXDOMAIN, []))
    waiting = block(stage.pool, client, KEY)
    put(stage.leader(), "key", "anew")
    same(waiting.result().body, b"anew")


def after_outage(f):
    """A sole server leads at once, so the write may come before the next heartbeat."""
    server, client = f.server("ours", "s", "dc1"), f.client("ours", "c", "dc1")
    client.wait_for_path("dc1")
    head = "/v1/kv/key?raw&stale HTTP/1.1\r\nHost: agent\r\n"

    def write_and_read(text):
        write = f"PUT {head}Content-Length: {len(text)}\r\n\r\n{text}"
        with socket.create_connection((client.address, 8500), 40) as peer:
            peer.sendall(f"{write}GET {head}Connection: close\r\n\r\n".encode())
            with peer.makefile() as stream:
                answers = stream.read()
        return answers.startswith("HTTP/1.1 200") and answers.rsplit("\n", 1)[1]

    for text in "abcd":
        value(client, "key")
        server.send_signal(signal.SIGSTOP, [server.process.pid])
        server.send_signal(signal.SIGKILL, [server.daemon("raftd")])
        wait_for("answers without a leader", lambda: not has_leader(get(client, KEY)))
        server.send_signal(signal.SIGCONT, [server.process.pid])
        same(wait_for("a write", lambda t=text: write_and_read(t), every=0.005), text)


def expiry(f):
    """A token lives for a minute at least, so this runs beside the other cases."""
    server = f.server("ours", "s", "dc1", **acls.settings())
    client = f.client("ours", "c", "dc1", **acls.settings())
    acls.expect("ok", client, acls.MASTER, "kv/key", "PUT", 1)
    policy = acls.policy(server, "keys", 'key_prefix "" { policy = "read" }')
    end = time.monotonic() + 60
    secret = acls.token(server, policy, ExpirationTTL="1m")["SecretID"]
    same([value(client, "key", secret=one) for one in (secret, acls.MASTER)], ["1", "1"])
    server.kill()
    wait_for("the end of the view", lambda: value(client, "key", secret=secret) != "1", every=0.5)
    assert time.monotonic() > end - 1
    same(value(client, "key"), "1")


def main():
    network.private()
    net, pool = network.Loopback(), ThreadPoolExecutor()
    with Tap() as tap, Federation(net) as f, Federation(net, 50) as g, Federation(net, 60) as h:
        asides = {
            "the write that ends an outage is in the next answer": (after_outage, g),
            "a view ends when its token expires, also without a server": (expiry, h),
        }
        runs = {name: pool.submit(*one) for name, one in asides.items() if is_wanted(one[0])}
        stage = SecuredCluster(f, multiplier=2)
        cases = (restarts, silent, shortcut, restore, stopped, killed, headless, wiped)
        run_in_order(tap, f, cases, stage, stage.client("c1"))
        for name, one in runs.items():
            tap.test(name, one.result)


if __name__ == "__main__":
    main()
