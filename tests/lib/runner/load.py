"""Measures how much of the processors' time no test wants."""

import os
import time
from pathlib import Path

# An agent's start keeps a processor busy for less than this, so a new job shows in one sample.
SAMPLE_SECONDS = 1.5


def has_quota() -> bool:
    """Returns true in a container with a limit on CPU time, which may not use the idle time."""
    limit = Path("/sys/fs/cgroup/cpu.max")
    return limit.exists() and not limit.read_text().startswith("max")


def unused_seconds() -> float:
    """Returns how long our processors have been idle, or have run jobs of a low priority."""
    ours = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    rows = [line.split() for line in Path("/proc/stat").read_text().splitlines()]
    nice, idle = 2, 4
    # Under nice(1), the time at a low priority is that of the tests themselves.
    columns = [idle] if os.nice(0) > 0 else [nice, idle]
    ticks = sum(int(row[column]) for row in rows if row[0] in ours for column in columns)
    return ticks / os.sysconf("SC_CLK_TCK")


class Load:
    def __init__(self) -> None:
        self.sampled, self.unused = time.monotonic(), unused_seconds()

    def unused_share(self) -> float:
        """Returns the share of the time since the last sample, or 0 if none is due yet."""
        now = time.monotonic()
        if now - self.sampled < SAMPLE_SECONDS:
            return 0
        unused = unused_seconds()
        available = (now - self.sampled) * len(os.sched_getaffinity(0))
        share = (unused - self.unused) / available
        self.sampled, self.unused = now, unused
        return share
