#!/usr/bin/env python3
"""Follows docs/operate/safeguards.md, with one agent."""

from harness import manual, network
from harness.tap import Tap

PAGE = "docs/operate/safeguards.md"


def main():
    with Tap() as tap:
        tap.test("each block of HCL is valid", manual.validate_blocks, PAGE)
        if why := network.can_unshare():
            tap.skip("the commands of the page", why)
            return
        manual.report(tap, PAGE, manual.follow(PAGE))


if __name__ == "__main__":
    main()
