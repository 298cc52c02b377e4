"""A client agent that is only asked for a name, for chaos.py.

Nothing else tells such a client that the cluster has moved on, so it depends on its server
to say when it is behind. The address of a service counts up with each write.
"""

import json
import threading
import time

from harness.lookups import NOERROR, lookup
from harness.waits import wait_for

LATE = 8  # seconds; the 3 that are promised, and room for a busy machine


class Names(threading.Thread):
    def __init__(self, client, servers):
        super().__init__(daemon=True)
        self.client, self.servers, self.going = client, servers, True
        self.count, self.seen, self.delays = 0, [], []

    def write(self):
        """A failed write may be done later, so each attempt has an index to compare and set."""

        def attempt(server):
            found = server.get("/v1/catalog/node/beacon?consistent", timeout=2)
            node = {"Node": "beacon", "Address": f"198.18.{self.count // 256}.{self.count % 256}"}
            node["ModifyIndex"] = found["Node"]["ModifyIndex"] if found else 0
            service = {"Node": "beacon", "Service": {"ID": "beacon", "Service": "beacon"}}
            steps = [
                {"Node": {"Verb": "cas", "Node": node}},
                {"Service": {"Verb": "set", **service}},
            ]
            return server.put("/v1/txn", json.dumps(steps), timeout=2)

        self.count += 1
        wait_for("the next address", lambda: any(map(attempt, self.servers)))

    def resolve(self):
        """Returns the number of the client's address, or None."""
        code, addresses = lookup(self.client, "beacon")
        if code != NOERROR or not addresses:
            return None
        high, low = map(int, addresses[0].split(".")[2:])
        return high * 256 + low

    def run(self):
        while self.going:
            if number := self.resolve():
                self.seen.append((number, self.count))
            time.sleep(0.1)

    def follows(self, what):
        """Write the next address, and wait until the client has it."""
        self.write()
        written = time.monotonic()
        wait_for(
            f"{self.client.name} resolves the new address {what}",
            lambda: self.seen and self.seen[-1][0] == self.count,
            LATE,
        )
        self.delays.append(time.monotonic() - written)

    def check(self):
        numbers = [number for number, _ in self.seen]
        assert all(number <= most for number, most in self.seen), "an address was never written"
        assert numbers == sorted(numbers), "an address has gone back"
        assert numbers, "no name was resolved"
        most = max(self.delays, default=0)
        return f"{len(numbers)} names resolved, the slowest change after {most:.1f} s"
