#!/usr/bin/env python3
"""Views at the clients of three secured and healthy servers (docs/reference/client-cache.md)."""

import itertools
import json
import re
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from harness import acls, network, replay
from harness.acls import MASTER, READ_ALL, manage, with_token
from harness.agents import Http
from harness.api import block, get, index_of, key_set, metric, put, register, value
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.tap import Tap
from harness.waits import soon, wait_for

READS = """
catalog/nodes? catalog/nodes?node-meta=rack:a catalog/nodes?filter=Meta.rack==b
catalog/services? catalog/services?node-meta=rack:a
catalog/service/web? catalog/service/web?tag=v1 catalog/service/WEB?
catalog/service/web?filter=ServicePort==81 catalog/connect/web? catalog/service/none?
catalog/node/n0? catalog/node/N1? catalog/node/none? catalog/node-services/n0?
health/service/web? health/service/Web? health/service/web?passing health/service/web?tag=v0
health/service/web?tag=v0&tag=all health/service/web?filter=Service.Port==80
health/service/db? health/service/none? health/connect/web? health/checks/web? health/node/n0?
health/state/any? health/state/critical? health/state/any?filter=Node==n1
kv/app/a? kv/app/a?raw kv/App/a? kv/app/none? kv/app/?recurse kv/app/?keys
kv/?keys&separator=/ kv/other/x? kv/none/?recurse
""".split()
RIGHTS = {
    "wide": READ_ALL + 'key_prefix "" { policy = "read" }',
    "web": 'node_prefix "" { policy = "read" } service "web" { policy = "read" }'
    'key_prefix "app/" { policy = "read" }',
    "narrow": 'node "n0" { policy = "read" } service_prefix "" { policy = "read" }'
    'key "app/a" { policy = "read" }',
    "nothing": 'operator = "read"',
}


def instance(agent, number, name="web", status="passing", output=""):
    service = {"ID": name, "Service": name, "Port": 80 + number, "Tags": [f"v{number}", "all"]}
    check = {"CheckID": name, "Name": "up", "ServiceID": name, "Status": status, "Output": output}
    node = {"Node": f"n{number}", "Address": f"192.0.2.{number + 1}"}
    meta = {"rack": "ab"[number % 2]}
    body = {**node, "NodeMeta": meta, "Service": service, "Check": check}
    manage(agent, "PUT", "catalog/register", body)


def essence(answer, with_index):
    body = re.sub(rb"(rpc error making call: )+", b"", answer.body)
    return answer.status, body, with_index and answer.headers["X-Consul-Index"]


def equal_answers(stage, client):
    """every followed read gives the server's bytes, for any rights, as the state changes"""
    leader = stage.leader()
    secrets = [MASTER] + [stage.token(*one)[1]["SecretID"] for one in RIGHTS.items()]
    proxy = {"Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "web"}}

    def first():
        for number in range(3):
            instance(leader, number)
        instance(leader, 0, "db")
        for key in ("app/a", "app/b/c", "other/x"):
            put(leader, key, key * 50)

    def second():
        instance(leader, 1, status="critical")
        instance(leader, 0, output="another")
        instance(leader, 3, "Web")
        register(leader, "web-proxy", "", "n2", **proxy)
        put(leader, "app/a", "new")
        put(leader, "app/none", "there")

    def third():
        manage(leader, "PUT", "catalog/deregister", {"Node": "n1"})
        manage(leader, "PUT", "catalog/deregister", {"Node": "n0", "ServiceID": "db"})
        manage(leader, "DELETE", "kv/app/b?recurse")
        manage(leader, "DELETE", "kv/app/none")

    def compare(agent, path, secret, mode, with_index):
        def pair():
            return [essence(get(a, f"{path}&{mode}", secret), with_index) for a in (agent, leader)]

        end = time.monotonic() + 30
        while (got := pair())[0] != got[1]:
            assert time.monotonic() < end, f"{agent.name} {path} {mode} {secret}: {got}"
            time.sleep(0.05)

    for change in (first, second, third):
        change()
        # A change of the index alone is not fed, but a default read tells of it.
        for mode, with_index in (("stale", False), ("", True), ("stale", True)):
            for path in READS:
                for secret in secrets:
                    compare(client, path, secret, mode, with_index)
    assert metric(client, "views_kept") > len(READS) * 3


def random_history(stage, client):
    """views follow each step of a random history, though only stale reads ask for them"""
    leader, writer = stage.leader(), replay.Writer([], 1)
    paths = """health/service/svc0? health/service/svc1?passing health/service/svc2?tag=tag0
        health/checks/svc0? health/node/ext0? health/state/warning? catalog/service/svc1?
        catalog/node/ext1? catalog/node-services/ext2? catalog/services? catalog/nodes?
        kv/m/a/1? kv/m/b/?recurse kv/m/c?keys""".split()
    links = [Http(agent.address, 40) for agent in (client, leader)]

    def is_equal(path):
        """A max_stale of its own keeps the leader from answering from its cache."""
        url = "/v1/" + with_token(path + "&stale", MASTER)
        wanted = links[1].ask("GET", f"{url}&max_stale={time.monotonic_ns()}ns")
        return links[0].ask("GET", url).body == wanted.body

    node = {"Node": "ext0", "Address": "192.0.2.1"}
    # No index of a service rises when a check leaves it in these ways.
    moves = [
        {"Service": {"ID": "a", "Service": "svc0"}, "Check": {"Name": "moves"}},
        {"Service": {"ID": "b", "Service": "svc1"}},
        {"Check": {"Name": "moves", "ServiceID": "b"}},
        {"Check": {"Name": "moves", "ServiceID": "a"}},
        {"Service": {"ID": "a", "Service": "svc1"}},
    ]
    steps = [("PUT", "catalog/register", node | one) for one in moves]
    steps.append(("PUT", "catalog/deregister", {"Node": "ext0", "CheckID": "moves"}))
    for method, target, body in itertools.chain(steps, (writer.request() for _ in range(100))):
        done = links[1].ask(method, "/v1/" + with_token(target, MASTER), json.dumps(body))
        if target == "session/create" and done.status == 200:
            writer.sessions.append(done.json()["ID"])
        for path in paths:
            wait_for(f"{path} after {target} {body}", lambda p=path: is_equal(p), every=0.005)


def wakes(stage, client):
    """a blocking read waits in its view, and ends with a change or with its time"""
    leader = stage.leader()
    register(leader, "woken", "192.0.2.1")
    put(leader, "woken/a", "1")
    stage.settle()
    paths = ("health/service/woken?", "kv/woken/?recurse", "kv/woken/b?")
    reads = [f"{path}&{mode}" for path in paths for mode in ("stale", "", "consistent")]
    waiting = [block(stage.pool, client, path) for path in reads]
    path = "health/service/woken?stale"
    before = get(client, path)
    same(get(client, f"{path}&index={index_of(before)}&wait=200ms").body, before.body)
    assert not any(one.done() for one in waiting)
    register(leader, "woken", "192.0.2.2")
    put(leader, "woken/b", "2")
    for path, one in zip(reads, waiting, strict=True):
        same(essence(one.result(), True), essence(get(leader, path), True))


def many_at_once(stage, client):
    """one write changes more views than a server scans at once, and all of them follow"""
    leader = stage.leader()
    keys = [f"many/{number}" for number in range(60)]

    def write(text):
        manage(leader, "PUT", "txn", [key_set(key, text.encode()) for key in keys])
        # The client has not seen this write, so only the server can update its views.
        soon(lambda: {value(client, key) for key in keys}, {text})

    write("loaded")
    assert metric(client, "views_kept") >= len(keys)
    write("queued")
    write("queued again")


def received(agent):
    """Return the bytes that have come on each of an agent's connections to servers."""
    words = ["ss", "-tinHO", "src", agent.host, "dport", ":8300"]
    text = subprocess.run(words, capture_output=True, text=True, check=True).stdout
    return dict(re.findall(r"(\S+:\d+ +\S+:8300) .*bytes_received:(\d+)", re.sub(" +", " ", text)))


def differences(stage, client):
    """of a large service only the differences travel, also for default reads"""
    leader, path = stage.leader(), "health/service/large?"
    for first in range(0, 600, 60):
        services = [{"ID": f"large{n}", "Service": "large"} for n in range(first, first + 60)]
        if first == 0:
            register(leader, "large", "")
        operations = [{"Verb": "set", "Node": "of-large", "Service": one} for one in services]
        manage(leader, "PUT", "txn", [{"Service": one} for one in operations])
    stage.settle()
    size = len(get(client, path + "stale").body)

    def instances_read():
        return sum(metric(server, "views_instances_read_total") for server in stage.servers)

    before, read = received(client), instances_read()
    for port in range(1, 6):
        waiting = block(stage.pool, client, path + "stale")
        # Both get a delta from the same reply, which httpd has only for the first.
        index = index_of(get(client, path + "stale")) + 1
        second = stage.pool.submit(get, client, f"{path}stale&index={index}")
        put(leader, "between", "")
        register(leader, "large", "", ID=f"large{port * 99}", Port=port)
        wanted = get(leader, path).body
        same(get(client, path).body, wanted)
        same([waiting.result().body, second.result().body], [wanted] * 2)
    assert 0 < instances_read() - read < 600, f"{instances_read() - read} instances were read"
    assert metric(client, "views_deltas_total") > 0, "httpd got every reply whole"
    moved = sum(int(count) - int(before.get(name, 0)) for name, count in received(client).items())
    assert 0 < moved < size / 4, f"{moved} bytes for five changes of {size}"

    # httpd also gets a delta if its reader has skipped versions.
    get(client, path + "stale")
    deltas = metric(client, "views_deltas_total")
    for port in range(1, 4):
        before = metric(client, "views_kept_bytes")
        register(leader, "large", "", ID=f"large{port * 99}", Tags=["long" * 50 * port])
        wait_for("the change", lambda was=before: metric(client, "views_kept_bytes") != was)
    stage.settle()
    same(get(client, path + "stale").body, get(leader, path).body)
    assert metric(client, "views_deltas_total") > deltas, "httpd got the reply whole"


def fresh(stage, client):
    """default and consistent reads at a client and a follower show every write elsewhere"""
    leader = stage.leader()
    for number in range(15):
        put(leader, "fresh", str(number))
        register(leader, "fresh", "", Port=number)
        register(leader, "large", "", Port=number)
        for agent in (client, stage.follower()):
            for mode in ("", "consistent", ""):
                same(value(agent, "fresh", mode), str(number))
                same(get(agent, "catalog/service/fresh?" + mode).json()[0]["ServicePort"], number)
        rows = get(client, "health/service/large?").json()
        same([r["Service"]["Port"] for r in rows if r["Service"]["ID"] == "large"], [number])


def one_check(stage, client):
    """the default reads of a turn share one check, and the leader reads nothing for them"""
    leader, keys = stage.leader(), [f"many/{number}" for number in range(40)]
    manage(leader, "PUT", "txn", [key_set(key, key.encode()) for key in keys])
    stage.settle()

    def total(name):
        return sum(metric(server, name) for server in stage.servers)

    def is_shared(agent, mode):
        links = [Http(agent.address, 40) for _ in keys]
        paths = ["/v1/" + with_token(f"kv/{key}?raw&{mode}", MASTER) for key in keys]
        for link, path in zip(links, paths, strict=True):
            link.ask("GET", path)
        checks, queries = total("views_checks"), total("rpc_query")
        httpd = [agent.daemon("httpd")]
        agent.send_signal(signal.SIGSTOP, httpd)
        for link, path in zip(links, paths, strict=True):
            link.connection.request("GET", path)
        agent.send_signal(signal.SIGCONT, httpd)
        same([link.connection.getresponse().read().decode() for link in links], keys)
        for link in links:
            link.close()
        return 1 <= total("views_checks") - checks < 10 and total("rpc_query") - queries < 10

    for agent in (client, stage.follower()):
        for mode in ("", "consistent"):
            wait_for(f"one check at {agent.name}", lambda a=agent, m=mode: is_shared(a, m))


def rights_change(stage, client):
    """a view follows the rights of its token, and ends with the token"""
    leader = stage.leader()
    register(leader, "secret", "192.0.2.1")
    put(leader, "secret", "1")
    rules = READ_ALL + 'key "secret" { policy = "read" }'
    policy, token = stage.token("changing", rules)
    _, other = stage.token("lasting", rules)
    secret, path = token["SecretID"], "health/service/secret?stale"

    def seen(mode, secret=secret):
        answer = get(client, "health/service/secret?" + mode, secret)
        rows = len(answer.json()) if answer.status == 200 else answer.status
        return rows, value(client, "secret", mode, secret)

    def rules_set(text):
        manage(leader, "PUT", "acl/policy/" + policy["ID"], {"Name": "changing", "Rules": text})

    for mode in ("stale", ""):
        same(seen(mode, other["SecretID"]), (1, "1"))
        same(seen(mode), (1, "1"))
    waiting = block(stage.pool, client, path, secret)
    rules_set('operator = "read"')
    same(seen(""), (0, 403))
    same(waiting.result().json(), [])
    soon(lambda: seen("stale"), (0, 403))
    rules_set(rules)
    same(seen(""), (1, "1"))
    soon(lambda: seen("stale"), (1, "1"))
    waiting = block(stage.pool, client, path, secret)
    manage(leader, "DELETE", "acl/token/" + token["AccessorID"])
    same(seen(""), (403, 403))
    contains(waiting.result().body.decode(), acls.NOT_FOUND)
    soon(lambda: seen("stale"), (403, 403))
    same(seen("stale", other["SecretID"]), (1, "1"))


def unknown_names(stage, other):
    """a name that does not exist gets a view at its second question, and pushes out no service"""
    others = metric(other, "views_kept")
    client = stage.client("asked", views={"max_bytes": 32 * 100 * 4096})
    register(client, "kept", "192.0.2.7")
    same(lookup(client, "kept"), (NOERROR, ["192.0.2.7"]))
    before = metric(client, "views_kept")
    for number in range(100):
        same(lookup(client, f"once{number}"), (NXDOMAIN, []))
    assert metric(client, "views_kept") <= before + 2
    for number in range(600):
        same(lookup(client, f"unknown{number // 2}"), (NXDOMAIN, []))
    kept = metric(client, "views_kept")
    assert 80 < kept <= before + 100, (before, kept)
    wait_for(
        "the servers feed no more than is kept",
        lambda: sum(metric(server, "views_fed") for server in stage.servers) <= kept + others,
    )
    register(stage.leader(), "unknown299", "192.0.2.8")
    soon(lambda: lookup(client, "unknown299"), (NOERROR, ["192.0.2.8"]))
    client.stop()


def bounds(stage, _):
    """views keep to views.max_bytes, and end after views.idle_time unless they are used"""
    leader, limit = stage.leader(), 200_000
    small = stage.client("small", views={"max_bytes": limit, "idle_time": "1s"})
    sizes = {f"bound/{number}": 30_000 for number in range(12)} | {"bound/all": 2 * limit}
    for key, size in sizes.items():
        put(small, key, "x" * size)
        same(value(small, key), "x" * size)
        assert metric(small, "views_kept_bytes") <= limit
    put(small, "bound/waited", "1")
    waiting = block(stage.pool, small, "kv/bound/waited?raw&stale")
    soon(lambda: metric(small, "views_kept"), 1)
    time.sleep(2)
    same(metric(small, "views_kept"), 1)
    put(leader, "bound/waited", "2")
    same(waiting.result().body, b"2")
    soon(lambda: metric(small, "views_kept"), 0)
    same(metric(small, "views_kept_bytes"), 0)
    put(leader, "bound/waited", "3")
    soon(lambda: value(small, "bound/waited"), "3")
    small.stop()


def too_large(stage, _):
    """a list beyond 32 MiB follows by deltas, and is forwarded once it exceeds views.max_bytes"""
    leader, path = stage.leader(), "kv/huge/?recurse&stale"
    client = stage.client("roomy", views={"max_bytes": 34_300_000})
    for number in range(68):
        put(leader, f"huge/{number}", "x" * 500_000)
    stage.settle()
    waiting = block(stage.pool, client, path)
    before = received(client)
    put(leader, "huge/30a", "small")
    assert waiting.result().body == get(leader, path).body
    moved = sum(int(count) - int(before.get(name, 0)) for name, count in received(client).items())
    assert moved < 100_000, f"{moved} bytes for one change"
    assert metric(client, "views_kept_bytes") > 34_000_000
    waiting = block(stage.pool, client, path)
    put(leader, "huge/last", "x" * 500_000)
    assert waiting.result().body == get(leader, path).body
    assert metric(client, "views_kept_bytes") < 16_000_000
    manage(leader, "DELETE", "kv/huge/?recurse")
    soon(lambda: get(client, path).status, 404)
    client.stop()


def crowded(stage, _):
    """a large list keeps its view among blocking reads that fill views.max_bytes"""
    leader, path = stage.leader(), "kv/listed/?recurse&stale"
    client = stage.client("crowded", views={"max_bytes": 1_000_000})
    keys = [f"crowd/{number}" for number in range(16)]
    put(leader, "listed/large", "x" * 300_000)
    for key in keys:
        put(leader, key, "x" * 60_000)
    stage.settle()
    with ThreadPoolExecutor(len(keys)) as pool:
        crowd = [block(pool, client, f"kv/{key}?raw&stale") for key in keys[:-1]]
        get(client, path)
        # No read waits for the list now, but a new view does not push it out.
        crowd.append(block(pool, client, f"kv/{keys[-1]}?raw&stale"))
        before = received(client)
        waiting = block(stage.pool, client, path)
        put(leader, "listed/small", "")
        body, after = waiting.result().body, received(client)
        for key in keys:
            put(leader, key, "new")
        same([one.result().body for one in crowd], [b"new"] * len(keys))
    same(body, get(leader, path).body)
    moved = sum(int(count) - int(before.get(name, 0)) for name, count in after.items())
    assert moved < 100_000, f"{moved} bytes for one change"
    client.stop()


def disabled(stage, _):
    """with views.enabled=false every read is forwarded"""
    plain = stage.client("plain", views={"enabled": False})
    register(plain, "plain", "192.0.2.1")
    put(plain, "plain", "1")
    stage.settle()
    before = metric(plain, "client_rpc")
    for _ in range(5):
        same([value(plain, "plain", mode) for mode in ("stale", "")], ["1", "1"])
        same(lookup(plain, "plain"), (NOERROR, ["192.0.2.1"]))
    assert metric(plain, "client_rpc") >= before + 15
    same(metric(plain, "views_kept"), 0)
    plain.stop()


CASES = (
    equal_answers,
    random_history,
    wakes,
    many_at_once,
    differences,
    fresh,
    one_check,
    rights_change,
    unknown_names,
    bounds,
    crowded,
    disabled,
    too_large,
)


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        stage = SecuredCluster(f)
        run_in_order(tap, f, CASES, stage, stage.client("c1"))


if __name__ == "__main__":
    main()
