#!/usr/bin/env python3
"""An agent keeps serving while the file system of its run directory is full or frozen."""

import contextlib
import errno
import os
import shutil
import signal
import socket
from pathlib import Path

from harness import conditions, network
from harness.background import Loop
from harness.cases import need_root, run_cases
from harness.clusters import lone_server
from harness.comparisons import same
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.processes import DAEMONS, restart_daemon
from harness.programs import BUILD
from harness.supervisors import PROGRAMS
from harness.users import Lock
from harness.volumes import Volume
from harness.waits import soon, wait_for

NOBODY = 65534
ADDRESS = "192.0.2.7"


@contextlib.contextmanager
def tmpfs(folder, size):
    need_root()
    folder.mkdir()
    network.run("mount", "-t", "tmpfs", "-o", f"size={size},mode=1777", "none", str(folder))
    try:
        yield folder
    finally:
        network.run("umount", "-l", str(folder))


def fill(folder):
    with open(folder / "filler", "ab", buffering=0) as file:
        for size in 65536, 1024:
            try:
                while file.write(bytes(size)):
                    pass
            except OSError as error:
                same(error.errno, errno.ENOSPC)


def run_in(folder):
    def prepare(agent):
        agent.environment = {"PROCONSUL_RUN_DIR": str(folder)}

    return prepare


def check_serves(agent, value):
    """Change a key and a service, and read each twice, so that a stale cache would show."""
    wait_for("a write", lambda: agent.put("/v1/kv/k", value.encode()))
    service = {"ID": "one", "Name": value, "Address": ADDRESS}
    wait_for("a registration", lambda: agent.call("PUT", "agent/service/register", service) or 1)
    for _ in range(2):
        same(agent.call("GET", "kv/k?raw"), value.encode())
        soon(lambda: lookup(agent, value), (NOERROR, [ADDRESS]))


def neighbour(f):
    """killed daemons return while a neighbour keeps their tmpfs full"""
    with tmpfs(Path(f.folder, "shm"), "2m") as shm:
        telemetry = {"statsd_address": "127.0.0.1:9", **conditions.METRICS["telemetry"]}
        agent = lone_server(f, prepare=run_in(shm), telemetry=telemetry)
        fill(shm)
        with Loop("the neighbour", lambda: fill(shm), rest=0.005):
            check_serves(agent, "full")
            for number, name in enumerate((*DAEMONS, "catalogd", "httpd")):
                restart_daemon(agent, name, signal.SIGKILL)
                check_serves(agent, f"kill{number}")
            soon(lambda: len(conditions.found(agent, "metrics-lost")), len(DAEMONS))
            wait_for("the gauge", lambda: "metrics-lost" in conditions.gauges(agent))
        (shm / "filler").unlink()
        conditions.wait_until_cleared(agent, "metrics-lost")


def no_room(f):
    """an agent starts on a tmpfs that is full already"""
    with tmpfs(Path(f.folder, "shm"), "64k") as shm:
        fill(shm)
        agent = lone_server(f, prepare=run_in(shm))
        check_serves(agent, "first")
        restart_daemon(agent, "catalogd", signal.SIGKILL)
        check_serves(agent, "second")
        soon(lambda: len(conditions.found(agent, "metrics-lost")), len(DAEMONS))


def one_volume(f):
    """an ordinary user's agent outlasts a full and a frozen volume with /tmp and its data"""
    with Volume(Path(f.folder, "volume")) as volume, contextlib.ExitStack() as stack:
        shm = stack.enter_context(tmpfs(Path(f.folder, "shm"), "8m"))
        programs = Path(f.folder, "bin")  # the user may be unable to reach the build
        programs.mkdir()
        for name in PROGRAMS:
            shutil.copy(BUILD / name, programs)
        volume.folder.chmod(0o1777)
        # The test's own folder may be below /tmp, so it is mounted at its path again.
        script = f"""cd {f.folder}; mount --bind shm /dev/shm; mount --bind volume /tmp
            mkdir -p {f.folder}; mount --no-canonicalize --rbind . {f.folder}; cd /
            unset XDG_RUNTIME_DIR PROCONSUL_RUN_DIR TMPDIR
            exec setpriv --reuid={NOBODY} --regid={NOBODY} --clear-groups "$@" """

        def as_user(agent):
            agent.kind, agent.data = str(programs / "proconsul"), str(volume.folder / "data")
            agent.prefix += ["unshare", "-m", "sh", "-ec", script, "-"]
            agent.find_run_dir = lambda: str(next(shm.glob("proconsul-*")))
            os.mkdir(agent.data)
            os.chown(agent.data, NOBODY, NOBODY)

        server = lone_server(f)
        ports = {
            name: stack.enter_context(socket.create_server((server.address, 0), backlog=1000))
            for name in ("first", "second", "lasting")
        }
        services = [
            {
                "name": name,
                "address": ADDRESS,
                "check": {"tcp": f"{server.host}:{port.getsockname()[1]}", "interval": "1s"},
            }
            for name, port in ports.items()
        ]
        client = f.client("ours", "c1", "dc1", prepare=as_user, services=services)
        client.settle()
        for name in ports:
            soon(lambda name=name: lookup(client, name), (NOERROR, [ADDRESS]))
        lock, pids = Lock(client), [client.daemon(name) for name in DAEMONS]

        def check_notices_end(name):
            ports[name].close()
            soon(lambda: lookup(client, name), (NXDOMAIN, []))
            same(lookup(client, "lasting"), (NOERROR, [ADDRESS]))
            lock.renew()
            same([client.daemon(name) for name in DAEMONS], pids)

        fill(volume.folder)
        check_notices_end("first")
        with volume.frozen():
            check_notices_end("second")
        same(conditions.found(client, "metrics-lost"), [])
        client.kill()


run_cases(neighbour, no_room, one_volume)
