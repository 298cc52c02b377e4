#!/usr/bin/env python3
"""Each daemon sends each request to the launcher, the keeper and the reader of systemd.

The daemons are stand-ins: this file, started with `ask`, sends the requests and reports the
answers. Only the rows of common/daemon/reader_requests.h may be refused.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
from pathlib import Path
from stat import S_IMODE

from harness.tap import Skip, Tap
from harness.waits import wait_for

TOP = Path(__file__).resolve().parents[3]
BUILD = Path(os.environ.get("PROCONSUL_BUILD") or TOP / "build").resolve()
DAEMONS = re.findall(r'X\((\w+d), +"_', (TOP / "common/base/wiring.h").read_text())[:6]
ROWS = re.findall(
    r'X\(\w+, +(\d+), "(\S+)",', (TOP / "common/daemon/reader_requests.h").read_text()
)
CODES = {name: int(code) for code, name in ROWS}
TLS = {"tls", "tls-watch"}
REFUSED = {
    "gossipd": TLS | {"acl-reset", "files-watch"},
    "raftd": {"acl-reset", "files-watch", "find"},
    "catalogd": TLS | {"find"},
    "healthd": {"acl-reset", "files-watch", "find"},
    "httpd": {"acl-reset", "files-watch", "find"},
    "dnsd": TLS | {"acl-reset", "files-watch", "find"},
    "other": TLS | {"acl-reset", "find"},
}
UNKNOWN = 200
# configuration_id() of flags that name no file.
ODD = 0x9E3779B97F4A7C15
ID = struct.pack("=Q", (ODD * ODD >> 64) ^ (ODD * ODD % 2**64))


def answer(connection, request):
    connection.send(ID + request)
    status, (file,), _, _ = socket.recv_fds(connection, 1, 1)
    with open(file, "rb") as text:
        text.seek(0)
        return status.decode(), text.read().decode(errors="replace")


def has_finder_answered(connection):
    """No line of auto-join is configured, so an allowed request gets an error in the pipe."""
    reading, writing = os.pipe()
    socket.send_fds(connection, [ID + bytes([CODES["find"], 0, 0])], [writing])
    os.close(writing)
    with open(reading, "rb") as pipe:
        return pipe.read() != b""


def answers(path):
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
        connection.connect(str(path))
        found = {
            name: answer(connection, b"" if name == "files" else bytes([code]))
            for name, code in CODES.items()
        }
        found["unknown"] = answer(connection, bytes([UNKNOWN]))
        found["finder"] = has_finder_answered(connection)
        return found


def report(folder, name, found):
    draft = Path(folder, "reports", f"{name}.draft")
    draft.write_text(json.dumps(found))
    draft.rename(draft.with_suffix(".json"))


def ask(folder, name, *flags):
    """Plays a daemon that the launcher has started, and stays until the launcher ends.

    It never says that it is ready. The launcher would then miss the daemon's sockets, and replace
    the run directory while the others still ask."""
    if "-check" in flags:
        os.execv(BUILD / name, [name, *flags])
    notify = Path(os.environ["NOTIFY_SOCKET"])
    report(folder, name, answers(notify.with_name("configuration")))
    signal.pause()


def in_child(folder, name, prepare):
    """Sends the requests from a new process, after it has called prepare()."""
    if (pid := os.fork()) == 0:
        try:
            prepare()
            report(folder, name, answers(folder / "run/configuration"))
        finally:
            os._exit(0)
    os.waitpid(pid, 0)


@contextlib.contextmanager
def running(folder, *command):
    environment = os.environ | {"PROCONSUL_RUN_DIR": str(folder / "run")}
    streams = {"stdin": subprocess.DEVNULL, "stderr": subprocess.STDOUT}
    with (folder / "log").open("w") as log:
        process = subprocess.Popen(command, env=environment, stdout=log, **streams)
    try:
        yield
    finally:
        process.kill()
        process.wait()


def flags_of(folder):
    return [f"-data-dir={folder}/data", "-bind=127.0.0.1", "-node=asked"]


def launcher(folder):
    """the launcher refuses exactly what the table forbids"""
    programs = folder / "programs"
    programs.mkdir()
    for name in "proconsul", "proconsul-parent":
        shutil.copy(BUILD / name, programs)
    for name in DAEMONS:
        command = f"{sys.executable} -B {Path(__file__).resolve()} ask {folder} {name}"
        (programs / name).write_text(f'#!/bin/sh\nPROCONSUL_BUILD={BUILD} exec {command} "$@"\n')
        (programs / name).chmod(0o755)
    with running(folder, programs / "proconsul", "agent", *flags_of(folder)):
        wait_for("all reports", lambda: len(list(folder.glob("reports/*.json"))) == len(DAEMONS))
        report(folder, "other", answers(*folder.glob("run/*/configuration")))


def keeper(folder):
    """the keeper refuses exactly what the table forbids"""

    def start(name):
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as supervisor, ours, theirs:
            supervisor.connect(str(folder / "run/keeper"))
            socket.send_fds(supervisor, [f"X_START={name}".encode()], [theirs.fileno()])
            ours.recv(100)

    command = BUILD / "proconsul", "daemon", "keeper", f"-run-dir={folder}/run"
    with running(folder, *command, *flags_of(folder)):
        wait_for("the keeper's socket", (folder / "run/keeper").exists)
        for name in DAEMONS:
            in_child(folder, name, lambda name=name: start(name))
        in_child(folder, "other", lambda: None)


def reader(folder):
    """the reader of systemd refuses exactly what the table forbids"""
    if os.geteuid() != 0:
        raise Skip("needs root")
    setup = BUILD / "proconsul", "setup", f"-run-dir={folder}/run", *flags_of(folder)
    subprocess.run(setup, check=True, capture_output=True)
    path = folder / "run/configuration"
    command = BUILD / "proconsul", "daemon", "reader", *flags_of(folder)
    with running(folder, sys.executable, TOP / "tests/e2e/readers.py", path, *command):
        wait_for(
            "the reader's socket", lambda: path.exists() and S_IMODE(path.stat().st_mode) == 0o660
        )
        path.chmod(0o666)
        for name in DAEMONS:
            in_child(folder, name, lambda name=name: os.setuid(user_of(name)))
        in_child(folder, "other", lambda: None)
        check_shared_cache(folder)


def check_shared_cache(folder):
    """A new reader takes the parsed files of the others, unless they are damaged."""
    cache = folder / "run/accepted/parsed"
    cache.unlink(missing_ok=True)

    def ask_for_files():
        os.seteuid(user_of("dnsd"))
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
            try:
                connection.connect(str(folder / "run/configuration"))
            finally:
                os.seteuid(0)
            assert answer(connection, b"")[0] == "c"
        return cache.stat()

    first = ask_for_files()
    assert ask_for_files().st_mtime_ns == first.st_mtime_ns
    os.truncate(cache, first.st_size // 2)
    assert ask_for_files().st_size == first.st_size


def user_of(daemon):
    installed = subprocess.run(["id", "-u", f"_{daemon}"], capture_output=True, check=False)
    return int(installed.stdout or 61400 + DAEMONS.index(daemon))


def judge(serve):
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        folder.chmod(0o755)
        (folder / "run").mkdir()
        (folder / "reports").mkdir()
        (folder / "reports").chmod(0o777)
        serve(folder)
        log = (folder / "log").read_text()
        for asker, wanted in REFUSED.items():
            found = json.loads((folder / f"reports/{asker}.json").read_text())
            refused = {name for name in CODES if "not allowed to send" in found[name][1]}
            assert refused == wanted, f"{asker} was refused {refused}, not {wanted}"
            assert all(found[name][0] in "rR" for name in refused), found
            assert all(found[name][0] == "c" for name in ("files", "accepted", "reload")), found
            assert found["finder"] == ("find" not in wanted), found
            subject = "the process that serves the configuration to the daemons"
            unknown = f"{subject} does not support the request type {UNKNOWN}"
            assert found["unknown"] == ["r", unknown]
            # Each has sent `find` twice, and the log names a refusal once.
            assert all(log.count(found[name][1]) == 1 for name in refused), log


def main():
    os.umask(0o022)
    with Tap() as tap:
        for serve in launcher, keeper, reader:
            tap.test(serve.__doc__, judge, serve)


if __name__ == "__main__":
    ask(*sys.argv[2:]) if sys.argv[1:2] == ["ask"] else main()
