#!/usr/bin/env python3
"""Runs the beginning of docs/start/cluster.md as printed, from the zip, on five bare machines.

Then it follows parts of enrollment.md, machines.md and recovery.md in docs/operate/."""

import tempfile

from harness import network
from harness.cluster_guide import Enrolled
from harness.tap import Tap


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="enroll-") as folder:
        walk = Enrolled(folder)
        try:
            if not network.is_private():
                tap.skip("docs/start/cluster.md", network.can_unshare())
            for step in (
                walk.boot,
                walk.enrolls,
                walk.is_secured,
                walk.backs_up,
                walk.serves_operator,
                walk.reboots,
                walk.changes,
                walk.recovers,
            ):
                if not network.is_private() or not tap.test(step.__doc__, step):
                    break
        finally:
            walk.end(tap)


if __name__ == "__main__":
    main()
