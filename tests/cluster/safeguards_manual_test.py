#!/usr/bin/env python3
"""Follows docs/safeguards.md, with one agent."""

import re
from pathlib import Path

from harness import manual, network
from harness.programs import ROOT
from harness.tap import Tap

PAGE = "docs/safeguards.md"


def settings():
    blocks = re.findall(r"(?s)```hcl\n(.*?)```", Path(ROOT, PAGE).read_text())
    assert blocks
    for block in blocks:
        manual.validate(block)


def main():
    with Tap() as tap:
        tap.test("each block of HCL is valid", settings)
        if why := network.can_unshare():
            tap.skip("the commands of the page", why)
            return
        manual.report(tap, PAGE, manual.follow(PAGE))


if __name__ == "__main__":
    main()
