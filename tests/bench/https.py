"""The rows of bench.py for HTTPS. All servers have the same certificate; it and the key
exchange use P-256.

https-get        a KV GET on lasting connections, by h2load; each version beside plain HTTP
https-handshake  TLS 1.3 connections with one request each, beside nginx with one worker.
                 The client is slower than the servers, so the rate is per CPU second.
https-idle       the memory of each of 10,000 connections that have made a request
"""
import contextlib
import os
import re
import resource
import shutil
import subprocess
import tempfile
import time

import go_client
from cluster import NAMES

from harness.https_client import PORT, Http2, Server, ask, certificates, rest
from harness.waits import wait_for

IDLE = 10_000
NGINX = """daemon off; master_process off; pid nginx.pid; events {}
http {
    access_log off;
    client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .;
    scgi_temp_path .;
    server {
        listen %s:%d ssl; ssl_protocols TLSv1.3; return 200 "Consul Agent";
        ssl_certificate server.pem; ssl_certificate_key server-key.pem;
    }
}
"""


class Nginx(Server):
    def configure(self, **_):
        with open(self.config, "w") as file:
            file.write(NGINX % (self.address, PORT))

    def command(self):
        return ["nginx", "-e", "stderr", "-p", self.folder, "-c", self.config]

    def wait(self):
        wait_for("nginx", lambda: self.curl("/").stdout)


ADDRESSES = {"real": "127.60.85.1", "ours": "127.60.85.2", "nginx": "127.60.85.3",
             "newer": "127.60.85.4", "earlier": "127.60.85.5"}


@contextlib.contextmanager
def running(kind, folder):
    server = (Nginx if kind == "nginx" else Server)(kind, ADDRESSES[kind], folder)
    server.configure(limits={"http_max_conns_per_client": IDLE + 100})
    server.start()
    try:
        server.wait()
        yield server
    finally:
        server.kill()
        shutil.rmtree(server.data)


def sampled(options, takes):
    """Take samples in turn; returns them by name."""
    samples = {name: [] for name in takes}
    for _ in range(options.rounds):
        for name, (take, *arguments) in takes.items():
            samples[name].append(take(options.seconds, *arguments))
    return samples


def h2load(seconds, server, scheme, *words):
    url = f"{scheme}://{server.address}:{PORT if scheme == 'https' else 8500}/v1/kv/bench"
    before = server.cpu_fine()
    try:
        output = subprocess.run(["h2load", f"-D{seconds}", *go_client.flags(), *words, url],
                                capture_output=True, text=True, timeout=seconds + 30).stdout
    except subprocess.TimeoutExpired:
        return "h2load did not end"
    found = re.search(r"([1-9]\d*) succeeded, 0 failed", output)
    if not found:
        return output or "h2load said nothing"
    return int(found[1]) / seconds, (server.cpu_fine() - before) / int(found[1]) * 1e6


WAYS = {"GET in the clear": ("http", "--h1", "-c64"),
        "HTTPS GET, HTTP/1.1": ("https", "--h1", "-c64"),
        "HTTPS GET, h2, 64x1": ("https", "-c64"),
        "HTTPS GET, h2, 4x16": ("https", "-c4", "-m16")}


def get(kinds, folder, options):
    with contextlib.ExitStack() as held:
        servers = {NAMES[kind]: held.enter_context(running(kind, folder)) for kind in kinds}
        for server in servers.values():
            server.put("/v1/kv/bench", b"v" * 100)
        for title, words in WAYS.items():
            yield title, sampled(options, {name: (h2load, server, *words) for name, server in
                                           servers.items()}), [("req/s", 0), ("CPU us/req", 1)]


def connections(seconds, server, resumes):
    context, session, count = server.context(None), None, 0
    before, end = server.cpu_fine(), time.monotonic() + seconds
    while time.monotonic() < end:
        with server.connect(context, session) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            if b"Consul Agent" not in rest(connection) or (session and not connection.session_reused):
                return "not answered, or not resumed"
            session = connection.session if resumes else None
        count += 1
    return (count / (server.cpu_fine() - before),)


def handshake(kinds, folder, options):
    with contextlib.ExitStack() as held:
        servers = [held.enter_context(running(kind, folder)) for kind in ("nginx", *kinds)]
        for title, resumes in (("full handshakes", False), ("resumed handshakes", True)):
            yield title, sampled(options, {
                NAMES.get(server.kind, server.kind): (connections, server, resumes)
                for server in servers}), [("per CPU s", 0)]


def idle_kib(kind, folder, protocol):
    with running(kind, folder) as server, contextlib.ExitStack() as held:
        context, before = server.context(None, [protocol]), server.alone_mib()
        for _ in range(IDLE):
            if protocol == "h2":
                held.enter_context(Http2(server, context=context)).ask("/")
            else:
                ask(held.enter_context(server.connect(context)), "/")
        return (server.alone_mib() - before) * 1024 / IDLE


def idle(kinds, folder, _):
    for protocol in ("http/1.1", "h2"):
        yield (f"idle TLS, {protocol}",
               {NAMES[kind]: [(idle_kib(kind, folder, protocol),)] for kind in kinds},
               [("KiB each", 1)])


ROWS = {"https-get": get, "https-handshake": handshake, "https-idle": idle}


def run(rows, kinds, options, report):
    """Measure those of the rows that are ours; returns whether none failed."""
    if not ROWS.keys() & rows:
        return True
    os.environ["PATH"] += ":/usr/sbin"
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    with tempfile.TemporaryDirectory(prefix="proconsul-bench-") as folder:
        certificates(folder, *ADDRESSES.values())
        return all([report(*line) for name, row in ROWS.items() if name in rows
                    for line in row(kinds, folder, options)])
