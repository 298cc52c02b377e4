"""The rows `crowd` and `crowd-secure` of bench.py: one server feeds simulated client agents.

Each agent (crowd.c) follows 20 of 200 services with 10 instances each; one service is followed
by all. With -secure it has TLS and a token of its own, for its node and for discovery. There is
no gossip, and Consul has no such protocol.

The columns are two numbers of agents, so a ratio of 1 for each agent means linear cost. CPU and
memory are the server's, without the kernel's memory for sockets. An agent would leave a server
whose heartbeat is late; these only count it.
"""

import collections
import contextlib
import os
import select
import subprocess
import time

import wake
from acl import MASTER, SECRET
from bench_cluster import PROGRAMS, Processes, instance, instances, new_mark, staged
from cluster import guarded

ROWS = ["crowd", "crowd-secure"]
SERVICES = 200
INSTANCES = 10
VIEWS = 20
IDLE_SECONDS = 4  # two heartbeats
PATIENCE = 120
# What a command took: seconds until the last agent was done, CPU seconds of the server and of the
# simulator until both were at rest again, and the counts of crowd.c.
Cost = collections.namedtuple("Cost", "seconds cpu own_cpu bytes wholes deltas lost late")


class Crowd:
    def __init__(self, stage, process, count):
        self.stage, self.process, self.count = stage, process, count
        self.server, self.totals = Processes(stage.servers), [0] * 5
        self.pids = [process.pid]

    def cpu_seconds(self):
        return self.server.cpu_seconds(), wake.cpu_ns(self) / 1e9

    def rest(self):
        """Wait until the server has little but heartbeats to answer."""
        for _ in range(PATIENCE * 10):
            before = self.server.cpu_seconds()
            time.sleep(0.1)
            if self.server.cpu_seconds() - before < 0.005 + self.count * 5e-6:
                return
        raise AssertionError("the server stays busy")

    def run(self, command, act=lambda: None):
        before, begun = self.cpu_seconds(), time.monotonic()
        self.process.stdin.write(command.encode() + b"\n")
        act()
        is_done = select.select([self.process.stdout], [], [], PATIENCE)[0]
        assert is_done, f"`{command}` is not done within {PATIENCE} s"
        line, seconds = self.process.stdout.readline(), time.monotonic() - begun
        assert line, "the simulated agents have ended"
        old, self.totals = self.totals, [int(word) for word in line.split()]
        self.rest()
        counts = (new - was for new, was in zip(self.totals, old, strict=True))
        cpu = (new - was for new, was in zip(self.cpu_seconds(), before, strict=True))
        return Cost(seconds, *cpu, *counts)

    def connect(self):
        return self.run("connect")

    def change(self):
        with self.stage.connect() as http:
            answer = http.ask("GET", self.stage.path("/v1/health/service/web0", MASTER))
            write = instance("web0", 0, new_mark())
            command = "await " + answer.headers["X-Consul-Index"]
            return self.run(command, lambda: self.stage.write(http, *write))


def agent_token(number):
    return "/v1/acl/token", {
        "SecretID": SECRET % number,
        "Policies": [{"Name": "dns"}],
        "NodeIdentities": [{"NodeName": f"agent{number}", "Datacenter": "dc1"}],
    }


@contextlib.contextmanager
def gathered(count, is_secure, services=SERVICES, clients=0):
    """Yields a crowd that has yet to connect to its new server, which has real `clients` too."""
    writes = [write for n in range(services) for write in instances(f"web{n}", INSTANCES)]
    writes += [agent_token(number) for number in range(count if is_secure else 0)]
    with staged(["ours"], 1, clients, is_secure, writes) as (stage,):
        command = [os.path.join(PROGRAMS, "crowd"), stage.head.address + ":8300"]
        command += [str(count), str(services)]
        if is_secure:
            command += [f"{stage.folder}/{name}.pem" for name in ("ca", "client", "client-key")]
            command += [SECRET.partition("%")[0]]
        pipes = dict.fromkeys(("stdin", "stdout"), subprocess.PIPE)
        with subprocess.Popen(command, bufsize=0, **pipes) as process:
            try:
                yield Crowd(stage, process, count)
            finally:
                process.kill()


def sample(crowd, cost):
    each = cost.cpu * 1e6, cost.own_cpu * 1e6, cost.bytes / 1024
    return cost.seconds * 1e3, *(one / crowd.count for one in each), cost.lost, cost.late


def sample_idle(crowd, kib_before):
    before, begun = crowd.server.cpu_seconds(), time.monotonic()
    time.sleep(IDLE_SECONDS)
    share = (crowd.server.cpu_seconds() - before) / (time.monotonic() - begun)
    kib = wake.anonymous_kib(crowd.server.pids) - kib_before
    return kib / crowd.count, share * 1e6 / crowd.count, share * 100


COST = [("ms to last", 0), ("CPU us each", 0), ("sim. us each", 0), ("KiB each", 2)]
CONNECT = [*COST, ("lost conns", 0), ("late heartbeats", 0)]
UNITS = {
    "first connect": CONNECT,
    "idle": [("mem KiB each", 1), ("us/s each", 1), ("% of a core", 1)],
    "one change": COST,
    "all reconnect": CONNECT,
}


def phases(count, is_secure, rounds):
    """Returns the samples for each title of UNITS."""
    with gathered(count, is_secure) as crowd:
        kib = wake.anonymous_kib(crowd.server.pids)
        return [
            [sample(crowd, crowd.connect())],
            [sample_idle(crowd, kib)],
            [sample(crowd, crowd.change()) for _ in range(rounds)],
            [sample(crowd, crowd.connect()) for _ in range(rounds)],
        ]


def lines(rows, options):
    """Yields the arguments of report()."""
    for row in (row for row in ROWS if row in rows):
        of = {
            f"{count:,} agents": guarded(phases, count, row == "crowd-secure", options.rounds)
            for count in (max(1, options.agents // 10), options.agents)
        }
        for at, (title, units) in enumerate(UNITS.items()):
            samples = {name: [got] if isinstance(got, str) else got[at] for name, got in of.items()}
            yield f"{row}: {title}".ljust(31), samples, units
