#!/usr/bin/env python3
"""Runs a part of restarts_test.py under supervisord, with a program for each daemon."""

from harness import restarts

if __name__ == "__main__":
    restarts.main(["--supervisor=supervisord"])
