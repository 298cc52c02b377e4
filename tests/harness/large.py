"""A large state, and small requests that are timed while a large one runs.

For large_test.py and the benchmark. Nodes have 20 instances each, service names 100.
"""
import itertools
import json
import subprocess
import threading
import time

from harness.agents import Http
from harness.network import udp_socket

VALUE = "dnZ2" * 11  # 33 bytes, in base64
SERIAL = itertools.count()


def key_set(key, value=VALUE):
    return {"KV": {"Verb": "set", "Key": key, "Value": value}}


def operations(instances, keys):
    for number in range(instances):
        node, instance = f"node-{number // 20:05}", f"i{number}"
        if number % 20 == 0:
            yield {"Node": {"Verb": "set", "Node": {"Node": node, "Address": "127.61.0.1"}}}
        yield {"Service": {"Verb": "set", "Node": node, "Service": {
            "ID": instance, "Service": f"svc-{number % (instances // 100)}",
            "Tags": ["a", f"t{number % 7}"], "Port": 1000 + number % 20}}}
        yield {"Check": {"Verb": "set", "Check": {
            "Node": node, "CheckID": instance, "Name": "up", "Status": "passing",
            "ServiceID": instance}}}
    for number in range(keys):
        yield key_set(f"large/{number // 1000:04}/{number:07}")


def fill(agent, instances, keys):
    http, left = Http(agent.address, 60), operations(instances, keys)
    while batch := list(itertools.islice(left, 64)):
        answer = http.ask("PUT", "/v1/txn", json.dumps(batch).encode())
        assert answer.status == 200, answer.body


def small_put(http):
    return http.ask("PUT", "/v1/kv/small", str(next(SERIAL)).encode()).status == 200


def small_get(http):
    """Reads a new name each time, which no cache has."""
    return http.ask("GET", f"/v1/kv/none/{next(SERIAL)}").status == 404


def small_dns(http):
    name = b"".join(bytes([len(label)]) + label
                    for label in (b"n%d" % next(SERIAL), b"node", b"consul", b""))
    with udp_socket(http.address) as udp:
        udp.settimeout(http.timeout)
        udp.sendto(b"\0\1\0\0\0\1" + bytes(6) + name + b"\0\1\0\1", (http.address, 8600))
        return udp.recv(512)[3] & 15 == 3  # NXDOMAIN


def small_heartbeat(http):
    return http.ask("PUT", "/v1/agent/check/pass/beat").status == 200


SMALL = {"PUT": small_put, "GET": small_get, "DNS": small_dns, "TTL": small_heartbeat}


def curl(agent, path, *flags, output="/dev/null"):
    """Start a request in a process of its own, which takes no time from our threads."""
    return subprocess.Popen(["curl", "-sSf", "--noproxy", "*", "-o", output, *flags,
                             f"http://{agent.host}:8500{path}"])


def beside(agent, start):
    """Run the process of start() while small requests go to the agent.

    Returns its seconds, and for each of SMALL the seconds of the slowest request. One that
    fails is repeated, and its time goes on.
    """
    assert agent.put("/v1/agent/check/register", b'{"Name":"beat","TTL":"1h","Status":"passing"}')
    slowest, over = {}, threading.Event()

    def repeat(name):
        http, most = Http(agent.address, 120), 0
        while not over.wait(0.002):
            begun = time.monotonic()
            while not SMALL[name](http):
                assert time.monotonic() - begun < 120, f"{name} keeps failing"
            most = max(most, time.monotonic() - begun)
        slowest[name] = most

    threads = [threading.Thread(target=repeat, args=(name,)) for name in SMALL]
    for thread in threads:
        thread.start()
    begun = time.monotonic()
    status = start().wait()
    seconds = time.monotonic() - begun
    time.sleep(0.5)  # memory is freed after the answer
    over.set()
    for thread in threads:
        thread.join()
    assert status == 0, "the large request failed"
    return seconds, [slowest[name] for name in SMALL]
