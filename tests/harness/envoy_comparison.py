"""Runs one mesh on either kind of agent, and lists the differences in what Envoy gets."""

import contextlib
import json
import os
import re
import tempfile
import time
from pathlib import Path

from harness import network
from harness.agents import Agent
from harness.envoy_protos import package
from harness.programs import fetch_newer
from harness.waits import wait_for
from harness.xds_client import DOMAIN, connect
from harness.xds_delta import Stream
from harness.xds_effect import effect

SETTINGS = {
    "disable_update_check": True,
    "disable_coordinates": True,
    "primary_datacenter": "dc1",
    "alt_domain": "Mesh",
    "use_streaming_backend": False,  # with it, Consul misses some new instances for good
    "ports": {"grpc": 8502},
    "connect": {"enabled": True, "ca_config": {"cluster_id": DOMAIN[:36], "csr_max_per_second": 0}},
}
QUIET, LIMIT = 3, 60  # seconds


def patterns_read(file):
    lines = file.read_text().splitlines()
    return [re.compile(line) for line in lines if line and not line.startswith("#")]


INTENDED = patterns_read(Path(__file__).with_name("envoy_differences.txt"))


class ComparedMesh:
    """A server in each datacenter. The proxies are on a client in the first."""

    def __init__(self, kind, addresses, folder, client=None):
        first, second, third = addresses
        os.chmod(folder, 0o755)
        Path(folder, "settings.json").write_text(json.dumps(SETTINGS))
        flags = [f"-config-file={folder}/settings.json", "-log-level=warn"]
        far = ["-datacenter=dc2", "-retry-join-wan=" + first, "-retry-interval-wan=100ms"]
        join = ["-retry-join=" + first, "-retry-interval=1s"]
        self.agents = [
            Agent(kind, "s1", first, folder, ["-dev", *flags]),
            Agent(kind, "s2", second, folder, ["-dev", *flags, *far]),
            Agent(client or kind, "a", third, folder, [*flags, *join]),
        ]
        self.agent, self.streams, self.services = self.agents[2], {}, set()
        self.channel = connect(self.agent.host + ":8502")
        for agent in self.agents:
            if agent.kind == self.agent.kind == "ours":
                agent.flags.append('-hcl=consul_version="1.22"')
            agent.start()

    def close(self):
        self.channel.close()
        for agent in self.agents:
            agent.kill()

    def stream(self, proxy):
        return Stream(self.channel, proxy)

    def write(self, path, body):
        method = "POST" if path.startswith("query") else "PUT"
        answer = self.agent.ask(method, "/v1/" + path, json.dumps(body))
        assert answer.status == 200, (self.agent.kind, path, body, answer.body)

    def play(self, writes, proxies):
        for path in "catalog/nodes?dc=dc2", "agent/connect/ca/leaf/web":
            wait_for(path, lambda p=path: self.agent.get("/v1/" + p))
        for path, body in writes:
            self.write(path, body)
            if body.get("Kind", "").startswith("service-") and body["Name"] != "*":
                self.services.add(body["Name"])
        for name, proxy in proxies.items():
            self.write("agent/service/register", {"Name": name, **proxy})
            if name not in self.streams:
                self.streams[name] = self.stream(name)
        self.written = time.monotonic()

    def is_quiet(self, seconds=QUIET):
        """Consul ends a stream if one fact overtakes another. Envoy then connects again."""
        for name, stream in self.streams.items():
            if stream.end and self.agent.kind == "newer":
                self.streams[name] = self.stream(name)
        last = max(self.written, *(stream.heard for stream in self.streams.values()))
        return time.monotonic() - last > seconds

    def seen(self):
        found = {"chain of " + s: self.agent.get("/v1/discovery-chain/" + s) for s in self.services}
        assert all(found.values()), found
        for name, stream in self.streams.items():
            assert stream.end is None, (self.agent.kind, name, stream.end)
            found[name] = effect(stream.held)
        text = json.dumps(found).replace(DOMAIN, "DOMAIN")
        return json.loads(text.replace(f'"{self.agent.address}"', '"AGENT"'))


def differences(path, theirs, ours):
    """Yields lines such as `web/listeners/127.0.0.1:80/key: CONSUL'S -> OURS`."""
    if isinstance(theirs, list) and isinstance(ours, list) and len(theirs) == len(ours):
        theirs, ours = dict(enumerate(theirs)), dict(enumerate(ours))
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for key in sorted({*theirs, *ours}):
            yield from differences([*path, str(key)], theirs.get(key), ours.get(key))
    elif theirs != ours:
        both = " -> ".join(json.dumps(one, sort_keys=True) for one in (theirs, ours))
        yield "/".join(path) + ": " + both.replace('"', "")


def phase(worlds, intended, unused, writes, proxies):
    """Compares the first world with each other, and takes the patterns that occur from `unused`."""
    for world in worlds:
        world.play(writes, proxies)
    end = time.monotonic() + LIMIT
    while True:
        wait_for("quiet streams", lambda: all(world.is_quiet() for world in worlds), 2 * LIMIT)
        theirs, *others = (world.seen() for world in worlds)
        found = [line for ours in others for line in differences([], theirs, ours)]
        unlisted = [line for line in found if not any(p.search(line) for p in intended)]
        if not unlisted or time.monotonic() > end:
            break
        time.sleep(QUIET)
    unused -= {p for p in unused if any(map(p.search, found))}
    assert not unlisted, "\n".join(line[:1000] for line in unlisted)
    for name in proxies:
        assert all(ours[name]["listeners"] for ours in others), name


def all_occur(unused):
    assert not unused, "\n".join(p.pattern for p in unused)


@contextlib.contextmanager
def worlds_start(*kinds):
    """Takes the kind of the servers and that of the client for each mesh."""
    fetch_newer()
    package()  # while there is a network
    network.private()
    if network.is_private():
        network.run("ip", "link", "set", "lo", "up")
    net, worlds = network.Loopback(), []
    with contextlib.ExitStack() as stack:
        for number, (kind, client) in enumerate(kinds, 1):
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            addresses = map(net.address, range(10 * number + 1, 10 * number + 4))
            worlds.append(ComparedMesh(kind, addresses, folder, client))
            stack.callback(worlds[-1].close)
        yield worlds
