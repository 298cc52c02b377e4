#!/usr/bin/env python3
"""Runs the lines of docs/acl.md that begin with "$ " in one shell, and compares their output
with the page, where "..." stands for any text."""
import os
import re
import subprocess
import tempfile

import network
from agents import OURS, ROOT
from tap import Tap


def matches(expected, got):
    pattern = ".*".join(map(re.escape, re.sub(r"(?m)^    ", "", expected).strip().split("...")))
    assert re.fullmatch(pattern, got.strip(), re.DOTALL), got or "no output"


def follow(tap):
    with open(ROOT + "/docs/acl.md") as page:
        steps = re.findall(r"(?m)^    \$ (.*)\n((?:    (?!\$ ).*\n)*)", page.read())
    script = "".join(command + "\nprintf '\\f'\n" for command, _ in steps) + "kill $!; wait"
    with tempfile.TemporaryDirectory(prefix="acl-manual-") as folder:
        outputs = subprocess.run(
            ["sh", "-c", script], cwd=folder, text=True, timeout=120,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env={**os.environ, "PATH": os.path.dirname(os.path.abspath(OURS)) + ":" +
                 os.environ["PATH"]}).stdout.split("\f")
    for (command, expected), got in zip(steps, outputs[:-1], strict=True):
        tap.test(command[:70], matches, expected, got)


def main():
    network.private()
    with Tap() as tap:
        if network.is_private():
            network.Loopback()
            follow(tap)
        else:
            tap.skip("docs/acl.md", network.can_unshare())  # the page uses 127.0.0.1


if __name__ == "__main__":
    main()
