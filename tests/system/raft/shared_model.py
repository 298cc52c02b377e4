"""Instances that belong to the cluster (docs/use/shared-services.md), for chaos.py.

Applications register, send heartbeats and deregister, each time through a random server. No ID
is used again. A request without a good answer may still be carried out at any later time. So
after such a registration, an instance may be there or not, but never twice.

Each instance has a TTL that outlasts the run, and a TCP check of a port of this program.
"""

import collections
import contextlib
import json
import random
import socket
import threading
import time

from harness import network
from harness.waits import Unanswered, wait_for

NODE, SERVICE = "shared-services", "app"
ADDRESS, PORT = network.Routed.GATE, 8080
TIMEOUTS = (1, 1, 12)  # one for each application; most give up soon, and ask another server
LIVE_MAX = 8  # instances of one application


def registration(name):
    checks = [
        {"CheckID": f"{name}:ttl", "TTL": "24h"},
        {"CheckID": f"{name}:tcp", "TCP": f"{network.host(ADDRESS)}:{PORT}", "Interval": "2s"},
    ]
    return json.dumps({"ID": name, "Name": SERVICE, "Address": ADDRESS, "Checks": checks})


class Port:
    """Accepts connections until it is closed."""

    def __init__(self):
        self.socket = socket.create_server((ADDRESS, PORT), family=network.family_of(ADDRESS))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                self.socket.accept()[0].close()

    def close(self):
        self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()


class Application(threading.Thread):
    def __init__(self, number, servers, seed):
        super().__init__(daemon=True, name=f"app{number}")
        self.rng, self.going = random.Random(f"{seed} {self.name}"), True
        self.servers, self.timeout = servers, TIMEOUTS[number]
        self.live, self.gone = [], set()  # by acknowledged requests
        self.leaving = set()  # after a deregistration of unknown outcome
        self.unsure = set()  # after a registration of unknown outcome
        self.count, self.beats, self.faults = 0, 0, []

    def put(self, name, path, body=None):
        """Returns whether the request was acknowledged. No server may deny a live instance."""
        server = self.rng.choice(self.servers)
        try:
            answer = server.ask("PUT", "/v1/agent/" + path, body, self.timeout)
        except Unanswered:
            return False
        is_denied = answer.status == 404 or b"does not have associated TTL" in answer.body
        if is_denied and name in self.live:
            self.faults.append(f"{server.name} answered {path} with {answer.body!r}")
        return answer.status == 200 or (is_denied and name in self.leaving)

    def register(self, name):
        if not self.put(name, "service/register", registration(name)):
            self.unsure.add(name)
        if name not in self.live and name not in self.unsure:
            self.live.append(name)

    def deregister(self, name):
        is_done = self.put(name, "service/deregister/" + name)
        if name in self.live:
            self.live.remove(name)
        self.leaving.discard(name)
        (self.gone if is_done else self.leaving).add(name)

    def act(self):
        luck, name = self.rng.random(), self.live and self.rng.choice(self.live)
        if self.leaving and luck < 0.2:
            self.deregister(min(self.leaving))
        elif not name or (luck < 0.3 and len(self.live) < LIVE_MAX):
            self.count += 1
            self.register(f"{self.name}-{self.count}")
        elif luck < 0.4:
            self.deregister(name)
        elif luck < 0.5:
            self.register(name)
        else:
            verb = self.rng.choice(("pass", "pass", "warn", "fail"))
            self.beats += self.put(name, f"check/{verb}/{name}:ttl")

    def run(self):
        while self.going:
            self.act()
            time.sleep(self.rng.uniform(0, 0.2))


class Model:
    def __init__(self, servers, seed):
        self.servers, self.rng, self.port = servers, random.Random(f"{seed} shared"), Port()
        self.threads = [Application(number, servers, seed) for number in range(len(TIMEOUTS))]
        wait_for("sharing is on", lambda: servers[0].get("/v1/catalog/node/" + NODE))

    def all(self, member):
        return {name for one in self.threads for name in getattr(one, member)}

    def check_instances(self):
        path = f"/v1/catalog/service/{SERVICE}?consistent"
        rows = wait_for("the instances", lambda: self.servers[0].get(path))
        counts = collections.Counter(row["ServiceID"] for row in rows)
        wrong = {
            "are lost": self.all("live") - counts.keys(),
            "have returned": (self.all("gone") - self.all("unsure")) & counts.keys(),
            "are doubled": {name for name, count in counts.items() if count > 1},
            "belong to one server": {row["ServiceID"] for row in rows if NODE not in row["Node"]},
        }
        found = [f"instances {how}: {sorted(names)[:10]}" for how, names in wrong.items() if names]
        found += sorted(self.all("faults"))[:5]
        assert not found, "\n".join(found)

    def wait_for_status(self, kind, status):
        wanted = {f"{name}:{kind}" for name in self.all("live")}

        def has_all(server):
            checks = server.get("/v1/agent/checks")
            return wanted <= {name for name, one in checks.items() if one["Status"] == status}

        for server in self.servers:
            wait_for(f"each {kind} check is {status} at {server.name}", lambda s=server: has_all(s))

    def check_statuses(self):
        for verb, status in (("fail", "critical"), ("pass", "passing")):
            for name in sorted(self.all("live")):
                path = f"/v1/agent/check/{verb}/{name}:ttl"
                wait_for(path, lambda path=path: self.rng.choice(self.servers).put(path))
            self.wait_for_status("ttl", status)
        self.wait_for_status("tcp", "passing")
        self.port.close()
        self.wait_for_status("tcp", "critical")
        self.port = Port()
        self.wait_for_status("tcp", "passing")

    def check(self):
        """The instances come last, so that requests which were held up have arrived."""
        live, gone, unsure = (len(self.all(member)) for member in ("live", "gone", "unsure"))
        beats = sum(one.beats for one in self.threads)
        assert live and gone and beats, "hardly any request about an instance was acknowledged"
        try:
            self.check_statuses()
        finally:
            self.check_instances()
        return (
            f"shared instances: {live} live, {gone} deregistered, {unsure} of unknown outcome; "
            f"{beats} heartbeats"
        )
