#!/usr/bin/env python3
"""Runs tests/envoy/denial_test.py with many more seeds, which change each day."""

import os
import sys
import time
from pathlib import Path

if __name__ == "__main__":
    program = Path(__file__).resolve().with_name("denial_test.py")
    today = int(time.time()) // 86400
    os.execv(program, [program, *(sys.argv[1:] or (f"{today}000", "300"))])
