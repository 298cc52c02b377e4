#!/usr/bin/env python3
"""A log that nobody reads blocks nothing. Lines are dropped whole, and counted."""

import contextlib
import json
import os
import re
import signal
import socket
import subprocess
from pathlib import Path

from harness import network
from harness.agents import Http
from harness.cases import run_cases
from harness.comparisons import same
from harness.federation import Member
from harness.processes import DAEMONS, restart_daemon
from harness.programs import OURS
from harness.tap import Skip
from harness.waits import wait_for

# Each request logs 1 KB, so these are more than the backlogs and the pipes hold.
REQUESTS = 3200
PADDING = "x" * 950
DROPPED = r"Dropped log lines that could not be written: lines=(\d+) program=(\w+)"
# These commands give the agent a /dev whose `log` is the socket $0.
OWN_DEV = """
    mkdir "$0.dev" && mount -t tmpfs -o mode=755 tmpfs "$0.dev" && cd "$0.dev"
    for name in null zero random urandom; do touch $name; mount --bind /dev/$name $name; done
    ln -s "$0" log && mount --rbind . /dev && cd / && exec "$@"
"""


class Server(Member):
    """A single server whose outputs are given descriptors, or else its usual log."""

    def __init__(self, f, output=None, errors=None, **settings):
        settings |= {"datacenter": "dc1", "server": True, "bootstrap_expect": 1}
        settings |= {"log_level": "debug", "enable_script_checks": True}
        settings |= {"performance": {"raft_multiplier": 1}}
        address, prefix = f.network.address(f.first), f.network.prefix(f.first)
        super().__init__("ours", "s1", address, f.folder, prefix, settings)
        self.output, self.errors = output, errors
        f.agents.append(self)

    def launch(self):
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                self.command(),
                stdin=subprocess.DEVNULL,
                stdout=self.output or log,
                stderr=self.errors or log,
                start_new_session=True,
            )

    def start(self):
        super().start()
        wait_for("a leader", lambda: self.put("/v1/kv/first", b"1"))


class Daemons(Server):
    """The six daemons without the launcher."""

    def command(self):
        words = super().command()
        at, build = words.index(OURS), os.path.dirname(OURS)
        script = f'"{OURS}" setup -run-dir="$0" "$@" >/dev/null 2>&1 || exit\n'
        script += "".join(f'"{build}/{name}" -run-dir "$0" "$@" &\n' for name in DAEMONS)
        return [*words[:at], "sh", "-c", script + "wait", self.data + ".run", *words[at + 2 :]]


class Reader:
    """The end of a pipe or a socket, which is read only on demand."""

    def __init__(self, fd):
        self.fd, self.data = fd, bytearray()
        os.set_blocking(fd, False)

    def read(self):
        with contextlib.suppress(BlockingIOError):
            while more := os.read(self.fd, 1 << 16):
                self.data += more
        return self.data.decode(errors="replace")


def flood(agent):
    connection = Http(agent.address, 20)
    for number in range(REQUESTS):
        same(connection.ask("GET", f"/v1/status/leader?n={number}&{PADDING}=end").status, 200)
    connection.close()


def works(agent, name):
    """Write a key, and see a network check and a script pass in the catalog."""
    checks = [{"TCP": agent.host + ":8500"}, {"Args": ["true"]}]
    service = {"Name": name, "Checks": [check | {"Interval": "1s"} for check in checks]}
    wait_for("a key is written", lambda: agent.put("/v1/kv/" + name, b"1"))
    wait_for("a registration", lambda: agent.put("/v1/agent/service/register", json.dumps(service)))
    wait_for("its checks pass", lambda: agent.get(f"/v1/health/service/{name}?passing"))


def restarts_daemons(agent):
    for name in "healthd", "gossipd":
        restart_daemon(agent, name, signal.SIGKILL)
    works(agent, "restarted")


def is_all_counted(agent, read):
    """Read again. Each line of the flood is whole, in its order, or counted."""
    wait_for("a note of dropped lines", lambda: re.search(DROPPED, read()))
    wait_for("new lines", lambda: agent.get("/v1/status/leader?last") and "?last" in read())
    text = read()
    numbers = [int(n) for n in re.findall(rf"url=\S*\?n=(\d+)&{PADDING}=end.* latency=", text)]
    same(len(numbers), text.count("?n="))
    same(numbers, sorted(numbers))
    notes = re.findall(DROPPED, text)
    dropped = sum(int(count) for count, _ in notes)
    assert 0 < len(numbers) < REQUESTS <= len(numbers) + dropped < 2 * REQUESTS, (
        f"{len(numbers)} lines were kept, and the notes are {notes}"
    )


def ends(agent):
    flood(agent)
    assert agent.stop(limit=40), "the agent does not end"


def standard_output(f):
    """nobody reads the pipe of both outputs"""
    near, far = os.pipe()
    agent = Server(f, far, far)
    agent.start()
    flood(agent)
    agent.process.send_signal(signal.SIGUSR1)  # prints the metrics
    works(agent, "web")
    is_all_counted(agent, Reader(near).read)
    assert os.get_blocking(far), "other writers of this pipe would get errors"
    flood(agent)
    restarts_daemons(agent)
    ends(agent)


def full_pipe():
    _, far = os.pipe()
    os.set_blocking(far, False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(far, b"\n" * 4096)
    os.set_blocking(far, True)
    return far


def full_from_the_start(f):
    """both outputs are full from the start, and the log file gets all lines"""
    agent = Server(f, full_pipe(), full_pipe(), log_file=f.folder + "/copy")
    agent.start()
    agent.process.send_signal(signal.SIGUSR1)
    restarts_daemons(agent)
    ends(agent)
    text = next(Path(f.folder).glob("copy-*")).read_text()
    same(text.count("?n="), REQUESTS)
    assert "Exit code" in text


def without_the_launcher(f):
    """daemons without the launcher write to a socket that nobody reads, as to a journal"""
    near, far = socket.socketpair()
    agent = Daemons(f, far.fileno(), full_pipe())
    agent.start()
    flood(agent)
    os.kill(agent.daemon("httpd"), signal.SIGUSR1)
    works(agent, "web")
    is_all_counted(agent, Reader(near.fileno()).read)


def log_file(f):
    """the log file is a named pipe, which has no reader at first"""
    path = f.folder + "/pipe.log"
    os.mkfifo(path)
    agent = Server(f, log_file=path, consul_version="1.22")
    agent.start()
    flood(agent)
    restarts_daemons(agent)
    same(agent.logged().count("?n="), REQUESTS)
    is_all_counted(agent, Reader(os.open(path, os.O_RDONLY | os.O_NONBLOCK)).read)
    ends(agent)


def full_disk(f):
    """the log file counts the lines that a full disk has cost"""
    if not network.is_private():
        raise Skip(network.can_unshare())
    disk = Path(f.folder, "disk")
    disk.mkdir()
    network.run("mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", str(disk))
    agent = Server(f, log_file=f"{disk}/")
    agent.start()
    flood(agent)
    works(agent, "web")
    network.run("mount", "-o", "remount,size=16m", str(disk))
    is_all_counted(agent, next(disk.iterdir()).read_text)
    network.run("umount", "--lazy", str(disk))


def syslog(f):
    """syslog stops reading"""
    if not network.is_private():
        raise Skip(network.can_unshare())
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as server:
        server.bind(f.folder + "/syslog")
        agent = Server(f, enable_syslog=True)
        agent.prefix += ["unshare", "-m", "sh", "-ec", OWN_DEV, server.getsockname()]
        agent.start()
        flood(agent)
        works(agent, "web")
        reader = Reader(server.fileno())
        is_all_counted(agent, reader.read)
        assert all(line.startswith("<133>") for line in reader.read().splitlines())
        ends(agent)


if __name__ == "__main__":
    run_cases(
        standard_output, full_from_the_start, without_the_launcher, log_file, full_disk, syslog
    )
