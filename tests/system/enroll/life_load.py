"""The application of life_test.py, which writes, reads and asks DNS through its own agent."""

import ctypes
import http.client
import itertools
import socket
import threading
import time
from typing import NamedTuple

from harness.waits import wait_for

PATIENCE = 15  # seconds for an answer. No request is sent twice.
PAUSE = 0.1
QUESTION = b"\0\1\1\0\0\1\0\0\0\0\0\0\4shop\7service\6consul\0\0\1\0\1"


class Outcome(NamedTuple):
    number: int
    begun: float
    ended: float
    fault: str | None


class Load:
    """Has a thread for each kind of request, in the network of the machine."""

    def __init__(self, machine, token):
        self.machine, self.token, self.has_ended = machine, token, threading.Event()
        self.outcomes = {"writes": [], "reads": [], "DNS": []}
        for ask, outcomes in zip(
            (self.write, self.read, self.resolve), self.outcomes.values(), strict=True
        ):
            threading.Thread(target=self.repeat, args=(ask, outcomes), daemon=True).start()

    def http(self, method, path, wanted):
        agent = http.client.HTTPConnection("127.0.0.1", 8500, timeout=PATIENCE)
        try:
            agent.request(method, "/v1/kv/shop/" + path, headers={"X-Consul-Token": self.token})
            answer = agent.getresponse()
            body = answer.read().decode().strip()
        finally:
            agent.close()
        return None if (answer.status, body) == (200, wanted) else f"{answer.status} {body}"

    def write(self, number):
        return self.http("PUT", f"orders/{number}", "true")

    def read(self, _):
        return self.http("GET", "color?raw", "blue")

    def resolve(self, _):
        with socket.socket(type=socket.SOCK_DGRAM) as agent:
            agent.settimeout(PATIENCE)
            agent.connect(("127.0.0.1", 8600))
            agent.send(QUESTION)
            answer = agent.recv(512)
        is_right = socket.inet_aton(self.machine.address) in answer[len(QUESTION) :]
        return None if is_right else f"no address, and the code {answer[3] & 15}"

    def repeat(self, ask, outcomes):
        with open(f"/proc/{self.machine.first}/ns/net") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0, "cannot enter its network"
        for number in itertools.count():
            begun = time.monotonic()
            try:
                fault = ask(number)
            except (OSError, http.client.HTTPException) as error:
                fault = repr(error)
            outcomes.append(Outcome(number, begun, time.monotonic(), fault))
            if self.has_ended.wait(PAUSE):
                return

    def await_answers(self):
        """Wait until a request of each kind has begun after this call, and has succeeded."""
        now = time.monotonic()

        def lacking():
            latest = {kind: one[-1] if one else None for kind, one in self.outcomes.items()}
            return {k: one for k, one in latest.items() if not one or one.fault or one.begun < now}

        try:
            wait_for("", lambda: not lacking())
        except AssertionError:
            raise AssertionError(f"the application gets no answer: {lacking()}") from None

    def since(self, begun):
        """Returns a summary of the requests that have ended since then, and the failures."""
        parts, faults = [], []
        for kind, outcomes in self.outcomes.items():
            mine = [one for one in outcomes if one.ended > begun]
            failed = [f"{kind} at {o.begun - begun:.1f} s: {o.fault}" for o in mine if o.fault]
            times = [begun, *(one.ended for one in mine if not one.fault)]
            pause = max(later - earlier for earlier, later in itertools.pairwise(times))
            parts.append(f"{kind} {len(failed)} of {len(mine)} failed, pause {pause:.1f} s")
            faults += failed
        return "; ".join(parts), faults

    def acknowledged(self):
        return [one for one in self.outcomes["writes"] if not one.fault]
