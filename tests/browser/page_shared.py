"""The page behind a load balancer: copies, shared instances, and checks that nobody runs."""

import contextlib
import itertools
import json
import select
import socket
import socketserver
import threading
from pathlib import Path

import acls
from federation import same
from page_catalog import confirm

TILL = {"Name": "kiosk", "Address": "192.0.2.7", "Port": 80}


class Relay(socketserver.BaseRequestHandler):
    """Passes one request on. Writes and reads of agent/self each take the servers in turn."""

    def handle(self):
        with contextlib.suppress(OSError):
            head = b""
            while b"\r\n\r\n" not in head:
                if not (more := self.request.recv(65536)):
                    return
                head += more
            turns = self.server.turns
            kind = next(kind for kind in turns if head.startswith(kind))
            with socket.create_connection((next(turns[kind]).address, 8500)) as agent:
                agent.sendall(head.replace(b"Connection: keep-alive", b"Connection: close", 1))
                other = {agent: self.request, self.request: agent}
                while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                    other[ready].sendall(data)


@contextlib.contextmanager
def balancer(page):
    """Yields a function that opens a view through a load balancer."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        server.daemon_threads = True
        server.turns = {
            b"PUT ": itertools.cycle(page.servers),
            b"GET /v1/agent/self": itertools.cycle(page.servers),
            b"": itertools.repeat(page.agent),
        }
        threading.Thread(target=server.serve_forever, daemon=True).start()
        origin = f"http://127.0.0.1:{server.server_address[1]}"
        page.browser.open(origin + "/robots.txt")
        page.run("sessionStorage.token = arguments[0]", acls.MASTER)
        try:
            yield lambda path: page.browser.open(f"{origin}/ui/dc1/{path}")
        finally:
            page.login(acls.MASTER)
            server.shutdown()


def nodes(page, wanted, query="?passing"):
    def found():
        return [row["Node"]["Node"] for row in page.api("GET", "health/service/kiosk" + query)]

    acls.soon(lambda: sorted(found()), wanted)


def maintain(page, left):
    page.click("Start maintenance")
    confirm(page, "Start maintenance")
    nodes(page, left)
    page.click("End maintenance")
    confirm(page, "End maintenance")


def copies(page):
    for server in page.servers:
        acls.manage(server, "PUT", "agent/service/register", TILL)
    try:
        nodes(page, ["s1", "s2", "s3"])
        with balancer(page) as show:
            show("services/kiosk/instances/s3/kiosk")
            maintain(page, ["s1", "s2"])
            page.click("Take out of traffic")
            page.see("192.0.2.7:80 still gets", "kiosk on s1", "kiosk on s2", within="dialog")
            page.click("Cancel")
            page.click("Deregister")
            page.see("if-node=s3", within="dialog")
            page.click("Deregister", selector="dialog button")
            nodes(page, ["s1", "s2"], "")
    finally:
        for server in page.servers:
            acls.outcome(server, acls.MASTER, "agent/service/deregister/kiosk", "PUT")


def share(page, is_on):
    for server in page.servers:
        Path(server.file).write_text(json.dumps({**server.settings, "shared_services": is_on}))
        acls.manage(server, "PUT", "agent/reload")
    acls.soon(lambda: bool(page.api("GET", "catalog/node/shared-services")), is_on)


def shared(page):
    share(page, True)
    try:
        acls.manage(page.servers[1], "PUT", "agent/service/register", TILL)
        nodes(page, ["shared-services"])
        with balancer(page) as show:
            show("nodes/shared-services")
            page.see("not a machine", "kiosk")
            same([word for word in ("Remove", "0.0.0.0", "Start m") if word in page.text()], [])
            page.click("kiosk")
            maintain(page, [])
            acls.manage(page.agent, "PUT", "agent/service/register", {"Name": "own", "ID": "kiosk"})
            page.until("the ID is taken", lambda: page.api("GET", "catalog/service/own"))
            page.click("Start maintenance")
            page.see("s1 has an instance of its own", within="dialog")
            page.click("Close")
            page.click("Deregister")
            page.see("The cluster forgets", within="dialog")
            page.click("Deregister", selector="dialog button")
            nodes(page, [], "")
            assert page.api("GET", "catalog/service/own")
    finally:
        acls.outcome(page.agent, acls.MASTER, "agent/service/deregister/kiosk", "PUT")
        share(page, False)


def not_run(page):
    check = {"Name": "ping", "ServiceID": "hosted", "Status": "passing"}
    checks = [{**check, "Definition": {"TCP": "127.0.0.1:1"}}, {**check, "Name": "pushed"}]
    body = {"Node": "ext-n", "Address": "127.0.9.1", "Service": {"Service": "hosted"}}
    page.api("PUT", "catalog/register", {**body, "Checks": checks})
    try:
        page.open("dc1/services/hosted")
        page.see("No agent runs the check: ping", within=".list")
        page.click("hosted", selector=".list a")
        page.see("shared_services = true", "consul-esm")
        same(page.texts(".checks .tag"), ["not run"])
        page.accessible()
    finally:
        page.api("PUT", "catalog/deregister", {"Node": "ext-n"})


CASES = {
    "behind a load balancer, a write reaches its node, and copies are named": copies,
    "a shared instance is maintained and deregistered through any server": shared,
    "a check that nobody runs is marked": not_run,
}
