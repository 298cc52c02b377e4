#!/usr/bin/env python3
"""Watches leave an agent that is cut off, and `proconsul changes` leaves a stalled stream.

system/http/balancer_watchers_test.py does the same with real balancers and partitions.
"""

import contextlib
import http.client
import http.server
import json
import os
import select
import subprocess
import threading
import time
from pathlib import Path

from harness import network, sharing
from harness.cases import run_cases
from harness.change_streams import Stream
from harness.comparisons import same
from harness.federation import QUICK_ELECTIONS
from harness.http_handlers import QuietHandler
from harness.programs import OURS
from harness.setups import need_namespaces
from harness.waits import soon

PROXIED = {"X-Forwarded-For": "192.0.2.66"}


def watch(agent, path, headers):
    """Returns a connection that waits in a blocking read."""
    index = sharing.ask(agent, "GET", path).headers["X-Consul-Index"]
    link = http.client.HTTPConnection(agent.address, 8500, timeout=60)
    link.request("GET", f"/v1/{path}&index={index}", headers=headers)
    return link


def is_open(connection):
    """Returns whether a stream still runs, after skipping what it has sent."""
    while select.select([connection], [], [], 0)[0]:
        if not connection.recv(4096):
            return False
    return True


def watches(f):
    """a server without a quorum ends proxied watches, if a balancer has asked it, and no others"""
    settings = {"performance": QUICK_ELECTIONS, "connect": {"enabled": True}}
    server, other = sharing.start(f, 2, shared=False, **settings)
    unasked = f.client("ours", "c1", "dc1", performance=QUICK_ELECTIONS)
    unasked.settle()
    sharing.put(server, "kv/k", "old")
    soon(lambda: sharing.ask(server, "GET", "kv/k?stale").status, 200)
    soon(lambda: sharing.ask(server, "GET", "status/ready").status, 200)
    paths = "kv/k?stale", "health/service/web?cached", "discovery-chain/web?cached"
    proxied, direct = ([watch(server, path, way) for path in paths] for way in (PROXIED, {}))
    ending = Stream(server, "key=k", PROXIED).ready()
    staying = [Stream(server, "key=k").ready(), Stream(unasked, "key=k", PROXIED).ready()]
    cut = time.monotonic()
    other.kill()
    for path, link in zip(paths, proxied, strict=True):
        answer = link.getresponse()
        assert answer.status == 200, (path, answer.read())
        assert time.monotonic() - cut > 10, "the balancer has had no time to notice"
    same(ending.answer.read().strip(), b"")
    again = watch(server, paths[0], PROXIED)
    same(select.select([link.sock for link in (again, *direct)], [], [], 3)[0], [])
    same([is_open(stream.socket) for stream in staying], [True, True])


# --- The command, before stand-ins that stall. ---


class Stalling(http.server.ThreadingHTTPServer):
    """Sends one change after the caller's place, says `stalled`, and keeps the connection."""

    class Handler(QuietHandler):
        def do_GET(self):
            index = int(self.headers["Last-Event-ID"] or 0) + 1
            self.send_response(200)
            self.end_headers()
            change = {"Kind": "kv", "Action": "set", "Index": index, "Key": self.server.address}
            half = {**change, "Index": index + 1, "More": True}
            for line in change, half, {"Kind": "stalled", "Reason": "No cluster leader"}:
                self.wfile.write(json.dumps(line).encode() + b"\n")
            self.close_connection = True
            with contextlib.suppress(ConnectionError):
                self.rfile.read()

    def __init__(self, address):
        self.address, self.address_family = address, network.family_of(address)
        super().__init__((address, 8500), self.Handler)
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()


def visits(count, **variables):
    """Returns the servers from which the command has its first changes, which have no gap."""
    words = ["timeout", "20", OURS, "changes"]
    env = {**os.environ, **variables}
    with subprocess.Popen(
        words, env=env, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
    ) as process:
        lines = [json.loads(process.stdout.readline() or "{}") for _ in range(count)]
        process.terminate()
    same([line.get("Index") for line in lines], list(range(1, count + 1)))
    return [line["Key"] for line in lines]


def command(f):
    """the command resumes a stalled stream at the same address, the next one, or the next server"""
    addresses = [Stalling(sharing.new_address()).address for _ in range(3)]
    hosts = [network.host(address) + ":8500" for address in addresses]
    same(visits(3, CONSUL_HTTP_ADDR=hosts[0]), addresses[:1] * 3)
    listed = visits(4, CONSUL_HTTP_ADDR=hosts[0], PROCONSUL_HTTP_SERVERS=" ".join(hosts))
    same(listed, [*addresses, addresses[0]])
    refusing, names = sharing.new_address(), Path(f.folder, "hosts")
    names.write_text("".join(f"{address} servers.test\n" for address in (*addresses, refusing)))
    network.run("mount", "--bind", str(names), "/etc/hosts")
    named = visits(6, CONSUL_HTTP_ADDR="servers.test:8500", no_proxy="*")
    same((set(named), named[:3]), (set(addresses), named[3:]))


if __name__ == "__main__":
    need_namespaces()
    network.private()
    run_cases(watches, command)
