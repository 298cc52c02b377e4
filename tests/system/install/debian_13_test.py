#!/usr/bin/env python3
"""Runs the README's two commands in a minimal Debian 13, as an ordinary user with sudo.

Usage: tests/system/install/debian_13_test.py [run|install|check]...
"""

import bare

bare.main(__doc__, "trixie", "guest")
