"""Repeats requests in the background while a test breaks things, and judges every answer."""

import collections
import contextlib
import time

from harness.background import Repeater
from harness.waits import TRANSIENT, wait_for


class AnswerSampler(Repeater):
    """Notes each answer that lacks something. An error is no answer, and is only counted."""

    def __init__(self, pause):
        super().__init__()
        self.pause = pause
        self.answers, self.errors = collections.Counter(), collections.Counter()
        self.gaps = []

    def watch(self, name, read, wanted):
        """read() returns what an answer lists, or raises an error of waiting.TRANSIENT."""

        def sample():
            try:
                lacking = set(wanted) - set(read())
            except TRANSIENT:
                self.errors[name] += 1
                return
            if lacking:
                self.gaps.append(f"{time.strftime('%X')} {name} lacks {sorted(lacking)}")
            self.answers[name] += 1

        self.repeat(self.pause, sample)

    def accompany(self, pause, function):
        """Also repeat a function that is not judged, such as a heartbeat, through all outages."""

        def attempt():
            with contextlib.suppress(*TRANSIENT):
                function()

        self.repeat(pause, attempt)

    def check(self, names):
        """Wait for new answers to these reads, and fail if any answer so far has had a gap."""
        before = self.answers.copy()
        wait_for(
            "further answers",
            lambda: self.gaps or all(self.answers[name] > before[name] + 1 for name in names),
        )
        assert not self.gaps, "\n".join([self.summary(), *self.gaps[:10]])

    def summary(self):
        answers, errors = self.answers.total(), self.errors.total()
        return f"{len(self.gaps)} of {answers} answers have a gap; {errors} requests have failed"
