#!/usr/bin/env python3
"""With each recipe of docs/use/recipes.md, the watchers at a server that is cut off get the next
change within a minute.

The servers have the default timing. Nothing but the watchers passes the balancer, so nginx has no
reason to ask a server whether it is ready. Arguments select by name: nginx or haproxy.
"""

import contextlib
import http.client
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
from harness.waits import soon, wait_for

NUMBERS = 1, 2, 3
PLACE = f"{network.host(HOME)}:8500"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
GUIDE = Path(ROOT, "docs/use/changes.md").read_text()
EXAMPLE = re.search(r"(?s)## Resume after a break\n.*?```python\n(.*?)```", GUIDE)[1]


class Reader:
    """Watches the folder with blocking reads, and pauses only after an error."""

    def __init__(self, query):
        self.name, self.query, self.keys, self.count = "?" + query, query, [], 0
        self.ending = threading.Event()
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        index = 0
        while not self.ending.is_set():
            self.count += 1
            url = f"http://{PLACE}/v1/kv/app/?keys&index={index}&{self.query}"
            try:
                with DIRECT.open(url) as answer:
                    index, self.keys = answer.headers["X-Consul-Index"], json.load(answer)
            except (OSError, http.client.HTTPException):
                self.ending.wait(1)

    def told(self):
        return self.keys

    def stop(self):
        self.ending.set()


class Program:
    """Follows the stream of changes, and prints the name of each key."""

    def __init__(self, name, folder, words, **variables):
        self.name, self.path = name, Path(folder, f"lines-{id(self)}")
        env = {**os.environ, "no_proxy": "*", **variables}
        with self.path.open("w") as out:
            self.process = subprocess.Popen(words, stdout=out, stderr=subprocess.DEVNULL, env=env)

    def told(self):
        return re.findall(r"(app/\d+).*\n", self.path.read_text())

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


def all_are_told(watchers, keys, since):
    def laggards():
        return [(one.name, one.told()) for one in watchers if one.told() != keys]

    soon(laggards, [], since + 60 - time.monotonic())
    print(f"# all have the change after {time.monotonic() - since:.0f} s", flush=True)


def cut_off(f, keys, is_leader):
    leader = all_ready(f.agents)
    victim = next(one for one in f.agents if (one is leader) == is_leader)
    with watching(f, victim, keys) as watchers:
        f.network.isolate(f.agents.index(victim) + 1, NUMBERS)
        since = time.monotonic()
        write(next(one for one in f.agents if one is not victim), keys)
        all_are_told(watchers, keys, since)


def quorum_returns(f, keys):
    """While no server is ready, the watchers come back to all three. One then stays cut off."""
    all_ready(f.agents)
    with watching(f, f.agents[0], keys) as watchers:
        for number in NUMBERS:
            f.network.isolate(number, NUMBERS)
        soon(lambda: [readiness(one) for one in f.agents], [503] * 3)
        stale = [one for one in watchers if one.name == "?stale"]
        wait_for("the watchers come back", lambda: all(one.count > 2 for one in stale))
        f.network.heal()
        f.network.isolate(1, NUMBERS)
        write(f.agents[1], keys)
        all_are_told(watchers, keys, time.monotonic())
        assert max(one.count for one in stale) < 10, "a watcher spins"


def main():
    with Tap() as tap, Federation(network.Routed(3)) as f:
        settings = {"performance": {"raft_multiplier": 5}}
        sharing.start(f, autopilot={"cleanup_dead_servers": False}, **settings)
        keys = []
        write(f.agents[0], keys)
        for kind in [kind for kind in ("nginx", "haproxy") if kind in (sys.argv[1:] or [kind])]:
            for name, case, *arguments in (
                ("a follower is cut off", cut_off, False),
                ("the leader is cut off", cut_off, True),
                ("the quorum returns without one server", quorum_returns),
            ):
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
