"""Delays the syncs of a program, by a seccomp filter that reports each of them to the test.

The preloaded library of harness.disks has no effect on Consul, since Go makes its own system calls.
"""

import contextlib
import ctypes
import fcntl
import os
import struct
import threading
from concurrent.futures import ThreadPoolExecutor

# From seccomp.h and linux/seccomp.h.
ACT_ALLOW, ACT_NOTIFY, ATTRIBUTE_NO_NEW_PRIVS = 0x7FFF0000, 0x7FC00000, 3
NOTIF_RECV, NOTIF_SEND, NOTIF_BYTES, FLAG_CONTINUE = 0xC0502100, 0xC0182101, 80, 1


def filter_load():
    """Filter this thread and the processes that it starts. Returns a descriptor for reports."""
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(seccomp.seccomp_init(ACT_ALLOW))
    assert seccomp.seccomp_attr_set(context, ATTRIBUTE_NO_NEW_PRIVS, 0) == 0
    for call in b"fsync", b"fdatasync":
        number = seccomp.seccomp_syscall_resolve_name(call)
        assert seccomp.seccomp_rule_add_array(context, ACT_NOTIFY, number, 0, None) == 0
    assert seccomp.seccomp_load(context) == 0
    reports = os.dup(seccomp.seccomp_notify_fd(context))
    assert seccomp.seccomp_reset(None, ACT_ALLOW) == 0  # or the next filter gets no descriptor
    return reports


class SlowDisk:
    """`delayed` counts the syncs that had to wait."""

    def __init__(self):
        self.seconds, self.delayed, self.changed = 0, 0, threading.Condition()
        self.filtered = ThreadPoolExecutor(1)
        self.reports = self.run(filter_load)
        threading.Thread(target=self.listen, daemon=True).start()

    def run(self, function):
        """Call a function. The processes that it starts use this disk."""
        return self.filtered.submit(function).result()

    def delay(self, seconds):
        """With None, syncs hang. Those that are waiting now go on."""
        with self.changed:
            self.seconds = seconds
            self.changed.notify_all()

    def listen(self):
        while True:
            with contextlib.suppress(FileNotFoundError):  # a signal has ended the call
                report = fcntl.ioctl(self.reports, NOTIF_RECV, bytes(NOTIF_BYTES))
                (call,) = struct.unpack_from("=Q", report)
                threading.Thread(target=self.hold, args=[call], daemon=True).start()

    def hold(self, call):
        with self.changed:
            self.delayed += self.seconds != 0
            self.changed.wait(self.seconds)
        with contextlib.suppress(FileNotFoundError):
            fcntl.ioctl(self.reports, NOTIF_SEND, struct.pack("=QqiI", call, 0, 0, FLAG_CONTINUE))
