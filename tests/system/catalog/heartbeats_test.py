#!/usr/bin/env python3
"""Many heartbeats travel in groups (httpd/core/gather.h), and each arrives as if it were alone."""

import contextlib
import socket
import struct
import time

from harness import sharing
from harness.cases import run_cases
from harness.comparisons import same
from harness.processes import stopped
from harness.sharing import ELSEWHERE, beating, put, register, statuses
from harness.waits import soon, wait_for

COUNT = 40
SENT_AT_ONCE = 10  # GATHER_RECENT
WAIT = 0.02  # GATHER_WAIT
NAMES = [f"w{number}" for number in range(COUNT)]


class Sender:
    """A connection that the server has accepted."""

    def __init__(self, server):
        self.socket = socket.create_connection((server.address, 8500), timeout=90)
        self.reader = self.socket.makefile("rb")
        self.send("GET", "status/leader")
        self.status()

    def send(self, method, path):
        head = f"{method} /v1/{path} HTTP/1.1\r\nHost: consul\r\nX-Forwarded-For: {ELSEWHERE}\r\n"
        self.socket.sendall(head.encode() + b"Content-Length: 0\r\n\r\n")

    def beat(self, verb, name):
        self.send("PUT", f"agent/check/{verb}/service:{name}")

    def status(self):
        """Read an answer, and return its status."""
        status, size = int(self.reader.readline().split()[1]), 0
        while line := self.reader.readline().strip():
            if line.lower().startswith(b"content-length:"):
                size = int(line.split()[1])
        self.reader.read(size)
        return status

    def close(self):
        """Reset the connection."""
        if self.socket.fileno() >= 0:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.reader.close()
        self.socket.close()


@contextlib.contextmanager
def senders(server):
    with contextlib.ExitStack() as held:
        yield {name: held.enter_context(contextlib.closing(Sender(server))) for name in NAMES}


def at_once(server):
    """httpd stands still meanwhile, so it sees a high rate even on a slow machine."""
    return stopped(server.daemon("httpd"))


def each_gets_its_answer_in_order(server):
    verbs = {name: ("warn", "pass")[number % 2] for number, name in enumerate(NAMES)}
    with senders(server) as links:
        with at_once(server):
            for name, link in links.items():
                link.beat("fail", name)
                link.beat("pass", "unknown")
                link.beat(verbs[name], name)
        for link in links.values():
            same([link.status() == 200 for _ in range(3)], [True, False, True])
    wanted = {"warn": "warning", "pass": "passing"}
    same(statuses(server), {f"service:{name}": wanted[verbs[name]] for name in NAMES})


def a_reset_loses_none_that_waits(server):
    """The first ones do not wait, and a reset may cancel these like any request."""

    def do_the_others_arrive():
        for name in [*NAMES, "last"]:
            put(server, "agent/check/pass/service:" + name)
        with senders(server) as links, at_once(server):
            for name, link in links.items():
                link.beat("warn", name)
                link.close()
        put(server, "agent/check/warn/service:last")
        return list(statuses(server).values()).count("warning") > COUNT - SENT_AT_ONCE

    httpd = server.daemon("httpd")
    register(server, beating("last"))
    wait_for("the heartbeats of connections that were reset", do_the_others_arrive)
    same(server.daemon("httpd"), httpd)


def a_lone_one_does_not_wait(server):
    def is_quick():
        begun = time.monotonic()
        link.beat("pass", NAMES[0])
        same(link.status(), 200)
        return time.monotonic() - begun < WAIT * 0.9

    with contextlib.closing(Sender(server)) as link:
        wait_for("an answer that is sooner than a group's", is_quick, every=0.15)


def groups(f):
    """heartbeats in groups are neither lost nor reordered, and a lone one does not wait"""
    (server,) = sharing.start(f, 1)
    for name in NAMES:
        register(server, beating(name))
    soon(lambda: len(statuses(server)), COUNT)
    each_gets_its_answer_in_order(server)
    a_reset_loses_none_that_waits(server)
    a_lone_one_does_not_wait(server)


if __name__ == "__main__":
    run_cases(groups)
