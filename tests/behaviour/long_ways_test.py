#!/usr/bin/env python3
"""Plays all ailments of tests/behaviour/each_way.py in all ways to run an agent."""

import os
import sys
from pathlib import Path

EACH_WAY = Path(__file__).resolve().with_name("each_way.py")

os.execv(sys.executable, [sys.executable, EACH_WAY])
