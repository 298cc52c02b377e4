#!/usr/bin/env python3
"""A name with a last dot, as provider=srv gives it, is joined without the search list.

The test has a network and resolver files of its own. Its search domain has a wildcard.
"""

import socketserver
import tempfile
import threading
from pathlib import Path

from harness import network
from harness.comparisons import contains
from harness.federation import Federation
from harness.tap import Skip, Tap
from harness.waits import wait_for

WILDCARD = bytes([127, 0, 0, 99])  # nobody listens there


class Names(socketserver.BaseRequestHandler):
    """Knows the IPv4 address of dns.test, and of every name below wild.test."""

    def handle(self):
        query, sender = self.request
        question = query[12 : query.index(0, 12) + 5]
        address = {b"\3dns\4test\0": bytes([127, 0, 0, 1])}.get(question[:-4])
        if question[:-4].endswith(b"\4wild\4test\0"):
            address = WILDCARD
        has_record = bool(address) and question.endswith(b"\0\1\0\1")
        head = query[:2] + bytes([0x85, 0x80 if address else 0x83, 0, 1, 0, has_record]) + bytes(4)
        record = bytes.fromhex("c00c 0001 0001 00000000 0004") + address if has_record else b""
        sender.sendto(head + question + record, self.client_address)


def resolver_files_set(folder):
    for name, text in {
        "hosts": "127.0.0.1 localhost\n127.0.0.98 file.test\n",
        "nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
        "resolv.conf": "nameserver 127.0.0.1\nsearch wild.test\noptions ndots:5\n",
    }.items():
        Path(folder, name).write_text(text)
        network.run("mount", "--bind", f"{folder}/{name}", "/etc/" + name)


def absolute_names():
    if not network.is_private():
        raise Skip("needs namespaces")
    with (
        Federation(network.Loopback()) as f,
        tempfile.TemporaryDirectory() as folder,
        socketserver.UDPServer(("127.0.0.1", 53), Names) as names,
    ):
        resolver_files_set(folder)
        threading.Thread(target=names.serve_forever, daemon=True).start()
        agent = f.client("ours", "c1", "dc1")
        wait_for("the agent", lambda: agent.get("/v1/agent/members"))
        for name, words in [
            ("dns.test.", "Failed to join 127.0.0.1:"),
            ("file.test.", "Failed to join 127.0.0.98:"),
            ("none.test.", "lookup none.test.: no such host"),
            ("none.", "lookup none.: no such host"),
            ("dns.test", "Failed to join 127.0.0.99:"),
        ]:
            contains(agent.cli("join", name + ":1").stderr, words)
        names.shutdown()
        f.check_no_crash()


if __name__ == "__main__":
    network.private()
    with Tap() as tap:
        tap.test(
            "an absolute name is found in DNS and /etc/hosts, and not searched", absolute_names
        )
