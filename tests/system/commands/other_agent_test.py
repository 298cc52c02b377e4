#!/usr/bin/env python3
"""A command that changes one agent names that agent if it is on another machine."""

import os
import subprocess
import tempfile

from harness import network
from harness.agents import Agent
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.offline_ca_guide import Network
from harness.programs import PROGRAM
from harness.tap import Tap
from harness.waits import wait_for

ADDRESS = "10.0.0.1:8500"
NOTE = "Note: this command acts on the agent {}at {}, which is not on this machine.\n"
NAMED = ["reload"], ["join", "10.0.0.1"]
UNNAMED = (
    ["services", "register", "-name=web"],
    ["maint", "-enable"],
    ["maint", "-disable"],
    ["services", "deregister", "-id=web"],
)


class Server(Agent):
    def command(self):
        flags = "-dev", "-node=s1", "-bind=" + self.address, "-client=0.0.0.0"
        return [*self.prefix, PROGRAM, "agent", *flags]

    def asked(self, words, prefix=(), address=ADDRESS):
        """Run a command in the test's network, unless `prefix` enters another."""
        variables = os.environ | {"CONSUL_HTTP_ADDR": address}
        return subprocess.run(
            [*prefix, PROGRAM, *words], env=variables, capture_output=True, text=True
        )

    def notes(self, words, **where):
        done = self.asked(words, **where)
        assert done.returncode == 0 and "Note" not in done.stdout, done
        return "".join(line for line in done.stderr.splitlines(True) if line.startswith("Note"))


def starts(server):
    """an agent starts on another machine"""
    server.start()
    wait_for("a write", lambda: server.asked(["kv", "put", "a", "b"]).returncode == 0, every=0.2)


def from_elsewhere(server):
    """each change of that agent has a note, and other commands have none"""
    for words in NAMED:
        # The name is left out if the agent takes more than two seconds.
        wait_for("the name", lambda w=words: server.notes(w) == NOTE.format("s1 ", ADDRESS))
    for words in UNNAMED:
        same(server.notes(words), NOTE.format("", ADDRESS))
    for words in ["maint"], ["members"], ["kv", "put", "a", "b"]:
        same(server.notes(words), "")


def at_home(server):
    """on the agent's own machine there is no note, at any of its addresses"""
    for address in ADDRESS, "127.0.0.1:8500", "localhost:8500", ":8500":
        same(server.notes(["reload"], prefix=server.prefix, address=address), "")
    for words in UNNAMED:
        same(server.notes(words, prefix=server.prefix), "")


def failing(server):
    """the note comes before a request that fails, and leaves the error as it is"""
    for words in ["leave"], ["acl", "set-agent-token", "agent", "secret"]:
        done = server.asked(words, address="10.0.0.1:8599")
        note, error = done.stderr.splitlines(True)
        same((done.returncode, note), (1, NOTE.format("", "10.0.0.1:8599")))
        contains(error, "connection refused")
        assert "agent/self" not in error, error


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="other-agent-") as folder:
        if not network.is_private():
            tap.skip("the agent of another machine", network.can_unshare())
            return
        net = Network(1)
        server = Server("ours", "s1", net.address(1), folder, (), net.prefix(1))
        try:
            run_steps(tap, (starts, from_elsewhere, at_home, failing), server)
        finally:
            server.kill()


if __name__ == "__main__":
    main()
