#!/usr/bin/env python3
"""Runs 10 longer seeds of the comparison with real agents (shared_oracle_test.py).

The seeds follow from the version, so each release tries new ones, and a failure can be repeated.
"""

import os
import re
import sys
import zlib
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
RUN = ROOT / "tests/system/sharing/shared_oracle_test.py"

version = re.match(r"\S+ \((.+?)\)", (ROOT / "conf/debian/changelog").read_text())[1]
flags = f"--seed={zlib.crc32(version.encode())}", "--seeds=10", "--rounds=18"
os.execv(sys.executable, [sys.executable, RUN, *flags])
