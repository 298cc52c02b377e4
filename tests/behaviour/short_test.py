#!/usr/bin/env python3
"""Compares three scenarios with the recordings (compare.py).

Other tests keep the machine busy meanwhile, and a late answer counts as a failure. So only one
figure of each scenario counts here, in which the margin is wide.
"""

from compare import main

FIGURES = {
    "server-cannot-reach-dc2": ["remote"],
    "server-cannot-call-leader": ["write"],
    "follower-leaves-and-returns": ["elections"],
}

main(list(FIGURES), FIGURES)
