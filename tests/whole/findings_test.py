#!/usr/bin/env python3
"""Which lines of a log count as findings (findings.py)."""

import tempfile
from collections import Counter
from pathlib import Path

from findings import Findings

from harness.comparisons import same
from harness.tap import Tap

DATE = "2027-01-02T22:00:00.000Z "
DIED = DATE + '[ERROR] agent: Daemon died, restarting: daemon=%s status="signal %d"\n'
EXITED = "2027-01-02 22:00:00,000 INFO exited: dnsd (%s; not expected)\n"


def read(*pieces, **killed):
    """Returns the counts, and what was shown, after each piece was written and read."""
    shown, planned = [], Counter(killed)
    findings = Findings(shown.append)
    with tempfile.NamedTemporaryFile("w") as file:
        for piece in pieces:
            print(piece, end="", file=file, flush=True)
            findings.read(Path(file.name), planned)
    return findings.counts, "\n".join(shown)


def reports():
    """a report counts once and is shown with its stack, also if it comes in pieces"""
    counts, shown = read(
        "==7==ERROR: Address",
        f"Sanitizer: heap-use-after-free\n{DATE}[INFO] other\n",
        "    #0 0x1 in on_read\nSUMMARY: AddressSanitizer: heap-use-after-free\n",
    )
    same(counts, {"reports": 1})
    assert "#0 0x1 in on_read" in shown, shown
    same(read("WARNING: ThreadSanitizer: data race\n")[0], {"reports": 1})
    same(read("a.c:1:2: runtime error: signed integer overflow\n")[0], {"reports": 1})


def deaths():
    """a kill excuses one death, of that daemon and by that signal"""
    same(read(DIED % ("dnsd", 9), dnsd=1), ({}, ""))
    same(read(DIED % ("dnsd", 9) * 2, dnsd=1)[0], {"deaths": 1})
    same(read(DIED % ("dnsd", 11), dnsd=1)[0], {"deaths": 1})
    same(read(DIED % ("httpd", 9), dnsd=1)[0], {"deaths": 1})


def supervised():
    """under supervisord, only a restart and a planned kill are no deaths"""
    same(read(EXITED % "exit status 0", EXITED % "exit status 66"), ({}, ""))
    same(read(EXITED % "terminated by SIGKILL", dnsd=1), ({}, ""))
    same(read(EXITED % "exit status 1", EXITED % "terminated by SIGSYS")[0], {"deaths": 2})


def has_left():
    """gossipd may exit after a leave, but only while supervisord stops"""
    stopping = "2027-01-02 22:00:00,000 WARN received SIGTERM indicating exit request\n"
    started = "2027-01-02 22:00:00,000 INFO supervisord started with pid 7\n"
    left = "2027-01-02 22:00:00,000 INFO exited: gossipd (exit status 64; expected)\n"
    same(read(stopping, left), ({}, ""))
    same(read(left, stopping, started, left)[0], {"deaths": 2})
    same(
        read(stopping, left.replace("gossipd", "dnsd"), left.replace("64", "65"))[0], {"deaths": 2}
    )


with Tap() as tap:
    for case in reports, deaths, supervised, has_left:
        tap.test(case.__doc__, case)
