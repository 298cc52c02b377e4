#!/usr/bin/env python3
"""`catalog instances` lists a service's instances by the names that `maint` needs."""

import json

from harness import sharing
from harness.acls import MASTER
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.waits import soon


def table(server, *words):
    return [line.split() for line in server.cli("catalog", "instances", *words).stdout.splitlines()]


def external(server, node, service, *checks):
    checks = [{"CheckID": f"c{n}", "Name": "c", **check} for n, check in enumerate(checks)]
    body = {"Node": node, "Address": "192.0.2.1", "Service": service, "Checks": checks}
    server.call("PUT", "catalog/register", body)


def lists(f):
    """each instance has its node, its address and the worst status of its checks"""
    server = lone_server(f)
    web = {"Service": "web", "ID": "w", "Port": 80, "Tags": ["v1", "blue"]}
    external(server, "a", web, {"Status": "passing"}, {"Status": "warning", "ServiceID": "w"})
    external(server, "b", {**web, "Address": "2001:db8::1"}, {"Status": "critical"})
    external(server, "c", {"Service": "web"})
    server.call("PUT", "catalog/maintenance/a/w?enable=true")
    same(
        table(server, "web"),
        [
            ["Node", "Instance", "Address", "Health", "Out", "of", "traffic", "Tags"],
            ["a", "w", "192.0.2.1:80", "warning", "yes", "v1,blue"],
            ["b", "w", "[2001:db8::1]:80", "critical", "no", "v1,blue"],
            ["c", "web", "192.0.2.1", "passing", "no", "-"],
        ],
    )
    done = server.cli("catalog", "instances", "-format=json", "-filter=Node.Node == a", "web")
    first = {"Node": "a", "ID": "w", "Instance": "w", "Address": "192.0.2.1", "Port": 80}
    first |= {"Health": "maintenance", "Checks": "warning", "OutOfTraffic": True}
    same(json.loads(done.stdout), [{**first, "Tags": ["v1", "blue"]}])
    done = server.cli("catalog", "instances", "-format=json", "none")
    same(json.loads(done.stdout), [])
    contains(done.stderr, 'No instance of "none" was found')
    done = server.cli("catalog", "instances")
    same((done.returncode, done.stderr), (1, "Missing SERVICE argument\n"))


def replicas(f):
    """maint takes each of two replicas with one ID out of traffic by its listed name"""
    server = sharing.start(f, 1)[0]
    token = "-token=" + MASTER
    addresses = [sharing.new_address() for _ in range(2)]
    for address in addresses:
        web = {"Name": "web", "Address": address, "Port": 80}
        web["Check"] = {"TTL": "1h", "Status": "passing"}
        sharing.register(server, web, caller=address)
    names = sorted("web@" + address for address in addresses)
    soon(lambda: sorted(row[1] for row in table(server, token, "web")[1:]), names)
    for count, name in enumerate(names, 1):
        server.cli("maint", token, "-enable", "-node=shared-services", "-service=" + name)
        out = [row[1] for row in table(server, token, "web") if row[4] == "yes"]
        same(sorted(out), names[:count])


run_cases(lists, replicas)
