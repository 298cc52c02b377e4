#!/usr/bin/env python3
"""Runs two episodes of the test of the whole (run.py).

This seed has a short one of three steps, and then a server whose disk hangs for 45 s. A new row
in the tables changes that, so look at the timeline then, and keep one long episode.
"""

import sys

from run import main

main(["--seed=6", "--episodes=2", *sys.argv[1:]])
