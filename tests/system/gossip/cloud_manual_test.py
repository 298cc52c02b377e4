#!/usr/bin/env python3
"""Follows docs/operate/cloud.md. Agents get only the provider srv; the others are validated."""

import re
from pathlib import Path

from harness import manual, network
from harness.programs import ROOT
from harness.tap import Tap

PAGE = "docs/operate/cloud.md"


def lines_of_providers():
    page = Path(ROOT, PAGE).read_text()
    lines = re.findall(r'(?m)^retry_join = \["provider=.*', page)
    assert [re.search(r"provider=(\w+)", line)[1] for line in lines] == "aws gce k8s srv".split()
    for line in lines:
        manual.validate(line)


def main():
    with Tap() as tap:
        tap.test("the line of each provider is valid", lines_of_providers)
        if why := network.can_unshare():
            tap.skip("the commands of the page", why)
            return
        manual.report(tap, PAGE, manual.follow(PAGE))


if __name__ == "__main__":
    main()
