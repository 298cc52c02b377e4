#!/usr/bin/env python3
"""The recipes of docs/use/load-balancer.md for nginx and HAProxy, while servers fail.

Each runs first before stand-ins that count their requests, and then before three real servers.
Arguments select by name: nginx, haproxy or election.
"""

import contextlib
import http.client
import http.server
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from running_balancer import HOME, all_ready, readiness, running, send

from harness import balancer, network, sharing
from harness.background import Loop
from harness.comparisons import same
from harness.federation import QUICK_ELECTIONS, Federation
from harness.http_handlers import QuietHandler
from harness.setups import need_namespaces
from harness.tap import Tap
from harness.waits import soon, wait_for


def statuses(method, path, count=12):
    with ThreadPoolExecutor(6) as pool:
        return set(pool.map(lambda _: send(method, path)[0], range(count)))


# --- Stand-ins. ---


class StandIn(http.server.ThreadingHTTPServer):
    """Answers the route of readiness with `readiness`, and notes all other requests.

    It answers /v1/500 with that status, /v1/close with a closed connection, and /v1/slow once
    `may_answer` is set."""

    request_queue_size = 64

    class Handler(QuietHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            status = 500 if self.path == "/v1/500" else self.server.status
            if self.path == "/v1/status/ready":
                status = self.server.readiness
            else:
                claim = self.headers.get_all("X-Forwarded-For")
                self.server.seen.append((self.command, self.path, body, claim))
            if self.path == "/v1/slow":
                self.server.may_answer.wait()
            self.close_connection = True
            if self.path != "/v1/close":
                self.send_response(status)
                self.send_header("Content-Length", "4")
                self.send_header("Connection", "close")
                with contextlib.suppress(ConnectionError):  # a balancer may have left already
                    self.end_headers()
                    self.wfile.write(b"text")

        do_PUT = do_DELETE = do_GET  # noqa: N815

    def __init__(self, address):
        self.address_family = network.family_of(address)
        super().__init__((address, 8500), self.Handler)
        self.address, self.readiness, self.status, self.seen = address, 200, 200, []
        self.may_answer = threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()


def taken(servers):
    """Returns and forgets the requests of each stand-in."""
    found = [one.seen for one in servers]
    for one in servers:
        one.seen = []
    return found


def used(servers):
    """Returns which stand-ins get writes, or the statuses if one fails.

    HAProxy ends the writes that are under way at the moment when a server turns unready."""
    taken(servers)
    if (found := statuses("PUT", "kv/k", 24)) != {200}:
        return found
    return [bool(seen) for seen in taken(servers)]


def writes_arrive_once(servers):
    for method in "PUT", "DELETE":
        for path, status in ("500", 500), ("close", 502), ("kv/a%2Fb?cas=1", 200):
            taken(servers)
            answer = send(method, path, b"value")
            same(answer[0], status)
            assert status == 502 or answer[1] == b"text", answer
            found = [request for seen in taken(servers) for request in seen]
            same(found, [(method, "/v1/" + path, b"value", [HOME])])


def reads_under_way_finish(servers):
    """HAProxy closes the connections to a server that turns unready, and must repeat the reads."""
    with ThreadPoolExecutor(3) as pool:
        try:
            taken(servers)
            slow = []
            for _ in servers:
                slow.append(pool.submit(send, "GET", "slow"))
                soon(lambda: sum(len(one.seen) for one in servers), len(slow))
            servers[0].readiness = 503
            soon(lambda: used(servers), [False, True, True])
        finally:
            for one in servers:
                one.may_answer.set()
        same([one.result()[0] for one in slow], [200] * 3)
    servers[0].readiness = 200
    soon(lambda: used(servers), [True] * 3)


def stand_ins(kind, f):
    servers = [StandIn(sharing.new_address()) for _ in range(3)]
    with running(kind, f.folder, servers):
        writes_arrive_once(servers)
        same(send("GET", "500"), (500, b"text"))
        same(statuses("GET", "500", 50) | statuses("PUT", "500", 50), {500})
        same(used(servers), [True] * 3)
        reads_under_way_finish(servers)
        servers[0].status = 500
        same(statuses("GET", "kv/k"), {200})
        servers[0].status, servers[0].readiness, servers[1].readiness = 200, 503, 404
        soon(lambda: used(servers), [False, True, True])
        servers[1].readiness = servers[2].readiness = 503
        soon(lambda: used(servers), [True] * 3)
        writes_arrive_once(servers)
        servers[0].stop()
        same(statuses("GET", "kv/k"), {200})
        servers[1].readiness = servers[2].readiness = 404  # as from Consul
        same(used(servers), [False, True, True])
    for one in servers[1:]:
        one.stop()


# --- Real servers. ---


def cut_off(kind, f):
    servers, numbers = f.agents, (1, 2, 3)
    with running(kind, f.folder, servers):
        for is_leader in False, True:
            leader = all_ready(servers)
            soon(lambda: statuses("PUT", "kv/k"), {200})
            victim = next(one for one in servers if (one is leader) == is_leader)
            f.network.isolate(servers.index(victim) + 1, numbers)
            with Loop("the reads", lambda: same(statuses("GET", "kv/k"), {200}), rest=0.2):
                soon(lambda victim=victim: readiness(victim), 503)
                soon(lambda: statuses("PUT", "kv/k"), {200})
            f.network.heal()
        all_ready(servers)
        for number in numbers:
            f.network.isolate(number, numbers)
        soon(lambda: [readiness(one) for one in servers], [503] * 3)
        for _ in range(3):
            same(statuses("GET", "kv/k?stale"), {200})
        f.network.heal()


def election(f):
    leader = all_ready(f.agents)
    others = [one for one in f.agents if one is not leader]
    with Loop("readiness", lambda: same([readiness(one) for one in others], [200] * 2), rest=0.1):
        leader.kill()
        wait_for("a write", lambda: others[0].put("/v1/kv/after"))


def main():
    with Tap() as tap, Federation(network.Routed(3)) as f:
        kinds = [kind for kind in ("nginx", "haproxy") if kind in (sys.argv[1:] or [kind])]
        for kind in kinds:
            name = f"{kind} repeats reads but no writes, and prefers ready servers"
            tap.test(name, stand_ins, kind, f)
        sharing.start(f, performance=QUICK_ELECTIONS, autopilot={"cleanup_dead_servers": False})
        for kind in kinds:
            tap.test(f"a server that is cut off fails no read through {kind}", cut_off, kind, f)
            f.network.heal()
        if "election" in (sys.argv[1:] or ["election"]):
            tap.test("an election makes no server unready", election, f)
        tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    need_namespaces()
    balancer.program()
    balancer.haproxy_program()
    network.private()
    main()
