#!/usr/bin/env python3
"""Commands reach an agent behind a reverse proxy: under a path, and through its redirects."""

import contextlib
import http.client
import os
import ssl
import subprocess
import threading
from http.server import ThreadingHTTPServer
from pathlib import Path

from harness import acls, network
from harness.acls import MASTER
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.http_handlers import QuietHandler
from harness.https_client import certificates
from harness.programs import OURS


class Handler(QuietHandler):
    protocol_version = "HTTP/1.1"

    def body_read(self):
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return body

    def do_GET(self):
        self.server.seen.append((self.path, self.headers["Host"]))
        status, headers, body = self.server.answer(self, self.body_read())
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_GET


@contextlib.contextmanager
def proxy(address, answer, folder=None):
    """Serve answer(request, body) at a free port; by TLS if a folder has certificates."""
    with network.server_at(ThreadingHTTPServer, address, 0, Handler) as server:
        server.answer, server.seen = answer, []
        server.host = f"{network.host(address)}:{server.server_address[1]}"
        server.url = ("https://" if folder else "http://") + server.host
        if folder:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{folder}/server.pem", f"{folder}/server-key.pem")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def passing_to(agent, prefix):
    def answer(request, body):
        if not request.path.startswith(prefix + "/v1/"):
            return 404, {}, b"no such location"
        token = {"X-Consul-Token": request.headers["X-Consul-Token"]}
        with contextlib.closing(http.client.HTTPConnection(agent.address, 8500, 60)) as link:
            link.request(request.command, request.path.removeprefix(prefix), body, token)
            got = link.getresponse()
            kept = {name: value for name, value in got.getheaders() if name.startswith("X-")}
            return got.status, kept, got.read()

    return answer


def redirecting(url, status=308):
    return lambda request, _: (status, {"Location": url + request.path}, b"moved")


def run(address, *words, status=0, text=None, **variables):
    """Returns the output of a command that succeeds, and the error of one that fails."""
    variables.update(CONSUL_HTTP_ADDR=address, CONSUL_HTTP_TOKEN=MASTER, no_proxy="*")
    done = subprocess.run(
        [OURS, *map(str, words)],
        env={**os.environ, **variables},
        input=text,
        capture_output=True,
        text=True,
    )
    assert done.returncode == status, done
    return done.stderr if status else done.stdout


def started(f):
    agent = f.server("ours", "s1", "dc1", **acls.settings())
    acls.expect("ok", agent, MASTER, "kv/a", "PUT", 1)
    return agent


def paths(f):
    """an address may have a path, and a slash at its end"""
    agent = started(f)
    same(run(f"http://{agent.host}:8500/", "kv", "get", "a"), "1\n")
    with proxy(agent.address, passing_to(agent, "/in/con%20sul")) as front:
        for n, address in enumerate((front.url, front.host)):
            run(address + "/in/con sul", "kv", "put", "b c", n)
            same(run(address + "/in/con sul/", "kv", "get", "b c"), f"{n}\n")
        contains(run(front.url + "/in/con sul", "members"), "s1 ")
        contains(run(front.url + "/other", "members", status=1), "no such location")
    error = run(front.url + "/in", "kv", "get", "a", status=1)
    contains(error, f'Get "{front.url}/in/v1/kv/a": dial tcp {front.host}')


def followed(f):
    """a redirect to another port or to HTTPS is followed, with the token and the body"""
    agent = started(f)
    certificates(f.folder, agent.address)
    trust, saved = {"CONSUL_CACERT": f.folder + "/ca.pem"}, Path(f.folder, "saved")
    for folder, status in (None, 307), (f.folder, 308):
        with (
            proxy(agent.address, passing_to(agent, "/consul"), folder) as back,
            proxy(agent.address, redirecting(back.url, status)) as front,
        ):
            address = front.url + "/consul"
            run(address, "kv", "put", "b c", status, **trust)
            run(address, "snapshot", "save", saved, **trust)
            run(address, "kv", "put", "b c", "lost", **trust)
            run(address, "snapshot", "restore", saved, **trust)
            same(run(address, "kv", "get", "b c", **trust), f"{status}\n")
            same([path for path, _ in back.seen], [path for path, _ in front.seen])

    with (
        proxy(agent.address, passing_to(agent, ""), f.folder) as back,
        proxy(agent.address, redirecting(back.url, 301), f.folder) as front,
        proxy(agent.address, redirecting(back.url)) as plain,
    ):
        named = {"CONSUL_TLS_SERVER_NAME": "localhost", **trust}
        same(run(front.url, "kv", "get", "a", **named), "1\n")
        same(back.seen, [("/v1/kv/a", back.host)])
        stranger = {"CONSUL_CACERT": f.folder + "/other-ca.pem"}
        contains(run(plain.url, "kv", "get", "a", status=1, **stranger), "unknown authority")
        same(len(back.seen), 1)


def refused(f):
    """no token follows a redirect to another host, to another path, or out of TLS"""
    here, there = (f.network.address(f.first + n) for n in (0, 1))
    certificates(f.folder, here)
    trust = {"CONSUL_CACERT": f.folder + "/ca.pem"}
    with proxy(here, None) as near, proxy(there, None) as far:
        for url, status, folder, error in (
            (far.url, 308, None, "another host, so the token is not sent"),
            (f"{near.url}@{far.host}", 308, None, "a redirect to"),
            (near.url + "/other", 308, None, "not the path that was requested"),
            (near.url, 308, f.folder, "not encrypted"),
            (near.url, 302, None, "would turn the request into a GET"),
            ("", 308, None, "exceeds the limit on redirects"),
        ):
            with proxy(here, redirecting(url, status), folder) as front:
                contains(run(front.url, "kv", "put", "a", "1", status=1, **trust), error)
        with proxy(here, redirecting(near.url)) as front:
            error = run(front.url, "snapshot", "restore", "/dev/stdin", text="x", status=1)
            contains(error, "cannot be read twice")
        same(near.seen + far.seen, [])


run_cases(paths, followed, refused)
