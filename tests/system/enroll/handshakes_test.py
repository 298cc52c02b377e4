#!/usr/bin/env python3
"""A TLS port at which all handshakes fail is a warning, and one wrong caller is not."""

import contextlib
import socket
import ssl
from pathlib import Path

from harness.cases import run_cases
from harness.conditions import certificate, found, is_content
from harness.settling import settle
from harness.waits import wait_for

PORTS = {"https": 8501, "grpc_tls": 8503}


def shake(agent, authority):
    context = ssl.create_default_context(cafile=authority)
    context.check_hostname = False
    for port in PORTS.values():
        with (
            socket.create_connection((agent.address, port), 30) as plain,
            contextlib.suppress(ssl.SSLCertVerificationError),
        ):
            context.wrap_socket(plain).close()


def foreign_certificate(f):
    """the server names the client that nobody trusts, but not one that is misused or probed"""
    own, foreign = (certificate(Path(f.folder, name), 365) for name in ("own.pem", "foreign.pem"))
    files = {"cert_file": own, "key_file": own}
    server = f.server("ours", "s1", "dc1")
    broken, used, probed = (
        f.client("ours", name, "dc1", ports=PORTS, tls={"https": files, "grpc": files})
        for name in ("broken", "used", "probed")
    )
    settle(server, broken, used, probed)

    def warnings(agent):
        return [text for text in found(agent, "duty-falters") if "handshakes" in text]

    def is_reported():
        shake(used, own)
        shake(used, foreign)
        shake(broken, foreign)
        socket.create_connection((probed.address, PORTS["https"]), 30).close()
        told = found(server, "node-in-trouble")
        return "broken reports faults: duty-falters" in told and len(warnings(broken)) == len(PORTS)

    def has_ended():
        shake(broken, own)
        return not warnings(broken)

    wait_for("the warning", is_reported, 150, 1)
    assert not warnings(used) + warnings(probed)
    is_content(server, broken)
    wait_for("its end", has_ended, 150, 1)


run_cases(foreign_certificate)
