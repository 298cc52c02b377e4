#!/usr/bin/env python3
"""Follows the guide to the API gateway, with `connect envoy` as nobody."""

import platform
import tempfile
from pathlib import Path

from executed import environment_in

from harness import manual, network
from harness.tap import Tap

PAGE = "docs/mesh/api-gateway.md"


def main():
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="guide.") as folder:
        if network.can_unshare() or platform.machine() != "x86_64":
            tap.skip("the commands of the page", network.can_unshare() or "needs x86-64")
            return
        environment = environment_in(Path(folder))
        exports = f"export PATH='{environment['PATH']}' TMPDIR={folder}"
        manual.report(tap, PAGE, manual.follow(PAGE, lambda shell: shell.run(exports)))


if __name__ == "__main__":
    main()
