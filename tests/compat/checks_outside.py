#!/usr/bin/env python3
"""Checks of services outside this machine, by the real Consul and by ours.

The environment decides by which proxy they are reached, and which certificates
are trusted. Each row of ENVIRONMENTS starts both agents, and compares statuses
and outputs.

Runs in a network namespace of its own, whose loopback also has OUTSIDE: agents
never use a proxy for loopback addresses. Needs root. Prints TAP.
"""

import http.server
import os
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "lib"))
from alike import Alike              # noqa: E402  (beside this file)
from pair import Agent, Pair, until  # noqa: E402

OUTSIDE = "192.0.2.1"
NAMES = ("app.test", "deep.app.test", "other.test", "tls.test",
         "refused.test")
PROXY = "127.0.0.1:3128"
WEB, TLS, TLS_1_1, TLS_1_0, TLS_MD5 = 8080, 8443, 8444, 8445, 8446

URLS = {
    "name": "http://app.test:8080/",
    "name below": "http://deep.app.test:8080/",
    "other name": "http://other.test:8080/",
    "address": "http://%s:8080/" % OUTSIDE,
    "localhost": "http://localhost:8080/",
    "loopback": "http://127.0.0.2:8080/",
    "redirect": "http://other.test:8080/to-localhost",
    "tls": "https://tls.test:8443/",
    "tls head": "https://tls.test:8443/head",
    "tls refused": "https://refused.test:8443/",
}
TLS_URLS = {
    "tls": "https://tls.test:8443/",
    "tls other name": "https://app.test:8443/",
    "tls 1.1": "https://tls.test:8444/",
    "tls 1.0": "https://tls.test:8445/",
    "tls 1.0 unverified": "https://app.test:8445/",
    "tls md5": "https://tls.test:8446/",
}
# Only the statuses must be the same.
OWN_WORDS = {
    "tls md5": "Go names the algorithm, OpenSSL calls it too weak",
}

# A name, the variables, and what is checked. CA is a folder with the
# certificate of the CA that signed those of the servers.
ENVIRONMENTS = [
    ("HTTP_PROXY", {"HTTP_PROXY": "http://" + PROXY}, URLS),
    ("http_proxy without scheme", {"http_proxy": PROXY}, URLS),
    ("ALL_PROXY", {"ALL_PROXY": "http://" + PROXY,
                   "all_proxy": "http://" + PROXY}, URLS),
    ("HTTPS_PROXY", {"HTTPS_PROXY": "http://u:p@" + PROXY,
                     "SSL_CERT_FILE": "CA/ca.pem"}, URLS),
    ("NO_PROXY", {"HTTP_PROXY": PROXY, "http_proxy": "127.0.0.1:1",
                  "NO_PROXY": "192.0.2.0/24, .app.test,tls.test:8443"}, URLS),
    ("no_proxy", {"http_proxy": PROXY, "no_proxy": "app.test:80,*.test:8080"},
     URLS),
    ("a proxy that is gone", {"HTTP_PROXY": "127.0.0.1:1"}, URLS),
    ("SSL_CERT_FILE", {"SSL_CERT_FILE": "CA/ca.pem"}, TLS_URLS),
    ("SSL_CERT_DIR", {"SSL_CERT_DIR": "/none:CA"}, TLS_URLS),
    ("SSL_CERT_FILE that is missing", {"SSL_CERT_FILE": "CA/none"}, TLS_URLS),
]


class Web(http.server.BaseHTTPRequestHandler):
    """Says what it was asked; by proxies, too."""
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def do_GET(self):
        is_redirect = self.path.endswith("/to-localhost")
        body = "\n".join([self.requestline] + [
            "%s: %s" % pair for pair in self.headers.items()]).encode()
        self.send_response(302 if is_redirect else 200)
        if is_redirect:
            self.send_header("Location", "http://localhost:8080/")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_HEAD = do_GET

    def do_CONNECT(self):
        """A tunnel, but for one name."""
        self.close_connection = True
        host, port = self.path.rsplit(":", 1)
        if host == "refused.test":
            self.send_response(503, "Refused: %s %s" % (
                self.headers["User-Agent"],
                self.headers["Proxy-Authorization"]))
            self.send_header("Content-Length", "0")
            self.end_headers()
            return
        with socket.create_connection((OUTSIDE, int(port))) as there:
            self.send_response(200)
            self.end_headers()
            back = threading.Thread(target=relay,
                                    args=(there, self.connection))
            back.start()
            relay(self.connection, there)
            back.join()


def relay(from_, to):
    """Until one side ends."""
    try:
        while data := from_.recv(65536):
            to.sendall(data)
        to.shutdown(socket.SHUT_WR)
    except OSError:
        pass


def serve(address, port, context=None):
    http.server.ThreadingHTTPServer.request_queue_size = 1024
    server = http.server.ThreadingHTTPServer((address, port), Web)
    if context is not None:
        server.socket = context.wrap_socket(
            server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def certificates_make(folder):
    """A CA, and a certificate of it for tls.test."""
    def openssl(*words):
        subprocess.run(("openssl",) + words, cwd=folder, check=True,
                       capture_output=True)
    key = ("-newkey", "rsa:2048", "-nodes", "-keyout")
    openssl("req", "-x509", *key, "ca.key", "-out", "ca.pem", "-days", "30",
            "-subj", "/CN=Our CA")
    openssl("req", *key, "tls.key", "-out", "tls.csr", "-subj", "/CN=tls.test")
    with open(os.path.join(folder, "ext"), "w", encoding="ascii") as file:
        file.write("subjectAltName=DNS:tls.test,DNS:refused.test\n")
    for digest, name in (("-sha256", "tls.pem"), ("-md5", "md5.pem")):
        openssl("x509", "-req", "-in", "tls.csr", "-CA", "ca.pem", "-CAkey",
                "ca.key", "-CAcreateserial", "-days", "30", "-extfile", "ext",
                digest, "-out", name)
    trusted = os.path.join(folder, "ca")
    os.mkdir(trusted, 0o755)
    shutil.copy(os.path.join(folder, "ca.pem"), trusted)
    os.chmod(os.path.join(trusted, "ca.pem"), 0o644)
    for name in ("a.pem", "z.pem"):  # malformed: skipped
        with open(os.path.join(trusted, name), "w", encoding="ascii") as file:
            file.write("-----BEGIN CERTIFICATE-----\nAAAA\n"
                       "-----END CERTIFICATE-----\n")


def tls_context(folder, newest=ssl.TLSVersion.TLSv1_3, certificate="tls.pem"):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.set_ciphers("ALL:@SECLEVEL=0")
    context.minimum_version = ssl.TLSVersion.TLSv1
    context.maximum_version = newest
    context.load_cert_chain(os.path.join(folder, certificate),
                            os.path.join(folder, "tls.key"))
    return context


def network_make(folder):
    """Addresses, names and servers."""
    hosts = os.path.join(folder, "hosts")
    with open(hosts, "w", encoding="ascii") as file:
        file.write("127.0.0.1 localhost\n")
        file.writelines("%s %s\n" % (OUTSIDE, name) for name in NAMES)
    os.chmod(hosts, 0o644)
    for words in (("ip", "link", "set", "lo", "up"),
                  ("ip", "address", "add", OUTSIDE + "/32", "dev", "lo"),
                  ("mount", "--bind", hosts, "/etc/hosts")):
        subprocess.run(words, check=True)
    for address in ("127.0.0.1", "127.0.0.2", OUTSIDE):
        serve(address, WEB)
    serve("127.0.0.1", int(PROXY.split(":")[1]))
    certificates_make(folder)
    serve(OUTSIDE, TLS, tls_context(folder))
    serve(OUTSIDE, TLS_1_1, tls_context(folder, ssl.TLSVersion.TLSv1_1))
    serve(OUTSIDE, TLS_1_0, tls_context(folder, ssl.TLSVersion.TLSv1))
    serve(OUTSIDE, TLS_MD5, tls_context(folder, certificate="md5.pem"))


def checking(urls):
    """The kind of agent that checks these."""
    class Checking(Agent):
        """With a check for each URL."""

        def config(self):
            return {"check_update_interval": "0s", "checks": [
                {"id": name, "name": "n", "interval": "1s", "http": url,
                 "method": "HEAD" if url.endswith("/head") else "GET",
                 "tls_skip_verify": name.endswith("unverified"),
                 "timeout": "9s"} for name, url in urls.items()]}

        def results(self):
            """Once all have run."""
            until("the checks", lambda: all(
                row["Output"] for row in self.json("/v1/agent/checks").values()))
            rows = self.json("/v1/agent/checks")
            return {name: (row["Status"], row["Output"])
                    for name, row in rows.items()}
    return Checking


def main():
    """All environments, one after the other."""
    folder = tempfile.mkdtemp(prefix="compat-outside.")
    os.chmod(folder, 0o755)  # our daemons do not stay root
    tally = Alike("http")
    try:
        network_make(folder)
        for name, variables, urls in ENVIRONMENTS:
            values = {key: value.replace("CA", folder + "/ca")
                      for key, value in variables.items()}
            os.environ.update(values)
            started = Pair("outside", ["-dev"], checking(urls))
            for key in values:  # not for our own requests
                del os.environ[key]
            with started as pair:
                results = [agent.results() for agent in pair]
            for check in urls:
                size = 1 if check in OWN_WORDS else 2
                tally.same("%s: %s" % (name, check),
                           [one[check][:size] for one in results])
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    return tally.done()


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("1..0 # skip needs root")
    elif sys.argv[1:] != ["inside"]:
        os.execvp("unshare", ["unshare", "-n", "-m", sys.executable,
                              os.path.abspath(__file__), "inside"])
    else:
        sys.exit(main())
