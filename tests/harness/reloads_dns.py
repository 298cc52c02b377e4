"""The rounds of harness.reloads for the keys of DNS."""

import itertools
import re
import socket
import struct
import time

from harness.api import register
from harness.background import Loop
from harness.clusters import lone_server
from harness.lookups import NOERROR, NXDOMAIN, SERVFAIL, lookup, question, resolve
from harness.network import udp_socket
from harness.reloads import Probe, Round, Row, Trial
from harness.waits import NotYet, soon, wait_for

NUMBERS = itertools.count()
INSTANCES = 8
SLOW_S = 1.5


def dig(t: Trial, *words: str) -> str:
    said = t.agent.dig("+tries=1", "+time=20", *words)
    if "status: NOERROR" not in said:
        raise NotYet(said)
    return said


def records(kind: str, *words: str) -> Probe:
    """Returns a probe that counts the records of this kind."""
    return lambda t: len(re.findall(rf"(?m)^[^;].*\sIN\s+{kind}\s", dig(t, *words)))


def ttl(name: str) -> Probe:
    return lambda t: set(re.findall(r"(\d+)\s+IN\s+A\s", dig(t, name)))


def soa(field: int) -> Probe:
    return lambda t: re.findall(r"SOA\s+\S+ \S+ \d+ (.*)", dig(t, "consul", "SOA"))[0].split()[
        field
    ]


def is_truncated(t: Trial) -> bool:
    return " tc" in dig(t, "+noedns", "+ignore", "web.service.consul").partition("flags:")[2][:20]


def over_udp(t: Trial, name: str) -> bytes:
    """Returns the records of the reply, as they are on the wire."""
    query = question(name)
    with udp_socket(t.agent.address) as udp:
        udp.settimeout(40)
        udp.connect((t.agent.address, 8600))
        udp.send(query)
        return udp.recv(4096)[len(query) :]


def is_compressed(t: Trial) -> bool:
    return over_udp(t, "n0.node.consul").startswith(b"\xc0")


def with_services(t: Trial) -> None:
    t.agent = lone_server(t.f)
    for number in range(INSTANCES):
        register(t.agent, "web", f"192.0.2.{number + 1}", f"n{number}")
    body = {
        "Node": "weak",
        "Address": "192.0.2.99",
        "NodeMeta": {"rack": "a"},
        "Service": {"Service": "weak"},
        "Check": {"Name": "up", "ServiceID": "weak", "Status": "warning"},
    }
    t.agent.call("PUT", "catalog/register", body)


def row(key: str, value: object, probe: Probe, before: object, after: object) -> Row:
    return Row({"dns_config." + key: value}, probe, before, after)


ANSWERS = Round(
    "answers of DNS",
    with_services,
    [
        [
            row("a_record_limit", 5, records("A", "+tcp", "web.service.consul"), INSTANCES, 5),
            row(
                "udp_answer_limit",
                2,
                records("A", "+noedns", "+ignore", "web.service.consul"),
                3,
                2,
            ),
            row("enable_truncate", True, is_truncated, False, True),
            row("disable_compression", True, is_compressed, True, False),
            row("node_ttl", "7s", ttl("n0.node.consul"), {"0"}, {"7"}),
            row("service_ttl", {"w*": "9s"}, ttl("web.service.consul"), {"0"}, {"9"}),
            row("soa.refresh", 11, soa(0), "3600", "11"),
            row("soa.retry", 12, soa(1), "600", "12"),
            row("soa.expire", 13, soa(2), "86400", "13"),
            row("soa.min_ttl", 14, soa(3), "0", "14"),
            row("enable_additional_node_meta_txt", False, records("TXT", "weak.node.consul"), 1, 0),
        ],
        [row("only_passing", True, lambda t: lookup(t.agent, "weak")[0], NOERROR, NXDOMAIN)],
    ],
)


def recursor(t: Trial, number: int) -> str:
    """Start a recursor that answers with 192.0.2.NUMBER, late for slow names. Returns its place."""
    udp = t.stack.enter_context(udp_socket(t.agent.address))
    udp.bind((t.agent.address, 5300 + number))
    udp.settimeout(0.2)

    def answer() -> None:
        try:
            query, asker = udp.recvfrom(4096)
        except TimeoutError:
            return
        asked = query[12 : query.index(b"\0", 12) + 5]
        if b"slow" in asked:
            time.sleep(SLOW_S)
        record = struct.pack(">3HIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(f"192.0.2.{number}")
        udp.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, 1, 0, 0) + asked + record, asker)

    t.stack.enter_context(Loop(f"recursor {number}", answer, rest=0))
    return f"{t.agent.host}:{5300 + number}"


def alone(t: Trial) -> None:
    t.agent = lone_server(t.f)


def answering(t: Trial) -> set[str]:
    replies = (over_udp(t, "a.example") for _ in range(30))
    return {socket.inet_ntoa(reply[-4:]) for reply in replies if reply}


def awaits_slow_name(t: Trial) -> bool:
    return bool(over_udp(t, "slow.example"))


ONE, TWO = {"192.0.2.1"}, {"192.0.2.1", "192.0.2.2"}
RECURSORS = Round(
    "recursors",
    alone,
    [
        [Row({"recursors": lambda t: [recursor(t, 1), recursor(t, 2)]}, answering, set(), ONE)],
        [row("recursor_strategy", "random", answering, ONE, TWO)],
        [row("recursor_timeout", "200ms", awaits_slow_name, True, False)],
    ],
)


def two_servers(t: Trial) -> None:
    t.agent, t.other = (t.f.server("ours", name, "dc1", 2) for name in ("s1", "s2"))


def without_leader(t: Trial) -> object:
    """Returns the code of an answer while the other of the two servers is down."""
    t.agent.settle()
    t.other.kill()
    soon(lambda: t.agent.get("/v1/status/leader"), "")
    code = lookup(t.agent, "consul")[0]
    t.other.start()
    return code


STALE = Round(
    "DNS without a leader",
    two_servers,
    [
        [row("allow_stale", False, without_leader, NOERROR, SERVFAIL)],
        [row("allow_stale", True, without_leader, SERVFAIL, NOERROR)],
        [row("max_stale", "1ms", without_leader, NOERROR, SERVFAIL)],
    ],
)


def two_datacenters(t: Trial) -> None:
    t.other = t.f.server("ours", "far", "dc2")
    t.agent = t.f.server("ours", "s1", "dc1", wan=t.other, dns_config={"cache_max_age": "1h"})


def is_cached(t: Trial) -> bool:
    """Returns whether an answer about another datacenter outlasts a change there."""
    name = f"web{next(NUMBERS)}"
    register(t.other, name, "192.0.2.1")
    name_there = name + ".service.dc2.consul"
    wait_for("the service", lambda: resolve(t.agent.address, name_there)[1])
    register(t.other, name, "192.0.2.2")
    time.sleep(0.1)  # older than the least cache_max_age of the rows
    return resolve(t.agent.address, name_there) == (NOERROR, ["192.0.2.1"])


CACHED = Round(
    "the cache of DNS",
    two_datacenters,
    [
        [row("use_cache", True, is_cached, False, True)],
        [row("cache_max_age", "1ms", is_cached, True, False)],
    ],
)

ROUNDS = [ANSWERS, RECURSORS, STALE, CACHED]
