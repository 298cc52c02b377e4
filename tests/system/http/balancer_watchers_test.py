#!/usr/bin/env python3
"""With each recipe of docs/use/load-balancer.md, the watchers at a server that is cut off get the
next change within a minute.

The servers have the default timing. Nothing but the watchers passes the balancer, so nginx has no
reason to ask a server whether it is ready. Arguments select by name: nginx or haproxy.

A failure prints what each watcher that is behind has received, the state and logs of the servers
and the balancer, and whether the change still arrives later.
"""

import contextlib
import http.client
import itertools
import json
import os
import re
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

from running_balancer import HOME, all_ready, readiness, running

from harness import balancer, network, sharing
from harness.federation import Federation
from harness.programs import OURS, ROOT
from harness.setups import need_namespaces
from harness.tap import Tap
from harness.waits import Unanswered, soon, wait_for

NUMBERS = 1, 2, 3
KINDS = "nginx", "haproxy"
PLACE = f"{network.host(HOME)}:8500"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
GUIDE = Path(ROOT, "docs/use/changes.md").read_text()
EXAMPLE = re.search(r"(?s)## Resume after a break\n.*?```python\n(.*?)```", GUIDE)[1]


def last_lines(path, count):
    lines = Path(path).read_text(errors="replace").splitlines()[-count:]
    return [f"    {line.strip():.240}" for line in lines]


class Reader:
    """Watches the folder with blocking reads, and pauses only after an error."""

    def __init__(self, query):
        self.name, self.query, self.keys, self.count = "?" + query, query, [], 0
        self.ending, self.events = threading.Event(), []
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        index = 0
        while not self.ending.is_set():
            self.count += 1
            url = f"http://{PLACE}/v1/kv/app/?keys&index={index}&{self.query}"
            try:
                with DIRECT.open(url) as answer:
                    index, self.keys = answer.headers["X-Consul-Index"], json.load(answer)
                self.note(f"index {index}")
            except (OSError, http.client.HTTPException) as error:
                self.note(repr(error))
                self.ending.wait(1)

    def note(self, event):
        self.events.append(f"    {time.strftime('%T')} {event}")

    def told(self):
        return self.keys

    def evidence(self):
        return self.events[-10:]

    def stop(self):
        self.ending.set()


class Program:
    """Follows the stream of changes, and prints the name of each key."""

    def __init__(self, name, folder, words, **variables):
        self.name, self.path = name, Path(folder, f"lines-{id(self)}")
        self.errors = self.path.with_suffix(".errors")
        env = {**os.environ, "no_proxy": "*", **variables}
        with self.path.open("w") as out, self.errors.open("w") as errors:
            self.process = subprocess.Popen(words, stdout=out, stderr=errors, env=env)

    def told(self):
        return re.findall(r"(app/\d+).*\n", self.path.read_text())

    def evidence(self):
        sockets = subprocess.check_output(["ss", "-Htnp"], text=True).splitlines()
        own = [" ".join(one.split()[:5]) for one in sockets if f"pid={self.process.pid}," in one]
        return [
            f"    exit status {self.process.poll()}, connections {own}",
            *last_lines(self.path, 10),
            *last_lines(self.errors, 10),
        ]

    def stop(self):
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def watching(f, victim, keys):
    """Start three watchers of each kind in turn, so that the balancer gives each server one."""
    changes = [OURS, "changes", "-prefix=app/", "-initial"]
    hosts = [f"{one.host}:8500" for one in (victim, *f.agents)]
    example = [sys.executable, "-c", EXAMPLE.replace("127.0.0.1:8500", PLACE)]
    listed = {"CONSUL_HTTP_ADDR": hosts[0], "PROCONSUL_HTTP_SERVERS": " ".join(hosts)}
    kinds = (
        lambda: Reader("stale"),
        lambda: Reader("leader"),
        lambda: Program("changes", f.folder, changes, CONSUL_HTTP_ADDR=PLACE),
        lambda: Program("changes -stale", f.folder, [*changes, "-stale"], CONSUL_HTTP_ADDR=PLACE),
        lambda: Program("the guide's example", f.folder, example),
    )
    watchers = [Program("changes with a list of servers", f.folder, [*changes, "-stale"], **listed)]
    try:
        for start in kinds:
            for _ in NUMBERS:
                watchers.append(start())
                soon(watchers[-1].told, keys)
        soon(watchers[0].told, keys)
        yield watchers
    finally:
        for one in watchers:
            one.stop()


def write(server, keys):
    keys.append(f"app/{len(keys)}")
    wait_for("a write", lambda: server.put("/v1/kv/" + keys[-1]))


def server_evidence(server):
    lines = [f"{server.name} at {server.address}:"]
    for path in "status/ready", "status/leader", "kv/app/?keys&stale":
        try:
            answer = server.ask("GET", "/v1/" + path, timeout=3)
            lines.append(f"    {path}: {answer.status} {' '.join(answer.body.decode().split())}")
        except Unanswered as error:
            lines.append(f"    {path}: {error}")
    return lines + last_lines(server.log, 25)


def evidence(f, behind, keys):
    """Returns lines that tell why these watchers lack the keys, and whether they do for good."""
    lines = []
    for one in behind:
        lines += [f"{one.name} has {one.told()}:", *one.evidence()]
    for server in f.agents:
        lines += server_evidence(server)
    for kind in KINDS:
        if (log := Path(f.folder, kind + ".log")).exists():
            lines += [f"{kind}:", *last_lines(log, 15)]
    with contextlib.suppress(AssertionError):
        wait_for("the change", lambda: all(one.told() == keys for one in behind), 45)
    still = [one.name for one in behind if one.told() != keys]
    return [*lines, f"still behind at {time.strftime('%T')}: {still}"]


def all_are_told(f, watchers, keys, since):
    looks, behind, slowest = [], [], []

    def are_told():
        looks.append(time.monotonic() - since)
        slowest[:] = [one.name for one in behind]
        behind[:] = [one for one in watchers if one.told() != keys]
        return not behind

    with contextlib.suppress(AssertionError):
        wait_for("the change", are_told, since + 60 - time.monotonic())
    if behind:
        # A long pause shows that the machine has stood still, and not only the watchers.
        pause = max((b - a for a, b in itertools.pairwise(looks)), default=0)
        lines = [
            f"at {time.strftime('%T')}, after {looks[-1]:.0f} s, not all watchers have {keys}",
            f"the write took {looks[0]:.0f} s, and the test paused for up to {pause:.1f} s",
            f"the load is {os.getloadavg()[0]:.0f}",
        ]
        raise AssertionError("\n".join(lines + evidence(f, behind, keys)))
    print(f"# all have the change after {looks[-1]:.0f} s, last {slowest}", flush=True)


def cut_off(f, keys, is_leader):
    leader = all_ready(f.agents)
    victim = next(one for one in f.agents if (one is leader) == is_leader)
    with watching(f, victim, keys) as watchers:
        f.network.isolate(f.agents.index(victim) + 1, NUMBERS)
        since = time.monotonic()
        print(f"# {victim.name} is cut off at {time.strftime('%T')}", flush=True)
        write(next(one for one in f.agents if one is not victim), keys)
        all_are_told(f, watchers, keys, since)


def quorum_returns(f, keys):
    """While no server is ready, the watchers come back to all three. One then stays cut off."""
    with watching(f, f.agents[0], keys) as watchers:
        for number in NUMBERS:
            f.network.isolate(number, NUMBERS)
        soon(lambda: [readiness(one) for one in f.agents], [503] * 3)
        stale = [one for one in watchers if one.name == "?stale"]
        wait_for("the watchers come back", lambda: all(one.count > 2 for one in stale))
        f.network.heal()
        f.network.isolate(1, NUMBERS)
        write(f.agents[1], keys)
        all_are_told(f, watchers, keys, time.monotonic())
        assert max(one.count for one in stale) < 10, "a watcher spins"


def main():
    with Tap() as tap, Federation(network.Routed(3)) as f:
        settings = {"performance": {"raft_multiplier": 5}}
        sharing.start(f, autopilot={"cleanup_dead_servers": False}, **settings)
        keys = []
        write(f.agents[0], keys)
        for kind in [kind for kind in KINDS if kind in (sys.argv[1:] or [kind])]:
            for name, case, *arguments in (
                ("a follower is cut off", cut_off, False),
                ("the leader is cut off", cut_off, True),
                ("the quorum returns without one server", quorum_returns),
            ):
                # HAProxy would give no watchers to a server that is still recovering.
                all_ready(f.agents)
                with running(kind, f.folder, f.agents):
                    tap.test(f"{kind}: {name}", case, f, keys, *arguments)
                f.network.heal()
        tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    need_namespaces()
    balancer.program()
    balancer.haproxy_program()
    network.private()
    main()
