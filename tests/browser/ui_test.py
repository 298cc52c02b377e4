#!/usr/bin/env python3
"""Clicks through the management page in Chromium, against three servers with ACLs.

    ui_test.py [NAME [WORDS]]    only page_NAME.py; only its cases with WORDS in their names

Each page_NAME.py has CASES, a dictionary of names and functions that take a Page.
Some also have SLOW_CASES, which tests/browser/ui_long_test.py runs.
All share one cluster and one browser, so a case removes the faults that it causes.
"""
import importlib
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
from driver import FRUGAL, Browser
from page import UI, Page, axe_source

from harness import acls, network
from harness.federation import Federation
from harness.settling import settle
from harness.tap import Tap


def run_all(tap, only="*", words="", table="CASES"):
    files = sorted(HERE.glob(f"page_{only}.py"))
    assert files, f"there is no page_{only}.py"
    # These may install axe and other tools, which the private network could not.
    axe_source()
    modules = {file: importlib.import_module(file.stem) for file in files}
    network.private()
    with Federation(network.Loopback()) as cluster:
        for name in ("s1", "s2", "s3"):
            cluster.server("ours", name, "dc1", expect=3, **UI, **acls.settings())
        with Browser(FRUGAL) as browser:
            for server in cluster.agents:
                acls.expect("ok", server, acls.MASTER, "acl/token/self")
            settle(*cluster.agents, token=acls.MASTER)
            page = Page(browser, cluster)
            for file in files:
                for name, case in getattr(modules[file], table, {}).items():
                    if words in name:
                        title = f"{file.stem.removeprefix('page_')}: {name}"
                        tap.test(title, page.case_run, title, case)
        tap.test("no daemon has crashed", cluster.check_no_crash)


def main():
    with Tap() as tap:
        run_all(tap, *sys.argv[1:])


if __name__ == "__main__":
    main()
