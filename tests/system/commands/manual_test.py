#!/usr/bin/env python3
"""Runs the commands of the tutorial and the basic guides as they are printed."""

import concurrent.futures
import re
from pathlib import Path

from harness import network
from harness.manual import follow, report, validate, validate_blocks
from harness.programs import ROOT
from harness.tap import Tap

GUIDES = "services external-services dns kv locks acl readers".split()
PAGES = ["docs/start/tutorial.md"] + [f"docs/use/{name}.md" for name in GUIDES]


def types_of_checks():
    page = Path(ROOT, "docs/use/services.md").read_text()
    rows = re.findall(r"(?m)^\| [\w/]+ \| `(\w+ = .*?)` \|", page)
    assert len(rows) == 9, rows
    for keys in rows:
        validate(f'enable_local_script_checks = true\nservice {{ name = "a", check {{ {keys} }} }}')


def main():
    with Tap() as tap:
        tap.test("each type of check in docs/use/services.md is valid", types_of_checks)
        tap.test("each block of HCL is valid", validate_blocks, *PAGES)
        if why := network.can_unshare():
            tap.skip("the commands of the pages", why)  # they use 127.0.0.1
            return
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            for page, results in zip(PAGES, pool.map(follow, PAGES), strict=True):
                report(tap, page, results)


if __name__ == "__main__":
    main()
