"""Prints the results of cases in the Test Anything Protocol."""

import sys

from tap import Skip, Tap

__all__ = ["Skip", "Tap", "skip_all"]


def skip_all(why):
    print(f"1..0 # skip {why}")
    sys.exit()
