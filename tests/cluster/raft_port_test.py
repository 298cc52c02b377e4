#!/usr/bin/env python3
"""Only the certificates of this datacenter's servers are let into Raft."""
import os
import socket
import ssl
import subprocess

import acls
from agents import ROOT
from federation import same
from wire import pack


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
    server.wait_for_log("without a server's certificate")


def without_names(f):
    server = start(f, verify_incoming=True)
    assert is_answered(f, server, "client", False)
    server.wait_for_log("Every certificate of the CA is let into Raft")


def during_rollout(f):
    assert is_answered(f, start(f, verify_server_hostname=True), "server", False)


if __name__ == "__main__":
    acls.tell({
        "clients and other datacenters are refused, by first byte and by ALPN": (strict,),
        "without verify_server_hostname names do not count, and the log warns": (without_names,),
        "servers get in while incoming connections are not verified": (during_rollout,),
    })
