"""The life of the cluster in migrate_test.py, besides the load of harness/users.py."""

import itertools
import os
import time
from concurrent.futures import ThreadPoolExecutor

from harness import acls, api
from harness.acls import MASTER, manage
from harness.background import Loop
from harness.comparisons import same
from harness.waits import soon

TRANSACTION_MAX = 64  # operations, in Consul 1.14.3


def fill(server, count):
    """Write so many keys, each with 400 bytes of text."""

    def write(first):
        numbers = range(first, min(first + TRANSACTION_MAX, count))
        batch = [api.key_set(f"data/{n}", os.urandom(200).hex().encode()) for n in numbers]
        manage(server, "PUT", "txn", batch)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(write, range(0, count, TRANSACTION_MAX)))


def forgive(loop):
    """Forget the failures of a loop, up to the end of its present step."""
    count = loop.count
    soon(lambda: loop.count > count, True)
    loop.failures.clear()


class Mortals(Loop):
    """Creates an object each second, which the leader ends after `life` seconds or more."""

    def __init__(self, name, agent, life):
        self.agent, self.life, self.born = agent, life, {}
        super().__init__(name, self.add, 1)

    def add(self):
        begun = time.monotonic()
        self.born[self.create()] = begun

    def check_kept(self, server):
        """The young ones are at this server."""
        born, found = dict(self.born), self.listed(server)
        same({one for one in born if born[one] + self.life > time.monotonic()} - found, set())

    def wait_for_an_end(self, server):
        """Wait until the oldest that this server has is gone."""
        born = dict(self.born)
        oldest = min(self.listed(server) & set(born), key=born.get)
        soon(lambda: oldest in self.listed(server), False, 3 * self.life + 30)


class Tokens(Mortals):
    def __init__(self, agent):
        super().__init__("expiring tokens", agent, 60)  # the least that Consul allows

    def create(self):
        return acls.token(self.agent, ExpirationTTL=f"{self.life}s")["AccessorID"]

    def listed(self, server):
        return {token["AccessorID"] for token in manage(server, "GET", "acl/tokens?consistent")}


class Sessions(Mortals):
    """Each locks a key, which its end releases or deletes."""

    def __init__(self, agent):
        self.behaviors = itertools.cycle(("release", "delete"))
        super().__init__("ending sessions", agent, 10)

    def create(self):
        wish = {"TTL": f"{self.life}s", "Behavior": next(self.behaviors)}
        session = manage(self.agent, "PUT", "session/create", wish)["ID"]
        # A long pause can end the session before it has the lock.
        got = acls.outcome(self.agent, MASTER, f"kv/brief/{session}?acquire={session}", "PUT")
        assert got == "ok" or "invalid session" in got, got
        return session

    def listed(self, server):
        return {session["ID"] for session in manage(server, "GET", "session/list?consistent")}


class Flapper(Loop):
    """Has a service whose check passes for a second, and then fails for a second."""

    def __init__(self, agent):
        self.agent = agent
        check = {"CheckID": "flap", "Name": "flap", "TTL": "1s"}
        manage(agent, "PUT", "agent/service/register", {"Name": "flap", "Check": check})
        super().__init__("the flapping check at " + agent.name, self.report, 2)

    def report(self):
        manage(self.agent, "PUT", "agent/check/pass/flap")

    def remove(self):
        self.end()
        manage(self.agent, "PUT", "agent/service/deregister/flap")

    def check_seen(self, server):
        for state in "passing", "critical":
            soon(lambda: self.states(server), [state])

    def states(self, server):
        checks = manage(server, "GET", "health/node/" + self.agent.name)
        return [check["Status"] for check in checks if check["CheckID"] == "flap"]
