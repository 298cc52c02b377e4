"""A light load of reads, writes and locks with expiring tokens, and its check for promise 1."""

import base64
import math
import time

from machines import Link

from harness.key_load import Worker
from harness.linearizability import Op, check

WORKERS = 3
PAUSE_S = 0.4


class TimedWorker(Worker):
    """Also records when each key of its own was written, since a restore may take it back."""

    def __init__(self, number, links, seed, pause):
        super().__init__(number, [], seed, ("default", "consistent"), 0, pause)
        self.links, self.times = links, {}

    def write_alone(self):
        begun = time.monotonic()
        super().write_alone()
        self.times[next(reversed(self.alone))] = begun, time.monotonic()


class Writes:
    """`restores` has the times from the start of each backup to the end of its restore."""

    def __init__(self, site, tokens, seed, pause=PAUSE_S):
        self.site, self.restores = site, []

        def link(slot):
            return Link(lambda: site.machines[slot], lambda: tokens.secret, 3)

        slots = range(len(site.machines))
        self.workers = [TimedWorker(n, [*map(link, slots)], seed, pause) for n in range(WORKERS)]

    def start(self):
        for worker in self.workers:
            worker.start()

    def stop(self):
        for worker in self.workers:
            worker.going = False
        for worker in self.workers:
            worker.join(30)

    def answered_count(self):
        """Returns how many writes of shared keys have got an answer."""
        ops = [op for worker in self.workers for op in list(worker.ops)]
        return sum(op.returned is not None and op.kind != "get" for op in ops)

    def is_taken_back(self, begun, ended):
        return any(begun < last and first < ended for first, last in self.restores)

    def history(self):
        """Returns the operations on keys that no restore has touched, with a last read of each."""
        ops = [op for worker in self.workers for op in worker.ops]
        touched = {
            op.key for op in ops if self.is_taken_back(op.invoked, op.returned or op.invoked)
        }
        ops = [op for op in ops if op.key not in touched]
        now, states = time.monotonic(), {}
        for row in self.site.api("GET", "kv/lin/?recurse&consistent"):
            states[row["Key"]] = base64.b64decode(row["Value"]).decode(), row.get("Session") or None
        last = {"invoked": now, "returned": math.nextafter(now, math.inf), "note": "at the end"}
        keys = {op.key for op in ops}
        return ops + [Op("get", key, answer=states.get(key, (None, None)), **last) for key in keys]

    def check(self, ledger):
        stored = set(self.site.api("GET", "kv/alone/?keys&consistent"))
        due = {
            key
            for worker in self.workers
            for key, times in worker.times.items()
            if worker.alone[key] and not self.is_taken_back(*times)
        }
        if lost := sorted(due - stored):
            ledger.violate(1, f"{len(lost)} acknowledged writes are lost: {lost[:10]}")
        ops = self.history()
        for key, verdict in list(check(ops).items())[:3]:
            ledger.violate(1, f"{key} is not linearizable: {verdict.why}")
        answered = sum(op.returned is not None and op.kind != "get" for op in ops)
        assert answered > 10, "hardly anything was written"
        return (
            f"{len(ops)} operations with {answered} answered writes, {len(due)} keys of their own"
        )
