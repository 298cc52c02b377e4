"""Runs one seed with impatient callers, paused processes and reloads. It is meant for sanitizers.

No report and no unplanned death may occur, no write may be lost, and in the end everything must
work. Nothing is judged by how long it takes, and the run goes on after a finding.
"""

import json
import os
import random
import signal
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import takewhile
from pathlib import Path

import actions
import callers
import calls
import faults
from apps import INTENTION, Apps
from fault_run import FaultRun
from findings import Findings
from machines import Installation, Machine
from observer import Observer
from steps import Episode, Row, Step
from supervised import SupervisedMachine
from writes import Writes

from harness.background import Repeater
from harness.dataplane import NODE, sidecar
from harness.lookups import question
from harness.processes import DAEMONS, table
from harness.programs import OURS
from harness.waits import wait_for

LIMIT_S = 300  # for the watchdog and for each wait, which only a hang may reach
LIVES_S = 120, 30 * 86400
PAUSE_S = 0.05, 3
STALLED_CALLS = 8
CALLS_PER_WRITE = 15  # impatient calls for each operation of a writer whose history is checked
COUNTED = "calls", "given up", "pauses", "reloads", "restarts", "deaths", "reports"
# A failed assertion gets a stack too. The quarantine is small, since there are 50 processes.
OPTIONS = {
    "ASAN_OPTIONS": "abort_on_error=1:handle_abort=1:quarantine_size_mb=32",
    "TSAN_OPTIONS": "handle_abort=1",
    "PROCONSUL_WATCHDOG": str(LIMIT_S),
}
# The finder asks the server's own DNS for a service that start() registers.
SERVER_SETTINGS = {
    "shared_services": True,
    "retry_join_wan": ["provider=srv service=wan domain=service.consul resolver=127.0.0.1:8600"],
    "retry_interval_wan": "10s",
}
# The script has a service of its own, because it often fails under ThreadSanitizer. That turns
# vfork() into fork(), so healthd-keeper may read the message that is meant for its child.
SCRIPT = {"args": ["/bin/echo", "has run"], "interval": "10s"}


def rotate_ca(world: FaultRun, _rng: random.Random) -> None:
    stored = world.site.api("GET", "connect/ca/configuration")
    bits = 256 if stored["Config"].get("PrivateKeyBits") == 384 else 384
    stored["Config"] |= {"PrivateKeyType": "ec", "PrivateKeyBits": bits}
    world.site.api("PUT", "connect/ca/configuration", stored)


def rows(source: dict[str, Row], names: str) -> dict[str, Row]:
    return {name: source[name] for name in names.split()}


# These steps leave nothing broken if they fail halfway, as they may on a slow machine.
FAULTS = rows(
    faults.FAULTS,
    "kill_leader kill_client kill_leader_daemon kill_client_daemon isolate_leader block_calls "
    "fail_pool",
)
ACTIONS = {"rotate_ca": Row("", rotate_ca)} | rows(
    actions.ACTIONS,
    "restore renew enroll deny restart_leader_daemons restart_client_daemons restart_server "
    "restart_client",
)


class ImpatientRun(FaultRun):
    """`rate` is in calls a second. `rest` is the time between two pauses, in seconds."""

    def __init__(
        self, folder: str, seed: int, out: Callable[[str], object], rate: float, rest: float
    ) -> None:
        site = Installation(folder, LIVES_S[seed % 2], {"c2": SupervisedMachine})
        super().__init__(site, seed, out)
        self.rate, self.rest, self.rng = rate, rest, random.Random(f"{seed} pauses")
        self.callers, self.findings = callers.Callers(site, seed), Findings(self.say)
        self.counts: Counter[str] = Counter()
        self.watch, self.load = (Repeater(partial(self.ledger.violate, 0)) for _ in range(2))
        self.proxy: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        site = self.site
        self.say(f"seed {self.seed} runs in {site.folder}")
        os.environ.update(OPTIONS)
        for server in site.servers:
            server.settings = SERVER_SETTINGS
        scripted = {"name": "script", "token": site.secret, "check": SCRIPT}
        for client in site.clients:
            client.settings = {"enable_local_script_checks": True, "services": [scripted]}
        self.watch.repeat(1, self.look)
        site.start()
        wan = {"Service": "wan", "Port": 8302}
        node = {"Node": "wan", "Address": site.servers[0].address, "Service": wan}
        site.api("PUT", "catalog/register", node)
        site.api("PUT", "catalog/register", sidecar("pod", LocalServicePort=80))
        self.apps = Apps(site)
        self.apps.start()
        self.observer = Observer(site, self.apps, self.ledger)
        self.writes = Writes(site, self.apps.expiring, self.seed, CALLS_PER_WRITE / self.rate)
        self.writes.start()
        self.watch.repeat(15, self.apps.expiring.renew)
        self.load.repeat(1 / self.rate, self.callers.begin)
        self.load.repeat(self.rest, self.pause)
        self.say("the callers have begun")

    def start_proxy(self) -> None:
        """Start `connect proxy`, by which front also reaches api."""
        front = self.apps.front
        words = ["connect", "proxy", "-service=front", f"-upstream=api:{callers.RELAY}"]
        environment = {**os.environ, "CONSUL_HTTP_TOKEN": front.token.secret}
        with (self.site.folder / "proxy.log").open("a") as log:
            self.proxy = subprocess.Popen(
                [*front.machine.prefix, OURS, *words], stdout=log, stderr=log, env=environment
            )

    def look(self) -> None:
        """Read the logs, and look after the programs whose parent is this test."""
        killed = {Path(machine.log): machine.killed for machine in self.site.machines}
        for path in self.site.folder.glob("*.log"):
            if not path.name.startswith("envoy"):
                self.findings.read(path, killed.get(path, Counter()))
        for machine in self.site.machines:
            if (status := machine.unplanned_status()) is not None:
                self.findings.add("deaths", f"{machine.name} has ended with status {status}")
                machine.kill()
                machine.start()
        if (proxy := self.proxy) and proxy.poll() is not None:
            self.findings.add("deaths", f"the proxy has ended with status {proxy.returncode}")
            self.proxy = None

    # --- Pauses and reloads. ---

    def reload(self, machine: Machine) -> None:
        """Change what several daemons hold, and have the parent hand it out."""
        number = self.rng.randrange(1, 100)
        service = {"name": "filed", "port": number, "token": self.site.secret}
        settings = {
            "node_meta": {"reload": str(number)},
            "dns_config": {"service_ttl": {self.rng.choice(calls.NAMES): f"{number}s"}},
            "services": [service | {"check": {"ttl": f"{number}s"}}] * (number % 2),
        }
        (draft := machine.etc.with_suffix(".draft")).write_text(json.dumps(settings))
        draft.rename(machine.etc / "reloaded.json")
        # A parent that has no daemon yet may not be ready for the signal.
        if (parent := machine.parent()) and machine.daemon("httpd") and not machine.is_hit:
            machine.send_signal(signal.SIGHUP, [parent])
            self.counts["reloads"] += 1

    def pause(self) -> None:
        """Stop one process, and stall calls with it. Meanwhile their agent may reload."""
        rng, site = self.rng, self.site
        machine = (rng.random() < 0.4 and site.leader()) or rng.choice(site.machines)
        asked = rng.choice([machine, rng.choice(site.machines)])
        processes = table()
        names = {pid: processes[pid][1] for pid in machine.pids() if pid in processes}
        wanted = rng.choice([("catalogd",), ("catalogd", "raftd"), DAEMONS, names.values()])
        pids = [pid for pid, name in names.items() if name in wanted]
        if not pids:
            return
        pid = rng.choice(pids)
        machine.send_signal(signal.SIGSTOP, [pid])
        try:
            self.counts["pauses"] += 1
            for _ in range(STALLED_CALLS):
                self.callers.begin(asked, rng.choice([None, 2 * PAUSE_S[1]]))
            time.sleep(callers.between(rng, *PAUSE_S))
            if rng.random() < 0.5:
                self.reload(asked)
                time.sleep(rng.uniform(0.2, 1.5))
        finally:
            machine.send_signal(signal.SIGCONT, [pid])

    # --- Episodes. ---

    def take(self, step: Step, machines: list[Machine], end: float) -> None:
        try:
            super().take(step, machines, end)
        except AssertionError as error:
            self.say(f"{step.name} did not succeed: {error}")
        self.counts["restarts"] += step.name.startswith(("kill_", "restart_"))

    def settle(self) -> None:
        """Leave the cluster to the callers and the pauses for a while."""
        if not self.proxy:
            self.start_proxy()
        time.sleep(5 * self.rest)

    # --- The end. ---

    def proofs(self) -> dict[str, Callable[[], object]]:
        """Returns what shows that each kind of call is served, and that each helper works."""
        site, secret = self.site, self.site.secret
        server, (first, second) = site.servers[0], site.clients
        key, proxy = [calls.Request("GET", "status/leader")], "front-sidecar-proxy"
        checks = [calls.Request("GET", "agent/checks")]
        lookup = callers.dns(question("pool.service.consul"), True)
        pod = callers.grpc(*calls.delta(calls.POD, NODE), secret)
        answers = {
            "HTTP/2": (server, callers.http2(key, secret), b":8300"),
            "DNS": (first, lookup, bytes(map(int, second.address.split(".")))),
            "xDS 2": (first, callers.grpc(*calls.ads(proxy), secret), b"local_app"),
            "xDS 3": (first, callers.grpc(*calls.delta(proxy), secret), b"local_app"),
            "xDS at a server": (server, pod, b"local_app"),
            "the relay": (first, callers.relayed(), b" 200 "),
            "a script": (second, callers.http1(checks, secret), b"has run"),
        }
        proofs = {
            name: partial(self.callers.is_answered_with, *row) for name, row in answers.items()
        }
        for one in site.machines:
            proofs[f"a write at {one.name}"] = lambda one=one: not self.observer.write(one)
        return proofs | {
            "Envoy": lambda: self.apps.call() == 200,
            "the finder": lambda: any("provider=srv count=1" in s.logged() for s in site.servers),
            "the writers": lambda: self.writes.answered_count() > 10,
        }

    def check(self) -> None:
        self.site.api("PUT", INTENTION, {"Action": "allow"})
        for name, proof in self.proofs().items():
            wait_for(f"{name} works", proof, LIMIT_S, every=1)
        self.writes.stop()
        self.say(self.writes.check(self.ledger))

    def stop(self) -> None:
        """End all programs in order, since they free much on their way out."""
        self.load.stop()
        self.watch.stop()
        if proxy := self.proxy:
            self.proxy = None
            proxy.terminate()
            proxy.wait(LIMIT_S)
        with ThreadPoolExecutor() as pool:
            for group in self.site.clients, self.site.servers:
                list(pool.map(Machine.stop, group))
        self.look()

    def run(self, episodes: Iterable[Episode], seconds: float) -> list[str]:
        try:
            self.start()
            end = time.monotonic() + seconds
            self.settle()
            for episode in takewhile(lambda _: time.monotonic() < end, episodes):
                self.play(episode)
                self.say(self.summary())
            self.load.stop()
            self.check()
        except AssertionError as error:
            self.ledger.violate(3, str(error))
        finally:
            self.stop()
        return self.findings.all + self.ledger.violations

    def summary(self) -> str:
        counts = self.counts + self.callers.counts + self.findings.counts
        return ", ".join(f"{counts[name]} {name}" for name in COUNTED)
