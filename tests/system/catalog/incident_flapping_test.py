#!/usr/bin/env python3
"""1,000 instances of a secured cluster flap, without and with check_damping."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

from harness import acls, network
from harness.supervisors import SupervisedCluster
from harness.tap import Tap
from harness.waits import wait_for
from harness.workload import Connection

INSTANCES = 1000
CALLERS = 20
PACE = 2  # seconds between two changes of a check, on a machine that keeps up
# Without damping every round costs the same, so two are enough. With it, the first changes and
# the ends of holds count too, so the flapping must last for some minutes.
ROUNDS, DAMPED_ROUNDS = 2, 200


class Flapping:
    def __init__(self, tap):
        self.tap, self.stage, self.undamped = tap, SupervisedCluster({}), None

    def each(self, request):
        """Send request(number), which returns a path and a body, for all instances."""

        def send(first):
            connection = Connection(self.stage.client.address, acls.MASTER)
            for number in range(first, INSTANCES, CALLERS):
                connection.call("PUT", *request(number))
            connection.close()

        with ThreadPoolExecutor(CALLERS) as pool:
            list(pool.map(send, range(CALLERS)))

    def count(self, status):
        rows = self.stage.admin.call("GET", "health/checks/flap")
        return sum(row["Status"] == status for row in rows)

    def raft_index(self):
        return int(self.stage.admin.call("GET", "agent/self")["Stats"]["raft"]["last_log_index"])

    def start(self):
        self.stage.start()
        service = {"Name": "flap", "Check": {"TTL": "1h", "Status": "passing"}}
        self.each(lambda n: ("agent/service/register", {"ID": f"f{n}", **service}))
        wait_for("all instances", lambda: self.count("passing") == INSTANCES, 120, 1)

    def flap(self, rounds, name):
        """Returns the entries of the log for each round. The output differs in each."""
        first, begun = self.raft_index(), time.monotonic()
        for turn in range(rounds):
            path = f"agent/check/{('fail', 'pass')[turn % 2]}/service:f%d?note={turn}"
            self.each(lambda n, path=path: (path % n, None))
            if turn in (0, 2, 4):
                wait_for("all fail", lambda: self.count("critical") == INSTANCES, 20, 0.5)
            time.sleep(max(0, begun + (turn + 1) * PACE - time.monotonic()))
        writes, seconds = self.raft_index() - first, time.monotonic() - begun
        self.tap.note(f"figure: {name}: {writes} writes in {rounds} rounds, {seconds:.0f} s")
        return writes / rounds

    def without_damping(self):
        self.undamped = self.flap(ROUNDS, "without damping")
        wait_for("all pass", lambda: self.count("passing") == INSTANCES, every=1)

    def with_damping(self):
        client = self.stage.client
        (client.config / "damping.json").write_text('{"check_damping": "10m"}')
        client.cli("reload")
        damped = self.flap(DAMPED_ROUNDS, "with damping")
        assert damped <= self.undamped / 10, f"{damped:.0f} a round, against {self.undamped:.0f}"
        assert "it is flapping" in " ".join(client.cli("why", "flap", check=False).stdout.split())


def main():
    network.private()
    os.umask(0o022)
    with Tap() as tap:
        flapping = Flapping(tap)
        try:
            if tap.test("a secured cluster has 1,000 instances", flapping.start):
                tap.test("without damping each change is written", flapping.without_damping)
                tap.test("with damping the writes fall to a tenth", flapping.with_damping)
        finally:
            flapping.stage.end(None)


if __name__ == "__main__":
    main()
