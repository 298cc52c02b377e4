#!/usr/bin/env python3
"""Each daemon ends, is killed, hangs or stays away under load. restarts.py has the cases."""

from harness.restarts import main

if __name__ == "__main__":
    main()
