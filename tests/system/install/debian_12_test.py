#!/usr/bin/env python3
"""Runs the README's two commands in a minimal Debian 12, as root.

Usage: tests/system/install/debian_12_test.py [run|install|check]...
"""

import bare

bare.main(__doc__, "bookworm", "root")
