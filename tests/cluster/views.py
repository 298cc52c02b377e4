"""What the tests of views share: a secured cluster, and ways to look at a client agent."""

import base64
import contextlib
import http.client
import os
import re
import signal
import socket
import struct
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import acls
from acls import MASTER, manage, with_token
from agents import OURS, Answer, Unanswered, wait_for
from federation import same
from settling import settle

NOERROR, SERVFAIL, NXDOMAIN = 0, 2, 3
ANONYMOUS = "00000000-0000-0000-0000-000000000002"
READ_ALL = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
MEASURED = {"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}}
AGENT_MASTER = "6167656e-7400-4000-8000-000000000000"


def resolve(address, name, timeout=20):
    """Return the code and the sorted addresses of an A query; (None, []) without a reply."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    query = struct.pack(">6H", 1, 0x0100, 1, 0, 0, 0) + labels + b"\0\0\1\0\1"
    try:
        with socket.create_connection((address, 8600), timeout) as peer:
            peer.sendall(struct.pack(">H", len(query)) + query)
            with peer.makefile("rb") as stream:
                reply = stream.read(int.from_bytes(stream.read(2), "big"))
    except OSError:
        return None, []
    if len(reply) < len(query):
        return None, []
    found = re.findall(b"(?s)\0\1\0\1.{4}\0\4(.{4})", reply[len(query) :])
    return reply[3] & 15, sorted(map(socket.inet_ntoa, found))


def lookup(agent, service):
    return resolve(agent.address, service + ".service.consul")


def get(agent, path, secret=MASTER):
    return agent.ask_once_up("GET", "/v1/" + with_token(path, secret), None)


def index_of(answer):
    return int(answer.headers["X-Consul-Index"])


def age_of(answer):
    """Return the age of an answer in seconds."""
    return int(answer.headers["X-Consul-LastContact"]) / 1000


def has_leader(answer):
    return answer.headers["X-Consul-KnownLeader"] == "true"


def value(agent, key, mode="stale", secret=MASTER):
    """Return the value of a key, or the status if that is not 200."""
    answer = get(agent, f"kv/{key}?raw&{mode}", secret)
    return answer.body.decode() if answer.status == 200 else answer.status


def put(agent, key, text):
    same(manage(agent, "PUT", "kv/" + key, text), True)


def key_set(key, data):
    """Return an operation of a transaction."""
    return {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(data).decode()}}


def register(agent, service, address, node=None, **fields):
    """Register an instance, by default on a node that only this service has."""
    instance = {"Service": service, "Address": address, **fields}
    body = {"Node": node or "of-" + service, "Address": "192.0.2.1", "Service": instance}
    manage(agent, "PUT", "catalog/register", body)


def metric(agent, name):
    text = get(agent, "agent/metrics?format=prometheus", AGENT_MASTER).body.decode()
    found = re.findall(rf"(?m)^\w*{name}(?:{{.*}})? (\S+)$", text)
    return sum(map(float, found))


def block(pool, agent, path, secret=MASTER):
    """Begin a blocking read at the present index. Returns its future."""
    index = index_of(get(agent, path, secret))
    link = http.client.HTTPConnection(agent.address, 8500, timeout=120)
    link.request("GET", "/v1/" + with_token(f"{path}&index={index}&wait=5m", secret))
    # It has arrived when later calls have been to a server and back.
    for _ in range(3):
        get(agent, "status/peers")

    def finish():
        with contextlib.closing(link):
            answer = link.getresponse()
            return Answer(answer.status, answer.headers, answer.read())

    return pool.submit(finish)


class Stage:
    """Three servers with gossip key, TLS and ACLs. Anybody may read the catalog."""

    def __init__(self, f, multiplier=5, size=3):
        self.f, self.multiplier = f, multiplier
        self.pool = ThreadPoolExecutor(16)
        self.certificates = os.path.join(f.folder, "certificates")
        words = ["tls", "init", "-dir=" + self.certificates, "-client=dc1/c", "-server=dc1/s"]
        subprocess.run([OURS, *words], check=True, capture_output=True)
        self.servers = [
            f.server("ours", f"s{n + 1}", "dc1", size, **self.settings("s")) for n in range(size)
        ]
        self.open_catalog()
        settle(*self.servers, token=MASTER)

    def settings(self, role, **acl):
        stem = os.path.join(self.certificates, "dc1", role, "certs", "agent")
        return {
            **acls.settings({"agent_master": AGENT_MASTER}, **acl),
            **MEASURED,
            "encrypt": "cg8StVXbQJ0gPvMd9o7yrg==",
            "ca_file": stem + "-ca.pem",
            "cert_file": stem + ".pem",
            "key_file": stem + "-key.pem",
            "verify_incoming": True,
            "verify_outgoing": True,
            "verify_server_hostname": True,
            "performance": {"raft_multiplier": self.multiplier, "leave_drain_time": "1s"},
            "autopilot": {"cleanup_dead_servers": False},
        }

    def open_catalog(self):
        self.wait_for_writes(*self.servers)
        policy = acls.policy(self.servers[0], "catalog", READ_ALL)
        manage(self.servers[0], "PUT", "acl/token/" + ANONYMOUS, {"Policies": acls.links(policy)})

    def client(self, name, acl=None, **settings):
        agent = self.f.client("ours", name, "dc1", **self.settings("c", **acl or {}), **settings)
        self.wait_for_writes(agent)
        wait_for(
            f"{name} is in the catalog",
            lambda: (
                get(agent, "health/node/" + name).json()
                and get(agent, "catalog/node/" + name).json()["Node"]["TaggedAddresses"]
            ),
        )
        return agent

    def wait_for_writes(self, *agents):
        for agent in agents:
            path = "/v1/" + with_token("kv/ready", MASTER)
            wait_for(f"a write through {agent.name}", lambda a=agent, p=path: a.put(p, b"1"))

    def leader(self):
        def leading():
            for server in self.servers:
                if server.running() and not server.paused:
                    said = server.get("/v1/" + with_token("agent/self", AGENT_MASTER))
                    if said and said["Stats"]["consul"]["leader"] == "true":
                        return server
            return None

        return wait_for("a leader", leading)

    def follower(self):
        leader = self.leader()
        return next(server for server in self.servers if server is not leader)

    def token(self, name, rules, **fields):
        """Return a new policy, and a token of it that all servers know."""
        policy = acls.policy(self.servers[0], name, rules)
        token = acls.token(self.servers[0], policy, **fields)
        self.settle()
        return policy, token

    def settle(self):
        """Wait until all servers have applied the writes so far."""
        mark = str(time.monotonic())
        put(self.leader(), "settled", mark)
        for server in self.servers:
            acls.soon(lambda s=server: value(s, "settled"), mark)


def is_wanted(case):
    """The program's arguments select cases by the names of their functions."""
    return case.__name__ in sys.argv[1:] or len(sys.argv) == 1


def run(tap, f, cases, *arguments):
    """Run cases, which their docstrings name."""
    for case in cases:
        if is_wanted(case) and not tap.test(case.__doc__, case, *arguments):
            for agent in f.agents:
                tap.note("\n".join(f"{agent.name}: {x}" for x in agent.logged().splitlines()[-6:]))


def status_within(agent, path, seconds, secret=MASTER):
    """Return the status of a read that may hang, or None."""
    try:
        return agent.ask("GET", "/v1/" + with_token(path, secret), timeout=seconds).status
    except Unanswered:
        return None


def restart(agent, name, how=signal.SIGTERM):
    """Have a daemon restarted, and wait for the next."""
    pid = wait_for(f"{name} runs", lambda: agent.daemon(name))
    agent.send_signal(how, [pid])
    wait_for(f"a new {name} on {agent.name}", lambda: agent.daemon(name) not in (pid, None))


def feeder(servers):
    """Return the only server that feeds views."""

    def only():
        found = [server for server in servers if metric(server, "views_fed") > 0]
        return len(found) == 1 and found[0]

    return wait_for("one server feeds", only)
