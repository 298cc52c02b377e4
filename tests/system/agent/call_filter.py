"""Runs a program under a seccomp filter, as a site's unit or a container does.

usage: call_filter.py UID RULE... -- PROGRAM [ARGUMENT...]

A rule is kill:CALL or refuse:CALL, which fails with EPERM. CALL:N=VALUE limits it to calls whose
argument N, counted from 0, has that value."""

import ctypes
import errno
import os
import sys

ALLOW = 0x7FFF0000
ACTIONS = {"kill": 0x80000000, "refuse": 0x00050000 | errno.EPERM}
EQUALS = 4


class Comparison(ctypes.Structure):
    _fields_ = (
        ("argument", ctypes.c_uint),
        ("operator", ctypes.c_int),
        ("value", ctypes.c_uint64),
        ("unused", ctypes.c_uint64),
    )


def main(uid, *words):
    rules, command = words[: words.index("--")], words[words.index("--") + 1 :]
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(seccomp.seccomp_init(ctypes.c_uint32(ALLOW)))
    for rule in rules:
        action, call, *conditions = rule.split(":")
        pairs = [map(int, one.split("=")) for one in conditions]
        array = (Comparison * len(pairs))(*(Comparison(n, EQUALS, value) for n, value in pairs))
        number = seccomp.seccomp_syscall_resolve_name(call.encode())
        verdict = ctypes.c_uint32(ACTIONS[action])
        assert seccomp.seccomp_rule_add_array(context, verdict, number, len(pairs), array) == 0
    if int(uid) != 0:
        os.setgroups([])
        os.setgid(int(uid))
        os.setuid(int(uid))
    assert seccomp.seccomp_load(context) == 0
    os.execv(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
