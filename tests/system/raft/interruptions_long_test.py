#!/usr/bin/env python3
"""Runs 10 longer seeds of the interrupted clusters (tests/system/raft/interruptions_test.py).

The seeds follow from the version, so each release tries new ones, and a failure can be repeated.
"""

import os
import re
import sys
import zlib
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
RUN = ROOT / "tests/system/raft/interruptions_test.py"

version = re.match(r"\S+ \((.+?)\)", (ROOT / "conf/debian/changelog").read_text())[1]
flags = str(zlib.crc32(version.encode())), "10", "--passes=3"
os.execv(sys.executable, [sys.executable, RUN, *flags])
