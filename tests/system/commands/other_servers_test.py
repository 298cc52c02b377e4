#!/usr/bin/env python3
"""Commands try the other servers of init's env, and `status` says when it cannot tell."""

import contextlib
import os
import socket
import ssl
import subprocess
import threading
from functools import partial
from http.server import ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

from harness import network
from harness.agents import Clock
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.http_handlers import QuietHandler
from harness.programs import OURS
from harness.waits import wait_for

NOTHING = "Cannot tell whether the cluster is healthy. No part of the cluster could be checked. "


class Handler(QuietHandler):
    """Gives every request the server's status, or with None hangs up after reading it."""

    def do_GET(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.server.seen.append((self.command, self.path, body))
        if self.server.status is not None:
            self.send_response(self.server.status)
            self.send_header("Content-Length", 4)
            self.end_headers()
            self.wfile.write(b"true")

    do_PUT = do_POST = do_GET


class StandIns(contextlib.ExitStack):
    """Stand-ins for servers, with certificates from init."""

    def __init__(self, f, days_ago=0):
        super().__init__()
        self.address, self.path = f.network.address(f.first), Path(f.folder, "cluster")
        issuer = SimpleNamespace()
        Clock(issuer, f.folder).set(-days_ago * 86400)
        subprocess.run(
            [OURS, "init", f"-dir={self.path}", f"-server=s1@{self.address}"],
            env={**os.environ, **issuer.environment},
            check=True,
            capture_output=True,
        )

    def named(self, bound):
        return f"{network.host(self.address)}:{bound.getsockname()[1]}"

    def refusing(self, listens=False):
        """A port that refuses connections, or takes them and stays silent."""
        family = socket.AF_INET6 if ":" in self.address else socket.AF_INET
        bound = self.enter_context(socket.socket(family))
        bound.bind((self.address, 0))
        if listens:
            bound.listen()
        return self.named(bound)

    def server(self, status=200):
        server = self.enter_context(
            network.server_at(ThreadingHTTPServer, self.address, 0, Handler)
        )
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        certs = self.path / "s1/certs"
        context.load_cert_chain(certs / "agent.pem", certs / "agent-key.pem")
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.status, server.seen, server.host = status, [], self.named(server.socket)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.callback(server.shutdown)
        return server

    def run(self, hosts, *words, first=None):
        variables = {
            **os.environ,
            "CONSUL_HTTP_ADDR": "https://" + (first or hosts[0]),
            "PROCONSUL_HTTP_SERVERS": " ".join(hosts),
            "CONSUL_CACERT": str(self.path / "admin/ca.pem"),
            "PROCONSUL_RUN_DIR": str(self.path),  # hides the agents of other tests
        }
        return subprocess.run(
            [OURS, *words], env=variables, capture_output=True, text=True, timeout=60
        )

    def verdict(self, host):
        done = self.run([host], "status")
        same(done.returncode, 2)
        return done.stdout.splitlines()[-1]


def moves_on(f):
    """a write passes a refusing and a silent server, and arrives once"""
    with StandIns(f) as fakes:
        dead, silent, good = fakes.refusing(), fakes.refusing(listens=True), fakes.server()
        done = fakes.run([silent, dead, good.host], "kv", "put", "k", "v", first=dead)
        same((done.returncode, done.stdout), (0, "Success! Data written to: k\n"))
        same(good.seen, [("PUT", "/v1/kv/k", b"v")])
        lines = done.stderr.splitlines()
        contains(lines[0], f"The server {dead} cannot be reached: dial tcp")
        contains(lines[1], f"The server {silent} cannot be reached: ")
        same(lines[2:], [f"The server {good.host} answers instead."])
        for words in ("acl", "token", "list"), ("maint", "-node=n"), ("watch", "-type=nodes"):
            good.status = 500
            contains(fakes.run([dead, good.host], *words).stderr, "answers instead")


def sent(done, server):
    return done if server.seen else None


def repeats_nothing(f):
    """a write that was sent goes to no other server, whatever becomes of it"""
    with StandIns(f) as fakes:
        other = fakes.refusing()
        for status in None, 500:
            first = fakes.server(status)
            put = partial(fakes.run, [first.host, other], "kv", "put", "k", "v")
            # A busy machine may not shake hands in time.
            done = wait_for("the write", lambda put=put, first=first: sent(put(), first))
            same((done.returncode, len(first.seen)), (1, 1))
            assert other not in done.stderr, done


def stays(f):
    """-http-addr, an unlisted address and commands for one agent reach no other"""
    with StandIns(f) as fakes:
        dead, good = fakes.refusing(), fakes.server()
        hosts = [dead, good.host]
        runs = [
            fakes.run(hosts, *words.split())
            for words in (
                f"kv put -http-addr=https://{dead} k v",
                "leave",
                "reload",
                "maint -enable",
                "info",
                "join 127.0.0.1:1",
                "services register -name=web",
                "services deregister -id=web",
                "acl set-agent-token agent x",
            )
        ]
        for done in *runs, fakes.run(hosts, "kv", "put", "k", "v", first=fakes.refusing()):
            same(done.returncode, 1)
            contains(done.stdout + done.stderr, "connection refused")
        same(good.seen, [])


def advises(f):
    """status covers nothing without an answer, and advises by the cause"""
    with StandIns(f) as fakes:
        contains(fakes.verdict(fakes.refusing()), NOTHING + "Start the agent, or ask another")
        contains(fakes.verdict(fakes.server(403).host), NOTHING + "Give a valid token")
        silent = fakes.refusing(listens=True)
        contains(fakes.verdict(silent), NOTHING + "Check the agent's machine and the network")


def advises_renewal(f):
    """status advises init -renew if the certificates have expired"""
    with StandIns(f, days_ago=500) as fakes:
        last = fakes.verdict(fakes.server().host)
        contains(last, NOTHING)
        contains(last, "proconsul init -renew")


if __name__ == "__main__":
    run_cases(moves_on, repeats_nothing, stays, advises, advises_renewal)
