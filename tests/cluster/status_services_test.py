#!/usr/bin/env python3
"""`status` counts services as the web UI does, and an agent without the UI says so."""

from acls import soon
from federation import contains, same
from fixture import run_cases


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
        return server.cli("status").stdout.splitlines()[-1].split("; ")[-1]

    for node in "a", "b":
        register(node, "web")
        register(node, "web-sidecar-proxy", proxy_of="web")
    soon(counted, "2 services, none down.")
    register("a", "web-sidecar-proxy", "critical", "web")
    same(counted(), "2 services, none down.")
    register("b", "web-sidecar-proxy", "critical", "web")
    same(counted(), "2 services, 1 down: web.")
    register("c", "lone-proxy", "critical", "web")
    same(counted(), "3 services, 2 down: lone-proxy, web.")


def ui_is_off(f):
    """the path of a web UI that is off names the setting"""
    server = f.server("ours", "s1", "dc1")
    for path in "/ui", "/ui/", "/ui/dc1/services":
        answer = server.ask_once_up("GET", path, None)
        same(answer.status, 404)
        contains(answer.body.decode(), "add `ui = true`")
    same(server.ask("GET", "/uix").body, b"")


run_cases(sidecars, ui_is_off)
