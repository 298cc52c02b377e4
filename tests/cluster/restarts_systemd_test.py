#!/usr/bin/env python3
"""Runs a part of restarts_test.py under systemd."""

import restarts_test

if __name__ == "__main__":
    restarts_test.main(["--supervisor=systemd"])
