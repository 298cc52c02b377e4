#!/usr/bin/env python3
"""Runs the SLOW_CASES of the management page in Chromium; see browser/ui_test.py."""

from harness.exempt_tests import run_browser_cases
from harness.tap import Tap

if __name__ == "__main__":
    with Tap() as tap:
        run_browser_cases(tap, table="SLOW_CASES")
