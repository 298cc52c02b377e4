#!/usr/bin/env python3
"""The stanza tls: each port has its own certificate, CA and rules, and renews them."""

import json
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile

from harness import network
from harness.agents import Agent
from harness.processes import restart_daemon
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for

RPC, HTTPS, GRPC_TLS = 8300, 8501, 8503
STANZAS = {RPC: "internal_rpc", HTTPS: "https", GRPC_TLS: "grpc"}
BOOTSTRAP = ["connect", "envoy", "-bootstrap", "-no-central-config", "-proxy-id=p"]
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


class TlsAgents:
    def __init__(self, folder):
        self.folder, self.net, self.agents = pathlib.Path(folder), network.Loopback(), []
        self.folder.chmod(0o755)
        for name in STANZAS.values():
            self.run("tls", "init", "-dir=" + name, "-server=s,next")
        tls = {name: self.files(port) for port, name in STANZAS.items()}
        tls["defaults"] = {"verify_incoming": True, **tls.pop("internal_rpc")}
        tls["internal_rpc"] = {"verify_server_hostname": True}
        tls["https"]["verify_incoming"] = False
        tls["grpc"]["tls_min_version"] = "TLSv1_3"
        self.settings = {
            "tls": tls,
            "ports": {"https": HTTPS, "grpc": -1},
            "auto_encrypt": {"allow_tls": True},
        }
        self.server = None

    def begin(self):
        self.server = self.start("s", self.settings, "-server", "-bootstrap")
        wait_for("a leader", lambda: self.server.get("/v1/status/leader"))

    def run(self, *words):
        done = subprocess.run(
            [OURS, *words], cwd=self.folder, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def files(self, port, node="s"):
        stem = f"{self.folder}/{STANZAS[port]}/dc1/{node}/certs/agent"
        return {
            "ca_file": stem + "-ca.pem",
            "cert_file": stem + ".pem",
            "key_file": stem + "-key.pem",
        }

    def start(self, name, settings, *flags):
        path = self.folder / (name + ".json")
        path.write_text(json.dumps(settings))
        flags = [f"-config-file={path}", f"-grpc-tls-port={GRPC_TLS}", *flags]
        agent = Agent("ours", name, self.net.address(len(self.agents) + 1), self.folder, flags)
        self.agents.append(agent)
        agent.start()
        wait_for("the start of " + name, lambda: agent.get("/v1/agent/self"))
        return agent

    def reload(self):
        (self.folder / "s.json").write_text(json.dumps(self.settings))
        assert self.server.put("/v1/agent/reload", timeout=60)

    def call(self, port, shows=None, agent=None, ciphers=None):
        """The certificate of a port that serves us, or None. With ciphers, TLS 1.2 is used."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_alpn_protocols([] if port == RPC else ["h2"])
        if shows:
            context.load_cert_chain(self.files(shows)["cert_file"], self.files(shows)["key_file"])
        if ciphers:
            context.maximum_version = ssl.TLSVersion.TLSv1_2
            context.set_ciphers(ciphers)
        try:
            with socket.create_connection(((agent or self.server).address, port), 30) as plain:
                plain.sendall(b"\3" if port == RPC else b"")
                with context.wrap_socket(plain) as secure:
                    if port != RPC:
                        secure.sendall(PREFACE)
                    return secure.getpeercert(True) if port == RPC or secure.recv(1) else None
        except OSError:
            return None

    def shows_own(self, port):
        text = pathlib.Path(self.files(port)["cert_file"]).read_text()
        return self.call(port, shows=port) == ssl.PEM_cert_to_DER_cert(text)

    def certificates(self):
        for port in STANZAS:
            assert self.shows_own(port), port
        shown = self.server.get("/v1/agent/self")["DebugConfig"]
        assert shown["GRPCTLSPort"] == GRPC_TLS
        assert shown["VerifyIncomingRPC"] and shown["VerifyServerHostname"]
        assert not shown["VerifyIncomingHTTPS"]

    def rules(self):
        assert self.call(HTTPS)
        assert not self.call(GRPC_TLS)
        assert not self.call(GRPC_TLS, shows=RPC)
        assert not self.call(GRPC_TLS, shows=GRPC_TLS, ciphers="ALL")
        assert self.call(RPC, shows=RPC, ciphers="ALL")
        assert not self.call(RPC, shows=HTTPS, ciphers="ALL")

    def reloads(self):
        suite = "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256"
        self.settings["tls"]["https"]["verify_incoming"] = True
        self.settings["tls"]["grpc"].update(tls_min_version="TLS_AUTO", tls_cipher_suites=suite)
        self.reload()
        assert not self.call(HTTPS)
        assert self.call(GRPC_TLS, shows=GRPC_TLS, ciphers="CHACHA20")
        assert not self.call(GRPC_TLS, shows=GRPC_TLS, ciphers="AESGCM")

    def renewal(self):
        for port in STANZAS:
            for key, path in self.files(port, "next").items():
                shutil.copyfile(path, self.files(port)[key])
        wait_for("the new certificates", lambda: all(map(self.shows_own, STANZAS)), every=0.3)
        restart_daemon(self.server, "httpd", signal.SIGKILL)
        wait_for("its certificates", lambda: all(map(self.shows_own, STANZAS)), every=0.3)

    def envoy(self):
        authority = self.files(GRPC_TLS)["ca_file"]
        address = f"-http-addr={self.server.host}:8500"
        text = self.run(*BOOTSTRAP, address, "-grpc-ca-file=" + authority)
        cluster = json.dumps(json.loads(text)["static_resources"]["clusters"][0])
        assert f'"port_value": {GRPC_TLS}' in cluster, cluster
        assert json.dumps(pathlib.Path(authority).read_text()) in cluster, cluster

    def plain_grpc(self):
        settings = {"consul_version": "1.22", "ports": {"https": HTTPS, "grpc": 8502}}
        agent = self.start("t", {**settings, **self.files(HTTPS)}, "-grpc-tls-port=-1")
        with socket.create_connection((agent.address, 8502), 30) as plain:
            plain.sendall(PREFACE)
            assert plain.makefile("rb").read(4)[3:] == b"\4"  # a frame of settings
        words = [f"-http-addr=https://{agent.host}:{HTTPS}", "-tls-server-name=localhost"]
        text = self.run(*BOOTSTRAP, *words, "-ca-file=" + self.files(HTTPS)["ca_file"])
        assert "transport_socket" not in json.loads(text)["static_resources"]["clusters"][0]

    def auto_certificate(self):
        tls = {"defaults": {"ca_file": self.files(RPC)["ca_file"]}}
        settings = {"tls": tls, "auto_encrypt": {"tls": True}}
        client = self.start("c", settings, "-retry-join=" + self.server.address)
        wait_for("a call to the server", lambda: client.get("/v1/catalog/nodes"))
        assert not self.call(GRPC_TLS, agent=client)
        tls["grpc"] = {"use_auto_cert": True}
        (self.folder / "c.json").write_text(json.dumps(settings))
        assert client.put("/v1/agent/reload", timeout=60)
        wait_for("the issued certificate", lambda: self.call(GRPC_TLS, agent=client))


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory() as folder:
        world = TlsAgents(folder)
        try:
            world.begin()
            tap.test("each port shows its own certificate", world.certificates)
            tap.test("each port has its own CA, version and verify_incoming", world.rules)
            tap.test("a reload applies the keys of each port", world.reloads)
            tap.test("renewed files are taken, and kept for a restart", world.renewal)
            tap.test("connect envoy finds the port and takes its CA", world.envoy)
            tap.test("with consul_version 1.22, ports.grpc stays plain", world.plain_grpc)
            tap.test("gRPC has no certificate until use_auto_cert", world.auto_certificate)
        finally:
            for agent in world.agents:
                agent.kill()


if __name__ == "__main__":
    main()
