#!/usr/bin/env python3
"""Plays all ailments of tests/behaviour/each_deployment.py in all ways to run an agent."""

import os
import sys
from pathlib import Path

EACH_DEPLOYMENT = Path(__file__).resolve().with_name("each_deployment.py")

os.execv(sys.executable, [sys.executable, EACH_DEPLOYMENT])
