#!/usr/bin/env python3
"""`status` counts services as the web UI does, and an agent without the UI says so."""

import re

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import METRICS
from harness.settling import settle
from harness.waits import soon, wait_for

NAMED_MAX = 50


def sidecars(f):
    """a sidecar is no service, and its checks count as those of its instance"""
    server = f.server("ours", "s1", "dc1")
    server.settle()

    def register(node, name, status="passing", proxy_of=None):
        service = {"Service": name, "Port": 80}
        if proxy_of:
            proxy = {"DestinationServiceName": proxy_of, "DestinationServiceID": proxy_of}
            service |= {"Kind": "connect-proxy", "Proxy": proxy}
        check = {"Name": name, "ServiceID": name, "Status": status}
        body = {"Node": node, "Address": "127.0.9.1", "Service": service, "Check": check}
        server.call("PUT", "catalog/register", body)

    def counted():
        return server.cli("status").stdout.splitlines()[-1].split(" and ")[-1]

    for node in "a", "b":
        register(node, "web")
        register(node, "web-sidecar-proxy", proxy_of="web")
    soon(counted, "2 services (none down).")
    register("a", "web-sidecar-proxy", "critical", "web")
    same(counted(), "2 services (none down).")
    register("b", "web-sidecar-proxy", "critical", "web")
    same(counted(), "2 services (1 down: web).")
    register("c", "lone-proxy", "critical", "web")
    same(counted(), "3 services (2 down: lone-proxy, web).")


def measured(server):
    """Returns the count of the services that are down, in a list, and their names."""
    text = server.call("GET", "agent/metrics?format=prometheus").decode()
    counts = re.findall(r"(?m)^consul_proconsul_services_down (\d+)$", text)
    names = re.findall(r'(?m)^consul_proconsul_service_down{service="(.*)"} 1$', text)
    return [int(count) for count in counts], sorted(names)


def in_metrics(f):
    """the leader's metrics name the services that are down, until they recover or it resigns"""
    servers = [f.server("ours", name, "dc1", expect=2, **METRICS) for name in "ab"]
    leader = settle(*servers)
    (follower,) = (server for server in servers if server is not leader)

    def register(node, name, status):
        check = {"Name": name, "ServiceID": name, "Status": status}
        body = {"Node": node, "Address": "127.0.9.1", "Service": {"Service": name}, "Check": check}
        leader.call("PUT", "catalog/register", body)

    soon(lambda: measured(leader), ([0], []))
    register("x", "db", "critical")
    register("x", "web", "critical")
    register("y", "web", "passing")
    soon(lambda: measured(leader), ([1], ["db"]))
    register("x", "db", "warning")
    register("y", "web", "critical")
    soon(lambda: measured(leader), ([1], ["web"]))
    same(measured(follower), ([], []))

    many = [f"many{number:03}" for number in range(300)]  # these are counted in a worker
    for name in many:
        register("z", name, "critical")
    soon(lambda: measured(leader), ([301], many[:NAMED_MAX]))
    wait_for("a handover", lambda: leader.call("POST", "operator/raft/transfer-leader"))
    soon(lambda: measured(follower), ([301], many[:NAMED_MAX]))
    soon(lambda: measured(leader), ([], []))


def ui_is_off(f):
    """the path of a web UI that is off names the setting"""
    server = f.server("ours", "s1", "dc1")
    for path in "/ui", "/ui/", "/ui/dc1/services":
        answer = server.ask_once_up("GET", path, None)
        same(answer.status, 404)
        contains(answer.body.decode(), "add `ui = true`")
    same(server.ask("GET", "/uix").body, b"")


run_cases(in_metrics, sidecars, ui_is_off)
