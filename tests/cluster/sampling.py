"""Repeats requests in the background while a test breaks things, and judges every answer."""

import collections
import contextlib
import threading
import time

from waiting import TRANSIENT, wait_for


class Repeater:
    """Calls each of its functions again and again, in a thread of its own, until close()."""

    def __init__(self, pause):
        self.pause, self.ended, self.threads = pause, threading.Event(), []

    def repeat(self, function):
        def loop():
            while not self.ended.wait(self.pause):
                with contextlib.suppress(*TRANSIENT):
                    function()

        self.threads.append(threading.Thread(target=loop, daemon=True))
        self.threads[-1].start()

    def close(self):
        self.ended.set()


class Watcher(Repeater):
    """Notes each answer that lacks something. An error is no answer, and is only counted."""

    def __init__(self, pause):
        super().__init__(pause)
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

        self.repeat(sample)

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
