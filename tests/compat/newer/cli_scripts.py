#!/usr/bin/env python3
"""The lines of cli/acl.txt and cli/connect.txt, judged by exit status and standard output."""

import os
import re
import sys
import tempfile
from pathlib import Path

import cli_acl
import cli_connect
from alike import Alike
from cli import PURE


def bootstrap(world):
    """Unlike cli_acl.prepare(), make no legacy token: Consul 1.11 has removed them."""

    def is_done():
        status, out, _ = world.run("acl", "bootstrap")
        if status == 0:
            world.environment["CONSUL_HTTP_TOKEN"] = re.findall(cli_acl.UUID, out)[1]
        return status == 0

    world.until(is_done, "the first token")


SCRIPTS = (
    ("acl.txt", ["-hcl=" + cli_acl.CONFIGURATION], [], cli_acl.files_make, bootstrap),
    ("connect.txt", [], [], lambda: cli_connect.FILES, cli_connect.prepare),
)
alike = Alike("cli")
for script in map(cli_acl.Script._make, SCRIPTS):
    with tempfile.TemporaryDirectory(prefix="compat-cli.") as folder:
        Path(folder).chmod(0o755)
        os.chdir(folder)
        files = script.files_make()
        for sides in zip(*(cli_acl.results_of(script, name, files) for name in PURE), strict=True):
            group, line, _ = sides[0]
            alike.same(line, [result[:2] for _, _, result in sides], group)
        os.chdir("/")
sys.exit(alike.done())
