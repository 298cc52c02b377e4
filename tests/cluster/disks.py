"""Disks that a test can slow down, break or fill."""

import contextlib
import errno
import struct
import subprocess
from pathlib import Path

from agents import ROOT


class Sync:
    """Controls the syncs of an agent that starts with `environment` (slow_sync.c)."""

    def __init__(self, folder, name):
        library, self.path = Path(folder, "slow_sync.so"), Path(folder, name + ".sync")
        if not library.exists():
            source = Path(ROOT, "tests/cluster/slow_sync.c")
            flags = ["-D_GNU_SOURCE", "-O2", "-fPIC", "-shared"]
            subprocess.run(["cc", *flags, "-o", library, source], check=True)
        self.path.write_bytes(bytes(8))
        self.environment = {"LD_PRELOAD": str(library), "TEST_SYNC": str(self.path)}

    def delay(self, milliseconds):
        with self.path.open("r+b") as file:
            file.write(struct.pack("=q", milliseconds))

    def hang(self):
        self.delay(3_600_000)

    def fail(self):
        self.delay(-errno.EIO)

    def mend(self):
        self.delay(0)


def fill(folder):
    """Fill a small file system. Returns the function that makes room again."""
    filler = Path(folder, "filler")
    with filler.open("wb", buffering=0) as file, contextlib.suppress(OSError):
        while True:
            file.write(bytes(1 << 16))
    return filler.unlink
