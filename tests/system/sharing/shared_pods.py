"""Pods that register themselves at ever new addresses, and leave in each possible way."""

import gzip
import ipaddress
import itertools
from concurrent.futures import ThreadPoolExecutor

from harness.comparisons import same
from harness.settling import settle
from harness.sharing import NAT, NODE, beating, get, node_of, nodes, put, register

# The pods only send heartbeats, so nobody connects to their addresses.
FIRST = ipaddress.ip_address("198.18.0.1")
TRACES = b"198.18.", b"pod-8080"
AT_ONCE = 50  # pods that live at the same time


def leave(server, number, address):
    own, listed = "agent/service/deregister/pod-8080", {"ServiceID": "pod-8080"}
    ways = (
        (own, None, address),
        (f"{own}@{address}", None, NAT),
        ("catalog/deregister", {"Node": node_of(address), **listed}, NAT),
        ("catalog/deregister", {"Node": NODE, "ServiceID": "pod-8080@" + address}, NAT),
    )
    path, body, caller = ways[number % len(ways)]
    put(server, path, body, caller=caller)


def come_and_go(servers, count):
    """Let this many pods with one ID come and go. Fails if the servers keep a trace of one."""

    def come(number):
        server, address = servers[number % len(servers)], str(FIRST + number)
        register(server, beating("pod-8080", "pod", Address=address), caller=address)
        put(server, "agent/check/pass/service:pod-8080?note=up", caller=address)

    def go(number):
        leave(servers[(number + 1) % len(servers)], number, str(FIRST + number))

    before = nodes(servers[0])
    with ThreadPoolExecutor(8) as pool:
        for numbers in itertools.batched(range(count), AT_ONCE, strict=False):
            list(pool.map(come, numbers))
            same(nodes(servers[0]), sorted(before + [node_of(str(FIRST + n)) for n in numbers]))
            list(pool.map(go, numbers))
    settle(*servers)
    for server in servers:
        same(nodes(server), before)
        same({row["Node"] for row in get(server, "health/state/any?stale")}, set(before))
        state = gzip.decompress(get(server, "snapshot?stale"))
        same([trace for trace in TRACES if trace in state], [])
