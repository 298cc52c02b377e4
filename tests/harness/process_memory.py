"""Searches the memory of processes for secrets."""

import base64
import re

from harness.tap import Skip

SHADOW_BYTES = 128 << 20  # only the sanitizers map so much at once


def memory(pid):
    """The pages that a process may write, but for those that are empty."""
    pages, empty = [], bytes(4096)
    try:
        with open(f"/proc/{pid}/maps") as maps, open(f"/proc/{pid}/mem", "rb") as mem:
            for bounds in re.findall(r"(?m)^(\w+)-(\w+) rw", maps.read()):
                begin, end = (int(bound, 16) for bound in bounds)
                if end - begin < SHADOW_BYTES:
                    mem.seek(begin)
                    pages += filter(empty.__ne__, (mem.read(4096) for _ in range(begin, end, 4096)))
    except PermissionError:
        raise Skip("needs root") from None
    return b"".join(pages)


def holders(memories, pem):
    """The processes that have a P-256 key as text, or its number in either byte order."""
    line = pem.splitlines()[1]
    number = base64.b64decode(line)[7:39]
    return {
        name
        for name, data in memories.items()
        if any(form in data for form in (line, number, number[::-1]))
    }
