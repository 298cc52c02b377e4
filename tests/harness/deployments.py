"""Machines on which `proconsul deploy` restarts an application, and the runs of that command."""

import contextlib
import http.server
import json
import os
import subprocess
import tempfile
import threading
import time

from harness import network
from harness.acls import MASTER, manage
from harness.http_handlers import QuietHandler
from harness.programs import OURS
from harness.waits import wait_for

SERVICE, PORT, CONTROL_PORT = "orders", 8080, 8081
QUICK = "-drain=1s", "-grace=0s"
DEPLOYED, ERROR, NO_TURN, BLOCKED, COMMAND_FAILED, CHECKS_FAILED, UNFINISHED = range(7)
WORK = 0.02  # seconds that the application needs for a request


def serve(address, port, answer):
    """Start a server. answer() returns a status and a text, or None to drop the connection."""

    class Handler(QuietHandler):
        def do_GET(self):
            self.close_connection = True
            if not (result := answer()):
                return
            with contextlib.suppress(ConnectionError):  # a deregistration cancels a probe
                self.send_response(result[0])
                self.send_header("Content-Length", str(len(result[1])))
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(result[1].encode())

    server = network.server_at(http.server.ThreadingHTTPServer, address, port, Handler)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    return server


def close(server):
    server.shutdown()
    server.server_close()


def in_traffic(agent, service=SERVICE):
    """Returns the sorted IDs of the instances that pass all checks."""
    rows = manage(agent, "GET", f"health/service/{service}?passing&consistent")
    return sorted(row["Service"]["ID"] for row in rows)


def marks(agent):
    """Returns the reason of each traffic mark, by the ID of its instance."""
    rows = manage(agent, "GET", "catalog/maintenance?consistent")
    return {row["ServiceID"]: row["Reason"] for row in rows}


class Run:
    """One run of `deploy`. Its command is a request to its machine, unless `command` is given."""

    def __init__(self, machine, *flags, command=None, token=MASTER):
        url = f"http://{network.host(machine.address)}:{CONTROL_PORT}/"
        command = command or ["curl", "-sfg", "--noproxy", "*", "-o", "/dev/null", url]
        where = f"-http-addr={machine.agent.host}:8500", f"-token={token}"
        words = [OURS, "deploy", *where, f"-service={SERVICE}", "-format=json", *flags]
        self.files = [tempfile.TemporaryFile("w+") for _ in range(2)]  # noqa: SIM115
        self.process = subprocess.Popen(
            [*words, "--", *command],
            stdin=subprocess.DEVNULL,
            stdout=self.files[0],
            stderr=self.files[1],
        )

    def read(self, number):
        return os.pread(self.files[number].fileno(), 1 << 20, 0).decode()

    @property
    def progress(self):
        return self.read(1)

    def wait_for(self, text):
        wait_for(f"the progress {text!r}", lambda: text in self.progress or self.has_ended())
        assert text in self.progress, self.progress

    def has_ended(self):
        return self.process.poll() is not None

    def wait(self):
        """Returns the exit status. The flags give each wait of the command an end."""
        return self.process.wait(1800)

    def ends(self, status, *parts):
        """Check the exit status and the progress, and return the result."""
        assert self.wait() == status, f"{self.process.returncode}, not {status}: {self.progress}"
        for part in parts:
            assert part in self.progress, f"{part!r} is not in: {self.progress}"
        return json.loads(self.read(0)) if status != ERROR else None


class Machine:
    """An application beside an agent, which registers at its start and deregisters at its stop.

    `restart` is what the command of a Run does. It returns False to make that command fail."""

    def __init__(self, agent, interval="1s", address=None):
        self.agent, self.interval, self.address = agent, interval, address or agent.address
        self.id, self.server, self.is_broken = f"{SERVICE}-{agent.name}", None, False
        self.restarts, self.restart = 0, self.stop_and_start
        self.control = serve(self.address, CONTROL_PORT, self.obey)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for server in filter(None, (self.control, self.server)):
            close(server)

    def obey(self):
        self.restarts += 1
        return (500 if self.restart() is False else 200), ""

    def put(self, path, body=None):
        wait_for(path, lambda: manage(self.agent, "PUT", path, body) is not None)

    def register(self):
        url = f"http://{network.host(self.address)}:{PORT}/health"
        check = {"HTTP": url, "Interval": self.interval}
        fields = {"ID": self.id, "Name": SERVICE, "Address": self.address, "Port": PORT}
        self.put("agent/service/register", {**fields, "Check": check})

    def deregister(self):
        self.put(f"agent/service/deregister/{self.id}")

    def start(self, is_broken=False):
        def answer():
            time.sleep(WORK)
            if self.server is not server:
                return None
            return (500, "no database") if is_broken else (200, self.id)

        self.is_broken = is_broken
        self.server = server = serve(self.address, PORT, answer)
        self.register()

    def stop(self):
        self.deregister()
        server, self.server = self.server, None
        if server:
            close(server)

    def stop_and_start(self, is_broken=False):
        self.stop()
        self.start(is_broken)

    def deploy(self, *flags, **options):
        return Run(self, *flags, **options)
