"""The page behind a load balancer: copies, shared instances, and checks that nobody runs."""

import contextlib
import itertools
import json
import select
import socket
import socketserver
import threading
from pathlib import Path

from page_catalog import confirm, rows

from harness import acls, sharing
from harness.comparisons import same
from harness.waits import soon

TILL = {"Name": "kiosk", "Address": "192.0.2.7", "Port": 80}
TOOL = "192.0.2.200"  # registers instances of other machines


class Relay(socketserver.BaseRequestHandler):
    """Passes one request on. Writes, logins and reads of agent/self take the servers in turn."""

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
def relay(page):
    """Yields the origin of a load balancer."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        server.daemon_threads = True
        server.turns = {
            b"PUT ": itertools.cycle(page.servers),
            b"POST /v1/acl/oidc/": itertools.cycle(page.servers),
            b"GET /v1/agent/self": itertools.cycle(page.servers),
            b"": itertools.repeat(page.agent),
        }
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}"
        finally:
            page.login(acls.MASTER)
            server.shutdown()


@contextlib.contextmanager
def balancer(page):
    """Yields a function that opens a view through a load balancer."""
    with relay(page) as origin:
        page.browser.open(origin + "/robots.txt")
        page.run("sessionStorage.token = arguments[0]", acls.MASTER)
        yield lambda path: page.browser.open(f"{origin}/ui/dc1/{path}")


def nodes(page, wanted, query="?passing"):
    def found():
        return [row["Node"]["Node"] for row in page.api("GET", "health/service/kiosk" + query)]

    soon(lambda: sorted(found()), wanted)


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
    soon(lambda: bool(page.api("GET", "catalog/node/shared-services")), is_on)


@contextlib.contextmanager
def sharing_on(page):
    share(page, True)
    try:
        yield
    finally:
        for row in page.api("GET", "catalog/service/kiosk"):
            page.api("PUT", "catalog/deregister", {key: row[key] for key in ("Node", "ServiceID")})
        for server in page.servers:
            acls.outcome(server, acls.MASTER, "agent/service/deregister/kiosk", "PUT")
        share(page, False)


def lacks(page, *words):
    same([word for word in words if word in page.text()], [])


def shared(page):
    with sharing_on(page), balancer(page) as show:
        sharing.register(page.servers[1], TILL)
        nodes(page, ["shared-services"])
        show("nodes/shared-services")
        page.see("not a real machine", "kiosk", "no check")
        lacks(page, "Remove", "0.0.0.0", "Start m", "Cluster H")
        page.click("kiosk")
        page.see("Take out of traffic", "no health checks")
        lacks(page, "Start m", "Cluster H")
        sharing.put(page.servers[1], "agent/service/maintenance/kiosk?enable=true")
        nodes(page, [])
        acls.manage(page.agent, "PUT", "agent/service/register", {"Name": "own", "ID": "kiosk"})
        page.until("the ID is taken", lambda: page.api("GET", "catalog/service/own"))
        page.click("End maintenance")
        confirm(page, "End maintenance")
        nodes(page, ["shared-services"])
        page.click("Deregister")
        page.see("will be removed from the cluster", within="dialog")
        page.click("Deregister", selector="dialog button")
        nodes(page, [], "")
        assert page.api("GET", "catalog/service/own")


def kiosk(page, name, number, status, caller=None):
    """Register a shared instance, by default from its own machine."""
    address = f"192.0.2.{number}"
    definition = {**TILL, "ID": name, "Address": address, "Check": {"TTL": "1h", "Status": status}}
    sharing.register(page.agent, definition, caller=caller or address)


def left(page, *wanted):
    def found():
        return sorted(row["ServiceAddress"] for row in page.api("GET", "catalog/service/kiosk"))

    soon(found, list(wanted))


def in_bulk(page):
    with sharing_on(page):
        for number in 1, 2:
            kiosk(page, f"k{number}", number, "critical", caller=TOOL)
        kiosk(page, "k3", 3, "passing")
        acls.manage(page.agent, "PUT", "agent/service/register", {"Name": "kiosk"})
        page.width(390)
        page.open("dc1/services/kiosk")
        rows(page, "k1", "k2", "kiosk", "k3")
        page.see("192.0.2.1:80", within=".list")
        assert "shared-services" not in page.text(".list")
        page.click("Select all critical")
        page.see("2 selected")
        page.accessible()
        page.click("Deregister…")
        page.see("k1 on shared-services 192.0.2.1:80", within="dialog")
        assert "still get traffic" not in page.text("dialog")
        kiosk(page, "k2", 9, "passing", caller=TOOL)
        page.click("Deregister", selector="dialog button")
        page.see("Nothing was written", "k2 on shared-services", within="dialog [role=alert]")
        page.click("Cancel")
        page.see("1 selected")
        page.click("Select kiosk on s1")
        page.click("Deregister…")
        page.see("These instances still get traffic:\nkiosk on s1", "if-node=s1", within="dialog")
        confirm(page, "Deregister")
        page.until("k1 is gone", lambda: not {"k1", "kiosk"} & set(page.texts(".list td a")))
        assert "kiosk" not in page.api("GET", "agent/services")
        page.click("Select all")
        page.click("Deregister…")
        confirm(page, "Deregister")
        left(page)


def by_name(page):
    def passing(*wanted):
        def found():
            instances = page.api("GET", "health/service/kiosk?passing")
            return sorted(row["Service"]["Address"] for row in instances)

        soon(found, list(wanted))

    with sharing_on(page):
        kiosk(page, "k", 1, "passing")
        page.open("dc1/services/kiosk")
        rows(page, "k")
        page.click("k", selector=".list a")
        page.click("Take out of traffic")
        page.see("k on shared-services.192.0.2.1", within="dialog")
        kiosk(page, "k", 2, "passing")
        confirm(page, "Take out of traffic")
        passing("192.0.2.2")
        page.click("Put back into traffic")
        confirm(page, "Put back into traffic")
        passing("192.0.2.1", "192.0.2.2")
        page.click("shared-services.192.0.2.1")
        page.see("stands for the machine 192.0.2.1")
        lacks(page, "Remove", "Start m", "Cluster H")
        for name, shown in ("t", "t@192.0.2.3"), ("t-192-0-2-3", "t-192-0-2-3"):
            kiosk(page, name, 3, "passing", caller=TOOL)
            page.open("dc1/services/kiosk/instances/shared-services/" + name)
            page.click("Take out of traffic")
            page.see(shown + " on shared-services", within="dialog")
            page.click("Cancel")


def unshared(page):
    with sharing_on(page):
        check = {"TCP": "localhost:1", "Interval": "1h"}
        sharing.register(page.servers[1], {**TILL, "Check": check})
        acls.manage(page.servers[2], "PUT", "agent/service/register", {**TILL, "Check": check})
        nodes(page, ["s2", "s3"], "")
        page.open("dc1/services/kiosk")
        page.see("Not shared: kiosk on s2\n", "probes the server itself", within=".unshared")
        page.accessible()
        page.language("zh-CN")
        page.width(390)
        page.open("dc1/services/kiosk/instances/s2/kiosk")
        page.see("未共享：s2 上的 kiosk", "服务器自身", within=".unshared")
        page.accessible()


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
    "a shared instance is resumed and deregistered through any server": shared,
    "instances are deregistered in bulk, unless one has changed meanwhile": in_bulk,
    "an action reaches the replica that was shown, although another has its ID too": by_name,
    "an instance that cannot be shared says why": unshared,
    "a check that nobody runs is marked": not_run,
}
