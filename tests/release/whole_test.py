#!/usr/bin/env python3
"""Runs 20 seeds of five minutes of the test of the whole (tests/whole/run.py)."""

import os
import sys
from pathlib import Path

RUN = Path(__file__).resolve().parents[1] / "whole/run.py"

os.execv(sys.executable, [sys.executable, RUN, "--seed=1", "--seeds=20", "--seconds=300"])
