#!/usr/bin/env python3
"""provider=srv against the agent's own DNS, and against a stand-in for faulty replies."""

import contextlib
import json
import socket
import struct
import threading

from harness import cloud, network
from harness.agents import Cluster
from harness.cloud import finds
from harness.tap import Skip, Tap
from harness.waits import wait_for

A, CNAME, AAAA, SRV = 1, 5, 28, 33
FORMERR, SERVFAIL, NXDOMAIN, REFUSED, TRUNCATED = 1, 2, 3, 5, 0x200
ASKED = b"\xc0\x0c"  # points to the name of the question


def find(resolver, keys="service=s domain=example", seconds=10):
    line = f"provider=srv resolver={resolver} {keys}"
    return cloud.find(line, RES_OPTIONS=f"timeout:{seconds} attempts:1")


def fails(result, *words):
    assert all(word in result.error for word in words) and not result.addresses, result


def name_of(text):
    return b"".join(bytes([len(label)]) + label.encode() for label in text.split()) + b"\0"


def record(kind, data, owner=ASKED):
    return owner + struct.pack(">HHIH", kind, 1, 0, len(data)) + data


def srv(target, port=8301):
    return record(SRV, struct.pack(">3H", 1, 1, port) + name_of(target))


def reply(request, answers=(), additional=(), flags=0):
    head = struct.pack(">5H", 0x8580 | flags, 1, len(answers), 0, len(additional))
    question = request[12 : request.index(b"\0", 12) + 5]
    return request[:2] + head + question + b"".join([*answers, *additional])


@contextlib.contextmanager
def resolver(answer, host="127.0.0.1", port=0):
    """Serves UDP by answer(request), where None is silence. Yields its address and port."""
    with socket.socket(network.family_of(host), socket.SOCK_DGRAM) as udp:
        udp.bind((host, port))

        def serve():
            while (got := udp.recvfrom(512))[0]:
                if said := answer(got[0]):
                    udp.sendto(said, got[1])

        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield f"{network.host(host)}:{udp.getsockname()[1]}"
        finally:
            udp.sendto(b"", udp.getsockname())
            thread.join()


def own_dns():
    """Forty records do not fit into a datagram, so they come over TCP."""
    settings = {"dns_config": {"enable_truncate": True}}
    cluster = Cluster("ours", network.Loopback(), servers=1, settings=settings)
    agent = cluster.servers[0]
    dns = agent.host + ":8600"
    fails(find(cloud.CLOSED), "did not respond")  # skips the case before an agent starts

    def register(service, number, address):
        node = {"Node": f"{service}{number}", "Address": address}
        body = json.dumps({**node, "Service": {"Service": service, "Port": 8000 + number}})
        assert agent.put("/v1/catalog/register", body)
        return f"{network.host(address)}:{8000 + number}"

    def lists(service, addresses):
        keys = f"service={service} domain=service.consul"
        wait_for(service, lambda: len(find(dns, keys).addresses) >= len(addresses))
        finds(addresses, find(dns, keys))

    try:
        cluster.start()
        cluster.settle()
        lists("few", [register("few", 1, "10.0.0.1"), register("few", 2, "fd00::2")])
        lists("many", [register("many", n, f"10.0.1.{n}") for n in range(40)])
        fails(find(dns, "service=none domain=service.consul"), "_none._tcp.", "NXDOMAIN")
    finally:
        cluster.end()


def missing_addresses():
    def answer(request):
        if request[12:].startswith(name_of("_s _tcp example")):
            targets = [srv("given"), srv("asked", 0), srv("lost"), srv("")]
            return reply(request, targets, [record(A, bytes([10, 0, 0, 1]), name_of("GIVEN"))])
        asked.append(request[13 : 13 + request[12]])
        if asked[-1] != b"asked":
            return reply(request, flags=NXDOMAIN)
        if request[20] == AAAA:
            return reply(request, [record(AAAA, b"\xfd" + bytes(15))])
        alias = name_of("alias")
        return reply(request, [record(CNAME, alias), record(A, bytes([10, 0, 0, 2]), alias)])

    asked = []
    with resolver(answer) as address:
        finds(["10.0.0.1:8301", "10.0.0.2", "fd00::"], find(address))
    assert set(asked) == {b"asked", b"lost"}, asked


def resolver_of_ipv6():
    try:
        with socket.socket(socket.AF_INET6) as probe:
            probe.bind(("::1", 0))
    except OSError:
        raise Skip("needs IPv6") from None
    given = [record(A, bytes([10, 0, 0, 1]), name_of("a"))]
    with resolver(lambda request: reply(request, [srv("a")], given), "::1") as address:
        finds(["10.0.0.1:8301"], find(address))


def no_such_service():
    with resolver(lambda request: reply(request, [srv("")])) as address:
        finds([], find(address))


def faulty_replies():
    for answer, cause in (
        (lambda request: reply(request), "has no record of this type"),
        (lambda request: reply(request, flags=SERVFAIL), "SERVFAIL"),
        (lambda request: reply(request, flags=REFUSED), "REFUSED"),
        (lambda request: reply(request, flags=FORMERR), "unexpected response code"),
        (lambda request: reply(request, flags=TRUNCATED), "retry over TCP failed"),
        (lambda request: reply(request, [srv("a")])[:-2], "malformed"),
        (lambda request: reply(request, [srv("a")], [record(A, b"1", name_of("a"))]), "malformed"),
        (
            lambda request: reply(request, [srv("a")] if b"_tcp" in request else []),
            "no address for a:",
        ),
    ):
        with resolver(answer) as address:
            fails(find(address), cause)
    fails(find(cloud.CLOSED, "service=s domain=a..b"), "not a valid DNS name")


def silence():
    with resolver(lambda _: None) as address:
        result = find(address, seconds=1)
    fails(result, "_s._tcp.example")
    # On a busy machine the deadline of the lookup may come before that of the resolver.
    assert "resolver did not respond" in result.error or "query timed out" in result.error, result


def silence_over_tcp():
    # TCP chooses the port, because closed connections of earlier cases still hold some.
    with socket.create_server(("127.0.0.1", 0)) as tcp:
        port = tcp.getsockname()[1]
        with resolver(lambda request: reply(request, flags=TRUNCATED), port=port) as address:
            fails(find(address, seconds=1), "DNS query timed out")


if __name__ == "__main__":
    network.private()
    if network.is_private():
        network.family_set()
    with Tap() as tap:
        for case in (
            own_dns,
            missing_addresses,
            resolver_of_ipv6,
            no_such_service,
            faulty_replies,
            silence,
            silence_over_tcp,
        ):
            tap.test(case.__name__.replace("_", " "), case)
