#!/usr/bin/env python3
"""The oldest and the newest Envoy accept all that results from the meshes of odd.py.

An entry that a write refuses is stored by a snapshot instead, as an earlier release may have left
it. Both Envoys are the same proxy, which is registered anew for each mesh.

usage: generated_test.py [FIRST-SEED [COUNT]]
"""

import itertools
import json
import re
import subprocess
from collections import Counter
from pathlib import Path

import meshes
import odd
from meshes import METRICS, REJECTED

from harness import envoys, network
from harness.envoys import NEWEST, OLDEST, fetch
from harness.federation import Federation
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for

PROXY = "parent-sidecar-proxy"
REJECTION = re.compile(r".*(?:rejected|\[(?:critical|error)\])")
STRUCTURE = {"writes", "proxy", "is_nested", "path", "body", "Kind", "Name", "Proxy", "Services"}
MARKERS = itertools.cycle(range(22000, 32000))


class Envoy(envoys.Envoy):
    OPTIONS = (*envoys.Envoy.OPTIONS, "--drain-time-s", "0")
    seen = 0

    def rejections(self):
        """Returns the new records of its log that tell of one."""
        with self.log.open(errors="replace") as log:
            log.seek(self.seen)
            found = list(filter(REJECTION.match, re.split(r"\n(?=\[\d{4}-)", log.read())))
            self.seen = log.tell()
        if self.process.poll() is not None:
            found.append("[critical] it has ended")
        short = (re.sub(r"(?s)^(.{300}).+(.{500})$", r"\1 ... \2", text) for text in found)
        return [f"{self.name}: {' '.join(text.split())}" for text in short]

    def has_settled(self, port):
        """Returns whether it listens on this port, and waits for nothing."""
        if f":{port}\n" not in fetch(self.admin, "/listeners")[1]:
            return False
        return not any(self.stats("_manager.*warming").values())


class Player:
    """One server, and the Envoys."""

    PATIENCE, bootstrap = 90, {"stats_config": METRICS}

    def __init__(self, f):
        self.f, self.envoys, self.tags, self.counts = f, [], itertools.count(10000), Counter()
        folder = Path(f.folder, "certificates")
        words = ["tls", "init", f"-dir={folder}", "-server=dc1/s"]
        subprocess.run([OURS, *words], check=True, capture_output=True)
        self.files = meshes.files_copy(folder, f.folder)
        settings = {f"{use}_file": self.files[use] for use in ("ca", "cert", "key")}
        settings |= {"connect": {"enabled": True}, "enable_central_service_config": True}
        self.agent = f.server("ours", "s", "dc1", ports={"grpc_tls": 8503}, **settings)
        wait_for("a CA", lambda: (self.agent.get("/v1/connect/ca/roots") or {}).get("Roots"))
        self.empty = self.agent.call("GET", "snapshot")

    def start(self):
        self.stop()
        self.idle(OLDEST, NEWEST)

    def idle(self, *new):
        """Start the new Envoys, and let all drop their mesh."""
        port = next(MARKERS)
        body = {"Kind": "terminating-gateway", "ID": PROXY, "Name": "idle", "Port": port}
        self.agent.call("PUT", "agent/service/register", body)
        for which in new:
            Envoy(self, self.agent, which, which, "", "-proxy-id=" + PROXY)
        wait_for("idle Envoys", lambda: all(e.has_settled(port) for e in self.envoys))
        self.agent.call("PUT", "agent/service/deregister/" + PROXY)

    def stop(self):
        while self.envoys:
            self.envoys.pop().stop()

    def takes(self, path, body):
        return meshes.takes(self.agent, path, body)

    def register(self, mesh):
        """Returns the ID to deregister, or False if the registration is refused."""
        body = proxy = {**mesh["proxy"], "ID": PROXY}
        if mesh["is_nested"] and proxy["Kind"] == "connect-proxy":
            del proxy["ID"]
            proxy["Checks"] = [{"Name": "up", "TTL": "1h"}]
            check = {"HTTP": "http://127.0.0.1:9/a%20b?c", "Interval": "1000h"}
            body = {"ID": "parent", "Name": "parent", "Check": check}
            body["Connect"] = {"SidecarService": proxy}
        is_taken = self.takes("agent/service/register", body)
        if not is_taken:  # once more, without what is often refused
            proxy["Proxy"].pop("AccessLogs", None)
            proxy["Port"] = next(MARKERS)
            for upstream in proxy["Proxy"].get("Upstreams", [])[1:]:
                upstream["LocalBindPort"] = next(MARKERS)
            is_taken = self.takes("agent/service/register", body)
        self.counts["proxies" if is_taken else "proxies refused"] += 1
        return is_taken and body["ID"]

    def play(self, mesh):
        """Returns what the Envoys reject."""
        mesh = meshes.tagged(mesh, next(self.tags))
        port, found = marker_add(mesh), []

        def is_over():
            has_settled = all(envoy.has_settled(port) for envoy in self.envoys)
            found.extend(line for envoy in self.envoys for line in envoy.rejections())
            return found or has_settled

        self.counts.update(meshes.store(self.agent, mesh["writes"]))
        if registered := self.register(mesh):
            try:
                wait_for("the Envoys get the whole mesh", is_over, self.PATIENCE, 0.03)
            except AssertionError as error:
                found += [str(error), *self.agent.logged().splitlines()[-3:]]
            self.agent.call("PUT", "agent/service/deregister/" + registered)
        self.agent.call("PUT", "snapshot", self.empty)
        return found

    def recover(self):
        """Forget a failure, so that it does not count for the next mesh."""
        if any(envoy.process.poll() is not None for envoy in self.envoys):
            self.start()
        self.idle()
        for envoy in self.envoys:
            envoy.rejections()


def marker_add(mesh):
    """Add a listener, which tells that Envoy has got the mesh. Returns its port."""
    port, kind, proxy = next(MARKERS), mesh["proxy"]["Kind"], mesh["proxy"]["Proxy"]
    if kind == "connect-proxy":
        upstream = {"DestinationName": f"marker{port}", "LocalBindPort": port}
        proxy.setdefault("Upstreams", []).insert(0, upstream)
        return port
    binds = proxy.setdefault("Config", {}).setdefault("envoy_gateway_bind_addresses", {})
    binds["marker"] = {"address": "127.0.0.9", "port": port}
    bodies = [write["body"] for write in mesh["writes"]]
    for entry in (body for body in bodies if body.get("Kind") == "ingress-gateway"):
        listener = {"Port": port, "Protocol": "tcp", "Services": [{"Name": f"marker{port}"}]}
        entry.setdefault("Listeners", []).append(listener)
        defaults = {"Kind": "service-defaults", "Name": f"marker{port}", "Protocol": "tcp"}
        mesh["writes"].insert(0, {"path": "config", "body": defaults})
    return port


def shrink(part, still_fails):
    """Remove all from a part of a mesh that the failure does not need."""
    for key in reversed(list(part) if isinstance(part, dict) else range(len(part))):
        value = part[key]
        if key not in STRUCTURE:
            del part[key]
            if still_fails():
                continue
            if isinstance(part, dict):
                part[key] = value
            else:
                part.insert(key, value)
        if isinstance(value, (dict, list)):
            shrink(value, still_fails)


def explain(player, seed, mesh, found):
    """Returns the report of a failure. Only a rejection comes quickly enough to be shrunk."""

    def is_rejected():
        lines = player.play(mesh)
        if lines:
            player.recover()
        if is_so := any(map(REJECTION.match, lines)):
            found[:] = lines
        return is_so

    if any(map(REJECTION.match, found)):
        print(f"# seed {seed} is rejected: {found[0]}", flush=True)
        player.PATIENCE = 5
        player.recover()
        shrink(mesh, is_rejected)
    return "\n".join([f"seed {seed}:", *found[:4], json.dumps(mesh)])


def accepted(player, seeds):
    for number, seed in enumerate(seeds):
        if number % 200 == 0:  # Envoy keeps the names of all its metrics
            player.start()
        mesh = odd.Maker(seed, player.files).make()
        found = player.play(mesh)
        assert not found, explain(player, seed, mesh, found)
    for envoy in player.envoys:
        assert not any(envoy.stats(REJECTED).values()), envoy.stats(REJECTED)
    print(f"# {dict(player.counts)}", flush=True)
    assert player.counts["proxies"] >= len(seeds) // 2, "most meshes have not reached Envoy"


def main(first, count):
    seeds = meshes.seeds(first, count)
    name = f"both Envoys accept the meshes of {len(seeds)} seeds from {seeds[0]} on"
    with Tap() as tap:
        if not envoys.isolate(tap, name):
            return
        with Federation(network.Loopback()) as f:
            player = Player(f)
            try:
                tap.test(name, accepted, player, seeds)
            finally:
                player.stop()


if __name__ == "__main__":
    main(0, 30)
