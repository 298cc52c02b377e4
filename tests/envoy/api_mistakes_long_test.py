#!/usr/bin/env python3
"""Runs tests/envoy/api_mistakes_test.py with many more seeds, which change each day."""

import os
import time
from pathlib import Path

if __name__ == "__main__":
    program = Path(__file__).resolve().with_name("api_mistakes_test.py")
    today = int(time.time()) // 86400
    os.environ.setdefault("API_MISTAKES_SEEDS", f"{today}000-{today}039")
    os.execv(program, [program])
