#!/usr/bin/python3
"""Compares HTTP, DNS and the command line with a running Consul 1.14.3 (compat/newer.py)."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "compat"))

import newer

if __name__ == "__main__":
    newer.main(sys.argv[1:], is_live=True)
