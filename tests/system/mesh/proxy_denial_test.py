#!/usr/bin/env python3
"""`connect proxy` obeys a denial on new and on open connections, whatever else is wrong."""

import contextlib
import functools
import itertools
import json
import select
import socket
import socketserver
import ssl
import subprocess
import threading
import time
from pathlib import Path

from harness import acls, network
from harness.acls import manage
from harness.cases import run_cases
from harness.comparisons import same
from harness.programs import OURS
from harness.proxies import Echo, Proxy, Service, echoes
from harness.tap import Skip
from harness.waits import wait_for

PORTS = itertools.count(19000)
SOON = 15  # seconds on a busy machine; each fault here lasts longer


class Sidecar(contextlib.ExitStack):
    """The service db on a client agent, with its proxy and a token of its own."""

    def __init__(self, f, **settings):
        super().__init__()
        common = {**acls.settings(), "connect": {"enabled": True}}
        self.server = f.server("ours", "s1", "dc1", **common)
        self.agent = f.client("ours", "c1", "dc1", **common, **settings)
        self.folder, self.address = f.folder, self.agent.address
        self.port, self.local = next(PORTS), next(PORTS)
        acls.expect("ok", self.agent, acls.MASTER, "agent/connect/ca/leaf/web")
        self.token = acls.token(self.server, ServiceIdentities=[{"ServiceName": "db"}])
        self.clients = {name: self.client_of(name) for name in ("web", "other")}
        for name in self.clients:
            self.intend(name, "allow")

    def client_of(self, name):
        leaf = manage(self.agent, "GET", "agent/connect/ca/leaf/" + name)
        file = Path(self.folder, name + ".pem")
        file.write_text(leaf["CertPEM"] + leaf["PrivateKeyPEM"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(file)
        return context

    def register(self, *upstreams, name="db"):
        local = {"LocalServiceAddress": self.address, "LocalServicePort": self.local}
        proxy = {"DestinationServiceName": name, "Upstreams": list(upstreams), **local}
        service = {"Kind": "connect-proxy", "Name": "db-sidecar-proxy", "Proxy": proxy}
        at = {"Address": self.address, "Port": self.port}
        manage(self.agent, "PUT", "agent/service/register", {**service, **at})

    def start(self, *flags, prefix=()):
        echo = self.enter_context(network.server_at(Service, self.address, self.local, Echo))
        threading.Thread(target=echo.serve_forever, args=(0.05,), daemon=True).start()
        self.callback(echo.shutdown)
        self.register()
        flags = "-proxy-id=db-sidecar-proxy", "-token=" + self.token["SecretID"], *flags
        self.proxy = Proxy("ours", "proxy", self.address, self.folder, flags, prefix)
        self.callback(self.proxy.kill)
        self.proxy.start()
        self.other = self.open("other")

    def intend(self, name, action):
        path = f"connect/intentions/exact?source={name}&destination=db"
        manage(self.server, "PUT", path, {"Action": action})

    def enter(self, name):
        """Returns a connection that has reached the service, or None."""
        with contextlib.suppress(OSError):
            plain = socket.create_connection((self.address, self.port), 20)
            link = self.enter_context(self.clients[name].wrap_socket(plain))
            return link if echoes(link) else None
        return None

    def open(self, name):
        return wait_for(f"{name} gets in", lambda: self.enter(name), SOON)

    def deny(self, *links):
        """Deny web. Its connections must end, and that of the other caller must stay."""
        self.intend("web", "deny")
        begun = time.monotonic()
        wait_for("the connections end", lambda: not any(map(echoes, links)), SOON, 0.05)
        print(f"# closed after {time.monotonic() - begun:.1f} s")
        assert echoes(self.other)

    def round(self):
        self.intend("web", "allow")
        self.deny(self.open("web"), self.open("web"))
        assert not self.enter("web") and self.enter("other")


def case(**settings):
    """Give a case a Sidecar in place of the Federation."""

    def decorate(story):
        @functools.wraps(story)
        def run(f):
            with Sidecar(f, **settings) as db:
                story(db)

        return run

    return decorate


def upstream(name, host, port, **more):
    return {"DestinationName": name, "LocalBindAddress": host, "LocalBindPort": port, **more}


@case()
def faulty(db):
    """a denial closes that caller's connections, although upstreams and registration are faulty"""
    db.start()
    db.round()
    db.proxy.expect("closing the connections of a denied client: service=db")
    far = next(PORTS)
    taken = upstream("taken", db.address, db.local, Config={"connect_timeout_ms": "soon"})
    db.register(taken, upstream("far", db.address, far, Datacenter="nowhere"))
    db.proxy.expect("address already in use")
    db.proxy.expect("service:default/far")
    assert not echoes(db.enter_context(socket.create_connection((db.address, far), 60)))
    db.round()
    db.intend("web", "allow")
    link = db.open("web")
    db.register(name="renamed")  # for which the token gets no certificate
    db.proxy.expect("type=connect_leaf")
    db.deny(link)
    process = db.proxy.process
    assert db.proxy.stop() and process.returncode == 0


class Forwarder(socketserver.BaseRequestHandler):
    """Leads to the agent, and calls the server's on_answer() before it passes bytes back."""

    def handle(self):
        agent = socket.create_connection((self.server.server_address[0], 8500))
        with contextlib.suppress(OSError), agent:
            while True:
                source = select.select([agent, self.request], [], [])[0][0]
                if not (data := source.recv(1 << 16)):
                    return
                if source is agent:
                    self.server.on_answer(data)
                (self.request if source is agent else agent).sendall(data)


@case()
def replaced(db):
    """open connections outlast an intention that is deleted and at once created again"""
    uri = manage(db.agent, "GET", "agent/connect/ca/leaf/web")["ServiceURI"]
    question, port, verdicts = {"Target": "db", "ClientCertURI": uri}, next(PORTS), []

    def is_allowed():
        path = acls.with_token("agent/connect/authorize", db.token["SecretID"])
        return db.agent.call("POST", path, question)["Authorized"]

    def on_answer(data):
        if db.is_deleted and b'"Authorized":false' in data:
            db.intend("web", "allow")
            wait_for("the new intention", is_allowed)
            verdicts.append(False)
        elif verdicts and b'"Authorized":true' in data:
            verdicts.append(True)

    between = db.enter_context(network.server_at(Service, db.address, port, Forwarder))
    between.on_answer, db.is_deleted = on_answer, False
    threading.Thread(target=between.serve_forever, args=(0.05,), daemon=True).start()
    db.callback(between.shutdown)
    db.start(f"-http-addr={db.agent.host}:{port}")
    link = db.open("web")
    db.is_deleted = True
    manage(db.server, "DELETE", "connect/intentions/exact?source=web&destination=db")
    wait_for("a denial, and two later reviews", lambda: len(verdicts) > 2)
    assert echoes(link) and not db.proxy.said("closing the connections")


@case()
def no_name_server(db):
    """it does so while the proxy waits for a name server"""
    if not network.is_private():
        raise Skip(network.can_unshare())
    silent = db.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
    silent.bind(("127.0.0.53", 53))
    silent.settimeout(60)
    file = Path(db.folder, "resolv.conf")
    file.write_text("nameserver 127.0.0.53\noptions timeout:30 attempts:5\n")
    script = f'mount --bind {file} /etc/resolv.conf && exec "$@"'
    db.start(prefix=["unshare", "--mount", "sh", "-c", script, "sh"])
    link = db.open("web")
    db.register(upstream("cache", "unknown.test", next(PORTS)))
    silent.recv(512)
    db.deny(link)


@case(cache={"entry_fetch_rate": 0.001, "entry_fetch_max_burst": 1})
def slow_agent(db):
    """it does so although the agent's own rates are used up"""
    db.start()
    limits = {"rpc_rate": 0.001, "rpc_max_burst": 1}
    Path(db.agent.file).write_text(json.dumps({**db.agent.settings, "limits": limits}))
    manage(db.agent, "PUT", "agent/reload")
    wait_for("a refusal", lambda: acls.outcome(db.agent, acls.MASTER, "kv/a", "PUT") != "ok")
    db.round()


@case()
def limited(db):
    """it does so although the token and the node are limited"""
    db.start()
    for whom in "-accessor=" + db.token["AccessorID"], "-node=c1":
        done = db.server.cli("limit", "-token=" + acls.MASTER, whom, "-read=0", "-write=0")
        same((done.returncode, done.stderr), (0, ""))
    db.round()
    db.round()


@case()
def outage(db):
    """open connections outlast the agent, and a denial of that time acts when it is back"""
    db.start()
    link = db.open("web")
    db.agent.kill()
    db.intend("web", "deny")
    db.proxy.expect("cannot check the intentions for open connections")
    assert echoes(link)
    db.agent.start()
    db.proxy.expect("open connections can be checked again")
    db.deny(link)


@case(performance={"rpc_hold_timeout": "10ms"})
def no_server(db):
    """without a server the last intentions decide, and the agent keeps asking for newer ones"""
    db.start()
    link = db.open("web")
    db.server.kill()
    with contextlib.suppress(AssertionError):
        wait_for("", lambda: not echoes(link), 20)  # the usual pause would grow to 16 seconds
    assert echoes(link) and db.enter("web")
    db.server.start()
    acls.expect("ok", db.agent, acls.MASTER, "kv/a", "PUT")
    db.deny(link)


@case()
def by_https(db):
    """it asks by HTTPS too; once its token is deleted, only open connections go on"""
    words = [OURS, "tls", "init", f"-dir={db.folder}/tls", "-client=dc1/c", "-server=dc1/s"]
    subprocess.run(words, check=True, capture_output=True)
    stem = f"{db.folder}/tls/dc1/c/certs/agent"
    ca, cert, key = stem + "-ca.pem", stem + ".pem", stem + "-key.pem"
    db.agent.kill()
    db.agent.settings.update(ca_file=ca, cert_file=cert, key_file=key, ports={"https": 8501})
    db.agent.settings.update(verify_incoming_https=True)
    db.agent.start()
    flags = f"-http-addr=https://{db.agent.host}:8501", "-tls-server-name=localhost"
    db.start(*flags, "-ca-file=" + ca, "-client-cert=" + cert, "-client-key=" + key)
    db.round()
    manage(db.server, "DELETE", "acl/token/" + db.token["AccessorID"])
    db.proxy.expect("cannot check the intentions for open connections")
    assert echoes(db.other) and not db.enter("other")


if __name__ == "__main__":
    run_cases(faulty, replaced, no_name_server, slow_agent, limited, outage, no_server, by_https)
