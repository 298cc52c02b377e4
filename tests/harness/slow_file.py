"""A file whose opens are counted, and may hang as on a slow network share."""

import contextlib
import ctypes
import os
import select
import struct
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Self, TypeVar

from harness.tap import Skip
from harness.waits import wait_for

T = TypeVar("T")
# From fanotify(7).
CLOEXEC, CLASS_CONTENT, MARK_ADD, OPEN_PERM, ALLOW, AT_FDCWD = 1, 4, 1, 0x10000, 1, -100


class SlowFile:
    """Counts the opens of one file, and lets them hang while `is_free` is clear."""

    def __init__(self, path: Path) -> None:
        libc = ctypes.CDLL(None)
        self.fd = libc.fanotify_init(CLOEXEC | CLASS_CONTENT, os.O_RDONLY | os.O_CLOEXEC)
        mask = ctypes.c_uint64(OPEN_PERM)
        if self.fd < 0 or libc.fanotify_mark(self.fd, MARK_ADD, mask, AT_FDCWD, bytes(path)):
            raise Skip("needs root, and a kernel with the permission events of fanotify")
        self.opens, self.is_free, self.has_ended = 0, threading.Event(), False
        self.is_free.set()
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.has_ended = True
        self.thread.join()
        os.close(self.fd)

    def serve(self) -> None:
        while not self.has_ended:
            if not select.select([self.fd], [], [], 0.1)[0]:
                continue
            events = os.read(self.fd, 4096)
            for *_, file, _ in struct.iter_unpack("=IBBHQii", events):
                self.opens += 1
                self.is_free.wait()
                os.write(self.fd, struct.pack("=iI", file, ALLOW))
                os.close(file)

    @contextlib.contextmanager
    def hanging(self, cause: Callable[[], T]) -> Iterator[T]:
        """Calls `cause`, and runs the block while the open that follows from it hangs."""
        opens = self.opens
        self.is_free.clear()
        try:
            result = cause()
            wait_for("an open of the slow file", lambda: self.opens > opens)
            yield result
        finally:
            self.is_free.set()
