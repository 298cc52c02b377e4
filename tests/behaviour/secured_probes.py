"""Uses the target of a SecuredFleet, and notices failures, leaks and emptied answers."""

import socket
import ssl
import time

from probes import Sample, Wrong
from secured_fleet import TLS_PORTS

from harness.acls import MASTER, manage, with_token
from harness.background import Repeater
from harness.lookups import NOERROR, resolve
from harness.waits import NotYet, Unanswered

LATE_S = 5
H2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
PAUSES_S = dict.fromkeys(["read", "health", "dns", "alt_dns", "recurse"], 1.5)
PAUSES_S |= dict.fromkeys(["write", "leak", "sync", "tls"], 3)


class SecuredProbes(Repeater):
    """Each kind of probe is a method. Reads bring no token, so the agent supplies its own."""

    def __init__(self, fleet):
        self.failures, self.samples = [], {kind: [] for kind in PAUSES_S}
        super().__init__(self.failures.append)
        self.target, self.witness, self.state = fleet.target, fleet.witness, "passing"
        own = fleet.folder / "own"
        self.context = ssl.create_default_context(cafile=own / "consul-agent-ca.pem")
        self.context.load_cert_chain(own / "cli.pem", own / "cli-key.pem")
        self.context.set_alpn_protocols(["h2", "http/1.1"])

    def start(self):
        for kind, pause in PAUSES_S.items():
            self.repeat(pause, self.run, kind)

    def run(self, kind):
        begun, error = time.monotonic(), ""
        try:
            getattr(self, kind)()
        except (Wrong, Unanswered, OSError, NotYet) as why:
            error = f"{kind}: {why}"[:140]
        self.samples[kind].append(Sample(begun, time.monotonic(), error))
        return error

    def check_all(self):
        errors = [error for kind in PAUSES_S if (error := self.run(kind))]
        if errors:
            raise NotYet(errors)
        return True

    def call(self, method, path):
        answer = self.target.ask(method, "/v1/" + path, timeout=LATE_S)
        if answer.status != 200:
            raise Wrong(f"{answer.status} {answer.body.decode()}")
        return answer

    def write(self):
        self.call("PUT", with_token("kv/beat", MASTER))

    def read(self):
        self.call("GET", "kv/open")

    def health(self):
        if not self.call("GET", "health/service/web?stale").json():
            raise Wrong("the answer is empty")

    def leak(self):
        for path in "kv/secret?stale", "kv/open?keys&stale", "agent/self":
            if self.target.get("/v1/" + path, LATE_S):
                raise Wrong(f"anybody may read {path}")

    def sync(self):
        """The last result of a check has reached the catalog. Then the result changes."""
        rows = manage(self.witness, "GET", "health/checks/own")
        has_arrived = [row["Status"] for row in rows] == [self.state]
        if has_arrived:
            self.state = "warning" if self.state == "passing" else "passing"
        self.call("PUT", with_token(f"agent/check/{self.state[:4]}/service:own", MASTER))
        if not has_arrived:
            raise Wrong("the catalog is outdated")

    def look_up(self, name, addresses):
        found = resolve(self.target.address, name, LATE_S)
        if found != (NOERROR, addresses):
            raise Wrong(f"{name} gives {found}")

    def dns(self):
        self.look_up("web.service.consul", ["192.0.2.1"])

    def alt_dns(self):
        self.look_up("web.service.alt", ["192.0.2.1"])

    def recurse(self):
        self.look_up("example.test", [])

    def tls(self):
        """Under TLS 1.3, only an answer shows that the agent has accepted the certificate."""
        for port in TLS_PORTS.values():
            with (
                socket.create_connection((self.target.address, port), LATE_S) as plain,
                self.context.wrap_socket(plain, server_hostname="localhost") as link,
            ):
                is_h2 = link.selected_alpn_protocol() == "h2"
                link.sendall(H2_PREFACE if is_h2 else b"GET / HTTP/1.0\r\n\r\n")
                if not link.recv(4096):
                    raise Wrong(f"port {port} does not answer")
