"""A real Consul and one of ours, started in the same way on addresses of their own.

    with Pair("clients", ["-ui"]) as pair:
        for agent in pair:              # the real one if there is one, then ours
            agent.name, agent.address
"""

import json
import os
import re
import shutil
import socket
import tempfile
import time
import urllib.error
import urllib.request

from alike import PATIENCE, PROGRAMS

from harness import agents
from harness.waits import wait_for

PORT = 8500
RESERVATION = socket.socket(socket.AF_UNIX)


def reserve_span():
    """Reserve 127.N/16 until this program ends, so that files may run at the same time."""
    for step in range(76):
        span = 24 + (os.getpid() + step) % 76
        try:
            RESERVATION.bind("\0proconsul-test-127.%d" % span)
        except OSError:
            continue
        return span
    raise AssertionError("other tests hold all addresses from 127.24 to 127.99")


SPAN = reserve_span()


def until(what, condition):
    """Wait until condition() returns something true, and return that."""
    def attempt():
        try:
            return condition()
        except OSError:
            return None

    return wait_for(what, attempt)


class Agent(agents.Agent):
    """A server on its own; ready when it leads and its own checks are in the catalog.

    Programs derive their own kind of agent from this class, with its configuration and
    with functions that send requests."""

    ROLE = ["-server", "-bootstrap-expect=1"]

    def __init__(self, name, program, address, folder, flags):
        super().__init__(name, name, address, folder, ["-hcl=disable_update_check=true", *flags])
        self.program = program
        self.folder = self.cwd = os.path.join(folder, name)
        self.data = os.path.join(self.folder, "data")
        os.mkdir(self.folder)
        os.chmod(self.folder, 0o755)  # our daemons do not stay root
        if "-dev" not in flags:
            self.flags += self.ROLE + ["-data-dir=" + self.data]
        config = self.config()
        if config is not None:
            self.config_path = os.path.join(self.folder, "config.json")
            self.configure(config)
            self.flags.append("-config-file=" + self.config_path)
        self.launch()

    def command(self):
        return [self.program, "agent", "-node=n1", "-bind=" + self.address,
                "-client=" + self.address, *self.flags]

    def config(self):
        """The content of its configuration file, or None for no file."""
        return None

    def configure(self, config):
        with open(self.config_path, "w", encoding="utf-8") as file:
            json.dump(config, file)
        os.chmod(self.config_path, 0o644)

    def call(self, method, path, body=None):
        """Send a request; returns status and text. The body is a text, or is sent as JSON."""
        if body is not None and not isinstance(body, (str, bytes)):
            body = json.dumps(body)
        if isinstance(body, str):
            body = body.encode()
        request = urllib.request.Request("http://%s:%d%s" % (
            self.address, PORT, path), body, {}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def get(self, path):
        return self.call("GET", path)

    def json(self, path):
        return json.loads(self.get(path)[1])

    def is_ready(self):
        text = self.get("/v1/health/service/consul")[1]
        return '"serfHealth"' in text and '"lan_ipv4"' in text

    def wait(self):
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline and self.process.poll() is None:
            try:
                if self.is_ready():
                    return
            except OSError:
                pass
            time.sleep(0.1)
        with open(self.log, encoding="utf-8", errors="replace") as log:
            for line in log.readlines()[-20:]:
                print("# " + line.rstrip())
        raise SystemExit("Bail out! %s does not lead" % self.name)

    def place(self):
        """Set its own coordinate. An agent sends it only after a random time, and its
        arrival changes answers."""
        self.call("PUT", "/v1/coordinate/update", {"Node": "n1", "Coord": {
            "Vec": [0] * 8, "Error": 1.5, "Height": 1e-5}})
        until("a coordinate", lambda: self.get("/v1/coordinate/node/n1")[0] == 200)


class Pair:
    """Both agents, or ours alone if there is no real Consul; `real` is None then."""

    def __init__(self, name, flags=(), agent=Agent):
        self.folder = tempfile.mkdtemp(prefix="compat-%s." % name)
        os.chmod(self.folder, 0o755)  # our daemons do not stay root
        self.network = "127.%d.3." % SPAN
        self.agents = [
            agent(kind, program, self.network + ("1" if kind == "ours" else "2"),
                  self.folder, list(flags))
            for kind, program in PROGRAMS.items()]
        *others, self.ours = self.agents
        self.real = others[0] if others else None

    def __iter__(self):
        return iter(self.agents)

    def __enter__(self):
        try:
            for agent in self.agents:
                agent.wait()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for agent in self.agents:
            agent.stop()
        shutil.rmtree(self.folder, ignore_errors=True)


UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
COUNTED = {"CreateIndex", "ModifyIndex", "LTime", "LastContact"}


def plain(value, agent):
    """Without ids, indexes and addresses, which are each agent's own."""
    if isinstance(value, dict):
        return {plain(key, agent): "<index>" if key in COUNTED and item
                else plain(item, agent) for key, item in value.items()}
    if isinstance(value, list):
        return [plain(item, agent) for item in value]
    if isinstance(value, str):
        return UUID.sub("<uuid>", value.replace(agent.address, "<address>"))
    return value
