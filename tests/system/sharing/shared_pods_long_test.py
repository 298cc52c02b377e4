#!/usr/bin/env python3
"""Many pods come and go. shared_replicas_test.py does the same with a few."""

import shared_pods

from harness import sharing
from harness.cases import run_cases


def pods(f):
    """after 10,000 pods have come and gone, no node or record remains"""
    shared_pods.come_and_go(sharing.start(f), 10_000)


if __name__ == "__main__":
    run_cases(pods)
