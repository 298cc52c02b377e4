#!/usr/bin/env python3
"""DNS finds the named ports of a service, and `why` explains what it leaves out."""

import json
import re

from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.lookups import NOERROR, NXDOMAIN, resolve
from harness.settling import settle
from harness.waits import soon

ADMIN = "web.service.admin.port.consul"


def register(agent, number, status="passing", service=None, **ports):
    """Register an instance at 192.0.2.NUMBER. Its first port is the default."""
    listed = [{"Name": n, "Port": p, "Default": i == 0} for i, (n, p) in enumerate(ports.items())]
    entry = {"Service": "web", "ID": "web", "Ports": listed, **(service or {})}
    check = {"CheckID": "up", "Name": "up", "ServiceID": entry["ID"], "Status": status}
    body = {"Node": f"n{number}", "Address": f"192.0.2.{number}", "Service": entry, "Check": check}
    agent.call("PUT", "catalog/register", body)


def ports_of(agent, name):
    return sorted(map(int, re.findall(r"(?m)^1 \d+ (\d+) ", agent.dig("+short", name, "SRV"))))


def selects(f):
    """a client gives the instances that have the port, with its number, and follows changes"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "c1", "dc1")
    settle(server, client)
    register(server, 1, http=80, admin=9001, query=1001, service={"Tags": ["v1"]})
    register(server, 2, http=80, Admin=9002)
    register(server, 3, http=80)
    register(server, 4, service={"Port": 84})
    register(server, 5, "critical", http=80, admin=9005)
    soon(lambda: ports_of(client, "web.service.consul"), [80, 80, 80, 84])
    for name, ports in {
        ADMIN: [9001, 9002],
        ADMIN.upper(): [9001, 9002],
        "web.service.http.port.consul": [80, 80, 80],
        "v1.web.service.admin.port.consul": [9001],
        "_web._tcp.service.admin.port.dc1.dc.consul": [9001, 9002],
        "web.service.query.port.dc1.consul": [1001],
    }.items():
        same((name, ports_of(client, name)), (name, ports))
    same(resolve(client.address, ADMIN), (NOERROR, ["192.0.2.1", "192.0.2.2"]))
    same(resolve(client.address, "web.service.none.port.consul"), (NXDOMAIN, []))
    for parent in "port.consul", "admin.port.consul", "service.admin.port.consul":
        same(resolve(client.address, parent), (NOERROR, []))
    register(server, 2, http=80, admin=9012)
    soon(lambda: ports_of(client, ADMIN), [9001, 9012])
    register(server, 2, http=80, admin=9022, service={"ID": "twin"})
    soon(lambda: ports_of(client, ADMIN), [9001, 9012, 9022])


def floor(f):
    """a floor and the limit on answers count only the instances that have the port"""
    server = lone_server(f, dns_config={"a_record_limit": 1})
    for number in range(1, 8):
        register(server, number, http=80)
    register(server, 8, http=80, admin=9008)
    same(resolve(server.address, ADMIN), (NOERROR, ["192.0.2.8"]))
    same(server.cli("protect", "-service=web", "-floor=50").returncode, 0)
    register(server, 8, "critical", http=80, admin=9008)
    soon(lambda: ports_of(server, ADMIN), [9008])
    same(len(ports_of(server, "web.service.consul")), 7)
    contains(server.cli("why", ADMIN).stdout, "so DNS also returns failing ones")


def remote(f):
    """a datacenter may be called port, and a WAN address replaces only the default port"""
    there = f.server("ours", "s1", "port")
    here = f.server("ours", "s2", "dc1", wan=there, translate_wan_addrs=True)
    here.wait_for_path("port")
    wan = {"TaggedAddresses": {"wan": {"Address": "198.51.100.1", "Port": 443}}}
    register(there, 1, http=80, admin=9001, service=wan)
    soon(lambda: ports_of(here, "web.service.port.consul"), [443])
    same(ports_of(here, "web.service.http.port.port.dc.consul"), [443])
    same(ports_of(here, "web.service.admin.port.port.consul"), [9001])


def explains(f):
    """`why` names the ports that an instance has instead"""
    server = lone_server(f)
    register(server, 1, http=80, admin=9001)
    register(server, 2, http=80, grpc=81)
    done = server.cli("why", ADMIN)
    same(done.returncode, 0)
    contains(done.stdout, 'web on n2: it has no port named "admin"')
    contains(" ".join(done.stdout.split()), "one of its ports: http, grpc.")
    done = server.cli("why", "-format=json", "web.service.none.port.consul")
    assert done.returncode != 0, done
    same([one["Cause"] for one in json.loads(done.stdout)["Findings"]], ["port", "port"])
    done = server.cli("why", "web.service.query.port.consul")
    contains(done.stdout, "NAME.service.PORT.port.dc1.consul")


run_cases(selects, floor, remote, explains)
