"""How tests wait for a condition, and which errors a wait outlasts."""

import sys
import time

# Seconds for which a wait lasts, unless the time is what the test is about.
LIMIT = 90
# The runner prints a wait that succeeds later than this, so that LIMIT hides no delay.
REMARKABLE = 30


class Unanswered(Exception):
    """A request got no answer. `sent` says whether it may have arrived."""

    def __init__(self, why, sent):
        super().__init__(why)
        self.sent = sent


class NotYet(AssertionError):
    """A check has failed in a way that may pass, such as by the status of an answer."""


# Any other error ends a wait at once, so a polled function can assert what must always hold.
TRANSIENT = (NotYet, Unanswered, ConnectionError)


class FailedRead:
    """Stands for the result of a read that got an error, or no answer.

    It is false, so a wait goes on. It equals neither None nor another failure, and looking
    into it raises its cause."""

    def __init__(self, cause):
        self.cause = cause

    def __bool__(self):
        return False

    def __repr__(self):
        return f"<{self.cause}>"

    def fail(self, *_):
        raise NotYet(self.cause)

    __getitem__ = __iter__ = __contains__ = __len__ = get = items = keys = values = fail


def wait_for(what, test, limit=None, every=None):
    """Poll until test() returns something true, and return that.

    A wait that fails reports the last result or transient error. The pauses grow with the time
    waited, so that a long wait costs little. A test that measures a time gives a fixed pause
    as `every`."""
    begun, seconds = time.monotonic(), LIMIT if limit is None else limit
    while True:
        try:
            got = test()
        except TRANSIENT as error:
            got = FailedRead(str(error))
        waited = time.monotonic() - begun
        if got:
            if limit is None and waited > REMARKABLE:
                sys.stderr.write(f"# figure: waited {waited:.0f} s for {what!r:.100}\n")
            return got
        if waited > seconds:
            raise AssertionError(f"not within {seconds:g} s: {what}; the last try gave {got!r}")
        time.sleep(min(max(0.05, waited / 10), 0.3) if every is None else every)


def soon(get, wanted, limit=None):
    """Wait until get() returns what is wanted."""

    def is_so():
        got = get()
        if got != wanted:
            raise NotYet(repr(got))
        return True

    wait_for(f"the result {wanted!r}", is_so, limit)
