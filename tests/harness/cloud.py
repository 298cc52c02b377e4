"""Stand-ins and clusters for the tests of cloud auto-join.

No test may aim at a real cloud or at a metadata address. So a look-up runs only in a network
namespace that has nothing but loopback, and only if each base address of its provider is there.
"""

import base64
import collections
import contextlib
import http.server
import os
import re
import shutil
import socket
import subprocess
import threading
from pathlib import Path

from harness import acls
from harness.http_handlers import QuietHandler
from harness.programs import BUILD
from harness.supervisors import Launcher, SupervisedCluster
from harness.tap import Skip
from harness.waits import wait_for

CLOSED = "127.0.0.1:1"
SAFE = {
    "HOME": "/nonexistent",
    "AWS_EC2_METADATA_SERVICE_ENDPOINT": "http://" + CLOSED,
    "AWS_ENDPOINT_URL_EC2": "http://" + CLOSED,
    "AWS_ENDPOINT_URL_STS": "http://" + CLOSED,
    "GCE_METADATA_HOST": CLOSED,
    "KUBERNETES_SERVICE_HOST": "127.0.0.1",
    "KUBERNETES_SERVICE_PORT": "1",
}
# Variables of the machine that a look-up must not inherit.
FOREIGN = re.compile(r"(AWS|ECS|GCE|GOOGLE|KUBERNETES)_|KUBECONFIG|\w+_proxy$", re.IGNORECASE)
LOOPBACK = r'"?(https?://)?(127\.|\[::1\]|::1|localhost\b)'
CUT, OVERSIZED = "cut", "oversized"
Request = collections.namedtuple("Request", "method path headers body")

for name in [name for name in os.environ if FOREIGN.match(name)]:
    del os.environ[name]


class Result(collections.namedtuple("Result", "addresses error is_throttled")):
    """The result of a look-up. Its warnings, one on each line, do not count in comparisons."""

    warnings = ""


def check_safe(line, variables):
    """Refuse a look-up that could leave this machine."""
    if [name for _, name in socket.if_nameindex() if name != "lo" and is_up(name)]:
        raise Skip("needs a network namespace with only loopback")
    needed = {"gce": ["endpoint"], "srv": ["resolver"]}.get(provider_of(line), [])
    if variables.get("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"):
        needed.append("container_endpoint")
    for key in needed:
        assert re.search(rf"\b{key}={LOOPBACK}", line), f"{key} must be on loopback: {line}"
    for name in SAFE:
        assert variables.get(name) or name == "HOME" or "KUBE" in name, name + " must be set"


def is_up(interface):
    words = ["ip", "-o", "link", "show", "up", "dev", interface]
    return bool(subprocess.run(words, capture_output=True, check=True).stdout)


def provider_of(line):
    return re.search(r'provider="?(\w*)', line).group(1)


def start(line, **variables):
    """Start the finder as the launcher does. Returns the process, and the pipe of its result."""
    variables = {**os.environ, **SAFE, **variables}
    variables = {name: str(value) for name, value in variables.items() if value is not None}
    check_safe(line, variables)
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    reading, writing = os.pipe()
    with ours, theirs:
        socket.send_fds(ours, [line.encode()], [writing])
        os.close(writing)
        words = [BUILD / "gossipd-finder", "-run-dir", "/nonexistent"]
        return subprocess.Popen(words, stdin=theirs, env=variables), os.fdopen(reading, "rb")


def find(line, **variables):
    """Make one look-up. A variable that is None is unset."""
    process, pipe = start(line, **variables)
    with pipe:
        said = pipe.read().decode(errors="replace")
    assert process.wait() == 0 and said.endswith("\0"), f"the finder has ended with {process}"
    text, *warnings = said[1:-1].split("\t")
    result = Result(text.split(), "", False) if said[0] == "a" else Result([], text, said[0] == "t")
    result.warnings = "\n".join(warnings)
    return result


class Handler(QuietHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = Request(self.command, self.path, self.headers, body)
        self.server.requests.append(request)
        reply = self.server.handler(request)
        self.close_connection = reply in (CUT, OVERSIZED)
        if reply == CUT:
            reply = 200, b"{", {"Content-Length": 100}
        elif reply == OVERSIZED:
            reply = 200, b" " * (33 << 20)
        status, body, headers = (*reply, {})[:3]
        body = body.encode() if isinstance(body, str) else body
        with contextlib.suppress(OSError):  # the finder has hung up
            self.send_response(status)
            for name, value in {"Content-Length": len(body), **headers}.items():
                self.send_header(name, str(value))
            self.end_headers()
            self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_CONNECT = serve

    def handle(self):
        with contextlib.suppress(OSError):
            super().handle()


class Server(http.server.ThreadingHTTPServer):
    """A stand-in on loopback; `tls` is an SSLContext.

    handler(request) returns (status, body), (status, body, headers), CUT or OVERSIZED."""

    def __init__(self, handler, tls=None, host="127.0.0.1"):
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        super().__init__((host, 0), Handler)
        self.handler, self.requests, self.port = handler, [], self.server_address[1]
        self.host = f"[{host}]:{self.port}" if ":" in host else f"{host}:{self.port}"
        self.url = ("https://" if tls else "http://") + self.host
        if tls:
            self.socket = tls.wrap_socket(self.socket, True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_bind(self):
        """Bind without looking our own name up."""
        self.socket.bind(self.server_address)
        self.server_address = self.socket.getsockname()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


def secured_cluster(line, publish, **variables):
    """Three servers and a client, with gossip key, TLS and ACLs, join by this line alone.

    publish(addresses) must let the cloud list exactly these servers. Then a server is replaced by
    one at a new address, through which a client that has lost its data finds the cluster again."""
    variables = {name: str(value) for name, value in {**SAFE, **variables}.items()}
    check_safe(line, variables)
    stage = SupervisedCluster({})
    common = {
        **acls.settings(),
        "encrypt": base64.b64encode(os.urandom(32)).decode(),
        "retry_join": [line],
        "retry_interval": "1s",
        "disable_update_check": True,
    }

    def begin(agent):
        agent.environment |= variables
        agent.prepare()
        agent.install(BUILD / "gossipd-finder")
        stage.configure(agent, common)
        agent.start()

    def wait_until_whole():
        agents = {agent.name for agent in (*stage.servers, stage.client)}
        stage.until(
            "all members alive",
            stage.client,
            "agent/members",
            lambda members: {one["Name"] for one in members if one["Status"] == 1} >= agents,
        )
        stage.until(
            "three voters",
            stage.client,
            "operator/raft/configuration",
            lambda raft: (
                {one["Node"] for one in raft["Servers"] if one["Voter"]} >= agents - {"c1"}
            ),
        )
        wait_for("a write", lambda: stage.client.put("/v1/kv/a?token=" + acls.MASTER, b"1"))

    try:
        publish([server.address for server in stage.servers])
        for agent in stage.agents:
            begin(agent)
        wait_until_whole()

        stage.servers.pop().stop()
        new = Launcher("s4", stage.net.address(5), stage.folder)
        stage.servers.append(new)
        stage.agents.append(new)
        publish([server.address for server in stage.servers])
        begin(new)
        wait_until_whole()

        publish([new.address])
        stage.client.kill()
        shutil.rmtree(Path(stage.client.data, "serf"))
        stage.client.start()
        wait_until_whole()
    except AssertionError as error:
        logs = [log.read_text().splitlines()[-6:] for log in stage.folder.glob("*.log")]
        raise AssertionError("\n".join([str(error), *sum(logs, [])])) from error
    finally:
        stage.end(None)


def finds(addresses, result):
    assert (sorted(result.addresses), result.error) == (sorted(addresses), ""), result
