#!/usr/bin/env python3
"""Checks `status` in all scenarios of tests/behaviour/status.py."""

import os
import sys
from pathlib import Path

STATUS = Path(__file__).resolve().with_name("status.py")

os.execv(sys.executable, [sys.executable, STATUS])
