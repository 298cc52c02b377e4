#!/usr/bin/env python3
"""Recursors that keep silent, and reverse questions without any recursor."""

import contextlib
import json
import re
import select
import socket
import threading
import time
from collections import Counter

from harness import network
from harness.cases import run_cases
from harness.comparisons import same
from harness.conditions import found, until, wait_until_cleared
from harness.lookups import question
from harness.waits import soon

PORT = 8653
KIND = "recursor-silent"


class Recursor(threading.Thread):
    """Answers over UDP with one address, if the question contains `only`; None means never."""

    def __init__(self, address, answer, only):
        super().__init__(daemon=True)
        self.answer, self.only, self.is_over = answer, only, False
        self.text = f"{network.host(address)}:{PORT}"
        self.socket = network.udp_socket(address)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        self.socket.bind((address, PORT))
        self.socket.settimeout(0.2)
        self.start()

    def run(self):
        record = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(self.answer)
        while not self.is_over:
            with contextlib.suppress(TimeoutError):
                asked, peer = self.socket.recvfrom(512)
                if self.only is not None and self.only in asked:
                    head = asked[:2] + b"\x81\x80\0\1\0\1\0\0\0\0"
                    self.socket.sendto(head + asked[12:] + record, peer)

    def close(self):
        self.is_over = True
        self.join()
        self.socket.close()


@contextlib.contextmanager
def two_recursors(f, first_answers, kind="ours", **settings):
    """Yield an agent and the first of its recursors. The second one answers everything."""
    first = Recursor(f.network.address(f.first + 1), "192.0.2.1", first_answers)
    second = Recursor(f.network.address(f.first + 2), "192.0.2.2", b"")
    with contextlib.closing(first), contextlib.closing(second):
        agent = f.server(kind, "s1", "dc1", recursors=[first.text, second.text], **settings)
        agent.settle()
        soon(lambda: status(agent, "s1.node.consul"), "NOERROR")
        yield agent, first


def status(agent, *words):
    match = re.search(r"status: (\w+)", agent.dig(*words))
    return match and match[1]


def answer(agent, name):
    return agent.dig("+short", "+noedns", "+time=20", name)


def flood(agent, count, rate):
    """Ask for `count` names at a steady rate. Returns the code and the seconds of each reply."""
    sent, replies, begun = [], [], time.monotonic()
    with network.udp_socket(agent.address) as asker:
        asker.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        asker.connect((agent.address, 8600))
        while len(replies) < count:
            is_sending = len(sent) < count
            pause = begun + len(sent) / rate - time.monotonic() if is_sending else 20
            if select.select([asker], [], [], max(0, pause))[0]:
                reply = asker.recv(512)
                number = int.from_bytes(reply[:2], "big")
                replies.append((reply[3] & 15, time.monotonic() - sent[number]))
            elif is_sending:
                asker.send(question(f"n{len(sent)}.example", len(sent)))
                sent.append(time.monotonic())
                # After a stall of this program, a burst would overflow the agent's socket.
                begun = max(begun, sent[-1] - len(sent) / rate - 0.05)
            else:
                break
    return replies


def silent_first(f):
    """a silent first recursor fails no question, is reported, and is used again"""
    with two_recursors(f, None) as (agent, first):
        replies = flood(agent, 2000, 400)
        same(Counter(code for code, _ in replies), {0: 2000})
        median = sorted(seconds for _, seconds in replies)[1000]
        assert median < 1, f"the median is {median} s, so questions wait for the silent one"
        until(agent, KIND, f".*: {re.escape(first.text)} over UDP")
        first.only = b""
        wait_until_cleared(agent, KIND)
        same(answer(agent, "back.example"), "192.0.2.1")


def own_names_only(f):
    """a recursor that answers only its own names stays the first, or becomes it again"""
    with two_recursors(f, b"\4corp") as (agent, _):
        same(answer(agent, "outside.example"), "192.0.2.2")
        soon(lambda: answer(agent, "db.corp"), "192.0.2.1")
        same(answer(agent, "outside.example"), "192.0.2.2")
        same(answer(agent, "mail.corp"), "192.0.2.1")
        same(found(agent, KIND), [])


def reload_ends_it(f):
    """the condition ends when a reload removes the silent recursor"""
    with two_recursors(f, None) as (agent, first):
        same(answer(agent, "www.example"), "192.0.2.2")
        until(agent, KIND, f".*{re.escape(first.text)}.*")
        agent.settings["recursors"].remove(first.text)
        with open(agent.file, "w") as file:
            json.dump(agent.settings, file)
        agent.call("PUT", "agent/reload")
        wait_until_cleared(agent, KIND)
        same(answer(agent, "www.example"), "192.0.2.2")


def unknown_address(f):
    """an unknown address is SERVFAIL, and with "1.22" NXDOMAIN if the catalog was searched"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "c1", "dc1", consul_version="1.22")
    client.settle()
    soon(lambda: status(client, "-x", "10.9.9.9"), "NXDOMAIN")
    soon(lambda: status(server, "-x", "10.9.9.9"), "SERVFAIL")
    same(status(client, "9.10.in-addr.arpa", "PTR"), "SERVFAIL")
    server.call("PUT", "catalog/register", {"Node": "db", "Address": "10.9.9.9"})
    soon(lambda: client.dig("+short", "-x", "10.9.9.9"), "db.node.dc1.consul.")
    server.kill()
    same(status(client, "+time=30", "-x", "10.9.9.8"), "SERVFAIL")


if __name__ == "__main__":
    run_cases(silent_first, own_names_only, reload_ends_it, unknown_address)
