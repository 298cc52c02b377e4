#!/usr/bin/env python3
"""The system's CAs, in the layouts of several distributions (common/tls/tls_system.h).

Checks, auth methods and the command line all ask one HTTPS server, which also plays a proxy.
The test has an /etc and a /var/lib of its own, so the paths in OpenSSL and libcurl lead nowhere.
"""

import contextlib
import http.server
import json
import os
import shutil
import ssl
import subprocess
import tempfile
import threading
from pathlib import Path

from harness import network
from harness.agents import Cluster
from harness.http_handlers import QuietHandler
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for

SERVER = "https://127.0.0.1:8443"
EXTRACTED = "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
DEBIAN = {"/etc/ssl/certs/ca-certificates.crt": "other.pem ca.pem"}
# A file has the names of its certificates, or after ">" the target of a link.
TRUSTING = {
    "Debian": (DEBIAN, {}),
    "RHEL 9": (
        {
            EXTRACTED: "other.pem ca.pem",
            "/etc/pki/tls/certs/ca-bundle.crt": ">" + EXTRACTED,
            "/etc/ssl/certs": ">../pki/tls/certs",
        },
        {},
    ),
    "RHEL 10 and Fedora": ({EXTRACTED: "ca.pem"}, {}),
    "SUSE": (
        {
            "/var/lib/ca-certificates/ca-bundle.pem": "ca.pem",
            "/etc/ssl/ca-bundle.pem": ">/var/lib/ca-certificates/ca-bundle.pem",
        },
        {},
    ),
    "Alpine": ({"/etc/ssl/cert.pem": "ca.pem"}, {}),
    "SSL_CERT_DIR": ({"/var/lib/own/any": "ca.pem"}, {"SSL_CERT_DIR": "/none:/var/lib/own"}),
    "SSL_CERT_FILE leaves the usual folders": (
        {"/var/lib/own": "other.pem", "/etc/pki/tls/certs/any": "ca.pem"},
        {"SSL_CERT_FILE": "/var/lib/own"},
    ),
}
DOUBTING = {
    "both variables replace the usual places": (
        {**DEBIAN, "/var/lib/own/any": "other.pem"},
        {"SSL_CERT_FILE": "/var/lib/own/any", "SSL_CERT_DIR": "/var/lib/own"},
    ),
    "a CA that RHEL lists as distrusted": (
        {EXTRACTED: "other.pem", "/etc/pki/tls/certs/ca-bundle.trust.crt": "rejected.pem"},
        {},
    ),
}


class Web(QuietHandler):
    def do_GET(self):
        body = b'{"keys": []}' if self.path == "/keys" else b'["dc1"]'
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def server_start():
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1"
    for command in (
        f"{new} -subj /CN=ca -keyout ca.key -out ca.pem",
        f"{new} -subj /CN=other -keyout other.key -out other.pem",
        f"{new} -subj /CN=web -keyout web.key -out web.pem -CA ca.pem -CAkey ca.key"
        " -addext subjectAltName=IP:127.0.0.1",
        "openssl x509 -in ca.pem -addreject serverAuth -trustout -out rejected.pem",
    ):
        network.run(*command.split())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("web.pem", "web.key")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 8443), Web)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def files_put(files):
    for name, content in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        if content.startswith(">"):
            os.symlink(content[1:], name)
        else:
            Path(name).write_text("".join(Path(one).read_text() for one in content.split()))


@contextlib.contextmanager
def machine(files, variables):
    """Yields an agent with two checks, and its environment."""
    environment = {**variables, "http_proxy": SERVER}
    settings = {
        "acl": {"enabled": True, "tokens": {"master": "root"}},
        "performance": {"raft_multiplier": 1},
        "checks": [
            {"name": "check", "http": SERVER, "interval": "1s"},
            {"name": "check by proxy", "http": "http://web.test/", "interval": "1s"},
        ],
    }
    with contextlib.ExitStack() as stack:
        for folder in ("/etc", "/var/lib"):
            network.run("mount", "-t", "tmpfs", "-o", "mode=755", "none", folder)
            stack.callback(network.run, "umount", "--lazy", folder)
        shutil.copytree("etc", "/etc", dirs_exist_ok=True)
        files_put(files)
        cluster = Cluster("ours", network.Loopback(), 1, settings=settings, environment=environment)
        stack.callback(cluster.end)
        cluster.start()
        wait_for("ACLs", lambda: cluster.servers[0].get("/v1/acl/token/self?token=root"))
        yield cluster.servers[0], environment


def checks(agent):
    found = agent.get("/v1/agent/checks").items()
    return {name: (one["Status"] == "passing", one["Output"]) for name, one in found}


def command(address, environment):
    done = subprocess.run(
        [OURS, "catalog", "datacenters", "-http-addr=" + address],
        env={**os.environ, **environment},
        capture_output=True,
        text=True,
    )
    return done.stdout == "dc1\n", done.stderr


def auth_method(agent):
    method = {"Name": "m", "Type": "jwt", "Config": {"JWKSURL": SERVER + "/keys"}}
    answer = agent.ask("PUT", "/v1/acl/auth-method?token=root", json.dumps(method))
    return answer.status == 200, answer.body.decode()


def all_agree(files, variables, is_trusted):
    with machine(files, variables) as (agent, environment):
        wait_for("both checks", lambda: sum(bool(one[1]) for one in checks(agent).values()) == 2)
        verdicts = {
            **checks(agent),
            "auth method": auth_method(agent),
            "command": command(SERVER, environment),
            "command by proxy": command("web.test:8500", environment),
        }
    wrong = {
        name: said
        for name, (is_good, said) in verdicts.items()
        if is_good != is_trusted or not (is_good or "certificate" in said)
    }
    assert not wrong, wrong


def checks_follow_changes():
    with machine({EXTRACTED: "other.pem"}, {}) as (agent, _):
        wait_for("a refusal", lambda: "unknown authority" in checks(agent)["check"][1])
        files_put({EXTRACTED: "ca.pem"})
        wait_for("the new CA", lambda: checks(agent)["check"][0])


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory() as folder:
        if not network.is_private():
            tap.skip("the system's CAs", network.can_unshare())
            return
        for name in list(os.environ):
            if name.startswith("SSL_CERT_") or name.lower().endswith("_proxy"):
                del os.environ[name]
        os.umask(0o022)
        os.chdir(folder)
        os.mkdir("etc")
        for name in ("passwd", "group", "ld.so.cache"):
            shutil.copy("/etc/" + name, "etc")
        network.run("ip", "link", "set", "lo", "up")
        server_start()
        for name, row in TRUSTING.items():
            tap.test("trusted: " + name, all_agree, *row, True)
        for name, row in DOUBTING.items():
            tap.test("refused: " + name, all_agree, *row, False)
        tap.test("checks trust a CA that is added later", checks_follow_changes)


if __name__ == "__main__":
    main()
