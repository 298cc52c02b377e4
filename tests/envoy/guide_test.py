#!/usr/bin/env python3
"""Runs each example of the pages on Envoy as printed, with `connect envoy` as nobody."""

import os
import platform
import re
import signal
import subprocess
import tempfile
from pathlib import Path

from executed import environment_in

from harness import network
from harness.envoys import Backend, fetch
from harness.programs import ROOT
from harness.tap import Tap
from harness.waits import soon, wait_for

PAGES = "docs/mesh/envoy.md", "docs/mesh/envoy-intentions.md", "docs/reference/envoy-settings.md"
PAGE = "\n".join(Path(ROOT, page).read_text() for page in PAGES)
BLOCK = re.compile(r"(?ms)^ *```[^\n]*\n(.*?)^ *```|(?<=\n\n)((?:(?: {4}|\t)[^\n]*\n)+)")
BLOCKS = [fenced or indented for fenced, indented in BLOCK.findall(PAGE)]


class Reader:
    """Has a method for each block of the page, in its order."""

    def __init__(self, folder):
        self.folder, self.env, self.log = folder, environment_in(folder), folder / "log"
        self.backends = {"v1\n": Backend("v1\n", 8081), "v2\n": Backend("v2\n", 8082)}
        self.shell = None

    def run(self, command, text=None):
        """Run a command with the variable that the first block exports."""
        script = re.search("(?m)^export .*", PAGE)[0] + "\n" + command
        options = {"cwd": self.folder, "env": self.env, "input": text, "text": True}
        done = subprocess.run(["bash", "-c", script], capture_output=True, **options)
        assert done.returncode == 0, done
        return done.stdout

    def split(self, block):
        """its commands lead from a new agent to a split of 90 to 10"""
        commands, _, last = block.rstrip().rpartition("\n")
        with self.log.open("w") as out:
            words = ["bash", "-ec", commands + "\ntrap '' TERM; wait"]
            self.shell = subprocess.Popen(
                words, cwd=self.folder, env=self.env, stdout=out, stderr=out, start_new_session=True
            )

        def is_answered():
            assert self.shell.poll() is None, "a command has failed"
            return fetch(9191)[0] == 200

        def is_split():
            counts = {name: int(n) for n, name in map(str.split, self.run(last).splitlines())}
            return sum(counts.values()) == 100 and 4 <= counts.get("v2", 0) <= 18

        wait_for("an answer of api", is_answered, every=0.3)
        wait_for("a split", is_split, every=1)

    def intentions(self, block):
        """its intentions judge paths and methods"""
        self.run("proconsul config write -", block)
        requests = [("/", "GET"), ("/admin", "GET"), ("/", "POST")]
        soon(lambda: [fetch(9191, *request)[0] for request in requests], [200, 403, 403])

    def balancer(self, block):
        """its resolver keeps each user on one instance"""
        self.run(re.search("`(proconsul config delete .*?)`", PAGE)[1])
        self.run("proconsul config write -", block)

        def answers():
            return {frozenset(as_user(user) for _ in range(4)) for user in range(24)}

        soon(answers, {frozenset([(200, name)]) for name in self.backends})

    def limits(self, block):
        """its service-defaults reach the sidecar, which then ejects an instance that fails"""
        self.run("proconsul config write -", block)
        wanted = '"consecutive_5xx": 3', '"timeout": "3s"'
        soon(lambda: [text for text in wanted if text not in fetch(19000, "/config_dump")[1]], [])
        self.backends["v1\n"].status = 500
        soon(lambda: {as_user(user) for user in range(24)}, {(200, "v2\n")})

    def is_well(self):
        """The last example changes the protocol of web to http, so its Envoy drains."""
        assert not re.search("(?i)deprecated|rejected|kind=proxy-(?!drains)", self.log.read_text())

    def end(self, tap):
        if self.shell and self.shell.poll() is None:
            os.killpg(self.shell.pid, signal.SIGTERM)
            self.shell.wait()
        if self.shell and tap.bad:
            tap.note(self.log.read_text()[-3000:])


def as_user(number):
    return fetch(9191, headers={"x-user": f"user-{number}"})


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private() or platform.machine() != "x86_64":
            tap.skip("the examples of envoy.md", network.can_unshare() or "needs x86-64")
            return
        network.run("ip", "link", "set", "lo", "up")
        with tempfile.TemporaryDirectory(prefix="guide.") as folder:
            reader = Reader(Path(folder))
            steps = reader.split, reader.intentions, reader.balancer, reader.limits
            tap.case(len(steps) == len(BLOCKS), "this test runs each block of the page")
            try:
                for step, block in zip(steps, BLOCKS, strict=True):
                    if not tap.test(step.__doc__, step, block):
                        return
                tap.test("neither the agent nor an Envoy complains", reader.is_well)
            finally:
                reader.end(tap)


if __name__ == "__main__":
    main()
