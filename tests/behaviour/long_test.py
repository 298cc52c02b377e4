#!/usr/bin/env python3
"""Compares all scenarios of tests/behaviour/compare.py with the recordings."""

import os
import sys
from pathlib import Path

COMPARE = Path(__file__).resolve().with_name("compare.py")

os.execv(sys.executable, [sys.executable, COMPARE])
