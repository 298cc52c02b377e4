#!/usr/bin/env python3
"""Runs two episodes of the test of the whole (run.py).

This seed has short-lived certificates. It has a short episode of three steps, in which a machine
enrolls, and then a server whose disk hangs for 45 s. A new row in the tables changes that, so
look at the timeline then, and keep the enrollment and one long episode.
"""

import sys

from run import main

main(["--seed=77832", "--episodes=2", *sys.argv[1:]])
