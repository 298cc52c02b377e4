"""Takes a resource away from one machine of a fleet, for the length of a `with` block.

Each shortage is confined to that machine's own volume, user, processes or network namespace.
"""

import contextlib
import ctypes
import errno
import itertools
import os
import resource
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from fleet import PROCESSES_MAX, Machine

from harness import network

PR_SET_PDEATHSIG = 1
# Threads count against the limit on processes, and unlike children they leave no zombies.
CROWD = """
import os, sys, threading
os.setuid(int(sys.argv[1]))
for _ in range(int(sys.argv[2])):
    threading.Thread(target=threading.Event().wait, daemon=True).start()
print(flush=True)
sys.stdin.read()
"""


def frozen(machine: Machine) -> contextlib.AbstractContextManager[None]:
    """From now on, the death of compare.py lets this process unwind and thaw the volume.

    SIGKILL would end the whole namespace at once, and leave agents that nothing can kill."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("the test has been ended"))
    assert ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM) == 0
    return machine.volume.frozen()


@contextlib.contextmanager
def space(machine: Machine) -> Iterator[None]:
    """Another program fills the volume to its last block."""
    path, size = machine.volume.folder / "filler", 1 << 24
    with path.open("wb") as file:
        while size >= 1024:
            try:
                os.posix_fallocate(file.fileno(), path.stat().st_size, size)
            except OSError as error:
                assert error.errno == errno.ENOSPC, error
                size //= 4
    yield
    path.unlink()


@contextlib.contextmanager
def processes(machine: Machine) -> Iterator[None]:
    """Another program of the agent's user takes all that the agent's limit allows."""
    words = sys.executable, "-S", "-c", CROWD, str(machine.user), str(PROCESSES_MAX)
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as crowd:
        assert crowd.stdout.readline(), "the threads have not started"
        yield


@contextlib.contextmanager
def ports(machine: Machine) -> Iterator[None]:
    """No local port is free for a new connection. Open connections and listeners go on."""
    write = *machine.prefix, "sh", "-c", 'echo "$0" >/proc/sys/net/ipv4/ip_local_reserved_ports'
    network.run(*write, "1024-65535")
    yield
    network.run(*write, "")


def descriptors_limit(machine: Machine, pid: int, count: int) -> None:
    """Set the soft limit. The process's own user needs no capability for that."""
    words = "prlimit", f"--pid={pid}", f"--nofile={count}:"
    done = subprocess.run(words, user=machine.user, group=machine.user, capture_output=True)
    assert done.returncode == 0 or pid not in machine.pids(), done.stderr


@contextlib.contextmanager
def descriptors(machine: Machine) -> Iterator[None]:
    """The limit of each process of the agent falls to its first free descriptor."""
    before = {}
    for pid in machine.pids():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            limits = Path(f"/proc/{pid}/limits").read_text().splitlines()
            before[pid] = int(limits[1 + resource.RLIMIT_NOFILE].split()[3])
            used = set(map(int, os.listdir(f"/proc/{pid}/fd")))
            free = next(number for number in itertools.count() if number not in used)
            descriptors_limit(machine, pid, min(free, before[pid]))
    yield
    for pid, count in before.items():
        descriptors_limit(machine, pid, count)


SHORTAGES = {one.__name__: one for one in (frozen, space, processes, ports, descriptors)}
