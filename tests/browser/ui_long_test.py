#!/usr/bin/env python3
"""Runs the SLOW_CASES of the management page in Chromium; see ui_test.py."""

import os
import sys
from pathlib import Path

if __name__ == "__main__":
    program = Path(__file__).resolve().with_name("ui_test.py")
    os.execv(sys.executable, [sys.executable, program, "*", "", "SLOW_CASES"])
