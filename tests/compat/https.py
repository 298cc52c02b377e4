#!/usr/bin/env python3
"""Compares the HTTPS port with the real Consul's: docs/consul/tls.md 2 and 9.

Each row of settings gets a new pair of client agents, which start quickly. Two servers
then answer requests over both versions of HTTP.
"""
import contextlib
import os
import re
import socket
import ssl
import sys
import tempfile
import warnings

from alike import PROGRAMS, Alike
from pair import SPAN

from harness.https_client import PREFACE, Http2, Server, ask, certificates, rest
from harness.programs import ROOT
from harness.waits import wait_for

ADDRESSES = {"real": f"127.{SPAN}.85.2", "ours": f"127.{SPAN}.85.3"}
TLS = ssl.TLSVersion
NO_PAIR = {"cert_file": None, "key_file": None}
ADMISSION = {
    "nothing": {**NO_PAIR, "ca_file": None}, "a CA only": NO_PAIR, "no CA": {"ca_file": None},
    "verify_incoming": {"verify_incoming": True},
    "verify_incoming_https": {"verify_incoming_https": True},
    "the other verify keys": {"verify_incoming_rpc": True, "verify_outgoing": True,
                              "verify_server_hostname": True}}
CLIENTS = (None, "stranger", "self-signed", "expired", "future", "server-only", "client",
           "client-only", "no-usage")
AES128, AES256 = ("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
                  "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384")
NEGOTIATION = {
    "defaults": {}, "tls10": {"tls_min_version": "tls10"}, "tls13": {"tls_min_version": "tls13"},
    "the server's preference": {"tls_prefer_server_cipher_suites": True},
    "one cipher": {"tls_cipher_suites": AES128},
    "ciphers for RSA": {"tls_cipher_suites": AES128.replace("ECDSA", "RSA")}}
REQUESTS = (("/",), ("/", "-I"), ("/nothing",), ("/v1//kv/a",), ("/v1/kv/a", "-XPUT", "-dx"),
            ("/v1/kv/a?raw",), ("/v1/kv/a", "-I"), ("/v1/kv/a", "-XOPTIONS"), ("/v1/kv/none",),
            ("/v1/kv/a", "-XPOST"), ("/v1/catalog/datacenters?pretty",),
            ("/v1/txn", "-XPUT", "-d{"), ("/v1/kv/a", "-XDELETE"))


@contextlib.contextmanager
def pair(folder, keys, flags=(), waits=True):
    """Yields the real agent and ours. `keys` may be a function of the agent."""
    agents = [Server(kind, ADDRESSES[kind], folder, flags) for kind in PROGRAMS]
    try:
        for agent in agents:
            agent.configure(**(keys(agent) if callable(keys) else keys))
            open(agent.log, "w").close()
            agent.start()
        for agent in agents if waits else ():
            wait_for(f"{agent.kind} with {keys}", lambda: agent.get("/v1/agent/self"))
        yield agents
    finally:
        for agent in agents:
            agent.kill()


def outcome(agent, context, tell=lambda connection: ask(connection, "/"), **how):
    try:
        with agent.connect(context, **how) as connection:
            return tell(connection)
    except ssl.SSLError as error:
        return error.reason


def admitted(agent, certificate, version):
    def tell(connection):
        # TLS 1.3 refuses after the handshake, and a write may fail before the alert is read.
        with contextlib.suppress(OSError):
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
        return connection.recv(15)

    return outcome(agent, agent.context(certificate, version=version), tell)


def negotiated(agent, version):
    context = agent.context(version=version)
    context.set_ciphers("ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES128-GCM-SHA256:"
                        "ECDHE-ECDSA-AES128-SHA:@SECLEVEL=0")
    return outcome(agent, context, lambda c: (c.version(), c.cipher()[0], ask(c, "/")))


def plain(agent, sent, *port):
    with agent.dial(*port) as connection:
        connection.sendall(sent)
        return rest(connection)


def unix(agent):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(agent.data + ".sock")
        return ask(connection, "/")


def neutral(agent, text):
    return text.replace(agent.address, "A").replace(agent.name, "N")


def logged(agent, pattern):
    with open(agent.log) as log:
        return sorted(set(re.findall(pattern, neutral(agent, log.read()))))


def answer(agent, *request):
    head, body = agent.curl(*request, "-i").stdout.decode().split("\r\n\r\n", 1)
    return sorted(re.sub(r"(?i)(date|index): .*", r"\1", line) for line in head.split("\r\n")), body


def routes(alike, ours):
    """Every endpoint that a GET can reach says the same on both ports."""
    with open(os.path.join(ROOT, "httpd/route_rows.h")) as file:
        paths = re.findall(r'X\("(/v1/[^"]*)"', file.read())
    changing = re.compile("changes|monitor|snapshot|metrics|agent/self|agent/host|autopilot/health|ui/servers")
    with Http2(ours) as two, ours.connect() as one:
        def is_alike(path):
            return ours.ask("GET", path).body == ask(one, path)[1] == two.ask(path)

        differing = [path for path in paths if not changing.search(path)
                     and not any(is_alike(path) for _ in range(3))]
    alike.holds("all routes over HTTP/1.1 and HTTP/2", paths and not differing, differing)


def compare(alike, folder):
    def same(group, name, agents, observe, *arguments):
        alike.same(f"https, {group}: {name}", [observe(a, *arguments) for a in agents], group)

    for row, keys in ADMISSION.items():
        with pair(folder, keys) as agents:
            for version in (TLS.TLSv1_2, TLS.TLSv1_3):
                for client in CLIENTS:
                    same(row, f"{client}, {version.name}", agents, admitted, client, version)
    for row, keys in NEGOTIATION.items():
        with pair(folder, keys) as agents:
            for version in (TLS.TLSv1, TLS.TLSv1_1, TLS.TLSv1_2, TLS.TLSv1_3):
                same(row, version.name, agents, negotiated, version)
    with pair(folder, {"tls_cipher_suites": AES256}, waits=False) as agents:
        same("start", "no cipher for HTTP/2", agents,
             lambda a: (a.process.wait(60), logged(a, r"http2: .*\)\.")))
    with pair(folder, lambda a: {"verify_incoming_https": True, "addresses": {
            "https": f"{a.address} unix://{a.data}.sock"}}, ["-server", "-bootstrap"]) as agents:
        for agent in agents:
            agent.wait()
        same("start", "log", agents, logged, r"Started HTTPS.*|\(HTTP: .*")
        same("start", "DebugConfig", agents, lambda a: {
            key: neutral(a, str(value))
            for key, value in a.get("/v1/agent/self")["DebugConfig"].items() if "HTTPS" in key})
        for offer in ([], ["h2"], ["http/1.1"], ["http/1.1", "h2"], ["h2", "http/1.1"], ["x"]):
            same("ALPN", offer, agents, lambda a: outcome(
                a, a.context(protocols=offer), ssl.SSLSocket.selected_alpn_protocol))
        for sent in (b"GET / HTTP/1.0\r\n\r\n", b"PUT /v1/kv/a HTTP/1.0\r\n\r\n", bytes(20),
                     b"DELETE / HTTP/1.0\r\n\r\n"):
            same("plain", ascii(sent[:6])[2:-1], agents, plain, sent)
        same("plain", "TLS to 8500", agents, lambda a: outcome(a, a.context(), port=8500))
        same("plain", "no HTTP/2 on 8500", agents, lambda a: plain(a, PREFACE, 8500)[:12])
        same("plain", "a Unix socket", agents, unix)
        for version in ("--http1.1", "--http2"):
            for request in REQUESTS:
                same(version, " ".join(request), agents, answer, *request, version)
        routes(alike, agents[-1])


def main():
    warnings.simplefilter("ignore", DeprecationWarning)  # of TLS 1.0 and 1.1
    alike = Alike("http")
    with tempfile.TemporaryDirectory(prefix="compat-https.") as folder:
        certificates(folder, *ADDRESSES.values())
        compare(alike, folder)
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
