"""Measures the CPU time of agents by thread.

The busiest thread limits an agent on a machine with many cores. Go moves work between its threads,
so for Consul only the total means anything.
"""

import contextlib
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from bench_cluster import Processes

from harness.agents import Agent


class Used(NamedTuple):
    """Seconds of CPU time."""

    total: float
    busiest: float
    thread: str  # the busiest one, such as "httpd's loop"


class Threads:
    """Counts from its creation on."""

    def __init__(self, agents: Iterable[Agent]) -> None:
        self.processes = Processes(agents)
        self.total, self.each = self.processes.cpu_seconds(), self.seconds()

    def seconds(self) -> dict[tuple[int, int], float]:
        """Returns the time of each thread, by the numbers of its process and of itself."""
        found = {}
        for pid in self.processes.pids:
            for path in Path(f"/proc/{pid}/task").glob("*/schedstat"):
                with contextlib.suppress(OSError):  # the thread has ended
                    found[pid, int(path.parent.name)] = int(path.read_text().split()[0]) / 1e9
        return found

    def used(self) -> Used:
        each = {ids: now - self.each.get(ids, 0) for ids, now in self.seconds().items()}
        pid, thread = max(each, key=each.__getitem__)
        daemon = Path(f"/proc/{pid}/comm").read_text().strip()
        name = f"{daemon}'s {'loop' if thread == pid else 'worker'}"
        return Used(self.processes.cpu_seconds() - self.total, each[pid, thread], name)
