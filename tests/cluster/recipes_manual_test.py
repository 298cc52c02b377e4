#!/usr/bin/env python3
"""Runs the commands of docs/use/consul-template.md as printed, with the real programs."""

import os
import subprocess
from pathlib import Path

from harness import network
from harness.manual import PROGRAM, follow, report
from harness.programs import GO_CACHE, ROOT, tool
from harness.tap import Tap

PAGE = "docs/use/consul-template.md"
BUILD = PROGRAM.parent / "today"


def compile_template(modules):
    """Uses the cache and the flags of tests/today/go_test.py, so that both share their work."""
    variables = {"GOCACHE": GO_CACHE, "GOMODCACHE": modules, "GOPROXY": "off"}
    flags = ["-buildvcs=false", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s"]
    subprocess.run(
        ["go", "build", *flags, "-o", BUILD / "consul-template", "tool"],
        cwd=Path(ROOT, "tests/today/consul-template"),
        env=os.environ | variables | {"CGO_ENABLED": "0"},
        check=True,
    )


def main():
    with Tap() as tap:
        modules = str(tool("consul-template"))
        if why := modules if modules.startswith("needs ") else network.can_unshare():
            tap.skip(f"the commands of {PAGE}", why)
            return
        compile_template(modules)
        path = f'PATH="{BUILD}:{tool("nginx")}/usr/sbin:$PATH"'
        report(tap, PAGE, follow(PAGE, lambda shell: shell.run(path)))


if __name__ == "__main__":
    main()
