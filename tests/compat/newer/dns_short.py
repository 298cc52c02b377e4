#!/usr/bin/env python3
"""A part of dns.py that is quick enough to be recorded: names of each form, in both domains."""

import sys

from dns import NAME_TYPES, Asked, Comparison, Question, catalog
from pair import Pair

SERVICES = ("db", "twice", "six", "toaddr", "toalt", "extsvc")
NAMES = (
    *(f"{service}.service" for service in SERVICES),
    *("_db._tcp.service", "nope.service", "db.service.dc9", "db.connect", "nope.query"),
    *("d2.node", "n6.node", "nope.node", "x.y", "ns"),
    *("0a020001.addr", "0a020001.addr.dc1", "fd000000000000000000000000000007.addr"),
)

with Pair("dns", ["-dev"], Asked) as pair:
    for agent in pair:
        for row in catalog():
            if row.get("Service", {}).get("Service") in SERVICES:
                agent.http("PUT", "/v1/catalog/register", row)
    comparison = Comparison(pair, "")
    names = [f"{name}.{domain}" for name in NAMES for domain in ("consul", "alt.test")]
    names.append("2.0.2.10.in-addr.arpa")
    comparison.group([Question(n, t, "udp", 0, None) for n in names for t in NAME_TYPES], "short: ")
    sys.exit(comparison.alike.done())
