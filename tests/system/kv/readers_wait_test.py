#!/usr/bin/env python3
"""`readers -wait` while watchers are frozen, killed and unplugged around a single write.

    tests/system/kv/readers_wait_test.py [SEED [ROUNDS]]

Each watcher has a machine of its own, unless it is a twin. It calls a client agent, a server, or
nginx or HAProxy as in docs/use/load-balancer.md. Its file shows which value it really holds.
"""

import contextlib
import dataclasses
import random
import signal
import subprocess
import sys
from datetime import datetime
from pathlib import Path

from harness import balancer, network, watcher
from harness.comparisons import same
from harness.federation import Federation
from harness.settling import settle
from harness.tap import Tap
from harness.waits import soon, wait_for

SEED = int(sys.argv[1]) if sys.argv[1:] else 1
ROUNDS = int(sys.argv[2]) if sys.argv[2:] else 6
MACHINES = (5, 6, 7, 8)
NGINX_PORT, HAPROXY_PORT = 8500, 8600
# Every six rounds have each of these lists of faults.
FAULTS = ([], ["frozen"], ["unplugged"], [], ["killed"], ["frozen", "killed", "unplugged"])


@dataclasses.dataclass
class Watcher:
    machine: int
    way: str
    style: str
    file: Path
    process: subprocess.Popen | None = None
    fault: str = ""

    def holds(self):
        return self.file.read_text() if self.file.exists() else None


@contextlib.contextmanager
def running(command):
    with subprocess.Popen(command) as process:
        try:
            yield process
        finally:
            process.terminate()
            process.send_signal(signal.SIGCONT)


class WatchedCluster:
    def __init__(self, f, net, held):
        self.f, self.net = f, net
        servers = [f.server("ours", f"s{n}", "dc1", expect=3) for n in (1, 2, 3)]
        self.client = f.client("ours", "c1", "dc1")
        settle(*f.agents)
        gate = network.host(net.GATE)
        balancer.configure(f.folder, servers, f"listen {gate}:{NGINX_PORT};")
        held.enter_context(running([NGINX, *balancer.command(f.folder)[1:]]))
        haproxy = balancer.haproxy_prepare(f.folder, servers, f"{gate}:{HAPROXY_PORT}")
        held.enter_context(running(haproxy))
        self.ways = {
            "client": (self.client.address, 8500),
            "server": (servers[0].address, 8500),
            "nginx": (net.GATE, NGINX_PORT),
            "haproxy": (net.GATE, HAPROXY_PORT),
        }
        self.client.call("PUT", "kv/common/a", "1")
        soon(lambda: self.readers("common/a")["Coverage"]["Uncovered"], 0)

    def readers(self, key):
        return self.client.call("GET", "operator/readers?key=" + key)

    def route(self, machine, is_plugged):
        for address in self.net.addresses(machine):
            words = [address, "dev", f"v{machine}"] if is_plugged else ["blackhole", address]
            network.run(*network.ip(address), "route", "replace", *words)

    def start(self, one, key, held):
        host, port = self.ways[one.way]
        words = [host, str(port), f"on-{one.machine}", one.style, key, str(one.file)]
        command = [*self.net.prefix(one.machine), sys.executable, watcher.__file__, *words]
        one.process = held.enter_context(running(command))

    def count(self, key):
        """Returns the number of watchers, leaving out those that have only just come to wait."""
        seen = self.readers(key)
        now = datetime.fromisoformat(seen["Now"])
        return sum(
            max(row["Waiting"], 1)
            for row in seen["Readers"]
            if row["Watcher"]
            and (now - datetime.fromisoformat(row["LastRead"])).total_seconds() > 0.5
        )

    def strike(self, one, held):
        if one.fault == "unplugged":
            self.route(one.machine, False)
            held.callback(self.route, one.machine, True)
        elif one.fault == "killed":
            one.process.kill()
            one.process.wait()
        elif one.fault == "frozen":
            one.process.send_signal(signal.SIGSTOP)
            stat = Path(f"/proc/{one.process.pid}/stat")
            wait_for("the watcher stops", lambda: ") T " in stat.read_text())


def watchers_draw(site, rng, number):
    ways = rng.sample(sorted(site.ways), len(MACHINES))
    drawn = [
        Watcher(machine, way, rng.choice(watcher.STYLES), Path(site.f.folder, f"{number}-{way}"))
        for machine, way in zip(MACHINES, ways, strict=True)
    ]
    drawn[0].style = rng.choice(["kept", "fresh"])
    twin = dataclasses.replace(drawn[0], file=Path(site.f.folder, f"{number}-twin"))
    faults = FAULTS[number % len(FAULTS)]
    for one, fault in zip(rng.sample(drawn, len(faults)), faults, strict=True):
        one.fault = fault
    if drawn[0].fault == "unplugged":
        twin.fault = "unplugged"
    return [*drawn, twin]


def one_round(site, number):
    rng = random.Random(f"{SEED} {number}")
    key, value = f"round{number}/color", rng.choice(["green", "green", ""])
    watchers = watchers_draw(site, rng, number)
    living = [one for one in watchers if one.fault != "killed"]
    # The manual asks for -min-watchers if there are twins behind a load balancer.
    least = len(living) if watchers[0].way in ("nginx", "haproxy") else 1
    is_healthy = not any(one.fault for one in watchers)
    site.client.call("PUT", "kv/" + key, "blue")
    with contextlib.ExitStack() as held:
        for one in watchers:
            site.start(one, key, held)
        soon(lambda: [one.holds() for one in watchers], ["blue"] * len(watchers))
        soon(lambda: site.count(key), len(watchers))
        for one in watchers:
            site.strike(one, held)
        site.client.call("PUT" if value else "DELETE", "kv/" + key, value or None)
        wait = "-wait=1m" if is_healthy else "-wait=4s"
        done = site.client.cli("readers", "-key=" + key, wait, f"-min-watchers={least}")
        story = "\n".join([*map(repr, watchers), done.stdout, done.stderr])
        assert done.returncode in ((0,) if is_healthy else (0, 2, 3)), story
        if done.returncode == 0:
            same((story, [one.holds() for one in living]), (story, [value] * len(living)))


NGINX = balancer.program()
balancer.haproxy_program()
network.private()
routed = network.Routed(max(MACHINES))
with Tap() as tap, Federation(routed) as federation, contextlib.ExitStack() as balancers:
    home = WatchedCluster(federation, routed, balancers)
    for n in range(ROUNDS):
        names = " and ".join(FAULTS[n % len(FAULTS)]) or "healthy"
        tap.test(f"seed {SEED}, round {n}: {names} watchers", lambda n=n: one_round(home, n))
    tap.test("no daemon has crashed", federation.check_no_crash)
