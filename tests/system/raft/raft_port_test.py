#!/usr/bin/env python3
"""Only the certificates of this datacenter's servers are let into Raft."""
import os
import socket
import ssl
import subprocess
from pathlib import Path

from harness import acls
from harness.cases import run_named_cases as tell
from harness.comparisons import same
from harness.programs import OURS, ROOT
from harness.wire import pack


def start(f, **settings):
    subprocess.run([os.path.join(ROOT, "tests/lib/certificates"), f.folder], check=True)
    server = f.server("ours", "s", "dc1", **acls.settings(), **settings,
                      ca_file=f.folder + "/ca.pem", cert_file=f.folder + "/server.pem",
                      key_file=f.folder + "/server-key.pem", verify_outgoing=True)
    acls.expect("ok", server, acls.MASTER, "kv/ready", "PUT")
    return server


def is_answered(f, server, certificate, by_alpn):
    """Send an empty AppendEntries of a past term."""
    context = ssl.create_default_context(cafile=f.folder + "/ca.pem")
    context.load_cert_chain(f"{f.folder}/{certificate}.pem", f"{f.folder}/{certificate}-key.pem")
    with socket.create_connection((server.address, 8300), 30) as plain:
        if by_alpn:
            context.set_alpn_protocols(["consul/raft"])
        else:
            plain.sendall(b"\3")
        with context.wrap_socket(plain, server_hostname="server.dc1.consul") as peer:
            try:
                peer.sendall((b"\0" if by_alpn else b"\1\0") +
                             pack({"ProtocolVersion": 3, "Term": 1, "Leader": "127.0.0.1:1"}))
                return peer.recv(1) != b""
            except (ConnectionError, ssl.SSLError):
                return False


def strict(f):
    server = start(f, verify_incoming_rpc=True, verify_server_hostname=True)
    for by_alpn in (False, True):
        same([name for name in ("client", "server-dc2", "stranger", "renewed")
              if is_answered(f, server, name, by_alpn)], ["renewed"])
    server.wait_for_log("without a server certificate")


def issue(f, name, issuer, extension):
    """Make NAME.pem, which has its issuer's certificate after its own."""
    subprocess.run(["openssl", "req", "-x509", "-config", os.devnull, "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + name, "-addext", extension,
                    "-CA", issuer + ".pem", "-CAkey", issuer + "-key.pem", "-keyout", name + "-key.pem",
                    "-out", name + ".pem"], cwd=f.folder, check=True, capture_output=True)
    if issuer != "ca":
        with open(f"{f.folder}/{name}.pem", "a") as file:
            file.write(Path(f.folder, issuer + ".pem").read_text())


def chains_and_command_lines(f):
    server = start(f, verify_incoming_rpc=True, verify_server_hostname=True)
    issue(f, "intermediate", "ca", "basicConstraints=critical,CA:TRUE")
    for role in "server", "client":
        issue(f, "chained-" + role, "intermediate", f"subjectAltName=DNS:{role}.dc1.consul")
    subprocess.run([OURS, "tls", "cert", "create", "-cli", "-ca=ca.pem", "-key=ca-key.pem"],
                   cwd=f.folder, check=True, capture_output=True)
    for by_alpn in (False, True):
        assert not is_answered(f, server, "dc1-cli-consul-0", by_alpn)
        server.wait_for_log("without a server certificate")
        same([name for name in ("chained-client", "chained-server")
              if is_answered(f, server, name, by_alpn)], ["chained-server"])


def without_names(f):
    server = start(f, verify_incoming=True)
    assert is_answered(f, server, "client", False)
    server.wait_for_log("Any certificate signed by the CA can open a Raft connection")


def during_rollout(f):
    assert is_answered(f, start(f, verify_server_hostname=True), "server", False)


if __name__ == "__main__":
    tell({
        "clients and other datacenters are refused, by first byte and by ALPN": (strict,),
        "a server gets in through an intermediate, and a command line does not": (chains_and_command_lines,),
        "without verify_server_hostname names do not count, and the log warns": (without_names,),
        "servers get in while incoming connections are not verified": (during_rollout,),
    })
