"""The clusters of via.py and crowd.py, their data, and changes that go on beside a load.

A secure cluster has a gossip key, verifies TLS in both directions, and denies by default.
Agents, DNS and the application have a token each. The application speaks plain HTTP, since
its agent is on the same machine.
"""

import contextlib
import itertools
import json
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import wake
from acl import MASTER, SECRET

from harness.agents import Cluster, Http
from harness.https_client import certificates
from harness.network import Loopback, reserve
from harness.programs import OURS
from harness.waits import Unanswered, wait_for

PROGRAMS = os.path.join(os.path.dirname(OURS), "tests", "bench")
AGENT, DNS, APPLICATION = (SECRET % (10**9 + n) for n in range(3))
TOKENS = {
    "agent": (AGENT, 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }'),
    "dns": (DNS, 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'),
    "application": (
        APPLICATION,
        'node_prefix "" { policy = "read" } service_prefix "web" { policy = "read" } '
        'key_prefix "bench/" { policy = "write" }',
    ),
}
GOSSIP_KEY = "cg8StVXbQJ0gPvMd9o7yrg=="
CHANGES_PER_SECOND = 100
WRITERS = 4
SERIAL = itertools.count(1)


def secure_settings(folder, role):
    tokens = {"master": MASTER, "agent": MASTER}
    if role == "client":
        tokens = {"agent": AGENT, "default": DNS}
    return {
        "encrypt": GOSSIP_KEY,
        "ca_file": f"{folder}/ca.pem",
        "cert_file": f"{folder}/{role}.pem",
        "key_file": f"{folder}/{role}-key.pem",
        "verify_incoming": True,
        "verify_outgoing": True,
        "verify_server_hostname": True,
        "primary_datacenter": "dc1",
        "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
    }


def instance(service, number, mark="1"):
    """Returns the write that registers an instance, on a node of its own."""
    name = f"{service}-{number}"
    return "/v1/catalog/register", {
        "Node": f"node{number}",
        "Address": f"10.60.{number // 250}.{number % 250}",
        "Service": {
            "ID": name,
            "Service": service,
            "Tags": ["v1", "blue"],
            "Port": 8000 + number,
            "Meta": {"m": mark},
        },
        "Check": {
            "Name": f"{service} alive",
            "CheckID": name,
            "Status": "passing",
            "ServiceID": name,
        },
    }


def instances(service, count):
    return [instance(service, number) for number in range(count)]


def key(number, mark=""):
    """Returns the write of a key; as JSON its value has 100 bytes."""
    return f"/v1/kv/bench/{number}", mark.rjust(98, "v")


def new_mark():
    return f"mark{next(SERIAL)}."


class Processes:
    """The processes of some agents, looked up once."""

    def __init__(self, agents):
        self.pids = [pid for agent in agents for pid in agent.pids()]

    def cpu_seconds(self):
        return wake.cpu_ns(self) / 1e9


class BenchCluster(Cluster):
    def __init__(self, kind, servers, clients, is_secure):
        settings = {"performance": {"raft_multiplier": 1 if servers == 1 else 2}}
        super().__init__(kind, Loopback(reserve()), servers, clients, settings=settings)
        self.is_secure, self.head = is_secure, None
        if is_secure:
            certificates(self.folder)
            for role, agents in (("server", self.servers), ("client", self.clients)):
                path = os.path.join(self.folder, role + ".json")
                with open(path, "w") as file:
                    json.dump(secure_settings(self.folder, role), file)
                for agent in agents:
                    agent.flags.append("-config-file=" + path)

    def path(self, path, token):
        return path + "?&"["?" in path] + "token=" + token if self.is_secure else path

    def write(self, http, path, body):
        try:
            answer = http.ask("PUT", self.path(path, MASTER), json.dumps(body).encode())
        except Unanswered as error:
            raise AssertionError(f"PUT {path}: {error}") from None
        assert answer.status == 200, f"PUT {path}: {answer.body.decode()}"

    def connect(self):
        return contextlib.closing(Http(self.head.address, 60))

    def fill(self, writes):
        def part(first):
            with self.connect() as http:
                for write in writes[first::WRITERS]:
                    self.write(http, *write)

        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(part, range(WRITERS)))

    def tokens_make(self):
        for name, (secret, rules) in TOKENS.items():
            policy = self.path("/v1/acl/policy", MASTER), json.dumps({"Name": name, "Rules": rules})
            wait_for("a new policy", lambda policy=policy: self.head.put(*policy), 60)
            self.fill([("/v1/acl/token", {"SecretID": secret, "Policies": [{"Name": name}]})])

    def wait_for_client(self, client):
        path = self.path("/v1/kv/bench/ready?stale", APPLICATION)
        wait_for(f"a read through {client.name}", lambda: client.get(path), 60)

    def set_up(self, writes):
        for server in self.servers:
            server.start()
        self.head = self.wait_for_leader()
        if self.is_secure:
            self.tokens_make()
        self.fill([*writes, key("ready")])
        for client in self.clients:
            client.start()
        for client in self.clients:
            self.wait_for_client(client)

    @contextlib.contextmanager
    def changing(self, change):
        """Send change(mark) to the leader at a steady rate; yields the list of marks written."""
        over, marks, begun = threading.Event(), [], time.monotonic()

        def part(first):
            with self.connect() as http:
                for number in itertools.count(first, WRITERS):
                    if over.wait(begun + number / CHANGES_PER_SECOND - time.monotonic()):
                        return
                    self.write(http, *change(mark := new_mark()))
                    marks.append(mark)

        with ThreadPoolExecutor(WRITERS) as pool:
            parts = pool.map(part, range(WRITERS if change else 0))
            try:
                yield marks
            finally:
                over.set()
            list(parts)


@contextlib.contextmanager
def staged(kinds, servers, clients, is_secure, writes):
    """Yields a running cluster for each kind; they start at the same time."""
    with contextlib.ExitStack() as held:
        stages = [BenchCluster(kind, servers, clients, is_secure) for kind in kinds]
        for stage in stages:
            held.callback(stage.end)
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda stage: stage.set_up(writes), stages))
        yield stages
