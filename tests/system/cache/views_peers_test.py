#!/usr/bin/env python3
"""Views beside other peers: servers of the real Consul, and callers that send nonsense."""

import socket
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from harness import network, wire
from harness.api import block, metric, put, register, value
from harness.cases import run_in_order
from harness.clusters import MEASURED
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.lookups import NOERROR, lookup
from harness.processes import restart_daemon
from harness.programs import need_real
from harness.tap import Tap
from harness.waits import soon, wait_for

TRUE = b"\xc3"
HUGE = b"\xcf" + b"\xff" * 8


def table(**fields):
    """Return a map whose values are encoded already."""
    pairs = (wire.pack(name) + encoded for name, encoded in fields.items())
    return bytes([0x80 + len(fields)]) + b"".join(pairs)


def call(server, method, **fields):
    """Return the error, or else the first byte of the reply."""
    request = table(Datacenter=wire.pack("dc1"), **fields)
    with socket.create_connection((server.address, 8300), 30) as peer:
        peer.sendall(b"\0" + wire.pack({"ServiceMethod": method}) + request)
        with peer.makefile("rb") as stream:
            return wire.unpack(stream)["Error"] or stream.read(1)[0]


def malformed(f):
    """malformed view options are ignored or refused, and so are malformed checks"""
    server = f.server("ours", "s", "dc1", **MEASURED)
    server.settle()

    def read(options, stale=TRUE):
        return call(server, "KVS.Get", Key=wire.pack("ready"), AllowStale=stale, View=options)

    def follow(stale=TRUE, **fields):
        return read(wire.pack(table(Follows=TRUE, **fields)), stale)

    plain, with_vector = read(wire.pack("")), 0x92
    same(follow(), with_vector)
    for bad in (b"\x01", wire.pack([1]), wire.pack(b"\xc1"), wire.pack(table(Follows=TRUE)[:-1])):
        same(read(bad), plain)
    for fields in ({"Digest": wire.pack("x" * 17)}, {"Floor": wire.pack("high")}):
        same(follow(**fields), plain)
    for fields in ({"Digest": wire.pack("x")}, {"Digest": wire.pack("x" * 16)}, {"Floor": HUGE}):
        same(follow(Waits=TRUE, **fields), with_vector)
    contains(follow(Room=b"\x01"), "The view is not fed: it exceeds")
    contains(follow(b"\xc2"), "only a query that allows stale reads")
    other = call(server, "Session.List", View=wire.pack(table(Follows=TRUE)))
    same(other, call(server, "Session.List"))
    for bucket, name in ((b"\xff", "-1"), (b"\xcd\x1c\x00", "7168"), (b"\xcd\xff\xff", "65535")):
        same(
            call(server, "Views.Check", Buckets=b"\x91" + bucket),
            "the request to validate cached results is malformed: "
            f"bucket number {name} is out of range",
        )
    for buckets in (wire.pack("all"), b"\xdc\x20\x01" + bytes(0x2001)):
        assert isinstance(call(server, "Views.Check", Buckets=buckets), str)
    assert isinstance(call(server, "Views.Check", AllowStale=TRUE, MaxQueryTime=b"\xff"), int)
    soon(lambda: metric(server, "views_fed"), 0)
    f.check_no_crash()


def reads_work(agent, writer):
    pool = ThreadPoolExecutor()
    soon(partial(value, agent, "key"), value(writer, "key", ""))
    for number in range(1, 4):
        text, address = f"{agent.name} {number}", f"192.0.2.{number}"
        waiting = [block(pool, agent, "kv/key?raw&" + mode) for mode in ("stale", "")]
        put(writer, "key", text)
        same([value(agent, "key", mode) for mode in ("", "", "consistent")], [text] * 3)
        same([one.result().body.decode() for one in waiting], [text] * 2)
        put(agent, "own", text)
        register(agent, "web", address)
        soon(partial(value, agent, "own"), text)
        soon(partial(lookup, agent, "web"), (NOERROR, [address]))


def under_consul(f):
    """under Consul's server all reads are forwarded"""
    need_real()
    server = f.server("real", "s", "dc1")
    client = f.client("ours", "c", "dc1", **MEASURED)
    client.settle()
    reads_work(client, server)
    same(metric(client, "views_kept"), 0)


def behind_consul(f):
    """our follower of a Consul leader feeds views, and default reads stay fresh"""
    need_real()
    leader = f.server("real", "s1", "dc1")
    leader.settle()
    follower = f.server("ours", "s2", "dc1", 0, **MEASURED)
    client = f.client("ours", "c", "dc1", **MEASURED)

    def is_fed():
        restart_daemon(client, "catalogd")
        client.wait_for_path("dc1")
        soon(lambda: value(client, "ready"), "1")
        return metric(client, "views_kept") > 0

    soon(lambda: value(follower, "ready"), "1")
    wait_for("our server feeds", is_fed)
    reads_work(client, leader)
    reads_work(follower, leader)


def main():
    network.private()
    net = network.Loopback()
    with Tap() as tap:
        for number, case in enumerate((malformed, under_consul, behind_consul)):
            with Federation(net, 1 + 10 * number) as f:
                run_in_order(tap, f, [case], f)


if __name__ == "__main__":
    main()
