#!/usr/bin/env python3
"""Shared checks reach no server's loopback, and those that hang delay no other service's.

The test has its own /etc/hosts, and a name server that never answers."""

import contextlib
import http.server
import os
import signal
import socket
import tempfile
import threading

from harness import network, sharing
from harness.cases import need_one_machine, run_cases
from harness.comparisons import contains, same
from harness.conditions import until
from harness.http_handlers import QuietHandler
from harness.sharing import Application, beating, get, put, register, statuses
from harness.waits import soon, wait_for

FILES = 256  # of each process of a cramped server
INNER = "inner.test"  # a name for 127.0.0.1
GUEST = "guest.test"  # a name for a container
SILENT = "127.0.0.53"
REFUSED = (
    "a check of a shared instance (which all servers manage) "
    "is not allowed to connect to a server's loopback address"
)
WAITING = (
    "s1 has problems with a task: running checks: "
    r"checks of shared instances \(which all servers manage\) are delayed.*"
)


class Page(QuietHandler):
    """Redirects from /to/URL, and otherwise does what its server's `decide` returns."""

    def do_GET(self):
        self.server.paths.append(self.path)
        _, is_redirect, target = self.path.partition("/to/")
        action = 302 if is_redirect else self.server.decide(self.path)
        if action == "hang":
            self.server.is_closed.wait()
        elif action != "drop":
            self.send_response(action)
            self.send_header("Location", target)
            self.end_headers()


class Web(http.server.ThreadingHTTPServer):
    request_queue_size = 4096

    def verify_request(self, *_):
        self.connections += 1
        return True

    def handle_error(self, *_):
        pass  # a cancelled check resets its connection


@contextlib.contextmanager
def web(address):
    server = network.server_at(Web, address, 0, Page)
    server.paths, server.connections, server.is_closed = [], 0, threading.Event()
    server.decide = lambda _: 200
    server.url = f"http://{network.host(address)}:{server.server_port}"
    threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
    try:
        yield server
    finally:
        server.is_closed.set()
        server.shutdown()
        server.server_close()


def cramp(agent):
    agent.prefix += ["prlimit", f"--nofile={FILES}"]


def use_proxy(agent, proxy):
    agent.environment = {"HTTP_PROXY": proxy.url, "NO_PROXY": "", "no_proxy": ""}


def add(server, name, checks):
    """Register an instance of the service `name`, whose checks begin as warnings."""
    checks = [{"Interval": "1s", "Status": "warning", **check} for check in checks]
    register(server, beating(name, name, Check=None, Checks=checks))
    soon(lambda: sharing.places(server, name), [(name, sharing.OWN_NODE)])


def wait_for_refusals(server, name):
    soon(lambda: set(statuses(server, name).values()), {"critical"})
    for check in get(server, "health/checks/" + name):
        contains(check["Output"], REFUSED)


def own_check_passes(server, url):
    put(server, "agent/check/register", {"Name": "own", "HTTP": url, "Interval": "1s"})
    soon(lambda: server.call("GET", "agent/checks")["own"]["Status"], "passing")


def loopback(f):
    """no name, spelling or redirect leads a shared check to the loopback of any server"""
    need_one_machine()
    with web(sharing.new_address()) as outer, web("127.0.0.1") as inner:
        servers = sharing.start(f, 2)
        port = inner.server_port
        kinds = "TCP", "UDP", "GRPC", "H2PING"
        checks = [{kind: f"{host}:{port}"} for kind in kinds for host in (INNER, "127.1")]
        checks += [{"HTTP": f"http://{host}:{port}/"} for host in (INNER, "127.1", "0x7f000001")]
        hosts = INNER, "127.0.0.1", "localhost", "0.0.0.0", "[::]", "[::1]", "[::ffff:127.0.0.1]"
        checks += [{"HTTP": f"{outer.url}/to/http://{host}:{port}/"} for host in hosts]
        add(servers[0], "spy", checks)
        wait_for_refusals(servers[0], "spy")
        same(inner.connections, 0)
        own_check_passes(servers[0], f"http://{INNER}:{port}/")


def proxied(f):
    """a proxy on loopback serves shared checks, but is not asked for loopback"""
    need_one_machine()
    outer = f"http://{network.host(sharing.new_address())}:1/"
    with web("127.0.0.1") as proxy:
        (server,) = sharing.start(f, 1, prepare=lambda agent: use_proxy(agent, proxy))
        good = {outer, "http://unknown.test/"}
        add(server, "good", [{"HTTP": url} for url in good])
        bad = f"http://{INNER}/", "http://127.1/", f"{outer}to/http://{INNER}/"
        add(server, "spy", [{"HTTP": url} for url in bad])
        soon(lambda: set(statuses(server, "good").values()), {"passing"})
        wait_for_refusals(server, "spy")
        same(set(proxy.paths), {*good, bad[2]})


def follows(server, app):
    """Wait until a new check of the application has passed, failed, and passed again."""
    register(server, app.definition("b", "b"))
    for app.status, status in (200, "passing"), (500, "critical"), (200, "passing"):
        soon(lambda: statuses(server, "b"), {"service:b": status})


def hanging(f):
    """checks that hang delay neither another service's nor the agent's own, and status says so"""
    need_one_machine()
    with web(sharing.new_address()) as slow, Application() as app:
        (server,) = sharing.start(f, 1, prepare=cramp)
        slow.decide = lambda path: "hang" if path == "/a" else 200
        add(server, "a", [{"HTTP": slow.url + "/a", "Timeout": "10m"}] * 2 * FILES)
        until(server, "duty-falters", WAITING)
        server.wait_for_log("service=a")
        follows(server, app)
        own_check_passes(server, app.url)

        # Neither a prober that dies nor cancelled runs leave any room occupied.
        slow.paths.clear()
        server.send_signal(signal.SIGKILL, [server.daemon("healthd-prober")])
        wait_for("new runs", lambda: len(slow.paths) > FILES / 8)
        same(set(statuses(server, "a").values()), {"warning"})
        slow.paths.clear()
        add(server, "a", [{"HTTP": slow.url + "/well"}] * 2 * FILES)
        soon(lambda: set(statuses(server, "a").values()), {"passing"})


def lookups(f):
    """lookups that outlast their checks keep counting, and so starve no other check"""
    need_one_machine()
    with Application() as app:
        (server,) = sharing.start(f, 1, prepare=cramp)
        add(server, "a", [{"TCP": f"n{n}.test:1", "Timeout": "10ms"} for n in range(FILES)])
        until(server, "duty-falters", WAITING)
        follows(server, app)
        assert "Too many open files" not in server.logged()


def opinions(f):
    """checks that hang only at a follower leave it room to repeat those of another service"""
    need_one_machine()
    outer = f"http://{network.host(sharing.new_address())}:1/"
    with web("127.0.0.1") as first, web("127.0.0.1") as second:
        proxies = {"s1": first, "s2": second}

        def prepare(agent):
            cramp(agent)
            use_proxy(agent, proxies[agent.name])

        servers = sharing.start(f, 2, prepare=prepare)
        leader = get(servers[0], "status/leader")
        servers.sort(key=lambda server: not leader.startswith(server.host + ":"))
        at_leader, at_follower = (proxies[server.name] for server in servers)
        at_leader.decide = lambda _: "drop"
        at_follower.decide = lambda path: "hang" if path.endswith("/a") else 200
        add(servers[0], "a", [{"HTTP": outer + "a", "Timeout": "10m"}] * 2 * FILES)
        wait_for("runs of all checks", lambda: len(at_leader.paths) > 2 * FILES)
        add(servers[0], "b", [{"HTTP": outer + "b"}])
        soon(lambda: list(statuses(servers[0], "b").values()), ["passing"])


LINKS = """
link add inner0 up type bridge
link add guest0 up master inner0 type veth peer name guest1
address add 10.61.0.1/24 dev inner0
link add outer0 up type bridge
link add lan0 type veth peer name lan1
link add card0 link lan0 master outer0 type macvlan
address add 10.62.0.1/24 dev outer0
link add pod0 up type veth peer name pod1
route add 10.63.0.2 dev pod0
route add 10.64.0.0/24 dev pod0
route add 10.65.0.0/24 via 10.61.0.2
"""


def machine(f):
    """an instance lies on the server's machine only behind a link that leads to no other"""
    need_one_machine()
    sharing.new_address()
    for line in LINKS.strip().splitlines():
        network.run("ip", *line.split())
    (server,) = sharing.start(f, 1)
    here = "10.61.0.2", "10.62.0.1", "10.63.0.2", GUEST
    elsewhere = "10.62.0.2", "10.64.0.2", "10.65.0.2", "silent.test"
    for address in here + elsewhere:
        register(server, beating(address, Address=address), caller=sharing.DIRECT)
    wanted = dict.fromkeys(here, "s1") | dict.fromkeys(elsewhere, sharing.NODE)
    soon(lambda: dict(sharing.places(server)), wanted)


def file_cover(path, text):
    """Let this test see a file with the text in the place of one of the machine."""
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(text)
        file.flush()
        os.chmod(file.name, 0o644)
        network.run("mount", "--bind", file.name, path)


def main():
    network.private()
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        if network.is_private():
            network.family_set()
            silent.bind((SILENT, 53))
            socket.getfqdn = str  # each HTTP server would look its own address up
            file_cover("/etc/hosts", f"127.0.0.1 localhost {INNER}\n10.61.0.3 {GUEST}\n")
            file_cover("/etc/resolv.conf", f"nameserver {SILENT}\noptions timeout:30 attempts:5\n")
        run_cases(loopback, proxied, hanging, lookups, opinions, machine)


if __name__ == "__main__":
    main()
