#!/usr/bin/env python3
"""Tests the verdicts of harness/probe_ledger.py on made-up timelines. No agent runs."""

from harness.probe_ledger import Ledger, Probe, Status
from harness.tap import Tap

WELL = "No fault found. Checked this agent."
LOCK, DNS = Probe("lock", "c1"), Probe("dns", "c1", "c2")


def flapping(second):
    return second % 30 < 18


def violations(probe, fails, text=None, agent="s1", signs=("c1",)):
    """Returns the promises that 80 s break. With the text of a status, the probe is excused."""
    second = 0
    ledger = Ledger(lambda _: None, lambda: second)
    if text is None:
        ledger.end_excuses()
    ledger.signs = frozenset(signs)
    for second in range(80):
        ledger.record(probe, second, "an error" if fails(second) else None)
        if text is not None:
            ledger.hear(Status(second, second, agent, agent[0] == "s", text, ledger.signs))
    return {int(one.split()[1][0]) for one in ledger.violations}


def a_success_forgets_no_failure():
    assert violations(LOCK, flapping) == {3}
    assert violations(LOCK, lambda second: second % 2) == {3}
    assert violations(DNS, flapping) == {2}
    assert violations(LOCK, flapping, WELL) == {4}


def short_failures_pass():
    assert not violations(LOCK, lambda second: second < 30)
    assert not violations(LOCK, lambda second: second % 45 < 12, WELL)
    assert not violations(DNS, lambda second: second % 6)


def status_must_name_the_faulty_machine():
    assert not violations(LOCK, flapping, "* c1 keeps failing and recovering")
    assert not violations(LOCK, flapping, "Failed nodes: c2, c1")
    assert violations(LOCK, flapping, "Failed nodes: c10") == {4}
    for text in "* s2 has a slow disk\n  Look at c1.", "! c10 reports faults", "! s1 lags":
        assert violations(LOCK, flapping, text) == {4}
        assert not violations(LOCK, flapping, text, signs=())


def a_client_must_tell_of_its_own_probes():
    for text in WELL, "* Failing instances of a service":
        assert violations(LOCK, flapping, text, "c1") == {4}
    assert not violations(LOCK, flapping, "! No leader", "c1", ["s1", "s2"])
    assert not violations(LOCK, flapping, WELL, "c2")


with Tap() as tap:
    for case in (
        a_success_forgets_no_failure,
        short_failures_pass,
        status_must_name_the_faulty_machine,
        a_client_must_tell_of_its_own_probes,
    ):
        tap.test(case.__name__.replace("_", " "), case)
