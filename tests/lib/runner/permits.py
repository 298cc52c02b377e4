"""Bounds how many jobs and cases run at once, like the jobserver of make.

A permit is the lock on a file in the runner's folder, so it is freed however its holder ends.
A job holds a permit, on which it runs one case at a time. Each further case that it runs
beside that one needs a permit of its own.
"""

import contextlib
import fcntl
import os
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import BinaryIO

VARIABLE = "PROCONSUL_TEST_PERMITS"
PAUSE_S = 0.1
# The case that runs on the permit of this job holds this lock.
OWN = threading.Lock()


@contextlib.contextmanager
def folder_with(count: int) -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="proconsul-permits-") as folder:
        for number in range(count):
            Path(folder, str(number)).touch()
        yield folder


def take(folder: str) -> BinaryIO | None:
    """Returns a permit, which is freed by closing it, or None if all are held."""
    for path in Path(folder).glob("*"):
        permit = path.open("rb")
        try:
            fcntl.flock(permit, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return permit
        except BlockingIOError:
            permit.close()
    return None


@contextlib.contextmanager
def for_job(folder: str, count: int) -> Iterator[None]:
    """Waits for a job's permits, and tells its programs where to get more."""
    os.environ[VARIABLE] = folder
    with contextlib.ExitStack() as held:
        for _ in range(count):
            while not (permit := take(folder)):
                time.sleep(PAUSE_S)
            held.enter_context(permit)
        yield


@contextlib.contextmanager
def for_case() -> Iterator[None]:
    """Waits until this thread may run a case. Without the runner there is no bound."""
    folder = os.environ.get(VARIABLE)
    with contextlib.ExitStack() as held:
        while folder:
            if OWN.acquire(timeout=PAUSE_S):
                held.callback(OWN.release)
                break
            if permit := take(folder):
                held.enter_context(permit)
                break
        yield


class CasePool(ThreadPoolExecutor):
    """Runs each task as a case, with a permit. So no task may wait for another."""

    def submit(self, task: Callable, /, *arguments: object, **named: object) -> Future:
        return super().submit(for_case()(task), *arguments, **named)
