"""Simulated users, which work at an agent in the background while a test disturbs it."""

import itertools
import time

from harness import api
from harness.acls import MASTER, manage, with_token
from harness.agents import Http
from harness.background import REST, Loop
from harness.comparisons import same
from harness.waits import wait_for


class KeyWriter(Loop):
    """Writes new keys through an agent, and reads each back at once."""

    def __init__(self, agent, rest=REST, prefix="load"):
        self.agent, self.link, self.acknowledged = agent, Http(agent.address, 60), set()
        self.prefix = prefix
        self.keys = (f"{prefix}/{agent.name}/{n}" for n in itertools.count())
        super().__init__("the writer at " + agent.name, self.write, rest)

    def write(self):
        key = next(self.keys)
        path = "/v1/" + with_token("kv/" + key, MASTER)
        same(self.link.ask("PUT", path, "1").body.strip(), b"true")
        self.acknowledged.add(key)
        same(self.link.ask("GET", path + "&raw").body, b"1")

    def check_kept(self, server):
        self.check()
        wanted = set(self.acknowledged)
        same(wanted - set(manage(server, "GET", f"kv/{self.prefix}/?keys&consistent")), set())


class TolerantWriter(KeyWriter):
    """Writes new keys where a write may fail, and sends none twice.

    `refused` counts the failed writes, and `gap` is the longest time between two good ones."""

    def __init__(self, agent, rest=REST, prefix="load", dc=None, secret=MASTER):
        self.dc, self.query = dc, with_token(f"?dc={dc}" if dc else "", secret)
        self.refused, self.last, self.gap = 0, time.monotonic(), 0.0
        super().__init__(agent, rest, prefix)

    def write(self):
        key = next(self.keys)
        if not self.agent.put(f"/v1/kv/{key}{self.query}", key, timeout=40):
            self.refused += 1
            return
        self.acknowledged.add(key)
        self.gap, self.last = max(self.gap, time.monotonic() - self.last), time.monotonic()

    def wait_for_writes(self, count=1, limit=None):
        wanted = len(self.acknowledged) + count
        what = f"writes through {self.agent.name} to {self.dc or 'its datacenter'}"
        wait_for(what, lambda: len(self.acknowledged) >= wanted, limit)


class Lock:
    """A lock whose session belongs to the agent's node."""

    def __init__(self, agent, **fields):
        self.agent = agent
        self.session = manage(agent, "PUT", "session/create", fields)["ID"]
        same(manage(agent, "PUT", "kv/lock?acquire=" + self.session, "mine"), True)

    def renew(self):
        manage(self.agent, "PUT", "session/renew/" + self.session)
        (key,) = manage(self.agent, "GET", "kv/lock")
        same((key.get("Session"), key["LockIndex"]), (self.session, 1))


class BlockingReader(Loop):
    """Follows a path by blocking reads, whose index must not fall."""

    def __init__(self, agent, path):
        self.agent, self.path, self.index = agent, path, 1
        super().__init__("the watcher of " + path, self.read)

    def read(self):
        answer = api.get(self.agent, f"{self.path}&index={self.index}&wait=2s")
        same(answer.status, 200)
        before, self.index = self.index, api.index_of(answer)
        assert self.index >= before, f"the index fell from {before} to {self.index}"
